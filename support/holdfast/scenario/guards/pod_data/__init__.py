"""Finds data that exists only inside a pod, and says which faults would erase it.

Start with `guard`. It combines `effects`, which says what a fault does to a pod, with `evidence`, which says what data
the pod holds. The evidence comes from `settings`, `scan` and `data_folders`.
"""
