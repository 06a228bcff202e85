"""A queue as the management API tells of it: what its settings risk, and how holdfast's own copies them."""

from __future__ import annotations

import re
from collections.abc import Container, Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from holdfast.plugin.store import LONGEST_S, Finding
from holdfast.stores.rabbitmq import rules

PREFIX = "holdfast."
POLICY = "effective_policy_definition"
MOST_PER_S = 50.0  # messages a second of the senders, which pile up while nobody reads
LIFE_S = 3600  # an unused queue of holdfast's is deleted by the server after this
_MOST = int(1.5 * MOST_PER_S * LONGEST_S)  # messages of a scenario, with those of a sender beside a server
_WAIT_MS = int(2000 * LONGEST_S)
# A policy that matches holdfast's queue must allow so much, or it would drop messages that then seem lost.
_LEAST = {"max-length": _MOST, "max-length-bytes": 100 * _MOST, "message-ttl": _WAIT_MS, "expires": _WAIT_MS}
_LEAST |= {"delivery-limit": 5}
# `queue-mode` and `queue-version` are not copied. They do not change when a message is confirmed, and RabbitMQ 4.3
# rejects values for a new queue that it still tolerates in a policy or on an existing queue.
_COPIED = ("max-priority", "single-active-consumer")
_LOST, _DOWN = "QU-101, QU-103", "QU-102, QU-104, QU-106"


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

    def uncopied(self) -> Iterator[Finding]:
        """Why it stops with one server of several."""
        if self.type == "classic" and self.policy.get("ha-mode"):
            seen = f"the messages have no safe copy: {self.name} is a mirrored queue, which a partition can empty"
            yield rules.NO_COPY.found(seen, f"{_LOST}, QU-105")
        elif len(self.members) == 1:
            rule = rules.NO_COPY if self.type == "classic" else rules.ONE_MEMBER
            seen = f"the messages have no copy: {self.name} is a {self.type} queue on {self.leader} alone"
            yield rule.found(seen, f"QU-101, {_DOWN}")
        elif len(self.members) == 2:
            yield rules.TWO_MEMBERS.found(f"{self.name} has two members, so one alone is no majority", _DOWN)

    def unwritten(self, *, persistent: bool) -> Iterator[Finding]:
        """Why a restart empties it. A quorum queue writes every message to disk, however it is marked."""
        seen = f"messages are not written to disk: {self.name}"
        if not self.told["durable"]:
            yield rules.TRANSIENT_QUEUE.found(f"{seen} is not durable", _LOST)
        elif self.holds_transient:
            yield rules.TRANSIENT_MESSAGES.found(f"{seen} is a classic queue that holds transient ones", _LOST)
        elif self.type == "classic" and not persistent:
            yield rules.TRANSIENT_MESSAGES.found(f"{seen} is a classic queue, and they are sent as transient", _LOST)

    def endangered(self) -> Iterator[Finding]:
        """What a fault would cost it now, although the profile does not name it."""
        seen = f'messages are not written to disk: {self.name} in the virtual host "{self.told["vhost"]}"'
        if self.holds_transient:
            yield rules.TRANSIENT_MESSAGES.found(f"{seen} holds transient ones", _LOST)
        elif not self.told["durable"] and self.told.get("message_bytes"):
            yield rules.TRANSIENT_QUEUE.found(f"{seen} holds some, and is not durable", _LOST)

    def dropping(self, exchanges: Container[str]) -> Iterator[Finding]:
        """Why it drops accepted messages while its readers are away. `exchanges`: the names of those that exist."""
        if not self.outlives_clients:
            yield rules.VANISHES.found(f"{self.name} is deleted with its messages when its clients are gone", _LOST)
        elif (unused := self.setting("expires")) is not None and unused < _WAIT_MS:
            seen = f"{self.name} is deleted with its messages after {unused / 1000:g} s without a reader"
            yield rules.VANISHES.found(seen, _LOST)
        if self.setting("dead-letter-exchange") in exchanges:
            return
        rejecting = ("reject-publish",) if self.type == "quorum" else ("reject-publish", "reject-publish-dlx")
        limits = [f"{key} {at}" for key in ("max-length", "max-length-bytes") if (at := self.setting(key)) is not None]
        if limits and self.setting("overflow") not in rejecting:
            yield rules.DROPS_HEAD.found(f"{self.name} drops its oldest messages beyond {limits[0]}", "QU-101")
        if (ttl := self.setting("message-ttl")) is not None:
            yield rules.EXPIRES.found(f"{self.name} drops messages that wait for {ttl / 1000:g} s", "QU-103")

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
