"""Directories that are slow to build, and that the workers of xdist share."""

from xdist import is_xdist_worker

from config.private_files import lock_file


def build_once(request, name, build):
    """Return a directory of this test run, which the first caller fills with `build(directory)`. Do not change it."""
    root = request.getfixturevalue("tmp_path_factory").getbasetemp()
    if is_xdist_worker(request):
        root = root.parent
    directory, mark = root / name, root / f"{name}.built"
    with lock_file(root / f"{name}.lock"):
        if not mark.exists():
            directory.mkdir(exist_ok=True)
            build(directory)
            mark.touch()
    return directory
