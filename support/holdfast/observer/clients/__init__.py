"""Thin protocol clients: one request, one timeout, no retries."""
