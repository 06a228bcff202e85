"""Builds the manifests of the restored Cluster.

Only the fields listed here are copied from the live Cluster, so that no future field can affect live systems.
"""

from __future__ import annotations

import re
from collections.abc import Sequence

from holdfast.plugin.discovery import Json
from holdfast.plugin.restore import COPY
from holdfast.plugin.store import SqlAccount
from holdfast.stores.postgres.restore.methods.cnpg.archive import PLUGIN, Archive
from holdfast.stores.postgres.restore.methods.cnpg.section import API, PLUGIN_API, RecoverySection

_COPIED_FIELDS = (
    *("imagePullPolicy", "imagePullSecrets", "postgresUID", "postgresGID", "resources", "ephemeralVolumesSizeLimit"),
    *("seccompProfile", "podSecurityContext", "securityContext", "startDelay"),
)
_PLACEMENT = ("nodeSelector", "nodeAffinity", "tolerations")
_NO_BACKGROUND_JOBS = {"max_logical_replication_workers": "0", "cron.launch_active_jobs": "off"}
_OMITTED_PARAMETERS = ("archive_mode", "pg_failover_slots.")  # the operator sets the first by the annotation
_SECRET = re.compile(r"SECRET|KEY|TOKEN|PASSWORD|CREDENTIAL|CONNECTION_STRING", re.IGNORECASE)
_SOURCE = "archive"
SUPERUSER = "postgres"
_PLACEHOLDER_OWNER = "holdfast_copy"  # the operator makes an owner and a database, and sets that owner's password


def objects_for(
    live: Json, archive: Archive, section: RecoverySection, name: str, account: SqlAccount | None
) -> list[Json]:
    """Return the manifests of a single-instance Cluster that recovers `archive`, modelled on the Cluster `live`.

    `archive` must be configured for the copy's namespace. If `account` is given, its password is set in the copy. All
    other roles keep theirs.
    """
    spec = live["spec"]
    image, catalogs = _image_fields(live, name)
    source, stores = _source_fields(archive, name)
    azure = archive.store.get("azureCredentials") or {}
    uses_azure_identity = azure.get("inheritFromAzureAD") or azure.get("useDefaultAzureCredentials")
    bootstrap, login_secrets = _bootstrap_fields(name, account)
    identity: Json = {}
    if section.identity:
        identity["serviceAccountTemplate"] = {"metadata": {"annotations": section.identity}}
    labels = dict(COPY)
    if uses_azure_identity:
        labels["azure.workload.identity/use"] = "true"
    copy_spec = {
        **_pick_keys(spec, *_COPIED_FIELDS),
        **image,
        **_storage_fields(spec, section.storage_class),
        **bootstrap,
        **identity,
        "instances": 1,
        "enablePDB": False,
        "inheritedMetadata": {"labels": labels},
        "affinity": _pick_keys(spec.get("affinity") or {}, *_PLACEMENT),
        "env": _without_credentials(spec.get("env") or []),
        "postgresql": _postgresql_section(live),
        "externalClusters": [{"name": _SOURCE, **source}],
    }
    if section.service_account:
        copy_spec["serviceAccountName"] = section.service_account
    cluster = _build_manifest(API, "Cluster", name, spec=copy_spec)
    cluster["metadata"]["annotations"] = {"cnpg.io/skipWalArchiving": "enabled"}
    return [*login_secrets, *catalogs, *stores, cluster]


def secret(name: str, values: dict[str, str]) -> Json:
    """Return the manifest of a Secret with these plain-text values."""
    return _build_manifest("v1", "Secret", name, stringData=values)


def _build_manifest(api_version: str, kind: str, name: str, **fields: object) -> Json:
    return {"apiVersion": api_version, "kind": kind, "metadata": {"name": name}, **fields}


def _pick_keys(mapping: Json, *keys: str) -> Json:
    return {key: mapping[key] for key in keys if key in mapping}


def _without_credentials(env: Sequence[Json]) -> list[Json]:
    """Return the plain environment variables, such as a region, without any that may hold credentials."""
    return [variable for variable in env if "valueFrom" not in variable and not _SECRET.search(variable["name"])]


def _bootstrap_fields(name: str, account: SqlAccount | None) -> tuple[Json, list[Json]]:
    """Return the Cluster's fields for a recovery bootstrap, and the Secret with the account's password, if any."""
    recovery: Json = {"source": _SOURCE, "database": _PLACEHOLDER_OWNER, "owner": _PLACEHOLDER_OWNER}
    spec: Json = {"bootstrap": {"recovery": recovery}}
    if account is None:
        return spec, []
    login = {"name": f"{name}-login"}
    if account.user == SUPERUSER:
        spec |= {"enableSuperuserAccess": True, "superuserSecret": login}
    else:
        recovery |= {"owner": account.user, "secret": login}
    values = {"username": account.user, "password": account.password}
    return spec, [secret(login["name"], values) | {"type": "kubernetes.io/basic-auth"}]


def _image_fields(live: Json, name: str) -> tuple[Json, list[Json]]:
    """Return the Cluster's fields that select the live image, and an ImageCatalog if the live Cluster uses one.

    A catalog states the major version, which the image's name may not.
    """
    spec = live["spec"]
    image = live.get("status", {}).get("image") or spec.get("imageName")
    if not (reference := spec.get("imageCatalogRef")):
        return {"imageName": image}, []
    catalog = _build_manifest(
        API, "ImageCatalog", name, spec={"images": [{"major": reference["major"], "image": image}]}
    )
    return {"imageCatalogRef": reference | {"kind": "ImageCatalog", "name": name}}, [catalog]


def _source_fields(archive: Archive, name: str) -> tuple[Json, list[Json]]:
    """Return the fields of the `externalClusters` entry for the archive, and an ObjectStore if the plugin is used.

    The ObjectStore gets no `retentionPolicy`, because that would delete backups.
    """
    if not archive.by_plugin:
        return {"barmanObjectStore": archive.store | {"serverName": archive.server}}, []
    sidecar = _pick_keys(archive.sidecar, "resources") | {"env": _without_credentials(archive.sidecar.get("env") or [])}
    spec = {"configuration": archive.store, "instanceSidecarConfiguration": sidecar}
    plugin = {"name": PLUGIN, "parameters": {"barmanObjectName": name, "serverName": archive.server}}
    return {"plugin": plugin}, [_build_manifest(PLUGIN_API, "ObjectStore", name, spec=spec)]


def _postgresql_section(live: Json) -> Json:
    """Return the live Cluster's `postgresql` section for the copy, with subscriptions and pg_cron jobs turned off."""
    server = live["spec"].get("postgresql") or {}
    parameters = {
        key: value for key, value in (server.get("parameters") or {}).items() if not key.startswith(_OMITTED_PARAMETERS)
    }
    # The status has the extensions with their images resolved from the catalog.
    resolved = _pick_keys(live.get("status", {}).get("pgDataImageInfo") or {}, "extensions")
    return (
        _pick_keys(server, "shared_preload_libraries", "extensions")
        | resolved
        | {"parameters": parameters | _NO_BACKGROUND_JOBS}
    )


def _storage_fields(spec: Json, storage_class: str) -> Json:
    """Return the Cluster's storage fields with only size and class, because a `pvcTemplate` may select live volumes."""

    def size_and_class(storage: Json) -> Json:
        template = storage.get("pvcTemplate") or {}
        result = {"size": storage.get("size") or template["resources"]["requests"]["storage"]}
        if class_name := storage_class or storage.get("storageClass") or template.get("storageClassName"):
            result["storageClass"] = class_name
        return result

    fields: Json = {key: size_and_class(spec[key]) for key in ("storage", "walStorage") if spec.get(key)}
    tablespaces = [space | {"storage": size_and_class(space["storage"])} for space in spec.get("tablespaces") or []]
    volumes = [*fields.values(), *(space["storage"] for space in tablespaces)]
    classes = [volume["storageClass"] for volume in volumes if "storageClass" in volume]
    if classes:
        # Once any class is named, nothing checks that the default class deletes its volumes, so avoid the default.
        for volume in volumes:
            volume.setdefault("storageClass", classes[0])
    if tablespaces:
        fields["tablespaces"] = tablespaces
    return fields
