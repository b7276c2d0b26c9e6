"""Lets a web process open a socket for each watch. A shell's usual limit is 256 or 1,024 files."""

import resource
from contextlib import suppress

_OTHER_FILES = 1_024  # boards, requests and the database


def reserve_sockets(number: int) -> None:
    """Raise the soft limit of open files, as far as the hard limit allows."""
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    wanted = number + _OTHER_FILES
    if hard != resource.RLIM_INFINITY:
        wanted = min(wanted, hard)
    if soft != resource.RLIM_INFINITY and soft < wanted:
        with suppress(ValueError, OSError):  # macOS has another limit, which it does not report
            resource.setrlimit(resource.RLIMIT_NOFILE, (wanted, hard))
