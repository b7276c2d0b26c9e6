"""The profile editor: its form, the fields of arguments, presets, and the configuration as YAML."""
