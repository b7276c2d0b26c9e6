"""The list of clusters, and the settings, clock, search and exports of one."""
