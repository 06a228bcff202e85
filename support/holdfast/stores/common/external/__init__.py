"""Stores outside the cluster, such as a managed database, and their failover by the provider. Start with `store.py`."""
