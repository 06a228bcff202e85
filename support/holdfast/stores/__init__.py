"""Databases and caches. Each folder with a `kind.py` is one technology; `common` is what they share."""
