"""Measures a change that the team makes itself."""
