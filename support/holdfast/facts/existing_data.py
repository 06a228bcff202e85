"""How each entry of the profile's `existing_data` has come through a change or a fault."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import asdict, dataclass
from pathlib import Path
from typing import Any, Literal

from holdfast.facts.attach import attach_json, read_attached

WATCH_FOLDER = "existing data"  # of the feature in which a watch compares it
_ATTACHMENT_NAME = "Existing data"


@dataclass(frozen=True, slots=True)
class ComparedData:
    """The verdict on one entry. It has no row's content."""

    name: str
    verdict: Literal["kept", "broken", "inconclusive"]
    outcome: str  # such as "1,000 rows before, 0 after"
    remedy: str = ""

    def __str__(self) -> str:
        return f"{self.name}: {self.outcome}"


def attach_compared_data(results: Sequence[ComparedData]) -> None:
    """Attach the verdict on each entry to the running step."""
    attach_json(_ATTACHMENT_NAME, [asdict(result) for result in results])


def compared_data_of(raw_result: Mapping[str, Any], results: Path) -> list[ComparedData]:
    """Return the verdicts in an Allure result."""
    compared: list[ComparedData] = []
    for entries in read_attached(raw_result, results, _ATTACHMENT_NAME):
        compared.extend(ComparedData(**fields) for fields in entries)
    return compared
