"""Calls between services: disturbed on their way, counted for each request, and followed in its trace."""
