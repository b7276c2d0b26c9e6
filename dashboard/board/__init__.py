"""The board: a cluster's queues, nodes and latest step, and the parts that other pages share with it."""
