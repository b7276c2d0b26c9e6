"""Where each pod was during a run, and why it moved: the source of the lanes, a pod's story and the status line."""
