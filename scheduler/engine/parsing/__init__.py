"""The one YAML parser. It is in the engine because the table of operators is YAML."""
