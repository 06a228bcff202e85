"""Finds the stores, websites and risky settings in a namespace, without changing it. Start with `discover.py`."""
