"""Databases and caches. Each folder with a `kind.py` is one technology."""
