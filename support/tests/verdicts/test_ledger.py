"""The ledger finds every planted loss, duplicate, alteration and phantom."""

from __future__ import annotations

import random
from dataclasses import replace

from holdfast.observer.agent.ledger_ids import make_ledger_id, read_note
from holdfast.verdicts.attempts import Attempt, AttemptOutcome
from holdfast.verdicts.ledger import StoredRow, compare_writes, row_of_note, row_of_table
from holdfast_examples.common.binding.rows import row_of_item
from support.tests.verdicts.ledgers import verdict_of

LEDGER = "r7"


def attempts(number: int, outcome: AttemptOutcome = "ok", begin: int = 0) -> list[Attempt]:
    return [
        Attempt(
            "sale",
            seq,
            float(seq),
            float(seq),
            seq + 0.1,
            outcome,
            checksum=make_ledger_id(LEDGER, "sale", seq, "ring", "1").checksum,
            facts={"total": "825.00", "item": "ring", "quantity": "1"} if outcome == "ok" else {},
        )
        for seq in range(begin, begin + number)
    ]


def stored(found: list[Attempt]) -> list[StoredRow]:
    rows = [
        row_of_item(
            str(make_ledger_id(LEDGER, "sale", attempt.seq, "ring", "1")), LEDGER, "ring", 1, {"total": "825.00"}
        )
        for attempt in found
    ]
    return [row for row in rows if row]


def test_a_clean_ledger() -> None:
    made = attempts(500)
    verdict = compare_writes(made, stored(made), "the leader", fault=249.5)
    assert verdict.clean
    assert verdict_of(verdict).kept
    assert (verdict.confirmed, verdict.confirmed_before, verdict.stored) == (500, 250, 500)


def test_every_planted_fault_is_found() -> None:
    chance = random.Random(1)
    made, refused, unknown = attempts(500), attempts(40, "fail", 1000), attempts(30, "info", 2000)
    rows = stored(made)
    victims = chance.sample(range(500), 24)
    lost, doubled, altered_total, altered_item = victims[:7], victims[7:12], victims[12:18], victims[18:]
    rows += [rows[seq] for seq in doubled]
    for seq in altered_total:
        rows[seq] = replace(rows[seq], facts=rows[seq].facts | {"total": "1.00"})  # type: ignore[operator]
    for seq in altered_item:
        changed = row_of_item(str(make_ledger_id(LEDGER, "sale", seq, "ring", "1")), LEDGER, "brooch", 1)
        assert changed
        rows[seq] = changed
    phantoms = stored(refused[:3]) + stored(attempts(2, begin=9000))  # surely refused, and never asked for
    rows = [row for row in rows if row.seq not in lost] + phantoms + stored(unknown[:11])
    verdict = compare_writes(made + refused + unknown, rows, "db-1")
    names = {"lost": lost, "duplicates": doubled, "altered": altered_total + altered_item}
    for name, planted in names.items():
        assert getattr(verdict, name) == [f"sale-{seq:06d}" for seq in sorted(planted)], name
    assert verdict.phantom == [f"sale-{seq:06d}" for seq in (1000, 1001, 1002, 9000, 9001)]
    assert (verdict.unknown_stored, verdict.unknown_absent) == (11, 19)
    assert verdict_of(verdict).kind == "broken"
    assert "7 lost" in str(verdict)
    assert "and 2 more" in str(verdict)


def test_one_lost_write_breaks_the_promise_even_with_few_writes() -> None:
    made = attempts(3)
    assert verdict_of(compare_writes(made, stored(made[:2]), "db-1")).kind == "broken"


def test_too_few_confirmed_writes_are_inconclusive() -> None:
    made = attempts(399)
    assert verdict_of(compare_writes(made, stored(made), "db-1", fault=199.5)).kind == "inconclusive"
    assert verdict_of(compare_writes([], [], "db-1")).kind == "inconclusive"


def test_an_indeterminate_write_that_is_stored_twice_is_a_duplicate() -> None:
    made = attempts(1, "info")
    assert compare_writes(made, stored(made) * 2, "db-1").duplicates == ["sale-000000"]


def test_rows_of_the_probes_own_table_are_checked_against_their_content() -> None:
    good = make_ledger_id(LEDGER, "direct", 7, "row 000007")
    made = [Attempt("direct", 7, 0, 0, 1, "ok", checksum=good.checksum)]
    assert compare_writes(made, [row_of_table(LEDGER, "direct", 7, "row 000007", good.checksum)], "db-1").clean
    changed = row_of_table(LEDGER, "direct", 7, "row 000008", good.checksum)
    assert compare_writes(made, [changed], "db-1").altered == ["direct-000007"]


def test_keys_of_the_cache_are_checked_against_their_content() -> None:
    good = make_ledger_id(LEDGER, "cache", 7, "row 000007")
    made = [Attempt("cache", 7, 0, 0, 1, "ok", checksum=good.checksum)]
    row = row_of_note(LEDGER, "cache", 7, str(good))
    assert row
    assert compare_writes(made, [row], "redis-1").clean
    other = row_of_note(LEDGER, "cache", 7, str(make_ledger_id(LEDGER, "cache", 8, "row 000008")))
    assert other
    assert compare_writes(made, [other], "redis-1").altered == ["cache-000007"]


def test_ledger_ids_survive_a_round_trip() -> None:
    made = make_ledger_id("r7", "c2", 117, "ring", "1")
    assert str(made).startswith("lg:r7:c2:000117:")
    assert read_note(str(made)) == made
    assert read_note("a ring for lg:r7") is None
    assert row_of_item(str(made), "r8", "ring", 1) is None
