"""Looks for harm: compares the cluster before and after each acceptance run with faults."""
