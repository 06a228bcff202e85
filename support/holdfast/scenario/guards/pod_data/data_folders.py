"""Recognises a data folder that holds plain files, such as uploads, in place of a database."""

from __future__ import annotations

import re
from collections.abc import Sequence

from holdfast.kube import Json

_DATA_PATH = re.compile(r"[/._-](data|storage|uploads?|media|attachments|files|db)($|[/._-])")
# How charts name the volume that `persistence.enabled` controls. "shared-data" usually holds code, so it is left out.
_DATA_VOLUME = re.compile(r"^data$|storage|persistence|-db$")
# Prints no file names, because they may be personal data.
_SCRIPT = """
has_files() {
    for entry in "$1"/* "$1"/.[!.]*; do
        budget=$((budget - 1))
        [ "$budget" -gt 0 ] || return 1
        [ -L "$entry" ] && continue
        case ${entry##*/} in
            *cache|tmp|temp|log|logs|locks|sessions|views|*.log|*.pid|*.lock|.gitignore) continue;;
        esac
        [ -f "$entry" ] && [ -s "$entry" ] && return 0
        [ -d "$entry" ] && has_files "$entry" && return 0
    done
    return 1
}
for folder; do
    budget=3000
    if has_files "$folder"; then echo "$folder"; fi
done
"""


def is_meant_for_data(mount: Json) -> bool:
    """Return whether the path or the name of a volume mount says that it holds data."""
    return bool(_DATA_VOLUME.search(mount["name"]) or _DATA_PATH.search(mount["mountPath"]))


def filled_folders_command(folders: Sequence[str]) -> list[str]:
    """Return a command that prints each of these folders that holds more than caches, logs and locks."""
    return ["sh", "-c", _SCRIPT, "sh", *folders]
