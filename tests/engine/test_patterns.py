"""Regular expressions that are compiled on first use."""

import re

import pytest

from scheduler.engine.patterns import compile_lazily


def test_a_pattern_keeps_its_flags_and_is_not_compiled_before_its_use():
    assert compile_lazily(rb"^a", re.MULTILINE).findall(b"a\na") == [b"a", b"a"]
    broken = compile_lazily("(")
    with pytest.raises(re.error):
        broken.match("")
