"""Probe plans for the observer: requests, rates and duration; turned into the agent's JSON, credentials included."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any, Literal, Protocol

from holdfast.observer.writer_limits import WriterLimits, current_limits

# After this time a run ends by itself, even if its observer is cut off. The longest observation takes ten minutes.
MAX_PROBE_RUN_S = 900.0
# Slow traffic to a website outlasts the `seconds` of its plan while holdfast reads its journal, up to this time.
# A store's writers never do: after MAX_PROBE_RUN_S, their data may expire or be removed as a leftover.
_LONGEST_SLOW_S = 12 * 3600.0

Spec = dict[str, Any]
BackoffMode = Literal["never", "until_fault", "always"]


class ProbeSpec(Protocol):
    """One probe of a plan."""

    @property
    def name(self) -> str:
        """The probe's name, of lower-case letters, digits and hyphens. It is also the client's name in the ledger."""

    @property
    def rate(self) -> float:
        """Attempts per second. Each starts on schedule, even if earlier ones are still in flight."""

    def spec(self) -> Spec:
        """Return the probe's settings as JSON for the observer."""


@dataclass(frozen=True, slots=True)
class HttpProbe:
    """Sends a request `rate` times a second. An attempt succeeds if its response meets every `expect_` field."""

    name: str
    rate: float
    urls: Sequence[str]  # used in turn
    headers: Mapping[str, str] = field(default_factory=dict, repr=False)  # tokens are in here
    method: str = "GET"
    json: Any = None
    expect_status: Sequence[int] = (200,)
    expect_fields: Mapping[str, str] = field(default_factory=dict)
    expect_headers: Mapping[str, str] = field(default_factory=dict)  # names in lower case
    expect_words: str = ""
    within: float = 5.0  # the timeout of one attempt, in seconds
    sending_s: float = 0.0  # delays the request's last byte, as a slow client would; part of `within`
    tls: Mapping[str, str] = field(default_factory=dict, repr=False)  # see agent/tls.py
    keep_alive: bool = False
    connect_s: float = 0.0  # the connect timeout, part of `within`; 0 means the default of 2 s

    def spec(self) -> Spec:
        """Return the probe's settings as JSON for the observer."""
        settings = {name: getattr(self, name) for name in self.__slots__}
        settings["kept"] = settings.pop("keep_alive")
        maps = {name: dict(settings[name]) for name in ("headers", "expect_fields", "expect_headers", "tls")}
        return {"kind": "http", **settings, **maps, "urls": list(self.urls), "expect_status": list(self.expect_status)}


@dataclass(frozen=True, slots=True)
class ResponsePattern:
    """Matches responses by a range of statuses and, optionally, by the text at one path of the JSON body."""

    min_status: int
    max_status: int
    json_path: str = ""  # such as "error.code"; if empty, any body matches
    text: str = ""

    def spec(self) -> Spec:
        """Return this response pattern (status range, JSON path and text) as a dict to send to the observer."""
        return {"least": self.min_status, "most": self.max_status, "place": self.json_path, "text": self.text}


@dataclass(frozen=True, slots=True)
class WriteProbe:
    """Writes a new record over HTTP `rate` times a second, and remembers which writes were confirmed.

    The texts in `urls`, `body` and `written_facts` may contain `{seq}`, the number of the attempt, and the names of
    `placeholders` in braces. `urls` and `body` may contain `{note}`, by which the ledger recognises a stored write.

    A write is confirmed if its response has an expected status, and an id if `response_facts` names one. It has
    certainly failed if the response matches `rejected` but not `indeterminate`. Otherwise it may have been applied.
    """

    name: str
    rate: float
    urls: Sequence[str]  # used in turn
    headers: Mapping[str, str] = field(repr=False)  # may hold tokens; needs Host if a URL has an IP address
    body: Any  # sent as JSON
    response_facts: Mapping[str, str]  # name -> path in the response's JSON, such as {"id": "order.id"}
    ledger: str = ""  # if empty, the writes are known by their ids alone
    placeholders: Mapping[str, Sequence[str]] = field(default_factory=dict)  # name -> values, used in turn
    written_facts: Mapping[str, str] = field(default_factory=dict)  # stored values that the note's checksum covers
    expect_status: Sequence[int] = (201,)
    rejected: Sequence[ResponsePattern] = (ResponsePattern(400, 499),)
    indeterminate: Sequence[ResponsePattern] = ()
    method: str = "POST"
    within: float = 12.0  # seconds for one attempt: a usual deadline of 10 s, and 2 s for the network
    tls: Mapping[str, str] = field(default_factory=dict, repr=False)  # see agent/tls.py

    def spec(self) -> Spec:
        """Return the write probe's settings as a dict to send to the observer."""
        return {
            "kind": "write",
            "name": self.name,
            "rate": self.rate,
            "urls": self.urls,
            "headers": self.headers,
            "body": self.body,
            "told": self.response_facts,
            "ledger": self.ledger,
            "turns": self.placeholders,
            "wrote": self.written_facts,
            "done": self.expect_status,
            "refused": [pattern.spec() for pattern in self.rejected],
            "open": [pattern.spec() for pattern in self.indeterminate],
            "method": self.method,
            "within": self.within,
            "tls": self.tls,
        }


@dataclass(frozen=True, slots=True)
class JourneyProbe:
    """Repeats a customer's actions `rate` times a second. `journey` has the steps, the site and the credentials."""

    name: str
    rate: float
    within: float
    journey: Mapping[str, Any] = field(repr=False)

    def spec(self) -> Spec:
        """Return the probe's settings as JSON for the observer."""
        return {"kind": "journey", "name": self.name, "rate": self.rate, "within": self.within, **self.journey}


@dataclass(frozen=True, slots=True)
class StoreProbe:
    """Runs a store's writer: the class `PROBE` in `module` (the store's `probe.py`), with `settings` in its spec."""

    module: str
    name: str
    rate: float
    ledger: str
    settings: Mapping[str, Any] = field(repr=False)  # passwords are in here

    def spec(self) -> Spec:
        """Return the probe's settings as JSON for the observer."""
        return {"kind": self.module, "name": self.name, "rate": self.rate, "ledger": self.ledger, **self.settings}


@dataclass(frozen=True, slots=True)
class ProbePlan:
    """Probes that run together for `seconds` at most; then the agent ends them by itself."""

    probes: Sequence[ProbeSpec]
    seconds: float
    left: Sequence[Spec] = field(default=(), repr=False)  # queries that remove the test data if holdfast dies
    uneven: bool = False  # whether the pauses between attempts vary at random, around the same mean
    yields: bool = False  # whether overload and HTTP 429 lower the rate; a 429 then does not count as an attempt
    # Probes whose failure is a finding, such as a revoked key that works: it neither ends the run nor blocks a fault.
    unguarded: Sequence[str] = ()
    most: int = 0  # total attempts after which the run ends as interrupted; 0 for no limit
    spares: BackoffMode = "never"  # when overload lowers the rate, if `yields` is off
    slow_start: bool | None = None  # by default, a run that yields and a store's writers ramp up
    fixed_rate: bool = False  # whether the team has set the rate, which turns off `yields` and the slow start
    limits: WriterLimits = field(default_factory=current_limits)

    def body(self, run: str) -> Spec:
        """Return the JSON request that starts this plan on an agent, under the name `run`."""
        probes = [self.limits.apply_to(probe.spec()) for probe in self.probes]
        writes_to_store = all("." in probe["kind"] for probe in probes)  # the kind is then the name of a module
        slow_start = (self.yields or writes_to_store) if self.slow_start is None else self.slow_start
        pacing: Spec = {
            "slow_start": slow_start and not self.fixed_rate,
            "yields": self.yields and not self.fixed_rate,
            "fixed_rate": self.fixed_rate,
            "connections": self.limits.connections,
        }
        if self.yields and self.seconds >= MAX_PROBE_RUN_S:  # a shorter plan is meant to end at its deadline
            pacing["longest_s"] = _LONGEST_SLOW_S
        options = {"uneven": self.uneven, "unguarded": list(self.unguarded), "most": self.most}
        basics = {"id": run, "deadline_s": self.seconds, "probes": probes, "left": list(self.left)}
        return {**basics, **options, **pacing, "spares": self.spares}
