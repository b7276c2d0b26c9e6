"""The list of what happened in a run, in the bar below the board and Queue."""
