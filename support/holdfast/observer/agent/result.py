"""The result of one probe attempt."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any, Literal

# ok: acknowledged. fail: certainly not applied. info: indeterminate. uncopied: applied but not replicated.
# unsent: an extra attempt that was left out, to spare the target.
Outcome = Literal["ok", "fail", "info", "uncopied", "unsent"]


@dataclass(frozen=True, slots=True)
class Result:
    """The outcome of one attempt, and which server answered."""

    outcome: Outcome
    error: str = ""
    status: int = 0  # of HTTP, 0 where there is none
    answered_by: str = ""  # database member or cache master that confirmed
    timeline: str = ""  # of the database, eight hexadecimal digits
    instance: str = ""  # application instance that answered
    facts: Mapping[str, str] = field(default_factory=dict)  # what was confirmed, to be compared with what is stored
    start: float = 0.0  # when it really began, if that was not told before
    sent: float = 0.0  # when the statement went out, where connecting came first and had succeeded
    end: float = 0.0  # when its client was served, where the attempt went on after that

    def line(self) -> dict[str, Any]:
        """The non-empty fields, for one JSON line."""
        told = {
            "outcome": self.outcome,
            "error": self.error[:200],  # characters: enough for any message, and the journal stays small
            "status": self.status,
            "answered_by": self.answered_by,
            "timeline": self.timeline,
            "instance": self.instance,
            "start": self.start,
            "sent": self.sent,
            "end": self.end,
            "facts": dict(self.facts),
        }
        return {name: value for name, value in told.items() if value}
