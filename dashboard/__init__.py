"""The pages and APIs."""
