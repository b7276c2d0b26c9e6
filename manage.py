#!/usr/bin/env python
"""Podium's and Django's commands, for use in a checkout."""

import sys

from config.cli import run_command

if __name__ == "__main__":
    run_command(sys.argv)
