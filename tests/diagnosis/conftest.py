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


@pytest.fixture
def answer(capsys, tmp_path):
    """Return the text of a command."""

    def call(objects, command="diagnose --all --fixes", config=None):
        ran = run(capsys, *command.split(), *written(tmp_path, objects, config))
        assert ran.out, ran.err
        return ran.out

    return call
