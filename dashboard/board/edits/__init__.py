"""The edits menu, and the views that compare, undo and repeat edits."""
