"""The state of a simulation, and the object operations that commands and controllers perform on it."""
