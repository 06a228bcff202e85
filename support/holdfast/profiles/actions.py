"""The schema of a website's action: an HTTP request, the expected response, and the values to extract from it."""

from __future__ import annotations

import re
import warnings
from collections.abc import Collection, Iterator
from typing import Annotated, Any
from urllib.parse import urlsplit

from pydantic import AfterValidator, BeforeValidator, Field, model_validator

from holdfast.observer.agent.journeys import exact
from holdfast.profiles.section import Section
lazy from holdfast.observer.agent.journeys.graphql import DOCUMENT

# {name}, {secret:<secret>/<key>} or {env:<VARIABLE>}. Double braces escape it. The observer has a copy of this pattern.
PLACEHOLDER = re.compile(r"\{\{[A-Za-z_]\w*\}\}|\{((?:secret|env):(?:[^{}]|\{\w+\})*|[A-Za-z_]\w*)\}", re.ASCII)
VERBS = ("get", "post", "put", "patch", "delete", "submit")
COMPARISONS = ("equals", "not", "contains", "matches", "count", "at_least", "at_most", "exists")
_SPACES = str.maketrans(dict.fromkeys("\u00a0\u2007\u202f", " ") | dict.fromkeys("\u200b\u2060\ufeff"))
# In GraphQL: a text, a comment, a parenthesis, the braces around a single field, or a key that looks like a secret's.
_GRAPHQL = re.compile(r'"""(?s:.*?)"""|"(?:\\.|[^"\\])*"|#.*|[()]|\{\{\w+\}\}|\{(\w+)\}|(\{)(?=(?:secret|env):[^\w{])')
_COMPOSITE_ACTION_KEYS = {"steps", "values", "confirmed_by", "undone_by", "sign_in"}

# `json` is the key that users expect, and also a deprecated method of pydantic's models.
warnings.filterwarnings("ignore", 'Field name "json"', UserWarning)


def _as_list(value: object) -> list[Any]:
    return value if isinstance(value, list) else [value]


def _number_to_text(value: object) -> object:
    """Convert a number to text with exactly the digits that were written. Return any other value unchanged."""
    return exact.number_text(value) or value


def _parse_status(value: object) -> object:
    """Convert a three-digit string to an HTTP status code. Return any other value unchanged."""
    return int(value) if isinstance(value, str) and re.fullmatch("[0-9]{3}", value) else value


def _with_plain_spaces(text: str) -> str:
    """Replace no-break spaces and drop zero-width ones. Headers copied from a web page often have them."""
    return text.translate(_SPACES)


def _escape_graphql_braces(document: str, names: Collection[str] = ()) -> str:
    """Escape GraphQL selections such as `{id}`, so that they are not read as placeholders.

    Braces inside arguments stay placeholders. If `names` is given, only those fields are escaped.
    """
    depth = 0

    def escape_token(token: re.Match[str]) -> str:
        nonlocal depth
        depth += {"(": 1, ")": -1}.get(token[0], 0)
        if token[1] and not depth and (not names or token[1] in names):
            return f"{{{token[0]}}}"
        return "{ " if token[2] else token[0]

    return _GRAPHQL.sub(escape_token, document)


def _escape_graphql_ids(body: Any) -> Any:
    """Escape `{id}` and `{uuid}` selections in a JSON body that is a GraphQL request, or a batch of them."""
    if isinstance(body, list):
        return [_escape_graphql_ids(request) if isinstance(request, dict) else request for request in body]
    query = body.get("query") if isinstance(body, dict) else None
    if isinstance(query, str) and DOCUMENT.match(query) and not PLACEHOLDER.match(query.lstrip()):
        return body | {"query": _escape_graphql_braces(query, ("id", "uuid"))}
    return body


def _normalise_form_fields(value: Any) -> Any:
    """Turn each form or query value into a list. Booleans become "true" or "false", and null becomes ""."""
    if not isinstance(value, dict):
        return value
    texts = {True: "true", False: "false", None: ""}
    fields: dict[Any, list[Any]] = {}
    for name, items in value.items():
        fields[name] = [texts[item] if item is None or isinstance(item, bool) else item for item in _as_list(items)]
    return fields


def _validate_json_path(path: str) -> str:
    import jsonpath  # slow to import

    if not path.startswith("$"):
        raise ValueError(f"{path!r} is not a valid JSONPath: begin it with $, as in $.order.id")
    try:
        jsonpath.compile(PLACEHOLDER.sub("1", path))
    except jsonpath.JSONPathError as error:
        raise ValueError(f"{path!r} is not a valid JSONPath ({str(error).splitlines()[0]})") from error
    return path


def _validate_regex(text: str) -> str:
    try:
        re.compile(PLACEHOLDER.sub("x", text))
    except (re.error, OverflowError) as error:
        raise ValueError(f"{text!r} is not a valid regular expression ({error})") from error
    return text


def _validate_target(text: str) -> str:
    """Require a request's target to be a path, an HTTP(S) URL, or to start with a placeholder."""
    if not re.match(r"/|https?://[^/{}]+(/|$)|\{\w+\}", text):
        raise ValueError("begin a path with /, and a full URL with http:// or https://")
    if text.startswith("http") and urlsplit(text).port == 0:  # raises ValueError for a port that is not a number
        raise ValueError("write a port from 1 to 65535")
    return text


def _validate_value_name(text: str) -> str:
    """Require the name of a placeholder's value to be an ASCII identifier."""
    if not re.fullmatch(r"[A-Za-z_]\w*", text, re.ASCII):
        raise ValueError(f"{text!r} is not a valid name for a value: use letters, digits and _, with no digit first")
    return text


def _validate_header_name(text: str) -> str:
    if not re.fullmatch(r"[\w!#$%&'*+.^`|~-]+", text, re.ASCII):
        raise ValueError(f"{text!r} is not a valid header name")
    return text


def _validate_comparison(expected: Any) -> Any:
    """Validate an expectation under `expect.json`: a plain value, or a comparison such as `{at_least: 1}`."""
    if not isinstance(expected, dict) or exact.number_text(expected):
        return {"equals": expected} if isinstance(expected, dict) else expected
    if not expected or expected.keys() - set(COMPARISONS):
        raise ValueError(f"write a value, or a mapping of {', '.join(COMPARISONS)}; put an object under `equals`")
    if "matches" in expected:
        expected = expected | {"matches": _validate_regex(str(_number_to_text(expected["matches"])))}
    if not isinstance(expected.get("exists", True), bool):
        raise ValueError("`exists` takes true or false")
    for key in {"count", "at_least", "at_most"} & expected.keys():
        if not any(form.fullmatch(str(_number_to_text(expected[key]))) for form in (exact.NUMBER, PLACEHOLDER)):
            raise ValueError(f"{key} takes a number")
    return expected


Text = Annotated[str, BeforeValidator(_number_to_text)]
NonEmptyText = Annotated[Text, Field(min_length=1)]
ActionPhrases = Annotated[list[NonEmptyText], BeforeValidator(_as_list)]
Target = Annotated[Text, AfterValidator(_validate_target)]
Fields = Annotated[dict[str, list[Text]], BeforeValidator(_normalise_form_fields)]
Headers = dict[
    Annotated[str, AfterValidator(_validate_header_name)], Annotated[Text, AfterValidator(_with_plain_spaces)]
]
Path = Annotated[str, AfterValidator(_validate_json_path)]
ValueName = Annotated[str, AfterValidator(_validate_value_name)]
Status = Annotated[int, Field(ge=200, le=599, strict=True), BeforeValidator(_parse_status)]


class Expect(Section):
    """The expected response to an action's request."""

    status: Annotated[list[Status], BeforeValidator(_as_list)] = []
    """the accepted status code, or a list. By default, any 2xx is accepted, and also a redirect for `submit` without
    `follow`"""
    contains: Annotated[list[NonEmptyText], BeforeValidator(_as_list)] = []
    """a text, or a list of texts, that the response must contain, in its source or in its visible text"""
    lacks: Annotated[list[NonEmptyText], BeforeValidator(_as_list)] = []
    """a text, or a list of texts, that the response must not contain"""
    json: dict[Path, Annotated[Any, AfterValidator(_validate_comparison)]] = {}  # type: ignore[assignment]
    """the expected value at each JSONPath, or a comparison such as {at_least: 1}. In a read-back, {count: 1} of the
    matching records detects duplicates, in place of counting how often the `{id}` occurs"""
    headers: Headers = {}
    """the text that each response header must contain, by the header's name"""


class Keep(Section):
    """How to extract a value from a response for later requests. A plain string is short for `json`."""

    json: Path | None = None  # type: ignore[assignment]
    """a JSONPath, such as $.order.id"""
    header: str = ""
    """the name of a header, such as Location"""
    cookie: str = ""
    """the name of a cookie. Its value is percent-decoded, as a page's scripts would do"""
    raw: bool = False
    """whether a cookie or a part of a URL stays percent-encoded. It also stays encoded when an action sends it in
    `text`, so keep it under a second name for a path or a query"""
    field: str = ""
    """the name of a form field or a meta tag, such as csrf_token"""
    regex: Annotated[Text, AfterValidator(_validate_regex)] = ""
    """a regular expression whose first group is kept. It searches the value that `json`, `header`, `cookie` or `field`
    selects, or else the whole response"""

    @model_validator(mode="before")
    @classmethod
    def _expand_shorthand(cls, value: object) -> object:
        """Accept a plain string as the `json` key."""
        return {"json": value} if isinstance(value, str) else value

    @model_validator(mode="after")
    def _require_one_source(self) -> Keep:
        """Require one place to take the value from: json, header, cookie or field. A regex may also stand alone."""
        sources = sum(map(bool, (self.json, self.header, self.cookie, self.field)))
        if sources > 1 or not (sources or self.regex):
            raise ValueError("name one of json, header, cookie and field, or a regex")
        return self


class Upload(Section):
    """A file to upload. A plain string is short for `path`."""

    path: str = ""
    """the file's path relative to the folder of holdfast.yaml, such as features/ring.png. The file may have up to 512
    KiB"""
    text: Text | None = None
    """the file's content, instead of `path`"""
    name: Text = ""
    """the file name that is sent. The default is the name in `path`"""
    type: str = Field(default="", pattern=r"^$|^[\w.+-]+/[ -~]+$")
    """the media type. By default, it is guessed from the name"""

    @model_validator(mode="before")
    @classmethod
    def _expand_shorthand(cls, value: object) -> object:
        """Accept a plain string as the `path` key."""
        return {"path": value} if isinstance(value, str) else value

    @model_validator(mode="after")
    def _require_path_or_text(self) -> Upload:
        if bool(self.path) == (self.text is not None) or not (self.path or self.name):
            raise ValueError("write the path of a file, or its `name` and `text`")
        if PLACEHOLDER.search(self.path):
            raise ValueError("`path` cannot contain a placeholder; only `name` and `text` can")
        return self


class Action(Section):
    """Something that a customer does.

    It needs exactly one of `get`, `post`, `put`, `patch`, `delete`, `submit` and `steps`.
    """

    get: Target | None = None
    """the path for GET, such as /orders/{order}, or a full URL for another host"""
    post: Target | None = None
    """the path for POST, such as /orders"""
    put: Target | None = None
    """the path for PUT, such as /orders/{order}"""
    patch: Target | None = None
    """the path for PATCH, such as /orders/{order}"""
    delete: Target | None = None
    """the path for DELETE, such as /orders/{order}"""
    submit: Target | None = None
    """the path of a page with a form, which is filled in from `form` and submitted with its CSRF token"""
    steps: ActionPhrases = []
    """other actions to perform in order, each written as in a feature"""
    method: str = Field(default="", pattern=r"^[A-Z]*$")
    """an HTTP method that replaces the one of `get`, `post` or a similar key, such as HEAD"""
    query: Fields = {}
    """the query parameters"""
    headers: Headers = {}
    """headers of this request"""
    json: Any | None = None  # type: ignore[assignment]
    """the JSON request body"""
    graphql: str = Field(default="", exclude=True)
    """a GraphQL query or mutation, which is sent to the path in `post`. In it, `{name}` is a placeholder only inside
    parentheses"""
    variables: dict[str, Any] = Field(default={}, exclude=True)
    """the variables of `graphql`, such as {id: "{order}"}"""
    form: Fields = {}
    """the form fields to send, each with a value or a list of values"""
    files: dict[str, Annotated[list[Upload], BeforeValidator(_as_list)]] = {}
    """the files to send with `form` as multipart/form-data. Each field has a file or a list of files"""
    text: Text | None = None
    """a raw request body. Set its Content-Type under `headers`"""
    basic: Text = Field(default="", pattern=r"^$|:")
    """<user>:<password> for basic authentication, from this request on"""
    follow: bool = False
    """whether redirects are followed. `expect` and `keep` then apply to the last response"""
    expect: Expect = Expect()
    """the expected response"""
    keep: dict[ValueName, Keep] = {}
    """values to extract from the response for later requests, each under a name, such as {order: $.id}"""
    then_send: Headers = {}
    """headers that the customer sends to the website from now on, such as {Authorization: "Bearer {token}"}. An empty
    value ends that"""
    sign_in: bool | None = None
    """whether this action is the sign-in, which is repeated when a session ends. By default, holdfast infers that"""
    wait_s: float = Field(default=0, le=600)
    """for how many seconds the request is retried until the response is as expected"""
    timeout_s: float = Field(default=10, gt=0, le=120)
    """the timeout of each request, in seconds"""
    values: dict[ValueName, Any] = {}
    """default values of placeholders. The step's text or a column of its table overrides them"""
    confirmed_by: Text = ""
    """the action that reads back what this one wrote. With it, holdfast checks that the write is not lost"""
    undone_by: Text = ""
    """the action that removes what this one wrote, when the scenario ends"""

    @model_validator(mode="before")
    @classmethod
    def _convert_graphql_to_json(cls, value: Any) -> Any:
        """Turn the keys `graphql` and `variables` into a `json` body.

        In a GraphQL query that is written under `json`, only the selections `{id}` and `{uuid}` are escaped.
        """
        if not isinstance(value, dict):
            return value
        if "graphql" in value or "variables" in value:
            document = value.get("graphql")
            if not isinstance(document, str) or not DOCUMENT.match(document):
                raise ValueError('write a query or mutation under graphql, in quotes, such as "{ me {name} }"')
            if "post" not in value or value.keys() & {"json", "form", "text", "files"}:
                raise ValueError("graphql is sent with post, and without json, form, text and files")
            variables = {"variables": value["variables"]} if "variables" in value else {}
            return value | {"json": {"query": _escape_graphql_braces(document), **variables}}
        return value | {"json": _escape_graphql_ids(value["json"])} if "json" in value else value

    @model_validator(mode="after")
    def _check_key_combinations(self) -> Action:
        """Reject keys that cannot be combined in one action, such as two HTTP methods or two bodies."""
        keys = self.model_fields_set
        kinds = [key for key in (*VERBS, "steps") if getattr(self, key)]
        bodies = [key for key in ("json", "form", "text") if key in keys]
        if len(kinds) != 1:
            raise ValueError(f"it needs one of {', '.join(VERBS)} and steps, and has {' and '.join(kinds) or 'none'}")
        if self.steps and (extra := keys - _COMPOSITE_ACTION_KEYS):
            raise ValueError(f"{', '.join(sorted(extra))} cannot be combined with steps: move it into one of the steps")
        if bodies[1:] or (self.submit and (self.method or {"json", "text"} & keys)):
            raise ValueError("use only one of json, form and text; submit accepts only form, and no method")
        if self.files and (self.get or set(bodies) - {"form"}):
            raise ValueError("files are sent with `form` or alone, by post, put, patch or submit")
        if self.wait_s and (self.confirmed_by or self.undone_by):
            raise ValueError("wait_s would repeat the write: move it to the action that reads the result")
        if self.sign_in and self.creates:
            raise ValueError("a sign-in is repeated when a session ends, so it cannot have confirmed_by or undone_by")
        return self

    @property
    def verb(self) -> str:
        """The key that holds the action's path, such as "post", or "" if the action consists of `steps`."""
        return next((key for key in VERBS if getattr(self, key)), "")

    @property
    def creates(self) -> bool:
        """Whether the action writes data, as `confirmed_by` or `undone_by` indicates."""
        return bool(self.confirmed_by or self.undone_by)

    @property
    def signs_in(self) -> bool:
        """Whether the action looks like a sign-in.

        It does if it sets headers for later requests, or if it sends a secret and writes nothing.
        """
        sent = placeholders([self.json, self.form, self.text])
        sends_credentials = self.basic or any(":" in name for name in sent)
        return any(self.then_send.values()) or bool(sends_credentials and not self.creates)


def placeholders(value: Any) -> Iterator[str]:
    """Yield the name of every `{placeholder}` in a string or nested collection, such as `order` or `env:TOKEN`."""
    if isinstance(value, str):
        for name in filter(None, PLACEHOLDER.findall(value)):
            yield from (name, *placeholders(name))
    elif isinstance(value, dict):
        yield from placeholders([*value, *value.values()])
    elif isinstance(value, list | tuple):
        for item in value:
            yield from placeholders(item)
