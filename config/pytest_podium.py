"""A pytest plugin that lets Django's test client read without a login, as under `manage.py test`.

pytest loads it for every project in the environment, so it imports nothing of Podium: others have a `config` too.
"""

from collections.abc import Iterator

import pytest


@pytest.fixture(scope="session", autouse=True)
def _allow_test_client() -> Iterator[None]:
    """The test client has no socket, whose account the default, `owner`, asks for."""
    from django.conf import settings

    with pytest.MonkeyPatch.context() as patch:
        if settings.configured and getattr(settings, "PODIUM_ANONYMOUS_READ", None) == "owner":
            patch.setattr(settings, "PODIUM_ANONYMOUS_READ", "loopback")
        yield
