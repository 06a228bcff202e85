"""Finds a Cluster's archive, in its `barmanObjectStore` or in the Barman Cloud plugin's ObjectStore."""

from __future__ import annotations

import copy
from dataclasses import dataclass, field

from holdfast.plugin.discovery import Json
from holdfast.plugin.faults import Cluster
from holdfast.plugin.kube import find
from holdfast.plugin.restore import reject_restore
from holdfast.stores.postgres.restore.methods.cnpg.section import OBJECT_STORES

PLUGIN = "barman-cloud.cloudnative-pg.io"
_CREDENTIALS = ("s3Credentials", "azureCredentials", "googleCredentials")


@dataclass(frozen=True, slots=True)
class Archive:
    """One server's folder in an object store."""

    store: Json  # as in `barmanObjectStore`
    server: str  # the folder
    by_plugin: bool = False
    sidecar: Json = field(default_factory=dict)  # the plugin's `instanceSidecarConfiguration`

    def secrets(self) -> list[Json]:
        """Return the Secret reference (name and key) of each credential. There are none with workload identity."""
        references: list[Json] = []
        for kind in _CREDENTIALS:
            values = (self.store.get(kind) or {}).values()
            references.extend(value for value in values if isinstance(value, dict))
        return references

    def for_other_namespace(self, credentials_secret: str, ca_secret: str, url: str) -> Archive:
        """Return this archive's configuration for another namespace, with different Secret names and `endpointURL`."""
        archive = copy.deepcopy(self)
        for reference in archive.secrets():
            reference["name"] = credentials_secret
        if archive.store.get("endpointCA"):
            archive.store["endpointCA"]["name"] = ca_secret
        if url:
            archive.store["endpointURL"] = url
        return archive


def archive_of(cluster: Cluster, live: Json) -> Archive | None:
    """Return the Barman Cloud archive of the Cluster object `live`, or None if it has none.

    Raise Refusal if it is backed up by something else, and ApiError if the ObjectStore cannot be read.
    """
    name, namespace, spec = live["metadata"]["name"], live["metadata"]["namespace"], live["spec"]
    plugins = {plugin["name"]: plugin for plugin in spec.get("plugins") or [] if plugin.get("enabled", True)}
    archiver = next((key for key, plugin in plugins.items() if plugin.get("isWALArchiver")), "")
    backup = spec.get("backup") or {}
    if not archiver and (store := backup.get("barmanObjectStore")):
        return Archive(store, store.get("serverName") or name)
    parameters = (plugins.get(archiver or PLUGIN) or {}).get("parameters") or {}
    if archiver in ("", PLUGIN) and (store_name := parameters.get("barmanObjectName")):
        store_spec = find(cluster, OBJECT_STORES, store_name, namespace).get("spec")
        if not store_spec:
            return None
        sidecar = store_spec.get("instanceSidecarConfiguration") or {}
        return Archive(
            store_spec["configuration"], parameters.get("serverName") or name, by_plugin=True, sidecar=sidecar
        )
    if archiver or backup.get("volumeSnapshot"):
        tool = archiver or "volume snapshots"
        reject_restore(
            f"the Cluster {name} is backed up by {tool}, not by Barman Cloud", "Use `restore.manifest` instead."
        )
    return None
