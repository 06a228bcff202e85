"""The traffic of a scenario: probes that the observer runs on a fixed schedule, before, during and after a fault.

Start with `Traffic` below. Steps call it, and systems and stores subclass it. Its state is in four parts:

    traffic.specification    spec.py      what it is meant to do: rates, sample sizes, wording; frozen
    traffic.running_probes   probes.py    the observer's runs: setting their rate, reading and stopping them
    traffic.fault_watch      watch.py     how long to wait before and after a fault
    traffic.step_results     results.py   what steps have established, such as lost writes

`traffic_guard.py` makes traffic the scenario's own, and rejects a fault while it already fails. `slow_traffic.py`
adapts waits to low rates, and `response_times.py` reports latency.
"""

from __future__ import annotations

import secrets
from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from math import inf
from typing import Any, Self

from holdfast.base.errors import Unknown
from holdfast.base.explanation import Explanation
from holdfast.observer.run import ProbeRun
from holdfast.scenario.platform.workloads import InstallationView, Workload
from holdfast.scenario.traffic.probes import Probes
from holdfast.scenario.traffic.results import TrafficResults
from holdfast.scenario.traffic.slow_traffic import describe_slowdown
from holdfast.scenario.traffic.spec import TrafficSpec, WritersSpec
from holdfast.scenario.traffic.watch import TrafficWatch
from holdfast.verdicts.attempts import Attempt, Journal
from holdfast.verdicts.ledger import StoredRow

# Probe names that holdfast gives a meaning.
DIRECT = "direct"  # writes to a store's primary
MINORITY = "minority"  # writes to one member, from that member's node
INSTANCES = "instances"  # a system's probe that addresses each pod in turn
OUTSIDE = "outside"  # requests a website's page from the machine that runs holdfast
THROUGH = "through"  # the prefix of the probes through each ingress node

# Chart titles of holdfast's own probes. A system gives its titles in its specification.
_TITLES = {DIRECT: "writes to the primary", MINORITY: "writes on its node"}


@dataclass(slots=True)
class Traffic:
    """Running probes, and the ledger that they write to.

        Traffic(observer.start(plan), ledger, "orders", specification=TrafficSpec(max_rate=100.0))

    Read state from the parts, but call the methods here rather than those of a part: a subclass may override them.
    """

    run: ProbeRun
    ledger: str  # the name under which the writes are found again; empty if nothing is written
    leading: str  # the probe that verdicts are about
    specification: TrafficSpec = field(default_factory=TrafficSpec, kw_only=True)
    # The store, if its confirmations name a member only by address.
    members: Workload | None = field(default=None, kw_only=True)
    running_probes: Probes = field(init=False, repr=False, compare=False)
    fault_watch: TrafficWatch = field(init=False, repr=False, compare=False)
    step_results: TrafficResults = field(init=False, repr=False, compare=False)

    def __post_init__(self) -> None:
        self.running_probes = Probes(self.run)
        self.fault_watch = TrafficWatch(self)
        self.step_results = TrafficResults()

    def copy_with(self, **specification: Any) -> Self:
        """Return a copy that reads the same probes, with these changes to its specification.

        Waiting on the copy does not change the period that this traffic's verdict covers.
        """
        copy = replace(self, specification=replace(self.specification, **specification))
        copy.running_probes = replace(self.running_probes)
        copy.fault_watch = replace(self.fault_watch, traffic=copy)
        copy.step_results = replace(self.step_results)
        return copy

    # The course of a scenario, in order.

    def warm_up(self, within: float) -> None:
        """Wait up to `within` seconds for enough successful requests in a row to serve as a baseline before a fault.

        Raise Unknown if there are too few.
        """
        self.fault_watch.warm_up(within)

    def settle(self, since: float, within: float, spent: Callable[[], bool] = lambda: False) -> None:
        """Wait about `within` seconds for requests to succeed steadily after the time `since`. A timeout is no error.

        `spent` is a callback that returns True once the fault can do no more harm, which lets the wait end sooner.
        """
        self.fault_watch.settle(since, within, spent)

    def judge_so_far(self) -> None:
        """End the measured period at the requests finished so far, so that a verdict need not stop the traffic.

        This only affects traffic that is meant to keep running for later steps.
        """
        self.fault_watch.settle_now()

    def journal_for_verdict(self) -> Journal:
        """Return the recorded requests for a verdict. Stop the traffic first, unless later steps still need it."""
        if self.fault_watch.leaves_traffic_running:
            return self.run.journal
        return self.stop()

    def stop(self) -> Journal:
        """Stop sending requests, wait for those in flight, and return the log of all requests. Safe to call again.

        An observer on an unreachable node keeps sending; `stop_all` waits for it.
        """
        return self.running_probes.stop()

    def stop_all(self) -> Journal:
        """Stop every probe, including those on a partitioned node. Raise Unknown if one stays unreachable."""
        journal = self.stop()
        self.running_probes.await_extra_runs_stopped()
        return journal

    def abandon(self) -> None:
        """Give up on an unreachable observer, and treat the requests fetched from it so far as the final record."""
        self.running_probes.abandon()

    # The rate.

    def raise_rate_for_sample(self, most: float = inf) -> None:
        """Raise the request rate, up to `most` per second, to collect samples sooner while no fault is active."""
        self.running_probes.allow_rate(min(most, self.specification.max_rate), dense=False)

    def raise_rate_for_fault(self) -> None:
        """Set the request rate for a fault that is about to begin.

        If the traffic has `dense_during_fault` set, use the highest rate reached so far, to time the outage precisely.
        Otherwise use the base rate.
        """
        if self.specification.dense_during_fault:
            self.running_probes.allow_rate(self.specification.max_rate, dense=True)
        else:
            self.running_probes.allow_rate(0.0, dense=False)

    def lower_rate(self) -> None:
        """Lower the request rate to its base value, after it was raised to collect samples faster."""
        self.running_probes.allow_rate(0.0, dense=False)

    def rate_limit(self) -> list[str]:
        """Describe how a rate limit or an overload has slowed the traffic, with the remedy. Empty if neither has."""
        return describe_slowdown(self.run.journal, self.specification.target)

    # Which probes there are.

    @property
    def endpoint_probes(self) -> Sequence[str]:
        """The names of the probes that measure downtime, one for each endpoint. The worst one decides the verdict."""
        return (self.leading, *self.specification.peer_probes)

    @property
    def judged_probes(self) -> Sequence[str]:
        """The names of the probes (streams of test requests) that count for verdicts: one per endpoint and
        user group.
        """
        return tuple(dict.fromkeys((*self.endpoint_probes, *self.specification.groups)))

    @property
    def writers(self) -> Sequence[str]:
        """The names of all probes whose confirmed writes are read back, starting with the main probe."""
        return tuple(dict.fromkeys((self.leading, INSTANCES, DIRECT, MINORITY, *self.specification.extra_writers)))

    @property
    def writes_directly(self) -> bool:
        """Whether this traffic also writes straight to the store, into holdfast's own table, bypassing the
        application.
        """
        return any(DIRECT in run.journal.rates or MINORITY in run.journal.rates for run in self.running_probes.own_runs)

    @property
    def all_titles(self) -> Mapping[str, str]:
        """The title of each probe in charts."""
        return {**self.specification.titles, **_TITLES}

    @property
    def runs(self) -> list[ProbeRun]:
        """The observer's request loops that must be free of failures before a fault is injected, the main
        one first.
        """
        return [*self.running_probes.own_runs, *self.running_probes.companion_runs]

    # What the probes have recorded. Times are on the main run's clock.

    def attempts(self, *probes: str) -> list[Attempt]:
        """Fetch the recorded requests of the named probes from the observer, sorted by their scheduled start."""
        attempts = self.with_pod_names(self.running_probes.read_attempts(probes))
        return sorted(attempts, key=lambda attempt: attempt.planned)

    def failures(self) -> list[Attempt]:
        """Return the requests that have failed since the warm-up. This fetches no new results from the observer."""
        attempts = self.running_probes.guarded_attempts(other_runs=self.runs[1:])
        return [attempt for attempt in attempts if not self.as_client_sees(attempt).ok]

    def with_pod_names(self, attempts: Sequence[Attempt]) -> Sequence[Attempt]:
        """Return the attempts with the name of the pod that responded in place of its address."""
        if self.members is None:
            return attempts
        return self.running_probes.with_pod_names(attempts, self.members)

    def without_unrecorded_rows(self, rows: Iterable[StoredRow]) -> list[StoredRow]:
        """Filter the rows read back from the store, if the observer became unreachable during the test.

        Rows that it wrote after its last report are dropped, because there is no recorded request to compare them with.
        """
        return self.running_probes.without_unrecorded(rows)

    # Hooks for a system's own traffic.

    def stored(self, host: str) -> Iterable[StoredRow]:
        """Read back the rows that this traffic wrote through the application, from the database server at `host`.

        The default returns none. An override raises SqlError if the query fails.
        """
        del host
        return ()

    def listed(self) -> Iterable[StoredRow] | None:
        """Read the test writes back through the application's API. The default returns None, meaning unsupported."""
        return None

    def writes_to_compare(self) -> list[Attempt]:
        """Return the write attempts to compare with the records that the application lists."""
        return self.attempts(self.writers[0])

    def request(self) -> tuple[str, Mapping[str, str]]:
        """Return the URL and headers of a page that puts load on the workload. Raise Unknown if there is none."""
        raise Unknown("this traffic requests no page that could be used to generate load")

    def explain(self, errors: Collection[str]) -> Sequence[str]:
        """Return system-specific causes for the error messages `errors` that clients received. By default, none."""
        del errors
        return ()

    def as_client_sees(self, attempt: Attempt) -> Attempt:
        """Return a recorded request with the outcome that an end user would see. By default it is unchanged.

        Override this if a request can fail only because of which backend responded, which a user would not notice.
        """
        return attempt

    def fill_ledger(self, since: float, within: float) -> None:
        """Wait up to `within` seconds for enough writes after the time `since` to check for data loss.

        The default returns at once. Override it if only some of the traffic's writes can be read back.
        """

    def probe_ingress_nodes(self, ingresses: Mapping[str, str]) -> None:
        """Start a probe through each of these ingress nodes, given as name -> address. Raise Unknown if unsupported."""
        raise Unknown(f"this traffic cannot be sent through specific ingress nodes: {', '.join(ingresses)}")


@dataclass(slots=True)
class Writers(Traffic):
    """holdfast's own writers to a store."""

    specification: WritersSpec = field(default_factory=WritersSpec, kw_only=True)

    def __post_init__(self) -> None:
        super(Writers, self).__post_init__()  # a dataclass with slots cannot use the short form of `super`
        if self.members:
            self.specification = replace(self.specification, target=f'the store "{self.members.name}"')

    @property
    def all_titles(self) -> Mapping[str, str]:
        """A map from probe name to its label in charts.

        For a store without a primary, direct writes are just "writes".
        """
        titles = dict(super(Writers, self).all_titles)
        if self.members and not getattr(self.members.entry, "has_leader", True):
            titles[DIRECT] = "writes"
        return titles

    def warm_up(self, within: float) -> None:
        """Wait for enough successful writes in a row. Raise Unknown if they keep failing before the first fault."""
        super(Writers, self).warm_up(within)
        needed = self.specification.min_successes
        if not self.run.journal.marks and self.fault_watch.poll_warm_up() < needed:
            headline = (
                f"writes keep failing during the warm-up ({needed} in a row must succeed), so no fault was injected"
            )
            remedy = (
                "If they time out, lower most_per_second in the profile, or raise the CPU limit of the store's pods."
            )
            raise Unknown(Explanation(headline, remedies=[remedy]))

    def require_sending(self) -> None:
        """Raise Unknown if the observer has stopped sending these writes."""
        if self.run.journal.ended:
            raise Unknown(f"the test writes ended too early: {self.run.journal.end_reason}")


def new_ledger(system: InstallationView) -> str:
    """Return a unique name that tags one scenario's test writes, so that they can be read back."""
    return f"{system.run}-{secrets.token_hex(3)}"  # six digits, so that two scenarios of a run do not share a ledger
