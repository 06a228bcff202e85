"""One customer of a website: a session that the observer's agent continues with each action."""

from __future__ import annotations

import contextlib
import copy
import itertools
import secrets
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any

from holdfast.base import interrupts
from holdfast.base.errors import Unknown
from holdfast.base.explanation import Detail, Explanation
from holdfast.base.terminal import activity
from holdfast.journeys import script
from holdfast.journeys.destination import site_for
from holdfast.journeys.readiness import await_website
from holdfast.journeys.script import Names, Script, Step
from holdfast.journeys.signing_in import Claim, credentials
from holdfast.observer.agent.failure import NetworkFailure
from holdfast.observer.agent.journeys.performer import SEQ, ActionResult
from holdfast.observer.agent.journeys.sign_in import Grant, adopt, holds
from holdfast.observer.agent.web import TOO_MANY
from holdfast.observer.run import ObserverError
from holdfast.profiles.actions import Action
from holdfast.report.caveats import attach_caveat
from holdfast.report.redaction import REDACTOR, redact
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.traffic import Traffic
from holdfast.verdicts.attempts import Attempt

Session = Mapping[str, Any]

# The labels in the explanation of a wrong answer.
ACTION = "Action"
EXPECTED = "Expected"

ONCE = "000000"  # in the place of an attempt's number; the three digits after it differ
_PATIENCE_S = 65.0  # for a rate limit, which is often counted by the minute
_BATCH = 200  # records in the first query, and in any that changes something
_LARGEST_BATCH = 1024 * 1024  # characters of the sessions of a later one: each query fetches a whole list anew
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
    secrets: dict[str, str] = field(default_factory=dict, repr=False)
    changes: list[tuple[Step, Session]] = field(default_factory=list, repr=False)  # steps that were no GET, in order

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
    claim: tuple[Claim, str] = (Claim.NONE, "")  # see Script
    grant: Grant = field(default_factory=dict, repr=False)
    traffic: Traffic | None = None  # that shares its session

    @property
    def known(self) -> dict[str, Any]:
        """Its own values, and else those of the other customers."""
        return {**self.shared.values, **self.values, "prefix": self.shared.prefix, "customer": self.name}

    def script(self, *, repeated: bool = False) -> Script:
        """An empty one that goes on with its {id}; `repeated`: each attempt creates things of its own."""
        latest = str(self.known.get("id", ""))
        if repeated:
            return Script(
                self.actions, Names(lambda: self.shared.name(SEQ), latest), claim=self.claim, earlier=self.sign_in
            )
        if self.names is None or self.names.borrowed:
            self.names = Names(self.shared.name, latest)
        return Script(self.actions, self.names, claim=self.claim, earlier=self.sign_in)

    def follow(self, traffic: Traffic) -> None:
        """Its later steps go by the sign-ins of this traffic, and the report tells of those that a refusal caused."""

        def tell() -> None:
            if times := len(self.signed_out()):
                how_often = "once" if times == 1 else f"{times} times"
                attach_caveat(
                    f"Customers of {target_of(self.system)} were refused as signed out, so holdfast signed in again "
                    f'{how_often}. To forbid that, add "Then no customer was signed out".'
                )

        self.traffic = traffic
        self.system.clean_up("tell whether customers were signed out", tell)
        # Clean-ups run in reverse order, so this comes after the end of the traffic and before the removal.
        self.system.clean_up("wait until the website is ready", lambda: await_website(self.system))

    def signed_out(self) -> list[Attempt]:
        """The sign-ins of its traffic that followed a refusal, as far as the journal has been read."""
        return [one for one in self._sign_ins() if one.facts["signed_in"] == "refused"]

    def _sign_ins(self) -> list[Attempt]:
        attempts = self.traffic.run.journal.attempts() if self.traffic else ()
        return [one for one in attempts if "signed_in" in one.facts]

    def _catch_up(self) -> None:
        if not (self.traffic and self.sign_in):
            return
        if not (run := self.traffic.run).journal.ended:
            with contextlib.suppress(ObserverError):  # its node may be cut off
                run.read()
        grants = (run.private.of(one).get("grant") for one in self._sign_ins() if run.private)
        self._take(max(filter(None, grants), key=lambda one: one["at"], default={}))

    def _take(self, new: Grant) -> None:
        if new and holds(self.grant, self.cookies, self.headers) and new["at"] > self.grant["at"]:
            self.values, self.cookies, self.headers = copy.deepcopy((self.values, self.cookies, self.headers))
            adopt(new, self.values, self.cookies, self.headers)
            self.grant = new
            _register(new["values"].values(), new["cookies"], new["headers"])

    def told(self, steps: Sequence[Step]) -> dict[str, Any]:
        """What the agent needs for these steps. Raises Unknown for a secret that is not there."""
        self._catch_up()
        known = self.shared.secrets
        known |= script.secrets_of(
            [steps, self.sign_in], lambda place: known.get(f"secret:{place}") or self.system.secret(place)
        )
        return {
            "site": site_for(self.system, self.actions, [*steps, *self.sign_in]),
            "secrets": dict(known),
            "session": {"values": self.known, "cookies": self.cookies, "headers": self.headers, "grant": self.grant},
            "private": credentials(self.actions),
            "sign_in": list(self.sign_in),
            "steps": list(steps),
        }

    def perform(self, steps: Sequence[Step], attempt: str = ONCE) -> ActionResult:
        """Have the observer send these requests, until one fails.

        The customer's session changes only if the observer has renewed the sign-in; `go_on` takes over the rest.
        Raises Unknown if a request has failed for a reason that says nothing about the website.
        """
        query = {"kind": "actions", "seq": attempt, **self.told(steps)}
        response = self.system.observer.ask(query, script.seconds(steps) + _PATIENCE_S)
        result = _read(response, steps)
        _register([result.values.get(name) for name in query["private"]], {}, {})
        if not any(step.get("grants") for step in steps):
            self._take(result.grant)
        self._raise_if_inconclusive(result, steps)
        return result

    def _raise_if_inconclusive(self, result: ActionResult, steps: Sequence[Step]) -> None:
        if result.no_value:
            raise Unknown(lacking(steps[result.step]["sentence"], result.no_value, self.actions))
        if result.failure == NetworkFailure.UNREADABLE:
            raise Unknown(explain_wrong_answer("An answer could not be read, so nothing is known.", result, steps))
        if result.failure == NetworkFailure.UNRESOLVED:
            headline = "The cluster's DNS does not know a host, so nothing is known."
            remedy = "Correct the host in the profile. A `url` whose name has no dot is a Service of its namespace."
            raise Unknown(replace(explain_wrong_answer(headline, result, steps), remedies=[remedy]))
        if result.step >= 0 and result.status == TOO_MANY:
            failed_step = steps[result.step]
            if TOO_MANY not in failed_step["expect"]["status"]:
                raise Unknown(
                    f"the website answers {request_of(failed_step)} with 429 for longer than a minute: "
                    "raise its rate limit, or exempt the observer's pods from it"
                )

    def go_on(self, done: ActionResult, performed: Script) -> None:
        """Takes over the session with which a script has ended."""
        tokens = {name for step in performed.steps if step["signs_in"] for name in step["keep"]}
        borrowed = ("id", "uuid") if performed.names and performed.names.borrowed else ()
        values = {name: value for name, value in done.values.items() if name not in borrowed}
        self.values |= values
        self.shared.values |= {name: value for name, value in values.items() if name not in tokens}
        self.cookies, self.headers = done.cookies, done.headers
        if done.step < 0 and performed.claim[0] == Claim.NONE:  # it has signed out, or never in
            self.sign_in, self.claim, self.grant, self.traffic = (), performed.claim, {}, None
        elif done.step < 0 and performed.sign_in:
            self.traffic = self.traffic if performed.sign_in == self.sign_in else None  # that of another account
            self.sign_in, self.claim, self.grant = performed.sign_in, performed.claim, done.grant

    def for_each(
        self, told: Mapping[str, Any], sessions: Sequence[Session], at_once: int, *, look: bool
    ) -> list[ActionResult]:
        """Performs the same steps for each of many records. When the website hangs, the rest are not tried.

        After Ctrl-C a request has only a short time, and the first one that hangs ends it.
        """
        if self.traffic and self.traffic.run.journal.safe_concurrency:
            at_once = min(at_once, self.traffic.run.journal.safe_concurrency)
        each_s, found, hung = (
            script.seconds(told["steps"]) + _PATIENCE_S,
            dict[int, ActionResult](),
            list[ActionResult](),
        )
        size, most = _BATCH, max(_BATCH, _LARGEST_BATCH // len(repr(sessions[-1:])) if look else 0)
        while left := [place for place in range(len(sessions)) if place not in found][:size]:
            hasty = interrupts.is_stopping()
            how = {"sessions": [sessions[place] for place in left], "at_once": at_once, "look": look, "each_s": each_s}
            how |= {"steps": [_hasty(step) for step in told["steps"]]} if hasty else {}
            progress = f"{'reading' if look else 'removing'} test records: {len(found)} of {len(sessions)} done"
            with activity(progress if len(sessions) > 1 else ""):
                answers = self.system.observer.ask({"kind": "actions_for_each", **told, **how}, each_s + _BEGUN_S)
            ends = {place: _read(one, ()) for place, one in zip(left, answers["done"], strict=True) if one}
            found |= ends
            size = max(_BATCH, min(most, 2 * len(ends)))
            unanswered = [*filter(hangs, ends.values())]
            hung = [*hung, *unanswered] if hasty or len(unanswered) == len(ends) else []
            if answers["silent"] or len(hung) >= (1 if hasty else _HUNG):
                last = _read(answers["silent"], ()) if answers["silent"] else hung[-1]
                found = dict.fromkeys(range(len(sessions)), last) | found
        return [found[place] for place in range(len(sessions))]


def hangs(done: ActionResult) -> bool:
    """Whether a request has got no answer, or a proxy's that it has got none."""
    return bool(done.came) and done.status in (0, _GATEWAY_TIMEOUT)


def _hasty(step: Step) -> Step:
    return {**step, "timeout_s": min(step["timeout_s"], _HASTY_S), "wait_s": min(step["wait_s"], _HASTY_S)}


def _read(told: Mapping[str, Any], steps: Sequence[Step]) -> ActionResult:
    """With whatever credentials it has brought made known to the redactor."""
    done = ActionResult(**{name: told[name] for name in ActionResult.__slots__})
    tokens = [done.values.get(name) for step in steps if step["signs_in"] for name in step["keep"]]
    if steps:
        _register(tokens, done.cookies, done.headers)
    done.expected, done.came = redact(done.expected), redact(done.came)
    return done


def _register(tokens: Iterable[Any], cookies: Mapping[str, Mapping[str, str]], headers: Mapping[str, str]) -> None:
    found = [*tokens, *headers.values(), *(one for jar in cookies.values() for one in jar.values())]
    REDACTOR.register(*(one for one in found if isinstance(one, str) and len(one) >= _SHORTEST_TOKEN))


def target_of(system: Installation) -> str:
    """Its first website, in words."""
    return f'the website "{next(iter(system.profile.web))}"'


def request_of(step: Step) -> str:
    """As the profile has it, so without the values."""
    return f"the form of {step['target']}" if step["verb"] == "submit" else f"{step['method']} {step['target']}"


def explain_wrong_answer(headline: str, result: ActionResult, steps: Sequence[Step]) -> Explanation:
    """Explain which of the steps has failed, what it expected and what it got. Secrets are masked."""
    step = steps[result.step]
    request = request_of(step)
    if result.filled:
        request += f", {result.filled}"
    action = f"{step['sentence']} ({request})"
    return Explanation(
        headline,
        context=[Detail(ACTION, redact(action)), Detail(EXPECTED, redact(result.expected))],
        observations=[redact(result.came)],
    )


def lacking(sentence: str, name: str, actions: Mapping[str, Action]) -> str:
    """Why a step cannot be done, with the remedy."""
    keepers = " or ".join(f'"{one}"' for one, action in actions.items() if name in action.keep)
    remedy = (
        f"{keepers} must come before it" if keepers else "give it in the sentence, a column of a table, or `values`"
    )
    return f'"{sentence}" needs {{{name}}}, which no earlier step has kept or given: {remedy}'


def wrong_answer(done: ActionResult, steps: Sequence[Step]) -> str:
    """Return `explain_wrong_answer` as text without a headline, for plugins of earlier releases."""
    return "\n".join(str(entry) for entry in explain_wrong_answer("", done, steps).entries())
