"""Converts what earlier releases have stored. Only the loaders of that data and `holdfast upgrade` import this."""
