"""Checks and helpers that several examples' bindings share. A binding connects an example system to the steps."""
