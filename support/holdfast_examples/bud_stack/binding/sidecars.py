"""The sidecars of Dapr, where a platform has them: what each says of itself, and whether they share stored values."""

from __future__ import annotations

import json
import secrets
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any, ClassVar, Protocol

from holdfast import Pod, Unknown, World, format_value
from holdfast.plugin.checks import Inspection, TimedResponses
from holdfast_examples.bud_stack.binding.platform import Platform, platform_of
from holdfast_examples.bud_stack.binding.settings import Dapr

_HEALTHY = 204
_KEPT_S = "60"  # after which a stored value goes by itself
# A sidecar keeps values only for the program beside it. Arguments: an address, and a body if there is one.
_BESIDE = """
import sys, urllib.error, urllib.request
asked = urllib.request.Request(sys.argv[1], sys.argv[2].encode() or None, {"content-type": "application/json"})
try:
    print(urllib.request.build_opener(urllib.request.ProxyHandler({})).open(asked, timeout=3).read().decode())
except urllib.error.HTTPError as refusal:
    print(refusal.read().decode())
"""


class _Reply(Protocol):
    """What is used of a result of `observer.ask_http`."""

    @property
    def status(self) -> int: ...

    @property
    def error(self) -> str: ...

    @property
    def duration(self) -> float: ...

    def json(self) -> Any: ...


@dataclass(frozen=True, slots=True)
class Sidecar:
    """What one of them has answered."""

    health: _Reply
    metadata: _Reply
    shares: bool  # whether it has the value that was stored through the first


@dataclass(frozen=True, slots=True)
class Sidecars(Inspection, TimedResponses):
    """All of them, by the names of their pods."""

    mismatch_headline: ClassVar[str] = "A sidecar is not as agreed"
    agreed: Dapr
    seen: Mapping[str, Sidecar]
    refusal: str = ""  # with which the first has not stored the value

    def differences(self) -> Sequence[str]:
        """See Inspection."""
        told = [one.metadata.json() or {} for one in self.seen.values()]
        topics = sorted({one["topic"] for metadata in told for one in metadata.get("subscriptions", ())})
        found = [f"the store for values has refused to keep one: {self.refusal}"] if self.refusal else []
        found += [f"{name} {text}" for name, one in self.seen.items() for text in self._wrong(one)]
        return found + ([f"they subscribe to {format_value(topics)}"] if topics != sorted(self.agreed.topics) else [])

    def _wrong(self, one: Sidecar) -> Iterator[str]:
        if one.health.status != _HEALTHY:
            yield f"is not healthy: {one.health.status or one.health.error}"
        loaded = {part["name"]: part["type"] for part in (one.metadata.json() or {}).get("components", ())}
        if loaded != self.agreed.components:
            yield f"has loaded {format_value(loaded)} instead of {format_value(self.agreed.components)}"
        if not one.shares:
            yield "shares nothing: a value stored through one sidecar cannot be read through another"

    def late_or_failed(self, limit: float) -> Sequence[str]:
        """See Answers."""
        slowest = {name: max(one.health.duration, one.metadata.duration) for name, one in self.seen.items()}
        return [f"{name} took {seconds:.1f} s" for name, seconds in slowest.items() if seconds > limit]


def _beside(system: Platform, part: str, pod: Pod, url: str, body: str = "") -> str:
    command, container = ["python3", "-c", _BESIDE, url, body], system.profile.entry(part).container
    return system.cluster.exec(system.namespace, pod.name, command, container=container).stdout


def look_up(world: World) -> Sidecars:
    """Raises Unknown when the profile names none, or no store for values, or when there are not two of them."""
    system = platform_of(world)
    agreed = system.own.dapr
    stores = [name for name, kind in (agreed.components if agreed else {}).items() if kind.startswith("state.")]
    pods = [
        (part, pod)
        for part in (agreed.workloads if agreed else ())
        for pod in system.parts.pods(part)
        if not pod.leaving
    ]
    if agreed is None or not stores or len(pods) < 2:
        raise Unknown("there are no two sidecars with a store for values")
    state, key, value = (
        f"http://127.0.0.1:{agreed.own_port}/v1.0/state/{stores[0]}",
        f"hf-{secrets.token_hex(6)}",
        secrets.token_hex(6),
    )
    kept = [{"key": key, "value": value, "metadata": {"ttlInSeconds": _KEPT_S}}]
    refusal = _beside(system, *pods[0], state, json.dumps(kept)).strip()
    seen = {}
    for part, pod in pods:
        health, metadata = (
            system.observer.ask_http(f"http://{pod.ip}:{agreed.port}/v1.0/{page}") for page in ("healthz", "metadata")
        )
        seen[pod.name] = Sidecar(health, metadata, value in _beside(system, part, pod, f"{state}/{key}"))
    return Sidecars(agreed, seen, refusal)
