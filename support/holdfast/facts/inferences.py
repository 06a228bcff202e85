"""Statements that a verdict relies on although holdfast did not measure them."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import asdict, dataclass
from pathlib import Path
from typing import Any

from holdfast.base.inferred import mark_inferred
from holdfast.facts.attach import attach_json, read_attached, show_paragraph

_ATTACHMENT = "Inferred, not measured"


@dataclass(frozen=True, slots=True)
class Inference:
    """A statement without its full stop, and what it was inferred from."""

    statement: str
    source: str

    def __str__(self) -> str:
        return f"{mark_inferred(self.statement, self.source)}."


def attach_inference(statement: str, source: str) -> None:
    """Report that the running scenario relies on an inferred statement.

    It appears at the end of the first page, on the scenario's Allure page and in results.json.
    """
    inference = Inference(statement.removesuffix("."), source)
    attach_json(_ATTACHMENT, asdict(inference))
    show_paragraph(str(inference))


def read_inferences(stored_result: Mapping[str, Any], results: Path) -> list[Inference]:
    """Return the inferences of one stored result, each once."""
    inferences = [Inference(**fields) for fields in read_attached(stored_result, results, _ATTACHMENT)]
    return list(dict.fromkeys(inferences))
