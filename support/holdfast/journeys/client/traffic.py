"""Runs a client as traffic: the local observer repeats its command on a fixed schedule.

A run may take seconds and much CPU, so trial runs decide the timeout and the rate. Sample sizes cover as much time as
those of other traffic, with fewer attempts.
"""

from __future__ import annotations

import contextlib
import os
from collections.abc import Sequence
from dataclasses import dataclass, field
from itertools import pairwise
from math import ceil, inf

from holdfast.base.english import counted
from holdfast.base.errors import Unknown, unsafe_target
from holdfast.base.explanation import Explanation
from holdfast.base.waiting import SYSTEM_CLOCK
from holdfast.facts.caveats import attach_caveat
from holdfast.journeys.client.commands import ClientCommands
from holdfast.journeys.client.records import ClientRecords
from holdfast.kube import ApiError
from holdfast.observer.commands import probe
from holdfast.observer.leftovers import Leftover, LeftoverCounter
from holdfast.observer.observer import SingleObserver
from holdfast.observer.on_host import HostAgent
from holdfast.observer.plan import MAX_PROBE_RUN_S, ProbePlan, StoreProbe
from holdfast.observer.writer_limits import WriterLimits
from holdfast.profiles import Profile
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.traffic import Traffic
from holdfast.scenario.traffic.spec import TrafficSpec
from holdfast.verdicts.attempts import Attempt
from holdfast.verdicts.downtime import STABLE_RECOVERY_S
from holdfast.verdicts.gaps import MIN_NOTICEABLE_S
from holdfast.verdicts.ledger import StoredRow

_MAX_RATE = 10.0  # runs per second
_PROBE = "client"
_TRIALS = 2  # the first may have to fill caches
_MIN_TIMEOUT_S, _TIMEOUT_FACTOR = 5.0, 4  # the default timeout, and its least multiple of a trial run's duration
_MIN_TIMEOUT_FACTOR = 2  # with less headroom, healthy runs would time out
_KILL_S = 0.25  # from the timeout until the run's place is free again
_USUAL_AT_ONCE = 1.3  # on average, while the service is healthy; the slow start lowers it if that is too much
_MIN_SAMPLE = 5
_RELEASE_S = 30.0  # the period that a journey's sample covers


@dataclass(slots=True)
class ClientTraffic(Traffic):
    """The running repetitions of a client's command."""

    records: ClientRecords = field(kw_only=True)

    @property
    def is_read_back(self) -> bool:
        """Whether the client has a command that reads its writes back."""
        return self.records.answers is not None

    def listed(self) -> list[StoredRow] | None:
        """Read the writes back, and return a row for each that exists. Raise Unknown if that is not possible."""
        if not self.is_read_back:
            return None
        attempts = {probe.id_of(self.ledger, attempt.seq): attempt for attempt in self.writes_to_compare()}
        found = self.records.find({record_id: attempt.ok for record_id, attempt in attempts.items()})
        return [StoredRow(_PROBE, attempts[record_id].seq, attempts[record_id].checksum) for record_id in found]

    def ids_of(self, names: Sequence[str]) -> str:
        """Translate ledger names, such as client-000042, into a comma-separated list of their ids."""
        return ", ".join(probe.id_of(self.ledger, int(name.rpartition("-")[2])) for name in names)

    def sent_writes(self) -> dict[str, bool]:
        """Return the id of each run that may have written, with whether it succeeded."""
        journal = self.run.journal
        attempts: list[Attempt] = [*journal.attempts(_PROBE), *journal.set_aside]
        confirmed = {attempt.seq for attempt in attempts if attempt.ok}
        count = max((attempt.seq + 1 for attempt in attempts), default=0)
        if journal.interrupted or journal.unobserved or not journal.ended:  # the last runs may not be in the journal
            count += self.records.commands.client.at_once
        return {probe.id_of(self.ledger, seq): seq in confirmed for seq in range(count)}


def why_undefined(profile: Profile, name: str) -> str:
    """Return a clause with the remedy if the profile lacks the client, and otherwise an empty string."""
    if name in profile.clients:
        return ""
    known = f" It has: {', '.join(profile.clients)}." if profile.clients else ""
    return f"names a client that the profile lacks.{known} Add `clients: {{{name}: {{run: [PROGRAM, ARGUMENT]}}}}`."


def require_writes_are_removed(profile: Profile, name: str) -> None:
    """Raise Refusal if repeating the client could leave records behind without an opt-in."""
    client = profile.clients[name]
    if not (client.read_only or client.undone_by or name in profile.allow.test_data):
        raise unsafe_target(
            f'The client "{name}" would run up to {profile.most_journeys:,} times, and nothing removes what it writes.',
            "Give it an `undone_by`, or `read_only: true` if it stores nothing. If the data may stay, add "
            f'`allow: {{test_data: {{{name}: "<reason>"}}}}` to the profile.',
        )


def start(system: Installation, name: str, rate: float = 0.0, min_timeout_s: float = 0.0) -> ClientTraffic:
    """Try the named client, and then have the local observer repeat it. `rate` caps the runs per second.

    Raises Refusal if nothing would remove its writes, and Unknown if any of its commands does not work.
    """
    if reason := why_undefined(system.profile, name):
        raise Unknown(f"this step {reason}")
    require_writes_are_removed(system.profile, name)
    client = system.profile.clients[name]
    environment = dict(system.platform.command_environment(os.environ))
    commands = ClientCommands(name, client, environment, _stored_secrets(system))
    system.clean_up(f"end the processes of {commands.title}", commands.close)
    records = ClientRecords(commands)
    cleanup = None if client.read_only else _Cleanup.register(system, records)

    record_id, usual_s = _try(commands)
    records.calibrate(record_id)
    timeout_s = max(min_timeout_s, client.timeout_s or max(_MIN_TIMEOUT_S, _TIMEOUT_FACTOR * usual_s))
    # The cap must never delay a run, or the end of an outage in which all runs hang would be seen late.
    highest_rate = client.at_once / (timeout_s + _KILL_S)
    # Only a website's client is given a `rate`, which may be a share of the fixed one.
    fixed_rate = min(system.fixed_rate, rate or inf) if rate or system.rate_of_step else 0.0
    if fixed_rate > highest_rate:
        headline = f"{commands.title.capitalize()} can run at most {60 * highest_rate:.0f} times a minute."
        raise Unknown(Explanation(headline, remedies=["Lower the rate, or raise the client's `at_once`."]))
    rate = fixed_rate or min(rate or system.pace(_MAX_RATE), _USUAL_AT_ONCE / usual_s, highest_rate)

    settings = {"command": client.run, "writes": not client.read_only, "at_once": client.at_once}
    settings |= {"within": timeout_s, "usual_s": usual_s, **commands.launcher_settings}
    plan = ProbePlan(
        [StoreProbe(probe.__name__, _PROBE, rate, commands.prefix, settings)],
        MAX_PROBE_RUN_S,
        yields=True,
        fixed_rate=bool(fixed_rate),
        most=0 if client.read_only else system.profile.most_journeys,
        limits=WriterLimits(connections=client.at_once),
    )
    agent = HostAgent()
    system.clean_up("end the observer on this machine", agent.close)
    run = SingleObserver(agent, system.run).start(plan)
    spec = _specification(commands.title, rate, timeout_s)
    traffic = ClientTraffic(run, commands.prefix, _PROBE, specification=spec, records=records)
    traffic.running_probes.stop_timeout_s += timeout_s
    system.clean_up("report the resolution", lambda: attach_caveat(_describe_resolution(traffic, usual_s)))
    if cleanup:
        cleanup.follow(traffic, rate)
    return traffic


def _stored_secrets(system: Installation) -> list[str]:
    with contextlib.suppress(ApiError):  # then the client cannot read them either
        return list(system.platform.stored_secrets(system.profile))
    return []


def _try(commands: ClientCommands) -> tuple[str, float]:
    """Run the client, and return the id and the seconds of the last trial. Raise Unknown if it does not work."""
    for _ in range(_TRIALS):
        record_id, result = commands.write()
        if not result.ok:
            remedy = "Run the command yourself, and fix it or the service. It gets its id as {id} and HOLDFAST_ID."
            if result.exit_code is None:
                remedy = "If the command needs longer, raise its `timeout_s`. It cannot read from a terminal."
            headline = f"{commands.title.capitalize()} fails before any fault is injected: {result.error}"
            raise Unknown(Explanation(headline, remedies=[remedy]))
    timeout_s = commands.client.timeout_s
    if timeout_s and timeout_s < _MIN_TIMEOUT_FACTOR * result.seconds:
        headline = (
            f"A run of {commands.title} takes {result.seconds:.1f} s, "
            f"so healthy runs could exceed its timeout of {timeout_s:g} s."
        )
        raise Unknown(Explanation(headline, remedies=["Raise its `timeout_s`, or leave that key out."]))
    return record_id, result.seconds


def _specification(title: str, rate: float, timeout_s: float) -> TrafficSpec:
    sample = max(_MIN_SAMPLE, ceil(STABLE_RECOVERY_S * rate))
    return TrafficSpec(
        response_timeout_s=timeout_s,
        min_successes=sample,
        min_writes=sample,
        min_requests_since_fault=sample,
        min_requests_in_release=max(2 * _MIN_SAMPLE, ceil(_RELEASE_S * rate)),
        min_requests_during_fault=max(1, int(rate)),
        target=title,
        titles={_PROBE: f"runs of {title}"},
    )


def _describe_resolution(traffic: ClientTraffic, usual_s: float) -> str:
    journal = traffic.run.journal
    since = min(journal.marks.values(), default=inf)
    starts = [attempt.start for attempt in journal.attempts(_PROBE)]
    intervals = [later - earlier for earlier, later in pairwise(starts) if later > since]
    interval_s = max(intervals, default=1 / journal.planned_rates.get(_PROBE, inf))
    stall_s = interval_s + probe.VARIATION * usual_s + MIN_NOTICEABLE_S
    return (
        f"Runs of {traffic.specification.target} started up to {interval_s:.1f} s apart. So a shorter outage, or a "
        f"stall of less than {stall_s:.1f} s, may have been missed. Latencies include the client's own time: "
        f"a trial run took {usual_s:.2f} s."
    )


@dataclass(slots=True)
class _Cleanup:
    """Counts and removes what a client has written."""

    records: ClientRecords
    counter: LeftoverCounter
    traffic: ClientTraffic | None = None  # None until it has started

    @classmethod
    def register(cls, system: Installation, records: ClientRecords) -> _Cleanup:
        """Record that test data is about to be written. The clean-ups run in reverse order."""
        commands = records.commands
        remedy = "Remove each with the client's command `undone_by`."
        if not commands.client.undone_by:
            remedy = "Remove them in the application. Set `undone_by` so that later runs delete their records."
        cleanup = cls(records, system.left_data.track(Leftover(commands.title, "records", commands.prefix, remedy)))
        system.clean_up(f"count what {commands.title} has left", cleanup._count)
        if commands.client.undone_by:
            system.clean_up(f"remove what {commands.title} has written", cleanup._remove)
        return cleanup

    def follow(self, traffic: ClientTraffic, rate: float) -> None:
        """Count the traffic's writes too. Until its journal has been read, their number follows from the time."""
        self.traffic = traffic
        started_at = SYSTEM_CLOCK.now()

        def estimate() -> tuple[int, int]:
            return 1, _TRIALS + ceil(rate * (SYSTEM_CLOCK.now() - started_at + STABLE_RECOVERY_S))

        self.counter.count = estimate

    def _remaining(self) -> dict[str, bool]:
        sent = self.traffic.sent_writes() if self.traffic else {}
        return self.records.not_removed(sent | self.records.commands.written)

    def _count(self) -> None:
        remaining = self._remaining()
        confirmed = sum(remaining.values())
        self.counter.set_remaining(confirmed, len(remaining) - confirmed)

    def _remove(self) -> None:
        """Undo every write. Raise Unknown if a confirmed one remains."""
        commands = self.records.commands
        before = self._remaining()
        self.records.remove(before)
        control_records = {record_id: ok for record_id, ok in self._remaining().items() if record_id not in before}
        self.records.remove(control_records)
        if confirmed := sum(self._remaining().values()):
            headline = (
                f"{counted(confirmed, 'record')} of {commands.title} could not be removed; "
                f"their ids begin with {commands.prefix}"
            )
            raise Unknown(Explanation(headline, observations=[self.records.last_error]))
