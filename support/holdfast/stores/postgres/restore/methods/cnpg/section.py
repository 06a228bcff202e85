"""The `restore.cnpg` section of a profile."""

from __future__ import annotations

from ipaddress import ip_network
from typing import Self

from pydantic import Field, field_validator, model_validator

from holdfast.plugin.store import NameOrEmpty, Section
from holdfast.stores.postgres.restore.section import RbacRules, RestoreMethodSection

API = "postgresql.cnpg.io/v1"
CLUSTERS, CATALOGS = f"{API}/clusters", f"{API}/imagecatalogs"
PLUGIN_API = "barmancloud.cnpg.io/v1"
OBJECT_STORES = f"{PLUGIN_API}/objectstores"


class AllowedNetwork(Section):
    """A network and port that the restored copy may connect to."""

    cidr: str
    """the network, such as 52.216.0.0/15"""
    port: int = Field(443, ge=1, le=65535)
    """the TCP port"""

    @field_validator("cidr")
    @classmethod
    def _validate_cidr(cls, cidr: str) -> str:
        return str(ip_network(cidr))


class RecoverySection(RestoreMethodSection):
    """A restore by CloudNativePG, into a Cluster with `bootstrap.recovery` that holdfast derives from the live one."""

    credentials: NameOrEmpty = ""
    """a Secret in the copy's namespace for reading the archive. It needs the same keys as the live Secret, with a
    read-only account"""
    identity: dict[str, str] = {}
    """annotations for the copy's ServiceAccount. Its name is random, so your workload identity must accept any name"""
    service_account: NameOrEmpty = ""
    """an existing ServiceAccount in the copy's namespace that may read the archive. It needs CloudNativePG 1.29"""
    storage_class: NameOrEmpty = ""
    """the StorageClass of the copy's volumes. The default is that of the live volumes"""
    archive: list[AllowedNetwork] = []
    """the networks of the archive and its authentication service, which the copy may reach. You can omit it if
    `endpointURL` names a Service"""
    api_server: list[AllowedNetwork] = []
    """the API server's endpoints. Set it if your account may not read the EndpointSlice default/kubernetes"""

    @model_validator(mode="after")
    def _validate_identity(self) -> Self:
        """Reject a section that sets both `identity` and `service_account`."""
        if self.identity and self.service_account:
            raise ValueError("set `identity` or `service_account`, not both: annotate that ServiceAccount yourself")
        return self

    def rbac(self) -> RbacRules:
        """Return the RBAC permission to read the live ObjectStore."""
        return {"look": {"get": [OBJECT_STORES]}}

    def kinds(self) -> tuple[str, ...]:
        """Return the custom resource kinds that the restore creates."""
        return CLUSTERS, CATALOGS, OBJECT_STORES
