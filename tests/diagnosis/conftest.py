"""Diagnoses a dump through the command."""

import json

import pytest

from tests.scheduler.commands import run, written


@pytest.fixture
def diagnose(capsys, tmp_path):
    def call(objects, *flags):
        ran = run(capsys, "diagnose", *written(tmp_path, objects), "-o", "json", *flags)
        assert ran.out, ran.err
        return ran.status, json.loads(ran.out)

    return call
