"""Compares the writes that a website has acknowledged with what it shows afterwards."""

from __future__ import annotations

from dataclasses import dataclass, field, replace
from math import inf

from holdfast.base.matchers import ComplaintMatcher, Final, without_complaints
from holdfast.base.seen import TIMELINE
from holdfast.base.waiting import SYSTEM_CLOCK, Broken, Deadline, Unknown, not_counted
from holdfast.checks.workloads import fault_window
from holdfast.journeys.records import SHOWN_S
from holdfast.journeys.repeated import Journeys
from holdfast.observer.agent.runs import SPENT
from holdfast.report.attach import attach_text
from holdfast.report.caveats import attach_caveat
from holdfast.report.writes import attach_writes
from holdfast.scenario.incident import Incident, incident_of
from holdfast.scenario.injection.injector import Injector
from holdfast.scenario.judging import lost_writes
from holdfast.scenario.traffic import Traffic
from holdfast.scenario.world import World
from holdfast.verdicts.attempts import Attempt
from holdfast.verdicts.checkers import EXACTLY_ONCE, judge
from holdfast.verdicts.history import ReadBack
from holdfast.verdicts.ledger import LedgerVerdict, compare, name_of
from holdfast.verdicts.verdict import NEEDED

_PROMISED = "every acknowledged write there once, and nothing else"
_NAMED = 5  # wrong records whose {id} is told
_LAGGING_S = 30.0  # without progress, where the newest write is among the missing: an index or a queue may lag
_LONGEST_S = 300.0  # of looking again while fewer are missing each time


@dataclass(frozen=True, slots=True)
class _Change:
    """A release, a hung pod or maintenance under traffic: a fault that is no incident."""

    world: World
    traffic: Traffic

    @property
    def fault(self) -> float:
        return min(self.traffic.run.marks.values(), default=inf)

    @property
    def felt_until(self) -> float:
        """Where its end was marked; otherwise everything later counts as during it."""
        return self.traffic.run.marks.get("over", inf)

    def stop_all(self) -> None:
        if self.traffic.journal is None:
            self.traffic.settle(fault_window.await_end(self.world), self.world.suite.limits.settle, lambda: True)
        self.traffic.stop_all()


@dataclass(slots=True)
class _Looks:
    """Reads the ledger again and again: what is missing is lost only once no more of it appears."""

    incident: Incident | _Change
    within: float  # seconds without progress
    seen: list[LedgerVerdict] = field(default_factory=list)  # the last look
    waited: float = 0.0  # seconds from the end of the first look to the start of the last
    stalled: bool = False
    appeared: bool = False  # whether a look has found what an earlier one missed
    _first: float = inf
    _fewest: float = inf
    _progress: float = inf

    def look(self, _: Deadline) -> LedgerVerdict:
        begun = SYSTEM_CLOCK.now()
        self.seen[:] = [seen := read(self.incident, proved=False)]
        self._first, awaited = min(self._first, SYSTEM_CLOCK.now()), {*seen.lost, *seen.altered}
        if len(awaited) < self._fewest:
            self.appeared = self._fewest < inf
            self._fewest, self._progress = len(awaited), SYSTEM_CLOCK.now()
        confirmed = (one for one in self.incident.traffic.to_be_listed() if one.ok)
        newest = max(confirmed, key=lambda one: one.end, default=None)
        lags = newest is not None and name_of(newest.probe, newest.seq) in awaited
        self.waited = max(0.0, begun - self._first)
        self.stalled = begun - self._progress >= max(self.within, _LAGGING_S if lags else 0.0)
        return seen


def read(incident: Incident | _Change, *, proved: bool = True) -> LedgerVerdict:
    """Compares acknowledged writes with what the website shows.

    Raises Unknown when there was no write traffic, or when a loss is to be `proved` and the reading action cannot.
    """
    seen = _compare(incident)
    return _proved(incident.traffic, seen) if proved else seen


def _proved(traffic: Traffic, seen: LedgerVerdict) -> LedgerVerdict:
    """Without the losses that cannot be proved, if something else is wrong for certain."""
    try:
        if isinstance(traffic, Journeys):
            traffic.demand_proof(seen.lost)
    except Unknown:
        if (seen := replace(seen, lost=[])).clean:
            raise
    return seen


def _compare(incident: Incident | _Change) -> LedgerVerdict:
    traffic = incident.traffic
    with not_counted():  # the time for the last writes to show begins when the traffic has ended
        incident.stop_all()
    rows = traffic.listed()
    if rows is None:
        raise Unknown("there was no write traffic, so there is nothing to look for: an action needs `confirmed_by`")
    return compare(traffic.to_be_listed(), rows, "the website", incident.fault)


def is_all_there(needed: int = NEEDED) -> ComplaintMatcher[LedgerVerdict]:
    """Matches when everything is there once. Raises Unknown when too little was confirmed to say anything."""

    def complaints(read_back: LedgerVerdict) -> list[str]:
        _, verdict = judge(ReadBack([read_back]), EXACTLY_ONCE, needed, needed)[0]
        if verdict.kept:
            return []
        if verdict.kind != "broken":
            raise Unknown(str(verdict))
        missing = [f"acknowledged writes are missing: {len(read_back.lost)}"] if read_back.lost else []
        return missing if len(read_back.defects) == len(missing) else [*missing, read_back.complaint]

    return without_complaints(_PROMISED, complaints)


def demand_all_there(world: World) -> None:
    """Raises Broken unless the website eventually shows every acknowledged write exactly once."""
    made = world.things.find(Injector)
    changed = made and made.struck and not world.find_incident(Incident)
    incident = _Change(world, world.traffic) if changed else incident_of(world)
    traffic, within = incident.traffic, SHOWN_S
    if isinstance(traffic, Journeys):
        within = traffic.shown_s
        _attach_blind_spots(traffic)
    looks, all_there = _Looks(incident, within), is_all_there(traffic.needed_writes)

    def complaints(seen: LedgerVerdict) -> list[str]:
        found = all_there.complaints(_proved(traffic, seen) if looks.stalled else seen)
        return [Final(one) if looks.stalled else one for one in found]

    matcher: ComplaintMatcher[LedgerVerdict] = without_complaints(_PROMISED, complaints)
    reason = "Something that was confirmed to a customer is missing, or there twice"
    try:
        seen = world.eventually(looks.look, matcher, within + _LONGEST_S, reason, must_take_it=True)
    except Broken as broken:
        appearing = looks.appeared and not looks.stalled
        seen = looks.seen[0] if appearing else _proved(traffic, looks.seen[0])
        if appearing and not (seen.duplicates or seen.phantom):
            raise Unknown(
                f"Confirmed writes were still appearing after {looks.waited:.0f} s, so none is known to be lost: "
                f"{seen.in_words}.\nRemedy:    Raise `wait_s` of the reading action, or lower most_per_second."
            ) from broken
        raise _broken(incident, seen, broken, looks.waited) from broken
    if traffic.journal and traffic.journal.end_reason == SPENT:  # the fault may have outlasted the writes
        raise Unknown(f"the customers were interrupted: {SPENT}")
    if looks.waited > within:
        attach_caveat(f"Nothing was lost, but the last confirmed writes were shown only after {looks.waited:.0f} s.")
    attach_writes([seen])
    attach_text("What was read back", str(seen))


def _attach_blind_spots(traffic: Journeys) -> None:
    for one in (one for one in traffic.records.values() if not one.shows_doubles):
        also = ", nor a loss whose key was given to somebody else's record" if one.key_of(one.trial) else ""
        attach_caveat(
            f'A second copy of what "{one.write.sentence}" writes would not have been found{also}: '
            "read it back by its {id}."
        )


def _broken(incident: Incident | _Change, seen: LedgerVerdict, broken: Broken, waited: float) -> Broken:
    traffic = incident.traffic
    attach_writes([seen])
    lost_writes.attach_wrong([seen])
    headline = f"{seen.confirmed} things were confirmed to customers, and {seen.in_words}."
    lines = [headline, *(line for line in str(broken).splitlines()[1:] if not line.startswith(TIMELINE))]
    if isinstance(traffic, Journeys):
        traffic.gone |= {*seen.lost}
        wrong = [name for names in seen.defects.values() for name in names]
        lines.insert(2, f"Look at:   the records with the {{id}} {traffic.ids_of(wrong[:_NAMED])}")
        if seen.lost or seen.altered:
            lines.append(f"Waited:    {waited:.0f} s; if writes are shown later, raise `wait_s` of the reading action")
    if placed := _place_lost(incident, seen):
        lines[0] += f" {placed[0].capitalize()}."
        lines[1] += f"; {placed[1]}"
    return Broken("\n".join(lines), broken.timeline)


def _place_lost(incident: Incident | _Change, seen: LedgerVerdict) -> list[str]:
    """When the lost writes were confirmed, and what one of them was answered; they count as failed from here."""
    traffic, names = incident.traffic, set(seen.lost)
    lost = [one for one in traffic.to_be_listed() if name_of(one.probe, one.seq) in names]
    if not lost:
        return []
    # The ledger calls the second write of a journey "<probe>-2".
    probes = {name for run in traffic.runs for name in run.journal.rates}
    lost_writes.note(traffic, [one if one.probe in probes else replace(one, probe=_probe(one)) for one in lost])
    shown = lost[len(lost) // 2]
    answer = _answer_to(traffic, shown) if isinstance(traffic, Journeys) else ""
    when = lost_writes.placed(lost, incident.fault, incident.felt_until)
    return [when, lost_writes.answered("for example, one", shown, answer)]


def _probe(write: Attempt) -> str:
    return write.probe.rpartition("-")[0]


def _answer_to(traffic: Journeys, write: Attempt) -> str:
    writes = (pair for number in traffic.records for pair in traffic.writes(number))
    return next((str(told.get("answer", "")) for one, told in writes if one == write), "")
