"""The platform under test, as a scenario sees it. Start with `installation.py`."""
