"""Reads a profile's stop conditions through the observer."""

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

from holdfast.base.stops import Trip
from holdfast.base.waiting import SYSTEM_CLOCK, Deadline, Unknown
from holdfast.kube import Cluster
from holdfast.kube.lookups import stored_certificates, stored_text
from holdfast.observer.agent.failure import NetworkFailure
from holdfast.observer.agent.reading import shows
from holdfast.observer.observer import Agent, HttpAnswer, Observer
from holdfast.profiles import Profile
from holdfast.profiles.stop import StopCondition
from holdfast.report.redaction import REDACTOR, readable, redact

# With a reading each second, this leaves a second and a half of the promised five for the revert.
ANSWER_S = 2.0  # that a page or Prometheus has for its answer
_HEDGE_S = 0.5  # without an answer, after which the observers of other nodes are asked, too
_OTHERS = 2
_TOLD = 200  # characters of an error, or of the labels of a series
# Thanos and a VictoriaMetrics cluster otherwise answer "success" from those of their stores that they reach.
_WHOLE = "&partial_response=false&deny_partial_response=1"
_HINT = "PromQL info"  # of a query's style; Prometheus 2 sends these among the warnings


@dataclass(frozen=True, slots=True)
class ConditionReading:
    """What was seen of one condition."""

    name: str
    words: str  # they follow its name: "was 0.31, above its limit of 0.05"
    detail: str
    trips: bool = True

    def __str__(self) -> str:
        return f'"{self.name}" {self.words}'


class StopConditions:
    """Fails closed: whatever goes wrong is a reading that trips."""

    def __init__(
        self, profile: Profile, cluster: Cluster, observer: Callable[[], Observer], answer_s: float = ANSWER_S
    ) -> None:
        self._conditions, self._namespace = profile.stop_when, profile.cluster.namespace
        self._cluster, self._observer, self._answer_s = cluster, observer, answer_s
        self._agents: Sequence[Agent] = ()  # the one that has answered last comes first
        self._questions: dict[str, dict[str, Any]] = {}

    def prepare(self) -> Trip | None:
        """Finds the observers and reads the Secrets, so that a reading needs one API call."""
        return next((_trip(one, SYSTEM_CLOCK.now()) for one in self._prepare()), None)

    def read(self) -> Trip | None:
        """The first condition that trips, without waiting for slower ones."""
        begun, pool = SYSTEM_CLOCK.now(), ThreadPoolExecutor(len(self._conditions))
        readings = [pool.submit(self._read, name) for name in self._conditions]
        pool.shutdown(wait=False)
        return next((_trip(one.result(), begun) for one in as_completed(readings) if one.result().trips), None)

    def tried(self) -> list[ConditionReading]:
        """Each of them once."""
        unfit = {one.name: one for one in self._prepare()}
        with ThreadPoolExecutor(len(self._conditions)) as pool:
            return list(pool.map(lambda name: unfit.get(name) or self._read(name), self._conditions))

    def _prepare(self) -> list[ConditionReading]:
        unfit, agents = [], list[Agent]()
        for name, condition in self._conditions.items():
            try:
                self._agents = agents = agents or self._observer().agents()
                self._questions[name] = self._question(condition)
            except Exception as error:
                unfit.append(_unreadable(name, str(error)))
        return unfit

    def _read(self, name: str) -> ConditionReading:
        condition = self._conditions[name]
        try:
            answer = self._ask(question := self._questions[name])
            if answer.status == 400 and "partial_response" in answer.text:  # a server that refuses unknown parameters
                question["url"] = question["url"].removesuffix(_WHOLE)
                answer = self._ask(question)
            if answer.failure == NetworkFailure.UNREADABLE and (condition.query or condition.contains):
                raise Unknown(answer.error)
            return _of_query(name, condition, answer) if condition.query else _of_page(name, condition, answer)
        except Exception as error:
            return _unreadable(name, f"{condition.url}: {error}")

    def _ask(self, question: Mapping[str, Any]) -> HttpAnswer:
        """The first HTTP answer that any observer gets: the fault may have cut off the one that is asked first.

        The observer times the page. A failed call to an observer says nothing of the page, and is repeated in time.
        """
        answers: queue.SimpleQueue[tuple[Agent, HttpAnswer | Exception]] = queue.SimpleQueue()
        deadline, (first, *rest) = Deadline(self._answer_s + _HEDGE_S + self._cluster.travel_s), self._agents
        waiting, failures = rest[:: math.ceil(len(rest) / _OTHERS) or 1], list[str]()
        undecided, answered = 1 + len(waiting), threading.Event()

        def ask(agent: Agent) -> None:
            while True:
                try:
                    return answers.put((agent, agent.http(question, self._answer_s)))
                except Exception as error:
                    answers.put((agent, error))
                if answered.wait(_HEDGE_S) or deadline.over:
                    return None

        threading.Thread(target=ask, args=(first,), daemon=True).start()
        while undecided and not deadline.over:
            with contextlib.suppress(queue.Empty):
                agent, answer = answers.get(timeout=deadline.left(_HEDGE_S if waiting else math.inf))
                if isinstance(answer, Exception):
                    failures.append(str(answer))
                elif answer.status:
                    answered.set()
                    self._agents = sorted(self._agents, key=lambda one: one is not agent)
                    return answer
                else:
                    undecided -= 1
                    failures.append(answer.error)
            while waiting:
                threading.Thread(target=ask, args=(waiting.pop(),), daemon=True).start()
        errors = "; ".join(dict.fromkeys(failures)) or "the observer itself did not answer"
        raise Unknown(errors.replace("time is over", f"{self._answer_s:g} s are over"))

    def _question(self, condition: StopCondition) -> dict[str, Any]:
        parts = urlsplit(condition.url)
        if re.fullmatch(r"[^.:]+", host := parts.hostname or ""):
            parts = parts._replace(netloc=f"{host}.{self._namespace}.svc{parts.netloc[len(host) :]}")
        url, headers = parts.geturl(), {"accept": "*/*", **condition.headers}
        if condition.query:
            asked = urlencode({"query": condition.query, "timeout": f"{self._answer_s:g}"})
            url = f"{url.rstrip('/')}/api/v1/query?{asked}{_WHOLE}"
        if condition.token:
            headers["authorization"] = f"Bearer {self._credential(condition.token)}"
        if condition.user:
            both = f"{condition.user}:{self._credential(condition.password)}"
            headers["authorization"] = f"Basic {base64.b64encode(both.encode()).decode()}"
        tls = {"authority": self._authority(condition.authority)} if condition.authority else {}
        return {"url": url, "headers": headers, "tls": tls or ({"public": "yes"} if condition.verify else {})}

    def _credential(self, place: str) -> str:
        if not (value := stored_text(self._cluster, "secrets", place, self._namespace).strip()):
            raise Unknown(f"no Secret in {self._namespace} has anything at {place}")
        REDACTOR.register(value)
        if "\n" in value or "\r" in value:
            raise Unknown(f"{place} has several lines, so it is no token or password")
        return value

    def _authority(self, place: str) -> str:
        if not (found := stored_certificates(self._cluster, place, self._namespace)):
            raise Unknown(f"no Secret or ConfigMap in {self._namespace} has a PEM certificate at {place}")
        return "\n".join(found)


def _of_page(name: str, condition: StopCondition, answer: HttpAnswer) -> ConditionReading:
    detail = f"GET {condition.url}: status {answer.status} after {answer.duration:.2f} s"
    if answer.status != condition.status:
        return ConditionReading(name, f"answered with status {answer.status} instead of {condition.status}", detail)
    if not shows(answer.text, condition.contains.strip()):
        return ConditionReading(name, f'answered without the words "{condition.contains}"', detail)
    return ConditionReading(name, f"answered with status {answer.status}", detail, trips=False)


def _of_query(name: str, condition: StopCondition, answer: HttpAnswer) -> ConditionReading:
    series, query = _series(answer), " ".join(condition.query.split())
    if not series:
        return _unreadable(name, f"{query} has no result; where no series means 0, append `or vector(0)`")
    for labels, value in series:
        if math.isnan(value):
            return _unreadable(name, f"{query} is NaN{labels}, as a ratio is without traffic")
    lowest, highest = (pick(series, key=lambda one: one[1]) for pick in (min, max))
    for (labels, value), side, bound, sign in (
        (highest, "above", condition.above, 1),
        (lowest, "below", condition.below, -1),
    ):
        if bound is not None and sign * value > sign * bound:
            shown = f"{value:g}" if f"{value:g}" != f"{bound:g}" else repr(value)
            words = f"was {shown}, {side} its limit of {bound:.15g}"
            return ConditionReading(name, words, f"{query} is {value!r}{labels} at {condition.url}")
    span = " to ".join(dict.fromkeys(f"{one[1]:g}" for one in (lowest, highest)))
    return ConditionReading(name, f"is {span}{f' in {len(series)} series' if series[1:] else ''}", query, trips=False)


def _series(answer: HttpAnswer) -> list[tuple[str, float]]:
    """The labels, in words, and the value of each series. Raises Unknown for any other answer."""
    body = answer.json()
    if isinstance(body, dict) and body.get("status") == "error":
        raise Unknown(f"Prometheus says: {body.get('error')}")
    if answer.status != 200 or not isinstance(body, dict) or not isinstance(data := body.get("data"), dict):
        remedy = "name a `token`, or `user` and `password`, that it accepts" if answer.status in (401, 403) else ""
        raise Unknown(f"status {answer.status}, and no result of a query; {remedy or 'is this Prometheus?'}")
    if body.get("isPartial"):  # VictoriaMetrics
        raise Unknown("the answer is partial: some storage nodes are missing")
    if warnings := [str(one) for one in body.get("warnings") or () if not str(one).startswith(_HINT)]:
        raise Unknown(f"the answer may be partial, since it has a warning: {warnings[0][:_TOLD]}")
    if (kind := data.get("resultType")) == "scalar":
        return [("", float(data["result"][1]))]
    if kind != "vector" or any("value" not in one for one in data["result"]):
        raise Unknown(f"the result is a {'histogram' if kind == 'vector' else kind}, not one number for each series")
    return [(_labels(one["metric"]), float(one["value"][1])) for one in data["result"]]


def _labels(metric: Mapping[str, str]) -> str:
    labels = ", ".join(f'{key}="{value}"' for key, value in metric.items() if key != "__name__")
    return f" for {{{labels[:_TOLD]}}}" if labels else ""


def _unreadable(name: str, why: str) -> ConditionReading:
    return ConditionReading(name, "could not be read", why)


def _trip(reading: ConditionReading, at: float) -> Trip:
    words, detail = (readable(redact(" ".join(text.split()))) for text in (str(reading), reading.detail))
    return Trip(words, detail, at)
