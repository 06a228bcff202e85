"""Tests new connections from inside a container, with bash or curl: answered, timed out or refused."""

from __future__ import annotations

import math
import re
from collections.abc import Sequence
from dataclasses import dataclass
from enum import StrEnum
from typing import Literal

from holdfast.base.hosts import with_port
from holdfast.kube import Cluster

How = Literal["sql", "resp", "tcp", "http", "https", "name"]
_TRAVEL_S = 10.0  # seconds beside the attempts' own time: the API server, and some shells on a busy host
_AT_ONCE = 4  # attempts side by side: each costs some megabytes, and the smallest container has 48
_REFUSED = re.compile(r"refused|no route to host|unreachable", re.IGNORECASE)
_NAMELESS = re.compile(
    r"not known|name resolution|resolving|no address|could not resolve|invalid hostname", re.IGNORECASE
)
_LATE = (124, 28)  # exit codes of timeout(1) and of curl for "too late"

_NO_ENTRY = 2  # getent's exit code for an unknown name

# Arguments: seconds, attempts at once, then four words for each attempt: how, host, port, path. One line per attempt,
# in any order: number, microseconds, exit code, what was said. `sql` asks whether encryption is offered, the first
# question of every client; `resp` says PING; `tcp` only connects.
# The script shares the CPU request of the server in its container, so it starts as few processes as it can: on a
# busy node they would slow that server down, and their start would count as the target's delay.
_SCRIPT = r"""
export LC_ALL=C no_proxy='*'
within=$1 at_once=$2; shift 2
talk() {
    exec 3<>"/dev/tcp/$2/$3" || exit 1
    case $1 in
        sql) printf '\0\0\0\010\004\322\026\057' >&3; IFS= read -r -N 1 said <&3 ;;
        resp) printf 'PING\r\n' >&3; IFS= read -r said <&3 ;;
        tcp) said=open ;;
    esac
    echo "=$said"
}
one() {
    local begin=${EPOCHREALTIME/./} said= spent= code
    case $1 in
        name) said=$(exec timeout "$within" getent ahostsv4 "$2" 2>&1); code=$? ;;
        http|https)
            said=$(exec curl -sSk -o /dev/null -w '%{http_code}\n%{time_total}' -m "$within" "$1://$2:$3$4" 2>&1)
            code=$?
            [[ $said =~ ([0-9]+)\.([0-9]{6})$ ]] && spent=${BASH_REMATCH[1]}${BASH_REMATCH[2]} ;;
        *)
            exec 4< <(talk "$@" 2>&1)
            IFS= read -r -d '' -t "$within" -u 4 said
            if [ $? -gt 128 ]; then kill -9 $!; code=124; elif [[ $said == =* ]]; then code=0; else code=1; fi
            said=${said#=}
            wait $! ;; # leaves process 1 no orphan; the status that bash tells here is not reliable
    esac
    echo "$number ${spent:-$((${EPOCHREALTIME/./} - begin))} $code ${said%%[$'\r\n']*}"
}
for ((lane = 0; lane < at_once; lane++)); do
    for ((number = lane; number * 4 < $#; number += at_once)); do one "${@:number * 4 + 1:4}"; done &
done
wait
"""


@dataclass(frozen=True, slots=True)
class ConnectionTarget:
    """One target to connect to."""

    name: str  # of the target, for the reader
    host: str
    port: int
    how: How = "http"
    path: str = "/"


class Outcome(StrEnum):
    """What came of an attempt."""

    ANSWERED = "answered"
    BLOCKED = "blocked"  # silence or a refusal
    INVALID = "invalid"  # the attempt itself was not possible, so nothing is known


@dataclass(frozen=True, slots=True)
class Tried:
    """One attempt. `said` is the answer, or why there was none."""

    way: ConnectionTarget
    outcome: Outcome
    said: str
    seconds: float

    def __str__(self) -> str:
        return f"{self.way.name}: {self.said} ({self.seconds:.1f} s)"


def try_targets(
    cluster: Cluster, namespace: str, pod: str, container: str | None, ways: Sequence[ConnectionTarget], within: float
) -> list[Tried]:
    """Connects to each target from one container, in the target's protocol, `within` seconds each.

    Raises ApiError when the container cannot be reached.
    """
    words = [word for way in ways for word in (way.how, way.host, str(way.port), way.path)]
    command = ["bash", "-c", _SCRIPT, "ways", f"{within:g}", str(_AT_ONCE), *words]
    longest = within * math.ceil(len(ways) / _AT_ONCE) + _TRAVEL_S
    done = cluster.exec(namespace, pod, command, container=container, within=longest)
    lines = {int(line.split(" ", 1)[0]): line for line in done.stdout.splitlines() if line[:1].isdigit()}
    return [_tried(way, lines.get(number, ""), done.stderr) for number, way in enumerate(ways)]


def _tried(way: ConnectionTarget, line: str, errors: str) -> Tried:
    if not line:
        return Tried(way, Outcome.INVALID, f"not tried: {errors.strip()[:200]}", 0.0)  # characters: its first sentence
    _, spent, code, *rest = line.split(" ", 3)
    said, seconds = (rest[0] if rest else "").strip(), int(spent) / 1e6  # told in microseconds
    if way.how == "name" and int(code) == _NO_ENTRY:
        return Tried(way, Outcome.BLOCKED, "the name is not known", seconds)
    return Tried(way, *judge(int(code), said), seconds)


def knock(
    cluster: Cluster, namespace: str, pod: str, container: str | None, ways: Sequence[ConnectionTarget], within: float
) -> list[Tried]:
    """Tests TCP connects only, in parallel, with one curl process.

    Raises ApiError when the container cannot be reached.
    """
    told = "%{urlnum} %{time_connect} %{time_total} %{exitcode} %{errormsg}\\n"
    limits = ["--max-time", f"{within:g}", "--parallel", "--parallel-immediate", "--parallel-max", str(len(ways))]
    targets = [word for way in ways for word in ("-o", "/dev/null", f"http://{with_port(way.host, way.port)}/")]
    command = ["curl", "-s", "-w", told, "--noproxy", "*", *limits, *targets]
    done = cluster.exec(namespace, pod, command, container=container, within=within + _TRAVEL_S)
    lines = {int(line.split(" ", 1)[0]): line for line in done.stdout.splitlines() if line[:1].isdigit()}
    return [_knocked(way, lines.get(number, ""), done.stderr) for number, way in enumerate(ways)]


def _knocked(way: ConnectionTarget, line: str, errors: str) -> Tried:
    if not line:
        return Tried(way, Outcome.INVALID, f"not tried: {errors.strip()[:200]}", 0.0)  # characters: its first sentence
    _, connected, spent, code, *rest = line.split(" ", 4)
    if float(connected) > 0:
        return Tried(way, Outcome.ANSWERED, "open", float(connected))
    return Tried(way, *judge(int(code), rest[0] if rest else ""), float(spent))


def judge(code: int, said: str) -> tuple[Outcome, str]:
    """What an exit code and a last word mean."""
    if code == 0:
        return (Outcome.ANSWERED, said) if said else (Outcome.BLOCKED, "connected, and silence then")
    if _NAMELESS.search(said):
        return Outcome.INVALID, f"the name is not known: {said}"
    if code in _LATE:
        return Outcome.BLOCKED, "no answer in time"
    if _REFUSED.search(said) or code == 7:  # curl's word for "could not connect"
        return Outcome.BLOCKED, "refused"
    return Outcome.INVALID, said or f"ended with {code}"
