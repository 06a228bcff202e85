"""The failover code that all stores share. The technologies are in `holdfast.stores`.

To follow a scenario, read these in order:

    holdfast.failover.failures      maps words such as "the leading database" to a fault, and injects it
    holdfast.failover.failover      runs the checks before the fault, and judges the downtime
    holdfast.failover.ledger        reads the confirmed writes back

To write a store, read these:

    holdfast.failover.base          `BaseStore`, with the methods that every store needs
    holdfast.failover.led           `LedStore`, which adds a leader
    holdfast.failover.store         `Store`, `PartitionedStore` and `Kind`, which a plugin uses
    holdfast.failover.outside       `OutsideStore`, for a managed service outside the cluster

A store's optional abilities are the protocols in `holdfast.scenario.platform.store_abilities`.
Each other module here is one further check, or one helper for stores.
"""
