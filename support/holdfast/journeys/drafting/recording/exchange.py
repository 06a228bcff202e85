"""The model of a recorded request and its response, shared by the HAR and curl readers."""

from __future__ import annotations

import json
import re
from collections.abc import Callable, Iterator
from contextlib import suppress
from dataclasses import dataclass, field
from email import policy
from email.parser import BytesParser
from functools import cached_property
from itertools import pairwise
from typing import Any
from urllib.parse import parse_qs, unquote, urljoin, urlsplit

from holdfast.journeys.drafting import wording
from holdfast.journeys.drafting.draft import Object, UnsupportedRequest, dict_or_empty, str_or_empty
from holdfast.journeys.drafting.recording import graphql
from holdfast.observer.agent.journeys import exact
from holdfast.observer.agent.journeys.pages import HtmlPage

Fields = dict[str, list[str]]
JsonSteps = tuple[str | int, ...]  # the keys and indexes that lead to a value in JSON

FORM = "application/x-www-form-urlencoded"
DELETE_VERBS = ("delete", "remove", "destroy", "cancel")
EDIT_VERBS = ("edit", "change", "update")
CREATE_VERBS = ("add", "new", "create", "insert")
STATE_VERBS = tuple(
    """publish unpublish approve reject enable disable activate deactivate toggle rename move reset clear purge flush
    wipe restore revert revoke close reopen trash del erase truncate""".split()  # noqa: SIM905
)
VERBS = (*DELETE_VERBS, *EDIT_VERBS, *CREATE_VERBS, *STATE_VERBS, "save", "submit")

_MAX_DEPTH = 30
_MAX_BODY_CHARS = 100_000
_GENERIC_KEYS = ("value", "number", "code", "new", "old", "current")  # meaningful only together with the parent's key
_SECRET_PARENT_KEY = re.compile(r"(?i)(password|secret|credential)s?$")  # keys below which everything is a credential


@dataclass(frozen=True, slots=True)
class Leaf:
    """One scalar value in a request or in a JSON response, and where it occurs."""

    place: str  # path, query, body or header
    key: str  # the field's name; for a path segment, the previous segment
    value: str
    steps: JsonSteps = ()


@dataclass(eq=False)
class Exchange:
    """A recorded HTTP request and its response.

    Fields that were not recorded stay empty: a curl command has no response, and a HAR export may lack bodies.
    """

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
    response_headers: dict[str, str] = field(default_factory=dict)
    set_cookies: dict[str, str] = field(default_factory=dict)
    response_body: str = ""
    # The values that a shell script extracts from the response: dummy value -> (variable name, JSONPath).
    script_variables: dict[str, tuple[str, str]] = field(default_factory=dict)
    skip_reason: str = ""  # why it cannot be converted to an action; empty if it can
    is_polled: bool = False  # whether a page repeats it on a timer

    def __post_init__(self) -> None:
        """Split the URL into origin, host, path and query.

        Raises UnsupportedRequest unless it is a valid HTTP or HTTPS URL.
        """
        try:
            parts = urlsplit(self.url)
            host = parts.netloc.rpartition("@")[2].lower()
            usable = parts.scheme in ("http", "https") and parts.hostname and parts.port != 0
        except ValueError:
            usable = False
        if not usable or not re.fullmatch(r"[\w.:\[\]-]+", host):
            raise UnsupportedRequest("its URL is not a valid HTTP URL")
        default_port = ":443" if parts.scheme == "https" else ":80"
        self.origin = f"{parts.scheme}://{host.removesuffix(default_port)}"
        self.host, self.path = parts.hostname or "", parts.path or "/"
        self.query = parse_qs(parts.query, keep_blank_values=True)
        self.segments = [unquote(segment) for segment in self.path.split("/") if segment]

    def set_body(self, body: str, content_type: str) -> None:
        """Parse and store the request body.

        JSON is detected by content, because it often has the wrong Content-Type.
        """
        if content_type.lower().startswith("multipart/form-data"):
            self._parse_multipart(body, content_type)
        elif len(body) > _MAX_BODY_CHARS or "\0" in body or "\ufffd" in body:
            self.skip_reason = "its body is binary, or too large for a profile"
        elif isinstance(document := parse_json_or_none(body), dict | list):
            self.json = document
            if self.graphql_operation[1] and isinstance(variables := dict_or_empty(document).get("variables"), str):
                # Some clients send the variables as a JSON-encoded string.
                self.json["variables"] = parse_json_or_none(variables)
        elif content_type.lower().startswith(FORM) and re.match(r"[^=\s{<]+=", body):
            self.form = parse_qs(body, keep_blank_values=True)
        else:
            self.text = body

    def _parse_multipart(self, body: str, content_type: str) -> None:
        """Store the form fields and file names of a multipart/form-data body."""
        message = BytesParser(policy=policy.HTTP).parsebytes(f"Content-Type: {content_type}\r\n\r\n{body}".encode())
        for part in message.iter_parts():
            name = str(part.get_param("name", "", "content-disposition"))
            if file := part.get_filename():
                self.files.setdefault(name, []).append(file)
            elif file is None and isinstance(content := part.get_payload(decode=True), bytes):
                self.form.setdefault(name, []).append(content.decode(errors="replace"))
        if not (self.form or self.files):
            self.skip_reason = "the recording lacks its multipart body"

    @cached_property
    def graphql_operation(self) -> tuple[str, str]:
        """The GraphQL operation's type ("query" or "mutation") and first field, or ("", "") if this is not GraphQL."""
        return graphql.operation_of(self.json)

    @cached_property
    def writes(self) -> bool:
        """Whether the request may modify data: it is not a GET, a HEAD or a GraphQL query."""
        return self.method not in ("GET", "HEAD") and self.graphql_operation[0] != "query"

    @cached_property
    def removes(self) -> bool:
        """Whether the request is a write that deletes or cancels something, judging by its method, path or form."""
        form_verbs = [*self.form.get("_method", ()), *self.form.get("action", ())]
        words = wording.split_words(
            " ".join([self.method, self.graphql_operation[1], *self.segments[-2:], *form_verbs])
        )
        return self.writes and not set(words).isdisjoint(DELETE_VERBS)

    @cached_property
    def may_remove(self) -> bool:
        """Whether the request may delete something, even as a GET such as /deleteOrder/4 or ?action=delete."""
        url_parts = [*self.segments, *self.query]
        for values in self.query.values():
            url_parts.extend(value for value in values if value.isalpha())
        return self.removes or not set(wording.split_words(" ".join(url_parts))).isdisjoint(DELETE_VERBS)

    @property
    def is_page(self) -> bool:
        """Whether this is a browser navigation, rather than a request made by JavaScript."""
        return self.kind == "document" if self.kind else self.headers.get("accept", "").startswith("text/html")

    @cached_property
    def route(self) -> list[str]:
        """The path's segments with the verb last: /add_book and /book/add/novel/3 both give ["book", "add"]."""
        for index, segment in enumerate(self.segments):
            if index and segment in CREATE_VERBS and self.segments[index - 1] not in ("api", "admin"):
                return self.segments[: index + 1]
        for index, segment in enumerate(self.segments):
            before, after = self.segments[:index], self.segments[index + 1 :]
            words = wording.split_words(segment.partition(".")[0])
            if not words or not all(map(looks_like_id, after)) or looks_like_id(segment):
                continue
            is_noun = words[0] in ("new", "change") and is_plural(segment)  # such as new-arrivals
            if words[0] in VERBS and not is_noun:
                verb = words.pop(0)
            elif words[-1] in VERBS:
                verb = words.pop()
            else:
                continue
            noun = ["_".join(words)] if words else []
            return [*before, *noun, *after, verb]
        return self.segments

    @cached_property
    def verbs(self) -> set[str]:
        """The verbs in the path, the GraphQL field or an `action` field, such as {"add"} for /add_book."""
        named = [leaf.value for leaf in self.leaves if leaf.place != "path" and leaf.key in ("action", "op", "do")]
        words = wording.split_words(" ".join([self.graphql_operation[1], *named]))
        return {*self.route, *words}.intersection(VERBS)

    @cached_property
    def nouns(self) -> list[str]:
        """The resource names in the path or GraphQL field, in the singular: ["blog", "post"] for /blogs/1/posts."""
        if self.graphql_operation[1]:
            names = wording.split_words(self.graphql_operation[1])
        else:
            segments = [segment for segment in self.route if not looks_like_id(segment)]
            names = [" ".join(wording.split_words(segment.partition(".")[0])) for segment in segments]
        return [wording.singular(name) for name in names if name not in ("", "autosave", *VERBS)] or ["item"]

    @cached_property
    def cookies(self) -> dict[str, str]:
        """The cookies that the request sends, by name."""
        pairs = (cookie.strip().partition("=") for cookie in self.headers.get("cookie", "").split(";"))
        return {name: value for name, _, value in pairs if name}

    @cached_property
    def location(self) -> str:
        """The path in the response's Location header, or "" if it has none."""
        return self.path_of(header) if (header := self.response_headers.get("location")) else ""

    def path_of(self, link: str) -> str:
        """Resolve a link against the request's URL and return its path, or "" if the link is invalid."""
        try:
            return urlsplit(urljoin(self.url, link)).path
        except ValueError:
            return ""

    @cached_property
    def page(self) -> HtmlPage:
        """The response parsed as HTML, or an empty page if it is not HTML."""
        return HtmlPage(self.response_body if self.response_body.lstrip("\ufeff \r\n\t").startswith("<") else "")

    @cached_property
    def response_leaves(self) -> list[Leaf]:
        """The strings and integers in the JSON response."""
        return list(json_leaves(parse_json_or_none(self.response_body)))

    @cached_property
    def response_values(self) -> frozenset[str]:
        """The values in the JSON response, for quick lookups."""
        return frozenset(leaf.value for leaf in self.response_leaves)

    @cached_property
    def leaves(self) -> list[Leaf]:
        """All values that the request sends in its path, query and body."""
        leaves = [Leaf("path", previous, segment) for previous, segment in pairwise(["", *self.segments])]
        for place, fields in (("query", self.query), ("body", self.form)):
            for name, values in fields.items():
                leaves.extend(Leaf(place, name, value) for value in values)
        return [*leaves, *json_leaves(self.json)]


@dataclass(slots=True)
class Recording:
    """The requests read from one file, and the reasons for any that were skipped."""

    exchanges: list[Exchange]
    left_out: list[str] = field(default_factory=list)
    placeholder_by_dummy: dict[str, str] = field(default_factory=dict)  # a dummy stands for a shell variable's value


def parse_json_or_none(body: str) -> Any:
    """Parse a body as JSON, or return None if it is not valid JSON."""
    try:
        return exact.parse_json(body)
    except ValueError:
        return None


def looks_like_id(segment: str) -> bool:
    """Return whether a path segment looks like a record's id: 17 or ord_8f3k2, but not v2 or oauth2."""
    return bool(re.search(r"\d", segment)) and not re.fullmatch(r"v\d[\w.]{0,8}|[a-z]{2,}\d|2fa|i18n", segment)


def is_plural(segment: str) -> bool:
    """Return whether a path segment could name a collection, as orders and orders.json do."""
    name = segment.partition(".")[0]
    return wording.singular(name) != name


def map_json_leaves(node: Any, transform: Callable[[Leaf, Any], Any], steps: JsonSteps = (), key: str = "") -> Any:
    """Return a copy of JSON data in which each string and integer is replaced by `transform(leaf, value)`.

    Raises UnsupportedRequest if the data is nested too deeply.
    """
    if len(steps) > _MAX_DEPTH:
        raise UnsupportedRequest("its JSON is nested too deeply")
    if isinstance(node, list):
        return [map_json_leaves(child, transform, (*steps, index), key) for index, child in enumerate(node)]
    if isinstance(node, dict):
        parent_name = str_or_empty(node.get("name") or node.get("key")) if "value" in node else key
        holds_secrets = bool(_SECRET_PARENT_KEY.search(key))
        keys = {
            name: f"{parent_name} {name}".strip() if name in _GENERIC_KEYS or holds_secrets else name for name in node
        }
        return {name: map_json_leaves(child, transform, (*steps, name), keys[name]) for name, child in node.items()}
    return transform(Leaf("body", key, str(node), steps), node) if type(node) in (str, int) else node


def json_leaves(node: Any) -> Iterator[Leaf]:
    """Return the strings and integers in JSON data, stopping early if it is nested too deeply."""
    leaves: list[Leaf] = []
    with suppress(UnsupportedRequest):
        map_json_leaves(node, lambda leaf, _: leaves.append(leaf))
    return iter(leaves)


def json_path(steps: JsonSteps, start: str = "$") -> str:
    """Format keys and indexes as a JSONPath, such as $.orders[0].id."""
    path = start
    for step in steps:
        if isinstance(step, str) and re.fullmatch(r"[A-Za-z_]\w*", step, re.ASCII):
            path += f".{step}"
        else:
            path += f"[{json.dumps(step)}]"
    return path


def unwrap_single_values(values_by_name: Fields) -> Object:
    """Return form or query fields in a profile's notation, in which a single value is not wrapped in a list."""
    return {name: values[0] if len(values) == 1 else values for name, values in values_by_name.items()}
