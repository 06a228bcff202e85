"""Compares an answer with what an action expects of it, and finds the values that the action keeps."""

from __future__ import annotations

import html
import json
import re
from collections.abc import Callable, Iterator, Mapping
from decimal import Decimal, InvalidOperation
from functools import cached_property
from typing import Any
from urllib.parse import parse_qsl, urlsplit

import jsonpath

from . import templates
from .pages import Page
from .web import Reply

MOVED = (301, 302, 303, 307, 308)
_OF_ALL = ("not", "at_least", "at_most")  # hold for all that a path finds; the others for one of them
Values = Mapping[str, Any]
Difference = tuple[str, str]  # what was expected, and what came


class Answer:
    """A reply to the request for this URL. `private`: it may hold credentials that nobody has named yet."""

    def __init__(self, url: str, reply: Reply, *, private: bool = False) -> None:
        self.url, self.reply, self.status, self.private = url, reply, reply.status, private
        self.led_away = False  # whether redirects have led here from another path
        self.led_to_sign_in = False  # whether a redirect on the way here asked for that

    @cached_property
    def text(self) -> str:
        charset = re.search(r"charset=\"?([\w-]+)", self.reply.headers.get("content-type", ""))
        try:
            return self.reply.body.decode(charset[1] if charset else "utf-8", "replace")
        except LookupError:
            return self.reply.body.decode(errors="replace")

    @cached_property
    def json(self) -> Any:
        return self.reply.json()

    @cached_property
    def page(self) -> Page:
        return Page(self.text)

    @property
    def location(self) -> str:
        return self.reply.headers.get("location", "")

    @property
    def asks_to_sign_in(self) -> bool:
        """Whether it redirects to a page that is to lead back here, as in /login?next=/orders."""
        here, back = urlsplit(self.url).path, parse_qsl(urlsplit(self.location).query)
        return self.status in MOVED and any(one.partition("?")[0].endswith(here) for _, one in back)

    @property
    def is_sign_in(self) -> bool:
        """Whether a page that asks for a password has come, or is to come, in the place of what was asked for."""
        return self.asks_to_sign_in or self.led_to_sign_in or (self.led_away and self.page.asks_for_password)

    def has(self, text: str) -> bool:
        """As it is, or as HTML or JSON write it."""
        if text in self.text or text in html.unescape(self.text):
            return True
        return self.json is not None and json.dumps(text)[1:-1] in json.dumps(self.json)

    def at(self, path: str, values: Values) -> list[Any]:
        """What a JSONPath finds."""
        query = templates.text(path, values, lambda one: re.sub(r"[\"'\\\x00-\x1f]", _escaped, one))
        try:
            return list(jsonpath.findall(query, self.json)) if isinstance(self.json, dict | list) else []
        except jsonpath.JSONPathError:  # a value of another type than the path was written for
            return []

    def __str__(self) -> str:
        if not self.status:
            return self.reply.error
        if self.status in MOVED:  # a sign-in puts secrets into the query
            return f"status {self.status}, a redirect to {self.location.partition('?')[0]}"
        is_page = self.text.lstrip().startswith("<")
        told = self.page.text if is_page else " ".join(self.text.split())
        if self.private and self.status < 400 and not is_page:
            told = f"JSON with the keys {', '.join(self.json)}" if isinstance(self.json, dict) else ""
        return f"status {self.status}: {told}" if told else f"status {self.status}"


def differences(answer: Answer, step: Mapping[str, Any], values: Values) -> Iterator[Difference]:
    """Raises NoValue."""
    expect = step["expect"]
    if statuses := expect["status"]:
        wanted, right = f"status {' or '.join(map(str, statuses))}", answer.status in statuses
    elif step["verb"] == "submit" and not step["follow"]:
        wanted = "a redirect, as after a form that was accepted; else name its `status`"
        right = answer.status in MOVED and not answer.asks_to_sign_in
    else:
        wanted, right = "a status from 200 to 299", 200 <= answer.status < 300
    if not right:
        yield wanted, str(answer)
    if step["writes"] and answer.asks_to_sign_in and not step["signs_in"]:
        yield "a redirect, as after something that was accepted", str(answer)
    if answer.led_to_sign_in and not (step["signs_in"] or expect["contains"] or step["keep"]):
        yield "the page that was asked for", f"a redirect to {urlsplit(answer.url).path}"
    for key, has in (("contains", True), ("lacks", False)):
        for text in (templates.text(one, values) for one in expect[key]):
            if answer.has(text) != has:
                yield f'an answer {"with" if has else "without"} "{text}"', str(answer)
    for name, template in expect["headers"].items():
        text, came = templates.text(template, values), answer.reply.headers.get(name.lower())
        if came is None or text not in came:
            shown = "no such header" if came is None else "another" if "cookie" in name.lower() else came.split("?")[0]
            yield f'the header {name} with "{text}"', shown
    for path, template in expect["json"].items():
        yield from _at_path(answer, path, template if isinstance(template, dict) else {"equals": template}, values)


def _at_path(answer: Answer, path: str, wanted: Values, values: Values) -> Iterator[Difference]:
    found = answer.at(path, values)
    is_list = len(found) == 1 and isinstance(found[0], list | None) and not re.search(r"[*?]|\.\.", path)
    for how, template in wanted.items():
        value = (
            templates.text(str(template), values, re.escape) if how == "matches" else templates.tree(template, values)
        )
        number = len(found[0] or ()) if is_list else len(found)
        if not isinstance(answer.json, dict | list):
            right = False
        elif how in ("count", "exists"):
            right = _same(number, value) if how == "count" else bool(found) == value
        else:
            right = bool(found) and (all if how in _OF_ALL else any)(_COMPARE[how](one, value) for one in found)
        if not right:
            shown = "another value" if answer.private else ", ".join(map(_shown, found))
            there = shown if found else f"nothing there; {answer}"
            yield f"{path} {how.replace('_', ' ')} {_shown(value)}", f"{number}" if how == "count" and found else there


def kept(answer: Answer, where: Mapping[str, str], values: Values, cookies: Mapping[str, str]) -> Any:
    """The value that stands there; None when there is none. Raises NoValue."""
    found: Any = answer.text
    if where["json"]:
        found = next(iter(answer.at(where["json"], values)), None)
    elif where["header"] or where["cookie"]:
        found = cookies.get(where["cookie"]) if where["cookie"] else answer.reply.headers.get(where["header"].lower())
    elif where["field"]:
        found = answer.page.named.get(where["field"])
    if found is not None and where["regex"]:
        match = re.search(templates.text(where["regex"], values, re.escape), templates.as_text(found))
        found = match and match[1 if match.re.groups else 0]
    return None if found == "" and not where["field"] else found  # or DELETE /orders/{order} would mean all orders


def _escaped(character: re.Match[str]) -> str:
    """For a text of a JSONPath, in either kind of quotes."""
    return f"\\u{ord(character[0]):04x}" if character[0] in "\"'" else json.dumps(character[0])[1:-1]


def _shown(value: Any) -> str:
    return json.dumps(value, ensure_ascii=False)


def _number(value: Any) -> Decimal | None:
    """Prices come as texts, such as "19.90"."""
    try:
        number = None if isinstance(value, bool) else Decimal(templates.as_text(value))
    except InvalidOperation:
        return None
    return number if number is not None and number.is_finite() else None


def _same(found: Any, wanted: Any) -> bool:
    """A number, true and false equal the text that spells them; true is not 1."""
    if {type(found), type(wanted)} == {bool, str}:
        return templates.as_text(found) == templates.as_text(wanted)
    if {type(found), type(wanted)} & {int, float}:
        return _number(found) == _number(wanted)
    return bool(found == wanted)


def _in_order(less: Any, more: Any) -> bool:
    low, high = _number(less), _number(more)
    return low is not None and high is not None and low <= high


def _contains(found: Any, wanted: Any) -> bool:
    if isinstance(found, list):
        return any(_same(one, wanted) for one in found)
    return templates.as_text(wanted) in templates.as_text(found)


_COMPARE: Mapping[str, Callable[[Any, Any], bool]] = {
    "equals": _same,
    "not": lambda found, wanted: not _same(found, wanted),
    "contains": _contains,
    "matches": lambda found, wanted: bool(re.search(wanted, templates.as_text(found))),
    "at_least": lambda found, wanted: _in_order(wanted, found),
    "at_most": _in_order,
}
