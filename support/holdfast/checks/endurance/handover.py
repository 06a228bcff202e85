"""Decides when running traffic moves to another observer or ingress node."""

from __future__ import annotations

import contextlib
import threading
from dataclasses import dataclass, field
from math import inf
from typing import cast

from holdfast.base.waiting import SYSTEM_CLOCK
from holdfast.checks.endurance.ingress_route import Detour, IngressRoute
from holdfast.kube import ApiError
from holdfast.observer.agent_client import Agent
from holdfast.observer.observer import Observer
from holdfast.observer.plan import Spec
from holdfast.observer.relay.plans import rerouted
from holdfast.observer.relay.relay import Relay
from holdfast.observer.run import ObserverError

CHECK_S = 1.0
SILENCE_S = 2.0  # an observer is suspect after this long without a response, and replaced after as long again
_STANDBY_CHECK_S = 30.0


@dataclass(slots=True)
class Handover:
    """Moves one relay's traffic: before its node is removed if there is a warning, and otherwise right after."""

    relay: Relay
    plan: Spec
    observer: Observer
    route: IngressRoute | None = None
    filler: Spec | None = None  # the page request that takes the place of most journeys in a long run
    moves: list[tuple[float, str]] = field(default_factory=list)  # the time on the runner's clock, and a description
    _suspect_since: float = inf

    def start(self) -> None:
        """Watch over the traffic in the background until it ends."""
        threading.Thread(target=self._check_until_over, name="handover", daemon=True).start()
        threading.Thread(target=self._keep_standby, name="standby observer", daemon=True).start()

    def limit_writes(self, filler: Spec | None) -> None:
        """Have the observer send this request in place of most journeys. With None, it sends only journeys again."""
        self.filler = filler
        self.relay.command("budget", {"filler": filler, "total": self.plan["most"]})

    def _check_until_over(self) -> None:
        while not self.relay.is_over:
            try:
                self._check()
            except ApiError, ObserverError:  # then the observer's silence says nothing about it
                self._suspect_since = inf
            SYSTEM_CLOCK.sleep(CHECK_S)

    def _keep_standby(self) -> None:
        """Have a second observer ready, because a new node may need a minute to start one."""
        prepared_for, prepared_at = "", -inf
        while not self.relay.is_over:
            if self.relay.node != prepared_for or SYSTEM_CLOCK.now() - prepared_at > _STANDBY_CHECK_S:
                prepared_for, prepared_at = self.relay.node, SYSTEM_CLOCK.now()
                with contextlib.suppress(ApiError, ObserverError):
                    self.observer.standby_for(cast(Agent, self.relay.current.agent))
            SYSTEM_CLOCK.sleep(CHECK_S)

    def _check(self) -> None:
        """Move the traffic if that is needed and possible. Raises `ApiError` or `ObserverError`."""
        relay = self.relay
        agent = cast(Agent, relay.current.agent)
        pods = self.observer.existing_pods()
        relay.note_existing([used for used in relay.agents if cast(Agent, used).pod in pods])
        detour = self.route.find_detour() if self.route else None

        if agent.pod not in pods or self._stays_silent():
            if successor := self.observer.standby_for(agent, is_urgent=True):
                doubted_from = relay.clock().to_local_time(relay.current.known_until)
                self._move(successor, f"the observer on {agent.node} was lost", detour, doubted_from)
        elif relay.needs_successor:
            self._move(agent, relay.current.stop_reason, detour)
        elif detour:
            self._move(agent, detour.reason, detour)
        elif self.observer.is_being_removed(agent.node) and (successor := self.observer.standby_for(agent)):
            self._move(successor, f"the observer's node {agent.node} was drained")

    def _stays_silent(self) -> bool:
        """Return whether the observer has not responded for a while, although the API server has."""
        now = SYSTEM_CLOCK.now()
        is_silent = now - self.relay.current.heard_at > SILENCE_S
        self._suspect_since = min(self._suspect_since, now) if is_silent else inf
        return now - self._suspect_since >= SILENCE_S

    def _move(self, agent: Agent, reason: str, detour: Detour | None = None, doubted_from: float = inf) -> None:
        """Continue the traffic from this observer, and through the `detour` if there is one."""
        if self.relay.is_over:
            return
        plan, old_node, place = self.plan, self.relay.node, f"from {agent.node}"
        if self.route and detour:
            bases = (self.route.system.website.base, detour.base)
            plan = plan | {"probes": [rerouted(probe, *bases) for probe in plan["probes"]]}
            doubted_from = min(doubted_from, detour.usable_since)
            place += f" through {detour.node}"
            if self.filler:
                self.limit_writes(rerouted(self.filler, *bases))
        # Before the move, so that a read-back right after it does not ask the old observer.
        self.observer.avoided = {*self.observer.avoided, old_node} - {agent.node}
        self.relay.hand_over(agent, plan, reason, doubted_from)
        self.plan, self._suspect_since = plan, inf
        if self.route and detour:
            self.route.take(detour)
        self.moves.append((SYSTEM_CLOCK.now(), f"the traffic continues {place}, because {reason}"))
