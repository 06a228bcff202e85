"""Checks of ResourceQuotas, LimitRanges and resource usage. Start with `quota.py`."""
