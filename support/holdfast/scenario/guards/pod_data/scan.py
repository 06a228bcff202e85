"""Looks for database files and new files in a running container. It reads names and timestamps, never contents."""

from __future__ import annotations

from collections.abc import Sequence
from datetime import datetime

from holdfast.kube import ApiError, Cluster, Json, Unreachable
from holdfast.scenario.guards.pod_data.settings import DATABASE_SUFFIXES

_TIMEOUT_S = 10.0
_END = "end of scan"
_WRITTEN_AT_POD_START = "/etc/hostname"
_SYSTEM_FOLDERS = ("/proc", "/sys", "/dev", "/bin", "/sbin", "/lib", "/usr/lib", "/usr/share", "/usr/local/lib")
_PACKAGE_DATABASES = ("/var/lib/dnf", "/var/lib/rpm")
_LIBRARIES = ("node_modules", "*-packages", "vendor", "include", "__pycache__", ".git")
# These may hold so many new files that they would crowd out the others.
_BUSY_FOLDERS = ("tmp", "log", "logs", "*cache", "*session", "*sessions")
_DATABASE_FILES = (
    *(f"*.{suffix}" for suffix in DATABASE_SUFFIXES),
    *("*.aof", "*.rdb", "PG_VERSION", "ibdata1", "WiredTiger.wt", "MANIFEST-[0-9]*"),
)
_SCRATCH_FILES = (
    *("*.log", "*.log.*", "access_log", "error_log", "*.out", "*.pid", "*.lock", "*.tmp", "*.pyc"),
    *("*.*-shm", "*.*-journal", "celerybeat*", "*heartbeat", "healthy"),
)
_MIN_STARTUP_S = 5  # without a readiness probe, a container is ready before its entrypoint has written anything
_MAX_STARTUP_S = 60  # a later ready time may be a recovery, and the pod may have stored data before it
# `walk` uses only shell builtins and `date`, because small images have no `find`. `date` runs only for a file that is
# newer than every file known to be from the start-up. The walk is bounded, so that it does not slow a pod with a low
# CPU limit. Each subtree of a starting point has its own budget, so that a large one does not hide the others.
# `find_new_files` also sees deep files, and those that tar or rsync has restored with their old modification time.
# BusyBox compares the change time only in whole minutes.
_TEMPLATE = """
reference=$1 startup_end=$2 skipped=$3 newest_startup_file=; shift 3
[ ! -e "$reference" ] || [ "$(date -r "$reference" +%s)" -gt "$startup_end" ] || newest_startup_file=$reference
report() {
    [ -f "$1" ] && [ ! -L "$1" ] || return 0
    state=unchanged
    [ -e "$reference" ] && [ ! "$1" -nt "$reference" ] || state=changed
    for log in "$1-wal" "$1.wal"; do [ -s "$log" ] && [ "$log" -nt "$reference" ] && state=changed; done
    echo "$state $1"
}
is_newer_than_startup() {
    [ -z "$newest_startup_file" ] || [ "$1" -nt "$newest_startup_file" ] || return 1
    [ -f "$1" ] && [ -s "$1" ] && [ ! -L "$1" ] || return 1
    [ "$(date -r "$1" +%s)" -le "$startup_end" ] || return 0
    newest_startup_file=$1
    return 1
}
walk() {
    is_listed=
    for file in "$1"/*; do
        case ${file##*/} in
            DATABASE_FILES) report "$file";;
            *-wal) report "${file%-wal}";;
            SCRATCH_FILES) ;;
            *) [ -z "$is_listed" ] && is_newer_than_startup "$file" && is_listed=1 && echo "changed $1/";;
        esac
    done
    [ "$2" -lt 6 ] || return 0
    for folder in "$1"/*/ "$1"/.[!.]*/; do
        folder=${folder%/}
        [ "$2" = 0 ] && budget=300
        [ "$budget" -gt 0 ] || return 0
        [ -d "$folder" ] && [ ! -L "$folder" ] || continue
        case $skipped in *":$folder:"*) continue;; esac
        case ${folder##*/} in LIBRARIES) continue;; esac
        budget=$((budget - 1))
        walk "$folder" $(($2 + 1))
    done
}
find_new_files() {
    is_new="-newerct @$((startup_end + 1))"
    find / -maxdepth 0 $is_new > /dev/null || is_new="-cmin -$((($(date +%s) - startup_end) / 60))"
    find "$PWD" -xdev -type d \\( PRUNED \\) -prune -o -type f -size +0 $is_new -print | head -n 1000 |
        while read -r file; do
            case ${file##*/} in DATABASE_FILES|*-wal|SCRATCH_FILES) ;; *) echo "changed ${file%/*}/";; esac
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
        find_new_files
    elif cd -P "${path%/*}/"; then report "${PWD%/}/${path##*/}"; fi
done
"""
_SCRIPT = (
    _TEMPLATE.replace("DATABASE_FILES", "|".join(_DATABASE_FILES))
    .replace("SCRATCH_FILES", "|".join(_SCRATCH_FILES))
    .replace("LIBRARIES", "|".join(_LIBRARIES))
    .replace("PRUNED", " -o ".join(f"-name '{name}'" for name in (*_LIBRARIES, *_BUSY_FOLDERS)))
)


def scan_command(
    paths: Sequence[str], skipped: Sequence[str], startup_end: int, reference: str = _WRITTEN_AT_POD_START
) -> list[str]:
    """Return a shell command that lists the database files under `paths`, except in the `skipped` folders.

    It also prints whether each file is newer than the file `reference`. A folder with other files that were written
    after the Unix time `startup_end` is listed too, with a slash at its end.
    """
    folders = ":".join(folder.rstrip("/") for folder in (*_SYSTEM_FOLDERS, *_PACKAGE_DATABASES, *skipped))
    return ["sh", "-c", f"{_SCRIPT}echo {_END}", "sh", reference, str(startup_end), f":{folders}:", *paths]


def end_of_startup(pod: Json, container: str, *, on_volume: bool) -> int:
    """Return the Unix time at which a container's start-up ended. A new pod would recreate any file written before it.

    A volume also holds what the container wrote before it was restarted. Return 0 if the start is unknown.
    """
    conditions = pod.get("status", {}).get("conditions", [])
    since = {entry["type"]: entry.get("lastTransitionTime") for entry in conditions if entry["status"] == "True"}
    status = _container_status(pod, container)
    started_at = status.get("state", {}).get("running", {}).get("startedAt")
    if on_volume and status.get("restartCount"):
        started_at = since.get("Initialized")
    if not started_at:
        return 0
    started, ready = (
        int(datetime.fromisoformat(time).timestamp())
        for time in (started_at, since.get("ContainersReady") or started_at)
    )
    probes = [
        spec.get(probe) or {} for spec in pod["spec"]["containers"] for probe in ("startupProbe", "readinessProbe")
    ]
    longest_s = _MAX_STARTUP_S + max(probe.get("initialDelaySeconds", 0) for probe in probes)
    return ready if _MIN_STARTUP_S < ready - started <= longest_s else started + _MIN_STARTUP_S


def _container_status(pod: Json, container: str) -> Json:
    statuses = pod.get("status", {}).get("containerStatuses", [])
    return next((status for status in statuses if status.get("name") == container), {})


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
    if not _container_status(pod, container).get("started"):
        return ""
    try:
        return cluster.exec(namespace, pod["metadata"]["name"], command, container=container, within=_TIMEOUT_S).stdout
    except Unreachable:
        return None
    except ApiError:
        return ""
