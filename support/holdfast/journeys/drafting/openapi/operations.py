"""Parses the operations of an OpenAPI 3 or Swagger 2 document into a common form."""

from __future__ import annotations

import re
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass
from urllib.parse import quote, urlsplit

from holdfast.journeys.drafting.draft import Object, UnsupportedRequest, dict_or_empty, list_or_empty, str_or_empty
from holdfast.journeys.drafting.openapi.files import OpenApiDocument

JSON, FORM, TEXT = "application/json", "application/x-www-form-urlencoded", "text/plain"
PARAMETER = re.compile(r"\{([^{}/]+)\}")

_METHODS = ("get", "post", "put", "patch", "delete")


@dataclass(frozen=True, slots=True, eq=False)
class ApiOperation:
    """One HTTP method on one path of the API."""

    method: str
    path: str  # as written in the document
    base: str  # the prefix of `path` in an action: a base path, or the URL of another host
    summary: str
    id: str
    parameters: list[Object]  # each with its `schema`
    media_type: str  # the Content-Type of the request body, or "" if there is no body
    body: Object  # with `schema`, `example` or `examples`
    responses: Object
    security: list[Object]  # any one of these requirements is enough

    def __str__(self) -> str:
        return f"{self.method.upper()} {self.path}"

    @property
    def segments(self) -> list[str]:
        """The non-empty segments of the URL path."""
        return [segment for segment in self.path.split("/") if segment]

    @property
    def shape(self) -> tuple[str, ...]:
        """The path's segments with each parameter replaced by {}, so that paths compare equal whatever it is named."""
        return tuple(PARAMETER.sub("{}", segment) for segment in self.segments)


def server_address(document: OpenApiDocument, *overrides: Object) -> tuple[str, str]:
    """Return the API server's origin ("" if the document names no host) and its base path.

    `overrides` are operation or path definitions, whose `servers` take priority over the document's.
    """
    root = document.root
    for definition in (*overrides, root):
        if servers := list_or_empty(definition.get("servers")):
            return split_origin_and_path(_expand_server_url(dict_or_empty(servers[0])))
    schemes = list_or_empty(root.get("schemes"))
    scheme = "http" if schemes and "https" not in schemes else "https"
    host = str_or_empty(root.get("host")).rpartition("://")[2].strip("/")
    origin = f"{scheme}://{host}" if host else ""
    return split_origin_and_path(origin + "/" + str_or_empty(root.get("basePath")).strip("/"))


def _expand_server_url(definition: Object) -> str:
    """Return the URL of an OpenAPI server object, with each variable replaced by its default."""
    variables = dict_or_empty(definition.get("variables"))
    url = str_or_empty(definition.get("url"))
    return PARAMETER.sub(lambda match: str(dict_or_empty(variables.get(match[1])).get("default", "")), url)


def split_origin_and_path(url: str) -> tuple[str, str]:
    """Split a URL into its origin, without credentials, and its path, without a trailing slash. Either may be empty."""
    try:
        parts = urlsplit(url.strip())
        host = parts.netloc.rpartition("@")[2]
        usable = re.fullmatch(r"[\w.:\[\]-]+", host) and parts.hostname and parts.port != 0
    except ValueError:
        return "", ""
    scheme = "http" if parts.scheme == "http" else "https"
    origin = f"{scheme}://{host}" if usable else ""
    return origin, "".join(f"/{quote_path(segment)}" for segment in parts.path.split("/") if segment not in ("", "."))


def quote_path(path: str) -> str:
    """Percent-encode a URL path, keeping its delimiters and existing escapes."""
    return quote(path, safe="/%:@!$&'()*+,;=?")


def parse_operations(document: OpenApiDocument, left_out: list[str]) -> Iterator[ApiOperation]:
    """Yield the document's operations in order. Unsupported ones are appended to `left_out`, with the reason."""
    for path, definition in dict_or_empty(document.root.get("paths")).items():
        if path.startswith("x-"):
            continue
        try:
            path_item = document.resolve(definition)
        except UnsupportedRequest as error:
            left_out.append(f"{path}: {error}")
            continue
        for method in (key for key in path_item if key.lower() in _METHODS):
            try:
                yield _parse_operation(document, method.lower(), path, path_item, document.resolve(path_item[method]))
            except UnsupportedRequest as error:
                left_out.append(f"{method.upper()} {path}: {error}")


def _parse_operation(
    document: OpenApiDocument, method: str, path: str, path_item: Object, definition: Object
) -> ApiOperation:
    """Build an operation from its definition and the settings that it inherits.

    Raises UnsupportedRequest if it is unsupported.
    """
    if definition.get("deprecated") is True:
        raise UnsupportedRequest("it is deprecated")
    declared = map(
        document.resolve, (*list_or_empty(path_item.get("parameters")), *list_or_empty(definition.get("parameters")))
    )
    # The operation's parameters override those of its path.
    by_location_and_name = {
        (str_or_empty(parameter.get("in")), str_or_empty(parameter.get("name"))): parameter for parameter in declared
    }
    # In Swagger 2, the type is in the parameter itself, so the parameter is its own default schema.
    parameters = [
        {"schema": parameter, **parameter, "name": name, "in": location}
        for (location, name), parameter in by_location_and_name.items()
        if name or location == "body"
    ]
    origin, base = server_address(document, definition, path_item)
    media, body = _choose_request_body(document, definition, parameters)
    return ApiOperation(
        method=method,
        path="/" + path.partition("#")[0].removeprefix("/"),
        base=base if origin == server_address(document)[0] else origin + base,
        summary=str_or_empty(definition.get("summary")),
        id=str_or_empty(definition.get("operationId")),
        parameters=parameters,
        media_type=media,
        body=body,
        responses=dict_or_empty(definition.get("responses")),
        security=[
            dict_or_empty(requirement)
            for requirement in list_or_empty(definition.get("security", document.root.get("security")))
        ],
    )


def _choose_request_body(document: OpenApiDocument, definition: Object, parameters: list[Object]) -> tuple[str, Object]:
    """Return the media type and definition of an operation's request body, or ("", {}) if it has none.

    JSON is preferred, then a form, then plain text. Raises UnsupportedRequest if the operation accepts none of these.
    """
    content = dict_or_empty(document.resolve(definition.get("requestBody")).get("content"))
    consumes = [
        str_or_empty(media) for media in list_or_empty(definition.get("consumes", document.root.get("consumes")))
    ]
    body_parameters = [parameter for parameter in parameters if parameter["in"] == "body"]
    form_fields = [parameter for parameter in parameters if parameter["in"] == "formData"]
    if body_parameters:
        content = {media: {"schema": body_parameters[0]["schema"]} for media in consumes or [JSON]}
    elif form_fields:
        required = [field["name"] for field in form_fields if field.get("required") is True]
        schema = {"properties": {field["name"]: field for field in form_fields}, "required": required}
        is_upload = any(field.get("type") == "file" for field in form_fields) or consumes == ["multipart/form-data"]
        content = {"multipart/form-data" if is_upload else FORM: {"schema": schema}}
    bodies = {media.partition(";")[0].strip().lower(): dict_or_empty(body) for media, body in content.items()}
    bodies = {JSON if "*" in media else media: body for media, body in bodies.items()}
    json_types = [media for media in bodies if media.endswith("json")]
    for media in (JSON, *json_types, FORM, TEXT):
        if media in bodies:
            return media, bodies[media]
    if bodies:
        raise UnsupportedRequest(f"it takes {next(iter(bodies))}, which cannot be drafted from OpenAPI")
    return "", {}


def success_responses(document: OpenApiDocument, operation: ApiOperation) -> Iterator[Object]:
    """Yield the `schema` and `headers` of each documented success response of an operation."""
    statuses = sorted(status for status in operation.responses if status.startswith("2")) or ["default"]
    for status in statuses:
        with suppress(UnsupportedRequest):
            response = document.resolve(operation.responses.get(status))
            content = [
                body
                for media, body in dict_or_empty(response.get("content")).items()
                if "json" in media or "*" in media
            ]
            schema = dict_or_empty(content[0] if content else response).get("schema")
            yield {"schema": schema, "headers": dict_or_empty(response.get("headers"))}
