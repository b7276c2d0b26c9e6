"""The one picture of a cluster, for the board, the other pages, reports and saved runs. It needs no script."""
