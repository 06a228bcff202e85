"""How many writes were confirmed, and how many of these were missing when they were read back."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import asdict, dataclass
from pathlib import Path
from typing import Any

from holdfast.facts.attach import attach_json, read_attached
from holdfast.verdicts.ledger import LedgerVerdict

_ATTACHMENT_NAME = "Writes confirmed and lost"
_INCONCLUSIVE_NAME = "Writes could not be checked"


@dataclass(frozen=True, slots=True)
class WriteCounts:
    """The number of confirmed writes in one scenario, and how many of them were lost."""

    confirmed: int
    lost: int  # on the member or endpoint that lacks the most


def attach_writes(ledgers: Sequence[LedgerVerdict]) -> None:
    """Attach the counts of confirmed and lost writes to the running step, for each place that they were read from."""
    attach_json(
        _ATTACHMENT_NAME, {ledger.place: asdict(WriteCounts(ledger.confirmed, len(ledger.lost))) for ledger in ledgers}
    )


def attach_inconclusive_read_back() -> None:
    """Record in the running step that its check for lost writes has no result."""
    attach_json(_INCONCLUSIVE_NAME, {"verdict": "inconclusive"})


def has_inconclusive_read_back(raw_result: Mapping[str, Any], results: Path) -> bool:
    """Return whether a step of this Allure result has recorded that its check for lost writes has no result."""
    return any(read_attached(raw_result, results, _INCONCLUSIVE_NAME))


def writes_of(raw_result: Mapping[str, Any], results: Path) -> WriteCounts | None:
    """Return the highest counts of confirmed and lost writes in an Allure result.

    Return None if no step read the writes back, or if that step was inconclusive.
    """
    counts: list[WriteCounts] = []
    for step in raw_result.get("steps", ()):
        if step.get("status") not in ("passed", "failed"):
            continue
        latest_by_place: dict[str, Any] = {}  # a polling step reads each place several times
        for reading in read_attached(step, results, _ATTACHMENT_NAME):
            latest_by_place.update(reading)
        counts += [WriteCounts(**fields) for fields in latest_by_place.values()]
    if not counts:
        return None
    return WriteCounts(max(count.confirmed for count in counts), max(count.lost for count in counts))
