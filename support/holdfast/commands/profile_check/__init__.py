"""`holdfast profile check`: reports what a run would find, skip and break. Start with `check.py`."""
