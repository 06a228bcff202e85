"""The janitor's minimal Kubernetes API client."""

from __future__ import annotations

import contextlib
import json
import socket
import ssl
import time
import urllib.error
import urllib.request
from collections.abc import Mapping, Sequence
from datetime import datetime
from email.utils import parsedate_to_datetime
from http.client import HTTPException
from pathlib import Path
from typing import Any, Protocol
from urllib.parse import urlencode, urlsplit

import websocket

Json = dict[str, Any]

REQUEST_TIMEOUT_S = 5.0  # longest wait for the API server
COMMAND_TIMEOUT_S = 10.0  # longest wait for a command
REQUEST_ERRORS = (OSError, HTTPException, ValueError, KeyError)  # HTTPError and URLError are OSErrors


class Api(Protocol):
    """The Kubernetes API calls that the janitor makes."""

    def list(self, path: str, labels: str) -> tuple[list[Json], datetime]:
        """Return the objects that match a label selector, and the API server's current time."""

    def get(self, path: str) -> Json | None:
        """Return the object at an API path, or None if it does not exist."""

    def delete(self, path: str) -> None:
        """Delete the object at an API path, if it exists."""

    def patch(self, path: str, patch: Sequence[Json]) -> str:
        """Apply a JSON patch. Return an error message, or "" on success."""

    def post(self, path: str, body: Json, **headers: str) -> str:
        """POST JSON to an API path or a full URL. Return an error message, or "" on success."""

    def command(self, namespace: str, pod: str, container: str, command: Sequence[str]) -> str:
        """Run a command in a container. Return an error message, or "" on success."""


class HttpApi:
    """An API client that uses the janitor's ServiceAccount token, and ignores proxy environment variables."""

    def __init__(self, server: str, credentials: Path) -> None:
        self._server, self._credentials = server, credentials
        authority = credentials / "ca.crt"
        self._tls = ssl.create_default_context(cafile=str(authority)) if server.startswith("https") else None
        if self._tls:  # Python 3.13 is strict by default, and rejects CAs that kubectl accepts, such as older EKS ones
            self._tls.verify_flags &= ~ssl.VERIFY_X509_STRICT
            self._tls.verify_flags |= ssl.VERIFY_X509_PARTIAL_CHAIN  # the cluster's CA need not be a root
        no_proxy = urllib.request.ProxyHandler({})
        self._opener = urllib.request.build_opener(no_proxy, urllib.request.HTTPSHandler(context=self._tls))

    def list(self, path: str, labels: str) -> tuple[list[Json], datetime]:
        with self._send("GET", f"{path}?{urlencode({'labelSelector': labels})}") as response:
            return json.load(response).get("items") or [], parsedate_to_datetime(response.headers["Date"])

    def get(self, path: str) -> Json | None:
        try:
            with self._send("GET", path) as response:
                resource: Json = json.load(response)
                return resource
        except urllib.error.HTTPError as error:
            if error.code == 404:  # gone
                return None
            raise

    def delete(self, path: str) -> None:
        try:
            self._send("DELETE", path).close()
        except urllib.error.HTTPError as error:
            if error.code != 404:  # gone already
                raise

    def patch(self, path: str, patch: Sequence[Json]) -> str:
        try:
            self._send("PATCH", path, json.dumps(list(patch)).encode(), "application/json-patch+json").close()
        except urllib.error.HTTPError as error:
            return f"{path}: {error}"
        return ""

    def post(self, path: str, body: Json, **headers: str) -> str:
        try:
            self._send("POST", path, json.dumps(body).encode(), headers=headers).close()
        except OSError as error:  # HTTPError and URLError among them
            return f"{path}: {error}"
        return ""

    def command(self, namespace: str, pod: str, container: str, command: Sequence[str]) -> str:
        query = [("command", argument) for argument in command]
        query += [("container", container), ("stdout", "true"), ("stderr", "true")]
        url = f"ws{self._server.removeprefix('http')}/api/v1/namespaces/{namespace}/pods/{pod}/exec?{urlencode(query)}"
        try:
            stream = websocket.create_connection(
                url,
                timeout=COMMAND_TIMEOUT_S,
                header=[f"Authorization: Bearer {self._token()}"],
                subprotocols=["v4.channel.k8s.io"],
                socket=self._connect(),
            )
        except (OSError, websocket.WebSocketException) as error:
            return f"{pod}: {error}"
        with contextlib.closing(stream):
            return _read_exec_error(stream, pod)

    def _connect(self) -> socket.socket:
        """Open a direct connection to the API server, since the WebSocket library has no option to bypass a proxy."""
        server = urlsplit(self._server)
        connection = socket.create_connection((server.hostname, server.port), COMMAND_TIMEOUT_S)
        return self._tls.wrap_socket(connection, server_hostname=server.hostname) if self._tls else connection

    def _send(
        self,
        method: str,
        path: str,
        body: bytes | None = None,
        content_type: str = "application/json",
        headers: Mapping[str, str] | None = None,
    ) -> Any:
        """Send a request to an API path or a full URL, and return the open response."""
        to_api_server = path.startswith("/")  # the token goes to the API server alone
        url = f"{self._server}{path}" if to_api_server else path
        request = urllib.request.Request(url, body, dict(headers or {}), method=method)  # noqa: S310
        if to_api_server:
            request.add_header("Authorization", f"Bearer {self._token()}")
        request.add_header("Content-Type", content_type)
        return self._opener.open(request, timeout=REQUEST_TIMEOUT_S)

    def _token(self) -> str:
        return (self._credentials / "token").read_text().strip()  # read again: it is renewed every hour


def _read_exec_error(stream: Any, pod: str) -> str:
    """Read an exec stream until its status arrives. Return an error message, or "" on success."""
    deadline = time.monotonic() + COMMAND_TIMEOUT_S
    try:
        while time.monotonic() < deadline:  # the stream's own timeout applies to each frame separately
            frame = stream.recv()
            raw = frame.encode() if isinstance(frame, str) else frame
            if not raw:
                return f"{pod}: the exec stream ended without a result"
            if raw[0] == 3:  # the status channel; 1 and 2 are stdout and stderr
                result = json.loads(raw[1:])
                return "" if result.get("status") == "Success" else f"{pod}: {result.get('message')}"
        return f"{pod}: the command did not end within {COMMAND_TIMEOUT_S:g} s"
    except (OSError, websocket.WebSocketException, ValueError) as error:
        return f"{pod}: {error}"


def is_ready(pod_or_node: Json) -> bool:
    """Return whether a pod or a node is Ready."""
    conditions = pod_or_node.get("status", {}).get("conditions", [])
    return any(condition["type"] == "Ready" and condition["status"] == "True" for condition in conditions)


def api_server(environment: Mapping[str, str]) -> str:
    """Return the API server's URL, from the environment variables that the kubelet sets."""
    host = environment["KUBERNETES_SERVICE_HOST"]
    if ":" in host:
        host = f"[{host}]"
    return f"https://{host}:{environment['KUBERNETES_SERVICE_PORT']}"
