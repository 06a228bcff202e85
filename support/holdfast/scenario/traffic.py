"""Whoever writes or looks while something breaks: open-loop probes inside the cluster, whatever the system does."""

from __future__ import annotations

import contextlib
import secrets
from bisect import bisect_left
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from math import inf

from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import Broken, Unknown, eventually
from holdfast.kube import ApiError
from holdfast.observer.attempts import Attempt, Journal, newest_row
from holdfast.observer.downtime import HOLD_S
from holdfast.observer.ledger import StoredRow
from holdfast.observer.run import ObserverError, ProbeRun
from holdfast.observer.verdicts import NEEDED
from holdfast.report.metrics import Answers
from holdfast.scenario.installation import Installation
from holdfast.scenario.workloads import Workload
from holdfast.scenario.world import World

# Probes of the suite's own, and those of customers at each instance in turn.
DIRECT, MINORITY, CACHE, INSTANCES = "direct", "minority", "copied", "instances"
DENSE = "dense"  # further customers, who come only while a fault is in effect
THROUGH = "through"  # before the name of each entrance: those who look through it

# Of the suite's own probes, for pictures; a system says what its customers do.
_TITLES = {DIRECT: "writes to the leader", MINORITY: "writes on its machine", CACHE: "copied cache writes"}

# What was done to the system while customers came.
NORMAL, _SINCE = "in normal operation", "while something was broken, changed or repaired"

IN_RELEASE = 3000  # requests, as most catalogues promise: a slower pace takes longer
LONGEST_S = 900.0  # a run ends by itself then, also when the suite has died; the longest watch takes ten minutes
_REACHED_S = 60.0  # seconds until the agent of a machine that was cut off can be reached again
_STOP_S = 30.0  # seconds until attempts under way have ended: the longest deadline is 12 s


@dataclass(slots=True)
class Traffic:
    """Probes under way, and what they write to."""

    run: ProbeRun
    ledger: str
    leading: str  # the probe that verdicts are about
    journal: Journal | None = None  # set when the run has ended
    others: list[ProbeRun] = field(default_factory=list)  # runs on other machines or begun later
    instances: list[str] = field(default_factory=list)  # names of the instances that are sold at in turn
    settled_until: float = float("inf")  # all attempts that began before had ended when `settle` was content
    needed: int = NEEDED  # confirmed attempts before and after a fault without which nothing is said
    beside: Sequence[str] = ()  # probes of the same pace as the leading one: a verdict is about the worst of them
    needed_writes: int = NEEDED  # the same of what they write, where only some of them do
    needed_in_failure: int = 150  # the same of requests from a fault on: 15 seconds at the slowest pace
    needed_in_release: int = IN_RELEASE  # the same of requests while instances are replaced
    needed_in_effect: int = 30  # of those, while the fault is in effect: three seconds at the slowest pace
    titles: Mapping[str, str] = field(default_factory=dict)  # probe -> what it does, for pictures
    must_write: list[str] = field(default_factory=list)  # probes that say nothing unless they tried during the fault
    abandoned: bool = False  # whether the observer was lost before it could be read to the end
    who: str = "customers"
    written: str = "writes"  # what is confirmed to them
    members: Workload | None = None  # who confirms, where that is told by address only
    names: dict[str, str] = field(default_factory=dict)  # by address: of those members that were seen
    groups: Mapping[str, str] = field(default_factory=dict)  # probe -> whose it is, where each group is judged alone
    promised_gap: float | None = None  # seconds for which a sentence has allowed that nobody is served

    # What only customers of a system can do.

    def stored(self, host: str) -> Iterable[StoredRow]:
        """What the database member at this address has of the customers' own writes. Raises QuestionFailed."""
        del host
        return ()

    def listed(self) -> Iterable[StoredRow] | None:
        """The customers' own writes as their system lists them; None when it lists nothing."""
        return None

    def request(self) -> tuple[str, Mapping[str, str]]:
        """Address and headers of a page that costs its workload something. Raises Unknown when there is none."""
        raise Unknown("these customers ask for no page")

    def explain(self, told: Collection[str]) -> Sequence[str]:
        """What it means that customers were told this, where only their system knows it."""
        del told
        return ()

    def noticed(self, attempt: Attempt) -> Attempt:
        """An attempt as its customer has seen it, to whom it does not matter who has answered."""
        return attempt

    def look_through(self, entrances: Mapping[str, str]) -> None:
        """Others look through each of these entrances, name -> address. Raises Unknown when they cannot."""
        raise Unknown(f"these customers cannot choose between entrances: {', '.join(entrances)}")

    def thicken(self, within: float) -> None:
        """More customers come from now on, as the probe DENSE, where the system has such; returns when they do."""

    def thin_out(self) -> None:
        """Those of `thicken` go again."""
        for other in self.others:
            if DENSE in other.journal.rates and not other.journal.ended:
                other.stop(_STOP_S)

    @property
    def writers(self) -> Sequence[str]:
        """Every probe whose confirmed writes are looked for again, that of the customers first."""
        return tuple(dict.fromkeys((self.leading, INSTANCES, DIRECT, MINORITY)))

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

        Raises Unknown when there are too few of them. When they do not come in a row nothing is raised: the verdict
        says that attempts had failed before the fault.
        """
        self.run.wait_confirmed(self.needed, self.leading, within)
        self._await_row(self._steady, within)

    def settle(self, since: float, within: float) -> None:
        """Waits until as many attempts as a verdict needs were confirmed after the last one that was not.

        What begins between this and the end of the observation is in the ledger, but no verdict waits for it.
        Says nothing when they stay out: the verdict over the bounds says it better.
        """
        if self.journal is not None:
            return
        self._await_row(lambda: self._in_a_row(since), within)

    def _await_row(self, look: Callable[[], int], within: float) -> None:
        """Waits until enough are confirmed one after the other; says nothing when they are not."""
        enough: ComplaintMatcher[int] = without_complaints(
            f"{self.needed} confirmed in a row", lambda seen: [] if seen >= self.needed else [f"{seen} so far"]
        )
        with contextlib.suppress(AssertionError):
            eventually(lambda _: look(), enough, within, "Confirmed", retrying=(ObserverError,))

    def _steady(self) -> int:
        """Confirmed in a row before the fault; what failed while the customers warmed up says nothing of the fault."""
        rows = [newest_row(self.run.attempts(name)) for name in (self.leading, *self.beside)]
        confirmed = min(row.confirmed for row in rows)
        if confirmed >= self.needed:
            self.run.journal.steady_since = max(row.since for row in rows)
        return confirmed

    def _in_a_row(self, since: float) -> int:
        """Confirmed after the last failure; none until they have lasted as long as it takes to count as back."""
        rows = [newest_row(self.run.attempts(name), since) for name in (self.leading, *self.beside)]
        confirmed = min(row.confirmed if row.held >= HOLD_S else 0 for row in rows)
        self.settled_until = max(row.horizon for row in rows) if confirmed >= self.needed else float("inf")
        return confirmed

    def stop(self) -> Journal:
        """Ends the customers' probes, waits for what is under way, reads everything. A second call does nothing more.

        Probes on a machine that cannot be reached now go on; `stop_all` waits for them.
        """
        if self.journal is None:
            self.journal = self.run.stop(_STOP_S)
        self._stop_others()
        return self.journal

    def stop_all(self) -> Journal:
        """Ends every probe, also those on a machine that was cut off. Raises Unknown when one stays out of reach."""
        nobody: ComplaintMatcher[int] = without_complaints(
            "no probe running", lambda left: [] if left == 0 else [f"{left} are out of reach"]
        )
        journal = self.stop()
        try:
            eventually(lambda _: self._stop_others(), nobody, _REACHED_S, "A machine with probes stays out of reach")
        except Broken as broken:
            raise Unknown(str(broken)) from broken  # it says nothing of the shop
        return journal

    def attempts(self, *probes: str) -> list[Attempt]:
        """All attempts of these probes on the clock of the main run, of every run, by planned time.

        Of a machine that cannot be reached now, those that were read before.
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
        """Each with the name of the instance that has answered, also of one whose address somebody else has now."""
        if self.members is None:
            return attempts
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


def begin(world: World, traffic: Traffic) -> None:
    """Makes it the scenario's traffic and registers its end; it would otherwise go on until its own deadline."""
    world.traffic = traffic
    world.clean_ups.add("stop the customers", lambda: _stop(traffic))


def _stop(traffic: Traffic) -> None:
    traffic.stop_all()
    for name in (traffic.leading, *traffic.beside):
        for answers in _answers(traffic, name):
            answers.attach()


def _answers(traffic: Traffic, name: str) -> Iterator[Answers]:
    """How quickly customers were served before anything was done to their system, and from then on."""
    journal = traffic.stop()
    attempts = [one for one in journal.attempts(name) if one.start >= journal.steady_since]
    begun = bisect_left(attempts, min(journal.marks.values(), default=inf), key=lambda one: one.planned)
    for when, found in ((NORMAL, attempts[:begun]), (_SINCE, attempts[begun:])):
        if found:
            yield answers_of(traffic.all_titles.get(name, name), when, found)


def answers_of(who: str, when: str, attempts: Sequence[Attempt]) -> Answers:
    """How quickly these were answered, each counted from the moment at which it was to begin."""
    planned = [one.planned for one in attempts] or [0.0]
    lengths = (one.end - one.planned if one.ok else None for one in attempts)
    return Answers.of(who, when, max(planned) - min(planned), lengths)


def new_ledger(system: Installation) -> str:
    """A name under which writes are found again, in this run only."""
    return f"{system.run}-{secrets.token_hex(3)}"  # six digits: two scenarios of a run never share a ledger
