"""The failover of a store outside the cluster: the owner's command, proved by who answers at the store's address."""

from holdfast.failover.provider import FailedOver, Sight, told

__all__ = ["FailedOver", "Sight", "told"]
