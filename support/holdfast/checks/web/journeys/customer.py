"""One customer of a website: a session that the observer's agent continues with each action."""

from __future__ import annotations

import itertools
import secrets
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from holdfast.base import interrupts
from holdfast.base.waiting import Unknown
from holdfast.checks.web.journeys import script
from holdfast.checks.web.journeys.script import Names, Script, Step
from holdfast.observer.agent.failure import NetworkFailure
from holdfast.observer.agent.journeys import SEQ, Done
from holdfast.observer.agent.web import TOO_MANY
from holdfast.profiles.actions import Action
from holdfast.report.redaction import REDACTOR, redact
from holdfast.scenario.installation import Installation

Session = Mapping[str, Any]

ONCE = "000000"  # in the place of an attempt's number; the three digits after it differ
_PATIENCE_S = 65.0  # for a rate limit, which is often counted by the minute
_BATCH = 200  # records in one query
_BEGUN_S = 5.0  # of a query, after which it begins no further record: Ctrl-C is heard between two
_HUNG = 4  # records in a row, after which the website counts as hanging
_HASTY_S = 2.0  # for a request after Ctrl-C
_GATEWAY_TIMEOUT = 504
_SHORTEST_TOKEN = 12  # characters; shorter cookies are settings


@dataclass(slots=True)
class Shared:
    """What the customers of a scenario have in common."""

    prefix: str = field(default_factory=lambda: f"hf{secrets.token_hex(4)}")  # small letters and digits fit any field
    numbers: Iterator[int] = field(default_factory=itertools.count)
    values: dict[str, Any] = field(default_factory=dict)  # the latest of each, but for tokens
    secrets: dict[str, str] = field(default_factory=dict)

    def name(self, attempt: str = ONCE) -> str:
        """A new {id}. All are equally long, so that none contains another."""
        return f"{self.prefix}{attempt}{next(self.numbers):03d}"


@dataclass(slots=True)
class Customer:
    """`system` has the website of these actions as its first one."""

    system: Installation
    actions: Mapping[str, Action]
    name: str = "customer"
    shared: Shared = field(default_factory=Shared)
    values: dict[str, Any] = field(default_factory=dict)
    cookies: dict[str, dict[str, str]] = field(default_factory=dict)
    headers: dict[str, str] = field(default_factory=dict)
    sign_in: Sequence[Step] = ()
    names: Names | None = None

    @property
    def known(self) -> dict[str, Any]:
        """Its own values, and else those of the other customers."""
        return {**self.shared.values, **self.values, "prefix": self.shared.prefix, "customer": self.name}

    def script(self, *, repeated: bool = False) -> Script:
        """An empty one that goes on with its {id}; `repeated`: each attempt creates things of its own."""
        latest = str(self.known.get("id", ""))
        if repeated:
            return Script(self.actions, Names(lambda: self.shared.name(SEQ), latest))
        if self.names is None or self.names.borrowed:
            self.names = Names(self.shared.name, latest)
        return Script(self.actions, self.names)

    def told(self, steps: Sequence[Step]) -> dict[str, Any]:
        """What the agent needs for these steps. Raises Unknown for a secret that is not there."""
        site, known = self.system.profile.site, self.shared.secrets
        known |= script.secrets_of(
            [steps, self.sign_in], lambda place: known.get(f"secret:{place}") or self.system.secret(place)
        )
        return {
            "site": {"url": site.url, "base": self.system.website.base, "hosts": script.other_hosts(self.actions)},
            "secrets": dict(known),
            "session": {"values": self.known, "cookies": self.cookies, "headers": self.headers},
            "sign_in": list(self.sign_in),
            "steps": list(steps),
        }

    def perform(self, steps: Sequence[Step], attempt: str = ONCE) -> Done:
        """Leaves its session as it is. Raises Unknown when a value is lacking, or a rate limit does not let it in."""
        question = {"kind": "actions", "seq": attempt, **self.told(steps)}
        done = _read(self.system.observer.ask(question, script.seconds(steps) + _PATIENCE_S), steps)
        if done.no_value:
            raise Unknown(lacking(steps[done.step]["sentence"], done.no_value, self.actions))
        if done.failure == NetworkFailure.UNRESOLVED:
            remedy = "Correct the host in the profile. A `url` whose name has no dot is a Service of its namespace."
            told = f"The cluster's DNS does not know a host, so nothing is known.\n{wrong_answer(done, steps)}"
            raise Unknown(f"{told}\nRemedy:    {remedy}")
        if done.step >= 0 and done.status == TOO_MANY and TOO_MANY not in steps[done.step]["expect"]["status"]:
            remedy = "raise its rate limit, or exempt the observer's pods from it"
            raise Unknown(
                f"the website answers {request_of(steps[done.step])} with 429 for longer than a minute: {remedy}"
            )
        return done

    def go_on(self, done: Done, performed: Script) -> None:
        """Takes over the session with which a script has ended."""
        tokens = {name for step in performed.steps if step["signs_in"] for name in step["keep"]}
        borrowed = ("id", "uuid") if performed.names and performed.names.borrowed else ()
        values = {name: value for name, value in done.values.items() if name not in borrowed}
        self.values |= values
        self.shared.values |= {name: value for name, value in values.items() if name not in tokens}
        self.cookies, self.headers = done.cookies, done.headers
        self.sign_in = performed.sign_in if performed.sign_in and done.step < 0 else self.sign_in

    def for_each(self, told: Mapping[str, Any], sessions: Sequence[Session], at_once: int, *, look: bool) -> list[Done]:
        """Performs the same steps for each of many records. When the website hangs, the rest are not tried.

        After Ctrl-C a request has only a short time, and the first one that hangs ends it.
        """
        each_s, found, hung = script.seconds(told["steps"]) + _PATIENCE_S, dict[int, Done](), list[Done]()
        while left := [place for place in range(len(sessions)) if place not in found][:_BATCH]:
            hasty = interrupts.is_stopping()
            how = {"sessions": [sessions[place] for place in left], "at_once": at_once, "look": look, "each_s": each_s}
            how |= {"steps": [_hasty(step) for step in told["steps"]]} if hasty else {}
            answers = self.system.observer.ask({"kind": "actions_for_each", **told, **how}, each_s + _BEGUN_S)
            ends = {place: _read(one, ()) for place, one in zip(left, answers["done"], strict=True) if one}
            found |= ends
            unanswered = [*filter(hangs, ends.values())]
            hung = [*hung, *unanswered] if hasty or len(unanswered) == len(ends) else []
            if answers["silent"] or len(hung) >= (1 if hasty else _HUNG):
                last = _read(answers["silent"], ()) if answers["silent"] else hung[-1]
                found = dict.fromkeys(range(len(sessions)), last) | found
        return [found[place] for place in range(len(sessions))]


def hangs(done: Done) -> bool:
    """Whether a request has got no answer, or a proxy's that it has got none."""
    return bool(done.came) and done.status in (0, _GATEWAY_TIMEOUT)


def _hasty(step: Step) -> Step:
    return {**step, "timeout_s": min(step["timeout_s"], _HASTY_S), "wait_s": min(step["wait_s"], _HASTY_S)}


def _read(told: Mapping[str, Any], steps: Sequence[Step]) -> Done:
    """With whatever credentials it has brought made known to the redactor."""
    done = Done(**{name: told[name] for name in Done.__slots__})
    tokens = [done.values.get(name) for step in steps if step["signs_in"] for name in step["keep"]]
    tokens += [*done.headers.values(), *(one for jar in done.cookies.values() for one in jar.values())] if steps else []
    REDACTOR.register(*(one for one in tokens if isinstance(one, str) and len(one) >= _SHORTEST_TOKEN))
    done.expected, done.came = redact(done.expected), redact(done.came)
    return done


def target_of(system: Installation) -> str:
    """Its first website, in words."""
    return f'the website "{next(iter(system.profile.web))}"'


def request_of(step: Step) -> str:
    """As the profile has it, so without the values."""
    return f"the form of {step['target']}" if step["verb"] == "submit" else f"{step['method']} {step['target']}"


def wrong_answer(done: Done, steps: Sequence[Step]) -> str:
    """The action, what was expected and what came, as lines of a failure."""
    step = steps[done.step]
    action = f"{step['sentence']} ({request_of(step)}{f', {done.filled}' if done.filled else ''})"
    return redact(f"Action:    {action}\nExpected:  {done.expected}\nSeen:      {done.came}")


def lacking(sentence: str, name: str, actions: Mapping[str, Action]) -> str:
    """Why a step cannot be done, with the remedy."""
    keepers = " or ".join(f'"{one}"' for one, action in actions.items() if name in action.keep)
    remedy = (
        f"{keepers} must come before it" if keepers else "give it in the sentence, a column of a table, or `values`"
    )
    return f'"{sentence}" needs {{{name}}}, which no earlier step has kept or given: {remedy}'
