"""The board's stage: nodes that hold still, and what explains them."""
