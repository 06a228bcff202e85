"""Fault injection. Each fault is recorded in the cluster first, expires, and is reverted if its run dies."""
