"""Calls to the API server, under one deadline each, raising holdfast's exceptions.

urllib3's own retries are off: they ignore the deadline, and would retry a 429 that came from a pod.
"""

from __future__ import annotations

import json
import ssl
import time
from collections.abc import Callable, Mapping, Sequence
from datetime import UTC, datetime, timedelta
from email.utils import parsedate_to_datetime
from typing import Any, TypeVar
from urllib.parse import quote

import urllib3
import websocket

from holdfast.base.errors import Refusal
from holdfast.base.stops import BEFORE_REPEAT
from holdfast.base.waiting import SYSTEM_CLOCK, Deadline, timed_api_call
from holdfast.kube.authentication import Credential, CredentialProvider
from holdfast.kube.causes import exception_chain
from holdfast.kube.connections import ApiClient, ApiClients, open_socket
from holdfast.kube.errors import ApiError, NotKubernetes, TruncatedResponse, Unreachable, error_for
from holdfast.kube.kinds import Json
from holdfast.kube.kubeconfig import KubeContext
from holdfast.kube.streams import Stream

T = TypeVar("T")
Query = Sequence[tuple[str, Any]]

_MIN_TIMEOUT_S = 0.01  # used once the deadline has passed, because 0 would mean "no timeout"
_MIN_RETRY_DELAY_S = 1.0  # after a 429 without Retry-After; the API server never asks for less
_SERVER_ERROR_PAUSES_S = (0.2, 0.6, 1.2)  # together longer than an etcd election, which takes about a second
_SERVER_ERRORS = (500, 502, 503, 504)
_ETCD_ELECTION = "etcdserver: leader changed"  # etcd gives this answer only to reads, so nothing has been written
_NETWORK_ERRORS = (urllib3.exceptions.HTTPError, OSError, websocket.WebSocketException)
_CLOSED_ERRORS = (ConnectionResetError, ConnectionAbortedError, BrokenPipeError, ssl.SSLEOFError)


class ApiTransport:
    """Sends requests to one API server with the credentials of one context."""

    def __init__(self, kube_context: KubeContext, credentials: CredentialProvider) -> None:
        self.server: str = kube_context.cluster["server"].rstrip("/")
        self._credential_provider = credentials
        self._clients = ApiClients(kube_context, credentials.credential())
        self.travel_s = 0.0  # network latency, added to every timeout because callers assume a nearby server
        self._date = datetime.now(UTC), time.monotonic()  # the last Date header and its arrival; local time at first

    def send(self, method: str, path: str, query: Mapping[str, Any], body: Any, content: str, within: float) -> bytes:
        """Send an API request with the Content-Type `content`, and return the response body.

        Raises ApiError for an error status, and Unreachable after `within` seconds.
        """
        pairs = [(key, value) for key, value in query.items() if value not in (None, "")]

        def attempt(client: ApiClient, deadline: Deadline) -> bytes:
            response, data = self._request(client, method, path, pairs, body, {"Content-Type": content}, deadline)
            if response.status >= 400:  # every refusal of the API server is a Status object with a 4xx or 5xx
                raise _parse_error_response(response.status, data, response.headers.get("Retry-After"))
            return data

        is_read = method == "GET" or path.endswith("/selfsubjectaccessreviews")
        # An eviction's 429 may come from a PodDisruptionBudget, which the caller must see.
        retry_if_throttled = not (method == "POST" and path.endswith("/eviction"))
        with timed_api_call():
            return self._call_with_retries(
                attempt,
                within,
                retry_if_closed=is_read,
                retry_if_throttled=retry_if_throttled,
                retry_server_errors=is_read and not path.endswith("/log"),  # a log's 500 is about the pod's node
            )

    def send_raw(self, method: str, path: str, body: bytes | None, within: float, **headers: str) -> tuple[int, bytes]:
        """Send a request through the API server's proxy, and return the target's status and body.

        `body` must be JSON. Raises ApiError if the API server could not reach the target.
        """
        if body is not None:
            headers["Content-Type"] = "application/json"

        def attempt(client: ApiClient, deadline: Deadline) -> tuple[int, bytes]:
            response, data = self._request(client, method, path, [], body and json.loads(body), headers, deadline)
            if response.status >= 400 and _is_status_object(data):
                raise _parse_error_response(response.status, data)
            return response.status, data

        # The API server does not throttle its proxy, so a 429 is the pod's. So is a truncated response.
        return self._call_with_retries(
            attempt, within, retry_if_closed=method == "GET", retry_if_throttled=False, proxied=True
        )

    def open_stream(self, path: str, query: Query, protocols: Sequence[str], within: float) -> Stream:
        """Open a WebSocket through the API server, in at most `within` seconds. Raises ApiError if that fails."""

        def attempt(client: ApiClient, deadline: Deadline) -> Stream:
            url, headers = self._url_and_headers(client, path, query, {})
            try:
                sock = open_socket(client, url, _timeout_until(deadline))
                sock.settimeout(_timeout_until(deadline))
                return Stream(sock, url, headers, protocols)
            except websocket.WebSocketBadStatusException as error:
                retry_after = (error.resp_headers or {}).get("retry-after")
                raise _parse_error_response(error.status_code, error.resp_body or b"", retry_after) from error
            except _NETWORK_ERRORS as error:
                raise Unreachable(0, "could not open a stream to the API server", f"{path}: {error}") from error

        with timed_api_call():
            return self._call_with_retries(attempt, within, retry_if_closed=False, retry_if_throttled=True)

    def now(self) -> datetime:
        """Return the API server's time, accurate to a second, computed from the Date header of its last response."""
        date, received_at = self._date
        return date + timedelta(seconds=time.monotonic() - received_at)

    def _call_with_retries(
        self,
        attempt: Callable[[ApiClient, Deadline], T],
        within: float,
        *,
        retry_if_closed: bool,
        retry_if_throttled: bool,
        retry_server_errors: bool = False,
        proxied: bool = False,
    ) -> T:
        """Call `attempt` with a timeout of `within` seconds, and retry only requests that had no effect.

        It retries once after a 401 if there is a newer credential, after each 429 while time remains
        (`retry_if_throttled`), and once after a closed connection (`retry_if_closed`, which is only safe for reads).
        A truncated response counts as a closed connection, unless the request was `proxied` to a pod. It retries a few
        times after a 5xx (`retry_server_errors`, also only for reads), and any request that met an etcd election.

        The timeout is extended by the network latency, and by the time that a credential plugin takes.
        """
        credential, renewed = self._credential(), False
        deadline = Deadline(within + self.travel_s)
        server_error_pauses = list(_SERVER_ERROR_PAUSES_S)
        while True:
            client = self._clients.for_credential(credential)
            try:
                return attempt(client, deadline)
            except ApiError as error:
                remaining, pause = deadline.left(), max(error.retry_after, _MIN_RETRY_DELAY_S)
                closed = _was_closed(error)
                if isinstance(error, TruncatedResponse):
                    closed = not proxied
                transient = error.status in _SERVER_ERRORS and (retry_server_errors or error.message == _ETCD_ELECTION)
                if error.status == 401 and not renewed and (newer := self._credential(credential)) != credential:
                    credential, renewed, deadline = newer, True, Deadline(remaining)
                elif error.status == 429 and retry_if_throttled and pause < remaining:
                    SYSTEM_CLOCK.sleep(pause)
                elif transient and server_error_pauses and server_error_pauses[0] < remaining:
                    SYSTEM_CLOCK.sleep(server_error_pauses.pop(0))
                elif closed and retry_if_closed and remaining:
                    retry_if_closed = False
                    client.pools.clear()  # the other idle connections lead to the same server that has gone
                else:
                    raise
            raise_if_run_stopped = BEFORE_REPEAT.get()
            raise_if_run_stopped()

    def _request(
        self,
        client: ApiClient,
        method: str,
        path: str,
        query: Query,
        body: Any,
        headers: Mapping[str, str],
        deadline: Deadline,
    ) -> tuple[urllib3.BaseHTTPResponse, bytes]:
        """Send one HTTP request, and return the response and its body. Raises Unreachable for a network error."""
        url, all_headers = self._url_and_headers(client, path, query, {"Accept": "application/json", **headers})
        try:
            response = client.request(method, url, all_headers, body, _timeout_until(deadline))
        except _NETWORK_ERRORS as error:
            raise Unreachable(0, "the API server did not respond", f"{method} {url}: {error}") from error
        if "Date" in response.headers:
            self._date = parsedate_to_datetime(response.headers["Date"]), time.monotonic()
        return response, _read_body(response, deadline)

    def _url_and_headers(
        self, client: ApiClient, path: str, query: Query, headers: Json
    ) -> tuple[str, urllib3.HTTPHeaderDict]:
        """Return a request's full URL, and its headers including authorisation."""
        parameters = []
        for name, value in query:
            text = str(value).lower() if isinstance(value, bool) else str(value)
            parameters.append(f"{name}={quote(text)}")
        url = self.server + path
        if parameters:
            url += "?" + "&".join(parameters)
        return url, client.headers | headers

    def _credential(self, refused: Credential | None = None) -> Credential:
        """Return the current credential, renewing `refused` if possible. Raises ApiError (401) if there is none."""
        try:
            return self._credential_provider.credential(refused)
        except Refusal as refusal:
            raise ApiError(401, "not signed in", refusal.problem) from refusal


def _timeout_until(deadline: Deadline) -> float:
    """Return the seconds left until the deadline as a socket timeout, which is never zero."""
    return max(_MIN_TIMEOUT_S, deadline.left())


def _was_closed(error: ApiError) -> bool:
    """Return whether a call failed because the other end closed or reset the connection."""
    return isinstance(error, Unreachable) and any(isinstance(cause, _CLOSED_ERRORS) for cause in exception_chain(error))


def _read_body(response: urllib3.BaseHTTPResponse, deadline: Deadline) -> bytes:
    """Read the response body before the deadline. urllib3's own timeout only applies to each single read."""
    chunks = []
    try:
        while chunk := response.read1():
            chunks.append(chunk)
            if deadline.over:
                raise TimeoutError("timed out while reading the body")
        if missing := response.length_remaining:  # read1() treats a closed connection as the end of the body
            raise ConnectionError(f"{missing} bytes are missing")
    except (urllib3.exceptions.HTTPError, OSError) as error:
        response.close()
        kind = Unreachable if deadline.over else TruncatedResponse
        raise kind(0, "the API server's response was incomplete", str(error)) from error
    return b"".join(chunks)


def _is_status_object(data: bytes) -> bool:
    """Return whether a response body is a Kubernetes Status object, and so comes from the API server itself."""
    return b'"kind":"Status"' in data.replace(b" ", b"")[:200]  # `kind` comes first in such an object


def _parse_error_response(status: int, data: bytes, retry_after: str | None = None) -> ApiError:
    """Return the ApiError for an error response, whether or not its body is a Kubernetes Status object."""
    if status not in (401, 429) and data.lstrip().startswith(b"<"):  # its 403 or 404 says nothing about the cluster
        return NotKubernetes(status, "not a Kubernetes response", "an HTML page")
    try:
        body: Json = json.loads(data)
        details = body.get("details")
        listed = (details.get("causes") or []) if isinstance(details, dict) else []
        causes = {str(cause.get("reason")): str(cause.get("message", "")) for cause in listed}
    except ValueError, AttributeError:  # the API server throttles in plain text, and a gateway has its own JSON
        reason = "TooManyRequests" if status == 429 else "not a Kubernetes response"
        body, causes = {"reason": reason, "message": data[:200].decode(errors="replace").strip() or "no text"}, {}
    error = error_for(status, str(body.get("reason") or "refused"), str(body.get("message") or body), causes)
    error.retry_after = float(retry_after) if retry_after and retry_after.isdecimal() else 0.0
    return error
