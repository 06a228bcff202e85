"""Redis and its forks under Sentinel."""
