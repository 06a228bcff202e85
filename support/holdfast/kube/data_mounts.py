"""Tells a volume mount that holds data from scratch space, by its name and path."""

from __future__ import annotations

import re

from holdfast.kube.kinds import Json

TEMPORARY_FOLDER = re.compile(r"^/etc/|(^|[/._-])(tmp|temp|run|cache|logs?|shm|sockets?)($|[/._-])")
_DATA_PATH = re.compile(r"[/._-](data|storage|uploads?|media|attachments|files|db|state)($|[/._-])")
# How charts name the volume that `persistence.enabled` controls. "shared-data" usually holds code, so it is left out.
_DATA_VOLUME = re.compile(r"^data$|storage|persistence|-db$")
# Web servers keep only buffers there.
_STATE_PATH = re.compile(r"/var/lib/(?!nginx|haproxy|varnish|apache|php)")
_SCRATCH_VOLUME = re.compile(r"(^|-)(tmp|temp|scratch|cache)($|-)")
# What frameworks generate while they serve. Lost sessions are for a scenario to judge.
_GENERATED_FOLDER = re.compile(
    r"/(\w*cache|sessions|locks|views|work|secrets|\.(next|npm|pm2|aspnet))/|/static(?!.*upload)", re.IGNORECASE
)


def is_meant_for_data(mount: Json) -> bool:
    """Return whether the path or the name of a volume mount says that it holds data."""
    path = mount["mountPath"]
    return bool(_DATA_VOLUME.search(mount["name"]) or _DATA_PATH.search(path)) and not TEMPORARY_FOLDER.search(path)


def may_hold_data(mount: Json) -> bool:
    """Return whether a volume mount must be searched before it counts as scratch space."""
    path = mount["mountPath"]
    is_scratch = TEMPORARY_FOLDER.search(path) or _SCRATCH_VOLUME.search(mount["name"])
    return is_meant_for_data(mount) or bool(_STATE_PATH.match(path) and not is_scratch)


def is_scratch_folder(path: str, mount: Json | None) -> bool:
    """Return whether nobody expects new files in this folder to last. `mount` is the volume mount that holds it."""
    if mount and _SCRATCH_VOLUME.search(mount["name"]) and not is_meant_for_data(mount):
        return True
    if _DATA_PATH.search(path):
        path = path.removeprefix("/etc")  # some applications are installed there
    return bool(TEMPORARY_FOLDER.search(path) or _GENERATED_FOLDER.search(path))


def eviction_may_erase_data(pod: Json) -> bool:
    """Return whether a pod mounts a volume that may hold data and is deleted with it."""
    volumes = pod["spec"].get("volumes") or []
    ephemeral = {volume["name"] for volume in volumes if "emptyDir" in volume or "ephemeral" in volume}
    for container in pod["spec"].get("containers", []):
        if any(mount["name"] in ephemeral and may_hold_data(mount) for mount in container.get("volumeMounts", [])):
            return True
    return False
