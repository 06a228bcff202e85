"""The cluster that a command works with: which one is meant, and what its provider can do."""
