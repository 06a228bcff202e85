"""Compares an answer with what an action expects of it, and finds the values that the action keeps."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator, Mapping
from decimal import Decimal, InvalidOperation
from functools import cached_property
from typing import Any
from urllib.parse import parse_qsl, unquote, urlsplit

from .. import reading
from ..web import Reply
from . import exact, graphql, json_paths, sign_in_pages, templates
from .documents import Document
from .pages import Page

MOVED = sign_in_pages.MOVED
_TOLD = 256 * 1024  # bytes of an answer from which a message is cut
_MOST_SHOWN = 20  # of the values that a path finds
_OF_ALL = ("not", "at_least", "at_most")  # hold for all that a path finds; the others for one of them
Values = Mapping[str, Any]
Difference = tuple[str, str]  # what was expected, and what came


class Answer:
    """A reply to the request for this URL. `private`: it may hold credentials that nobody has named yet."""

    def __init__(self, url: str, reply: Reply, *, private: bool = False) -> None:
        self.url, self.reply, self.status, self.private = url, reply, reply.status, private
        self.led_away = False  # whether redirects have led here from another path
        self.led_to_sign_in = False  # whether a redirect on the way here asked for that
        self.turned_away = False  # whether it has failed a step as the sign-in page
        self.asked = url  # before any redirect
        self.behind: Reply | None = None  # the page to which it redirects, if that was looked at

    @cached_property
    def document(self) -> Document:
        return Document(self.reply)

    @property
    def text(self) -> str:
        return self.document.text

    @property
    def json(self) -> Any:
        return self.document.json

    @cached_property
    def errors(self) -> list[Any]:
        """Those that it reports in the manner of GraphQL, under a status of success."""
        return self.document.errors if 200 <= self.status < 300 else []

    @property
    def page(self) -> Page:
        return self.document.page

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
        led = self.asks_to_sign_in or self.led_to_sign_in or (self.led_away and self.page.asks_for_password)
        return led or self.turned_away or graphql.asks_to_sign_in(self.errors)

    def has(self, text: str) -> bool:
        """See reading.shows."""
        return self.document.has(text)

    def at(self, path: str, values: Values) -> list[Any] | None:
        """What a JSONPath finds; None when it cannot be asked of this answer."""
        return self.document.at(path, values)

    def __str__(self) -> str:
        if not self.status:
            return self.reply.error
        if self.status in MOVED:  # a sign-in puts secrets into the query
            return f"status {self.status}, a redirect to {self.location.partition('?')[0]}"
        start = reading.beginning(self.reply, _TOLD)
        is_page = start.lstrip().startswith("<")
        told = self.page.text if is_page else " ".join(start.split())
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
    if sign_in_pages.turns_away(answer, step):
        answer.turned_away = True
        page = f"{'a redirect to ' if answer.led_away else ''}{urlsplit(answer.url).path}, which asks to sign in"
        told = str(answer) if answer.status in MOVED else page
        key = "`headers: {Location: ...}`" if answer.status in MOVED else "a text of its form by `contains`"
        yield f"not to be asked to sign in; if that is right, expect {key}", told
    if answer.errors and graphql.is_sent_by(step, values) and not _expects_errors(answer, step, values):
        messages = (one.get("message", one) if isinstance(one, dict) else one for one in answer.errors[:_MOST_SHOWN])
        told = "; ".join(dict.fromkeys(map(templates.as_text, messages)))
        yield "no GraphQL errors; if they are right, expect them at $.errors", f"status {answer.status}: {told}"
    if answer.status == 200 and not answer.reply.coding and graphql.is_unanswered(step, values, answer.reply.body):
        yield "an answer of GraphQL, with `data`", str(answer)
    for key, has in (("contains", True), ("lacks", False)):
        for text in (templates.text(one, values) for one in expect[key]):
            if answer.has(text) != has:
                yield f'an answer {"with" if has else "without"} "{text}"', str(answer)
    for name, template in expect["headers"].items():
        text, came = templates.text(template, values), answer.reply.headers.get(name.lower())
        if came is None or (text not in came and text.encode().decode("latin-1") not in came):
            shown = "no such header" if came is None else "another" if "cookie" in name.lower() else came.split("?")[0]
            yield f'the header {name} with "{text}"', shown
    for path, template in expect["json"].items():
        yield from _at_path(answer, path, template if isinstance(template, dict) else {"equals": template}, values)


def _expects_errors(answer: Answer, step: Mapping[str, Any], values: Values) -> bool:
    """Whether a path or a text of the action finds something in them. A text does not excuse a write's."""
    errors, data = {"errors": answer.errors}, answer.json.get("data") if isinstance(answer.json, dict) else None
    paths = (re.sub(r"^\$\[(\d+|\*)\]", "$", one) for one in step["expect"]["json"])  # of a batch
    if any(json_paths.find(path, errors, values) for path in paths):
        return True
    texts = (templates.text(one, values) for one in step["expect"]["contains"] if not templates.is_whole(one))
    said = [(one.get("message"), one.get("extensions")) if isinstance(one, dict) else (one,) for one in answer.errors]
    shown, other = " ".join(templates.as_text(one) for parts in said for one in parts if one), templates.as_text(data)
    return not step["confirms"] and any(text in shown and text not in other for text in texts)


def _at_path(answer: Answer, path: str, wanted: Values, values: Values) -> Iterator[Difference]:
    found = (asked := answer.at(path, values)) or []
    is_list = len(found) == 1 and isinstance(found[0], list | None) and not re.search(r"[*?]|\.\.", path)
    for how, template in wanted.items():
        value = (
            templates.text(str(template), values, re.escape) if how == "matches" else templates.tree(template, values)
        )
        number = len(found[0] or ()) if is_list else len(found)
        if asked is None:
            right = False
        elif how in ("count", "exists"):
            right = _same(number, value) if how == "count" else bool(found) == value
        elif how in ("equals", "contains") and isinstance(found, json_paths.Found):
            likely = found.like(value) if not isinstance(value, list) else []
            right = any(_COMPARE[how](one, value) for some in (likely, found) for one in some)
        else:
            right = bool(found) and (all if how in _OF_ALL else any)(_COMPARE[how](one, value) for one in found)
        if not right:
            shown = "another value" if answer.private else ", ".join(map(_shown, found[:_MOST_SHOWN]))
            there = shown if found else f"nothing there; {answer}"
            yield f"{path} {how.replace('_', ' ')} {_shown(value)}", f"{number}" if how == "count" and found else there


def kept(answer: Answer, where: Mapping[str, Any], values: Values, cookies: Mapping[str, str]) -> Any:
    """The value that stands there; None when there is none. Raises NoValue."""
    found: Any
    if where["json"]:
        found = exact.for_travel(next(iter(answer.at(where["json"], values) or ()), None))
    elif where["header"] or where["cookie"]:
        found = cookies.get(where["cookie"]) if where["cookie"] else answer.reply.headers.get(where["header"].lower())
    elif where["field"]:
        found = answer.page.named.get(where["field"])
    else:
        found = answer.text
    if found is not None and where["regex"]:
        pattern, text = templates.text(where["regex"], values, re.escape), templates.as_text(found)
        match = re.search(pattern, text) or (re.search(pattern, _decoded(text)) if where["cookie"] else None)
        found = match and match[1 if match.re.groups else 0]
    if found and where["cookie"] and not where["raw"]:
        found = _decoded(found)
    return None if found == "" and not where["field"] else found  # or DELETE /orders/{order} would mean all orders


def _decoded(cookie: str) -> str:
    """As the scripts of a page read it; one that is no percent-encoded text stays as it is."""
    text = unquote(cookie, errors="surrogateescape")
    return text if text.isprintable() else cookie


def _shown(value: Any) -> str:
    return exact.dumps(value, ensure_ascii=False)


def _number(value: Any) -> Decimal | None:
    """Prices come as texts, such as "19.90"."""
    try:
        number = None if isinstance(value, bool) else exact.decimal(templates.as_text(value))
    except (InvalidOperation, ValueError):
        return None
    return number if number is not None and number.is_finite() else None


def _same(found: Any, wanted: Any) -> bool:
    """A number, true and false equal the text that spells them; true is not 1."""
    if {type(found), type(wanted)} == {bool, str}:
        return templates.as_text(found) == templates.as_text(wanted)
    if exact.digits(found) or exact.digits(wanted):
        return _number(found) == _number(wanted)
    if isinstance(wanted, dict | list):
        return bool(found == exact.parsed(exact.dumps(wanted)))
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
