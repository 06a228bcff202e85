"""The result of one probe attempt."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any, Literal, NamedTuple

# ok: acknowledged. fail: certainly not applied. info: indeterminate. uncopied: applied but not replicated.
# unsent: an attempt that was left out, to spare the target or the observer; it counts for nothing.
Outcome = Literal["ok", "fail", "info", "uncopied", "unsent"]
_MOST_CONSUMED = 1000  # in one result: a line of the journal must fit into one piece of it
_LONGEST = 200  # characters of a note, so that the journal stays small
_LONGEST_ERROR = 2000  # characters: clients put the addresses that they tried before the server's own words


class Consumed(NamedTuple):
    """A message that a consumer was delivered, or has acknowledged. In the journal it is a list of these fields."""

    kind: Literal["deliver", "ack"]
    note: str  # the ledger ID that the message carries
    outcome: Literal["ok", "fail", "info"] = "ok"  # of an acknowledgement: `ok` only if the store has confirmed it
    key: str = ""
    position: int | None = None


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
    key: str = ""  # of a write: the partition or key within which the store keeps order
    position: int | None = None  # of a write: where the store has put it within that key, such as an offset
    consumed: Sequence[Consumed] = ()  # a consumer's own outcome is `info` only if this list may be incomplete
    unreadable: bool = False  # the observer could not read the answer, so nothing can be measured: it ends the run
    private: Mapping[str, Any] = field(default_factory=dict, repr=False)  # never in the journal; see private.py

    def __post_init__(self) -> None:
        if len(self.consumed) > _MOST_CONSUMED:
            raise ValueError(f"one attempt may report {_MOST_CONSUMED} deliveries and acknowledgements: fetch fewer")

    def line(self) -> dict[str, Any]:
        """The non-empty fields, for one JSON line."""
        told = {
            "outcome": self.outcome,
            "error": self.error[:_LONGEST_ERROR],
            "status": self.status,
            "answered_by": self.answered_by,
            "timeline": self.timeline,
            "instance": self.instance,
            "start": self.start,
            "sent": self.sent,
            "end": self.end,
            "facts": dict(self.facts),
            "key": self.key,
            "consumed": [(kind, note[:_LONGEST], *rest) for kind, note, *rest in self.consumed],
        }
        placed = {} if self.position is None else {"position": self.position}  # 0 is a position, too
        return {name: value for name, value in told.items() if value} | placed
