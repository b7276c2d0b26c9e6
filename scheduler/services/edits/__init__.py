"""Finds and describes the edits in a log, undoes and redoes them, and makes edits in the past."""
