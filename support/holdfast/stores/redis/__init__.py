"""Support for Redis and its forks: standalone, replicated, managed by Sentinel or an operator, or in Cluster mode.

This package calls the primary the "master", as Redis's own commands, replies and logs do.
"""
