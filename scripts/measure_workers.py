"""Compare Steps, an import and a run with another checkout's: `python -m scripts.measure_workers BASELINE`.

This is short for `make bench args="step step-100 import run --baseline BASELINE"`.
"""

import argparse
import sys

from scripts.count_work.__main__ import main

if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("baseline")
    sys.exit(main(["step", "step-100", "import", "run", "--baseline", parser.parse_args().baseline]))
