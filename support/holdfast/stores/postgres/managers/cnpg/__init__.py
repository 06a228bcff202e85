"""CloudNativePG as the manager of a PostgreSQL."""

from holdfast.kube import kinds

kinds.register(kinds.ResourceKind("postgresql.cnpg.io/v1", "Cluster", "clusters"))
