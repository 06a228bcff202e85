"""The traffic of a scenario: probes that the observer runs on a fixed schedule, before, during and after a fault.

Start with `Traffic` below. Steps call it, and systems and stores subclass it. Its state is in four parts:

    traffic.specification    spec.py      what it is meant to do: rates, sample sizes, wording; frozen
    traffic.running_probes   probes.py    the observer's runs: setting their rate, reading and stopping them
    traffic.fault_watch      watch.py     how long to wait before and after a fault
    traffic.step_results     results.py   what steps have established, such as lost writes

These names are long so that they do not collide with the fields of a plugin's subclass.

`traffic_guard.py` makes traffic the scenario's own, and rejects a fault while it already fails. `slow_traffic.py`
adapts waits to low rates, `response_times.py` reports latency, and `compat.py` keeps released names working.
"""

from __future__ import annotations

import secrets
from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property
from math import inf

from holdfast.base.errors import Unknown
from holdfast.base.explanation import Explanation
from holdfast.observer.run import ProbeRun
from holdfast.scenario.platform.workloads import InstallationView, Workload
from holdfast.scenario.traffic.compat import ReleasedTraffic
from holdfast.scenario.traffic.probes import Probes
from holdfast.scenario.traffic.results import TrafficResults
from holdfast.scenario.traffic.slow_traffic import describe_slowdown
from holdfast.scenario.traffic.spec import TrafficSpec, WritersSpec
from holdfast.scenario.traffic.watch import TrafficWatch
from holdfast.verdicts.attempts import Attempt, Journal
from holdfast.verdicts.ledger import StoredRow

# Probe names that holdfast gives a meaning.
DIRECT = "direct"  # writes to a store's leader
MINORITY = "minority"  # writes to one member, from that member's node
CACHE = "copied"  # writes to a cache, and checks that a replica has each write
INSTANCES = "instances"  # a system's probe that addresses each pod in turn
OUTSIDE = "outside"  # requests a website's page from the machine that runs holdfast
THROUGH = "through"  # the prefix of the probes through each ingress node

# Chart titles of holdfast's own probes. A system gives its titles in its specification.
_TITLES = {DIRECT: "writes to the leader", MINORITY: "writes on its node", CACHE: "copied cache writes"}


@dataclass
class Traffic(ReleasedTraffic):
    """Running probes, and the ledger that they write to.

        Traffic(observer.start(plan), ledger, "orders", specification=TrafficSpec(max_rate=100.0))

    Read state from the parts, but call the methods here rather than those of a part: a subclass may override them.
    """

    run: ProbeRun
    ledger: str  # the name under which the writes are found again; empty if nothing is written
    leading: str  # the probe that verdicts are about
    specification: TrafficSpec = field(default_factory=TrafficSpec, kw_only=True)
    members: Workload | None = None  # the store, if its confirmations name a member only by address

    # The parts are made on first use, because a subclass may replace `__post_init__` without calling ours.

    @cached_property
    def running_probes(self) -> Probes:
        """The observer's runs that send this traffic."""
        return Probes(self.run)

    @cached_property
    def fault_watch(self) -> TrafficWatch:
        """The object that waits for enough successful requests before and after a fault."""
        return TrafficWatch(self)

    @cached_property
    def step_results(self) -> TrafficResults:
        """What the steps have established about this traffic, such as lost writes."""
        return TrafficResults()

    # The course of a scenario, in order.

    def warm_up(self, within: float) -> None:
        """Wait for the successes that a verdict needs before the fault. Raise Unknown if there are too few."""
        self.fault_watch.warm_up(within)

    def settle(self, since: float, within: float, spent: Callable[[], bool] = lambda: False) -> None:
        """Wait for the successes that a verdict needs after the moment `since`. A timeout raises nothing.

        `spent` returns whether the fault can do no more harm, which lets the wait end sooner.
        """
        self.fault_watch.settle(since, within, spent)

    def judge_so_far(self) -> None:
        """Limit the next verdict to the finished attempts, so that it does not stop traffic that should continue."""
        self.fault_watch.settle_now()

    def journal_for_verdict(self) -> Journal:
        """Return the recorded requests for a verdict. Stop the traffic first, unless later steps still need it."""
        if self.fault_watch.leaves_traffic_running:
            return self.run.journal
        return self.stop()

    def stop(self) -> Journal:
        """Stop the probes, wait for the attempts in flight, and return the journal. It is safe to call this again.

        Probes on an unreachable node keep running; `stop_all` waits for them.
        """
        return self.running_probes.stop()

    def stop_all(self) -> Journal:
        """Stop every probe, including those on a partitioned node. Raise Unknown if one stays unreachable."""
        journal = self.stop()
        self.running_probes.await_extra_runs_stopped()
        return journal

    def abandon(self) -> None:
        """Stop reading from an observer that is lost. What was read so far is all that will be known."""
        self.running_probes.abandon()

    # The rate.

    def raise_rate_for_sample(self, most: float = inf) -> None:
        """Raise the request rate, up to `most` per second, to collect samples sooner while no fault is active."""
        self.running_probes.allow_rate(min(most, self.specification.max_rate), dense=False)

    def raise_rate_for_fault(self) -> None:
        """Return to the highest rate reached so far, if attempts are cheap enough. Call it just before a fault."""
        if self.specification.dense_during_fault:
            self.running_probes.allow_rate(self.specification.max_rate, dense=True)
        else:
            self.running_probes.allow_rate(0.0, dense=False)

    def lower_rate(self) -> None:
        """Return to the steady rate."""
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
        """The names of all probes whose requests count for verdicts: one for each endpoint and customer group."""
        return tuple(dict.fromkeys((*self.endpoint_probes, *self.specification.groups)))

    @property
    def writers(self) -> Sequence[str]:
        """The names of all probes whose confirmed writes are read back, starting with the main probe."""
        return tuple(dict.fromkeys((self.leading, INSTANCES, DIRECT, MINORITY, *self.specification.extra_writers)))

    @property
    def writes_directly(self) -> bool:
        """Whether any probe is one of holdfast's own writers, whose rows are in a separate table."""
        return any(DIRECT in run.journal.rates or MINORITY in run.journal.rates for run in self.running_probes.own_runs)

    @property
    def all_titles(self) -> Mapping[str, str]:
        """The title of each probe in charts."""
        return {**self.specification.titles, **_TITLES}

    @property
    def runs(self) -> list[ProbeRun]:
        """Every probe run whose requests must succeed before a fault, starting with the main one."""
        return [*self.running_probes.own_runs, *self.running_probes.companion_runs]

    # What the probes have recorded. Times are on the main run's clock.

    def attempts(self, *probes: str) -> list[Attempt]:
        """Fetch all attempts of these probes, sorted by their planned time."""
        attempts = self.with_pod_names(self.running_probes.read_attempts(probes))
        return sorted(attempts, key=lambda attempt: attempt.planned)

    def failures(self) -> list[Attempt]:
        """Return the attempts that have failed since the warm-up, as far as the journals were read."""
        attempts = self.running_probes.guarded_attempts(other_runs=self.runs[1:])
        return [attempt for attempt in attempts if not self.as_client_sees(attempt).ok]

    def with_pod_names(self, attempts: Sequence[Attempt]) -> Sequence[Attempt]:
        """Return the attempts with the name of the pod that responded in place of its address."""
        if self.members is None:
            return attempts
        return self.running_probes.with_pod_names(attempts, self.members)

    def with_final_outcome(self, attempt: Attempt) -> Attempt:
        """Return the attempt as outages and error rates count it: a lost write is a failure."""
        return self.step_results.fail_if_lost(attempt)

    def without_unrecorded_rows(self, rows: Iterable[StoredRow]) -> list[StoredRow]:
        """Return the stored rows, without any that a lost observer may have written after its last report."""
        return self.running_probes.without_unrecorded(rows)

    # Hooks for a system's own traffic.

    def stored(self, host: str) -> Iterable[StoredRow]:
        """Read the system's writes from the database member at this address. Raise SqlError if that fails."""
        del host
        return ()

    def listed(self) -> Iterable[StoredRow] | None:
        """Read the writes as the system itself lists them. Return None if it has no such list."""
        return None

    def writes_to_compare(self) -> list[Attempt]:
        """Return the write attempts to compare with the records that the application lists."""
        return self.attempts(self.writers[0])

    def request(self) -> tuple[str, Mapping[str, str]]:
        """Return the URL and headers of a page that puts load on the workload. Raise Unknown if there is none."""
        raise Unknown("this traffic requests no page that could be used to generate load")

    def explain(self, told: Collection[str]) -> Sequence[str]:
        """Return system-specific causes for the error messages `told` that clients received. By default, none."""
        del told
        return ()

    def as_client_sees(self, attempt: Attempt) -> Attempt:
        """Return the attempt with the outcome that a user would see, whichever backend responded."""
        return attempt

    def fill_ledger(self, since: float, within: float) -> None:
        """Wait for enough verifiable writes after `since`. Override this if only some writes can be read back."""

    def largest_sample(self, made: int) -> int:
        """Return the most requests to send if the `made` so far are too few to judge an error rate; 0 for no more."""
        del made
        return 0

    def probe_ingress_nodes(self, entrances: Mapping[str, str]) -> None:
        """Start a probe through each of these ingress nodes, given as name -> address. Raise Unknown if unsupported."""
        raise Unknown(f"this traffic cannot be sent through specific ingress nodes: {', '.join(entrances)}")

    # The names of earlier releases; see compat.py.
    hurry = raise_rate_for_sample
    thicken = raise_rate_for_fault
    thin_out = lower_rate


@dataclass
class Writers(Traffic):
    """holdfast's own writers to a store."""

    specification: WritersSpec = field(default_factory=WritersSpec, kw_only=True)

    def __post_init__(self) -> None:
        if self.members:
            self.specification = replace(self.specification, target=f'the store "{self.members.name}"')

    @property
    def all_titles(self) -> Mapping[str, str]:
        """The title of each probe in charts. It mentions a leader only if the store has one."""
        titles = dict(super().all_titles)
        if self.members and not getattr(self.members.entry, "has_leader", True):
            titles[DIRECT] = "writes"
        return titles

    def warm_up(self, within: float) -> None:
        """Warm up, and raise Unknown if writes keep failing before the first fault, which could then not be judged."""
        super().warm_up(within)
        needed = self.specification.min_successes
        if not self.run.journal.marks and self.fault_watch.poll_warm_up() < needed:
            headline = (
                f"writes keep failing during the warm-up ({needed} in a row must succeed), so no fault was injected"
            )
            remedy = (
                "If they time out, lower most_per_second in the profile, or raise the CPU limit of the store's pods."
            )
            raise Unknown(Explanation(headline, remedies=[remedy]))


def new_ledger(system: InstallationView) -> str:
    """Return a unique name that tags one scenario's test writes, so that they can be read back."""
    return f"{system.run}-{secrets.token_hex(3)}"  # six digits, so that two scenarios of a run do not share a ledger
