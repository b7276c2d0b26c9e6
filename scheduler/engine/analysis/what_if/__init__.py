"""What-if analyses: one module per question, each a dry run with controllers on. Start at `analysis.Analysis`."""
