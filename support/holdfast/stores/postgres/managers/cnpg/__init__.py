"""Support for the CloudNativePG operator as a failover manager."""

from holdfast.kube import kinds

kinds.register(kinds.ResourceKind("postgresql.cnpg.io/v1", "Cluster", "clusters"))
