"""The result of one probe attempt."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any, Literal, NamedTuple

# ok: acknowledged. fail: certainly not applied. info: indeterminate. uncopied: applied but not replicated.
# unsent: skipped to protect the target or the observer, and not counted.
AttemptOutcome = Literal["ok", "fail", "info", "uncopied", "unsent"]
_MOST_CONSUMED = 1000  # per result, because a line of the journal must fit into one chunk
_MAX_NOTE_CHARS = 200  # keeps the journal small
_LONGEST_ERROR = 2000  # characters; clients list the addresses that they tried before the server's message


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

    outcome: AttemptOutcome
    error: str = ""
    status: int = 0  # the HTTP status, or 0
    answered_by: str = ""  # the member of the store that confirmed the write
    timeline: str = ""  # the database's timeline, as eight hexadecimal digits
    instance: str = ""  # application instance that answered
    facts: Mapping[str, str] = field(default_factory=dict)  # what was confirmed, to be compared with what is stored
    start: float = 0.0  # the actual start time, if it differs from the one in the journal's intent
    sent: float = 0.0  # when the request was sent, after connecting
    end: float = 0.0  # when the client got its response, if the attempt continued after that
    key: str = ""  # of a write: the partition or key within which the store keeps order
    position: int | None = None  # of a write: where the store has put it within that key, such as an offset
    consumed: Sequence[Consumed] = ()  # a consumer's own outcome is `info` only if this list may be incomplete
    unreadable: bool = False  # the observer could not read the answer, so nothing can be measured: it ends the run
    private: Mapping[str, Any] = field(default_factory=dict, repr=False)  # never in the journal; see private.py
    client_s: float = 0.0  # how long the client itself may have needed, which is no wait for the service

    def __post_init__(self) -> None:
        if len(self.consumed) > _MOST_CONSUMED:
            raise ValueError(
                f"one attempt may report at most {_MOST_CONSUMED} deliveries and acknowledgements: fetch fewer messages"
            )

    def line(self) -> dict[str, Any]:
        """Return the non-empty fields, for one JSON line of the journal."""
        fields = {
            "outcome": self.outcome,
            "error": self.error[:_LONGEST_ERROR],
            "status": self.status,
            "answered_by": self.answered_by,
            "timeline": self.timeline,
            "instance": self.instance,
            "start": self.start,
            "sent": self.sent,
            "end": self.end,
            "client_s": self.client_s,
            "facts": dict(self.facts),
            "key": self.key,
            "consumed": [(kind, note[:_MAX_NOTE_CHARS], *rest) for kind, note, *rest in self.consumed],
        }
        position = {} if self.position is None else {"position": self.position}  # 0 is a position, too
        return {name: value for name, value in fields.items() if value} | position
