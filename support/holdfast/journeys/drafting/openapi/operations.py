"""The operations of a document, in one form for OpenAPI 3 and Swagger 2."""

from __future__ import annotations

import re
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass
from urllib.parse import quote, urlsplit

from holdfast.journeys.drafting.draft import Object, Unusable, listed, mapping, text
from holdfast.journeys.drafting.openapi.files import Document

JSON, FORM, TEXT = "application/json", "application/x-www-form-urlencoded", "text/plain"
PARAMETER = re.compile(r"\{([^{}/]+)\}")

_METHODS = ("get", "post", "put", "patch", "delete")


@dataclass(frozen=True, slots=True, eq=False)
class ApiOperation:
    method: str
    path: str  # as the document has it
    base: str  # what stands before it in an action: a path, or the URL of another host
    summary: str
    id: str
    parameters: list[Object]  # each with its `schema`
    media: str  # the Content-Type of its body; empty: it has none
    body: Object  # with `schema`, `example` or `examples`
    responses: Object
    security: list[Object]  # alternatives

    def __str__(self) -> str:
        return f"{self.method.upper()} {self.path}"

    @property
    def segments(self) -> list[str]:
        return [one for one in self.path.split("/") if one]

    @property
    def shape(self) -> tuple[str, ...]:
        """Its segments without the names of parameters, which differ from one path to the next."""
        return tuple(PARAMETER.sub("{}", one) for one in self.segments)


def server(document: Document, *nearer: Object) -> tuple[str, str]:
    """Scheme and host, which are empty where the document names none, and the path before every other."""
    top = document.top
    servers = next((found for one in (*nearer, top) if (found := listed(one.get("servers")))), [])
    if servers:
        first = mapping(servers[0])
        variables = mapping(first.get("variables"))
        url = PARAMETER.sub(lambda one: str(mapping(variables.get(one[1])).get("default", "")), text(first.get("url")))
    else:
        schemes = listed(top.get("schemes"))
        host = text(top.get("host")).rpartition("://")[2].strip("/")
        url = f"{'http' if schemes and 'https' not in schemes else 'https'}://{host}" if host else ""
        url += "/" + text(top.get("basePath")).strip("/")
    return split(url)


def split(url: str) -> tuple[str, str]:
    """The origin without credentials, and the path without a slash at its end."""
    try:
        parts = urlsplit(url.strip())
        host = parts.netloc.rpartition("@")[2]
        usable = re.fullmatch(r"[\w.:\[\]-]+", host) and parts.hostname and parts.port != 0
    except ValueError:
        return "", ""
    origin = f"{'http' if parts.scheme == 'http' else 'https'}://{host}" if usable else ""
    return origin, "".join(f"/{escaped(one)}" for one in parts.path.split("/") if one not in ("", "."))


def escaped(path: str) -> str:
    return quote(path, safe="/%:@!$&'()*+,;=?")


def operations(document: Document, left_out: list[str]) -> Iterator[ApiOperation]:
    """In the document's order. Those that no action could do are added to `left_out`, each with the reason."""
    for path, given in mapping(document.top.get("paths")).items():
        if path.startswith("x-"):
            continue
        try:
            item = document.at(given)
        except Unusable as why:
            left_out.append(f"{path}: {why}")
            continue
        for method in (one for one in item if one.lower() in _METHODS):
            try:
                yield _operation(document, method.lower(), path, item, document.at(item[method]))
            except Unusable as why:
                left_out.append(f"{method.upper()} {path}: {why}")


def _operation(document: Document, method: str, path: str, item: Object, own: Object) -> ApiOperation:
    if own.get("deprecated") is True:
        raise Unusable("it is deprecated")
    given = map(document.at, (*listed(item.get("parameters")), *listed(own.get("parameters"))))
    named = {(text(one.get("in")), text(one.get("name"))): one for one in given}  # its own win
    parameters = [
        {"schema": one, **one, "name": name, "in": place}  # Swagger 2 has the type in the parameter itself
        for (place, name), one in named.items()
        if name or place == "body"
    ]
    origin, base = server(document, own, item)
    media, body = _body(document, own, parameters)
    return ApiOperation(
        method=method,
        path="/" + path.partition("#")[0].removeprefix("/"),
        base=base if origin == server(document)[0] else origin + base,
        summary=text(own.get("summary")),
        id=text(own.get("operationId")),
        parameters=parameters,
        media=media,
        body=body,
        responses=mapping(own.get("responses")),
        security=[mapping(one) for one in listed(own.get("security", document.top.get("security")))],
    )


def _body(document: Document, own: Object, parameters: list[Object]) -> tuple[str, Object]:
    content = mapping(document.at(own.get("requestBody")).get("content"))
    consumes = [text(one) for one in listed(own.get("consumes", document.top.get("consumes")))]
    if whole := next((one for one in parameters if one["in"] == "body"), None):
        content = {media: {"schema": whole["schema"]} for media in consumes or [JSON]}
    elif fields := [one for one in parameters if one["in"] == "formData"]:
        needed = [one["name"] for one in fields if one.get("required") is True]
        schema = {"properties": {one["name"]: one for one in fields}, "required": needed}
        upload = any(one.get("type") == "file" for one in fields) or consumes == ["multipart/form-data"]
        content = {"multipart/form-data" if upload else FORM: {"schema": schema}}
    plain = {media.partition(";")[0].strip().lower(): mapping(one) for media, one in content.items()}
    plain = {JSON if "*" in media else media: one for media, one in plain.items()}
    for media in (JSON, *(one for one in plain if one.endswith("json")), FORM, TEXT):
        if media in plain:
            return media, plain[media]
    if plain:
        raise Unusable(f"it takes {next(iter(plain))}, which an action cannot send")
    return "", {}


def answers(document: Document, operation: ApiOperation) -> Iterator[Object]:
    """Its documented successes, each with its `schema` and its `headers`."""
    statuses = sorted(one for one in operation.responses if one.startswith("2")) or ["default"]
    for status in statuses:
        with suppress(Unusable):
            answer = document.at(operation.responses.get(status))
            content = [one for media, one in mapping(answer.get("content")).items() if "json" in media or "*" in media]
            schema = mapping(content[0] if content else answer).get("schema")
            yield {"schema": schema, "headers": mapping(answer.get("headers"))}
