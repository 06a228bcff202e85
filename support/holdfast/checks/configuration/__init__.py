"""Checks of ConfigMaps and Secrets, and of their use by pods. Start with `configuration.py`."""
