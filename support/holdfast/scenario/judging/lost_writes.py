"""Records and describes the writes that were confirmed and then lost.

Its client got a successful response, so a lost write is neither downtime nor a failed request. It has its own figure.
"""

from __future__ import annotations

from collections.abc import Sequence

from holdfast.facts.attach import attach_text
from holdfast.facts.redaction import redact
from holdfast.scenario.incident import Incident
from holdfast.scenario.traffic import Traffic
from holdfast.verdicts.attempts import Attempt
from holdfast.verdicts.ledger import LedgerVerdict, format_write_id

_MAX_RESPONSE_LENGTH = 160


def record_lost(traffic: Traffic, lost: Sequence[Attempt]) -> None:
    """Record these writes as lost, so that the timeline marks them."""
    traffic.step_results.lost_writes.update((write.probe, write.seq) for write in lost)


def record_store_losses(incident: Incident, verdicts: Sequence[LedgerVerdict]) -> list[str]:
    """Mark the test writes that are missing on the primary as lost, and return messages about the data loss.

    `verdicts` has one result for each store member, the primary's first. The messages describe the member that lacks
    the most writes. There are none if nothing is missing.
    """
    if not any(verdict.lost for verdict in verdicts):
        return []
    traffic = incident.traffic
    writes = {format_write_id(write.probe, write.seq): write for write in traffic.attempts(*traffic.writers)}
    record_lost(traffic, [writes[write_id] for write_id in verdicts[0].lost if write_id in writes])

    worst = max(verdicts, key=lambda verdict: len(verdict.lost))
    lost_ids = set(worst.lost)
    lost = [write for write_id, write in writes.items() if write_id in lost_ids]
    if not lost:
        return []
    return [
        describe_timing(lost, incident.fault_started_at, incident.impact_ended_at),
        describe_response("for example, one lost write", lost[0]),
    ]


def attach_wrong_writes(places: Sequence[LedgerVerdict]) -> None:
    """Attach the counts and ids of lost, duplicated or altered writes to the report, if there are any."""
    if not all(verdict.clean for verdict in places):
        attach_text("Wrong writes", "\n".join(verdict.format_details() for verdict in places))


def describe_timing(lost: Sequence[Attempt], fault: float, over: float, event: str = "the fault") -> str:
    """Describe how many lost writes were confirmed before, during and after an event that lasted until `over`."""
    offsets_by_phase: dict[str, list[float]] = {"before": [], "during": [], "after": []}
    for write in lost:
        if write.end <= fault:
            phase = "before"
        elif write.start <= over:
            phase = "during"
        else:
            phase = "after"
        offsets_by_phase[phase].append(write.end - fault)
    counts = []
    for phase, offsets in offsets_by_phase.items():
        if offsets:
            counts.append(f"{len(offsets)} {phase} {event} ({_format_range(offsets)})")
    return f"lost writes were confirmed: {', '.join(counts)}"


def _format_range(offsets: Sequence[float]) -> str:
    """Format the range of these times relative to the fault, such as "-0.2 to +1.5 s"."""
    first = f"{min(offsets):+.1f}"
    last = f"{max(offsets):+.1f}"
    return f"at {first} s" if first == last else f"{first} to {last} s"


def describe_response(name: str, write: Attempt, answer: str = "") -> str:
    """Describe the response to a write. `answer` is its text, if the probe has kept that."""
    response = redact(" ".join(answer.split()))
    if not response:
        response = f"status {write.status}" if write.status else "success"
    if len(response) > _MAX_RESPONSE_LENGTH:
        response = f"{response[: _MAX_RESPONSE_LENGTH - 3]}..."
    responders = [responder for responder in (write.answered_by, write.instance) if responder]
    if responders:
        return f"{name} was confirmed by {' through '.join(responders)} with {response}"
    return f"{name} was confirmed with {response}"
