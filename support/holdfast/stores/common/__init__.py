"""The failover code that all stores share. Each technology has a folder beside this one.

To follow a scenario, read these in order:

    failures.py         maps words such as "the primary database" to a fault, and injects it
    failover.py         runs the checks before the fault, and judges the downtime
    ledger.py           reads the confirmed writes back

To write a store, read these:

    base_store.py       `BaseStore`, with the methods that every store needs
    store.py            `Store`, which adds a primary, and `PartitionedStore`
    store_kind.py       `Kind`, with which a plugin declares itself
    external/store.py   `OutsideStore`, for a managed service outside the cluster

A store's optional abilities are the protocols in `holdfast.scenario.platform.store_abilities`.
Each other module here is one further check, or one helper for stores.
"""
