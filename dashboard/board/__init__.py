"""The board: queues, the current cycle and the nodes, updated over a WebSocket."""
