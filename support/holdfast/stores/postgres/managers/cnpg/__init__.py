"""Support for the CloudNativePG operator as a failover manager."""

from holdfast.plugin.kube import ResourceKind

ResourceKind("postgresql.cnpg.io/v1", "Cluster", "clusters").register()
