"""Detects unintended changes by comparing the cluster before and after each acceptance run with faults."""
