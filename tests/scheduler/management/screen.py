"""A stream that commands take for a terminal."""

import io
import re

COLOUR = re.compile(r"\x1b\[[\d;]+m")


class Screen(io.StringIO):
    encoding = "utf-8"

    def isatty(self):
        return True
