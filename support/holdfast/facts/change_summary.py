"""Records what has changed in the cluster during a watch."""

from __future__ import annotations

from collections.abc import Sequence

from holdfast.facts.attach import attach_json

SUMMARY_ATTACHMENT = "What changed, in short"


def attach_change_summary(lines: Sequence[str]) -> None:
    """Attach the summary of what has changed in the cluster."""
    attach_json(SUMMARY_ATTACHMENT, lines)
