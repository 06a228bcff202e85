"""Recognises a data folder that holds plain files, such as uploads, in place of a database."""

from __future__ import annotations

import re
from collections.abc import Sequence

from holdfast.kube import Json

TEMPORARY_FOLDER = re.compile(r"^/etc/|(^|[/._-])(tmp|temp|run|cache|logs?|shm|sockets?)($|[/._-])")
_DATA_PATH = re.compile(r"[/._-](data|storage|uploads?|media|attachments|files|db|state)($|[/._-])")
# How charts name the volume that `persistence.enabled` controls. "shared-data" usually holds code, so it is left out.
_DATA_VOLUME = re.compile(r"^data$|storage|persistence|-db$")
# Web servers keep only buffers there.
_STATE_PATH = re.compile(r"/var/lib/(?!nginx|haproxy|varnish|apache|php)")
_SCRATCH_VOLUME = re.compile(r"(^|-)(tmp|temp|scratch|cache)($|-)")
_FILLED, _EMPTY = "filled ", "empty "
# Prints no file names, because they may be personal data. A folder too large or too private to search counts as filled.
_SCRIPT = """
has_files() {
    [ -r "$1" ] && [ -x "$1" ] || return 0
    for entry in "$1"/* "$1"/.[!.]*; do
        budget=$((budget - 1))
        [ "$budget" -gt 0 ] || return 0
        [ -L "$entry" ] && continue
        case ${entry##*/} in
            *cache|tmp|temp|log|logs|locks|sessions|views|lost+found|*.log|*.pid|*.lock|.gitignore) continue;;
        esac
        [ -f "$entry" ] && [ -s "$entry" ] && return 0
        [ -d "$entry" ] && has_files "$entry" && return 0
    done
    return 1
}
for folder; do
    budget=3000
    if has_files "$folder"; then echo "filled $folder"; else echo "empty $folder"; fi
done
"""


def is_meant_for_data(mount: Json) -> bool:
    """Return whether the path or the name of a volume mount says that it holds data."""
    path = mount["mountPath"]
    return bool(_DATA_VOLUME.search(mount["name"]) or _DATA_PATH.search(path)) and not TEMPORARY_FOLDER.search(path)


def may_hold_data(mount: Json) -> bool:
    """Return whether a volume mount must be searched before it counts as scratch space."""
    path = mount["mountPath"]
    is_scratch = TEMPORARY_FOLDER.search(path) or _SCRATCH_VOLUME.search(mount["name"])
    return is_meant_for_data(mount) or bool(_STATE_PATH.match(path) and not is_scratch)


def filled_folders_command(folders: Sequence[str]) -> list[str]:
    """Return a command that prints for each of these folders whether it holds more than caches, logs and locks."""
    return ["sh", "-c", _SCRIPT, "sh", *folders]


def parse_filled_folders(output: str) -> dict[str, bool]:
    """Return each folder that was searched, and whether it holds files."""
    folders = {}
    for line in output.splitlines():
        if line.startswith((_FILLED, _EMPTY)):
            folders[line.partition(" ")[2]] = line.startswith(_FILLED)
    return folders
