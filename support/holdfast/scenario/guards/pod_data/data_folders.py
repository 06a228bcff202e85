"""Looks for plain files, such as uploads, in the data folders of a running container."""

from __future__ import annotations

from collections.abc import Sequence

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
