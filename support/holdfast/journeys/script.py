"""Expands a profile's actions into a script for the observer. Each step of a script is one HTTP request."""

from __future__ import annotations

import os
import re
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any
from urllib.parse import urlsplit

from holdfast.base.errors import Unknown
from holdfast.base.explanation import Explanation
from holdfast.base.public_text import PUBLIC_TEXT
from holdfast.facts.redaction import REDACTOR
from holdfast.journeys.signing_in import SignInCertainty, is_signed_in, replaces_sign_in, sign_in_certainty, signs_out
from holdfast.profiles import Profile, sentences
from holdfast.profiles.actions import PLACEHOLDER, VERBS, Action, placeholders
from holdfast.profiles.sentences import ActionMatch
lazy from holdfast.observer.agent.journeys import templates

Step = dict[str, Any]
# Placeholder names and their values. Later pairs override earlier ones, and may refer to them.
PlaceholderValues = Sequence[tuple[str, Any]]

# Where the public part of a path ends: at a query, at ";jsessionid=...", or at a segment as long as a token.
_MAY_BE_SECRET = re.compile(r"[?;#=]|[^/?;#=]{16,}")
_REQUESTS_PER_VERB = {"submit": 2}  # not counting redirects; all other verbs send one


@dataclass(slots=True)
class IdAllocator:
    """Chooses the value of the {id} placeholder for each action of a script."""

    generate_id: Callable[[], str]
    current: str = ""
    borrowed: bool = True  # whether the current {id} belongs to a record that another customer or step has created
    used: set[str] = field(default_factory=set)  # the names of the actions that have used the current {id}

    def id_for(self, name: str, action: Action) -> str:
        """Return the {id} for an action, which is normally the current one.

        An action that creates a record gets a new {id} if it has already used the current one, or if that belongs to
        another step's record.
        """
        if not self.current or (action.creates and (self.borrowed or name in self.used)):
            self.current, self.borrowed, self.used = self.generate_id(), False, set()
        self.used.add(name)
        return self.current


@dataclass(frozen=True, slots=True)
class WritingAction:
    """An action that creates something, with the steps that find and remove it; either may be empty."""

    phrase: str
    read: Sequence[Step]
    undo: Sequence[Step]
    sign_in: Sequence[Step] = ()  # signs in as the record's owner; set only if the script later signs out
    undone_by: str = ""  # the action that `undo` performs, as the profile names it


@dataclass(slots=True)
class Script:
    """The HTTP requests for a sequence of actions, and which of those actions create records or sign in."""

    actions: Mapping[str, Action]
    id_allocator: IdAllocator | None = None  # with None, no new {id} is generated
    steps: list[Step] = field(default_factory=list)
    writes: list[WritingAction] = field(default_factory=list)
    sign_in: list[Step] = field(default_factory=list)  # empty unless this script signs in
    # The action that currently counts as the sign-in, as (certainty, action name).
    sign_in_choice: tuple[SignInCertainty, str] = (SignInCertainty.NONE, "")
    earlier_sign_in: Sequence[Step] = ()  # the steps with which the customer signed in before this script
    _action_start: int = 0  # the index of the first step of the latest top-level action

    def add(self, call: ActionMatch, given: PlaceholderValues = (), enclosing_writes: Sequence[int] = ()) -> Script:
        """Append the requests of an action, and return this script.

        `given` holds placeholder values from a table or an enclosing action. `enclosing_writes` holds the indexes of
        the writing actions that this one is part of.
        """
        self._action_start = len(self.steps)
        self._expand_action(call, given, enclosing_writes)
        return self

    def _expand_action(self, call: ActionMatch, given: PlaceholderValues, enclosing_writes: Sequence[int]) -> None:
        """Append the requests of an action and of its nested actions, and track its writes and sign-in."""
        action = self.actions[call.name]
        start = len(self.steps)
        writes = list(enclosing_writes)
        previous_choice, previous_sign_in = self.sign_in_choice, self.sign_in
        values = [*given, *call.values.items()]
        values += [(name, value) for name, value in action.values.items() if name not in dict(values)]
        uses_id = action.creates or {"id", "uuid"} & set(placeholders([values, action.model_dump()]))
        record_id = self.id_allocator.id_for(call.name, action) if self.id_allocator and uses_id else ""
        if action.creates and self.id_allocator:
            writes.append(len(self.writes))
            self.writes.append(self._build_writing_action(call, values))
        for phrase in action.steps:
            self._expand_action(parse_action_call(self.actions, phrase), values, writes)
        if not action.steps:
            tracking = {
                "id": record_id,
                "writes": writes,
                "confirms": [],
                "sign_in_pages": sentences.sign_in_pages(self.actions),
                "signed_in": is_signed_in(self.sign_in_choice, self.actions),
            }
            self.steps.append(_build_step(call, action, values) | tracking)
        if not self.steps[start]["id"]:
            self.steps[start]["id"] = record_id
        self.steps[-1]["confirms"] += writes[len(enclosing_writes) :]

        if signs_out(call.name, action):
            for step in self.steps[start:]:
                step["signs_out"] = True
            self._record_sign_out()
            return
        certainty = self._detect_sign_in(call.name, self.steps[start:])
        if action.sign_in is False:
            self._set_sign_in(previous_choice, previous_sign_in)
        elif replaces_sign_in((certainty, call.name), previous_choice, self.actions):
            self._set_sign_in(
                (certainty, call.name),
                self._collect_sign_in_steps(start, explicit=certainty == SignInCertainty.EXPLICIT),
            )

    def _build_writing_action(self, call: ActionMatch, values: PlaceholderValues) -> WritingAction:
        """Build the requests that read back and delete the record that an action creates."""
        action = self.actions[call.name]
        kept_names: set[str] = set()
        for nested_action in sentences.walk_action(self.actions, call.name):
            kept_names.update(nested_action.keep)
        # An input that the action overwrites from its response refers to another record, so it is not passed on.
        inputs = [(name, value) for name, value in values if name not in kept_names]
        read = self._standalone_steps(action.confirmed_by, inputs)
        undo = self._standalone_steps(action.undone_by, inputs)
        return WritingAction(call.phrase, read, undo, undone_by=action.undone_by)

    def _detect_sign_in(self, action_name: str, steps: Sequence[Step]) -> SignInCertainty:
        """Return how certain it is that an action signs in.

        If its name or path says so, also mark each step that sends a secret: a one-time code may follow the password.
        """
        action = self.actions[action_name]
        if sign_in_certainty(action_name, action, signs_in=True) == SignInCertainty.BY_NAME_OR_PATH:
            for step in steps:
                if _sends_secret(step) and not step["writes"] and step["sign_in"] is not False:
                    step["signs_in"] = True
        return sign_in_certainty(action_name, action, signs_in=any(step["signs_in"] for step in steps))

    def _record_sign_out(self) -> None:
        """Mark the customer as signed out. Earlier writes remember the sign-in, to be read and deleted with it."""
        former_sign_in = [dict(step) for step in self.sign_in or self.earlier_sign_in]
        self.writes = [replace(write, sign_in=write.sign_in or former_sign_in) for write in self.writes]
        self.sign_in_choice = SignInCertainty.NONE, ""

    def _collect_sign_in_steps(self, start: int, *, explicit: bool) -> list[Step]:
        """Return the steps to replay in order to sign in again, for the sign-in action that begins at index `start`.

        They include preceding GET requests that it depends on, for example for a CSRF token. If the profile marks the
        action as the sign-in (`explicit`), all of its steps count.
        """
        if explicit:
            for step in self.steps[start:]:
                step["signs_in"] = True
        end = 1 + max(index for index, step in enumerate(self.steps) if step["signs_in"])
        while start and self.steps[start - 1]["method"] == "GET":
            page = self.steps[start - 1]
            if start <= self._action_start and page["keep"].keys().isdisjoint(used_placeholders(self.steps[start:end])):
                break
            start -= 1
        return [step for step in self.steps[start:end] if not step["writes"]]

    def _set_sign_in(self, choice: tuple[SignInCertainty, str], sign_in_steps: list[Step]) -> None:
        """Make these steps the script's sign-in, and mark them as such for the observer."""
        self.sign_in_choice, self.sign_in = choice, sign_in_steps
        for step in self.steps:
            if not any(step is sign_in_step for sign_in_step in sign_in_steps):
                step["grants"] = ""
            elif step is sign_in_steps[-1]:
                step["grants"] = "last"
            else:
                step["grants"] = "part"

    def _standalone_steps(self, action_text: str, given: PlaceholderValues) -> Sequence[Step]:
        """Return the requests of an action without adding them to this script, or [] if `action_text` is empty."""
        if not action_text:
            return []
        steps = Script(self.actions).add(parse_action_call(self.actions, action_text), given).steps
        return [step | {"signed_in": is_signed_in(self.sign_in_choice, self.actions)} for step in steps]


def parse_action_call(actions: Mapping[str, Action], phrase: str) -> ActionMatch:
    """Parse a text such as "orders 3 books" into an action's name and arguments. Raises Unknown if none matches."""
    call = sentences.match_action(phrase, actions)
    if not call:
        raise Unknown(f'the profile has no action "{phrase}"{sentences.did_you_mean(phrase, actions)}')
    return call


def _build_step(call: ActionMatch, action: Action, values: PlaceholderValues) -> Step:
    """Convert an action that consists of one request into the dictionary that the observer executes."""
    step = action.model_dump(exclude={*VERBS, "steps", "confirmed_by", "undone_by"})
    method = action.method or ("POST" if action.submit else action.verb.upper())
    step |= {"verb": action.verb, "method": method, "target": getattr(action, action.verb), "values": list(values)}
    path = _MAY_BE_SECRET.split(step["target"])[0]
    PUBLIC_TEXT.add(call.name)
    if path.startswith("/"):  # a whole URL may hold credentials
        PUBLIC_TEXT.add(f"{method} {path}", f"the form of {path}")
    signs_in = action.signs_in or (not action.creates and any(":" in name for name in placeholders(values)))
    if not (action.keep or action.then_send or action.basic):  # a secret alone is no proof: a payment sends one too
        signs_in = signs_in and sign_in_certainty(call.name, action, signs_in=True) != SignInCertainty.NONE
    signs_in = signs_in or bool(action.sign_in)
    return {**_expand_secret_references(step, dict(values)), "sentence": call.phrase, "signs_in": signs_in}


def _sends_secret(step: Step) -> bool:
    """Return whether the request's body or values contain a {secret:...} or {env:...} placeholder."""
    return any(":" in name for name in placeholders([step[key] for key in ("json", "form", "text", "values")]))


def _expand_secret_references(template: Any, values: Mapping[str, Any]) -> Any:
    """Fill in the placeholders inside secret references: {secret:passwords/{user}} becomes {secret:passwords/alice}."""
    if isinstance(template, dict):
        return {key: _expand_secret_references(value, values) for key, value in template.items()}
    if isinstance(template, list | tuple):
        return [_expand_secret_references(item, values) for item in template]
    if not isinstance(template, str):
        return template

    def expand_reference(match: re.Match[str]) -> str:
        if ":" not in (match[1] or ""):
            return match[0]
        reference = PLACEHOLDER.sub(lambda inner: templates.as_text(values.get(inner[1], inner[0])), match[1])
        return f"{{{reference}}}"

    return PLACEHOLDER.sub(expand_reference, template)


def required_placeholders(steps: Sequence[Step]) -> Iterator[str]:
    """Yield the names of the placeholders that the steps use before setting them, except for secrets."""
    defined = {"prefix", "customer"}

    def undefined_placeholders(template: Any) -> list[str]:
        return [name for name in placeholders(template) if ":" not in name and name not in defined]

    for step in steps:
        if step["id"]:
            defined.update(("id", "uuid"))
        for name, value in step["values"]:
            yield from undefined_placeholders(value)
            defined.add(name)
        request = {key: value for key, value in step.items() if key not in ("values", "sentence", "then_send")}
        yield from undefined_placeholders(request)
        defined.update(step["keep"])
        yield from undefined_placeholders(step["then_send"])


def used_placeholders(steps: Sequence[Step]) -> set[str]:
    """Return the names of the input placeholders that actually affect the steps' requests or expectations.

    Secrets, and values that an action receives but never uses, are omitted. {uuid} is reported as "id".
    """
    names: set[str] = set()
    for step in reversed(steps):
        names -= step["keep"].keys()
        names.update(placeholders({key: value for key, value in step.items() if key not in ("values", "sentence")}))
        for name, value in reversed(step["values"]):
            if name in names:
                names.remove(name)
                names.update(placeholders(value))
    return {"id" if name == "uuid" else name for name in names if ":" not in name}


def secret_references(template: Any) -> list[str]:
    """Return the secret references in a template, such as "secret:blog/password" or "env:TOKEN".

    Raises Unknown if a reference still contains a placeholder, because a response must not choose the secret.
    """
    references = list(dict.fromkeys(name for name in placeholders(template) if ":" in name))
    for reference in references:
        if "{" in reference:
            raise Unknown(
                f"the placeholder inside {{{reference}}} must be set in the step's text, its table or `values`"
            )
    return references


def resolve_secrets(template: Any, read: Callable[[str], str]) -> dict[str, str]:
    """Return the value of each secret that a part of a script names, and register it for redaction.

    `read` is called with <secret>/<key>. Raises Unknown if a secret or an environment variable is missing.
    """
    values = {}
    for placeholder in secret_references(template):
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


def absolute_url_hosts(actions: Mapping[str, Action]) -> list[str]:
    """Return the hosts of the actions that use an absolute URL."""
    hosts = [urlsplit(getattr(action, action.verb)).netloc for action in actions.values() if action.verb]
    return [host for host in hosts if host]


def max_duration_s(steps: Sequence[Step]) -> float:
    """Return the longest time in seconds that the steps can take, if each uses its whole wait and timeout."""
    return float(sum(step["wait_s"] + step["timeout_s"] * count_requests([step]) for step in steps))


def count_requests(steps: Sequence[Step]) -> int:
    """Return how many HTTP requests the steps send, not counting redirects."""
    return sum(_REQUESTS_PER_VERB.get(step["verb"], 1) for step in steps)
