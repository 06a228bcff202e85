"""Reads and validates the feature files and the command line's selection, before any scenario runs."""
