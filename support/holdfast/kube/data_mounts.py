"""Tells a volume mount that holds data from scratch space, by its name and path."""

from __future__ import annotations

import re

from holdfast.kube.kinds import Json

TEMPORARY_FOLDER = re.compile(r"^/etc/|(^|[/._-])(tmp|temp|run|cache|logs?|shm|sockets?)($|[/._-])")
_DATA_PATH = re.compile(r"[/._-](data|storage|uploads?|media|attachments|files|db|state)($|[/._-])")
# How charts name the volume that `persistence.enabled` controls. "shared-data" usually holds code, so it is left out.
_DATA_VOLUME = re.compile(r"^data$|storage|persistence|-db$")
_WEB_SERVERS = "nginx|haproxy|varnish|apache|php"  # they keep only buffers under /var/lib
_STATE_PATH = re.compile(rf"/var/lib/(?!{_WEB_SERVERS})")
_SCRATCH_VOLUME = re.compile(r"(^|-)(tmp|temp|scratch|cache)($|-)")
# Folders that frameworks fill at run time. Sessions are among them, because a scenario checks whether they survive.
_GENERATED_FOLDER = re.compile(
    rf"""/(\w*cache|\w*sessions?|locks|secrets|conf|conf\.d|configstore|\.(next|npm|pm2|aspnet))/
       | /(framework/views|templates_c|generated/(code|metadata)|work/(Catalina|Tomcat))/
       | /static(files)?/(?!.*(upload|media|files))
       | ^/var/lib/({_WEB_SERVERS})\d*/""",
    re.IGNORECASE | re.VERBOSE,
)
LOG_OR_CACHE_FOLDER = re.compile(r"/(logs?|cache|tmp)(/|$)")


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
    """Return whether new files in this folder are disposable. `mount` is the volume mount that holds it."""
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
