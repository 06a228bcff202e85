"""One action of a website's customers: a request, what its answer must be like, and what is kept of it."""

from __future__ import annotations

import re
import warnings
from collections.abc import Collection, Iterator
from typing import Annotated, Any
from urllib.parse import urlsplit

from pydantic import AfterValidator, BeforeValidator, Field, model_validator

from holdfast.observer.agent.journeys import exact
from holdfast.observer.agent.journeys.graphql import DOCUMENT
from holdfast.profiles.section import Section

# {name}, {secret:<secret>/<key>} or {env:<VARIABLE>}; in double braces it stands for itself. The agent has the same.
PLACEHOLDER = re.compile(r"\{\{[A-Za-z_]\w*\}\}|\{((?:secret|env):(?:[^{}]|\{\w+\})*|[A-Za-z_]\w*)\}", re.ASCII)
VERBS = ("get", "post", "put", "patch", "delete", "submit")
COMPARISONS = ("equals", "not", "contains", "matches", "count", "at_least", "at_most", "exists")
_SPACES = str.maketrans(dict.fromkeys("\u00a0\u2007\u202f", " ") | dict.fromkeys("\u200b\u2060\ufeff"))
# In GraphQL: a text, a comment, a parenthesis, the braces around a single field, or a key that looks like a secret's.
_GRAPHQL = re.compile(r'"""(?s:.*?)"""|"(?:\\.|[^"\\])*"|#.*|[()]|\{\{\w+\}\}|\{(\w+)\}|(\{)(?=(?:secret|env):[^\w{])')
_OF_A_WHOLE = {"steps", "values", "confirmed_by", "undone_by", "sign_in"}

# `json` is the key that users expect, and also a deprecated method of pydantic's models.
warnings.filterwarnings("ignore", 'Field name "json"', UserWarning)


def _listed(given: object) -> object:
    return given if isinstance(given, list) else [given]


def _text(given: object) -> object:
    return exact.digits(given) or given


def _whole_number(given: object) -> object:
    return int(given) if isinstance(given, str) and re.fullmatch("[0-9]{3}", given) else given


def _with_plain_spaces(text: str) -> str:
    """A no-break space comes with a header that was copied from a page, and no server takes it for a space."""
    return text.translate(_SPACES)


def _with_own_braces(document: str, names: Collection[str] = ()) -> str:
    """A GraphQL document whose braces around a field, or only around these, are not taken for placeholders."""
    depth = 0

    def piece(one: re.Match[str]) -> str:
        nonlocal depth
        depth += {"(": 1, ")": -1}.get(one[0], 0)
        if one[1] and not depth and (not names or one[1] in names):
            return f"{{{one[0]}}}"
        return "{ " if one[2] else one[0]

    return _GRAPHQL.sub(piece, document)


def _with_own_ids(sent: Any) -> Any:
    """JSON in which no field of a GraphQL request, or of a batch of them, is taken for {id} or {uuid}."""
    if isinstance(sent, list):
        return [_with_own_ids(one) if isinstance(one, dict) else one for one in sent]
    query = sent.get("query") if isinstance(sent, dict) else None
    if isinstance(query, str) and DOCUMENT.match(query) and not PLACEHOLDER.match(query.lstrip()):
        return sent | {"query": _with_own_braces(query, ("id", "uuid"))}
    return sent


def _fields(given: Any) -> Any:
    """A checkbox or a query takes true and false as words, and nothing as empty."""
    if not isinstance(given, dict):
        return given
    words = {True: "true", False: "false", None: ""}
    return {
        name: [words[one] if one is None or isinstance(one, bool) else one for one in _listed(value)]  # type: ignore[attr-defined]
        for name, value in given.items()
    }


def _json_path(path: str) -> str:
    import jsonpath  # slow to import

    if not path.startswith("$"):
        raise ValueError(f"{path!r} is no JSONPath: begin it with $, as in $.order.id")
    try:
        jsonpath.compile(PLACEHOLDER.sub("1", path))
    except jsonpath.JSONPathError as error:
        raise ValueError(f"{path!r} is no JSONPath ({str(error).splitlines()[0]})") from error
    return path


def _regex(text: str) -> str:
    try:
        re.compile(PLACEHOLDER.sub("x", text))
    except (re.error, OverflowError) as error:
        raise ValueError(f"{text!r} is no regular expression ({error})") from error
    return text


def _address(text: str) -> str:
    if not re.match(r"/|https?://[^/{}]+(/|$)|\{\w+\}", text):
        raise ValueError("begin a path with /, and a whole URL with http:// or https://")
    if text.startswith("http") and urlsplit(text).port == 0:  # raises ValueError for a port that is no number
        raise ValueError("write a port from 1 to 65535")
    return text


def _name(text: str) -> str:
    if not re.fullmatch(r"[A-Za-z_]\w*", text, re.ASCII):
        raise ValueError(f"{text!r} is no name of a value: use letters, digits and _")
    return text


def _header(text: str) -> str:
    if not re.fullmatch(r"[\w!#$%&'*+.^`|~-]+", text, re.ASCII):
        raise ValueError(f"{text!r} is no name of a header")
    return text


def _compared(wanted: Any) -> Any:
    if not isinstance(wanted, dict) or exact.digits(wanted):
        return {"equals": wanted} if isinstance(wanted, dict) else wanted
    if not wanted or wanted.keys() - set(COMPARISONS):
        raise ValueError(f"write a value, or a mapping of {', '.join(COMPARISONS)}; an object goes below equals")
    if "matches" in wanted:
        wanted = wanted | {"matches": _regex(str(_text(wanted["matches"])))}
    if not isinstance(wanted.get("exists", True), bool):
        raise ValueError("exists takes true or false")
    for key in {"count", "at_least", "at_most"} & wanted.keys():
        if not any(form.fullmatch(str(_text(wanted[key]))) for form in (exact.NUMBER, PLACEHOLDER)):
            raise ValueError(f"{key} takes a number")
    return wanted


Text = Annotated[str, BeforeValidator(_text)]
Words = Annotated[Text, Field(min_length=1)]
Sentences = Annotated[list[Words], BeforeValidator(_listed)]
Target = Annotated[Text, AfterValidator(_address)]
Fields = Annotated[dict[str, list[Text]], BeforeValidator(_fields)]
Headers = dict[Annotated[str, AfterValidator(_header)], Annotated[Text, AfterValidator(_with_plain_spaces)]]
Path = Annotated[str, AfterValidator(_json_path)]
ValueName = Annotated[str, AfterValidator(_name)]
Status = Annotated[int, Field(ge=200, le=599, strict=True), BeforeValidator(_whole_number)]


class Expect(Section):
    """What an answer must be like."""

    status: Annotated[list[Status], BeforeValidator(_listed)] = []
    """one status or a list; empty: any from 200 to 299, and for `submit` without `follow` a redirect"""
    contains: Annotated[list[Words], BeforeValidator(_listed)] = []
    """a text, or a list of texts, that the answer has"""
    lacks: Annotated[list[Words], BeforeValidator(_listed)] = []
    """a text, or a list of texts, that it does not have"""
    json: dict[Path, Annotated[Any, AfterValidator(_compared)]] = {}  # type: ignore[assignment]
    """JSONPath -> the value there, or a comparison such as {at_least: 1}"""
    headers: Headers = {}
    """header -> a text that it has"""


class Keep(Section):
    """Where a value stands in an answer. A text stands for `json`."""

    json: Path | None = None  # type: ignore[assignment]
    """a JSONPath, such as $.order.id"""
    header: str = ""
    """the name of a header, such as Location"""
    cookie: str = ""
    """the name of a cookie; its percent-encoding is undone, as by the scripts of a page"""
    raw: bool = False
    """true: the cookie stays encoded, as it also does when an action sends it in a Cookie header or in `text`"""
    field: str = ""
    """the name of a form field or a meta tag, such as csrf_token"""
    regex: Annotated[Text, AfterValidator(_regex)] = ""
    """keeps the first group of this regular expression, of one of the above or else of the whole answer"""

    @model_validator(mode="before")
    @classmethod
    def _short(cls, given: object) -> object:
        return {"json": given} if isinstance(given, str) else given

    @model_validator(mode="after")
    def _has_one_place(self) -> Keep:
        places = sum(map(bool, (self.json, self.header, self.cookie, self.field)))
        if places > 1 or not (places or self.regex):
            raise ValueError("name one of json, header, cookie and field, or a regex")
        return self


class Upload(Section):
    """A file that is uploaded. A text stands for `path`."""

    path: str = ""
    """the file, from the folder of holdfast.yaml, such as features/ring.png; 512 KiB at most"""
    text: Text | None = None
    """its content, in the place of `path`"""
    name: Text = ""
    """the file name that is sent; empty: that of `path`"""
    type: str = Field(default="", pattern=r"^$|^[\w.+-]+/[ -~]+$")
    """its media type; empty: guessed from the name"""

    @model_validator(mode="before")
    @classmethod
    def _short(cls, given: object) -> object:
        return {"path": given} if isinstance(given, str) else given

    @model_validator(mode="after")
    def _has_one_content(self) -> Upload:
        if bool(self.path) == (self.text is not None) or not (self.path or self.name):
            raise ValueError("write the path of a file, or its `name` and `text`")
        if PLACEHOLDER.search(self.path):
            raise ValueError("a path has no placeholder; `name` and `text` may have one")
        return self


class Action(Section):
    """What a customer does. It has one of get, post, put, patch, delete, submit and steps."""

    get: Target | None = None
    """the path that is asked for, such as /orders/{order}; or the whole URL, on another host"""
    post: Target | None = None
    """the path for POST, such as /orders"""
    put: Target | None = None
    """the path for PUT, such as /orders/{order}"""
    patch: Target | None = None
    """the path for PATCH, such as /orders/{order}"""
    delete: Target | None = None
    """the path for DELETE, such as /orders/{order}"""
    submit: Target | None = None
    """the path of a page whose form is filled in with `form` and sent as by a browser, with its CSRF token"""
    steps: Sentences = []
    """other actions, as sentences, that are done one after the other"""
    method: str = Field(default="", pattern=r"^[A-Z]*$")
    """another method for the same path, such as HEAD"""
    query: Fields = {}
    """the parameters behind the ? of the path"""
    headers: Headers = {}
    """headers of this request"""
    json: Any | None = None  # type: ignore[assignment]
    """what is sent as JSON"""
    graphql: str = Field(default="", exclude=True)
    """a GraphQL query or mutation, sent with `post`; `{name}` is a placeholder only between its parentheses"""
    variables: dict[str, Any] = Field(default={}, exclude=True)
    """the variables of `graphql`, such as {id: "{order}"}"""
    form: Fields = {}
    """what is sent as a form: field -> a value or a list"""
    files: dict[str, Annotated[list[Upload], BeforeValidator(_listed)]] = {}
    """files that are sent with `form`, as multipart/form-data: field -> a file or a list"""
    text: Text | None = None
    """what is sent as it is; name its Content-Type under `headers`"""
    basic: Text = Field(default="", pattern=r"^$|:")
    """<user>:<password> for basic authentication, from this request on"""
    follow: bool = False
    """whether redirects are followed; `expect` and `keep` then speak of the last answer"""
    expect: Expect = Expect()
    """what the answer must be like"""
    keep: dict[ValueName, Keep] = {}
    """name -> where its value stands in the answer, such as {order: $.id}"""
    then_send: Headers = {}
    """headers that the customer sends to the website from now on, such as {Authorization: "Bearer {token}"}"""
    sign_in: bool | None = None
    """true: this is the sign-in, which is repeated when a session ends; false: it is not; empty: inferred"""
    wait_s: float = Field(default=0, le=600)
    """seconds for which the request is repeated until its answer is as expected"""
    timeout_s: float = Field(default=10, gt=0, le=120)
    """seconds in which each answer must have come"""
    values: dict[ValueName, Any] = {}
    """name -> its value, unless the sentence or a column of the step's table gives another"""
    confirmed_by: Text = ""
    """the action, as a sentence, that finds again what this one has written; makes it a write of the ledger"""
    undone_by: Text = ""
    """the action, as a sentence, that removes what this one has written when the scenario ends"""

    @model_validator(mode="before")
    @classmethod
    def _graphql_is_json(cls, given: Any) -> Any:
        """In a query under `json` other placeholders stay, but a field is never called as a fresh {id}."""
        if not isinstance(given, dict):
            return given
        if "graphql" in given or "variables" in given:
            if not DOCUMENT.match(document := str(given.get("graphql"))) or not isinstance(given["graphql"], str):
                raise ValueError('write a query or mutation under graphql, in quotes, such as "{ me {name} }"')
            if "post" not in given or given.keys() & {"json", "form", "text", "files"}:
                raise ValueError("graphql is sent with post, and without json, form, text and files")
            variables = {"variables": given["variables"]} if "variables" in given else {}
            return given | {"json": {"query": _with_own_braces(document), **variables}}
        return given | {"json": _with_own_ids(given["json"])} if "json" in given else given

    @model_validator(mode="after")
    def _is_one_request(self) -> Action:
        said = self.model_fields_set
        kinds = [key for key in (*VERBS, "steps") if getattr(self, key)]
        bodies = [key for key in ("json", "form", "text") if key in said]
        if len(kinds) != 1:
            raise ValueError(f"it needs one of {', '.join(VERBS)} and steps, and has {' and '.join(kinds) or 'none'}")
        if self.steps and (more := said - _OF_A_WHOLE):
            raise ValueError(f"{', '.join(sorted(more))} cannot stand beside steps: put it into one of those actions")
        if bodies[1:] or (self.submit and (self.method or {"json", "text"} & said)):
            raise ValueError("it sends one of json, form and text; submit sends only form, by the form's own method")
        if self.files and (self.get or set(bodies) - {"form"}):
            raise ValueError("files are sent with `form` or alone, by post, put, patch or submit")
        if self.wait_s and (self.confirmed_by or self.undone_by):
            raise ValueError("wait_s would write again and again: put it into the action that looks for the result")
        if self.sign_in and self.creates:
            raise ValueError("a sign-in is repeated when a session ends, so it cannot have confirmed_by or undone_by")
        return self

    @property
    def verb(self) -> str:
        """The key that has its path; empty for one of several steps."""
        return next((key for key in VERBS if getattr(self, key)), "")

    @property
    def creates(self) -> bool:
        return bool(self.confirmed_by or self.undone_by)

    @property
    def signs_in(self) -> bool:
        """Whether it gives a customer credentials: it sets lasting headers, or sends a password and writes nothing."""
        sent = placeholders([self.json, self.form, self.text])
        proves = self.basic or any(":" in name for name in sent)
        return any(self.then_send.values()) or bool(proves and not self.creates)


def placeholders(part: Any) -> Iterator[str]:
    """What stands in braces anywhere in it, such as order or env:TOKEN."""
    if isinstance(part, str):
        for name in filter(None, PLACEHOLDER.findall(part)):
            yield from (name, *placeholders(name))
    elif isinstance(part, dict):
        yield from placeholders([*part, *part.values()])
    elif isinstance(part, list | tuple):
        yield from (name for one in part for name in placeholders(one))
