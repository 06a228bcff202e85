"""Keeps a scenario's traffic measuring through a change of unknown length, even one that replaces every node."""

from __future__ import annotations

import contextlib
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field

from holdfast.base import interrupts
from holdfast.base.waiting import SYSTEM_CLOCK, Deadline
from holdfast.checks.endurance.handover import Handover
from holdfast.checks.endurance.ingress_route import IngressRoute
from holdfast.checks.web.site import SiteInstallation
from holdfast.checks.web.visitors import PageTraffic, filler_probe
from holdfast.facts.caveats import attach_caveat
from holdfast.facts.timeline import TimelineEvent
from holdfast.journeys.client.traffic import ClientTraffic
from holdfast.journeys.repeated import JourneyTraffic
from holdfast.observer.agent.write_budget import FULL_RATE_JOURNEYS
from holdfast.observer.relay.relay import Relay
from holdfast.observer.run import AgentConnection
from holdfast.scenario.traffic import Traffic
from holdfast.scenario.world import World
from holdfast.verdicts.unobserved import describe_unobserved

CONTACT_TIMEOUT_S = 120.0  # for the API server to come back, or a new observer to start
_INTERRUPTED_TIMEOUT_S = 3.0  # that time after Ctrl-C
_POLL_S = 0.05


@dataclass(slots=True)
class _LongTraffic:
    """One stream of traffic that has been prolonged."""

    traffic: Traffic
    relays: Sequence[Relay]  # for the observer in the cluster, and for any on this machine
    handover: Handover


@dataclass(slots=True)
class _Prolonged:
    by_run: dict[str, _LongTraffic] = field(default_factory=dict)


@contextlib.contextmanager
def keep_measuring(world: World) -> Iterator[None]:
    """Keep all running traffic going for as long as the block takes. Enter it after the warm-up.

    The results stay on disk until the journal is read, so the block should not read it.
    """
    prolonged = world.things.find(_Prolonged) or _Prolonged()
    world.things.put(prolonged)
    streams = []
    for traffic in world.all_traffic:
        if traffic.running_probes.stopped or not getattr(traffic.run, "plan", None):  # a plugin may have its own runs
            continue
        if traffic.run.name not in prolonged.by_run:
            prolonged.by_run[traffic.run.name] = _prolong(world, traffic)
        stream = prolonged.by_run[traffic.run.name]
        streams.append(stream)
        if isinstance(traffic, JourneyTraffic) and traffic.allowed and (site := _site_of(traffic)):
            stream.handover.limit_writes(filler_probe(site))
    try:
        yield
    finally:
        for stream in streams:
            if stream.handover.filler:
                stream.handover.limit_writes(None)
        _await_results(streams)
        for stream in streams:
            stream.traffic.step_results.data_may_have_expired = stream.relays[0].has_outlived_its_data


def _prolong(world: World, traffic: Traffic) -> _LongTraffic:
    """Put a relay between the traffic and each of its observers. Raises `ObserverError`."""
    run = traffic.run
    relays: list[Relay] = []

    def start_relay(agent: AgentConnection) -> Relay:
        relays.append(Relay(run.name, agent, None if relays else run.private))
        return relays[-1]

    run.relay_through(start_relay)
    site = _site_of(traffic)
    system = world.installation
    handover = Handover(relays[0], run.plan, system.observer, IngressRoute.of(site) if site else None)
    # A second consumer would take the first one's messages, and a team's client runs only on this machine.
    if not (traffic.specification.consumers or isinstance(traffic, ClientTraffic)):
        handover.start()
    if isinstance(traffic, JourneyTraffic):
        traffic.count_journeys = lambda: relays[0].full_attempts
    stream = _LongTraffic(traffic, relays, handover)
    world.clean_ups.add("report the gaps in the measurement", lambda: _report(stream))
    return stream


def _site_of(traffic: Traffic) -> SiteInstallation | None:
    """Return the website that receives this traffic, if a profile describes it."""
    if isinstance(traffic, PageTraffic):
        return traffic.system
    system = traffic.customer.system if isinstance(traffic, JourneyTraffic) and traffic.customer else None
    return system if isinstance(system, SiteInstallation) else None


def _await_results(streams: Sequence[_LongTraffic]) -> None:
    """Wait for the results up to now. End the traffic that no observer carries, so that no step waits for it."""
    now = SYSTEM_CLOCK.now()
    deadline, interrupted_deadline = Deadline(CONTACT_TIMEOUT_S), Deadline(_INTERRUPTED_TIMEOUT_S)
    for stream in streams:
        for relay in stream.relays:
            while not relay.has_results_until(now):
                if relay.is_over or deadline.over or (interrupts.is_stopping() and interrupted_deadline.over):
                    stream.traffic.stop()
                    break
                SYSTEM_CLOCK.sleep(_POLL_S)


def _report(stream: _LongTraffic) -> None:
    """Stop the traffic, and tell the report about its moves, its gaps and the journeys that it has left out."""
    traffic = stream.traffic
    for at, description in stream.handover.moves:
        moved_at = at - traffic.run.to_suite_time(0.0)
        traffic.step_results.timeline_events.append(TimelineEvent(moved_at, "other", "traffic moved", description))
    journal = traffic.stop()
    target = traffic.specification.target
    if journal.unobserved:
        attach_caveat(f"The measurement of {target} has a gap: {describe_unobserved(journal.unobserved)}.")
    if stream.relays[0].has_fillers:
        weights = [attempt.weight for attempt in journal.attempts(traffic.leading)]
        interval_s = max(weights) / journal.planned_rates[traffic.leading]
        attach_caveat(
            f"To limit the test data in {target}, journeys were up to {interval_s:.1f} s apart after the first "
            f"{FULL_RATE_JOURNEYS:,}, with requests for its page in between. A shorter outage that left the page "
            "working may have been missed. Raise `most_journeys` in the profile to send more."
        )
