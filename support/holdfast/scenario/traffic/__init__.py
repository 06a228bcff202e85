"""The traffic during a fault: open-loop probes inside the cluster, and how long they are watched."""

from __future__ import annotations

import contextlib
import secrets
from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from math import inf, nextafter

from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import Broken, Deadline, Unknown, eventually
from holdfast.kube import ApiError
from holdfast.observer.plan import LONGEST_S as LONGEST_S
from holdfast.observer.run import ObserverError, ProbeRun
from holdfast.scenario.judging.promised_return import PromisedReturn, doubts
from holdfast.scenario.platform.workloads import Target, Workload
from holdfast.scenario.traffic import slow_traffic
from holdfast.scenario.traffic.response_times import NORMAL as NORMAL
from holdfast.scenario.traffic.response_times import answers_of as answers_of
from holdfast.verdicts.attempts import Attempt, Journal, Row, newest_row
from holdfast.verdicts.downtime import HOLD_S
from holdfast.verdicts.ledger import StoredRow
from holdfast.verdicts.verdict import NEEDED

# holdfast's own probes, and the system's probe that addresses each pod in turn.
DIRECT, MINORITY, CACHE, INSTANCES = "direct", "minority", "copied", "instances"
OUTSIDE = "outside"  # the probe that asks for a website's page from the machine that runs holdfast
THROUGH = "through"  # prefix of the probes through each ingress node

# Chart titles of holdfast's own probes; a system names its own.
_TITLES = {DIRECT: "writes to the leader", MINORITY: "writes on its node", CACHE: "copied cache writes"}

Told = Mapping[str, Sequence[tuple[float, float]]]  # probe -> the times whose outage a step has published

IN_RELEASE = 3000  # requests, as most catalogues promise: a slower pace takes longer
_FAILING_S = 5  # different seconds with a failure, after which a warm-up waits no longer for a row of successes
_REACHED_S = 60.0  # seconds until the agent on a partitioned node can be reached again
_STOP_S = 30.0  # seconds until attempts under way have ended: the longest deadline is 12 s


@dataclass(slots=True)
class Traffic:
    """Running probes, and the ledger that they write to."""

    run: ProbeRun
    ledger: str
    leading: str  # the probe that verdicts are about
    journal: Journal | None = None  # set when the run has ended
    others: list[ProbeRun] = field(default_factory=list)  # runs on other nodes or begun later
    instances: list[str] = field(default_factory=list)  # names of the pods that the probe INSTANCES addresses in turn
    settled_until: float = float("inf")  # all attempts that began before had ended when `settle` was content
    needed: int = NEEDED  # confirmed attempts before and after a fault without which nothing is said
    beside: Sequence[str] = ()  # probes of the same pace as the leading one: a verdict is about the worst of them
    needed_writes: int = NEEDED  # the same of what they write, where only some of them do
    needed_in_failure: int = 150  # the same of requests from a fault on: 15 seconds at the slowest pace
    needed_in_release: int = IN_RELEASE  # the same of requests while pods are replaced
    needed_in_effect: int = 30  # of those, while the fault is in effect: three seconds at the slowest pace
    titles: Mapping[str, str] = field(default_factory=dict)  # probe -> what it does, for pictures
    must_write: list[str] = field(default_factory=list)  # probes that say nothing unless they tried during the fault
    abandoned: bool = False  # whether the observer was lost before it could be read to the end
    who: str = "customers"
    written: str = "writes"  # what is confirmed to them
    members: Workload | None = None  # the store, where confirmations name a member by address only
    names: dict[str, str] = field(default_factory=dict)  # by address: of those members that were seen
    groups: Mapping[str, str] = field(default_factory=dict)  # probe -> whose it is, where each group is judged alone
    promised_gap: float | None = None  # seconds without a success that a step has allowed
    judged_since: float | None = None  # from when that was judged
    promised_answer: float | None = None  # seconds that a step has allowed for each answer
    lost: set[tuple[str, int]] = field(default_factory=set)  # probe and number of writes that were confirmed and lost
    conclusions: list[Callable[[], Told]] = field(default_factory=list)  # of steps, due at the scenario's end
    most: float = 0.0  # attempts per second to which it may speed up, as far as the target takes them; 0: it does not
    dense: bool = False  # whether it is cheap enough for that while a fault is in effect, too
    goes_on: bool = False  # whether it runs on after a verdict, for the promises that are judged later
    patience: float = 0.0  # seconds for which each answer is waited for, where that is known
    sending_s: float = 0.0  # seconds that a steady request takes to send, as on a slow line
    target: str = "the system"  # what it loads, such as 'the website "blog"'
    companions: list[ProbeRun] = field(default_factory=list)  # runs of other traffic that its verdict needs
    companion_targets: dict[str, str] = field(default_factory=dict)  # by probe: the store that it writes to
    faulted: bool = False  # whether a fault has begun under it, so that attempts may fail on purpose
    invalid: bool = False  # whether its measurement says nothing, so that no downtime is published
    promised: PromisedReturn | None = None  # while `settle` waits for the verdict about it
    gives_up: bool = True  # whether that verdict comes soon after the limit, before an outage's end has been seen
    given_up: Deadline | None = None  # set when it did so: what is left of that watch, for later steps
    proxied: Collection[str] = ()  # probes whose way has a proxy, of whose settings a recovery budget knows nothing
    more_writers: Sequence[str] = ()  # probes whose writes are read back, while no downtime is judged by them
    consumers: Sequence[str] = ()  # probes that report deliveries and acknowledgements
    drained: dict[str, list[StoredRow] | None] = field(default_factory=dict)  # by place; None: the drain broke off
    meanwhile: Callable[[], object] = bool  # called at each look of `settle` that finds requests succeeding again
    _allowed: tuple[float, bool] = (0.0, False)  # what the observer was last told

    # Hooks for a system's own traffic.

    def stored(self, host: str) -> Iterable[StoredRow]:
        """The system's own writes on the database member at this address. Raises QuestionFailed."""
        del host
        return ()

    def listed(self) -> Iterable[StoredRow] | None:
        """The system's own writes as it lists them; None when it lists nothing."""
        return None

    def to_be_listed(self) -> list[Attempt]:
        """The attempts that `listed` is compared with."""
        return self.attempts(self.writers[0])

    def request(self) -> tuple[str, Mapping[str, str]]:
        """Address and headers of a page that costs its workload something. Raises Unknown when there is none."""
        raise Unknown("these customers ask for no page")

    def explain(self, told: Collection[str]) -> Sequence[str]:
        """The causes behind these error texts, where only the system knows them."""
        del told
        return ()

    def noticed(self, attempt: Attempt) -> Attempt:
        """An attempt as a client sees it, which does not care what has answered."""
        return attempt

    def fill_ledger(self, since: float, within: float) -> None:
        """Waits for enough writes since that moment, where not every one that was served counts for the ledger."""

    def largest_sample(self, made: int) -> int:
        """To how many requests a sample of so many may grow, if a few failures are too large a share; 0: to no more."""
        del made
        return 0

    def look_through(self, entrances: Mapping[str, str]) -> None:
        """Starts a probe through each of these ingress nodes, name -> address. Raises Unknown when it cannot."""
        raise Unknown(f"these customers cannot choose between entrances: {', '.join(entrances)}")

    def hurry(self, most: float = inf) -> None:
        """Speeds up as far as the target takes it without strain, to collect a sample while no fault is in effect."""
        self._allow(min(most, self.most), dense=False)

    def thicken(self) -> None:
        """Goes as fast as it could before, where that is cheap: a fault is about to take effect."""
        self._allow(self.most if self.dense else 0.0, dense=self.dense)

    def thin_out(self) -> None:
        """Only the steady attempts go on."""
        self._allow(0.0, dense=False)

    def _allow(self, most: float, *, dense: bool) -> None:
        if self.journal is None and self._allowed != (most, dense):
            with contextlib.suppress(ObserverError):  # whoever reads the journal next says so
                self.run.allow(most, dense=dense)
                self._allowed = (most, dense)

    @property
    def writers(self) -> Sequence[str]:
        """Every probe whose confirmed writes are read back, the leading one first."""
        return tuple(dict.fromkeys((self.leading, INSTANCES, DIRECT, MINORITY, *self.more_writers)))

    @property
    def judged_probes(self) -> Sequence[str]:
        """Each way in and each group of customers."""
        return tuple(dict.fromkeys((self.leading, *self.beside, *self.groups)))

    def in_the_end(self, attempt: Attempt) -> Attempt:
        """An attempt as outages and error rates count it: a write that was lost is no success."""
        lost = attempt.ok and (attempt.probe, attempt.seq) in self.lost
        return replace(attempt, outcome="fail", error="confirmed, and then lost") if lost else attempt

    @property
    def writes_directly(self) -> bool:
        """Whether writers of the suite's own are among them, whose rows are in a table of their own."""
        return any(not run.journal.rates.keys().isdisjoint((DIRECT, MINORITY)) for run in (self.run, *self.others))

    @property
    def all_titles(self) -> Mapping[str, str]:
        """Every probe and what it does, for pictures."""
        return {**self.titles, **_TITLES}

    def warm_up(self, within: float) -> None:
        """Waits for as many confirmed attempts as a verdict needs before the fault, and until they come in a row.

        Raises Unknown when there are too few of them. When they keep failing it returns early and raises nothing:
        `TrafficGuard` then refuses the fault, and a scenario without one judges the failures.
        """
        self.hurry()
        try:
            self.run.wait_confirmed(self.needed, self.leading, within, unless=self._keeps_failing)
            if self.run.journal.is_ramping:
                self.run.wait_ramped(within, unless=self._keeps_failing)
            self.needed_in_effect = slow_traffic.requests_needed_in_window(self.run.journal, self.needed_in_effect)
            self._await_row(lambda: max(self._steady(), self.needed * self._keeps_failing()), within)
        except Unknown as few:
            raise Unknown("; ".join([str(few), *self.rate_limit()])) from few
        finally:
            self.thin_out()

    @property
    def runs(self) -> list[ProbeRun]:
        """All that must be well before a fault."""
        return [self.run, *self.others, *self.companions]

    def failures(self) -> list[Attempt]:
        """The failed attempts of every probe since the warm-up, as far as they were read, on the main run's clock."""
        found = self.run.journal.attempts()
        for other in self.runs[1:]:
            shift = other.to_suite_time(0.0) - self.run.to_suite_time(0.0)
            found += [one.moved(shift) for one in other.journal.attempts()]
        ended = (one for one in found if one.start >= self.run.journal.steady_since and one.outcome != "open")
        unguarded = {name for run in self.runs for name in run.journal.unguarded}
        return [one for one in ended if not self.noticed(one).ok and one.probe not in unguarded]

    def _keeps_failing(self) -> bool:
        if any(run.journal.braked for run in self.runs):
            return True
        return not self.faulted and len({int(one.start) for one in self.failures()}) >= _FAILING_S

    def rate_limit(self) -> list[str]:
        """What a rate limit or strain has done to the measurement, with the remedy; empty when there was none."""
        return slow_traffic.describe_slowdown(self.run.journal, self.target)

    def settle(self, since: float, within: float, spent: Callable[[], bool] = bool) -> None:
        """Waits until as many attempts as a verdict needs were confirmed after the last one that was not.

        Extra attempts count only once the fault is `spent`. Until then it is watched for as long as the steady ones
        take: its effect may come late, or twice. After a relapse more are needed, and the `promised` time must be over.

        What begins between this and the end of the observation is in the ledger, but no verdict waits for it.
        Says nothing when they stay out: the verdict over the bounds says it better.
        """
        if self.journal is not None:
            return
        watch = self.given_up or Deadline(within)
        self._await_row(lambda: max(self._in_a_row(since, spent), self._give_up(watch)), min(within, watch.left()))
        self.thin_out()

    def _give_up(self, watch: Deadline) -> int:
        """As if enough were confirmed, once the promise is long broken. The traffic goes on for later steps."""
        journal, promised = self.run.journal, self.promised
        found = [journal.attempts(name) for name in (self.leading, *self.beside)] if promised else []
        if not any(promised and promised.is_long_broken(one, journal, soon=self.gives_up) for one in found):
            return 0
        self.given_up, self.settled_until = watch, max(one.start for attempts in found for one in attempts[-1:])
        return self.needed

    def _await_row(self, look: Callable[[], int], within: float) -> None:
        """Waits until enough are confirmed one after the other; says nothing when they are not."""
        progress = slow_traffic.StreakProgress(self.run.journal, (self.leading, *self.beside))
        slow_traffic.await_streak(look, self.needed, within, progress.is_growing)

    def _steady(self) -> int:
        """Confirmed in a row before the fault; failures during the warm-up say nothing of the fault."""
        judged = [self.run.attempts(name) for name in (self.leading, *self.beside)]
        for other in () if self.faulted else self.runs[1:]:
            other.read()
        failed = -inf if self.faulted else max((one.start for one in self.failures()), default=-inf)
        rows = [newest_row(attempts, nextafter(failed, inf)) for attempts in judged]
        confirmed = min(row.confirmed for row in rows)
        if confirmed >= self.needed:
            self.run.journal.steady_since = max(row.since for row in rows)
        return confirmed

    def _in_a_row(self, since: float, spent: Callable[[], bool] = bool) -> int:
        """Confirmed after the last failure; none until they have lasted as long as it takes to count as back."""
        judged = [self.run.attempts(name) for name in (self.leading, *self.beside)]
        rows = [newest_row(attempts, since) for attempts in judged]
        in_doubt = [doubts(attempts, row, since, self.promised) for attempts, row in zip(judged, rows, strict=True)]
        self._pace_for(rows, more=any(short for short, _ in in_doubt))
        if all(row.held > 0 for row in rows):
            self.meanwhile()
        if any(map(any, in_doubt)):
            self.settled_until = inf
            return 0
        confirmed = min(row.steady if row.held >= HOLD_S else 0 for row in rows)
        if confirmed < self.needed and all(row.held >= HOLD_S and row.confirmed >= self.needed for row in rows):
            confirmed = min(row.confirmed for row in rows) if spent() else confirmed
        self.settled_until = max(row.horizon for row in rows) if confirmed >= self.needed else inf
        if confirmed >= self.needed and self.goes_on:  # what begins later has not been waited for
            newest = max(one.start for one in self.run.journal.attempts(self.leading))
            self.settled_until = min(self.settled_until, nextafter(newest, inf))
        return confirmed

    def _pace_for(self, rows: Sequence[Row], *, more: bool) -> None:
        """Hurries only while samples are lacking, and leaves a system in peace that has only just come back."""
        if all(row.held >= HOLD_S for row in rows) and (more or any(row.confirmed < self.needed for row in rows)):
            self.hurry()
        elif not self._allowed[1]:  # dense ones bound the outage
            self.thin_out()

    def judge_so_far(self) -> None:
        """Lets traffic that `goes_on` do so after a verdict on the attempts that have ended, although they fail."""
        if self.goes_on and self.journal is None and self.settled_until == inf:
            found = self.run.journal.attempts()
            self.settled_until = min(newest_row(found).horizon, max((one.start for one in found), default=inf))

    def observed(self) -> Journal:
        """The journal for a verdict, which looks as far as `settled_until`. Stops the traffic unless it goes on."""
        return self.run.journal if (self.goes_on or self.given_up) and self.settled_until < inf else self.stop()

    def stop(self) -> Journal:
        """Stops the probes, waits for attempts in flight, and reads everything. Idempotent.

        Probes on an unreachable node go on; `stop_all` waits for them.
        """
        if self.journal is None:
            self.journal = self.run.stop(_STOP_S)
        self._stop_others()
        return self.journal

    def stop_all(self) -> Journal:
        """Ends every probe, also those on a node that was cut off. Raises Unknown when one stays out of reach."""
        nobody: ComplaintMatcher[int] = without_complaints(
            "no probe running", lambda left: [] if left == 0 else [f"{left} are out of reach"]
        )
        journal = self.stop()
        try:
            eventually(lambda _: self._stop_others(), nobody, _REACHED_S, "A machine with probes stays out of reach")
        except Broken as broken:
            raise Unknown(str(broken)) from broken  # it says nothing of the system
        return journal

    def attempts(self, *probes: str) -> list[Attempt]:
        """All attempts of these probes on the clock of the main run, of every run, by planned time.

        Of an unreachable node, those that were read before.
        """
        journal = self.journal or self.run.read()  # what has ended is not asked for again
        found = [attempt for name in probes for attempt in journal.attempts(name)]
        for other in self.others:
            with contextlib.suppress(ObserverError):
                other.read()
            shift = other.to_suite_time(0.0) - self.run.to_suite_time(0.0)
            found += [attempt.moved(shift) for name in probes for attempt in other.journal.attempts(name)]
        return sorted(self.named(found), key=lambda attempt: attempt.planned)

    def named(self, attempts: Sequence[Attempt]) -> Sequence[Attempt]:
        """Each with the name of the pod that answered, even if another pod has its address now."""
        if self.members is None:
            return attempts
        self.names |= self.members.aliases
        if {one.answered_by for one in attempts} - {"", *self.names, *self.names.values()}:
            with contextlib.suppress(ApiError):  # an address says enough until the cluster answers
                self.names |= {pod.ip: pod.name for pod in self.members.pods() if pod.ip not in self.names}
        return [replace(one, answered_by=self.names.get(one.answered_by, one.answered_by)) for one in attempts]

    def abandon(self) -> None:
        """The observer itself was lost: what had been read until then is all that will ever be known."""
        self.journal, self.abandoned = self.run.journal, True

    def known(self, rows: Iterable[StoredRow]) -> list[StoredRow]:
        """Stored writes without those that an observer which was lost can have begun after it was last read."""
        if not self.abandoned:
            return list(rows)
        newest: dict[str, int] = {}
        for one in self.run.journal.attempts():
            newest[one.probe] = max(one.seq, newest.get(one.probe, one.seq))
        return [row for row in rows if row.seq <= newest.get(row.client, -1)]

    def _stop_others(self) -> int:
        for other in self.others:
            if not other.journal.ended:
                with contextlib.suppress(ObserverError):
                    other.stop(_STOP_S)
        return sum(not other.journal.ended for other in self.others)


@dataclass(slots=True)
class Writers(Traffic):
    """holdfast's own writers to a store."""

    who: str = "programs"
    most: float = 200.0  # one every 5 ms bounds an outage, and meets the 200 ms that asynchronous commits may lose
    dense: bool = True
    goes_on: bool = True
    gives_up: bool = False

    def __post_init__(self) -> None:
        if self.members:
            self.target = f'the store "{self.members.name}"'

    @property
    def all_titles(self) -> Mapping[str, str]:
        """Every probe and what it does. Those of a store without a leader name none."""
        has_leader = getattr(self.members and self.members.entry, "has_leader", True)
        return {**super(Writers, self).all_titles, **({} if has_leader else {DIRECT: "writes"})}

    def warm_up(self, within: float) -> None:
        """Also raises Unknown when writes keep failing before the first fault, which could then not be judged."""
        Traffic.warm_up(self, within)
        if not self.run.journal.marks and self._steady() < self.needed:
            raise Unknown(
                f"writes keep failing before any fault, so nothing was stopped: never {self.needed} in a row\n"
                "Remedy:    If they time out, lower most_per_second in the profile, or raise the CPU limit of its pods."
            )


def new_ledger(system: Target) -> str:
    """A name under which writes are found again, in this run only."""
    return f"{system.run}-{secrets.token_hex(3)}"  # six digits: two scenarios of a run never share a ledger
