"""An HTTP client: timed, with a timeout, without retries or redirects."""

from __future__ import annotations

import hashlib
import json
import secrets
import time
from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from typing import Any, Protocol
from urllib.parse import urlsplit

import httpx

from holdfast.clients.unreadable import unreadable

_SHOWN = 300  # characters of a body quoted in a message
_CODINGS = ("br", "zstd", "compress", "x-compress", "x-gzip", "dcb", "dcz")  # browsers ignore words such as UTF-8


@dataclass(frozen=True, slots=True)
class HttpRequest:
    """An HTTP request that has not been sent yet, for `HttpClient.send_all`."""

    method: str
    path: str
    body: Any = None  # sent as JSON; from inside the cluster a text goes as it is where a header names its type
    headers: Mapping[str, str] = field(default_factory=dict, repr=False)  # a token may be in here

    def with_ids(self, run: str) -> HttpRequest:
        """Return a copy with the ID and trace headers that holdfast's clients add, for a client of your own."""
        return numbered(self, run)

    @staticmethod
    def new_id(run: str) -> str:
        """Return a new value for the header X-Request-ID. `run` is `installation.run`."""
        return request_id(run)

    @staticmethod
    def trace_id_for(request: str) -> str:
        """Return the W3C trace ID that is sent along with this request ID."""
        return trace_id(request)


@dataclass(frozen=True, slots=True)
class HttpResponse:
    """An HTTP response. Status 0 means that none came; `error` then says why."""

    method: str
    path: str
    status: int
    text: str = ""  # using one that could not be read raises Unknown
    headers: Mapping[str, str] = field(default_factory=dict)
    seconds: float = 0.0
    error: str = ""
    sent_id: str = ""  # the request ID that was sent; the response may carry another
    failure: str = ""  # from the observer: unresolved, dropped, refused, untrusted, cut, unanswered or unreadable

    @property
    def body(self) -> Any:
        """The body parsed as JSON, or None if it is not JSON."""
        try:
            return json.loads(str(self.text))
        except ValueError:
            return None

    def json_field(self, name: str) -> Any:
        """Return a field of the JSON body, or None if it is missing. "error.code" names a nested field."""
        value = self.body
        for key in name.split("."):
            value = value.get(key) if isinstance(value, dict) else None
        return value

    @property
    def request_id(self) -> str:
        """The id under which the exchange can be found in the logs."""
        return self.headers.get("x-request-id", self.sent_id)

    def describe_error(self) -> str:
        """Return why the request failed: the network error, the error fields of the JSON, or the body's beginning."""
        if self.error:
            return f"no answer came ({self.error}, after {self.seconds:.1f} s)"
        if self.json_field("error.code"):
            return f'{self.json_field("error.code")} (customers read "{self.json_field("error.message")}")'
        code = str(self.json_field("error") or "")
        if not code:
            return f"the answer says {self.text[:200]!r}"
        reason = self.json_field("reason")
        return f'{code} (the answer says "{reason}")' if reason else code

    def __str__(self) -> str:
        if self.error:
            return f"{self.method} {self.path}: {self.status or 'no answer'} ({self.error})"
        return f"{self.method} {self.path}: {self.status} after {self.seconds:.2f} s: {self.text[:_SHOWN]}"


class HttpRoute(Protocol):
    """A route to an HTTP service: through the Ingress, or directly to one pod."""

    def send(
        self, method: str, path: str, body: Any = None, headers: Mapping[str, str] | None = None, within: float = 12.0
    ) -> HttpResponse:
        """One request; a network error is an answer with status 0."""


class IngressClient:
    """Sends requests to the Ingress controller, with the public host name."""

    def __init__(self, scheme: str, address: str, host: str, run: str) -> None:
        self.address = address
        self.host = host
        self._base = f"{scheme}://{address}"
        self._run = run
        # No keep-alive: an exchange must not depend on what became of an earlier one.
        limits = httpx.Limits(max_keepalive_connections=0)
        self._client = httpx.Client(limits=limits, follow_redirects=False, verify=False, trust_env=False)  # noqa: S501

    def send(
        self, method: str, path: str, body: Any = None, headers: Mapping[str, str] | None = None, within: float = 12.0
    ) -> HttpResponse:
        """One exchange, `within` seconds at most; no answer is an answer with status 0. Thread-safe."""
        return self._exchange(method, path, headers, within, json=body)

    def send_form(
        self, path: str, fields: Mapping[str, str], headers: Mapping[str, str] | None = None, within: float = 12.0
    ) -> HttpResponse:
        """POSTs a URL-encoded form."""
        return self._exchange("POST", path, headers, within, data=dict(fields))

    def _exchange(
        self, method: str, path: str, headers: Mapping[str, str] | None, within: float, **content: Any
    ) -> HttpResponse:
        sent = {"Host": self.host, "X-Request-ID": request_id(self._run), **(headers or {})}
        # An Ingress controller chooses the certificate, and often the site, by SNI.
        content["extensions"] = {"sni_hostname": urlsplit(f"//{sent['Host']}").hostname}
        started = time.monotonic()
        try:
            with self._client.stream(method, self._base + path, headers=sent, timeout=within, **content) as came:
                text = _text_of(came, started + within)
        except (httpx.HTTPError, OSError) as error:
            return HttpResponse(method, path, 0, "", {}, time.monotonic() - started, _why(error), sent["X-Request-ID"])
        taken, headers = time.monotonic() - started, dict(came.headers)
        why = self._undecoded(came) if text else ""
        text = unreadable(why) if why else text
        return HttpResponse(method, path, came.status_code, text, headers, taken, why, sent["X-Request-ID"])

    def _undecoded(self, came: httpx.Response) -> str:
        """httpx passes on a body for which it has no decoder. It offers those that it has."""
        codings = {one.lower() for one in came.headers.get_list("content-encoding", split_commas=True)}
        left = codings.intersection(_CODINGS).difference(self._client.headers.get_list("accept-encoding", True))
        return f"holdfast cannot read the answer: it is compressed with {min(left)}; ask for gzip" if left else ""

    def close(self) -> None:
        self._client.close()


def request_id(run: str) -> str:
    """A new request ID that identifies the run in the system's logs."""
    return f"hf-{run}-{secrets.token_hex(6)}"


def trace_id(request: str) -> str:
    return hashlib.sha256(request.encode()).hexdigest()[:32]


def traceparent(request: str) -> str:
    """A W3C Trace Context header that forces sampling."""
    return f"00-{trace_id(request)}-{secrets.token_hex(8)}-01"


def numbered(call: HttpRequest, run: str, **headers: str) -> HttpRequest:
    """The call with request ID, correlation ID and traceparent headers. Empty headers are dropped."""
    told = {**headers, "X-Request-ID": request_id(run), **call.headers}
    asked = told["X-Request-ID"]  # the request serves no purpose but its own
    told = {"traceparent": traceparent(asked), "X-Correlation-ID": asked, **told}
    return replace(call, headers={name: value for name, value in told.items() if value})


def _text_of(answer: httpx.Response, end: float) -> str:
    """Reads the body within the deadline; the library's timeout applies to each read only."""
    pieces = []
    for piece in answer.iter_bytes():
        pieces.append(piece)
        if time.monotonic() > end:
            raise httpx.ReadTimeout("the answer had not ended when the time was over")
    return b"".join(pieces).decode(answer.encoding or "utf-8", errors="replace")


def _why(error: Exception) -> str:
    return f"{type(error).__name__}: {error}" if str(error) else type(error).__name__
