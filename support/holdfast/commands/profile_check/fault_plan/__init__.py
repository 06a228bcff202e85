"""Predicts each fault's targets and mechanism for `holdfast profile check`. Start with `listing.py`."""
