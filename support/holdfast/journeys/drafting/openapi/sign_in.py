"""Drafts sign-in actions for an OpenAPI document's security schemes. Credentials come from environment variables."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, field

from holdfast.journeys.drafting import wording
from holdfast.journeys.drafting.draft import (
    LOGIN,
    NO_LOGIN,
    TOKEN_FIELDS,
    Object,
    UnsupportedRequest,
    dict_or_empty,
    escape_placeholders,
    str_or_empty,
)
from holdfast.journeys.drafting.openapi.examples import Examples, properties
from holdfast.journeys.drafting.openapi.files import OpenApiDocument
from holdfast.journeys.drafting.openapi.operations import (
    FORM,
    PARAMETER,
    ApiOperation,
    quote_path,
    server_address,
    split_origin_and_path,
    success_responses,
)

_USER, _PASSWORD = "{env:API_USER}", "{env:API_PASSWORD}"
_PREFERRED_MECHANISMS = ("password", "bearer", "basic", "client", "header", "cookie", "query")


@dataclass(slots=True)
class SignInDrafter:
    """Works out how to authenticate for the operations of an OpenAPI document."""

    document: OpenApiDocument
    operations: Sequence[ApiOperation]
    _schemes: dict[str, Object] = field(init=False, default_factory=dict)

    def __post_init__(self) -> None:
        """Collect the document's security schemes that holdfast supports."""
        root = self.document.root
        definitions = dict_or_empty(
            dict_or_empty(root.get("components")).get("securitySchemes") or root.get("securityDefinitions")
        )
        for name, definition in definitions.items():
            with suppress(UnsupportedRequest):
                if (scheme := _parse_scheme(self.document.resolve(definition)))["mechanism"]:
                    self._schemes[name] = scheme

    def required_schemes(self, operation: ApiOperation) -> tuple[str, ...]:
        """Return the scheme names of the operation's simplest supported security requirement, or () if
        there is none.
        """
        supported = [
            tuple(requirement)
            for requirement in operation.security
            if requirement and requirement.keys() <= self._schemes.keys()
        ]
        return min(supported, key=self._rank_schemes, default=())

    def _rank_schemes(self, names: tuple[str, ...]) -> tuple[int, int]:
        """Return a sort key for a combination of security schemes: fewer schemes first, then preferred mechanisms."""
        return len(names), max(_PREFERRED_MECHANISMS.index(self._schemes[name]["mechanism"]) for name in names)

    def api_key_parameters(self, operation: ApiOperation) -> dict[str, str]:
        """Return the API key query parameters that must be sent with every request of this operation."""
        used = {name: self._schemes[name] for name in self.required_schemes(operation)}
        return {
            escape_placeholders(scheme["name"]): _env_placeholder(name)
            for name, scheme in used.items()
            if scheme["mechanism"] == "query"
        }

    def actions(self, public_page: str) -> Iterator[tuple[str, Object, ApiOperation | None]]:
        """Yield (action name, action, login operation or None) for each way to sign in, the most used first.

        `public_page` is the path to request if the API has no better operation for checking credentials.
        """
        usage = Counter(self.required_schemes(operation) for operation in self.operations)
        combinations = [names for names, _ in usage.most_common() if names]
        if not combinations:
            single_schemes: list[tuple[str, ...]] = [(name,) for name in self._schemes]
            combinations = sorted(single_schemes, key=self._rank_schemes)[:1]
        combinations = [
            names for names in combinations if any(self._schemes[name]["mechanism"] != "query" for name in names)
        ]
        for index, names in enumerate(combinations or [()]):
            action, login = self._build_action(names, public_page)
            action_name = (
                " ".join(["signs in with", *wording.split_words(" ".join(names))[:8]]) if index else "signs in"
            )
            if action:
                yield action_name, action, login

    def _build_action(self, scheme_names: tuple[str, ...], public_page: str) -> tuple[Object, ApiOperation | None]:
        """Return a sign-in action that satisfies these security schemes, and the login operation that it
        calls, if any.
        """
        login, request, token_path = self._find_login()
        action: Object = {}
        static_headers: dict[str, str] = {}  # headers that are known before the first request
        token_headers: dict[str, str] = {}
        for name in scheme_names:
            scheme = self._schemes[name]
            mechanism, header = scheme["mechanism"], scheme["name"]
            if mechanism in ("password", "client"):
                action |= self._token_request(scheme)
                token_headers["Authorization"] = "Bearer {token}"
            elif token_path and (
                mechanism == "bearer" or (mechanism == "header" and header.lower() == "authorization")
            ):
                prefix = (
                    "Token"
                    if mechanism == "header" and re.search(r'["\'`]Token\b', scheme["description"])
                    else "Bearer"
                )
                action |= {**request, "keep": {"token": token_path}}
                token_headers["Authorization"] = f"{prefix} {{token}}"
            elif mechanism == "basic":
                action["basic"] = f"{_USER}:{_PASSWORD}"
            elif mechanism == "bearer":
                static_headers["Authorization"] = "Bearer {env:API_TOKEN}"
            elif mechanism == "header":
                static_headers[header] = _env_placeholder(name)
            elif mechanism == "cookie" and login:
                action |= request
            elif mechanism == "cookie":
                static_headers["Cookie"] = f"{escape_placeholders(header)}={_env_placeholder(name)}"
        if not scheme_names:  # the document names no scheme, but may have a form for signing in
            action = request | ({"keep": {"token": token_path}} if token_path else {})
            token_headers = {"Authorization": "Bearer {token}"} if token_path else {}
        elif "post" not in action:
            action = self._credentials_check_request(scheme_names, public_page) | action
        action |= _header_entries(static_headers, token_headers)
        calls_login = login and action.get("post") == request["post"]
        return action, login if calls_login else None

    def _credentials_check_request(self, scheme_names: tuple[str, ...], public_page: str) -> Object:
        """Return a harmless GET that requires these credentials, so that wrong ones already fail the sign-in."""
        candidates = [
            operation
            for operation in self.operations
            if is_simple_get(operation) and self.required_schemes(operation) == scheme_names
        ]
        if not candidates:
            return {"get": public_page}
        best = min(candidates, key=lambda operation: not re.search(r"/(me|user|whoami|profile)/?$", operation.path))
        request: Object = {"get": best.base + quote_path(best.path)}
        if query := self.api_key_parameters(best):
            request["query"] = query
        return request

    def _token_request(self, scheme: Object) -> Object:
        """Return the action that gets an OAuth 2 token with the password or client credentials flow."""
        api_origin, base_path = server_address(self.document)
        url = scheme["url"]
        origin, target = split_origin_and_path(url)
        if origin and origin != api_origin:
            target = origin + target
        elif not origin and not url.startswith("/"):
            target = base_path + target
        if url.endswith("/"):
            target += "/"
        form = {"grant_type": "password", "username": _USER, "password": _PASSWORD}
        if scheme["mechanism"] == "client":
            form = {"grant_type": "client_credentials"}
            form |= {"client_id": "{env:API_CLIENT_ID}", "client_secret": "{env:API_CLIENT_SECRET}"}
        if scheme["scopes"]:
            form["scope"] = escape_placeholders(" ".join(scheme["scopes"]))
        return {"post": target, "form": form, "keep": {"token": "$.access_token"}}

    def _find_login(self) -> tuple[ApiOperation | None, Object, str]:
        """Return the operation that takes a user and password, a request for it, and the JSONPath of its token.

        Return (None, {}, "") if the API has no such operation.
        """
        for operation in self.operations:
            path = operation.path
            if operation.method != "post" or "{" in path or not LOGIN.search(path) or NO_LOGIN.search(path):
                continue
            fields = [name for name in properties(self.document, operation.body.get("schema")) if name.isidentifier()]
            user = next((name for name in fields if re.search("user|mail|login|identi", name.lower())), "")
            password = next((name for name in fields if name.lower() in ("password", "passwd", "pass")), "")
            if user and password:
                with suppress(UnsupportedRequest):
                    example = dict_or_empty(Examples(self.document).generate(operation.body))
                    body = example | {user: _USER, password: _PASSWORD}
                    body_key = "form" if operation.media_type == FORM else "json"
                    request = {"post": operation.base + quote_path(path), body_key: body}
                    return operation, request, self._find_token_path(operation)
        return None, {}, ""

    def _find_token_path(self, login: ApiOperation) -> str:
        """Return the JSONPath of the token in the login's response, or "" if none is documented."""
        for response in success_responses(self.document, login):
            fields = properties(self.document, response["schema"])
            paths = list(fields)
            for name, schema in fields.items():
                paths.extend(f"{name}.{key}" for key in schema["properties"])
            paths = [path for path in paths if re.fullmatch(r"[A-Za-z_]\w*(\.[A-Za-z_]\w*)?", path, re.ASCII)]
            for token_name in TOKEN_FIELDS:
                for path in paths:
                    if "".join(wording.split_words(path.rpartition(".")[2])) == token_name:
                        return f"$.{path}"
        return ""


def _header_entries(static_headers: dict[str, str], token_headers: dict[str, str]) -> Object:
    """Return a sign-in action's `headers` (for the sign-in itself) and `then_send` (for later requests), if any."""
    entries: Object = {}
    if static_headers:
        entries["headers"] = static_headers
    if static_headers or token_headers:
        entries["then_send"] = static_headers | token_headers
    return entries


def is_simple_get(operation: ApiOperation) -> bool:
    """Return whether the operation is a GET without required parameters, other than a login or logout."""
    needs_value = PARAMETER.search(operation.path) or any(
        parameter.get("required") is True for parameter in operation.parameters
    )
    return (
        operation.method == "get" and not needs_value and not re.search("log[-_]?(out|in)|sign[-_]?out", operation.path)
    )


def _env_placeholder(scheme: str) -> str:
    """Return the placeholder for the environment variable that holds a scheme's API key, such as {env:API_KEY}."""
    name = wording.identifier(scheme).upper()
    if not name.startswith("API_"):
        name = f"API_{name}"
    return f"{{env:{name}}}"


def _parse_scheme(scheme: Object) -> Object:
    """Convert a security scheme to a common form. Its `mechanism` is "" if it is unsupported, as mutual TLS is."""
    scheme_type, name = str_or_empty(scheme.get("type")).lower(), str_or_empty(scheme.get("name"))
    parsed = {"name": name, "description": str_or_empty(scheme.get("description")), "mechanism": ""}
    if scheme_type in ("oauth2", "openidconnect"):
        flows = dict_or_empty(scheme.get("flows")) or {str_or_empty(scheme.get("flow")): scheme}
        for key, mechanism in (("password", "password"), ("clientCredentials", "client"), ("application", "client")):
            flow = dict_or_empty(flows.get(key))
            if url := str_or_empty(flow.get("tokenUrl")):
                return parsed | {"mechanism": mechanism, "url": url, "scopes": list(dict_or_empty(flow.get("scopes")))}
        return parsed | {"mechanism": "bearer"}  # the other flows need a browser
    if scheme_type == "http":
        mechanism = str_or_empty(scheme.get("scheme")).lower()
    elif scheme_type == "apikey":
        mechanism = str_or_empty(scheme.get("in")).lower()
    else:
        mechanism = scheme_type
    is_api_key = mechanism in ("header", "cookie", "query") and re.fullmatch(r"[\w.-]+", name, re.ASCII)
    return parsed | {"mechanism": mechanism if is_api_key or mechanism in ("basic", "bearer") else ""}
