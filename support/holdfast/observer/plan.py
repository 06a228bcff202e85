"""Probe plans for the observer: requests, rates and duration; turned into the agent's JSON, credentials included."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import asdict, dataclass, field
from typing import Any, Literal, Protocol

from holdfast.observer.writer_limits import WriterLimits, current_limits

LONGEST_S = 900.0  # a run ends by itself then, also when the suite has died; the longest watch takes ten minutes
# Slow traffic to a website outlasts the `seconds` of its plan while the suite reads its journal, up to this time.
# A store's writers never do: after LONGEST_S, their data may expire or be removed as a leftover.
_LONGEST_SLOW_S = 12 * 3600.0

Spec = dict[str, Any]
Spares = Literal["never", "until_fault", "always"]


class ProbeSpec(Protocol):
    """One probe of a plan."""

    @property
    def name(self) -> str:
        """Small letters, digits and hyphens; the client's name in the ledger too."""

    @property
    def rate(self) -> float:
        """Attempts per second, each begun at its planned time whatever the others do."""

    def spec(self) -> Spec:
        """The JSON for the agent."""


@dataclass(frozen=True, slots=True)
class HttpProbe:
    """A request that is ok with an expected status and, if given, with these words, headers and fields of JSON."""

    name: str
    rate: float
    urls: Sequence[str]  # asked in turn
    headers: Mapping[str, str] = field(default_factory=dict, repr=False)  # tokens are in here
    method: str = "GET"
    json: Any = None
    expect_status: Sequence[int] = (200,)
    expect_fields: Mapping[str, str] = field(default_factory=dict)
    expect_headers: Mapping[str, str] = field(default_factory=dict)  # names in small letters
    expect_words: str = ""
    within: float = 5.0  # seconds of one attempt
    sending_s: float = 0.0  # seconds of these for which the request is on its way, as on a slow line
    tls: Mapping[str, str] = field(default_factory=dict, repr=False)  # see agent/tls.py
    kept: bool = False  # whether connections are used again
    connect_s: float = 0.0  # seconds of `within` for the connection; 0: two

    def spec(self) -> Spec:
        plain = {name: getattr(self, name) for name in self.__slots__}
        maps = {name: dict(plain[name]) for name in ("headers", "expect_fields", "expect_headers", "tls")}
        return {"kind": "http", **plain, **maps, "urls": list(self.urls), "expect_status": list(self.expect_status)}


@dataclass(frozen=True, slots=True)
class ResponsePattern:
    """A pattern for responses: a range of statuses, and the text at one path of the JSON body."""

    least: int
    most: int
    place: str = ""  # such as error.code; empty: whatever it says
    text: str = ""


@dataclass(frozen=True, slots=True)
class WriteProbe:
    """Writes something new with each attempt, over HTTP, and keeps what was confirmed, to be looked for afterwards.

    In the texts of `urls`, `body` and `wrote` a name of `turns` in braces stands for one of its values, in turn, {seq}
    for the number of the attempt, and {note} for the mark by which the ledger knows the write again. Ok with an
    expected status and an id, if `told` says where one stands; surely not done with a sign of `refused` and none of
    `open`; else the outcome is unknown.
    """

    name: str
    rate: float
    urls: Sequence[str]  # used in turn
    headers: Mapping[str, str] = field(repr=False)  # tokens are in here, and Host where an address is asked
    body: Any  # sent as JSON
    told: Mapping[str, str]  # facts of the confirmation, mostly an `id` -> where it tells them, such as order.id
    ledger: str = ""  # empty: the writes are known by their ids alone
    turns: Mapping[str, Sequence[str]] = field(default_factory=dict)
    wrote: Mapping[str, str] = field(default_factory=dict)  # facts that are stored with the note, which proves them
    done: Sequence[int] = (201,)
    refused: Sequence[ResponsePattern] = (ResponsePattern(400, 499),)
    open: Sequence[ResponsePattern] = ()
    method: str = "POST"
    within: float = 12.0  # seconds of one attempt: a usual deadline of 10 s and 2 s of travel
    tls: Mapping[str, str] = field(default_factory=dict, repr=False)  # see agent/tls.py

    def spec(self) -> Spec:
        plain = {name: getattr(self, name) for name in self.__slots__}
        signs = {name: [asdict(sign) for sign in plain[name]] for name in ("refused", "open")}
        return {"kind": "write", **plain, **signs}


@dataclass(frozen=True, slots=True)
class JourneyProbe:
    """A customer's actions. `journey`: what the agent's `Performer` needs for them, credentials included."""

    name: str
    rate: float
    within: float
    journey: Mapping[str, Any] = field(repr=False)

    def spec(self) -> Spec:
        return {"kind": "journey", "name": self.name, "rate": self.rate, "within": self.within, **self.journey}


@dataclass(frozen=True, slots=True)
class StoreProbe:
    """A store's writer: PROBE of the module `probe.py` beside its `kind.py`, which gets `settings` in its spec."""

    module: str
    name: str
    rate: float
    ledger: str
    settings: Mapping[str, Any] = field(repr=False)  # passwords are in here

    def spec(self) -> Spec:
        return {"kind": self.module, "name": self.name, "rate": self.rate, "ledger": self.ledger, **self.settings}


@dataclass(frozen=True, slots=True)
class ProbePlan:
    """Probes that run together for `seconds` at most; then the agent ends them by itself."""

    probes: Sequence[ProbeSpec]
    seconds: float
    left: Sequence[Spec] = field(default=(), repr=False)  # what removes their traces when the suite has died
    uneven: bool = False  # whether the pauses between attempts vary at random, around the same mean
    yields: bool = False  # whether strain and HTTP 429 slow the run down; a 429 then counts as no attempt
    # Probes whose failure is a finding, such as a revoked key that works: it neither ends the run nor refuses a fault.
    unguarded: Sequence[str] = ()
    most: int = 0  # attempts of all probes, after which the run ends as interrupted; 0: any number
    spares: Spares = "never"  # when strain slows down a run that does not yield
    slow_start: bool | None = None  # by default, a run that yields and a store's writers ramp up
    limits: WriterLimits = field(default_factory=current_limits)

    def body(self, run: str) -> Spec:
        probes = [self.limits.apply_to(probe.spec()) for probe in self.probes]
        writes_to_store = all("." in probe["kind"] for probe in probes)  # the kind is then the name of a module
        pacing: Spec = {
            "slow_start": self.yields or writes_to_store if self.slow_start is None else self.slow_start,
            "connections": self.limits.connections,
        }
        if self.yields and self.seconds >= LONGEST_S:  # a shorter plan is meant to end at its deadline
            pacing["longest_s"] = _LONGEST_SLOW_S
        how = {"uneven": self.uneven, "yields": self.yields, "unguarded": list(self.unguarded), "most": self.most}
        what = {"id": run, "deadline_s": self.seconds, "probes": probes, "left": list(self.left)}
        return {**what, **how, **pacing, "spares": self.spares}
