"""HTTP requests and responses, and the IDs by which a request can be found in logs and traces."""

from __future__ import annotations

import hashlib
import json
import secrets
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field, replace
from typing import Any, Protocol

from holdfast.base.errors import Unknown
from holdfast.base.explanation import Explanation
from holdfast.observer.agent.tls import Tls

TlsChoice = Callable[[str, object], Tls]  # (base URL, the request as JSON-like data) -> its TLS settings
UNVERIFIED_REMEDY = (
    "Use an https:// URL, and name a private CA in the website's `authority`. To send credentials to a host without "
    "verified TLS, set the website's `verify: {<host>: false}`."
)
_QUOTED_LENGTH = 300  # characters of a body that a message quotes


@dataclass(frozen=True, slots=True)
class HttpRequest:
    """An HTTP request that has not been sent yet, for `HttpClient.send_all`."""

    method: str
    path: str
    body: Any = None  # sent as JSON; a string with a Content-Type header is sent unchanged
    headers: Mapping[str, str] = field(default_factory=dict, repr=False)  # a token may be in here

    def with_ids(self, run: str) -> HttpRequest:
        """Return a copy with the ID and trace headers that holdfast's clients add, for a client of your own."""
        return with_request_ids(self, run)

    @staticmethod
    def new_id(run: str) -> str:
        """Return a new value for the header X-Request-ID. `run` is the run's id, from `installation.run`."""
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
    text: str = ""  # if the body could not be decoded, using this raises Unknown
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
        """The ID under which the request can be found in the logs."""
        return self.headers.get("x-request-id", self.sent_id)

    def describe_error(self) -> str:
        """Return why the request failed: the network error, the error fields of the JSON, or the body's beginning."""
        if self.error:
            return f"no response ({self.error}, after {self.seconds:.1f} s)"
        if self.json_field("error.code"):
            return f'{self.json_field("error.code")} (with the message "{self.json_field("error.message")}")'
        code = str(self.json_field("error") or "")
        if not code:
            return f"the response says {self.text[:200]!r}"
        reason = self.json_field("reason")
        return f'{code} (the response says "{reason}")' if reason else code

    def __str__(self) -> str:
        if self.error:
            return f"{self.method} {self.path}: {self.status or 'no response'} ({self.error})"
        return f"{self.method} {self.path}: {self.status} after {self.seconds:.2f} s: {self.text[:_QUOTED_LENGTH]}"


class HttpRoute(Protocol):
    """A route to an HTTP service: through the Ingress, or directly to one pod."""

    def send(
        self, method: str, path: str, body: Any = None, headers: Mapping[str, str] | None = None, within: float = 12.0
    ) -> HttpResponse:
        """Send one request with a timeout of `within` seconds. A network error gives a response with status 0."""


def unverified_error(base: str, reason: str) -> Unknown:
    """Return the error for a request with credentials that was not sent, because the certificate is not trusted."""
    headline = f"holdfast did not send credentials to {base}, because it could not verify its certificate."
    return Unknown(Explanation(headline, observations=[reason], remedies=[UNVERIFIED_REMEDY]))


def request_id(run: str) -> str:
    """Return a new request ID, which includes the run's id so that it can be found in the system's logs."""
    return f"hf-{run}-{secrets.token_hex(6)}"


def trace_id(request: str) -> str:
    """Derive a W3C trace ID from a request ID."""
    return hashlib.sha256(request.encode()).hexdigest()[:32]


def traceparent(request: str) -> str:
    """Return a W3C `traceparent` header for a request ID, with sampling forced on."""
    return f"00-{trace_id(request)}-{secrets.token_hex(8)}-01"


def with_request_ids(request: HttpRequest, run: str, **headers: str) -> HttpRequest:
    """Return a copy of the request with request ID, correlation ID and traceparent headers, and `headers`.

    The request's own headers take precedence. Headers with an empty value are dropped.
    """
    merged = {**headers, "X-Request-ID": request_id(run), **request.headers}
    correlation_id = merged["X-Request-ID"]  # the request is not part of a larger operation
    merged = {"traceparent": traceparent(correlation_id), "X-Correlation-ID": correlation_id, **merged}
    return replace(request, headers={name: value for name, value in merged.items() if value})
