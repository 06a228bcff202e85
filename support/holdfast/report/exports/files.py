"""Writes both exports from one document, so that they agree."""

from __future__ import annotations

import json
from pathlib import Path

from holdfast.base.files import write_atomically
from holdfast.facts.redaction import redact_tree
from holdfast.report.exports.document import Json
from holdfast.report.exports.prometheus import to_prometheus_text

JSON, METRICS = "results.json", "metrics.prom"


def write_exports(folder: Path, document: Json) -> None:
    """Write `results.json` and `metrics.prom`. Each is replaced atomically, because a collector may be reading it."""
    redacted = redact_tree(document)
    write_atomically(folder / JSON, json.dumps(redacted, indent=2, ensure_ascii=False, allow_nan=False) + "\n")
    write_atomically(folder / METRICS, to_prometheus_text(redacted))
