"""A queue as the management API describes it, and how holdfast's own queue copies its settings."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from holdfast.plugin.store import MAX_PROBE_RUN_S

PREFIX = "holdfast."
POLICY = "effective_policy_definition"
MAX_MESSAGES_PER_S = 50.0  # limits the publishers, because their messages pile up while there is no consumer
TEST_QUEUE_EXPIRY_S = 3600  # the server deletes a test queue that is unused for this long
# Per scenario, including the messages of a publisher that is pinned to one server.
_MAX_MESSAGES = int(1.5 * MAX_MESSAGES_PER_S * MAX_PROBE_RUN_S)
LONGEST_WAIT_MS = int(2000 * MAX_PROBE_RUN_S)
# A policy with lower limits would drop messages from the test queue, and they would seem lost.
_MIN_POLICY_LIMITS = {
    "max-length": _MAX_MESSAGES,
    "max-length-bytes": 100 * _MAX_MESSAGES,
    "message-ttl": LONGEST_WAIT_MS,
    "expires": LONGEST_WAIT_MS,
    "delivery-limit": 5,
}
# `queue-mode` and `queue-version` are not copied. They do not change when a message is confirmed, and RabbitMQ 4.3
# rejects values for a new queue that it still tolerates in a policy or on an existing queue.
_COPIED_SETTINGS = ("max-priority", "single-active-consumer")


@dataclass(frozen=True, slots=True)
class Queue:
    """One entry of /api/queues."""

    api_fields: Mapping[str, Any]

    @property
    def name(self) -> str:
        return str(self.api_fields["name"])

    @property
    def type(self) -> str:
        """The queue type, such as "classic" or "quorum"."""
        return str(self.api_fields.get("type", "classic"))

    @property
    def leader(self) -> str:
        """The RabbitMQ node that leads a quorum queue, or hosts a classic queue."""
        return str(self.api_fields.get("leader") or self.api_fields.get("node", ""))

    @property
    def members(self) -> Sequence[str]:
        """The RabbitMQ nodes that hold a replica of the queue."""
        return self.api_fields.get("members") or [self.leader]

    @property
    def policy(self) -> Mapping[str, Any]:
        """The effective policy definition, which is empty if no policy applies."""
        return self.api_fields.get(POLICY) or {}

    @property
    def outlives_clients(self) -> bool:
        """Whether the queue remains after its clients disconnect: it is neither exclusive nor auto-delete."""
        return not (self.api_fields.get("exclusive") or self.api_fields.get("auto_delete"))

    @property
    def holds_transient(self) -> bool:
        """Whether this is a durable classic queue that currently holds non-persistent messages.

        Byte totals are compared because they are sampled together, which the message counts may not be.
        """
        total, persistent = (self.api_fields.get(key, 0) for key in ("message_bytes", "message_bytes_persistent"))
        return bool(self.type == "classic" and self.api_fields["durable"] and total > persistent)

    @property
    def durability_rank(self) -> tuple[bool, bool, int, bool]:
        """A sort key by which the queue that is most likely to lose messages comes first."""
        return self.api_fields["durable"], self.type != "classic", len(self.members), not self.holds_transient

    def setting(self, key: str) -> Any:
        """Return a setting's effective value from the queue's arguments or policy, or None if neither has it."""
        from_argument = self.api_fields["arguments"].get(f"x-{key}")
        from_policy = self.policy.get(key)
        if key == "overflow" and self.type == "quorum":  # only here does the policy take precedence
            return from_argument if from_policy is None else from_policy
        return from_policy if from_argument is None else from_argument

    def arguments_for_test_queue(self, name: str) -> dict[str, Any]:
        """Return arguments for a test queue that is as durable as this one, but drops and forwards nothing."""
        is_quorum = self.type == "quorum"
        arguments: dict[str, Any] = {}
        for key in _COPIED_SETTINGS:
            if is_quorum and f"x-{key}" not in self.api_fields["arguments"]:
                continue
            value = self.setting(key)
            if value is not None:
                arguments[f"x-{key}"] = value
        if is_quorum:
            arguments["x-quorum-initial-group-size"] = len(self.members)
            arguments["x-queue-leader-locator"] = "client-local"
        return {
            **arguments,
            "x-queue-type": self.type,
            "x-expires": TEST_QUEUE_EXPIRY_S * 1000,
            # These override a policy's dead-letter settings, and route to no queue.
            "x-dead-letter-exchange": "",
            "x-dead-letter-routing-key": f"{name}.nowhere",
        }


def effective_policy(queue_name: str, queue_type: str, *policy_lists: Sequence[Mapping[str, Any]]) -> dict[str, Any]:
    """Return the effective policy for a queue, given the lists of user policies and operator policies.

    The matching policy with the highest priority applies from each list. If both set a limit, the lower one wins.
    """
    merged: dict[str, Any] = {}
    for policies in policy_lists:
        matching = [policy for policy in policies if _policy_applies(policy, queue_name, queue_type)]
        if not matching:
            continue
        winner = max(matching, key=lambda policy: int(policy["priority"]))
        for key, value in winner["definition"].items():
            merged[key] = min(value, merged[key]) if key in _MIN_POLICY_LIMITS and key in merged else value
    return merged


def _policy_applies(policy: Mapping[str, Any], queue_name: str, queue_type: str) -> bool:
    """Return whether a policy matches a queue of this name and type."""
    applies = policy["apply-to"] in ("all", "queues", f"{queue_type}_queues")
    try:
        mirrors = "ha-mode" in policy["definition"]
        return applies and (queue_type == "classic" or not mirrors) and bool(re.search(policy["pattern"], queue_name))
    except re.error:  # PCRE syntax that Python lacks; the test queue's policy is checked again once it is declared
        return False


def unsuitable_policy_settings(policy: Mapping[str, Any]) -> list[str]:
    """Return the policy's settings that would make the test queue drop messages or use federation."""
    too_low = [
        f"{key} {policy[key]}" for key, minimum in _MIN_POLICY_LIMITS.items() if 0 <= policy.get(key, minimum) < minimum
    ]
    return [*too_low, *(key for key in policy if key.startswith("federation-upstream"))]
