"""Support for the CloudNativePG operator as a failover manager."""

from holdfast.plugin.kube import ResourceKind, register

register(ResourceKind("postgresql.cnpg.io/v1", "Cluster", "clusters"))
