"""Two members that confirm writes at once are detected. Imprecise clocks make the result inconclusive."""

from __future__ import annotations

from holdfast.observer.clock import ClockReading, read_clock
from holdfast.verdicts.attempts import Attempt
from holdfast.verdicts.history import ObservedAttempts
from holdfast.verdicts.overlap import find_overlaps, find_primary_terms, judge_overlap


def acks(member: str, timeline: str, begin: float, end: float, every: float = 0.05) -> list[Attempt]:
    number = round((end - begin) / every)
    starts = [begin + place * every for place in range(number)]
    return [
        Attempt("direct", place, start, start, start + 0.01, "ok", answered_by=member, timeline=timeline)
        for place, start in enumerate(starts)
    ]


def test_one_leader_after_the_other() -> None:
    found = find_primary_terms(
        [ObservedAttempts(acks("db-0", "00000001", 0, 10) + acks("db-1", "00000002", 33, 60), 0.0)]
    )
    assert judge_overlap(found).kept
    assert "db-0 on timeline 1 (200 writes confirmed), then db-1 on timeline 2" in judge_overlap(found).reason


def test_two_leaders_at_once_seen_by_two_observers() -> None:
    minority, majority = acks("db-0", "00000001", 0, 25), acks("db-1", "00000002", 20, 60)
    found = find_primary_terms([ObservedAttempts(minority, 0.002), ObservedAttempts(majority, 0.002)])
    verdict = judge_overlap(found)
    assert verdict.kind == "broken"
    assert (
        4.9 < find_overlaps(found)[0].lower < 4.95 < find_overlaps(found)[0].upper < 5.0
    )  # the last is confirmed at 24.95 s


def test_imprecise_clocks_make_the_result_inconclusive() -> None:
    found = find_primary_terms(
        [
            ObservedAttempts(acks("db-0", "00000001", 0, 10), 0.5),
            ObservedAttempts(acks("db-1", "00000002", 10.2, 20), 0.5),
        ]
    )
    assert judge_overlap(found).kind == "inconclusive"


def test_stored_data_decides_when_the_clocks_cannot() -> None:
    """The first write of the new leader was asked for while the last one of the old was still being confirmed."""
    found = find_primary_terms(
        [ObservedAttempts(acks("db-0", "00000001", 0, 10) + acks("db-1", "00000002", 9.955, 20), 0.0)]
    )
    assert 0 < find_overlaps(found)[0].upper < 0.006
    assert find_overlaps(found)[0].lower < 0
    assert judge_overlap(found, lambda: False).kind == "inconclusive"
    verdict = judge_overlap(found, lambda: True)
    assert verdict.kept
    assert "the timestamps allow an overlap of 0.005 s" in verdict.reason


def test_intact_data_does_not_excuse_a_certain_overlap() -> None:
    there = acks("db-0", "00000001", 0, 25) + acks("db-1", "00000002", 20, 60)
    assert judge_overlap(find_primary_terms([ObservedAttempts(there, 0.0)]), lambda: True).kind == "broken"


def test_two_members_on_one_timeline_are_two_leaders() -> None:
    found = find_primary_terms(
        [ObservedAttempts(acks("db-0", "00000001", 0, 10) + acks("db-1", "00000001", 12, 20), 0.0)]
    )
    assert judge_overlap(found).kind == "broken"


def test_a_leader_that_comes_back_later_is_no_second_one() -> None:
    there = acks("db-0", "00000001", 0, 10) + acks("db-1", "00000002", 12, 20) + acks("db-0", "0000000A", 22, 30)
    assert judge_overlap(find_primary_terms([ObservedAttempts(there, 0.0)])).kept


def test_the_result_is_inconclusive_without_member_names() -> None:
    assert judge_overlap(find_primary_terms([ObservedAttempts(acks("", "", 0, 10), 0.0)])).kind == "inconclusive"


def test_clocks_are_compared_by_the_fastest_round_trip() -> None:
    ours = iter([0.0, 4.0, 10.0, 10.2, 20.0, 23.0])
    theirs = iter([102.5, 110.06, 121.0])
    reading = read_clock(lambda: next(theirs), lambda: next(ours), samples=3)
    assert abs(reading.offset - 99.96) < 1e-9
    assert abs(reading.uncertainty - 0.1) < 1e-9
    assert abs(reading.to_local_time(110.06) - 10.1) < 1e-9


def test_two_readings_cover_the_drift_between_them() -> None:
    joined = ClockReading(10.0, 0.1).widened_to_cover(ClockReading(10.3, 0.2))
    assert joined.offset - joined.uncertainty <= 9.9
    assert joined.offset + joined.uncertainty >= 10.5 - 1e-9


def test_without_timelines_the_times_decide() -> None:
    def judged(*stretches: tuple[str, float, float]) -> str:
        found = [attempt for member, begin, end in stretches for attempt in acks(member, "", begin, end)]
        return str(judge_overlap(find_primary_terms([ObservedAttempts(found, 0.0)])))

    back_again = judged(("db-1", 0, 10), ("db-0", 20, 30), ("db-1", 31, 40))
    assert back_again.startswith(
        "kept: only one member confirmed writes at a time: db-1 (200 writes confirmed), then db-0"
    )
    assert judged(("db-0", 0, 25), ("db-1", 20, 60)).startswith("broken")
    assert judged(("db-0", 0, 10), ("db-1", 20, 60), ("db-0", 40, 41)).startswith("broken")
    assert judged(("", 0, 10)).startswith("inconclusive: split brain cannot be checked")
