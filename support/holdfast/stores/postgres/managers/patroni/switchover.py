"""A planned switchover through the REST API of Patroni."""

from __future__ import annotations

import json
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field, replace

from hamcrest import equal_to, not_

from holdfast.plugin.faults import (
    EXEC_IN_PODS,
    Cluster,
    ContainerRef,
    ExecFault,
    FaultFailed,
    NothingToRevert,
    means,
    wait_for_evidence,
)
from holdfast.plugin.store import Deadline

_COMMAND_TIMEOUT_S = 30.0  # Patroni responds only when the switchover has finished
# The credentials never leave the container. If curl is missing or is not authorised, patronictl is used instead.
_SWITCHOVER = """
export no_proxy='*'
output=$(curl --silent --show-error --fail-with-body --insecure --request POST --data "$1" \
    --user "$PATRONI_RESTAPI_USERNAME:$PATRONI_RESTAPI_PASSWORD" {scheme}://localhost:{port}/switchover 2>&1)
code=$?
case "$code $output" in
    "22 "*"error: 40"[13]*) ;;
    "0 "*|"22 "*) echo "$output"; exit $code ;;
esac
command -v patronictl >/dev/null || {{ echo "$output, and there is no patronictl"; exit 1; }}
output=$(patronictl switchover --force ${{2:+--candidate "$2"}} 2>&1) || {{ echo "$output"; exit 1; }}
case "$output" in *"Switchover failed"*) echo "$output"; exit 22 ;; esac
"""
_HTTP_ERROR = 22  # curl's exit code for an HTTP error status


class _SwitchoverRejected(FaultFailed):
    """Patroni rejected the switchover request."""


@dataclass(slots=True)
class PatroniSwitchover(ExecFault, NothingToRevert):
    """A fault that requests a switchover from the container `place`. Without `candidate`, Patroni picks a replica."""

    spec = replace(means.SWITCHOVER_SPEC, permissions=(EXEC_IN_PODS,))

    place: ContainerRef
    leader: str
    candidate: str = ""
    port: int = 8008  # of Patroni's REST API
    scheme: str = field(default="http", kw_only=True)
    read_primary: Callable[[], str] = field(kw_only=True)
    why: str = field(default="a switchover is not reverted, because any member may be the primary", init=False)

    @property
    def aimed_at(self) -> Sequence[str]:
        return [self.leader]

    @property
    def target(self) -> str:
        return f"leader {self.leader} to {self.candidate}" if self.candidate else f"leader {self.leader}"

    def precheck(self, cluster: Cluster) -> str:
        """Raise FaultFailed unless the expected member is the primary. Return a description of the state."""
        del cluster
        primary = self.read_primary()
        if primary != self.leader:
            raise FaultFailed(f"expected {self.leader} to be the primary, but {primary or 'no member'} is")
        return f"{primary} is the primary"

    def inject(self, cluster: Cluster) -> None:
        """Send the switchover request. Raise FaultFailed if it fails or Patroni rejects it."""
        request = {"leader": self.leader}
        if self.candidate:
            request["candidate"] = self.candidate
        script = _SWITCHOVER.format(scheme=self.scheme, port=self.port)
        place, command = self.place, ["sh", "-c", script, "sh", json.dumps(request), self.candidate]
        result = cluster.exec(place.namespace, place.pod, command, container=place.container, within=_COMMAND_TIMEOUT_S)
        output = f"{place}: {' '.join((result.stderr + result.stdout).split())}"
        if result.code == _HTTP_ERROR:  # never for a 401, which is not a decision about the switchover
            raise _SwitchoverRejected(output)
        if result.code:
            raise FaultFailed(output)

    def verify_injected(self, cluster: Cluster, within: float) -> str:
        """Wait until another member is the primary, and return a message that names it."""
        del cluster

        def read_primary(_: Deadline) -> str:
            return self.read_primary() or self.leader  # while there is no primary, the switchover has not finished

        matcher = equal_to(self.candidate) if self.candidate else not_(equal_to(self.leader))
        primary = wait_for_evidence(read_primary, matcher, within, "Another database member must become the primary")
        return f"{primary} has replaced {self.leader} as the primary"


@dataclass(slots=True)
class PatroniSwitchoverRequest(PatroniSwitchover):
    """A fault that only requests a switchover. A later step checks whether the primary changed."""

    answer: str = field(default="", init=False)  # "accepted", or Patroni's error message

    def inject(self, cluster: Cluster) -> None:
        """Request the switchover and store the response, even a rejection. Raise FaultFailed if there is none."""
        try:
            PatroniSwitchover.inject(self, cluster)
            self.answer = "accepted"
        except _SwitchoverRejected as error:
            self.answer = str(error)

    def verify_injected(self, cluster: Cluster, within: float) -> str:
        """Return a message with Patroni's response, without waiting for a new primary."""
        del cluster, within
        return f"Patroni on {self.leader} responded to the switchover request: {self.answer}"
