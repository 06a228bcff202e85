"""Reads a profile's stop conditions, which are pages or Prometheus queries, through the observer.

A condition "trips" if it is violated or cannot be read. `StopMonitor` in `faults/stop.py` then ends the faults.
"""

from __future__ import annotations

import base64
import contextlib
import math
import queue
import re
import threading
from collections.abc import Callable, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor, as_completed
from dataclasses import dataclass
from typing import Any
from urllib.parse import urlencode, urlsplit

from holdfast.base.errors import Unknown
from holdfast.base.stops import TrippedCondition
from holdfast.base.waiting import SYSTEM_CLOCK, Deadline
from holdfast.facts.redaction import REDACTOR, redact, replace_control_characters
from holdfast.observer.agent.failure import NetworkFailure
from holdfast.observer.agent.reading import text_contains
from holdfast.observer.agent_client import Agent
from holdfast.observer.observer import HttpAnswer, Observer
from holdfast.platforms.base import Platform
from holdfast.profiles import Profile
from holdfast.profiles.stop import StopCondition
from holdfast.scenario.platform.authority import contains_credentials

# The timeout for a page or for Prometheus. Faults must end within 5 s of a violation. With one reading each second,
# this leaves 1.5 s for the revert.
CONDITION_TIMEOUT_S = 2.0
_HEDGE_S = 0.5  # after this long without a response, observers on other nodes send the request too
_BACKUP_OBSERVERS = 2
_MAX_QUOTED_CHARACTERS = 200  # of a warning, or of the labels of a series
# Without these, Thanos and a VictoriaMetrics cluster report "success" with the data of the stores that they can reach.
_NO_PARTIAL_RESPONSE = "&partial_response=false&deny_partial_response=1"
_STYLE_HINT = "PromQL info"  # Prometheus 2 lists hints about a query's style among the warnings


@dataclass(frozen=True, slots=True)
class ConditionReading:
    """The result of reading one condition."""

    name: str
    summary: str  # what follows the name in a message, such as "was 0.31, above its limit of 0.05"
    detail: str
    stops_run: bool = True

    def __str__(self) -> str:
        return f'"{self.name}" {self.summary}'


class StopConditions:
    """Reads the stop conditions of one profile. It fails closed: any error becomes a reading that trips."""

    def __init__(
        self,
        profile: Profile,
        platform: Platform,
        observer: Callable[[], Observer],
        answer_s: float = CONDITION_TIMEOUT_S,
    ) -> None:
        self._conditions = profile.stop_when
        self._namespace = profile.cluster.namespace
        self._platform = platform
        self._observer = observer
        self._timeout_s = answer_s
        self._agents: Sequence[Agent] = ()  # the one that responded most recently comes first
        self._requests: dict[str, dict[str, Any]] = {}

    def prepare(self) -> TrippedCondition | None:
        """Find the observers and read the Secrets in advance, so that each later check needs only one API call.

        Return the reason to stop the run if that fails, or else None.
        """
        failures = self._prepare_requests()
        return _to_tripped_condition(failures[0], SYSTEM_CLOCK.now()) if failures else None

    def read(self) -> TrippedCondition | None:
        """Check all stop conditions in parallel. Return the first that is violated or unreadable, or else None."""
        started = SYSTEM_CLOCK.now()
        pool = ThreadPoolExecutor(len(self._conditions))
        futures = [pool.submit(self._read_condition, name) for name in self._conditions]
        pool.shutdown(wait=False)
        for future in as_completed(futures):
            reading = future.result()
            if reading.stops_run:
                return _to_tripped_condition(reading, started)
        return None

    def check_all_once(self) -> list[ConditionReading]:
        """Prepare and read every condition once, for `holdfast profile check`."""
        failures = {reading.name: reading for reading in self._prepare_requests()}
        with ThreadPoolExecutor(len(self._conditions)) as pool:
            return list(pool.map(lambda name: failures.get(name) or self._read_condition(name), self._conditions))

    def _prepare_requests(self) -> list[ConditionReading]:
        """Build and cache the HTTP request for each stop condition. Return an error result for each that failed."""
        failures = []
        agents: Sequence[Agent] = ()
        for name, condition in self._conditions.items():
            try:
                agents = agents or self._observer().agents()
                self._agents = agents
                self._requests[name] = self._build_request(condition)
            except Exception as error:
                failures.append(_unreadable(name, str(error)))
        return failures

    def _read_condition(self, name: str) -> ConditionReading:
        """Evaluate one stop condition. Any error counts as a violation."""
        condition = self._conditions[name]
        try:
            request = self._requests[name]
            response = self._send(request)
            if response.status == 400 and "partial_response" in response.text:
                # This server rejects unknown parameters, so leave them out from now on.
                request["url"] = request["url"].removesuffix(_NO_PARTIAL_RESPONSE)
                response = self._send(request)
            needs_body = condition.query or condition.contains
            if needs_body and response.failure == NetworkFailure.UNREADABLE:
                raise Unknown(response.error)
            if condition.query:
                return _evaluate_query(name, condition, response)
            return _evaluate_page(name, condition, response)
        except Exception as error:
            return _unreadable(name, f"{condition.url}: {error}")

    def _send(self, request: Mapping[str, Any]) -> HttpAnswer:
        """Send a stop condition's HTTP request from the observers, and return the first response.

        Several observers may be used, because the fault may have cut one off. The observer enforces the request's
        timeout. If an observer itself is unreachable, that says nothing about the URL, so retry while there is time.
        """
        results: queue.SimpleQueue[tuple[Agent, HttpAnswer | Exception]] = queue.SimpleQueue()
        responded = threading.Event()
        deadline = Deadline(self._timeout_s + _HEDGE_S + self._platform.travel_s)

        def send_from(agent: Agent) -> None:
            while True:
                try:
                    results.put((agent, agent.http(request, self._timeout_s)))
                    return
                except Exception as error:
                    results.put((agent, error))
                if responded.wait(_HEDGE_S) or deadline.over:
                    return

        preferred, *others = self._agents
        backups = _spread_sample(others, _BACKUP_OBSERVERS)
        pending = 1 + len(backups)
        errors: list[str] = []
        threading.Thread(target=send_from, args=(preferred,), daemon=True).start()
        while pending and not deadline.over:
            with contextlib.suppress(queue.Empty):
                agent, result = results.get(timeout=deadline.left(_HEDGE_S if backups else math.inf))
                if isinstance(result, Exception):
                    errors.append(str(result))
                elif result.status:
                    responded.set()
                    self._agents = sorted(self._agents, key=lambda candidate: candidate is not agent)
                    return result
                else:
                    pending -= 1
                    errors.append(self._describe_failure(result))
            while backups:
                threading.Thread(target=send_from, args=(backups.pop(),), daemon=True).start()
        raise Unknown("; ".join(dict.fromkeys(errors)) or "the observer itself did not respond")

    def _describe_failure(self, response: HttpAnswer) -> str:
        """Return why a request has failed. For a timeout, name its length."""
        if not response.timed_out:
            return response.error
        stage = "no response" if response.failure == NetworkFailure.UNANSWERED else "no connection"
        return f"{stage} within {self._timeout_s:g} s"

    def _build_request(self, condition: StopCondition) -> dict[str, Any]:
        """Build the URL, headers and TLS settings with which the observer checks a stop condition."""
        url = self._qualified_url(condition.url)
        if condition.query:
            parameters = urlencode({"query": condition.query, "timeout": f"{self._timeout_s:g}"})
            url = f"{url.rstrip('/')}/api/v1/query?{parameters}{_NO_PARTIAL_RESPONSE}"

        headers = {"accept": "*/*", **condition.headers}
        if condition.token:
            headers["authorization"] = f"Bearer {self._credential(condition.token)}"
        if condition.user:
            login = f"{condition.user}:{self._credential(condition.password)}"
            headers["authorization"] = f"Basic {base64.b64encode(login.encode()).decode()}"

        if condition.verify and contains_credentials([condition.url, headers]):
            self._require_tls_outside_cluster(url)

        tls = {}
        if condition.authority:
            tls["authority"] = self._certificates(condition.authority)
        elif condition.verify:
            tls["public"] = "yes"
        return {"url": url, "headers": headers, "tls": tls}

    def _require_tls_outside_cluster(self, url: str) -> None:
        parts = urlsplit(url)
        if parts.scheme == "https":
            return
        if not self._platform.is_internal(parts.hostname or "", [self._namespace], self._observer().ask_dns):
            raise Unknown("its credentials would leave the cluster without TLS; use https://, or set `verify: false`")

    def _qualified_url(self, url: str) -> str:
        """Add the profile's namespace to a bare Service name, because the observer runs in another namespace."""
        parts = urlsplit(url)
        host = parts.hostname or ""
        if re.fullmatch(r"[^.:]+", host):
            port_suffix = parts.netloc[len(host) :]
            parts = parts._replace(netloc=self._platform.full_name_of(self._namespace, host) + port_suffix)
        return parts.geturl()

    def _credential(self, reference: str) -> str:
        """Read a token or password from "<secret>/<key>", and redact it from all output."""
        value = self._platform.secret(self._namespace, reference).strip()
        if not value:
            raise Unknown(f"the credential {reference} is empty")
        REDACTOR.register(value)
        if "\n" in value or "\r" in value:
            raise Unknown(f"{reference} has several lines, so it cannot be a token or password")
        return value

    def _certificates(self, reference: str) -> str:
        """Read the PEM certificates at "<name>/<key>" of a Secret or ConfigMap. Raise Unknown if there are none."""
        return "\n".join(self._platform.certificates(self._namespace, reference))


def _spread_sample(agents: list[Agent], count: int) -> list[Agent]:
    """Return up to `count` agents from evenly spaced positions of the list."""
    stride = max(1, math.ceil(len(agents) / count))
    return agents[::stride]


def _evaluate_page(name: str, condition: StopCondition, response: HttpAnswer) -> ConditionReading:
    """Check an HTTP response against the status and text that a stop condition expects."""
    detail = f"GET {condition.url}: status {response.status} after {response.duration:.2f} s"
    if response.status != condition.status:
        return ConditionReading(name, f"responded with status {response.status} instead of {condition.status}", detail)
    if not text_contains(response.text, condition.contains.strip()):
        return ConditionReading(name, f'responded without the text "{condition.contains}"', detail)
    return ConditionReading(name, f"responded with status {response.status}", detail, stops_run=False)


@dataclass(frozen=True, slots=True)
class _Sample:
    """The value of one series in a query's result."""

    value: float
    labels: str = ""  # ready to append to a message, such as ' for {job="api"}'


def _evaluate_query(name: str, condition: StopCondition, response: HttpAnswer) -> ConditionReading:
    """Check a Prometheus result against a stop condition's limits. An empty result or NaN also stops the run."""
    samples = _parse_samples(response)
    query = " ".join(condition.query.split())
    if not samples:
        return _unreadable(name, f"{query} has no result; if that means 0, append `or vector(0)`")
    for sample in samples:
        if math.isnan(sample.value):
            return _unreadable(
                name, f"{query} is NaN{sample.labels}, which happens to a ratio when there is no traffic"
            )

    def violation(sample: _Sample, side: str, limit: float) -> ConditionReading:
        value = f"{sample.value:g}"
        if value == f"{limit:g}":  # rounding would hide the difference
            value = repr(sample.value)
        detail = f"{query} is {sample.value!r}{sample.labels} at {condition.url}"
        return ConditionReading(name, f"was {value}, {side} its limit of {limit:.15g}", detail)

    lowest = min(samples, key=lambda sample: sample.value)
    highest = max(samples, key=lambda sample: sample.value)
    if condition.above is not None and highest.value > condition.above:
        return violation(highest, "above", condition.above)
    if condition.below is not None and lowest.value < condition.below:
        return violation(lowest, "below", condition.below)

    summary = f"is {lowest.value:g}"
    if f"{highest.value:g}" != f"{lowest.value:g}":
        summary += f" to {highest.value:g}"
    if len(samples) > 1:
        summary += f" in {len(samples)} series"
    return ConditionReading(name, summary, query, stops_run=False)


def _parse_samples(response: HttpAnswer) -> list[_Sample]:
    """Return the value of each series. Raise Unknown unless the result is a scalar or a vector of numbers."""
    data = _complete_result(response)
    result_type = data.get("resultType")
    if result_type == "scalar":
        return [_Sample(float(data["result"][1]))]
    if result_type != "vector":
        raise Unknown(f"the result is a {result_type}, not one number for each series")
    if any("value" not in series for series in data["result"]):
        raise Unknown("the result is a histogram, not one number for each series")
    return [_Sample(float(series["value"][1]), _format_labels(series["metric"])) for series in data["result"]]


def _complete_result(response: HttpAnswer) -> dict[str, Any]:
    """Return the `data` of a Prometheus response. Raise Unknown for an error, or if the data may be partial."""
    body = response.json()
    if not isinstance(body, dict):
        body = {}
    if body.get("status") == "error":
        raise Unknown(f"Prometheus returned an error: {body.get('error')}")
    data = body.get("data")
    if response.status != 200 or not isinstance(data, dict):
        hint = "is this Prometheus?"
        if response.status in (401, 403):
            hint = "set a valid `token`, or `user` and `password`"
        raise Unknown(f"the response has status {response.status} and no query result; {hint}")
    if body.get("isPartial"):  # VictoriaMetrics
        raise Unknown("the response is partial: some storage nodes are missing")
    for warning in map(str, body.get("warnings") or ()):
        if not warning.startswith(_STYLE_HINT):
            raise Unknown(f"the response may be partial, since it has a warning: {warning[:_MAX_QUOTED_CHARACTERS]}")
    return data


def _format_labels(metric: Mapping[str, str]) -> str:
    """Format a series' labels as a message suffix, such as ' for {job="api"}'. Empty if it has none."""
    labels = ", ".join(f'{key}="{value}"' for key, value in metric.items() if key != "__name__")
    return f" for {{{labels[:_MAX_QUOTED_CHARACTERS]}}}" if labels else ""


def _unreadable(name: str, reason: str) -> ConditionReading:
    """Return the result for a stop condition that could not be checked, which stops the run."""
    return ConditionReading(name, "could not be read", reason)


def _to_tripped_condition(reading: ConditionReading, read_at: float) -> TrippedCondition:
    """Convert a violated or unreadable stop condition into a printable reason to stop the run."""
    return TrippedCondition(_printable_line(str(reading)), _printable_line(reading.detail), read_at)


def _printable_line(text: str) -> str:
    """Return the text as one line without secrets or control characters."""
    return replace_control_characters(redact(" ".join(text.split())))
