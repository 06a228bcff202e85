"""Checks for a split brain: two members of a store that were the primary at the same time."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from functools import cache
from typing import Protocol, runtime_checkable

from holdfast.base.errors import Broken, Skipped, Unknown
from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.observer.run import ProbeRun
from holdfast.profiles.stores import member_of
from holdfast.scenario.injection.injector import recovery_tracker_of
from holdfast.scenario.judging.judgement import ExplainedVerdict, ReportRow, keeps_the_promise
from holdfast.scenario.traffic import Traffic
from holdfast.scenario.world import World
from holdfast.stores.common import ledger
from holdfast.stores.common.failover import Failover, term_of
from holdfast.stores.common.store import store_of
from holdfast.verdicts.history import History, ObservedAttempts
from holdfast.verdicts.overlap import OneWriter

_WATCH_S = 20.0  # how long to poll for a second primary once the store has recovered: the length of a lease


@dataclass(frozen=True, slots=True)
class SplitBrainSigns:
    """The evidence that two members have held one role since the fault."""

    evidence: Sequence[str]


@runtime_checkable
class DetectsSplitBrain(Protocol):
    """A store whose confirmed writes cannot show a split brain, and which has its own check instead."""

    def split_brain_evidence(self, world: World) -> Sequence[str]:
        """Return every sign that there were two primaries at once since the fault."""


def collect_signs(world: World, role: str) -> SplitBrainSigns:
    """Collect evidence that two members held a role, such as "primary database", at once.

    Raise Unknown if too little was observed.
    """
    nouns_by_role = {f"primary {member_of(noun)}": noun for noun in world.installation.profile.nouns}
    if role not in nouns_by_role:
        raise Unknown(f"the profile names no store with a {role}")
    store = store_of(world.installation, nouns_by_role[role])
    if isinstance(store, DetectsSplitBrain):
        return SplitBrainSigns(store.split_brain_evidence(world))
    return SplitBrainSigns(find_split_brain_evidence(world))


def show_no_split_brain() -> ComplaintMatcher[SplitBrainSigns]:
    """Match if there is no evidence of a split brain."""
    return without_complaints("only one primary at a time", lambda signs: signs.evidence)


def find_split_brain_evidence(world: World) -> list[str]:
    """Return any evidence of a second primary since the fault, from the confirmed writes and from polling."""
    incident = Failover.of(world)
    incident.end_and_await_rejoin()
    judged = judge_one_at_a_time(incident)
    evidence = list(keeps_the_promise("only one member confirms writes at a time").complaints(judged))
    if incident.expects_one_successor:
        evidence += check_single_successor(incident)

    was_overdue = recovery_tracker_of(world).missed_limit_s
    try:
        incident.store.await_return(world)
    except Broken as timeout:
        if evidence:
            return evidence
        if was_overdue:  # another step has already failed for that
            raise Unknown(
                f"the {incident.noun} has not fully recovered, so it cannot be checked for a second primary"
            ) from timeout
        raise

    try:
        incident.store.require_no_second_primary(_WATCH_S)
    except Broken as dispute:
        evidence.append(str(dispute).replace("\n", " "))  # a complaint is one line
    return evidence


def judge_one_at_a_time(incident: Failover) -> ExplainedVerdict:
    """Judge whether two members ever confirmed writes at once, by the member and timeline of each confirmation."""
    checker = next((checker for checker in incident.store.checkers if isinstance(checker, OneWriter)), None)
    if checker is None:
        raise Skipped(f"the {incident.noun} does not promise that only one member confirms writes")
    traffic = incident.traffic
    traffic.stop_all()
    history = History(
        [_attempts_in_suite_time(run, traffic) for run in (traffic.run, *traffic.running_probes.extra_runs)]
    )

    figures: list[ReportRow] = []
    for partition, terms in checker.terms(history).items():
        title = f"term of {partition}" if partition else "term"
        figures.extend((title, str(term)) for term in terms)

    @cache
    def nothing_lost() -> bool:
        verdicts = ledger.read_at_primary(incident).verdicts
        return bool(verdicts) and not any(verdict.lost for verdict in verdicts)

    judged = ExplainedVerdict(checker.judge(history, nothing_lost), incident.data_loss_causes(), figures)
    return judged.attach("Which member confirmed writes when")


def _attempts_in_suite_time(run: ProbeRun, traffic: Traffic) -> ObservedAttempts:
    """Convert a probe run's timestamps to the runner's clock, so that runs on different nodes can be compared."""
    attempts = traffic.with_pod_names(run.attempts())
    return ObservedAttempts([attempt.shifted_by(run.to_suite_time(0.0)) for attempt in attempts], run.clock.uncertainty)


def check_single_successor(incident: Failover) -> list[str]:
    """Report a problem if one fault led to several new primaries. Raise Unknown if no write was confirmed.

    The lost primary may restart in place, or another member may be promoted. After a restart, some managers promote
    the primary again, and others keep its timeline.
    """
    writes = incident.writes_after_takeover() or incident.confirmed_after()
    primaries = dict.fromkeys((write.answered_by, term_of(write)) for write in writes)
    if not primaries:
        raise Unknown("no write was confirmed after the primary was lost")
    if len(primaries) == 1:
        return []
    listed = ", ".join(f"{member} on timeline {timeline}" for member, timeline in primaries)
    return [f"more than one member or timeline confirmed writes after the fault: {listed}"]
