"""The earlier name of most_free_cpu.py."""

import importlib
import runpy
import sys
from pathlib import Path

folder = Path(__file__).resolve().parent
if __name__ == "__main__":
    runpy.run_path(str(folder / "most_free_cpu.py"), run_name="__main__")
elif __name__ == "scheduler":  # a script in this folder wants Podium's package, which this file would hide
    search_path = list(sys.path)
    sys.path[:] = [entry for entry in search_path if Path(entry).resolve() != folder]
    del sys.modules[__name__]
    try:
        importlib.import_module(__name__)
    finally:
        sys.path[:] = search_path
