"""The length of the undo list that the Time page had."""

ACTIONS_SHOWN = 12
