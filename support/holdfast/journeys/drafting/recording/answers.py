"""Finds where a value that a request sends stands in an earlier answer."""

from __future__ import annotations

import re
from collections.abc import Sequence
from typing import Any
from urllib.parse import unquote

from holdfast.journeys.drafting import wording
from holdfast.journeys.drafting.draft import NAMES, literal
from holdfast.journeys.drafting.recording import credentials
from holdfast.journeys.drafting.recording.exchange import VERBS, Exchange, Leaf, Steps, json_path, looks_like_id

_IDS = ("id", "ids", "pk", "uuid", "guid", "key", "slug", "number", "selected")
_UNIQUE = 8  # characters from which equal values are no accident
_NOT_KEPT = ("date", "content-length", "location", "link", "referer")


def is_id(key: str) -> bool:
    words = wording.words(key)
    return bool(words) and (words[-1] in _IDS or words[0] == "selected")


def is_unique(value: str) -> bool:
    return credentials.is_random(value) or (len(value) >= _UNIQUE and looks_like_id(value) and " " not in value)


def nouns_of(one: Exchange, leaf: Leaf) -> set[str]:
    """What a value of a request or its answer may be the id of; empty if it is none."""
    if leaf.place != "path" and not is_id(leaf.key) and (leaf.key or leaf.steps):
        return set()
    parents = [each for each in leaf.steps if isinstance(each, str)][-2:-1]
    for told in (leaf.key, *parents):
        words = {wording.singular(word) for word in wording.words(told) if word not in _IDS}
        if words := words - {*VERBS, "data", "result", "item", "node", "input", "variable", "action", "value"}:
            return words
    return set(" ".join(one.nouns if one.operation[1] else one.nouns[-1:]).split())


def source_of(one: Exchange, leaf: Leaf, earlier: Sequence[Exchange]) -> tuple[Exchange, Any] | None:
    """The answer that has given it, and the `keep` for that. A short id counts only if it is of the same thing."""
    is_token = len(leaf.value) >= _UNIQUE and credentials.is_credential(leaf.key, leaf.value)
    nouns = nouns_of(one, leaf) if leaf.place != "path" or looks_like_id(leaf.value) else set()
    if credentials.is_password(leaf.key, leaf.value) or not (is_token or nouns or credentials.is_random(leaf.value)):
        return None
    unique = is_token or is_unique(leaf.value)
    latest = earlier[::-1]  # an id is best taken from the write that has made it
    for giver in [*(each for each in latest if each.writes and not is_token), *latest]:
        echo = any(each.value == leaf.value for each in giver.leaves) or leaf.value in str(giver.headers) * unique
        if not echo and (where := place_in(giver, leaf.value, None if unique else nouns)):
            return giver, where
    return None


def place_in(giver: Exchange, value: str, nouns: set[str] | None) -> Any:
    """The `keep` that finds it, or None. With `nouns`, only as the id of one of these."""
    found = [one for one in giver.answered if one.value == value and (nouns is None or nouns & nouns_of(giver, one))]
    if found:
        return literal(json_path(min(found, key=lambda one: len(one.steps)).steps))
    before, there, _ = f"{unquote(giver.location)}/".partition(f"/{value}/")
    last = before.rpartition("/")[2]
    if there and (nouns is None or nouns & {wording.singular(word) for word in wording.words(last)}):
        return {"header": "Location", "regex": rf"/{escaped(last)}/([^/?#]+)" if last else r"([^/?#]+)/?$"}
    return None if nouns is not None else _token_in(giver, value)


def row_by_name(giver: Exchange, value: str, where: str) -> str:
    """The JSONPath `where`, with a row's name for its place, which another row may take; empty if it has none."""
    steps = next((one.steps for one in giver.answered if one.value == value and _path(one.steps) == where), ())
    row = max((place for place, each in enumerate(steps) if isinstance(each, int)), default=-1)
    for key in ("slug", *NAMES) if row >= 0 else ():
        names = {one.steps: one.value for one in giver.answered if key in one.steps[row + 1 :][-1:]}
        name = names.get(way := (*steps[:-1], key), "")
        is_plain = re.fullmatch(r"[\w .,:()/&+-]+", name) and not (name.isdecimal() or credentials.is_random(name))
        if is_plain and list(names.values()).count(name) == 1:
            rows = re.sub(r"\[\d+\]", "[*]", _path(steps[:row]))
            return f"{rows}[?{_path(way[row + 1 :], '@')} == '{name}']{_path(steps[row + 1 :], '')}"
    return ""


def _path(steps: Steps, start: str = "$") -> str:
    return str(literal(json_path(steps, start)))


def _token_in(giver: Exchange, value: str) -> Any:
    for name, given in giver.set_cookies.items():
        if value in (given, unquote(given)):
            return {"cookie": literal(name)}
    for name, given in giver.answer_headers.items():
        if name not in _NOT_KEPT and value in (given, given.partition(" ")[2]):
            return {"header": name} | ({} if given == value else {"regex": r" (\S+)"})
    if value in giver.answer or not value.isalnum():
        for name, given in giver.page.named.items():
            if name and given == value:
                return {"field": literal(name)}
    for where, text in (({"header": "Location"}, giver.answer_headers.get("location", "")), ({}, giver.answer)):
        start = text.find(value)
        if start > 0 and (label := re.search(r"[A-Za-z_-]{3,30}\W{1,8}\Z", text[max(0, start - 40) : start])):
            regex = rf"{escaped(label[0])}([\w.~%+=-]+)"
            if (first := re.search(regex, text)) and first[1] == value:
                return where | {"regex": regex}
    return None


def escaped(text: str) -> str:
    """For a regular expression that people will read."""
    return re.sub(r"[.^$*+?{}\[\]\\|()]", r"\\\g<0>", text)
