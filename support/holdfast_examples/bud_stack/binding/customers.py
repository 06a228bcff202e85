"""The platform's customers: they ask questions, open profiles and create projects while something breaks."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any

from holdfast import ComplaintMatcher, HttpClient, HttpRequest, Unknown, without_complaints
from holdfast.plugin.traffic import (
    LONGEST_S,
    Attempt,
    HttpProbe,
    ProbePlan,
    ResponsePattern,
    StoredRow,
    Traffic,
    TrafficSpec,
    WriteProbe,
    new_ledger,
    read_note,
    row_of_table,
)
from holdfast_examples.bud_stack.binding.accounts import sessions
from holdfast_examples.bud_stack.binding.platform import GATEWAY, Platform, bearing
from holdfast_examples.bud_stack.binding.questions import asking, refused, usage
from holdfast_examples.bud_stack.binding.work import orders

_RATE = 20.0  # requests a second of each kind, as promised
_NEEDED = 60  # served before and after a failure: three seconds
_IN_SHUTDOWN = 500  # requests from the first shutdown on: ten seconds of them, which is longer than an instance takes
_BUSY_RATE = 30.0  # of each kind during a release, so that its 3000 requests are made while it goes on
_QUESTIONS, _LONG, _SLOW = usage.ASKING
_PROFILES, _PROJECTS, _LOG_INS = "profiles", "projects", "log-ins"
_TITLES = {_QUESTIONS: "questions", _PROFILES: "profile pages", _PROJECTS: "new projects", _LOG_INS: "log-ins"}
_LONG_WORDS = 400  # two seconds of a model's time
# Requests a second that take so many seconds to arrive: some are under way whenever an instance is told to end.
_SLOW_RATE, _SENDING_S = 4.0, 3.0
_ANSWER_S = 10.0  # seconds for one attempt: longer than any refusal may take
_CLOSED = {
    "ended-session": sessions.GOES_ON,
    "revoked-key": "a revoked key opened a model",
    "unknown-key": "an unknown key opened a model",
}
_SURELY_NOT = (ResponsePattern(400, 499), ResponsePattern(503, 503, "error.code", "database_unavailable"))
_MEANINGS = {"cache_unavailable": "no answers while the cache is away", "no answer": "answers under way were cut off"}


@dataclass(slots=True)
class Customers(Traffic):
    """Traffic of one customer's programs."""

    projects: Callable[[], Iterable[Mapping[str, Any]]] = field(default=tuple)  # as the platform lists them

    def listed(self) -> Iterable[StoredRow] | None:
        """See Traffic."""
        if not self.ledger:
            return None
        notes = [(read_note(str(one["description"])), str(one["name"])) for one in self.projects()]
        return [row_of_table(one.ledger, one.client, one.seq, name, one.checksum) for one, name in notes if one]

    def explain(self, told: Collection[str]) -> Sequence[str]:
        """See Traffic."""
        return [meaning for words, meaning in _MEANINGS.items() if any(words in one for one in told)]


def _probe(name: str, rate: float, way: HttpClient, call: HttpRequest, **more: Any) -> HttpProbe:
    told = {"Host": way.host, "X-Correlation-ID": name, **call.headers}  # one for all: equal refusals read alike
    headers = {header: value for header, value in told.items() if value}
    return HttpProbe(name, rate, [way.base + call.path], headers, call.method, call.body, within=_ANSWER_S, **more)


def _asking(system: Platform, name: str, rate: float, words: int = asking.WORDS, **more: Any) -> HttpProbe:
    model, text = orders.the_model(system), "What is the answer?"
    right = asking.right_answer(model.entered["uri"], text, asking.WORDS)  # with which a long one begins, too
    return _probe(name, rate, system.service(GATEWAY), asking.question(model, text, words), expect_words=right, **more)


def _questions(system: Platform, rate: float = _RATE) -> HttpProbe:
    return _asking(system, _QUESTIONS, system.pace(rate))


def _profiles(system: Platform, rate: float = _RATE) -> HttpProbe:
    page = system.by(system.customer, sessions.PROFILE)
    return _probe(_PROFILES, system.pace(rate), system.website, page, expect_words=system.customer.email)


def _come(system: Platform, probes: Sequence[HttpProbe | WriteProbe], ledger: str = "", **more: Any) -> Customers:
    """The first of them leads; all count but those who are to be refused."""
    counted = {one.name: "all" for one in probes if one.name not in _CLOSED} if len(probes) > 1 else {}
    run = system.observer.start(ProbePlan(probes, LONGEST_S, unguarded=list(_CLOSED)))
    spec = TrafficSpec(
        titles=_TITLES, groups=counted, writes_noun="projects", min_successes=_NEEDED, min_writes=_NEEDED
    )
    return Customers(run, ledger, probes[0].name, specification=spec, **more)


def _use(system: Platform, rate: float, needed: int) -> Customers:
    change = system.by(system.customer, f"PATCH /users/{system.id_of(system.customer)}", {"purpose": "Acceptance"})
    slowly = [
        _asking(system, _LONG, 1.0, _LONG_WORDS),  # a second: one or two are always under way
        _asking(system, _SLOW, _SLOW_RATE, sending_s=_SENDING_S),
        _probe("slow-changes", _SLOW_RATE, system.website, change, sending_s=_SENDING_S),
    ]
    customers = _come(system, [_questions(system, rate), _profiles(system, rate), *slowly])
    customers.specification = replace(customers.specification, min_requests_in_release=needed)
    return customers


def _come_and_go(system: Platform) -> Customers:
    """Beside them somebody tries every second what must open nothing."""
    model, who, gateway = orders.the_model(system), system.customer, system.service(GATEWAY)
    ended, revoked = system.log_in(who, remember_me=True), system.new_key(who)
    system.surely(sessions.logging_out(ended))
    system.do(who, f"DELETE /credentials/{revoked['id']}")
    closed = (
        (system.website, bearing(system.lasting(ended["access_token"]), sessions.PROFILE)),
        (gateway, asking.question(model, key=revoked["key"])),
        (gateway, asking.question(model, key=refused.invented_key())),
    )
    tries = [_probe(name, 1.0, *how, expect_status=(401, 503)) for name, how in zip(_CLOSED, closed, strict=True)]
    every_other_second = _probe(_LOG_INS, 0.5, system.website, system.logging_in(who), expect_words="access_token")
    return _come(system, [_questions(system), every_other_second, *tries])


def _create(system: Platform) -> Customers:
    who, ledger, name = system.customer, new_ledger(system), "Project {seq}"
    call = system.by(who, "POST /projects/", {"name": name, "description": "{note}"})
    urls, headers = [system.website.base + call.path], {"Host": system.website.host, **call.headers}
    told, rate = {"id": "project.id"}, system.pace(_RATE)
    probe = WriteProbe(
        _PROJECTS,
        rate,
        urls,
        headers,
        call.body,
        told,
        ledger,
        written_facts={"name": name},
        expect_status=(200,),
        rejected=_SURELY_NOT,
    )
    return _come(
        system,
        [probe],
        ledger,
        projects=lambda: (one["project"] for one in system.listed(who, "/projects/?", "projects")),
    )


DOING: Mapping[str, Callable[[Platform], Customers]] = {
    "asking questions": lambda system: _come(system, [_questions(system)]),
    "opening their profiles": lambda system: _come(system, [_profiles(system)]),
    "asking questions and opening their profiles": lambda system: _use(system, _RATE, _IN_SHUTDOWN),
    "busy with questions and profiles": lambda system: _use(system, _BUSY_RATE, TrafficSpec().min_requests_in_release),
    "asking questions and logging in": _come_and_go,
    "creating projects": _create,
}


def tried_in_vain(traffic: Traffic, since: float) -> list[Attempt]:
    """Ends the customers; what was tried with ended sessions and dead keys from a moment of their clock on."""
    traffic.stop()
    return [one for one in traffic.attempts(*_CLOSED) if one.start >= since]


def opened_nothing() -> ComplaintMatcher[Sequence[Attempt]]:
    """Matches when none of them was accepted. Raises Unknown when one kind was never answered."""

    def complaints(attempts: Sequence[Attempt]) -> list[str]:
        if untried := _CLOSED.keys() - {one.probe for one in attempts if one.status}:
            raise Unknown(f"nobody was answered who came with this: {', '.join(sorted(untried))}")
        return sorted({f"{_CLOSED[one.probe]} (status {one.status})" for one in attempts if one.status and not one.ok})

    return without_complaints("a refusal for every ended session and every dead key", complaints)


def were_told_why(limit: float) -> ComplaintMatcher[Sequence[Attempt]]:
    """Matches when each who was not served heard in time that the database is away, or that nobody knows."""

    def complaints(attempts: Sequence[Attempt]) -> list[str]:
        clear = ("database_unavailable", "outcome_unknown")
        found = {f"somebody was told: {one.error}" for one in attempts if not any(word in one.error for word in clear)}
        longest = max(one.seconds for one in attempts)
        return sorted(found) + ([f"somebody was told after {longest:.1f} s"] if longest > limit else [])

    return without_complaints(f"every refusal with its reason within {limit:g} s", complaints)
