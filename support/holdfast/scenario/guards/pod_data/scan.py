"""Looks for database files and uploads in a running container. It reads names and timestamps, never contents."""

from __future__ import annotations

from collections.abc import Sequence

from holdfast.kube import ApiError, Cluster, Json, Unreachable
from holdfast.scenario.guards.pod_data.settings import DATABASE_SUFFIXES

_TIMEOUT_S = 10.0
_END = "end of scan"
_WRITTEN_AT_POD_START = "/etc/hostname"
_SYSTEM_FOLDERS = ("/proc", "/sys", "/dev", "/bin", "/sbin", "/lib", "/usr/lib", "/usr/share", "/usr/local/lib")
_PACKAGE_DATABASES = ("/var/lib/dnf", "/var/lib/rpm")
_PATTERNS = (
    *(f"*.{suffix}" for suffix in DATABASE_SUFFIXES),
    *("*.aof", "*.rdb", "PG_VERSION", "ibdata1", "WiredTiger.wt", "MANIFEST-[0-9]*"),
)
# Only shell builtins, because small images have no `find`. The walk is bounded, so that it does not slow a pod with
# a low CPU limit. Each subtree of a starting point has its own budget, so that a large one does not hide the others.
_SCRIPT = """
reference=$1 skipped=$2; shift 2
report() {
    [ -f "$1" ] && [ ! -L "$1" ] || return 0
    state=unchanged
    [ -e "$reference" ] && [ ! "$1" -nt "$reference" ] || state=changed
    for log in "$1-wal" "$1.wal"; do [ -s "$log" ] && [ "$log" -nt "$reference" ] && state=changed; done
    echo "$state $1"
}
report_uploads() {
    case $1 in *static*) return 0;; esac
    for name in upload uploads media attachments; do
        case $1/ in */$name/*) ;; *) continue;; esac
        for file in "$1"/*; do
            [ -f "$file" ] && [ -s "$file" ] && [ "$file" -nt "$reference" ] || continue
            above=$1/
            echo "changed ${above%%/$name/*}/$name/"
            return 0
        done
    done
}
walk() {
    report_uploads "$1"
    for file in PATTERNS; do report "$file"; done
    for file in "$1"/*-wal; do report "${file%-wal}"; done
    [ "$2" -lt 6 ] || return 0
    for folder in "$1"/*/ "$1"/.[!.]*/; do
        folder=${folder%/}
        [ "$2" = 0 ] && budget=300
        [ "$budget" -gt 0 ] || return 0
        [ -d "$folder" ] && [ ! -L "$folder" ] || continue
        case $skipped in *":$folder:"*) continue;; esac
        case ${folder##*/} in node_modules|*-packages|vendor|include|__pycache__|.git) continue;; esac
        budget=$((budget - 1))
        walk "$folder" $(($2 + 1))
    done
}
start=$PWD
for path; do
    cd "$start"
    case $path in /*) ;; *) path=./$path;; esac
    if [ -d "$path" ]; then
        cd -P "$path" || continue
        case $skipped in *":$PWD:"*) continue;; esac
        walk "${PWD%/}" 0
    elif cd -P "${path%/*}/"; then report "${PWD%/}/${path##*/}"; fi
done
""".replace("PATTERNS", " ".join(f'"$1"/{pattern}' for pattern in _PATTERNS))


def scan_command(paths: Sequence[str], skipped: Sequence[str], reference: str = _WRITTEN_AT_POD_START) -> list[str]:
    """Return a shell command that lists the database files under `paths`, except in the `skipped` folders.

    It also prints whether each file is newer than the file `reference`. An upload folder with such newer files is
    listed too, with a slash at its end.
    """
    folders = ":".join(folder.rstrip("/") for folder in (*_SYSTEM_FOLDERS, *_PACKAGE_DATABASES, *skipped))
    return ["sh", "-c", f"{_SCRIPT}echo {_END}", "sh", reference, f":{folders}:", *paths]


def parse_scan(output: str) -> dict[str, bool] | None:
    """Return each file and whether it has changed since the pod started, or None if the scan did not finish."""
    lines = output.splitlines()
    if lines[-1:] != [_END]:
        return None
    files = {}
    for line in lines[:-1]:
        state, _, path = line.partition(" ")
        files[path] = state == "changed"
    return files


def exec_output(cluster: Cluster, namespace: str, pod: Json, container: str, command: Sequence[str]) -> str | None:
    """Return a command's output, or None if it timed out or its connection broke.

    The output is empty if the container does not run, has no shell, or exec is denied.
    """
    statuses = pod.get("status", {}).get("containerStatuses", [])
    if not any(status.get("name") == container and status.get("started") for status in statuses):
        return ""
    try:
        return cluster.exec(namespace, pod["metadata"]["name"], command, container=container, within=_TIMEOUT_S).stdout
    except Unreachable:
        return None
    except ApiError:
        return ""
