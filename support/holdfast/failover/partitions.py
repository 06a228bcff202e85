"""A store with one leader for each partition, such as a log or a set of replicated queues."""

from holdfast.failover.store import PartitionedStore

__all__ = ["PartitionedStore"]
