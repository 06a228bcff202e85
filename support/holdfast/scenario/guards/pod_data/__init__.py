"""Finds data that exists only inside a pod, and says which faults would erase it."""
