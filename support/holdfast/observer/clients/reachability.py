"""Tests whether a container can open connections to other pods and Services, using its bash or curl."""

from __future__ import annotations

import math
import re
from collections.abc import Sequence
from dataclasses import dataclass
from enum import StrEnum
from typing import Literal

from holdfast.base.hosts import with_port
from holdfast.kube import Cluster

TargetProtocol = Literal["sql", "resp", "tcp", "http", "https", "name"]  # "name" is only a DNS lookup
_EXEC_OVERHEAD_S = 10.0  # added to the attempts' timeouts, for the API server and for starting shells on a busy host
_CONCURRENCY = 4  # each attempt needs a few megabytes, and the smallest container has 48
_REFUSED = re.compile(r"refused|no route to host|unreachable", re.IGNORECASE)
_DNS_FAILURE = re.compile(
    r"not known|name resolution|resolving|no address|could not resolve|invalid hostname", re.IGNORECASE
)
_TIMEOUT_CODES = (124, 28)  # exit codes of timeout(1) and of curl for a timeout

_UNKNOWN_HOST_CODE = 2  # getent's exit code for an unknown name

# Arguments: the timeout in seconds, the concurrency, then protocol, host, port and path for each attempt.
# Prints one line per attempt, in any order: its number, microseconds, exit code, and first line of output.
# `sql` sends PostgreSQL's SSLRequest, as every client does first; `resp` sends a Redis PING; `tcp` only connects.
# The script shares the CPU request of the server in its container, so it starts as few processes as it can: on a
# busy node they would slow that server down, and their start would count as the target's delay.
_SCRIPT = r"""
export LC_ALL=C no_proxy='*'
within=$1 at_once=$2; shift 2
handshake() {
    exec 3<>"/dev/tcp/$2/$3" || exit 1
    case $1 in
        sql) printf '\0\0\0\010\004\322\026\057' >&3; IFS= read -r -N 1 output <&3 ;;
        resp) printf 'PING\r\n' >&3; IFS= read -r output <&3 ;;
        tcp) output=open ;;
    esac
    echo "=$output"
}
attempt() {
    local begin=${EPOCHREALTIME/./} output= spent= code
    case $1 in
        name) output=$(exec timeout "$within" getent ahostsv4 "$2" 2>&1); code=$? ;;
        http|https)
            output=$(exec curl -sSk -o /dev/null -w '%{http_code}\n%{time_total}' -m "$within" "$1://$2:$3$4" 2>&1)
            code=$?
            [[ $output =~ ([0-9]+)\.([0-9]{6})$ ]] && spent=${BASH_REMATCH[1]}${BASH_REMATCH[2]} ;;
        *)
            exec 4< <(handshake "$@" 2>&1)
            IFS= read -r -d '' -t "$within" -u 4 output
            if [ $? -gt 128 ]; then kill -9 $!; code=124; elif [[ $output == =* ]]; then code=0; else code=1; fi
            output=${output#=}
            wait $! ;; # avoids leaving an orphan to PID 1; the status that bash returns here is unreliable
    esac
    echo "$number ${spent:-$((${EPOCHREALTIME/./} - begin))} $code ${output%%[$'\r\n']*}"
}
for ((lane = 0; lane < at_once; lane++)); do
    for ((number = lane; number * 4 < $#; number += at_once)); do attempt "${@:number * 4 + 1:4}"; done &
done
wait
"""


@dataclass(frozen=True, slots=True)
class ConnectionTarget:
    """One target to connect to."""

    name: str  # for messages
    host: str
    port: int
    protocol: TargetProtocol = "http"
    path: str = "/"


class ConnectionOutcome(StrEnum):
    """The outcome of a connection attempt."""

    ANSWERED = "answered"
    BLOCKED = "blocked"  # timed out or refused
    INVALID = "invalid"  # the attempt itself was not possible, so the result is inconclusive


@dataclass(frozen=True, slots=True)
class ConnectionResult:
    """The result of one connection attempt. `output` is the response, or the reason why there was none."""

    target: ConnectionTarget
    outcome: ConnectionOutcome
    output: str
    seconds: float

    def __str__(self) -> str:
        return f"{self.target.name}: {self.output} ({self.seconds:.1f} s)"


def try_targets(
    cluster: Cluster,
    namespace: str,
    pod: str,
    container: str | None,
    targets: Sequence[ConnectionTarget],
    within: float,
) -> list[ConnectionResult]:
    """Connect to each target from one container in the target's protocol, with a timeout of `within` seconds each.

    Raises ApiError if the command cannot be run in the container.
    """
    command = ["bash", "-c", _SCRIPT, "ways", f"{within:g}", str(_CONCURRENCY)]
    for target in targets:
        command += [target.protocol, target.host, str(target.port), target.path]
    timeout = within * math.ceil(len(targets) / _CONCURRENCY) + _EXEC_OVERHEAD_S
    result = cluster.exec(namespace, pod, command, container=container, within=timeout)
    lines = _lines_by_target_number(result.stdout)
    return [_parse_script_line(target, lines.get(number, ""), result.stderr) for number, target in enumerate(targets)]


def _lines_by_target_number(output: str) -> dict[int, str]:
    """Return the output lines that start with the number of a target, keyed by that number."""
    return {int(line.split(" ", 1)[0]): line for line in output.splitlines() if line[:1].isdigit()}


def _parse_script_line(target: ConnectionTarget, line: str, stderr: str) -> ConnectionResult:
    """Parse the bash script's output line for one target. A missing line means that the attempt did not run."""
    if not line:
        return ConnectionResult(target, ConnectionOutcome.INVALID, f"not tried: {stderr.strip()[:200]}", 0.0)
    _, elapsed, code, *rest = line.split(" ", 3)
    output, seconds = (rest[0] if rest else "").strip(), int(elapsed) / 1e6  # from microseconds
    if target.protocol == "name" and int(code) == _UNKNOWN_HOST_CODE:
        return ConnectionResult(target, ConnectionOutcome.BLOCKED, "the host name cannot be resolved", seconds)
    return ConnectionResult(target, *classify_connection(int(code), output), seconds)


def try_tcp_connects(
    cluster: Cluster,
    namespace: str,
    pod: str,
    container: str | None,
    targets: Sequence[ConnectionTarget],
    within: float,
) -> list[ConnectionResult]:
    """Test only whether TCP connections to the targets open, in parallel, with one curl process in a container.

    curl sends an HTTP GET on each, whose response is ignored. Raises ApiError if curl cannot be run in the container.
    """
    output_format = "%{urlnum} %{time_connect} %{time_total} %{exitcode} %{errormsg}\\n"
    limits = ["--max-time", f"{within:g}", "--parallel", "--parallel-immediate", "--parallel-max", str(len(targets))]
    command = ["curl", "-s", "-w", output_format, "--noproxy", "*", *limits]
    for target in targets:
        command += ["-o", "/dev/null", f"http://{with_port(target.host, target.port)}/"]
    result = cluster.exec(namespace, pod, command, container=container, within=within + _EXEC_OVERHEAD_S)
    lines = _lines_by_target_number(result.stdout)
    return [_parse_curl_line(target, lines.get(number, ""), result.stderr) for number, target in enumerate(targets)]


def _parse_curl_line(target: ConnectionTarget, line: str, stderr: str) -> ConnectionResult:
    """Parse curl's output line for one target. A missing line means that the attempt did not run."""
    if not line:
        return ConnectionResult(target, ConnectionOutcome.INVALID, f"not tried: {stderr.strip()[:200]}", 0.0)
    _, connected, elapsed, code, *rest = line.split(" ", 4)
    if float(connected) > 0:
        return ConnectionResult(target, ConnectionOutcome.ANSWERED, "open", float(connected))
    return ConnectionResult(target, *classify_connection(int(code), rest[0] if rest else ""), float(elapsed))


def classify_connection(code: int, output: str) -> tuple[ConnectionOutcome, str]:
    """Return the outcome of a connection attempt and a short description, given its exit code and output."""
    if code == 0:
        if output:
            return ConnectionOutcome.ANSWERED, output
        return ConnectionOutcome.BLOCKED, "connected, but got no response"
    if _DNS_FAILURE.search(output):
        return ConnectionOutcome.INVALID, f"the host name cannot be resolved: {output}"
    if code in _TIMEOUT_CODES:
        return ConnectionOutcome.BLOCKED, "timed out"
    if _REFUSED.search(output) or code == 7:  # curl's exit code for "could not connect"
        return ConnectionOutcome.BLOCKED, "refused"
    return ConnectionOutcome.INVALID, output or f"exit code {code}"
