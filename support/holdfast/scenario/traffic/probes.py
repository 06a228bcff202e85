"""The running probes of a scenario's traffic: setting their rate, reading their attempts, and stopping them."""

from __future__ import annotations

import contextlib
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field, replace
from typing import NamedTuple

from holdfast.base.errors import Broken, Unknown, explanation_of
from holdfast.base.waiting import eventually
from holdfast.kube import ApiError
from holdfast.observer.run import ObserverError, ProbeRun
from holdfast.scenario.platform.workloads import Workload
from holdfast.verdicts.attempts import Attempt, Journal
from holdfast.verdicts.ledger import StoredRow
lazy from holdfast.base.matchers import ComplaintMatcher, without_complaints

_RECONNECT_TIMEOUT_S = 60.0  # for the observer on a partitioned node to become reachable again
_STOP_TIMEOUT_S = 30.0  # for the attempts in flight to end; their longest deadline is 12 s


class RateCeiling(NamedTuple):
    """The highest request rate that the observer may reach by adding requests between the scheduled ones."""

    per_second: float = 0.0
    dense: bool = False


@dataclass(slots=True)
class Probes:
    """The observer's runs that make up the traffic. All times that it returns are on the main run's clock."""

    main_run: ProbeRun
    extra_runs: list[ProbeRun] = field(default_factory=list)  # on other nodes, or started later
    companion_runs: list[ProbeRun] = field(default_factory=list)  # belong to other traffic that the verdict needs
    companion_targets: dict[str, str] = field(default_factory=dict)  # a companion's probe -> the store it writes to
    required_writers: list[str] = field(default_factory=list)  # probes that prove nothing unless they ran in the fault
    addressed_pods: list[str] = field(default_factory=list)  # the probe INSTANCES sends to these in turn
    pod_names: dict[str, str] = field(default_factory=dict)  # address -> name, of each store member seen so far
    ceiling: RateCeiling = field(default_factory=RateCeiling)  # the last one that the observer has accepted
    final_journal: Journal | None = None  # set when the main run has stopped
    stop_timeout_s: float = _STOP_TIMEOUT_S
    abandoned: bool = False  # whether the observer was lost before its journal was read to the end

    @property
    def stopped(self) -> bool:
        """Whether the main request loop has been stopped, or given up because its observer is unreachable."""
        return self.final_journal is not None

    @property
    def own_runs(self) -> list[ProbeRun]:
        """The request loops that this traffic has started on observers: the main one, then any additional ones."""
        return [self.main_run, *self.extra_runs]

    def allow_rate(self, per_second: float, *, dense: bool) -> None:
        """Let the observer raise the request rate up to `per_second`. With 0, it returns to its base rate.

        `dense` asks for the highest rate reached so far, to time an outage precisely. Observer errors are ignored.
        """
        ceiling = RateCeiling(per_second, dense)
        if self.stopped or ceiling == self.ceiling:
            return
        with contextlib.suppress(ObserverError):  # the next read of the journal reports it
            self.main_run.allow(per_second, dense=dense)
            self.ceiling = ceiling

    def read_attempts(self, probe_names: Sequence[str]) -> list[Attempt]:
        """Fetch the recorded requests of the named probes from all observers that send this traffic.

        If an additional observer is unreachable, use what was fetched from it earlier.
        """
        journal = self.final_journal or self.main_run.read()
        attempts: list[Attempt] = []
        for name in probe_names:
            attempts.extend(journal.attempts(name))
        for run in self.extra_runs:
            with contextlib.suppress(ObserverError):
                run.read()
            for name in probe_names:
                attempts.extend(self._on_main_clock(run, run.journal.attempts(name)))
        return attempts

    def recorded_attempts(self) -> list[Attempt]:
        """Return the finished requests fetched so far, by their scheduled start. This fetches no more."""
        attempts = (self.final_journal or self.main_run.journal).attempts()
        for run in self.extra_runs:
            attempts.extend(self._on_main_clock(run, run.journal.attempts()))
        return sorted((attempt for attempt in attempts if attempt.finished), key=lambda attempt: attempt.planned)

    def guarded_attempts(self, other_runs: Sequence[ProbeRun]) -> list[Attempt]:
        """Return the finished requests since the warm-up that must have succeeded for a fault to be injected.

        They come from the main request loop and `other_runs`, and nothing new is fetched. Probes marked `unguarded` are
        left out, because they are allowed to fail.
        """
        journal = self.main_run.journal
        attempts = journal.attempts()
        unguarded = set(journal.unguarded)
        for run in other_runs:
            attempts.extend(self._on_main_clock(run, run.journal.attempts()))
            unguarded.update(run.journal.unguarded)
        return [
            attempt
            for attempt in attempts
            if attempt.start >= journal.warm_up_ended_at and attempt.finished and attempt.probe not in unguarded
        ]

    def _on_main_clock(self, run: ProbeRun, attempts: Sequence[Attempt]) -> list[Attempt]:
        """Convert the timestamps of another probe run's attempts to the main run's clock."""
        offset = run.to_suite_time(0.0) - self.main_run.to_suite_time(0.0)
        return [attempt.shifted_by(offset) for attempt in attempts]

    def with_pod_names(self, attempts: Sequence[Attempt], store: Workload) -> list[Attempt]:
        """Replace the address of the member that handled each attempt with its pod's name.

        Names are remembered, because another pod may get the address later.
        """
        names = self.pod_names
        names.update(store.aliases)
        unknown_addresses = {attempt.answered_by for attempt in attempts} - {"", *names, *names.values()}
        if unknown_addresses:
            with contextlib.suppress(ApiError):  # the address will do until the API server responds
                names.update({pod.ip: pod.name for pod in store.pods() if pod.ip not in names})
        return [
            replace(attempt, answered_by=names.get(attempt.answered_by, attempt.answered_by)) for attempt in attempts
        ]

    def stop(self) -> Journal:
        """Stop the traffic on every reachable observer, and return the complete request log of the main one."""
        if self.final_journal is None:
            self.final_journal = self.main_run.stop(self.stop_timeout_s)
        self._stop_extra_runs()
        return self.final_journal

    def await_extra_runs_stopped(self) -> None:
        """Stop the additional probes, such as a writer on a partitioned node, retrying for up to a minute.

        Raise Unknown if the observer that runs one of them stays unreachable.
        """
        none_running: ComplaintMatcher[int] = without_complaints(
            "no probe running", lambda running: [f"{running} probe runs could not be stopped"] if running else []
        )
        reason = "The observer on another node is still unreachable"
        try:
            eventually(lambda _: self._stop_extra_runs(), none_running, _RECONNECT_TIMEOUT_S, reason)
        except Broken as broken:
            raise Unknown(explanation_of(broken)) from broken  # an unreachable observer breaks no promise

    def _stop_extra_runs(self) -> int:
        """Try once to stop the additional probes, such as those on other nodes. Return how many still run."""
        for run in self.extra_runs:
            if not run.journal.ended:
                with contextlib.suppress(ObserverError):
                    run.stop(_STOP_TIMEOUT_S)
        return sum(not run.journal.ended for run in self.extra_runs)

    def abandon(self) -> None:
        """Give up on an unreachable observer, and treat the requests fetched from it so far as the final record."""
        self.final_journal = self.main_run.journal
        self.abandoned = True

    def without_unrecorded(self, rows: Iterable[StoredRow]) -> list[StoredRow]:
        """Return the stored rows, without those that an observer wrote after holdfast lost contact with it."""
        if not self.abandoned:
            return [row for row in rows if not self.main_run.journal.is_unrecorded(row.client, row.seq)]
        last_seq: dict[str, int] = {}
        for attempt in self.main_run.journal.attempts():
            last_seq[attempt.probe] = max(attempt.seq, last_seq.get(attempt.probe, attempt.seq))
        return [row for row in rows if row.seq <= last_seq.get(row.client, -1)]
