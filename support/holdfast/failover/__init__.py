"""The failover code that all stores share. The technologies are in `holdfast.stores`."""
