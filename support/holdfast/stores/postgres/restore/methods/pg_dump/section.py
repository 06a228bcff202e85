"""The key `pg_dump` of `restore`."""

from __future__ import annotations

from typing import ClassVar

from pydantic import Field

from holdfast.plugin.store import Name, NameOrEmpty, Quantity
from holdfast.stores.postgres.restore.section import RbacRules, RestoreMethodSection


class DumpSection(RestoreMethodSection):
    """A restore from the files that a CronJob writes to a volume with `pg_dump` or `pg_dumpall`."""

    outside: ClassVar[bool] = True

    cronjob: Name
    """the CronJob that writes the dumps"""
    claim: NameOrEmpty = ""
    """the PersistentVolumeClaim with the dumps. The default is the only one that the CronJob mounts"""
    files: str = Field("**/*", pattern=r"^[^/]")
    """a glob for the dumps of this database, below the folder that the CronJob mounts"""
    image: str = ""
    """the copy's image, which needs the server, `psql` and `pg_restore`. The default is the live server's image, or
    else the CronJob's"""
    size: Quantity = ""
    """the size of the copy's volume, which holds the unpacked dump and the data. The default is twice the live volume,
    or else 10Gi"""
    storage_class: NameOrEmpty = ""
    """the StorageClass of the copy's volume, if it is not the cluster's default"""
    settings: dict[str, str] = Field({})
    """the PostgreSQL settings that the copy needs to load the dump, such as `shared_preload_libraries`"""

    def rbac(self) -> RbacRules:
        """Return the RBAC permissions to read the CronJob, and to run the pod that serves the dump."""
        reader = ["pods", "services", "secrets", "configmaps", "networkpolicies"]
        restoring = {"get create delete": reader, "delete": ["roles@holdfast-janitor-copy"]}
        return {"look": {"get": ["cronjobs"]}, "restores": restoring}
