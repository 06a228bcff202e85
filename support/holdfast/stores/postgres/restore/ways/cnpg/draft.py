"""Drafts the copy's objects. Only what is listed here comes from the live Cluster, so no new field can reach out."""

from __future__ import annotations

import re
from collections.abc import Sequence

from holdfast.clients.sql import Account
from holdfast.faults.copies import COPY
from holdfast.kube import Json
from holdfast.stores.postgres.restore.ways.cnpg.archive import PLUGIN, Archive
from holdfast.stores.postgres.restore.ways.cnpg.section import API, PLUGIN_API, RecoverySection

_AS_LIVE = (
    *("imagePullPolicy", "imagePullSecrets", "postgresUID", "postgresGID", "resources", "ephemeralVolumesSizeLimit"),
    *("seccompProfile", "podSecurityContext", "securityContext", "startDelay"),
)
_PLACEMENT = ("nodeSelector", "nodeAffinity", "tolerations")
_QUIET = {"max_logical_replication_workers": "0", "cron.launch_active_jobs": "off"}
_LEFT_OUT = ("archive_mode", "pg_failover_slots.")  # the operator sets the first by the annotation
_SECRET = re.compile(r"SECRET|KEY|TOKEN|PASSWORD|CREDENTIAL|CONNECTION_STRING", re.IGNORECASE)
_SOURCE = "archive"
SUPERUSER = "postgres"
_NOBODY = "holdfast_copy"  # the operator makes an owner and a database, and sets that owner's password


def objects_for(
    live: Json, archive: Archive, section: RecoverySection, name: str, account: Account | None
) -> list[Json]:
    """`archive`: as the copy reads it. `account` gets this password in the copy; all others keep theirs."""
    spec = live["spec"]
    image, catalogs = _image(live, name)
    source, stores = _source(archive, name)
    azure = archive.store.get("azureCredentials") or {}
    federated = azure.get("inheritFromAzureAD") or azure.get("useDefaultAzureCredentials")
    bootstrap, logins = _bootstrap(name, account)
    drafted = {
        **_only(spec, *_AS_LIVE),
        **image,
        **_volumes(spec, section.storage_class),
        **bootstrap,
        **({"serviceAccountTemplate": {"metadata": {"annotations": section.identity}}} if section.identity else {}),
        "instances": 1,
        "enablePDB": False,
        "inheritedMetadata": {"labels": COPY | ({"azure.workload.identity/use": "true"} if federated else {})},
        "affinity": _only(spec.get("affinity") or {}, *_PLACEMENT),
        "env": _plain(spec.get("env") or []),
        "postgresql": _settings(live),
        "externalClusters": [{"name": _SOURCE, **source}],
    }
    if section.service_account:
        drafted["serviceAccountName"] = section.service_account
    cluster = _object(API, "Cluster", name, spec=drafted)
    cluster["metadata"]["annotations"] = {"cnpg.io/skipWalArchiving": "enabled"}
    return [*logins, *catalogs, *stores, cluster]


def secret(name: str, values: dict[str, str]) -> Json:
    return _object("v1", "Secret", name, stringData=values)


def _object(api: str, kind: str, name: str, **rest: object) -> Json:
    return {"apiVersion": api, "kind": kind, "metadata": {"name": name}, **rest}


def _only(part: Json, *keys: str) -> Json:
    return {key: part[key] for key in keys if key in part}


def _plain(env: Sequence[Json]) -> list[Json]:
    """Settings such as a region, without whatever may be the account that writes the archive."""
    return [one for one in env if "valueFrom" not in one and not _SECRET.search(one["name"])]


def _bootstrap(name: str, account: Account | None) -> tuple[Json, list[Json]]:
    recovery: Json = {"source": _SOURCE, "database": _NOBODY, "owner": _NOBODY}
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


def _image(live: Json, name: str) -> tuple[Json, list[Json]]:
    """The image that runs now. A catalog says its version, which its name may not."""
    spec = live["spec"]
    image = live.get("status", {}).get("image") or spec.get("imageName")
    if not (reference := spec.get("imageCatalogRef")):
        return {"imageName": image}, []
    catalog = _object(API, "ImageCatalog", name, spec={"images": [{"major": reference["major"], "image": image}]})
    return {"imageCatalogRef": reference | {"kind": "ImageCatalog", "name": name}}, [catalog]


def _source(archive: Archive, name: str) -> tuple[Json, list[Json]]:
    """The plugin's ObjectStore gets no `retentionPolicy`, which deletes."""
    if not archive.by_plugin:
        return {"barmanObjectStore": archive.store | {"serverName": archive.server}}, []
    sidecar = _only(archive.sidecar, "resources") | {"env": _plain(archive.sidecar.get("env") or [])}
    spec = {"configuration": archive.store, "instanceSidecarConfiguration": sidecar}
    plugin = {"name": PLUGIN, "parameters": {"barmanObjectName": name, "serverName": archive.server}}
    return {"plugin": plugin}, [_object(PLUGIN_API, "ObjectStore", name, spec=spec)]


def _settings(live: Json) -> Json:
    server = live["spec"].get("postgresql") or {}
    kept = {key: value for key, value in (server.get("parameters") or {}).items() if not key.startswith(_LEFT_OUT)}
    resolved = _only(live.get("status", {}).get("pgDataImageInfo") or {}, "extensions")  # with the catalog's images
    return _only(server, "shared_preload_libraries", "extensions") | resolved | {"parameters": kept | _QUIET}


def _volumes(spec: Json, storage_class: str) -> Json:
    """Size and class only: a `pvcTemplate` may choose volumes that exist."""

    def like(storage: Json) -> Json:
        template = storage.get("pvcTemplate") or {}
        size = storage.get("size") or template["resources"]["requests"]["storage"]
        named = storage_class or storage.get("storageClass") or template.get("storageClassName")
        return {"size": size, **({"storageClass": named} if named else {})}

    volumes = {key: like(spec[key]) for key in ("storage", "walStorage") if spec.get(key)}
    spaces = [one | {"storage": like(one["storage"])} for one in spec.get("tablespaces") or []]
    every = [*volumes.values(), *(one["storage"] for one in spaces)]
    for named in [one["storageClass"] for one in every if "storageClass" in one][:1]:
        for one in every:  # beside a named class, nothing checks that the default one deletes its volumes
            one.setdefault("storageClass", named)
    return volumes | ({"tablespaces": spaces} if spaces else {})
