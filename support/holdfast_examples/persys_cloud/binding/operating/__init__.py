"""Schedulers and servers, and the platform under load."""
