"""Measures how long a queue's consumers received nothing new, and finds the messages that they missed."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from itertools import pairwise
from math import inf

from holdfast.verdicts.downtime import STABLE_RECOVERY_S, format_downtime
from holdfast.verdicts.history import History, Operation
from holdfast.verdicts.ledger import WriteKey
from holdfast.verdicts.verdict import Verdict


@dataclass(frozen=True, slots=True)
class DeliveryPause:
    """The bounds, in seconds, of the longest time without a new message from the partition or queue `key`."""

    key: str
    lower: float
    upper: float  # infinite unless the consumers were seen to recover

    def judge(self, limit: float) -> Verdict:
        """Judge this pause in message deliveries against `limit` seconds.

        It is "kept" if certainly within the limit, "broken" if certainly over it, and otherwise "inconclusive".
        """
        reason = f"no new message for {self} (the limit is {limit:g} s)"
        if self.lower > limit:
            return Verdict("broken", reason)
        if self.upper <= limit:
            return Verdict("kept", reason)
        return Verdict("inconclusive", reason)

    def __str__(self) -> str:
        return format_downtime(self.lower, self.upper)


def first_deliveries(history: History) -> dict[WriteKey, Operation]:
    """Return each message's first delivery to a consumer, by message id and in time order. Ignore redeliveries."""
    deliveries: dict[WriteKey, Operation] = {}
    for delivery in sorted(history.deliveries, key=lambda delivery: delivery.start):
        deliveries.setdefault(delivery.write, delivery)
    return deliveries


def longest_pauses(history: History, sent_after: float, observed_until: float) -> list[DeliveryPause]:
    """Return the longest pause in deliveries since the fault, for each partition that delivered anything.

    Consumers have recovered once they have received, for STABLE_RECOVERY_S seconds, messages that were sent at
    `sent_after` or later. Older messages prove nothing, because the client may have prefetched them. `observed_until`
    is when the consumers' latest finished attempt started.
    """
    writes = {operation.write: operation for operation in history.writes()}
    deliveries_by_partition: dict[str, list[Operation]] = {}
    for write_id, delivery in first_deliveries(history).items():
        if write_id in writes:
            partition = delivery.key or writes[write_id].key
            deliveries_by_partition.setdefault(partition, []).append(delivery)

    result = []
    for partition, deliveries in deliveries_by_partition.items():
        lower = max(0.0, observed_until - deliveries[-1].end)
        upper = max(0.0, observed_until - deliveries[-1].start)
        for earlier, later in pairwise(deliveries):
            if later.end >= history.fault:
                lower = max(lower, later.start - earlier.end)
                upper = max(upper, later.end - earlier.start)

        fresh = [delivery for delivery in deliveries if writes[delivery.write].start >= sent_after]
        recovered = bool(fresh) and fresh[-1].start - fresh[0].end >= STABLE_RECOVERY_S
        delivered_before_fault = deliveries[0].end <= history.fault  # otherwise nothing shows when the pause began
        if not (recovered and delivered_before_fault):
            upper = inf
        result.append(DeliveryPause(partition, lower, upper))
    return result


def worst_pause(candidates: Iterable[DeliveryPause], limit: float) -> DeliveryPause:
    """Return the delivery pause with the worst verdict against `limit` seconds. The longest one wins a tie."""
    return min(candidates, key=lambda pause: (pause.judge(limit).rank, -pause.lower))


def skipped_messages(history: History) -> Sequence[WriteKey]:
    """Return the confirmed writes that were not delivered, although earlier and later ones of their partition were."""
    delivered = first_deliveries(history)
    confirmed = [operation for operation in history.writes() if operation.outcome == "ok"]
    first_end: dict[str, float] = {}
    last_start: dict[str, float] = {}
    for operation in confirmed:
        if operation.write in delivered:
            first_end[operation.key] = min(operation.end, first_end.get(operation.key, inf))
            last_start[operation.key] = max(operation.start, last_start.get(operation.key, -inf))

    missed = []
    for operation in confirmed:
        if operation.write in delivered or operation.key not in first_end:
            continue
        if first_end[operation.key] < operation.start and operation.end < last_start[operation.key]:
            missed.append(operation.write)
    return missed


def count_redeliveries(history: History) -> int:
    """Return the number of redeliveries."""
    return len(history.deliveries) - len(first_deliveries(history))
