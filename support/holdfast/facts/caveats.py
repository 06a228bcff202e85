"""Records the limitations that a reader must know even if a check passes."""

from __future__ import annotations

from holdfast.facts.attach import attach_json

CAVEAT_ATTACHMENT = "Caveat"


def attach_caveat(text: str) -> None:
    """Add a note to the report about a limitation of this result, such as something that was not tested."""
    attach_json(CAVEAT_ATTACHMENT, text)
