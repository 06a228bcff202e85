"""Calls to the API server, under one deadline each, raising holdfast's exceptions.

urllib3's own retries are off: they know no deadline, and would repeat a 429 that a pod has answered.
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
from holdfast.base.waiting import SYSTEM_CLOCK, Deadline, api_call
from holdfast.kube.authentication import Credential, SignIn
from holdfast.kube.causes import chain_of
from holdfast.kube.connections import ApiClient, ApiClients, open_socket
from holdfast.kube.errors import ApiError, CutShort, Unreachable, error_for
from holdfast.kube.kinds import Json
from holdfast.kube.kubeconfig import Access
from holdfast.kube.streams import Stream

T = TypeVar("T")
Query = Sequence[tuple[str, Any]]

_LEAST_S = 0.01  # seconds for the rest of a call whose time is over: 0 would mean "no limit", not "too late"
_LEAST_PAUSE_S = 1.0  # after a 429 that names no time; the API server itself names no less
_BROKEN = (urllib3.exceptions.HTTPError, OSError, websocket.WebSocketException)
_CLOSED = (ConnectionResetError, ConnectionAbortedError, BrokenPipeError, ssl.SSLEOFError)


class ApiTransport:
    """Calls to one API server under the credentials of one context."""

    def __init__(self, access: Access, sign_in: SignIn) -> None:
        self.server: str = access.cluster["server"].rstrip("/")
        self._sign_in, self._clients = sign_in, ApiClients(access, sign_in.credential())
        self.travel_s = 0.0  # added to every call's time, which callers choose for a server that is near
        self._date = datetime.now(UTC), time.monotonic()  # the server's time, and when it came; ours until then

    def send(self, method: str, path: str, query: Mapping[str, Any], body: Any, content: str, within: float) -> bytes:
        """The response body. Raises ApiError for an error status, Unreachable after `within` seconds."""
        pairs = [(key, value) for key, value in query.items() if value not in (None, "")]

        def attempt(client: ApiClient, deadline: Deadline) -> bytes:
            answer, data = self._request(client, method, path, pairs, body, {"Content-Type": content}, deadline)
            if answer.status >= 400:  # every refusal of the API server is a Status object with a 4xx or 5xx
                raise _refused(answer.status, data, answer.headers.get("Retry-After"))
            return data

        reads = method == "GET" or path.endswith("/selfsubjectaccessreviews")
        # An eviction's 429 may be the answer of a PodDisruptionBudget, which the caller must see.
        waits = not (method == "POST" and path.endswith("/eviction"))
        with api_call():
            return self._call(attempt, within, reads=reads, waits=waits)

    def send_raw(self, method: str, path: str, body: bytes | None, within: float, **headers: str) -> tuple[int, bytes]:
        """Status and body of what stands behind a proxy path; ApiError when the API server could not get there."""
        headers |= {"Content-Type": "application/json"} if body is not None else {}

        def attempt(client: ApiClient, deadline: Deadline) -> tuple[int, bytes]:
            answer, data = self._request(client, method, path, [], body and json.loads(body), headers, deadline)
            if answer.status >= 400 and _is_status_object(data):
                raise _refused(answer.status, data)
            return answer.status, data

        # The API server does not throttle its proxy, so a 429 is the pod's. So is an answer that is cut short.
        return self._call(attempt, within, reads=method == "GET", waits=False, proxied=True)

    def open_stream(self, path: str, query: Query, protocols: Sequence[str], within: float) -> Stream:
        """A WebSocket through the API server, opened within `within` seconds; ApiError when it is refused."""

        def attempt(client: ApiClient, deadline: Deadline) -> Stream:
            url, headers = self._signed(client, path, query, {})
            try:
                opened = open_socket(client, url, _left(deadline))
                opened.settimeout(_left(deadline))
                return Stream(opened, url, headers, protocols)
            except websocket.WebSocketBadStatusException as error:
                retry_after = (error.resp_headers or {}).get("retry-after")
                raise _refused(error.status_code, error.resp_body or b"", retry_after) from error
            except _BROKEN as error:
                raise Unreachable(0, "the API server opened no stream", f"{path}: {error}") from error

        with api_call():
            return self._call(attempt, within, reads=False, waits=True)

    def now(self) -> datetime:
        """The time by the API server's clock, right to a second, without asking: from its last answer."""
        date, at = self._date
        return date + timedelta(seconds=time.monotonic() - at)

    def _call(
        self,
        attempt: Callable[[ApiClient, Deadline], T],
        within: float,
        *,
        reads: bool,
        waits: bool,
        proxied: bool = False,
    ) -> T:
        """Runs `attempt`, and repeats only what has had no effect.

        That is once after a 401 if there is a newer credential, after each 429 if the call `waits` and has the time,
        and once after a closed connection if it only `reads`. The time of a credential plugin is not counted.
        """
        credential, renewed = self._credential(), False
        deadline = Deadline(within + self.travel_s)
        while True:
            client = self._clients.presenting(credential)
            try:
                return attempt(client, deadline)
            except ApiError as error:
                left, pause = deadline.left(), max(error.retry_after, _LEAST_PAUSE_S)
                closed = not proxied if isinstance(error, CutShort) else _was_closed(error)
                if error.status == 401 and not renewed and (newer := self._credential(credential)) != credential:
                    credential, renewed, deadline = newer, True, Deadline(left)
                elif error.status == 429 and waits and pause < left:
                    SYSTEM_CLOCK.sleep(pause)
                elif closed and reads and left:
                    reads = False
                    client.pools.clear()  # the other idle connections lead to the same server that has gone
                else:
                    raise
            BEFORE_REPEAT.get()()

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
        url, signed = self._signed(client, path, query, {"Accept": "application/json", **headers})
        try:
            answer = client.request(method, url, signed, body, _left(deadline))
        except _BROKEN as error:
            raise Unreachable(0, "the API server did not answer", f"{method} {url}: {error}") from error
        if "Date" in answer.headers:
            self._date = parsedate_to_datetime(answer.headers["Date"]), time.monotonic()
        return answer, _all_of(answer, deadline)

    def _signed(self, client: ApiClient, path: str, query: Query, headers: Json) -> tuple[str, dict[str, str]]:
        """The URL, and the headers with the credential."""
        parameters = []
        for name, value in query:
            text = str(value).lower() if isinstance(value, bool) else str(value)
            parameters.append(f"{name}={quote(text)}")
        url = self.server + path
        if parameters:
            url += "?" + "&".join(parameters)
        return url, headers | client.headers

    def _credential(self, refused: Credential | None = None) -> Credential:
        try:
            return self._sign_in.credential(refused)
        except Refusal as refusal:
            raise ApiError(401, "not signed in", refusal.sentence) from refusal


def _left(deadline: Deadline) -> float:
    return max(_LEAST_S, deadline.left())


def _was_closed(error: ApiError) -> bool:
    return isinstance(error, Unreachable) and any(isinstance(cause, _CLOSED) for cause in chain_of(error))


def _all_of(answer: urllib3.BaseHTTPResponse, deadline: Deadline) -> bytes:
    """Reads the body within the deadline; the library's timeout applies to each read only."""
    pieces = []
    try:
        while piece := answer.read1():
            pieces.append(piece)
            if deadline.over:
                raise TimeoutError("it had not ended when the time was over")
        if missing := answer.length_remaining:  # read1() takes a closed connection for the end
            raise ConnectionError(f"{missing} bytes are missing")
    except (urllib3.exceptions.HTTPError, OSError) as error:
        answer.close()
        kind = Unreachable if deadline.over else CutShort
        raise kind(0, "the API server did not answer to the end", str(error)) from error
    return b"".join(pieces)


def _is_status_object(data: bytes) -> bool:
    return b'"kind":"Status"' in data.replace(b" ", b"")[:200]  # the kind stands in the first bytes of such an object


def _refused(status: int, data: bytes, retry_after: str | None = None) -> ApiError:
    try:
        body: Json = json.loads(data)
        details = body.get("details")
        listed = (details.get("causes") or []) if isinstance(details, dict) else []
        causes = {str(cause.get("reason")): str(cause.get("message", "")) for cause in listed}
    except (ValueError, AttributeError):  # the API server throttles in plain text, and a gateway has its own JSON
        reason = "TooManyRequests" if status == 429 else "no Kubernetes answer"
        body, causes = {"reason": reason, "message": data[:200].decode(errors="replace").strip() or "no text"}, {}
    error = error_for(status, str(body.get("reason") or "refused"), str(body.get("message") or body), causes)
    error.retry_after = float(retry_after) if retry_after and retry_after.isdecimal() else 0.0
    return error
