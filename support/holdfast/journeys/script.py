"""Turns sentences into the steps that the observer's agent performs: one for each request."""

from __future__ import annotations

import os
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any
from urllib.parse import urlsplit

from holdfast.base.errors import Unknown
from holdfast.base.explanation import Explanation
from holdfast.journeys.signing_in import Claim, claim_of, is_signed_in, replaces, signs_out
from holdfast.observer.agent.journeys import templates
from holdfast.profiles import Profile, sentences
from holdfast.profiles.actions import PLACEHOLDER, VERBS, Action, placeholders
from holdfast.profiles.sentences import Said
from holdfast.report.redaction import REDACTOR

Step = dict[str, Any]
Given = Sequence[tuple[str, Any]]  # names and values, later ones winning; a value may speak of earlier ones

_REQUESTS = {"submit": 2}  # of one step, without redirects


@dataclass(slots=True)
class Names:
    """What {id} stands for. It is new for an action that creates something, unless it is still unused by that one."""

    make: Callable[[], str]
    current: str = ""
    borrowed: bool = True  # whether it is the name of something that another customer or step has created
    used: set[str] = field(default_factory=set)  # by these actions

    def of(self, name: str, action: Action) -> str:
        if not self.current or (action.creates and (self.borrowed or name in self.used)):
            self.current, self.borrowed, self.used = self.make(), False, set()
        self.used.add(name)
        return self.current


@dataclass(frozen=True, slots=True)
class WritingAction:
    """An action that creates something, with the steps that find and remove it; either may be empty."""

    sentence: str
    read: Sequence[Step]
    undo: Sequence[Step]
    sign_in: Sequence[Step] = ()  # of its customer, if a later step of the script signs out
    undone_by: str = ""  # the action that `undo` performs, as the profile names it


@dataclass(slots=True)
class Script:
    """The steps of some sentences, and the writes among them."""

    actions: Mapping[str, Action]
    names: Names | None = None  # None: {id} stays what it is
    steps: list[Step] = field(default_factory=list)
    writes: list[WritingAction] = field(default_factory=list)
    sign_in: list[Step] = field(default_factory=list)  # empty unless it is among these steps
    claim: tuple[Claim, str] = (Claim.NONE, "")  # of the customer's sign-in so far, with the name of its action
    earlier: Sequence[Step] = ()  # the customer's sign-in before these steps
    _begun: int = 0  # the first step of the latest sentence

    def add(self, said: Said, given: Given = (), outer: Sequence[int] = ()) -> Script:
        """Appends an action. `given`: values from a table, or from the action of which it is a step."""
        self._begun = len(self.steps)
        return self._add(said, given, outer)

    def _add(self, said: Said, given: Given, outer: Sequence[int]) -> Script:
        action, first, writes = self.actions[said.name], len(self.steps), list(outer)
        before = self.claim, self.sign_in
        values = [*given, *said.values.items()]
        values += [(name, value) for name, value in action.values.items() if name not in dict(values)]
        uses_id = action.creates or {"id", "uuid"} & set(placeholders([values, action.model_dump()]))
        name = self.names.of(said.name, action) if self.names and uses_id else ""
        if action.creates and self.names:
            writes.append(len(self.writes))
            kept = {name for one in sentences.within(self.actions, said.name) for name in one.keep}
            same = [(name, value) for name, value in values if name not in kept]  # else: of the record it was given
            read, undo = self._apart(action.confirmed_by, same), self._apart(action.undone_by, same)
            self.writes.append(WritingAction(said.sentence, read, undo, undone_by=action.undone_by))
        for sentence in action.steps:
            self._add(said_in(self.actions, sentence), values, writes)
        if not action.steps:
            more = {
                "id": name,
                "writes": writes,
                "confirms": [],
                "sign_in_pages": sentences.sign_in_pages(self.actions),
                "signed_in": is_signed_in(self.claim, self.actions),
            }
            self.steps.append(_step(said, action, values) | more)
        self.steps[first]["id"] = self.steps[first]["id"] or name
        self.steps[-1]["confirms"] += writes[len(outer) :]
        if signs_out(said.name, action):
            return self._signed_out()
        if claim_of(said.name, action, signs_in=True) == Claim.CALLED_SO:  # a code may follow the password
            for one in self.steps[first:]:
                one["signs_in"] |= _sends_secret(one) and not one["writes"] and one["sign_in"] is not False
        claim = claim_of(said.name, action, signs_in=any(one["signs_in"] for one in self.steps[first:])), said.name
        if action.sign_in is False:
            self._choose(*before)
        elif replaces(claim, before[0], self.actions):
            self._choose(claim, self._signing_in(first, named=claim[0] == Claim.NAMED))
        return self

    def _signed_out(self) -> Script:
        """The next sign-in is a first one again. What was written stays with the account that wrote it."""
        former = [dict(one) for one in self.sign_in or self.earlier]
        self.writes = [replace(one, sign_in=one.sign_in or former) for one in self.writes]
        self.claim = Claim.NONE, ""
        return self

    def _signing_in(self, first: int, *, named: bool) -> list[Step]:
        """The steps of an action up to the last that signs in, after the pages that it needs, as for a CSRF token."""
        for one in self.steps[first:] if named else ():
            one["signs_in"] = True
        last = max(number for number, one in enumerate(self.steps) if one["signs_in"])
        while first and (page := self.steps[first - 1])["method"] == "GET":
            if first <= self._begun and page["keep"].keys().isdisjoint(used(self.steps[first : last + 1])):
                break
            first -= 1
        return [one for one in self.steps[first : last + 1] if not one["writes"]]

    def _choose(self, claim: tuple[Claim, str], steps: list[Step]) -> None:
        self.claim, self.sign_in = claim, steps
        for one in self.steps:
            one["grants"] = "" if not any(one is its for its in steps) else "last" if one is steps[-1] else "part"

    def _apart(self, sentence: str, given: Given) -> Sequence[Step]:
        steps = Script(self.actions).add(said_in(self.actions, sentence), given).steps if sentence else []
        return [one | {"signed_in": is_signed_in(self.claim, self.actions)} for one in steps]


def said_in(actions: Mapping[str, Action], sentence: str) -> Said:
    """Raises Unknown for a sentence that names no action."""
    if not (found := sentences.said(sentence, actions)):
        raise Unknown(f'the profile has no action "{sentence}"{sentences.hint(sentence, actions)}')
    return found


def _step(said: Said, action: Action, values: Given) -> Step:
    step = action.model_dump(exclude={*VERBS, "steps", "confirmed_by", "undone_by"})
    method = action.method or ("POST" if action.submit else action.verb.upper())
    step |= {"verb": action.verb, "method": method, "target": getattr(action, action.verb), "values": list(values)}
    signs_in = action.signs_in or (not action.creates and any(":" in one for one in placeholders(values)))
    if not (action.keep or action.then_send or action.basic):  # a payment sends a secret, too
        signs_in = signs_in and claim_of(said.name, action, signs_in=True) != Claim.NONE
    signs_in = signs_in or bool(action.sign_in)
    return {**_with_places(step, dict(values)), "sentence": said.sentence, "signs_in": signs_in}


def _sends_secret(step: Step) -> bool:
    return any(":" in name for name in placeholders([step[key] for key in ("json", "form", "text", "values")]))


def _with_places(part: Any, values: Mapping[str, Any]) -> Any:
    """With {secret:passwords/{user}} spelt out."""
    if isinstance(part, dict):
        return {key: _with_places(one, values) for key, one in part.items()}
    if isinstance(part, list | tuple):
        return [_with_places(one, values) for one in part]
    if not isinstance(part, str):
        return part

    def spelt(place: str) -> str:
        return PLACEHOLDER.sub(lambda one: templates.as_text(values.get(one[1], one[0])), place)

    return PLACEHOLDER.sub(lambda one: f"{{{spelt(one[1])}}}" if ":" in (one[1] or "") else one[0], part)


def needed(steps: Sequence[Step]) -> Iterator[str]:
    """The values that these steps use before they give or keep them themselves."""
    known = {"prefix", "customer"}
    for step in steps:
        known |= {"id", "uuid"} if step["id"] else set()
        for name, value in step["values"]:
            yield from (one for one in placeholders(value) if ":" not in one and one not in known)
            known.add(name)
        request = {key: one for key, one in step.items() if key not in ("values", "sentence", "then_send")}
        yield from (one for one in placeholders(request) if ":" not in one and one not in known)
        known |= step["keep"].keys()
        yield from (one for one in placeholders(step["then_send"]) if ":" not in one and one not in known)


def used(steps: Sequence[Step]) -> set[str]:
    """Of those, the ones that reach a request: an action is also given values for which it has no use."""
    found = set[str]()
    for step in reversed(steps):
        found -= step["keep"].keys()
        found.update(placeholders({key: one for key, one in step.items() if key not in ("values", "sentence")}))
        for name, value in reversed(step["values"]):
            if name in found:
                found = found - {name} | set(placeholders(value))
    return {"id" if name == "uuid" else name for name in found if ":" not in name}


def places(part: Any) -> list[str]:
    """The secrets that it names. Raises Unknown for one whose place would come from an answer."""
    found = list(dict.fromkeys(one for one in placeholders(part) if ":" in one))
    if unknown := [one for one in found if "{" in one]:
        raise Unknown(f"{{{unknown[0]}}} can only be filled in from the sentence, its table or `values`")
    return found


def secrets_of(part: Any, read: Callable[[str], str]) -> dict[str, str]:
    """Return the value of each secret that a part of a script names, and register it for redaction.

    `read` is called with <secret>/<key>. Raises Unknown if a secret or an environment variable is missing.
    """
    values = {}
    for placeholder in places(part):
        kind, _, name = placeholder.partition(":")
        if kind != "env":
            values[placeholder] = read(name)
        elif os.environ.get(name):
            values[placeholder] = os.environ[name]
        else:
            remedy = "Export it, or use {secret:<secret>/<key>}."
            raise Unknown(Explanation(f"the variable {name} is not set", remedies=[remedy]))
    REDACTOR.register(*values.values())
    return values


def secret_variables(profiles: Iterable[Profile]) -> list[str]:
    """Return the names of the environment variables that the profiles' actions take secrets from."""
    actions: list[dict[str, Any]] = []
    for profile in profiles:
        for site in profile.web.values():
            actions.extend(action.model_dump() for action in site.actions.values())
    return [name.removeprefix("env:") for name in placeholders(actions) if name.startswith("env:")]


def other_hosts(actions: Mapping[str, Action]) -> list[str]:
    """Those that actions name in a whole URL."""
    return [host for one in actions.values() if one.verb and (host := urlsplit(getattr(one, one.verb)).netloc)]


def seconds(steps: Sequence[Step]) -> float:
    """How long they may take."""
    return float(sum(one["wait_s"] + one["timeout_s"] * requests([one]) for one in steps))


def requests(steps: Sequence[Step]) -> int:
    """How many they send, without redirects."""
    return sum(_REQUESTS.get(one["verb"], 1) for one in steps)
