"""Shell scripts that find, stop, resume and kill processes inside a container.

Written for a plain sh with awk, grep, sort, sed and setsid, as nearly every image has. What runs in a container is read
from /proc alone: no image needs files or programs for this. Process 1 can be neither stopped nor killed from inside.
"""

from __future__ import annotations

import shlex
from collections.abc import Sequence
from typing import ClassVar


class Processes(str):
    """Which processes of a container: the name of a shell function that prints their PIDs, the main one first.

    `finder` defines that function unless the script below has it, and may use the others there.
    """

    APPLICATION: ClassVar[Processes]  # the server on the entry's port, then its children
    MAIN: ClassVar[Processes]  # that process alone
    CONTAINER: ClassVar[Processes]  # all, but for a PID 1 that only starts others

    finder: str

    def __new__(cls, name: str, finder: str = "") -> Processes:
        made = super().__new__(cls, name)
        made.finder = finder
        return made


Processes.APPLICATION, Processes.MAIN, Processes.CONTAINER = map(Processes, ("application", "main", "container"))


PROCESS_1, NO_PROCESS, SURVIVED, FORBIDDEN = 64, 65, 66, 77  # exit codes of the scripts

_FIND = """
set -eu
hash awk grep sort
# Number, parent and name of every process, the oldest first.
table() {
    cat /proc/[0-9]*/status 2>/dev/null |
        awk '/^Name:/ {name = $2} /^Pid:/ {pid = $2} /^PPid:/ {print pid, $2, name}' | sort -n
}
below() { table | awk -v up="$1" '$2 == up {print $1}'; }
tree() {
    [ -z "$1" ] || table | awk -v top="$1" '
        function walk(one, n) {print one; for (n = 1; n <= NR; n++) if (up[n] == one) walk(pid[n])}
        {pid[NR] = $1; up[NR] = $2} END {walk(top)}'
}
# A server's helpers have its name, too: it is the one whose parent has another name.
root() {
    table | awk -v name="^($1)$" '
        $3 ~ name {up[$1] = $2; pid[++found] = $1}
        END {for (n = 1; n <= found; n++) if (!(up[pid[n]] in up)) {print pid[n]; exit}}'
}
own=$(cat /proc/self/cgroup)
# Where the containers of a pod see each other, process 1 is of none of them.
ours() { [ "$(cat "/proc/$1/cgroup" 2>/dev/null)" = "$own" ]; }
# Programs that only start others, and have no state to save.
launcher() {
    case "$(cat "/proc/$1/comm")" in
        tini*|dumb-init|catatonit|docker-init|init|sh|bash|dash|ash|su|runuser|sudo|s6-svscan|runsvdir) ;;
        *) return 1 ;;
    esac
}
# The oldest process that listens on the port: workers inherit the socket.
listener() {
    sockets=$(cat /proc/net/tcp /proc/net/tcp6 2>/dev/null |
        awk -v port="$(printf ':%04X$' "$port")" '$4 == "0A" && $2 ~ port {print "socket:[" $10 "]"}')
    [ -z "$sockets" ] || for pid in $(table | awk '{print $1}'); do
        if ours "$pid" && ls -l "/proc/$pid/fd" 2>/dev/null | grep -qF "$sockets"; then echo "$pid"; return; fi
    done
}
# Without a listener it is the container's first process, or the first child of a launcher.
main() {
    first=$(listener)
    if [ -z "$first" ]; then
        for pid in $(below 0); do if ours "$pid" && [ "$pid" -ne $$ ]; then first=$pid; break; fi; done
        if [ -n "$first" ] && launcher "$first"; then first=$(below "$first" | grep -m 1 . || echo "$first"); fi
    fi
    echo "$first"
}
container() {
    for pid in $(table | awk '{print $1}'); do
        if [ "$pid" -ne $$ ] && ours "$pid" && ! { [ "$pid" -eq 1 ] && launcher 1; }; then echo "$pid"; fi
    done
}
application() { tree "$(main)"; }
checked() {
    for pid in $1; do
        if [ "$pid" -eq 1 ]; then echo "process 1 is never a target" >&2; exit 64; fi
        kill -0 "$pid" 2>/dev/null || [ ! -e "/proc/$pid" ] || { echo "process $pid is another user's" >&2; exit 77; }
    done
    if [ -z "$1" ]; then echo "no such process: $2" >&2; exit 65; fi
    echo "$1"
}
# The main process must be there; a child may have ended by itself since it was found.
stop() {
    kill -STOP "${1%%[!0-9]*}"
    for pid in $1; do kill -STOP "$pid" 2>/dev/null || [ ! -e "/proc/$pid" ]; done
}
alive() { for pid in $1; do if [ -e "/proc/$pid" ]; then echo "$pid"; fi; done; }
"""

# Every stopped process of the container, by what the kernel says: it needs no list that could be out of date.
RESUME = """
for status in /proc/[0-9]*/status; do
    if grep -qs '^State:[[:space:]]*T' "$status"; then
        pid=${status#/proc/}; kill -CONT "${pid%/status}" 2>/dev/null || true
    fi
done
"""

# One of them may have ended by itself since it was found. A zombie runs nothing.
_KILL = """
kill -KILL "$@" 2>/dev/null || true
for pid in "$@"; do
    looks=0
    while grep -qs '^State:[[:space:]]*[^ZX[:space:]]' "/proc/$pid/status"; do
        looks=$((looks + 1))
        if [ $looks -gt 500 ]; then echo "process $pid lives on" >&2; exit 66; fi
        sleep 0.01 2>/dev/null || true
    done
done
"""

_STATES = """
for pid in "$@"; do
    # It may end between two looks, or while it is read.
    sed 's/^\\([0-9]*\\) .*) \\(.\\) .*/\\1 \\2/' "/proc/$pid/stat" 2>/dev/null || echo "$pid gone"
done
"""


def freeze(which: Sequence[Processes], seconds: float, port: int = 0) -> list[str]:
    """Starts a detached timer for SIGCONT, then stops the processes in order; prints their PIDs."""
    arm = (
        f"command -v setsid >/dev/null\nsetsid sh -c 'sleep {seconds:g}; eval \"$RESUME\"' </dev/null >/dev/null 2>&1 &"
    )
    steps = []
    for name in which:
        # Twice: what the main process had started before it stopped is found by the second look.
        steps += [f'pids=$(checked "$({name})" {name})', 'stop "$pids"']
        steps += [f'pids=$(checked "$({name})" {name})', 'stop "$pids"', 'alive "$pids"']
    lines = [_finding(port, which), f"RESUME={shlex.quote(RESUME)}", "export RESUME"]
    # All targets are looked for before the first is touched.
    lines += [f'checked "$({name})" {name} >/dev/null' for name in which]
    return ["sh", "-c", "\n".join([*lines, arm, *steps])]


def find(which: Sequence[Processes], port: int = 0) -> list[str]:
    """Looks for the processes and touches none; ends with PROCESS_1 or NO_PROCESS where the other scripts would."""
    return ["sh", "-c", "\n".join([_finding(port, which), *(f'checked "$({name})" {name}' for name in which)])]


def kill(which: Sequence[Processes], port: int = 0) -> list[str]:
    """Sends SIGKILL to all the processes by one command, and waits until they have ended."""
    lines = [f'pids_{name}=$(checked "$({name})" {name})' for name in which]
    everyone = " ".join(f"$pids_{name}" for name in which)
    return ["sh", "-c", "\n".join([_finding(port, which), *lines, f"set -- {everyone}", _KILL])]


def kill_child(pid: int) -> list[str]:
    """Sends SIGKILL to one child of the main process; refuses any other PID."""
    lines = [
        _finding(0),
        f'if ! below "$(main)" | grep -qx {pid}; then echo "{pid} is no child of the main process" >&2; exit 65; fi',
        f"kill -KILL {pid}",
    ]
    return ["sh", "-c", "\n".join(lines)]


def states(pids: Sequence[int]) -> list[str]:
    """Prints the PID and state of each process, or "gone"."""
    return ["sh", "-c", _STATES, "states", *(str(pid) for pid in pids)]


def resume() -> list[str]:
    """Sends SIGCONT to every stopped process of the container."""
    return ["sh", "-c", RESUME]


def _finding(port: int, which: Sequence[Processes] = ()) -> str:
    return "\n".join([f"port={port:d}", _FIND, *(one.finder for one in which)])
