"""A planned switchover through the REST API of Patroni."""

from __future__ import annotations

import json
from collections.abc import Callable
from dataclasses import dataclass, field

from hamcrest import equal_to, not_

from holdfast.base.waiting import Deadline
from holdfast.faults.base import NothingToRevert
from holdfast.faults.processes import ExecFault, Place
from holdfast.faults.proof import FaultFailed, seen
from holdfast.kube.client import Cluster

_COMMAND_S = 30.0  # seconds; Patroni answers a handover when it is done
# The credentials stay in the container. Where curl has none or is missing, patronictl knows them.
_SWITCHOVER = """
export no_proxy='*'
said=$(curl --silent --show-error --fail-with-body --insecure --request POST --data "$1" \
    --user "$PATRONI_RESTAPI_USERNAME:$PATRONI_RESTAPI_PASSWORD" {scheme}://localhost:{port}/switchover 2>&1)
code=$?
case "$code $said" in
    "22 "*"error: 40"[13]*) ;;
    "0 "*|"22 "*) echo "$said"; exit $code ;;
esac
command -v patronictl >/dev/null || {{ echo "$said, and there is no patronictl"; exit 1; }}
said=$(patronictl switchover --force ${{2:+--candidate "$2"}} 2>&1) || {{ echo "$said"; exit 1; }}
case "$said" in *"Switchover failed"*) echo "$said"; exit 22 ;; esac
"""
_HTTP_ERROR = 22  # how curl ends when the answer is a refusal


class _Refused(FaultFailed):
    """The answer was no."""


@dataclass(slots=True)
class PatroniSwitchover(ExecFault, NothingToRevert):
    """A switchover, requested in `place`, to `candidate` or to a member of Patroni's choice."""

    place: Place
    leader: str
    candidate: str = ""
    port: int = 8008  # of the supervisor's API
    scheme: str = field(default="http", kw_only=True)
    leads: Callable[[], str] = field(kw_only=True)  # names the primary
    kind: str = field(default="database-switchover", init=False)
    why: str = field(default="every member may lead", init=False)

    @property
    def target(self) -> str:
        return f"leader {self.leader}{' to ' + self.candidate if self.candidate else ''}"

    def precheck(self, cluster: Cluster) -> str:
        del cluster
        found = self.leads()
        if found != self.leader:
            raise FaultFailed(f"{found or 'nobody'} leads, not {self.leader}")
        return f"{found} leads"

    def inject(self, cluster: Cluster) -> None:
        wish = {"leader": self.leader} | ({"candidate": self.candidate} if self.candidate else {})
        script = _SWITCHOVER.format(scheme=self.scheme, port=self.port)
        place, command = self.place, ["sh", "-c", script, "sh", json.dumps(wish), self.candidate]
        answer = cluster.exec(place.namespace, place.pod, command, container=place.container, within=_COMMAND_S)
        output = f"{place}: {' '.join((answer.stderr + answer.stdout).split())}"
        if answer.code == _HTTP_ERROR:  # not for a 401, by which nothing was decided
            raise _Refused(output)
        if answer.code:
            raise FaultFailed(output)

    def verify_injected(self, cluster: Cluster, within: float) -> str:
        """Another member is primary."""
        del cluster

        def look(_: Deadline) -> str:
            return self.leads() or self.leader  # no primary for a moment: not switched over yet

        wanted = equal_to(self.candidate) if self.candidate else not_(equal_to(self.leader))
        found = seen(look, wanted, within, "Another database member must lead")
        return f"{found} leads instead of {self.leader}"


@dataclass(slots=True)
class PatroniSwitchoverRequest(PatroniSwitchover):
    """A planned handover that is asked for and no more: whether it came about is for the promise to say."""

    answer: str = field(default="", init=False)  # what the supervisor said, in its own words

    def inject(self, cluster: Cluster) -> None:
        """Asks for the handover; a refusal is an answer. Raises FaultFailed when none came."""
        try:
            PatroniSwitchover.inject(self, cluster)
            self.answer = "accepted"
        except _Refused as refused:
            self.answer = str(refused)

    def verify_injected(self, cluster: Cluster, within: float) -> str:
        del cluster, within
        return f"the supervisor of {self.leader} was asked: {self.answer}"
