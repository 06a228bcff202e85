"""A fault that makes Redis hang with CLIENT PAUSE, for servers that signals cannot reach."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass

from hamcrest import equal_to

from holdfast.plugin.faults import (
    BaseFault,
    ByItself,
    Cluster,
    ContainerRef,
    FaultFailed,
    FaultSpec,
    container_state,
    effects,
    wait_for_evidence,
)
from holdfast.plugin.store import Deadline, ObserverError

# Sends a command to the named pod. Raises ObserverError if the server does not respond.
SendToPod = Callable[[str, Sequence[str]], None]


@dataclass(slots=True)
class ClientsPaused(BaseFault):
    """Makes Redis ignore all clients, including its Sentinels, for `seconds`. It then resumes by itself."""

    spec = FaultSpec(
        kind="clients-held",
        mechanism="store command (CLIENT PAUSE)",
        effects=effects.FREEZES_CONTAINER,
        permissions=(),
    )

    places: Sequence[ContainerRef]
    seconds: float
    send_command: SendToPod
    unstoppable = "the Redis process cannot be frozen here, so holdfast uses CLIENT PAUSE, which cannot be ended early"

    @property
    def target(self) -> str:
        """A description of what the fault hits, for records and messages."""
        return f"every client of {', '.join(map(str, self.places))}"

    @property
    def namespace(self) -> str:
        return self.places[0].namespace

    def precheck(self, cluster: Cluster) -> str:
        """Check that every target container is ready, and return a description of the state before the fault."""
        for place in self.places:
            container_state(cluster, place, must_be_ready=True)
        return "responding"

    def remedies(self) -> Sequence[ByItself]:
        """Return how the fault is reverted if holdfast dies: the pause simply expires."""
        return [ByItself(f"the servers resume after {self.seconds:g} s")]

    def inject(self, cluster: Cluster) -> None:
        """Send CLIENT PAUSE to every target server."""
        del cluster
        for place in self.places:
            self.send_command(place.pod, ["CLIENT", "PAUSE", str(int(self.seconds * 1000)), "ALL"])  # milliseconds

    def verify_injected(self, cluster: Cluster, within: float) -> str:
        """Raise FaultFailed if any server still responds to PING. Otherwise return a description of the effect."""
        del cluster, within
        if responding := [str(place) for place in self.places if self._responds_to_ping(place)]:
            raise FaultFailed(f"{', '.join(responding)} still responds despite CLIENT PAUSE")
        return f"{len(self.places)} servers are paused" if len(self.places) > 1 else "1 server is paused"

    def revert(self, cluster: Cluster) -> None:
        """Do nothing. A paused server accepts no command, so the pause has to expire."""
        del cluster

    def verify_reverted(self, cluster: Cluster, within: float) -> str:
        """Wait until the pause has expired and every server responds to PING, and return a description of that."""
        del cluster

        def list_paused_servers(_: Deadline) -> list[str]:
            return [str(place) for place in self.places if not self._responds_to_ping(place)]

        wait_for_evidence(list_paused_servers, equal_to([]), self.seconds + within, "Every server must respond again")
        return "every server responds again"

    def _responds_to_ping(self, place: ContainerRef) -> bool:
        try:
            self.send_command(place.pod, ["PING"])
        except ObserverError:
            return False
        return True
