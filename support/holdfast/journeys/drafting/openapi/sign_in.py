"""The sign-in actions for a document's security schemes. Credentials come from environment variables."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, field

from holdfast.journeys.drafting import wording
from holdfast.journeys.drafting.draft import LOGIN, NO_LOGIN, TOKENS, Object, Unusable, literal, mapping, text
from holdfast.journeys.drafting.openapi.examples import Examples, properties
from holdfast.journeys.drafting.openapi.files import Document
from holdfast.journeys.drafting.openapi.operations import FORM, PARAMETER, ApiOperation, answers, escaped, server, split

_USER, _PASSWORD = "{env:API_USER}", "{env:API_PASSWORD}"
_BEST_FIRST = ("password", "bearer", "basic", "client", "header", "cookie", "query")


@dataclass(slots=True)
class SignIn:
    """What the operations of a document need."""

    document: Document
    operations: Sequence[ApiOperation]
    _schemes: dict[str, Object] = field(init=False, default_factory=dict)

    def __post_init__(self) -> None:
        top = self.document.top
        given = mapping(mapping(top.get("components")).get("securitySchemes") or top.get("securityDefinitions"))
        for name, one in given.items():
            with suppress(Unusable):
                if (scheme := _understood(self.document.at(one)))["way"]:
                    self._schemes[name] = scheme

    def needed(self, operation: ApiOperation) -> tuple[str, ...]:
        """The schemes of its easiest alternative."""
        known = [tuple(one) for one in operation.security if one and one.keys() <= self._schemes.keys()]
        return min(known, key=self._effort, default=())

    def _effort(self, names: tuple[str, ...]) -> tuple[int, int]:
        return len(names), max(_BEST_FIRST.index(self._schemes[name]["way"]) for name in names)

    def query(self, operation: ApiOperation) -> dict[str, str]:
        """An API key in the query belongs to each request."""
        used = {name: self._schemes[name] for name in self.needed(operation)}
        return {literal(one["name"]): _variable(name) for name, one in used.items() if one["way"] == "query"}

    def actions(self, page: str) -> Iterator[tuple[str, Object, ApiOperation | None]]:
        """Name, action and the operation that it stands for; the most used first. `page` needs no parameter."""
        used = [one for one, _ in Counter(filter(None, map(self.needed, self.operations))).most_common()]
        each: list[tuple[str, ...]] = [(name,) for name in self._schemes]
        used = used or sorted(each, key=self._effort)[:1]
        used = [one for one in used if any(self._schemes[name]["way"] != "query" for name in one)]
        for place, names in enumerate(used or [()]):
            action, login = self._action(names, page)
            said = " ".join(["signs in with", *wording.words(" ".join(names))[:8]]) if place else "signs in"
            if action:
                yield said, action, login

    def _action(self, names: tuple[str, ...], page: str) -> tuple[Object, ApiOperation | None]:
        login, request, token = self._login()
        action: Object = {}
        fixed: dict[str, str] = {}  # headers that are known before the first request
        lasting: dict[str, str] = {}
        for name in names:
            scheme = self._schemes[name]
            way, header = scheme["way"], scheme["name"]
            if way in ("password", "client"):
                action |= self._token_request(scheme)
                lasting["Authorization"] = "Bearer {token}"
            elif token and (way == "bearer" or (way == "header" and header.lower() == "authorization")):
                word = "Token" if way == "header" and re.search(r'["\'`]Token\b', scheme["about"]) else "Bearer"
                action |= {**request, "keep": {"token": token}}
                lasting["Authorization"] = f"{word} {{token}}"
            elif way == "basic":
                action["basic"] = f"{_USER}:{_PASSWORD}"
            elif way == "bearer":
                fixed["Authorization"] = "Bearer {env:API_TOKEN}"
            elif way == "header":
                fixed[header] = _variable(name)
            elif way == "cookie" and login:
                action |= request
            elif way == "cookie":
                fixed["Cookie"] = f"{literal(header)}={_variable(name)}"
        if not names:  # the document names no scheme, but may have a form for signing in
            action = request | ({"keep": {"token": token}} if token else {})
            lasting = {"Authorization": "Bearer {token}"} if token else {}
        elif "post" not in action:
            action = self._trial(names, page) | action
        action |= ({"headers": fixed} if fixed else {}) | ({"then_send": fixed | lasting} if fixed | lasting else {})
        return action, login if login and action.get("post") == request["post"] else None

    def _trial(self, names: tuple[str, ...], page: str) -> Object:
        """A harmless request that needs these credentials, so that wrong ones are told at the sign-in."""
        fitting = [one for one in self.operations if is_plain(one) and self.needed(one) == names]
        best = min(fitting, key=lambda one: not re.search(r"/(me|user|whoami|profile)/?$", one.path), default=None)
        query = self.query(best) if best else {}
        return {"get": best.base + escaped(best.path) if best else page} | ({"query": query} if query else {})

    def _token_request(self, scheme: Object) -> Object:
        home, base = server(self.document)
        origin, path = split(url := scheme["url"])
        start = origin * (origin != home) if origin else "" if url.startswith("/") else base
        form = {"grant_type": "password", "username": _USER, "password": _PASSWORD}
        if scheme["way"] == "client":
            form = {"grant_type": "client_credentials"}
            form |= {"client_id": "{env:API_CLIENT_ID}", "client_secret": "{env:API_CLIENT_SECRET}"}
        form |= {"scope": literal(" ".join(scheme["scopes"]))} if scheme["scopes"] else {}
        return {"post": start + path + "/" * url.endswith("/"), "form": form, "keep": {"token": "$.access_token"}}

    def _login(self) -> tuple[ApiOperation | None, Object, str]:
        """The operation that takes a password, its request, and the JSONPath of the token in its answer."""
        for one in self.operations:
            if one.method != "post" or "{" in one.path or not LOGIN.search(one.path) or NO_LOGIN.search(one.path):
                continue
            fields = [name for name in properties(self.document, one.body.get("schema")) if name.isidentifier()]
            user = next((name for name in fields if re.search("user|mail|login|identi", name.lower())), "")
            password = next((name for name in fields if name.lower() in ("password", "passwd", "pass")), "")
            if user and password:
                with suppress(Unusable):
                    body = mapping(Examples(self.document).made(one.body)) | {user: _USER, password: _PASSWORD}
                    request = {"post": one.base + escaped(one.path), "form" if one.media == FORM else "json": body}
                    return one, request, self._token(one)
        return None, {}, ""

    def _token(self, login: ApiOperation) -> str:
        for answer in answers(self.document, login):
            top = properties(self.document, answer["schema"])
            inner = [f"{name}.{key}" for name, one in top.items() for key in one["properties"]]
            paths = [one for one in (*top, *inner) if re.fullmatch(r"[A-Za-z_]\w*(\.[A-Za-z_]\w*)?", one, re.ASCII)]
            for wanted in TOKENS:
                if found := [one for one in paths if "".join(wording.words(one.rpartition(".")[2])) == wanted]:
                    return f"$.{found[0]}"
        return ""


def is_plain(operation: ApiOperation) -> bool:
    """Whether it is a GET that needs no value."""
    needs = PARAMETER.search(operation.path) or any(one.get("required") is True for one in operation.parameters)
    return operation.method == "get" and not needs and not re.search("log[-_]?(out|in)|sign[-_]?out", operation.path)


def _variable(scheme: str) -> str:
    name = wording.identifier(scheme).upper()
    return f"{{env:{name if name.startswith('API_') else f'API_{name}'}}}"


def _understood(scheme: Object) -> Object:
    """With its `way` among _BEST_FIRST; that is empty for one that no action can satisfy, such as mutual TLS."""
    kind, name = text(scheme.get("type")).lower(), text(scheme.get("name"))
    found = {"name": name, "about": text(scheme.get("description")), "way": ""}
    if kind in ("oauth2", "openidconnect"):
        flows = mapping(scheme.get("flows")) or {text(scheme.get("flow")): scheme}
        for key, way in (("password", "password"), ("clientCredentials", "client"), ("application", "client")):
            if url := text((flow := mapping(flows.get(key))).get("tokenUrl")):
                return found | {"way": way, "url": url, "scopes": list(mapping(flow.get("scopes")))}
        return found | {"way": "bearer"}  # the other flows need a browser
    way = text(scheme.get("scheme" if kind == "http" else "in")).lower() if kind in ("http", "apikey") else kind
    named = way in ("header", "cookie", "query") and re.fullmatch(r"[\w.-]+", name, re.ASCII)
    return found | {"way": way if named or way in ("basic", "bearer") else ""}
