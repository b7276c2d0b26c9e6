"""The forecast of an edit: the difference between what Run does with it and without it."""
