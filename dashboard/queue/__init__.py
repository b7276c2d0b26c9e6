"""The scheduling queue and the moves of pods through it."""
