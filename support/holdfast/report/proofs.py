"""Stores locally whether `holdfast prove` caught each sabotage, for display on the catalogue page."""

from __future__ import annotations

import json
from collections.abc import Sequence
from dataclasses import asdict, dataclass, field
from datetime import UTC, datetime
from pathlib import Path

from holdfast.base.progress import ProgressReporter
from holdfast.facts.folders import reports_dir
from holdfast.facts.redaction import redact


@dataclass(frozen=True, slots=True)
class Proof:
    """The result of applying a sabotage to see whether the scenarios catch it."""

    sabotage: str
    at: str = ""  # the time in UTC; empty if the sabotage has never been applied here
    caught: bool = False
    words: Sequence[str] = field(default_factory=tuple)  # the failure messages, or what is missing for a proof

    def __str__(self) -> str:
        if not self.at:
            return "never tried here"
        status = "caught" if self.caught else "NOT PROVED"
        return f"{status} on {self.at}"


def store_proof(sabotage: str, caught: bool, messages: Sequence[str], folder: Path | None = None) -> None:
    """Store whether the scenarios caught a sabotage, replacing its previous result."""
    proofs_dir = folder or reports_dir() / "proofs"
    proofs_dir.mkdir(parents=True, exist_ok=True)
    proof = Proof(sabotage, f"{datetime.now(UTC):%Y-%m-%d %H:%M}", caught, [redact(message) for message in messages])
    (proofs_dir / f"{sabotage}.json").write_text(
        json.dumps(asdict(proof), indent=1, ensure_ascii=False), encoding="utf-8"
    )


def read_proofs(folder: Path | None = None) -> dict[str, Proof]:
    """Return the last stored result of each sabotage, by its id."""
    files = (folder or reports_dir() / "proofs").glob("*.json")
    proofs = []
    for file in sorted(files):
        try:
            proofs.append(Proof(**json.loads(file.read_bytes())))
        except OSError, ValueError, TypeError:
            ProgressReporter().say(f"{file} is damaged. The catalogue leaves it out.")
    return {proof.sabotage: proof for proof in proofs}
