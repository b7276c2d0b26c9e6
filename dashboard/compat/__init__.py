"""Code that only the Python names and routes of earlier releases need."""
