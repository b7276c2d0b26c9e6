"""Version 1 of the REST API. Operations parse and render; selectors and services do the work."""
