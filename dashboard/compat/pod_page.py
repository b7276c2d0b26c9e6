"""Of the tabs and the list of nodes to compare that a pod's page had before it showed rows."""

CHOICES = 50
TABS = {
    "nodes": "By node",
    "reasons": "By reason",
    "devices": "Devices",
    "request": "Request",
    "topology": "Spread and affinity",
    "preemption": "Preemption",
    "history": "History",
}
