"""One recorded request with its answer, in one form for a HAR file and for curl commands."""

from __future__ import annotations

import json
import re
from collections.abc import Callable, Iterator
from contextlib import suppress
from dataclasses import dataclass, field
from email import policy
from email.parser import BytesParser
from functools import cached_property
from typing import Any
from urllib.parse import parse_qs, unquote, urljoin, urlsplit

from holdfast.journeys.drafting import wording
from holdfast.journeys.drafting.draft import Object, Unusable, mapping, text
from holdfast.journeys.drafting.recording import graphql
from holdfast.observer.agent.journeys import exact
from holdfast.observer.agent.journeys.pages import Page

Fields = dict[str, list[str]]
Steps = tuple[str | int, ...]  # the way to a value in JSON

FORM = "application/x-www-form-urlencoded"
REMOVING = ("delete", "remove", "destroy", "cancel")
EDITING = ("edit", "change", "update")
VERBS = (*REMOVING, *EDITING, "add", "new", "create", "save", "submit")

_MOST_LEVELS = 30
_MOST_BODY = 100_000  # characters
_VAGUE = ("value", "number", "code", "new", "old", "current")  # keys that say something only with their parent's
_HIDING = re.compile(r"(?i)(password|secret|credential)s?$")  # keys below which everything is a credential


@dataclass(frozen=True, slots=True)
class Leaf:
    """One value of a request."""

    place: str  # path, query, body or header
    key: str  # of a path's segment: the segment before it
    value: str
    steps: Steps = ()


@dataclass(eq=False)
class Exchange:
    """What the source does not tell stays empty: a command has no answer, and an export may lack bodies."""

    method: str
    url: str
    headers: dict[str, str] = field(default_factory=dict)  # in lower case
    json: Any = None
    form: Fields = field(default_factory=dict)
    files: Fields = field(default_factory=dict)  # field -> the names of its files
    text: str = ""
    follow: bool = False
    kind: str = ""  # the browser's type of the resource, such as document, fetch or image
    status: int = 0
    answer_headers: dict[str, str] = field(default_factory=dict)
    set_cookies: dict[str, str] = field(default_factory=dict)
    answer: str = ""
    gives: dict[str, tuple[str, str]] = field(default_factory=dict)  # a stand-in -> its name, and its JSONPath
    unusable: str = ""  # why it can be no action

    def __post_init__(self) -> None:
        """Raises Unusable."""
        try:
            parts = urlsplit(self.url)
            host = parts.netloc.rpartition("@")[2].lower()
            usable = parts.scheme in ("http", "https") and parts.hostname and parts.port != 0
        except ValueError:
            usable = False
        if not usable or not re.fullmatch(r"[\w.:\[\]-]+", host):
            raise Unusable("its URL is no valid one of HTTP")
        self.origin = f"{parts.scheme}://{host.removesuffix(':443' if parts.scheme == 'https' else ':80')}"
        self.host, self.path = parts.hostname or "", parts.path or "/"
        self.query = parse_qs(parts.query, keep_blank_values=True)
        self.segments = [unquote(one) for one in self.path.split("/") if one]

    def sends(self, body: str, media: str) -> None:
        """Sets the body. Scripts and people often send JSON under another Content-Type."""
        if media.lower().startswith("multipart/form-data"):
            self._take_parts(body, media)
        elif len(body) > _MOST_BODY or "\0" in body or "\ufffd" in body:
            self.unusable = "its body is binary, or too large for a profile"
        elif isinstance(found := parsed(body), dict | list):
            self.json = found
            if self.operation[1] and isinstance(variables := mapping(found).get("variables"), str):
                self.json["variables"] = parsed(variables)  # some clients send them as JSON in a text
        elif media.lower().startswith(FORM) and re.match(r"[^=\s{<]+=", body):
            self.form = parse_qs(body, keep_blank_values=True)
        else:
            self.text = body

    def _take_parts(self, body: str, media: str) -> None:
        message = BytesParser(policy=policy.HTTP).parsebytes(f"Content-Type: {media}\r\n\r\n{body}".encode())
        for part in message.iter_parts():
            name = str(part.get_param("name", "", "content-disposition"))
            if file := part.get_filename():
                self.files.setdefault(name, []).append(file)
            elif file is None and isinstance(content := part.get_payload(decode=True), bytes):
                self.form.setdefault(name, []).append(content.decode(errors="replace"))
        if not (self.form or self.files):
            self.unusable = "the recording lacks its multipart body"

    @cached_property
    def operation(self) -> tuple[str, str]:
        """Of GraphQL: query or mutation, and its first field."""
        return graphql.operation_of(self.json)

    @property
    def writes(self) -> bool:
        return self.method not in ("GET", "HEAD") and self.operation[0] != "query"

    @property
    def removes(self) -> bool:
        told = [one for name in ("_method", "action") for one in self.form.get(name, ())]
        words = wording.words(" ".join([self.method, self.operation[1], *self.segments[-2:], *told]))
        return self.writes and not set(words).isdisjoint(REMOVING)

    @property
    def may_remove(self) -> bool:
        """Also a link, such as /deleteOrder/4 or ?action=delete."""
        told = [*self.segments, *self.query, *(one for many in self.query.values() for one in many if one.isalpha())]
        return self.removes or not set(wording.words(" ".join(told))).isdisjoint(REMOVING)

    @property
    def is_page(self) -> bool:
        """Whether the browser went there, and no script asked for it."""
        return self.kind == "document" if self.kind else self.headers.get("accept", "").startswith("text/html")

    @cached_property
    def nouns(self) -> list[str]:
        """What it is about, in the singular; the last is the nearest."""
        if self.operation[1]:
            return [wording.singular(one) for one in wording.words(self.operation[1]) if one not in VERBS] or ["item"]
        named = (" ".join(wording.words(one.partition(".")[0])) for one in self.segments if not looks_like_id(one))
        return [wording.singular(one) for one in named if one not in ("", *VERBS)] or ["item"]

    @cached_property
    def cookies(self) -> dict[str, str]:
        pairs = (one.strip().partition("=") for one in self.headers.get("cookie", "").split(";"))
        return {name: value for name, _, value in pairs if name}

    @cached_property
    def location(self) -> str:
        """The path to which its answer points."""
        return self.path_of(given) if (given := self.answer_headers.get("location")) else ""

    def path_of(self, link: str) -> str:
        try:
            return urlsplit(urljoin(self.url, link)).path
        except ValueError:
            return ""

    @cached_property
    def page(self) -> Page:
        return Page(self.answer if self.answer.lstrip("\ufeff \r\n\t").startswith("<") else "")

    @cached_property
    def answered(self) -> list[Leaf]:
        """The values of a JSON answer."""
        return list(_leaves(parsed(self.answer)))

    @cached_property
    def leaves(self) -> list[Leaf]:
        """Of its path, query and body."""
        found = [Leaf("path", *pair) for pair in zip(["", *self.segments], self.segments, strict=False)]
        for place, fields in (("query", self.query), ("body", self.form)):
            found += [Leaf(place, name, one) for name, many in fields.items() for one in many]
        return [*found, *_leaves(self.json)]


@dataclass(slots=True)
class Recording:
    exchanges: list[Exchange]
    left_out: list[str] = field(default_factory=list)
    stand_ins: dict[str, str] = field(default_factory=dict)  # the text in the place of a shell's variable -> its value


def parsed(body: str) -> Any:
    """None for what is not JSON."""
    try:
        return exact.parsed(body)
    except ValueError:
        return None


def looks_like_id(segment: str) -> bool:
    """Of a path: 17 or ord_8f3k2, but not v2 or oauth2."""
    return bool(re.search(r"\d", segment)) and not re.fullmatch(r"v\d[\w.]{0,8}|[a-z]{2,}\d|2fa|i18n", segment)


def changed(part: Any, change: Callable[[Leaf, Any], Any], steps: Steps = (), key: str = "") -> Any:
    """JSON with each text and whole number changed. Raises Unusable."""
    if len(steps) > _MOST_LEVELS:
        raise Unusable("its JSON is nested too deeply")
    if isinstance(part, list):
        return [changed(one, change, (*steps, place), key) for place, one in enumerate(part)]
    if isinstance(part, dict):
        about = text(part.get("name") or part.get("key")) if "value" in part else key
        hides = bool(_HIDING.search(key))
        keys = {name: f"{about} {name}".strip() if name in _VAGUE or hides else name for name in part}
        return {name: changed(one, change, (*steps, name), keys[name]) for name, one in part.items()}
    return change(Leaf("body", key, str(part), steps), part) if type(part) in (str, int) else part


def _leaves(part: Any) -> Iterator[Leaf]:
    found: list[Leaf] = []
    with suppress(Unusable):
        changed(part, lambda leaf, _: found.append(leaf))
    return iter(found)


def json_path(steps: Steps, start: str = "$") -> str:
    plain = re.compile(r"[A-Za-z_]\w*", re.ASCII)
    return start + "".join(
        f".{one}" if isinstance(one, str) and plain.fullmatch(one) else f"[{json.dumps(one)}]" for one in steps
    )


def fields(given: Fields) -> Object:
    """As an action writes them: a single value is no list."""
    return {name: many[0] if len(many) == 1 else many for name, many in given.items()}
