"""The names of a website's actions as sentences, and the mistakes in how actions refer to each other."""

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

_PIECE = re.compile(r'"\{(\w+)\}"|\{(\w+)\}|\((\w+)\)|(\w+(?:/\w+)+)|(.)', re.DOTALL)
_QUOTED, _WORD = r'"[^"]*"', r'"[^"]*"|[^\s",]+'
_SECRET = re.compile(r"secret:[a-z0-9{][\w.{}-]*/[\w.{}-]+|env:[A-Za-z_{][\w{}]*", re.ASCII)
_KINDS, _OTHER_KIND = ("secret", "env"), re.compile(r"\{(\w+):[\w./-]+\}")
_MOST_REQUESTS = 50  # of one action with all its steps


@dataclass(frozen=True, slots=True)
class Said:
    """A sentence that names an action, and the values that it gives."""

    sentence: str
    name: str
    values: Mapping[str, Any]


@cache
def parameters(name: str) -> tuple[str, ...]:
    return tuple(one[1] or one[2] for one in _PIECE.finditer(name) if one[1] or one[2])


@cache  # that of `re` holds only 512
def _compiled(name: str) -> re.Pattern[str]:
    return re.compile(pattern(name, "("))


@cache
def pattern(name: str, group: str = "(?:") -> str:
    """The regular expression of a name: {word}, "{any text}", ring(s), a/an."""

    def piece(one: re.Match[str]) -> str:
        if one[1] or one[2]:
            return f"{group}{_QUOTED if one[1] else _WORD})"
        return f"(?:{one[3]})?" if one[3] else f"(?:{one[4].replace('/', '|')})" if one[4] else re.escape(one[5])

    return _PIECE.sub(piece, name)


def value_of(word: str) -> Any:
    """A word of a sentence or a cell of a table: a number, or else a text, always so in quotes."""
    if exact.NUMBER.fullmatch(word) and "e" not in word.lower():  # 12e4567 is rather the name of a commit
        return exact.written(word)
    return word[1:-1] if re.fullmatch(_QUOTED, word) else word


def said(sentence: str, names: Collection[str]) -> Said | None:
    """The action that a sentence names; of several the one with the fewest parameters."""
    if sentence in names:  # as another action refers to it: its values are passed on
        return Said(sentence, sentence, {})
    for name in sorted(names, key=lambda one: len(parameters(one))) if sentence else ():
        if found := _compiled(name).fullmatch(sentence):
            return Said(sentence, name, dict(zip(parameters(name), map(value_of, found.groups()), strict=True)))
    return None


def all_said(sentence: str, names: Sequence[str]) -> list[Said]:
    """The actions in "signs in, buys 1 ring and pays"; none unless all of it is understood."""
    if whole := said(sentence, names):
        return [whole]
    for cut in re.finditer(AND, sentence):
        if (first := said(sentence[: cut.start()], names)) and (rest := all_said(sentence[cut.end() :], names)):
            return [first, *rest]
    return []


def within(actions: Mapping[str, Action], name: str) -> Iterator[Action]:
    """An action and all its steps."""
    yield actions[name]
    for one in filter(None, (said(sentence, actions) for sentence in actions[name].steps)):
        yield from within(actions, one.name)


def sign_in_pages(actions: Mapping[str, Action]) -> list[str]:
    """The sign-in form's paths: of the action that is marked so, else of the first with a secret in a form."""
    named = [step for name, one in actions.items() if one.sign_in for step in within(actions, name) if step.form]
    found = named or [one for one in actions.values() if one.form and one.signs_in and one.sign_in is None][:1]
    targets = (getattr(one, one.verb) for one in found)
    return [urlsplit(one).path.rstrip("/") for one in targets if "{" not in one.partition("?")[0]]


def with_raw_cookies(actions: Mapping[str, Action]) -> dict[str, Action]:
    """A kept cookie stays encoded when some action sends it where nothing encodes it again."""
    headers = [pair for one in actions.values() for pair in (*one.headers.items(), *one.then_send.items())]
    texts = [one.text for one in actions.values()]
    raw = set(placeholders([*texts, *(text for name, text in headers if name.lower() == "cookie")]))

    def kept(action: Action) -> Action:
        keep = {name: one.model_copy(update={"raw": True}) for name, one in action.keep.items() if one.cookie}
        return action.model_copy(update={"keep": action.keep | {name: keep[name] for name in raw & keep.keys()}})

    return {name: kept(one) if raw & one.keep.keys() else one for name, one in actions.items()}


def hint(word: str, known: Iterable[str]) -> str:
    close = difflib.get_close_matches(word, list(known), n=1)
    return f" (did you mean {close[0]!r}?)" if close else ""


def mistakes(actions: Mapping[str, Action], journey: Iterable[str]) -> list[str]:
    """What cannot work, whatever the website answers."""
    wanted = [("journey", one) for one in journey]
    for name, action in actions.items():
        wanted += [(repr(name), one) for one in (*action.steps, action.confirmed_by, action.undone_by) if one]
    found = [
        f"{who} names {one!r}, which is no action{hint(one, actions)}" for who, one in wanted if not said(one, actions)
    ]
    found += [f"{name!r} {why}" for name in actions for why in _in_name(name)]
    if found or (found := [f"{name!r} {why}" for name in actions if (why := _endless(actions, [name]))][:1]):
        return found
    given = {one for name, action in actions.items() for one in (*parameters(name), *action.keep, *action.values)}
    return [
        f"{name!r} {why}" for name in actions for why in (*_in_values(actions[name], given), *_in_write(actions, name))
    ]


def _in_name(name: str) -> Iterator[str]:
    named = parameters(name)
    if name != " ".join(name.split()) or not re.match(r"[^\W\d]", name) or re.search("[{}]", _PIECE.sub(r"\5", name)):
        yield "is no sentence: begin with a verb, put one space between words, and write a parameter as {word}"
    if len(set(named)) < len(named) or any(
        one in BUILT_IN or not re.fullmatch(r"[A-Za-z_]\w*", one, re.ASCII) for one in named
    ):
        yield f"needs parameters of different names, in letters, and none called {', '.join(BUILT_IN)}"


def _endless(actions: Mapping[str, Action], path: list[str], count: list[int] | None = None) -> str:
    count = count or [0]
    for one in filter(None, (said(sentence, actions) for sentence in actions[path[-1]].steps)):
        count[0] += 1
        if one.name in path:
            return f"has steps that go round in a circle: {' -> '.join([*path, one.name])}"
        if count[0] > _MOST_REQUESTS:
            return f"has more than {_MOST_REQUESTS} steps"
        if why := _endless(actions, [*path, one.name], count):
            return why
    return ""


def _in_values(action: Action, given: set[str]) -> Iterator[str]:
    for taken in sorted({*action.keep, *action.values} & set(BUILT_IN)):
        yield f"sets {taken}, which is holdfast's own: choose another name, such as order_{taken}"
    for kind in {
        one for one in _OTHER_KIND.findall(repr(action.model_dump())) if hint(one.lower(), _KINDS) and one not in _KINDS
    }:
        yield f"has {{{kind}:...}}, which stands for nothing: write {{secret:<secret>/<key>}} or {{env:<VARIABLE>}}"
    for name in dict.fromkeys(placeholders(action.model_dump())):
        if ":" in name and not _SECRET.fullmatch(name):  # never shown: it may be the password itself
            yield "has a secret in the wrong form: write {secret:<secret>/<key>} or {env:<VARIABLE>}"
        elif ":" not in name and name not in given and name not in BUILT_IN:
            close = hint(name, [*given, *BUILT_IN]) or (f" (a variable is {{env:{name}}})" if name.isupper() else "")
            if isinstance(action.json, dict) and "query" in action.json and not action.graphql:
                close += "; a GraphQL query goes under `graphql`, where its braces are its own"
            yield f"uses {{{name}}}, which no action keeps, and no name or `values` gives{close}"


def _in_write(actions: Mapping[str, Action], name: str) -> Iterator[str]:
    if not (reading := said(actions[name].confirmed_by, actions)):
        return
    writes, reads = list(within(actions, name)), list(within(actions, reading.name))
    kept = {one for action in writes for one in action.keep}
    used = set(placeholders([reading.sentence, *(one.model_dump() for one in reads)]))
    if any(one.creates for one in reads):
        yield f"is confirmed by {reading.name!r}, which writes itself"
    elif not kept & used and not {"id", "uuid"} & set(placeholders([one.model_dump() for one in writes])):
        yield f"could not be told from other writes: send {{id}} in it, or keep a value that {reading.name!r} uses"
