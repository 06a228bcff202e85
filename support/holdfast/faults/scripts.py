"""Shell scripts that find, stop, resume and kill processes inside a container.

They need only a plain sh with awk, grep, sort, sed and setsid, which nearly every image has. They find processes in
/proc, so an image needs no PID files or `ps`. PID 1 can be neither stopped nor killed from inside its container.
"""

from __future__ import annotations

import shlex
from collections.abc import Sequence
from dataclasses import dataclass
from typing import ClassVar


@dataclass(frozen=True)
class Processes:
    """Selects processes in a container. `name` is that of a shell function that prints their PIDs, main one first.

    `finder` is the source of that function, unless it is built in. It may call the built-in functions.
    """

    APPLICATION: ClassVar[Processes]  # the server that listens on the profile's port, then its descendants
    MAIN: ClassVar[Processes]  # only that server process
    CONTAINER: ClassVar[Processes]  # all processes, except for a PID 1 that only launches others

    name: str
    finder: str = ""

    def __str__(self) -> str:
        return self.name


Processes.APPLICATION, Processes.MAIN, Processes.CONTAINER = map(Processes, ("application", "main", "container"))


PROCESS_1, NO_PROCESS, SURVIVED, FORBIDDEN = 64, 65, 66, 77  # exit codes of the scripts

# The finders of plugins call these shell functions by name.
_FIND = """
set -eu
hash awk grep sort
# Print the PID, parent and name of every process, oldest first.
table() {
    cat /proc/[0-9]*/status 2>/dev/null |
        awk '/^Name:/ {name = $2} /^Pid:/ {pid = $2} /^PPid:/ {print pid, $2, name}' | sort -n
}
below() { table | awk -v up="$1" '$2 == up {print $1}'; }
tree() {
    [ -z "$1" ] || table | awk -v top="$1" '
        function walk(node, n) {print node; for (n = 1; n <= NR; n++) if (up[n] == node) walk(pid[n])}
        {pid[NR] = $1; up[NR] = $2} END {walk(top)}'
}
# Find a server by name. Its workers share the name, so its parent must have another.
root() {
    table | awk -v name="^($1)$" '
        $3 ~ name {up[$1] = $2; pid[++found] = $1}
        END {for (n = 1; n <= found; n++) if (!(up[pid[n]] in up)) {print pid[n]; exit}}'
}
own=$(cat /proc/self/cgroup)
# With shareProcessNamespace, PID 1 and other processes are outside this container.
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
        if [ "$pid" -eq 1 ]; then echo "PID 1 cannot be signalled" >&2; exit 64; fi
        kill -0 "$pid" 2>/dev/null || [ ! -e "/proc/$pid" ] || { echo "PID $pid belongs to another user" >&2; exit 77; }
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

# Resumes every stopped process in the container. It asks the kernel, because a saved list could be out of date.
RESUME = """
for status in /proc/[0-9]*/status; do
    if grep -qs '^State:[[:space:]]*T' "$status"; then
        pid=${status#/proc/}; kill -CONT "${pid%/status}" 2>/dev/null || true
    fi
done
"""

# A process may have exited since it was found. A zombie counts as dead.
_KILL = """
kill -KILL "$@" 2>/dev/null || true
for pid in "$@"; do
    polls=0
    while grep -qs '^State:[[:space:]]*[^ZX[:space:]]' "/proc/$pid/status"; do
        polls=$((polls + 1))
        if [ $polls -gt 500 ]; then echo "process $pid survived SIGKILL" >&2; exit 66; fi
        sleep 0.01 2>/dev/null || true
    done
done
"""

_STATES = """
for pid in "$@"; do
    # The process may exit before or during the read.
    sed 's/^\\([0-9]*\\) .*) \\(.\\) .*/\\1 \\2/' "/proc/$pid/stat" 2>/dev/null || echo "$pid gone"
done
"""


def freeze(processes: Sequence[Processes], seconds: float, port: int = 0) -> list[str]:
    """Return a command that sends SIGSTOP to the processes in order, and prints their PIDs.

    It first starts a detached timer that resumes them after `seconds`.
    """
    start_timer = (
        f"command -v setsid >/dev/null\nsetsid sh -c 'sleep {seconds:g}; eval \"$RESUME\"' </dev/null >/dev/null 2>&1 &"
    )
    steps = []
    for name in processes:
        # The second pass catches children that the main process started just before it stopped.
        steps += [f'pids=$(checked "$({name})" {name})', 'stop "$pids"']
        steps += [f'pids=$(checked "$({name})" {name})', 'stop "$pids"', 'alive "$pids"']
    lines = [_script_prelude(port, processes), f"RESUME={shlex.quote(RESUME)}", "export RESUME"]
    # Check that all targets exist before the first is stopped.
    lines += [f'checked "$({name})" {name} >/dev/null' for name in processes]
    return ["sh", "-c", "\n".join([*lines, start_timer, *steps])]


def find(processes: Sequence[Processes], port: int = 0) -> list[str]:
    """Return a command that only finds the processes, and exits with the error code that freezing or killing would."""
    return [
        "sh",
        "-c",
        "\n".join([_script_prelude(port, processes), *(f'checked "$({name})" {name}' for name in processes)]),
    ]


def kill(processes: Sequence[Processes], port: int = 0) -> list[str]:
    """Return a command that sends SIGKILL to all the processes at once, and waits until they have exited."""
    lines = [f'pids_{name}=$(checked "$({name})" {name})' for name in processes]
    all_pids = " ".join(f"$pids_{name}" for name in processes)
    return ["sh", "-c", "\n".join([_script_prelude(port, processes), *lines, f"set -- {all_pids}", _KILL])]


def kill_child(pid: int) -> list[str]:
    """Return a command that sends SIGKILL to one child of the main process, and rejects any other PID."""
    lines = [
        _script_prelude(0),
        f'if ! below "$(main)" | grep -qx {pid}; then echo "{pid} is not a child of the main process" >&2; exit 65; fi',
        f"kill -KILL {pid}",
    ]
    return ["sh", "-c", "\n".join(lines)]


def states(pids: Sequence[int]) -> list[str]:
    """Return a command that prints each PID with its process state, or with "gone"."""
    return ["sh", "-c", _STATES, "states", *(str(pid) for pid in pids)]


def resume() -> list[str]:
    """Return a command that sends SIGCONT to every stopped process in the container."""
    return ["sh", "-c", RESUME]


def _script_prelude(port: int, processes: Sequence[Processes] = ()) -> str:
    """Return the start of a script, which defines the shell functions that find these processes."""
    return "\n".join([f"port={port:d}", _FIND, *(selection.finder for selection in processes)])
