"""A queue as the management API describes it, and how holdfast's own queue copies its settings."""

from __future__ import annotations

import re
from collections.abc import Container, Iterator, Mapping, Sequence
from dataclasses import dataclass
from importlib import import_module
from types import ModuleType
from typing import Any

from holdfast.plugin.store import LONGEST_S, Finding

PREFIX = "holdfast."
POLICY = "effective_policy_definition"
MOST_PER_S = 50.0  # messages a second of the senders, which pile up while nobody reads
LIFE_S = 3600  # an unused queue of holdfast's is deleted by the server after this
_MOST = int(1.5 * MOST_PER_S * LONGEST_S)  # messages of a scenario, with those of a sender beside a server
LONGEST_WAIT_MS = int(2000 * LONGEST_S)
# A policy that matches holdfast's queue must allow so much, or it would drop messages that then seem lost.
_LEAST = {
    "max-length": _MOST,
    "max-length-bytes": 100 * _MOST,
    "message-ttl": LONGEST_WAIT_MS,
    "expires": LONGEST_WAIT_MS,
}
_LEAST |= {"delivery-limit": 5}
# `queue-mode` and `queue-version` are not copied. They do not change when a message is confirmed, and RabbitMQ 4.3
# rejects values for a new queue that it still tolerates in a policy or on an existing queue.
_COPIED = ("max-priority", "single-active-consumer")


@dataclass(frozen=True, slots=True)
class Queue:
    """One entry of /api/queues."""

    told: Mapping[str, Any]

    @property
    def name(self) -> str:
        return str(self.told["name"])

    @property
    def type(self) -> str:
        return str(self.told.get("type", "classic"))

    @property
    def leader(self) -> str:
        """The node that leads it, or has it."""
        return str(self.told.get("leader") or self.told.get("node", ""))

    @property
    def members(self) -> Sequence[str]:
        return self.told.get("members") or [self.leader]

    @property
    def policy(self) -> Mapping[str, Any]:
        return self.told.get(POLICY) or {}

    @property
    def outlives_clients(self) -> bool:
        return not (self.told.get("exclusive") or self.told.get("auto_delete"))

    @property
    def holds_transient(self) -> bool:
        """Whether its statistics show such messages. The sizes are of one moment, which the counts need not be."""
        every, persistent = (self.told.get(key, 0) for key in ("message_bytes", "message_bytes_persistent"))
        return bool(self.type == "classic" and self.told["durable"] and every > persistent)

    @property
    def strength(self) -> tuple[bool, bool, int, bool]:
        """What it outlives, for comparison."""
        return self.told["durable"], self.type != "classic", len(self.members), not self.holds_transient

    def setting(self, key: str) -> Any:
        """From its arguments or its policy; None where neither has it."""
        argument, policy = self.told["arguments"].get(f"x-{key}"), self.policy.get(key)
        first, second = (policy, argument) if (key, self.type) == ("overflow", "quorum") else (argument, policy)
        return second if first is None else first

    def arguments_of_copy(self, name: str) -> dict[str, Any]:
        """For a queue of this name that is as safe as this one, but drops nothing and passes nothing on."""
        placed = {"x-quorum-initial-group-size": len(self.members), "x-queue-leader-locator": "client-local"}
        quorum = placed if self.type == "quorum" else {}
        copied = {
            f"x-{key}": self.setting(key) for key in _COPIED if not quorum or f"x-{key}" in self.told["arguments"]
        }
        return {
            **{key: value for key, value in copied.items() if value is not None},
            **quorum,
            "x-queue-type": self.type,
            "x-expires": LIFE_S * 1000,
            # These go before a policy's, and lead nowhere.
            "x-dead-letter-exchange": "",
            "x-dead-letter-routing-key": f"{name}.nowhere",
        }

    # Released methods, which holdfast no longer calls.

    def uncopied(self) -> Iterator[Finding]:
        yield from _rules().detect_too_few_copies(self)

    def endangered(self) -> Iterator[Finding]:
        yield from _rules().detect_transient_elsewhere(self)

    def unwritten(self, *, persistent: bool) -> Iterator[Finding]:
        yield from _rules().detect_transient(self, persistent=persistent)

    def dropping(self, exchanges: Container[str]) -> Iterator[Finding]:
        yield from _rules().detect_dropped_messages(self, exchanges)


def policy_of(name: str, kind: str, *policies: Sequence[Mapping[str, Any]]) -> dict[str, Any]:
    """What a queue gets from the users' policies and the operator's: of each the highest, and of limits the lower."""
    merged: dict[str, Any] = {}
    for some in policies:
        if matching := [one for one in some if _covers(one, name, kind)]:
            for key, value in max(matching, key=lambda one: int(one["priority"]))["definition"].items():
                merged[key] = min(value, merged[key]) if key in _LEAST and key in merged else value
    return merged


def _covers(policy: Mapping[str, Any], name: str, kind: str) -> bool:
    applies = policy["apply-to"] in ("all", "queues", f"{kind}_queues")
    try:
        mirrors = "ha-mode" in policy["definition"]
        return applies and (kind == "classic" or not mirrors) and bool(re.search(policy["pattern"], name))
    except re.error:  # a pattern of PCRE that Python lacks; the declared queue tells
        return False


def unfit(policy: Mapping[str, Any]) -> list[str]:
    """The keys of a policy under which holdfast's queue would drop messages, or reach into another broker."""
    low = [f"{key} {policy[key]}" for key, least in _LEAST.items() if 0 <= policy.get(key, least) < least]
    return [*low, *(key for key in policy if key.startswith("federation-upstream"))]


def _rules() -> ModuleType:
    """Load rules.py for the released methods. It imports this module, so it cannot be imported at the top."""
    return import_module("holdfast.stores.rabbitmq.rules")
