"""Faults made by Redis commands: FLUSHALL, and CLIENT PAUSE where no signal reaches the server."""

from __future__ import annotations

import secrets
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field

from hamcrest import equal_to

from holdfast.base.waiting import Deadline
from holdfast.faults.base import NothingToRevert
from holdfast.faults.intents import ByItself, Remedy
from holdfast.faults.processes import Place, container_state
from holdfast.faults.proof import FaultFailed, seen
from holdfast.kube.client import Cluster
from holdfast.kube.rbac import Permission
from holdfast.observer.run import ObserverError

Tell = Callable[[str, Sequence[str]], None]  # pod, command; raises ObserverError when the server does not answer


@dataclass(slots=True)
class CacheFlushed(NothingToRevert):
    """A Redis forgets everything at once, as if it had come back without its data."""

    namespace: str
    pod: str
    tell: Callable[..., Sequence[object]]  # commands -> their answers
    kind: str = field(default="cache-emptied", init=False)
    seconds: float = field(default=0.0, init=False)
    why: str = field(default="whoever has filled the cache fills it again", init=False)
    _mark: str = field(default_factory=lambda: f"hf:{secrets.token_hex(6)}", init=False)  # a unique key

    @property
    def target(self) -> str:
        return f"everything in {self.namespace}/{self.pod}"

    def rights(self) -> Sequence[Permission]:
        return []

    def precheck(self, cluster: Cluster) -> str:
        del cluster
        return f"{self.tell(['DBSIZE'])[0]} keys in its first database"

    def inject(self, cluster: Cluster) -> None:
        del cluster
        self.tell(["SET", self._mark, "1", "EX", "60"], ["FLUSHALL"])  # seconds: it goes also where nothing else does

    def verify_injected(self, cluster: Cluster, within: float) -> str:
        """That is gone; everything else may be back already."""
        del cluster, within
        if self.tell(["EXISTS", self._mark])[0]:
            raise FaultFailed(f"{self.pod} has not forgotten what it had")
        return f"{self.pod} has forgotten what it had"


@dataclass(slots=True)
class ClientsPaused:
    """CLIENT PAUSE: Redis answers no client for `seconds`, not even its Sentinels; then it resumes by itself."""

    places: Sequence[Place]
    seconds: float
    tell: Tell
    kind: str = field(default="clients-held", init=False)

    @property
    def target(self) -> str:
        return f"every client of {', '.join(map(str, self.places))}"

    @property
    def namespace(self) -> str:
        return self.places[0].namespace

    def rights(self) -> Sequence[Permission]:
        return []

    def precheck(self, cluster: Cluster) -> str:
        for place in self.places:
            container_state(cluster, place, must_be_ready=True)
        return "answering"

    def remedies(self) -> Sequence[Remedy]:
        return [ByItself(f"the servers go on after {self.seconds:g} s")]

    def inject(self, cluster: Cluster) -> None:
        del cluster
        for place in self.places:
            self.tell(place.pod, ["CLIENT", "PAUSE", str(int(self.seconds * 1000)), "ALL"])  # milliseconds

    def verify_injected(self, cluster: Cluster, within: float) -> str:
        del cluster, within
        if answering := [str(place) for place in self.places if self._answers(place)]:
            raise FaultFailed(f"{', '.join(answering)} still answers although everybody was to wait")
        return f"{len(self.places)} servers let everybody wait"

    def revert(self, cluster: Cluster) -> None:
        """Nothing to do: a paused server takes no command either."""
        del cluster

    def verify_reverted(self, cluster: Cluster, within: float) -> str:
        del cluster

        def look(_: Deadline) -> list[str]:
            return [str(place) for place in self.places if not self._answers(place)]

        seen(look, equal_to([]), self.seconds + within, "Every server must answer again")
        return "every server answers again"

    def _answers(self, place: Place) -> bool:
        try:
            self.tell(place.pod, ["PING"])
        except ObserverError:
            return False
        return True
