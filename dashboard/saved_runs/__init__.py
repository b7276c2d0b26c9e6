"""A run as one HTML file: the board and the Queue page with their scripts, and the answers to what they ask."""
