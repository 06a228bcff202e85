"""Properties of downtime bounds, ledger and verdicts, against services whose truth is known."""

from __future__ import annotations

import random
from collections import Counter
from dataclasses import dataclass, field
from math import inf

from hypothesis import given, settings
from hypothesis import strategies as st

from holdfast.report.verdict import RED, ScenarioResult, judge
from holdfast.verdicts import verdict as verdicts
from holdfast.verdicts.attempts import Attempt, AttemptOutcome, Lateness
from holdfast.verdicts.downtime import Moment, downtime, longest_gap, recovery_time_since
from holdfast.verdicts.gaps import find_success_gaps, longest_success_gap
from holdfast.verdicts.ledger import StoredRow, compare_writes
from support.tests.verdicts.ledgers import verdict_of

seeded = settings(derandomize=True, database=None, deadline=None, max_examples=120)
FAULT, ROUNDING = 3.0, 1e-9
GOOD = verdicts.MeasurementEvidence(1000, 1000, Lateness(), 0.1)


@dataclass(frozen=True)
class Service:
    """Away once, from `down` until `up`, and asked at a steady pace."""

    down: float
    up: float
    slot: float
    slowest: float
    attempts: list[Attempt] = field(repr=False)

    @property
    def away(self) -> float:
        """The truth."""
        return self.up - self.down


@st.composite
def services(draw: st.DrawFn) -> Service:
    """Each attempt meets the service at some moment between its start and its end."""
    down = FAULT + draw(st.floats(0, 3))
    up, slot = down + draw(st.floats(0, 12)), draw(st.sampled_from([0.1, 0.25, 1.0]))
    slowest, chance = draw(st.sampled_from([0.001, 0.05, 0.5, 2.0])), random.Random(draw(st.integers(0, 999)))
    attempts = []
    for seq in range(int((up + 12) / slot)):
        start = seq * slot
        end = start + chance.uniform(0, slowest)
        failed: AttemptOutcome = chance.choice(["fail", "info"])
        served: AttemptOutcome = chance.choice(["ok", "uncopied"])
        outcome: AttemptOutcome = failed if down <= chance.uniform(start, end) < up else served
        attempts.append(Attempt("p", seq, start, start, end, outcome))
    return Service(down, up, slot, slowest, attempts)


@seeded
@given(services())
def test_the_true_downtime_lies_between_bounds_as_close_as_the_pace_allows(service: Service) -> None:
    seen = downtime(service.attempts, FAULT)
    assert seen.recovered
    assert seen.lower - ROUNDING <= service.away <= seen.upper + ROUNDING
    assert seen.upper - seen.lower <= 4 * (service.slot + service.slowest) + ROUNDING


@seeded
@given(services(), st.floats(0, 15))
def test_no_verdict_contradicts_the_truth_however_early_the_observation_ends(service: Service, after: float) -> None:
    for limit in (service.away - 0.01, service.away + 0.01):
        seen = downtime(service.attempts, FAULT, until=service.down + service.slowest + service.slot + after)
        kind = verdicts.judge(seen, limit, GOOD).kind
        assert kind != ("kept" if service.away > limit else "broken")


@seeded
@given(services(), st.randoms(use_true_random=False), st.sampled_from([-64.0, 1024.0]))
def test_neither_the_order_of_attempts_nor_the_clock_changes_the_bounds(
    service: Service, chance: random.Random, shift: float
) -> None:
    moved = [attempt.shifted_by(shift) for attempt in service.attempts]
    random.Random(chance.random()).shuffle(moved)
    seen, other = downtime(service.attempts, FAULT), downtime(moved, FAULT + shift)
    assert abs(seen.lower - other.lower) + abs(seen.upper - other.upper) < 1e-6


@seeded
@given(services(), st.floats(0, 1), st.floats(0, 1))
def test_the_time_from_a_later_moment_lies_between_its_bounds(service: Service, part: float, blur: float) -> None:
    moment = service.down + part * service.away
    seen = recovery_time_since(service.attempts, Moment(max(FAULT, moment - blur), moment + blur), FAULT)
    assert seen.lower - ROUNDING <= service.up - moment
    if any(
        outage.last_failed >= service.down for outage in seen.outages
    ):  # only a failure that began in it bounds its end
        assert service.up - moment <= seen.upper + ROUNDING


def test_requests_that_hang_and_then_succeed_count_from_a_later_moment() -> None:
    starts = [seq / 10 for seq in range(250)]
    attempts = [Attempt("p", seq, at, at, 14.0 if 3 <= at < 14 else at + 0.01, "ok") for seq, at in enumerate(starts)]
    assert 9.0 <= recovery_time_since(attempts, Moment(5.0, 5.1), FAULT).upper <= 9.2


@seeded
@given(services())
def test_the_longest_gap_equals_the_downtime_within_request_interval_and_latency(service: Service) -> None:
    gap = longest_gap(service.attempts, FAULT, service.up + 5).seconds
    assert service.away - service.slowest - ROUNDING <= gap <= service.away + 2 * (service.slot + service.slowest)


@seeded
@given(services())
def test_the_reported_bounds_contain_the_true_outage(service: Service) -> None:
    seen = longest_success_gap(find_success_gaps(service.attempts, FAULT))
    assert seen.lower - ROUNDING <= service.away + service.slowest  # a customer also waits for the answer itself
    assert service.away <= seen.upper + ROUNDING < inf


@dataclass(frozen=True)
class Write:
    """What a client was told of a write, and what became of it."""

    outcome: AttemptOutcome | None  # None: nobody asked for it
    copies: int
    spoilt: str  # what differs in the store


writes = st.dictionaries(
    st.tuples(st.sampled_from("ab"), st.integers(0, 20)),
    st.builds(
        Write,
        st.sampled_from(["ok", "ok", "ok", "fail", "info", "uncopied", "open", None]),
        st.sampled_from([1, 1, 1, 0, 2]),
        st.sampled_from(["", "", "", "checksum", "fact"]),
    ),
    max_size=12,
)


@seeded
@given(writes, st.integers(0, 20), st.randoms(use_true_random=False))
def test_the_ledger_names_exactly_the_writes_that_are_wrong(
    truth: dict[tuple[str, int], Write], fault: int, chance: random.Random
) -> None:
    attempts = [
        Attempt(client, seq, seq, seq, seq + 0.5, write.outcome, checksum=f"{client}{seq}", facts={"total": "5"})
        for (client, seq), write in truth.items()
        if write.outcome
    ]
    rows = [
        StoredRow(client, seq, f"{client}{seq}" + "x" * (write.spoilt == "checksum"), {"total": total})
        for (client, seq), write in truth.items()
        for total in ["6" if write.spoilt == "fact" else "5"] * write.copies
    ]
    chance.shuffle(rows)
    seen, names = (
        compare_writes(attempts, rows, "here", fault),
        {key: f"{key[0]}-{key[1]:06d}" for key in sorted(truth)},
    )
    told = [(name, truth[key]) for key, name in names.items()]
    stored = [(name, write) for name, write in told if write.copies]
    acknowledged = ("ok", "uncopied")
    assert seen.lost == [name for name, write in told if write.outcome in acknowledged and not write.copies]
    assert seen.phantom == [name for name, write in stored if write.outcome in ("fail", None)]
    assert seen.duplicates == [name for name, write in stored if write.copies > 1]
    assert seen.altered == [
        name
        for name, write in stored
        if write.outcome and (write.spoilt == "checksum" or (write.spoilt and write.outcome in acknowledged))
    ]
    counts = Counter("ok" if write.outcome in acknowledged else write.outcome for write in attempts)
    assert (seen.confirmed, seen.stored) == (counts["ok"], len(stored))
    assert seen.confirmed_before == sum(write.outcome in acknowledged and write.seq < fault for write in attempts)
    assert seen.unknown_stored + seen.unknown_absent == len(attempts) - counts["ok"] - counts["fail"]
    wrong, enough = seen.lost + seen.phantom + seen.duplicates + seen.altered, 0 < seen.confirmed_before < counts["ok"]
    assert verdict_of(seen, 1, 1).kind == ("broken" if wrong else "kept" if enough else "inconclusive")


results = st.builds(
    ScenarioResult,
    st.just("a"),
    st.sampled_from(["passed", "passed", "skipped", *RED]),
    st.lists(st.sampled_from(["A-1", "A-2", "B-1"]), max_size=2, unique=True),
    folder=st.sampled_from(["a", "b"]),
    subject=st.sampled_from(["", "one", "two"]),
)


@seeded
@given(st.lists(results, max_size=6))
def test_no_red_result_is_ever_part_of_a_green_run(told: list[ScenarioResult]) -> None:
    verdict = judge({"A-1": "a", "A-2": "a", "B-1": "b"}, {"A-1": 1, "A-2": 2}, told)
    statuses = Counter(result.status for result in told)
    assert sum(check.status in RED for check in (*verdict.checks, *verdict.other_errors)) == sum(
        statuses[status] for status in RED
    )
    assert not verdict.green or (statuses["passed"] and statuses.keys().isdisjoint(RED))
