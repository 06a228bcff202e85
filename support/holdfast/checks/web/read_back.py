"""Compares the writes that a website has acknowledged with what it shows afterwards."""

from __future__ import annotations

from dataclasses import dataclass, field, replace
from math import inf

from holdfast.base.errors import Broken, Unknown, explanation_of
from holdfast.base.explanation import Complaint, Detail, Explanation, look_at
from holdfast.base.matchers import ComplaintMatcher, Final, without_complaints
from holdfast.base.waiting import SYSTEM_CLOCK, Deadline, excluded_from_timeouts
from holdfast.checks.outage_causes import diagnose_lost_writes
from holdfast.checks.workloads import fault_window
from holdfast.facts.attach import attach_text
from holdfast.facts.caveats import attach_caveat
from holdfast.facts.writes import attach_writes
from holdfast.journeys.client.traffic import ClientTraffic
from holdfast.journeys.records import VISIBILITY_TIMEOUT_S
from holdfast.journeys.repeated import JourneyTraffic
from holdfast.observer.agent.runs import JOURNEY_LIMIT_MESSAGE
from holdfast.scenario.incident import Incident, incident_of
from holdfast.scenario.injection.injector import find_injector
from holdfast.scenario.judging import lost_writes
from holdfast.scenario.traffic import Traffic
from holdfast.scenario.world import World
from holdfast.verdicts.attempts import Attempt
from holdfast.verdicts.checkers import EXACTLY_ONCE, run_checkers
from holdfast.verdicts.evidence import MIN_BASELINE
from holdfast.verdicts.history import ReadBack
from holdfast.verdicts.ledger import LedgerVerdict, compare_writes, format_write_id
from holdfast.verdicts.unobserved import require_observed
from holdfast.verdicts.verdict import MIN_SUCCESSES

_PROMISED = "every acknowledged write there once, and nothing else"
_MAX_IDS_SHOWN = 5
_LAGGING_S = 30.0  # the wait for progress if the newest write is missing, since an index or a queue may lag
_MAX_POLLING_S = 300.0  # the longest wait while writes keep appearing


@dataclass(frozen=True, slots=True)
class _FaultWithoutIncident:
    """Stands in for an `Incident` after a fault that creates none, such as a release, a hung pod or an eviction."""

    world: World
    traffic: Traffic

    @property
    def fault_started_at(self) -> float:
        """The time at which the fault began, on the observer's clock."""
        return min(self.traffic.run.marks.values(), default=inf)

    @property
    def impact_ended_at(self) -> float:
        """The time at which the fault's effect ended, or infinity if that was not recorded."""
        return self.traffic.run.marks.get("over", inf)

    def stop_all(self) -> None:
        """Wait until the fault is over and requests succeed again, and then stop the traffic."""
        if not self.traffic.running_probes.stopped:
            self.traffic.settle(fault_window.await_end(self.world), self.world.suite.limits.settle, lambda: True)
        self.traffic.stop_all()


@dataclass(slots=True)
class _Reader:
    """Reads the ledger again and again. A missing write counts as lost only when no more writes appear."""

    incident: Incident | _FaultWithoutIncident
    stall_after_s: float
    latest: LedgerVerdict = field(init=False)
    waited: float = 0.0  # seconds from the end of the first read to the start of the last
    stalled: bool = False
    appeared: bool = False  # whether a read has found what an earlier one missed
    _first_read_at: float = inf
    _fewest_awaited: float = inf
    _progress_at: float = inf

    def poll(self, _: Deadline) -> LedgerVerdict:
        """Read the writes back once, and record whether missing writes are still appearing."""
        started_at = SYSTEM_CLOCK.now()
        self.latest = read(self.incident, proved=False)
        self._first_read_at = min(self._first_read_at, SYSTEM_CLOCK.now())
        awaited = {*self.latest.lost, *self.latest.altered}
        if len(awaited) < self._fewest_awaited:
            self.appeared = self._fewest_awaited < inf
            self._fewest_awaited = len(awaited)
            self._progress_at = SYSTEM_CLOCK.now()
        confirmed = [write for write in self.incident.traffic.writes_to_compare() if write.ok]
        newest = max(confirmed, key=lambda write: write.end, default=None)
        stall_after_s = self.stall_after_s
        if newest is not None and format_write_id(newest.probe, newest.seq) in awaited:
            stall_after_s = max(stall_after_s, _LAGGING_S)
        self.waited = max(0.0, started_at - self._first_read_at)
        self.stalled = started_at - self._progress_at >= stall_after_s
        return self.latest


def read(incident: Incident | _FaultWithoutIncident, *, proved: bool = True) -> LedgerVerdict:
    """Compare the acknowledged writes with what the website shows.

    Raise Unknown if there was no write traffic. With `proved`, also raise it if the only problem is a loss that the
    reading action cannot prove, for example because its list is paginated.
    """
    ledger = _compare(incident)
    return _drop_unproven_losses(incident.traffic, ledger) if proved else ledger


def _drop_unproven_losses(traffic: Traffic, ledger: LedgerVerdict) -> LedgerVerdict:
    """Return the result without any lost writes that cannot be proved. Raise Unknown if they were the only problem."""
    try:
        if isinstance(traffic, JourneyTraffic):
            _rule_out_failing_journey(traffic, ledger)
            traffic.rule_out_pagination(ledger.lost)
    except Unknown:
        if (ledger := replace(ledger, lost=[])).clean:
            raise
    return ledger


def _rule_out_failing_journey(traffic: JourneyTraffic, ledger: LedgerVerdict) -> None:
    """Raise Unknown if the missing writes may be intact, and only hidden by a website that a change has broken."""
    if ledger.lost and traffic.still_fails_after_change():
        headline = (
            f"{len(ledger.lost)} of {ledger.confirmed} confirmed writes could not be read back, "
            "because the journey is still failing."
        )
        ids = traffic.ids_of(ledger.lost[:_MAX_IDS_SHOWN])
        remedy = f"Fix the change or roll it back. Then check that the records exist, such as {ids}."
        raise Unknown(Explanation(headline, remedies=[remedy]))


def _compare(incident: Incident | _FaultWithoutIncident) -> LedgerVerdict:
    """Stop the traffic, read the records from the website, and compare them with the writes that were sent."""
    traffic = incident.traffic
    with excluded_from_timeouts():  # the time for the last writes to show begins when the traffic has ended
        incident.stop_all()
    rows = traffic.listed()
    if rows is None:
        raise Unknown("there was no write traffic, so there is nothing to look for: an action needs `confirmed_by`")
    place = traffic.specification.target if isinstance(traffic, ClientTraffic) else "the website"
    return compare_writes(traffic.writes_to_compare(), rows, place, incident.fault_started_at)


def has_every_write_once(needed: int = MIN_SUCCESSES) -> ComplaintMatcher[LedgerVerdict]:
    """Match if every acknowledged write exists exactly once. Passing takes `needed` of them after the fault."""

    def complaints(read_back: LedgerVerdict) -> list[str]:
        _, verdict = run_checkers(ReadBack([read_back]), EXACTLY_ONCE, min(needed, MIN_BASELINE), needed)[0]
        if verdict.kept:
            return []
        if verdict.kind != "broken":
            raise Unknown(str(verdict))
        missing = [f"acknowledged writes are missing: {len(read_back.lost)}"] if read_back.lost else []
        return missing if len(read_back.defects) == len(missing) else [*missing, read_back.failure_summary]

    return without_complaints(_PROMISED, complaints)


def assert_every_write_once(world: World) -> None:
    """Raise Broken unless the website eventually shows every acknowledged write exactly once."""
    incident = _incident_or_change(world)
    traffic = incident.traffic
    within = VISIBILITY_TIMEOUT_S
    if isinstance(traffic, JourneyTraffic):
        within = traffic.visibility_timeout_s
        _warn_of_undetectable_duplicates(traffic)
    reader = _Reader(incident, within)
    all_there = has_every_write_once(traffic.specification.min_writes)

    def complaints(ledger: LedgerVerdict) -> list[Complaint]:
        if reader.stalled:
            return [Final(complaint) for complaint in all_there.complaints(_drop_unproven_losses(traffic, ledger))]
        return list(all_there.check(ledger))

    matcher: ComplaintMatcher[LedgerVerdict] = without_complaints(_PROMISED, complaints)
    reason = "Something that was confirmed to a customer is missing, or there twice"
    try:
        ledger = world.eventually(reader.poll, matcher, within + _MAX_POLLING_S, reason, must_take_it=True)
    except Broken as broken:
        still_appearing = reader.appeared and not reader.stalled
        ledger = reader.latest if still_appearing else _drop_unproven_losses(traffic, reader.latest)
        if still_appearing and not (ledger.duplicates or ledger.phantom):
            headline = (
                f"Confirmed writes were still appearing after {reader.waited:.0f} s, so none is known to be lost: "
                f"{ledger.defect_summary}."
            )
            remedy = "Raise `wait_s` of the reading action, or lower most_per_second."
            raise Unknown(Explanation(headline, remedies=[remedy])) from broken
        raise _report_wrong_writes(world, incident, ledger, broken, reader.waited) from broken
    journal = traffic.running_probes.final_journal
    if journal and journal.end_reason == JOURNEY_LIMIT_MESSAGE:  # the fault may have outlasted the writes
        raise Unknown(f"the test traffic was interrupted: {JOURNEY_LIMIT_MESSAGE}")
    if reader.waited > within:
        attach_caveat(f"Nothing was lost, but the last confirmed writes were shown only after {reader.waited:.0f} s.")
    attach_writes([ledger])
    attach_text("What was read back", str(ledger))
    if journal:
        require_observed(journal.unobserved)


def _incident_or_change(world: World) -> Incident | _FaultWithoutIncident:
    """Return the scenario's incident, or a stand-in if its fault has created none."""
    injector = find_injector(world)
    if injector and injector.has_injected and not world.find_incident(Incident):
        return _FaultWithoutIncident(world, world.traffic)
    return incident_of(world)


def _warn_of_undetectable_duplicates(traffic: JourneyTraffic) -> None:
    """Add a note to the report for each write whose reading action could not reveal a duplicate."""
    for record in traffic.records.values():
        if record.detects_duplicates:
            continue
        also = ", or lost and its key given to another record" if record.key_of(record.reference_session) else ""
        attach_caveat(
            f'holdfast could not check whether what "{record.write.phrase}" writes was stored twice{also}. '
            "To check that, let the action in the profile read a list, and search it for the text {id}."
        )


def _report_wrong_writes(
    world: World, incident: Incident | _FaultWithoutIncident, ledger: LedgerVerdict, broken: Broken, waited: float
) -> Broken:
    """Attach the wrong writes, mark the lost ones in the traffic, and return the error that explains them."""
    traffic = incident.traffic
    attach_writes([ledger])
    lost_writes.attach_wrong_writes([ledger])
    headline = f"{ledger.confirmed} things were confirmed to customers, and {ledger.defect_summary}."
    explanation = replace(explanation_of(broken), headline=headline, timeline=())
    if isinstance(traffic, JourneyTraffic):
        traffic.gone.update(ledger.lost)
        explanation = _with_record_ids(explanation, traffic, ledger)
        if ledger.lost or ledger.altered:
            hint = Detail("Waited", f"{waited:.0f} s; if writes are shown later, raise `wait_s` of the reading action")
            explanation = replace(explanation, details=[*explanation.details, hint])
    elif isinstance(traffic, ClientTraffic):
        explanation = _with_record_ids(explanation, traffic, ledger)

    lost_names = set(ledger.lost)
    lost = [write for write in traffic.writes_to_compare() if format_write_id(write.probe, write.seq) in lost_names]
    if lost:
        _mark_as_lost(traffic, lost)
        event = "the change" if isinstance(traffic, JourneyTraffic) and traffic.has_seen_team_change else "the fault"
        when = lost_writes.describe_timing(lost, incident.fault_started_at, incident.impact_ended_at, event)
        example = lost[len(lost) // 2]
        response = lost_writes.describe_response("for example, one", example, _response_to(traffic, example))
        explanation = replace(
            explanation,
            headline=f"{headline} {when.capitalize()}.",
            causes=[*explanation.causes, *diagnose_lost_writes(world, traffic, lost)],
            observations=[*explanation.observations, response],
        )
    return Broken(explanation, broken.timeline)


def _with_record_ids(
    explanation: Explanation, traffic: JourneyTraffic | ClientTraffic, ledger: LedgerVerdict
) -> Explanation:
    """Add the advice to look at the first few wrong records."""
    wrong_names: list[str] = []
    for names in ledger.defects.values():
        wrong_names.extend(names)
    return replace(
        explanation, advice=look_at(f"the records with the {{id}} {traffic.ids_of(wrong_names[:_MAX_IDS_SHOWN])}")
    )


def _mark_as_lost(traffic: Traffic, lost: list[Attempt]) -> None:
    """Mark the attempts that sent these lost writes, for the timeline."""
    probe_names: set[str] = set()
    for run in traffic.runs:
        probe_names.update(run.journal.rates)
    attempts = []
    for write in lost:
        # The ledger calls the second write of a journey "<probe>-2".
        probe = write.probe if write.probe in probe_names else write.probe.rpartition("-")[0]
        attempts.append(replace(write, probe=probe))
    lost_writes.record_lost(traffic, attempts)


def _response_to(traffic: Traffic, write: Attempt) -> str:
    """Return an excerpt of the response that confirmed a write. Only journeys keep one."""
    if isinstance(traffic, JourneyTraffic):
        for number in traffic.records:
            for attempt, noted in traffic.writes(number):
                if attempt == write:
                    return str(noted.get("answer", ""))
    return ""
