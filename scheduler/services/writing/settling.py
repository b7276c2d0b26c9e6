"""The limit of a run that a request waits for, such as a forecast."""

MAX_STEPS = 10_000
