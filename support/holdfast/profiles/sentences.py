"""Matches step texts to a website's actions, and validates the actions' names and references to each other."""

from __future__ import annotations

import difflib
import re
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import cache
from typing import Any
from urllib.parse import urlsplit

from holdfast.observer.agent.journeys import exact
from holdfast.profiles.actions import Action, placeholders

BUILT_IN = ("id", "uuid", "prefix", "customer")
AND = r"(?:, and |, | and )"

_NAME_TOKEN = re.compile(r'"\{(\w+)\}"|\{(\w+)\}|\((\w+)\)|(\w+(?:/\w+)+)|(.)', re.DOTALL)
_QUOTED, _WORD = r'"[^"]*"', r'"[^"]*"|[^\s",]+'
_SECRET = re.compile(r"secret:[a-z0-9{][\w.{}-]*/[\w.{}-]+|env:[A-Za-z_{][\w{}]*", re.ASCII)
_KINDS, _OTHER_KIND = ("secret", "env"), re.compile(r"\{(\w+):[\w./-]+\}")
_MAX_REQUESTS = 50  # of one action with all its steps


@dataclass(frozen=True, slots=True)
class ActionMatch:
    """A phrase from a step, the name of the action that it matches, and the parameter values in it."""

    phrase: str
    name: str
    values: Mapping[str, Any]


@cache
def parameters(name: str) -> tuple[str, ...]:
    """Return the names of the `{parameters}` in an action's name."""
    return tuple(token[1] or token[2] for token in _NAME_TOKEN.finditer(name) if token[1] or token[2])


@cache  # the cache in `re` holds only 512 patterns
def _compiled_pattern(name: str) -> re.Pattern[str]:
    """Compile an action's name into a regular expression with one group for each parameter."""
    return re.compile(pattern(name, "("))


@cache
def pattern(name: str, group: str = "(?:") -> str:
    """Translate an action's name into a regular expression. `group` opens the group of each parameter.

    A name may contain {word}, "{any text}", an optional ending as in ring(s), and alternatives as in a/an.
    """

    def translate_token(token: re.Match[str]) -> str:
        quoted_parameter, word_parameter, optional, alternatives, literal = token.groups()
        if quoted_parameter:
            return f"{group}{_QUOTED})"
        if word_parameter:
            return f"{group}{_WORD})"
        if optional:
            return f"(?:{optional})?"
        if alternatives:
            return f"(?:{alternatives.replace('/', '|')})"
        return re.escape(literal)

    return _NAME_TOKEN.sub(translate_token, name)


def value_of(word: str) -> Any:
    """Parse a step's argument or a table cell as a number if it is one, and otherwise as text without its quotes."""
    if exact.NUMBER.fullmatch(word) and "e" not in word.lower():  # 12e4567 is more likely a commit hash
        return exact.number_to_wire(word)
    return word[1:-1] if re.fullmatch(_QUOTED, word) else word


def match_action(phrase: str, names: Collection[str]) -> ActionMatch | None:
    """Match a phrase against the action `names`, or return None. The name with the fewest parameters wins."""
    if phrase in names:  # another action refers to it by its literal name, and passes its own values on
        return ActionMatch(phrase, phrase, {})
    if not phrase:
        return None
    for name in sorted(names, key=lambda candidate: len(parameters(candidate))):
        if match := _compiled_pattern(name).fullmatch(phrase):
            return ActionMatch(phrase, name, dict(zip(parameters(name), map(value_of, match.groups()), strict=True)))
    return None


def match_actions(phrase: str, names: Sequence[str]) -> list[ActionMatch]:
    """Split a phrase such as "signs in, buys 1 ring and pays" into actions. Return [] unless every part matches."""
    if single := match_action(phrase, names):
        return [single]
    for separator in re.finditer(AND, phrase):
        first = match_action(phrase[: separator.start()], names)
        if first and (rest := match_actions(phrase[separator.end() :], names)):
            return [first, *rest]
    return []


def walk_action(actions: Mapping[str, Action], name: str) -> Iterator[Action]:
    """Yield the action `name` and, recursively, all actions in its `steps`."""
    yield actions[name]
    for phrase in actions[name].steps:
        if match := match_action(phrase, actions):
            yield from walk_action(actions, match.name)


def sign_in_pages(actions: Mapping[str, Action]) -> list[str]:
    """Return the URL paths of the sign-in forms.

    These come from the actions marked `sign_in`, or else from the first action that sends a secret in a form.
    """
    forms: list[Action] = []
    for name, action in actions.items():
        if action.sign_in:
            forms.extend(step for step in walk_action(actions, name) if step.form)
    if not forms:
        forms = [action for action in actions.values() if action.form and action.signs_in and action.sign_in is None]
        forms = forms[:1]
    targets = (getattr(action, action.verb) for action in forms)
    return [urlsplit(target).path.rstrip("/") for target in targets if "{" not in target.partition("?")[0]]


def with_raw_cookies(actions: Mapping[str, Action]) -> dict[str, Action]:
    """Return the actions with percent-decoding switched off for kept values that are sent back verbatim.

    That applies to a cookie whose value is used in a Cookie header or a `text` body, where nothing would encode it
    again. A part of a URL is decoded only if some action encodes it again, and none builds a URL from it by hand.
    """
    sent_verbatim: set[str] = set()
    raw_url_parts: set[str] = set()
    encoded_again: set[str] = set()
    for action in actions.values():
        raw_url_parts.update(_url_parts_used_verbatim(action))
        if action.verb:
            encoded_again.update(placeholders([getattr(action, action.verb), action.query, action.form]))
        sent_verbatim.update(placeholders(action.text))
        for header, value in (*action.headers.items(), *action.then_send.items()):
            if header.lower() == "cookie":
                sent_verbatim.update(placeholders(value))
    decoded = encoded_again - raw_url_parts
    updated = dict(actions)
    for name, action in actions.items():
        raw_sources = {
            key: source.model_copy(update={"raw": True})
            for key, source in action.keep.items()
            if (source.cookie and key in sent_verbatim) or (source.regex and not source.cookie and key not in decoded)
        }
        if raw_sources:
            updated[name] = action.model_copy(update={"keep": action.keep | raw_sources})
    return updated


def _url_parts_used_verbatim(action: Action) -> Iterator[str]:
    """Yield the placeholders that an action uses where a part of a URL must already be percent-encoded."""
    yield from placeholders([action.text, *action.headers.values(), *action.then_send.values()])
    target = getattr(action, action.verb) if action.verb else ""
    if link := re.match(r"(\{\w+\})+", target):
        yield from placeholders(link[0])
    query = target.partition("?")[2]
    yield from placeholders(re.findall(r"=(?:/|%2[Ff]|https?[:%])[^&]*", query))  # such as ?next=/users/{user}
    other_parts = str(action.model_dump(exclude={action.verb}))
    yield from re.findall(r"(?:/|[?&]\w+=)\{(\w+)\}", other_parts)  # such as json: {owner: "/users/{user}"}


def did_you_mean(word: str, known: Iterable[str]) -> str:
    """Return " (did you mean ...?)" with the closest known word, or "" if none is close."""
    close = difflib.get_close_matches(word, list(known), n=1)
    return f" (did you mean {close[0]!r}?)" if close else ""


def mistakes(actions: Mapping[str, Action], journey: Iterable[str]) -> list[str]:
    """Return error messages for the problems in a website's actions and journey that are visible without a request."""
    references = [("journey", phrase) for phrase in journey]
    for name, action in actions.items():
        references += [
            (repr(name), phrase) for phrase in (*action.steps, action.confirmed_by, action.undone_by) if phrase
        ]
    errors: list[str] = []
    for referrer, phrase in references:
        if not match_action(phrase, actions):
            errors.append(f"{referrer} names {phrase!r}, which is not an action{did_you_mean(phrase, actions)}")
    for name in actions:
        errors.extend(f"{name!r} {problem}" for problem in _name_errors(name))
    if errors:
        return errors
    defined: set[str] = set()
    for name, action in actions.items():
        if problem := _nesting_error(actions, [name]):
            return [f"{name!r} {problem}"]
        defined.update(parameters(name), action.keep, action.values)
    for name, action in actions.items():
        errors.extend(
            f"{name!r} {problem}"
            for problem in (*_placeholder_errors(action, defined), *_confirmation_errors(actions, name))
        )
    return errors


def _name_errors(name: str) -> Iterator[str]:
    """Yield what is wrong with the syntax or the parameters of an action's name."""
    literal_text = _NAME_TOKEN.sub(r"\5", name)  # group 5 matches a literal character
    if name != " ".join(name.split()) or not re.match(r"[^\W\d]", name) or re.search("[{}]", literal_text):
        yield "is not a valid name: begin with a verb, put one space between words, and write a parameter as {word}"
    names = parameters(name)
    has_invalid = any(word in BUILT_IN or not re.fullmatch(r"[A-Za-z_]\w*", word, re.ASCII) for word in names)
    if len(set(names)) < len(names) or has_invalid:
        yield f"needs unique parameter names of letters, digits and _, other than {', '.join(BUILT_IN)}"


def _nesting_error(actions: Mapping[str, Action], path: list[str], count: list[int] | None = None) -> str:
    """Return an error if the `steps` of the last action in `path` form a cycle or are too many, and otherwise "".

    `count` holds the number of steps visited so far, shared between recursive calls.
    """
    count = count or [0]
    for match in filter(None, (match_action(phrase, actions) for phrase in actions[path[-1]].steps)):
        count[0] += 1
        if match.name in path:
            return f"has steps that form a cycle: {' -> '.join([*path, match.name])}"
        if count[0] > _MAX_REQUESTS:
            return f"has more than {_MAX_REQUESTS} steps"
        if error := _nesting_error(actions, [*path, match.name], count):
            return error
    return ""


def _placeholder_errors(action: Action, defined: set[str]) -> Iterator[str]:
    """Yield an error for each reserved, malformed or undefined placeholder in an action."""
    for reserved in sorted({*action.keep, *action.values} & set(BUILT_IN)):
        yield f"sets {reserved}, which is reserved by holdfast: choose another name, such as order_{reserved}"
    for kind in set(_OTHER_KIND.findall(repr(action.model_dump()))):
        if kind not in _KINDS and did_you_mean(kind.lower(), _KINDS):
            yield f"has the unknown placeholder {{{kind}:...}}: write {{secret:<secret>/<key>}} or {{env:<VARIABLE>}}"
    for name in dict.fromkeys(placeholders(action.model_dump())):
        if ":" in name and not _SECRET.fullmatch(name):  # never shown: it may be the password itself
            yield "has a secret in the wrong form: write {secret:<secret>/<key>} or {env:<VARIABLE>}"
        elif ":" not in name and name not in defined and name not in BUILT_IN:
            advice = did_you_mean(name, [*defined, *BUILT_IN])
            if not advice and name.isupper():
                advice = f" (for an environment variable, write {{env:{name}}})"
            if isinstance(action.json, dict) and "query" in action.json and not action.graphql:
                advice += "; a GraphQL query goes under `graphql`, where its braces are not placeholders"
            yield f"uses {{{name}}}, which no action defines in its name, `keep` or `values`{advice}"


def _confirmation_errors(actions: Mapping[str, Action], name: str) -> Iterator[str]:
    """Yield an error if an action's `confirmed_by` writes data itself, or could not identify the write."""
    if not (reading := match_action(actions[name].confirmed_by, actions)):
        return
    writes, reads = list(walk_action(actions, name)), list(walk_action(actions, reading.name))
    kept: set[str] = set()
    for action in writes:
        kept.update(action.keep)
    used = set(placeholders([reading.phrase, *(action.model_dump() for action in reads)]))
    if any(action.creates for action in reads):
        yield f"is confirmed by {reading.name!r}, but that action writes data too"
    elif not kept & used and not {"id", "uuid"} & set(placeholders([action.model_dump() for action in writes])):
        yield f"writes nothing unique to read back: send {{id}} in it, or keep a value that {reading.name!r} uses"
