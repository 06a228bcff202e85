"""Checks for split brain: whether two members of a store confirmed writes at the same time.

Each confirmation names the member that gave it, and often a timeline, which rises with every takeover. That groups the
confirmations into terms. It is split brain if an earlier term still confirmed after a later one had begun to.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from itertools import combinations
from typing import NamedTuple

from holdfast.verdicts.checkers import WHOLE_STORE
from holdfast.verdicts.downtime import STABLE_RECOVERY_S
from holdfast.verdicts.history import Checker, History, ObservedAttempts, PlaceVerdict, ReadBack
from holdfast.verdicts.verdict import Verdict


@dataclass(frozen=True, slots=True)
class PrimaryTerm:
    """One member's time as primary on one timeline, as its confirmations show. Times are on the runner's clock."""

    member: str
    timeline: int
    first_done: float  # the latest possible moment of its first confirmation
    last_begun: float  # the earliest possible moment of its last confirmation
    first_begun: float
    last_done: float
    confirmed: int
    has_reported_timeline: bool = True  # if false, `timeline` only numbers the terms

    def __str__(self) -> str:
        timeline = f" on timeline {self.timeline}" if self.has_reported_timeline else ""
        return f"{self.member}{timeline} ({self.confirmed} writes confirmed)"


@dataclass(frozen=True, slots=True)
class Overlap:
    """Two primaries that confirmed writes at the same time: certainly for `lower` seconds, possibly for `upper`."""

    former: PrimaryTerm
    later: PrimaryTerm
    lower: float
    upper: float

    def __str__(self) -> str:
        return f"{self.former} and {self.later} overlap by {max(0.0, self.lower):.3f} to {self.upper:.3f} s"


@dataclass(frozen=True, slots=True)
class OneWriter(Checker):
    """Only one member confirms writes at a time. With `per_key`, each partition may have a different one."""

    per_key: bool = False

    def check(self, read: ReadBack) -> Sequence[PlaceVerdict]:
        """Return one verdict for the whole store: broken if two members confirmed writes at the same time."""
        nothing_lost = bool(read.verdicts) and not any(tally.lost for tally in read.verdicts)
        return [(WHOLE_STORE, self.judge(read.history, lambda: nothing_lost))]

    def terms(self, history: History) -> dict[str, list[PrimaryTerm]]:
        """Return the periods in which each member was the primary, keyed by partition name.

        If the store has one primary for all its data, the only key is "".
        """
        if not self.per_key:
            return {"": find_primary_terms(history.observed)}
        partitions = sorted({attempt.key for attempt in history.attempts if attempt.ok and attempt.answered_by})
        terms_by_partition = {}
        for partition in partitions or [""]:
            terms_by_partition[partition] = find_primary_terms(
                _only_partition(observer, partition) for observer in history.observed
            )
        return terms_by_partition

    def judge(self, history: History, nothing_lost: Callable[[], bool]) -> Verdict:
        """Check every partition for split brain, and return the worst verdict.

        If the timestamps are too imprecise to tell, `nothing_lost` is called. It must return whether the current
        primary has every confirmed write, which rules out split brain.
        """
        verdicts = []
        for partition, partition_terms in self.terms(history).items():
            verdict = judge_overlap(partition_terms, nothing_lost)
            if partition:
                verdict = replace(verdict, reason=f"{partition}: {verdict.reason}")
            verdicts.append(verdict)
        return min(verdicts, key=lambda verdict: verdict.rank)


def _only_partition(observer: ObservedAttempts, partition: str) -> ObservedAttempts:
    """Return only the attempts that went to this partition."""
    return ObservedAttempts(
        [attempt for attempt in observer.attempts if attempt.key == partition], observer.uncertainty
    )


def judge_overlap(primary_terms: Sequence[PrimaryTerm], nothing_lost: Callable[[], bool] = lambda: False) -> Verdict:
    """Return "kept" if no two members can have been primary at once, and "broken" if two certainly were.

    If the clocks are too uncertain to decide, the data does, and only then is `nothing_lost` called. A member that
    starts a timeline replicates nothing from others afterwards. So if the current primary has every confirmed write,
    the former primary's writes all came before the new one's first.
    """
    if not primary_terms:
        return Verdict(
            "inconclusive",
            "split brain cannot be checked, because no response identifies the member that confirmed the write",
        )
    possible_overlaps = find_overlaps(primary_terms)
    for overlap in possible_overlaps:
        if overlap.lower > 0:
            return Verdict("broken", f"two members confirmed writes at the same time: {overlap}")
    succession = "only one member confirmed writes at a time: " + ", then ".join(str(term) for term in primary_terms)
    if not possible_overlaps:
        return Verdict("kept", succession)
    overlap = possible_overlaps[0]
    if nothing_lost():
        return Verdict(
            "kept",
            f"{succession}; the timestamps allow an overlap of {overlap.upper:.3f} s, but the stored data rules it out",
        )
    return Verdict("inconclusive", f"the timestamps are not precise enough to rule out two primaries: {overlap}")


def find_overlaps(primary_terms: Sequence[PrimaryTerm]) -> list[Overlap]:
    """Return each pair of primaries where the earlier may still have confirmed writes after the later took over."""
    result = []
    for former, later in combinations(primary_terms, 2):
        if former.timeline == later.timeline:
            # A member that takes over starts a new timeline. So two members on one timeline overlap whatever the
            # clocks say, and the lower bound must be above zero.
            span = max(former.last_done, later.last_done) - min(former.first_begun, later.first_begun)
            result.append(Overlap(former, later, lower=max(span, 1e-9), upper=span))
            continue
        lower = former.last_begun - later.first_done
        upper = former.last_done - later.first_begun
        if upper > 0:
            result.append(Overlap(former, later, lower, upper))
    return result


class _Confirmation(NamedTuple):
    """When a write was confirmed: between its attempt's start and end, widened by the clock's uncertainty."""

    earliest: float
    latest: float


def find_primary_terms(observers: Iterable[ObservedAttempts]) -> list[PrimaryTerm]:
    """Return the periods in which each member was the primary, oldest first, from who confirmed which write."""
    by_timeline_and_member: dict[tuple[int, str], list[_Confirmation]] = {}
    by_member: dict[str, list[_Confirmation]] = {}
    for observer in observers:
        for attempt in observer.attempts:
            if not attempt.ok:
                continue
            confirmation = _Confirmation(attempt.start - observer.uncertainty, attempt.end + observer.uncertainty)
            if attempt.timeline:
                timeline = int(attempt.timeline, 16)
                by_timeline_and_member.setdefault((timeline, attempt.answered_by), []).append(confirmation)
            elif attempt.answered_by:
                by_member.setdefault(attempt.answered_by, []).append(confirmation)

    if not by_timeline_and_member:
        return _terms_by_time(by_member)
    result = []
    for (timeline, member), confirmations in sorted(by_timeline_and_member.items()):
        result.append(_make_term(member, timeline, confirmations))
    return result


def _terms_by_time(by_member: Mapping[str, Sequence[_Confirmation]]) -> list[PrimaryTerm]:
    """Infer each member's periods as primary from the times of its confirmed writes.

    A long pause starts a new period, because the member may have lost and regained the role.
    """
    unnumbered: list[PrimaryTerm] = []
    for member, confirmations in by_member.items():
        groups: list[list[_Confirmation]] = []
        for confirmation in sorted(confirmations):
            if not groups or confirmation.earliest - groups[-1][-1].latest >= STABLE_RECOVERY_S:
                groups.append([])
            groups[-1].append(confirmation)
        unnumbered.extend(_make_term(member, 0, group) for group in groups)
    unnumbered.sort(key=lambda term: term.first_done)
    return [replace(term, timeline=number, has_reported_timeline=False) for number, term in enumerate(unnumbered)]


def _make_term(member: str, timeline: int, confirmations: Sequence[_Confirmation]) -> PrimaryTerm:
    """Summarise the writes that one member confirmed during one period as primary."""
    starts = [confirmation.earliest for confirmation in confirmations]
    ends = [confirmation.latest for confirmation in confirmations]
    return PrimaryTerm(
        member,
        timeline,
        first_done=min(ends),
        last_begun=max(starts),
        first_begun=min(starts),
        last_done=max(ends),
        confirmed=len(confirmations),
    )
