"""The client for one agent of the observer, wherever it runs."""

from __future__ import annotations

import json
import time
from abc import ABC, abstractmethod
from collections.abc import Collection, Mapping
from dataclasses import dataclass
from functools import partial
from typing import Any

from holdfast.kube.errors import ApiError
from holdfast.observer.agent.bootstrap import CANNOT_LOAD, NEEDS_BUNDLE
from holdfast.observer.agent.failure import NetworkFailure
from holdfast.observer.bundle import BundleRejected, bundle_for
from holdfast.observer.clients.unreadable import unreadable_body
from holdfast.observer.clock import ClockReading, read_clock
from holdfast.observer.run import ObserverError
from holdfast.profiles import Profile

OVERHEAD_S = 10.0  # added to a query's timeout, for the API server, its proxy, and a node busy with a failover
PROXY_S = 3.0  # for the first response through the pod proxy, whose packets a firewall may drop
_BUNDLE_S = 120.0  # per chunk of the bundle; after the last, a possibly overloaded node imports everything
_QUOTED = 800  # characters of an agent's error to show; it may end with the fix


@dataclass(frozen=True, slots=True)
class HttpAnswer:
    """An HTTP response, received by the observer. Status 0 means that there was none, and `error` says why."""

    status: int
    headers: Mapping[str, str]  # names in lower case
    text: str  # if the body was unreadable, using this raises Unknown
    duration: float  # seconds
    error: str
    failure: str = ""  # a `NetworkFailure`
    timed_out: bool = False  # whether the request's own deadline has passed

    def json(self) -> Any:
        """Return the parsed body, or None if it is not JSON."""
        try:
            return json.loads(str(self.text))
        except ValueError:
            return None


class Agent(ABC):
    """The client for one agent. It uploads the code bundle for the stores of `profiles` if the agent has none."""

    def __init__(self, node: str, profiles: Collection[Profile] = ()) -> None:
        self.node = node  # where it runs, as it follows "the observer on"
        self._profiles = profiles

    @property
    def pod(self) -> str:
        """The name that tells this agent from any other."""
        return self.node

    def call(self, method: str, path: str, body: dict[str, Any] | None, within: float) -> dict[str, Any]:
        """Send a JSON request to the agent's API, and return the parsed response. Raises `ObserverError`."""
        result: dict[str, Any] = json.loads(self._send(method, path, body, within))
        return result

    def http(self, question: Mapping[str, Any], within: float) -> HttpAnswer:
        """Have this agent send the HTTP request that `question` describes. Raises `ObserverError`."""
        return http_answer(self.call("POST", "ask", {**question, "kind": "http", "within": within}, within + PROXY_S))

    def ask(self, question: Mapping[str, Any], within: float) -> dict[str, Any]:
        """Run one raw query on this agent. Raises `ObserverError`."""
        return self.call("POST", "ask", {**question, "within": within}, within + OVERHEAD_S)

    def lines(self, run: str, start: int, within: float) -> bytes:
        """Return a chunk of the named run's journal, from byte offset `start`. Raises `ObserverError`."""
        return self._send("GET", f"runs/{run}/lines?from={start}", None, within)

    def traffic(self) -> dict[str, float]:
        """Return the requests per second of each of the agent's probe runs. This uploads no code. Raises `ApiError`."""
        status, content = self._exchange("GET", "traffic", None, PROXY_S)
        return dict(json.loads(content)) if status < 300 else {}

    def clock(self) -> ClockReading:
        """Measure the offset of the agent's clock from the local one. Raises `ObserverError`."""
        return read_clock(lambda: float(self.call("GET", "clock", None, OVERHEAD_S)["now"]), time.monotonic)

    def _send(self, method: str, path: str, body: dict[str, Any] | None, within: float) -> bytes:
        """Send a request, uploading the code bundle first if needed, and return the body. Raises `ObserverError`."""
        try:
            status, content = self._exchange(method, path, body, within)
            if status == NEEDS_BUNDLE:  # it has executed nothing, so this is no retry
                post = partial(self.call, "POST", "bundle", within=_BUNDLE_S)
                bundle_for(self._profiles).send(json.loads(content), post)
                status, content = self._exchange(method, path, body, within)
        except ApiError as error:
            raise ObserverError(f"the observer on {self.node} cannot be reached: {error}") from error
        if status == 401:  # its pods have read the token when they started
            remedy = self._token_remedy()
            raise ObserverError(
                f"the observer on {self.node} rejects the token, which has changed since its pod started. {remedy}"
            )
        if status == CANNOT_LOAD:
            reason = json.loads(content)["error"]
            raise BundleRejected(
                f"The agent cannot start in its image ({reason}). Set observer.image to another image."
            )
        if status >= 300:
            raise ObserverError(
                f"the observer on {self.node} returned HTTP {status}: {content.decode(errors='replace')[:_QUOTED]}"
            )
        return content

    @abstractmethod
    def _exchange(self, method: str, path: str, body: dict[str, Any] | None, within: float) -> tuple[int, bytes]:
        """Send one request to the agent's API, and return (status, body). Raises `ObserverError` or `ApiError`."""

    def _token_remedy(self) -> str:
        return "Run holdfast again."


def http_answer(result: Mapping[str, Any]) -> HttpAnswer:
    """Convert the raw result of an agent's HTTP query to an `HttpAnswer`."""
    failure = result.get("failure", "")
    text = unreadable_body(result["error"]) if failure == NetworkFailure.UNREADABLE else result["text"]
    timed_out = result.get("timed_out", False)
    return HttpAnswer(result["status"], result["headers"], text, result["seconds"], result["error"], failure, timed_out)
