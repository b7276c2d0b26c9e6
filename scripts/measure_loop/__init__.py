"""The benchmark of the dashboard's main loop."""
