"""Removes what the published product lacks from a program's HTTP interface, if DOCUMENTED_ONLY is on."""

import json
import re
from typing import Any

from starlette.responses import JSONResponse
from starlette.types import ASGIApp, Message, Receive, Scope, Send

from persys_cloud.settings import Cloud

_EXTRA_PATHS = re.compile(r"/workloads/(?!schedule$).+|/reconciliation/stats")
_EXTRA_HEADERS = (b"x-instance", b"x-request-id", b"x-correlation-id")
_EXTRA_FIELDS = {
    "/workloads/schedule": {"status", "repeated"},
    "/health": {"source", "schedulers", "discoveryError", "settings", "leader", "instance", "mode", "reason"},
}
_WORKLOAD_FIELDS = {"id", "name", "type", "image", "nodeId", "status", "desiredState", "createdAt", "logs", "metadata"}


def _without_extras(path: str, body: Any) -> Any:
    """Return a JSON response as the published product would send it. Its errors are plain text."""
    if isinstance(body, list):
        return [{name: entry[name] for name in entry.keys() & _WORKLOAD_FIELDS} for entry in body]
    error = body.get("error")
    if isinstance(error, dict):
        fields = [f"{field['field']}: {field['reason']}" for field in error["details"].get("fields", ())]
        return {"error": "; ".join(fields) or error["message"]}
    return {name: value for name, value in body.items() if name not in _EXTRA_FIELDS.get(path, ())}


def as_documented(app: ASGIApp, settings: Cloud) -> ASGIApp:
    """Return the application without its extra routes, headers and fields, or unchanged if the setting is off."""
    if not settings.documented_only:
        return app

    async def documented_app(scope: Scope, receive: Receive, send: Send) -> None:
        if scope["type"] != "http":
            await app(scope, receive, send)
            return
        if _EXTRA_PATHS.fullmatch(scope["path"]):
            await JSONResponse({"error": "Not Found"}, 404)(scope, receive, send)
            return
        messages: list[Message] = []

        async def collect(message: Message) -> None:
            messages.append(message)

        await app(scope, receive, collect)
        start, *parts = messages
        headers = {name: value for name, value in start["headers"] if name not in _EXTRA_HEADERS}
        body = b"".join(part.get("body", b"") for part in parts)
        if headers.get(b"content-type") == b"application/json":
            body = json.dumps(_without_extras(scope["path"], json.loads(body)), separators=(",", ":")).encode()
            headers[b"content-length"] = str(len(body)).encode()
        await send({**start, "headers": list(headers.items())})
        await send({"type": "http.response.body", "body": body})

    return documented_app
