"""Calls between services: fault injection through a proxy, call counts per request, and traces."""
