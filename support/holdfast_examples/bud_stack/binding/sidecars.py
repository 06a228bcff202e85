"""Checks the Dapr sidecars: their health, their components, and whether they share a state store."""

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

_HEALTHY_STATUS = 204
_TEST_VALUE_TTL_S = "60"
# Runs in the pod, because a sidecar serves its state API only on localhost. Arguments: a URL, and a body or "".
_HTTP_REQUEST_SCRIPT = """
import sys, urllib.error, urllib.request
request = urllib.request.Request(sys.argv[1], sys.argv[2].encode() or None, {"content-type": "application/json"})
try:
    print(urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=3).read().decode())
except urllib.error.HTTPError as error:
    print(error.read().decode())
"""


class _Reply(Protocol):
    """The members of a response from `observer.ask_http` that this module uses."""

    @property
    def status(self) -> int: ...

    @property
    def error(self) -> str: ...

    @property
    def duration(self) -> float: ...

    def json(self) -> Any: ...


@dataclass(frozen=True, slots=True)
class Sidecar:
    """The responses of one Dapr sidecar."""

    health: _Reply
    metadata: _Reply
    shares_state: bool  # whether it can read the value that was stored through the first sidecar


@dataclass(frozen=True, slots=True)
class Sidecars(Inspection, TimedResponses):
    """The responses of all Dapr sidecars by pod name, and the configuration that the profile expects."""

    mismatch_headline: ClassVar[str] = "A Dapr sidecar is unhealthy, or not configured as the profile says"
    expected_config: Dapr
    by_pod: Mapping[str, Sidecar]
    store_error: str = ""  # the error, if the first sidecar failed to store the test value

    def differences(self) -> Sequence[str]:
        """Describe how the sidecars' health, components, state and subscriptions differ from what is expected."""
        problems = []
        if self.store_error:
            problems.append(f"the state store rejected a test value: {self.store_error}")
        topics: set[str] = set()
        for pod, sidecar in self.by_pod.items():
            metadata = sidecar.metadata.json() or {}
            topics.update(subscription["topic"] for subscription in metadata.get("subscriptions", ()))
            problems += [f"{pod} {problem}" for problem in self._check_sidecar(sidecar)]
        actual, expected = sorted(topics), sorted(self.expected_config.topics)
        if actual != expected:
            problems.append(f"the sidecars subscribe to {format_value(actual)} instead of {format_value(expected)}")
        return problems

    def _check_sidecar(self, sidecar: Sidecar) -> Iterator[str]:
        """Yield the problems of one sidecar, each as a phrase to follow its pod's name."""
        if sidecar.health.status != _HEALTHY_STATUS:
            yield f"is not healthy: {sidecar.health.status or sidecar.health.error}"
        metadata = sidecar.metadata.json() or {}
        loaded = {component["name"]: component["type"] for component in metadata.get("components", ())}
        if loaded != self.expected_config.components:
            yield f"has loaded {format_value(loaded)} instead of {format_value(self.expected_config.components)}"
        if not sidecar.shares_state:
            yield "does not share its state: a value stored through one sidecar cannot be read through another"

    def late_or_failed(self, limit: float) -> Sequence[str]:
        """Describe each sidecar that took longer than `limit` seconds to respond."""
        slowest = {pod: max(sidecar.health.duration, sidecar.metadata.duration) for pod, sidecar in self.by_pod.items()}
        return [f"{pod} took {seconds:.1f} s" for pod, seconds in slowest.items() if seconds > limit]


def _request_from_pod(system: Platform, workload: str, pod: Pod, url: str, body: str = "") -> str:
    """Send an HTTP request from inside the pod, and return the response's body. It is a POST if there is a body."""
    command = ["python3", "-c", _HTTP_REQUEST_SCRIPT, url, body]
    container = system.profile.entry(workload).container
    return system.platform.exec(system.namespace, pod.name, command, container=container).stdout


def inspect_sidecars(world: World) -> Sidecars:
    """Store a test value through one Dapr sidecar, and query all of them for it and for their health and metadata.

    Raise Unknown unless the profile names a state store, and at least two pods have a sidecar.
    """
    system = platform_of(world)
    dapr = system.own.dapr
    if dapr is None:
        raise Unknown("the profile describes no Dapr sidecars: add `own.dapr`")
    stores = [name for name, kind in dapr.components.items() if kind.startswith("state.")]
    pods = []
    for workload in dapr.workloads:
        pods += [(workload, pod) for pod in system.parts.pods(workload) if not pod.leaving]
    if not stores or len(pods) < 2:
        raise Unknown("this check needs a state store in `own.dapr.components`, and two pods with a Dapr sidecar")

    state_url = f"http://127.0.0.1:{dapr.own_port}/v1.0/state/{stores[0]}"
    key = f"hf-{secrets.token_hex(6)}"
    value = secrets.token_hex(6)
    entries = [{"key": key, "value": value, "metadata": {"ttlInSeconds": _TEST_VALUE_TTL_S}}]
    store_error = _request_from_pod(system, *pods[0], state_url, json.dumps(entries)).strip()
    sidecars = {}
    for workload, pod in pods:
        health = system.observer.ask_http(f"http://{pod.ip}:{dapr.port}/v1.0/healthz")
        metadata = system.observer.ask_http(f"http://{pod.ip}:{dapr.port}/v1.0/metadata")
        shares_state = value in _request_from_pod(system, workload, pod, f"{state_url}/{key}")
        sidecars[pod.name] = Sidecar(health, metadata, shares_state)
    return Sidecars(dapr, sidecars, store_error)
