"""The embedded cluster's NetworkPolicy agent; it runs on every node with the standard library alone."""
