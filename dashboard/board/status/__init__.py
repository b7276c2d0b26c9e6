"""The status line: the one line on every page that says how a cluster's run stands."""
