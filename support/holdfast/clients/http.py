"""An HTTP client: timed, with a timeout, without retries or redirects."""

from __future__ import annotations

import hashlib
import json
import secrets
import time
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field, replace
from typing import Any, Protocol
from urllib.parse import urlsplit

import httpx

from holdfast.base.errors import Unknown
from holdfast.base.explanation import Explanation
from holdfast.clients.unreadable import unreadable_body
from holdfast.observer.agent.tls import Tls, client_tls_context

TlsChoice = Callable[[str, object], Tls]  # (base URL, the request as JSON-like data) -> its TLS settings
UNVERIFIED_REMEDY = (
    "Use an https:// URL, and name a private CA in the website's `authority`. To send credentials to a host without "
    "verified TLS, set the website's `verify: {<host>: false}`."
)
_QUOTED_LENGTH = 300  # characters of a body that a message quotes
# The Content-Encoding values that mean compression. Browsers ignore unknown ones, such as UTF-8.
_COMPRESSIONS = ("br", "zstd", "compress", "x-compress", "x-gzip", "dcb", "dcz")


@dataclass(frozen=True, slots=True)
class HttpRequest:
    """An HTTP request that has not been sent yet, for `HttpClient.send_all`."""

    method: str
    path: str
    body: Any = None  # sent as JSON; inside the cluster, a string with a Content-Type header is sent unchanged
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


class IngressClient:
    """Sends requests to the Ingress controller, with the public host name."""

    def __init__(self, scheme: str, address: str, host: str, run: str, choose_tls: TlsChoice | None = None) -> None:
        self.address = address
        self.host = host
        self._base = f"{scheme}://{address}"
        self._run = run
        self._choose_tls = choose_tls
        self._client = _new_client({})
        self._verifying_client: httpx.Client | None = None

    def send(
        self, method: str, path: str, body: Any = None, headers: Mapping[str, str] | None = None, within: float = 12.0
    ) -> HttpResponse:
        """Send one request with a timeout of `within` seconds. A network error gives status 0. Thread-safe."""
        return self._exchange(method, path, headers, within, json=body)

    def send_form(
        self, path: str, fields: Mapping[str, str], headers: Mapping[str, str] | None = None, within: float = 12.0
    ) -> HttpResponse:
        """POST a URL-encoded form."""
        return self._exchange("POST", path, headers, within, data=dict(fields))

    def _exchange(
        self, method: str, path: str, headers: Mapping[str, str] | None, within: float, **content: Any
    ) -> HttpResponse:
        """Send one request with the public host name and a request ID, and time it. `content` is passed to httpx."""
        request_headers = {"Host": self.host, "X-Request-ID": request_id(self._run), **(headers or {})}
        sent_id = request_headers["X-Request-ID"]
        client = self._client_for([path, dict(headers or {}), content])
        # An Ingress controller chooses the certificate, and often the site, by SNI.
        content["extensions"] = {"sni_hostname": urlsplit(f"//{request_headers['Host']}").hostname}
        url = self._base + path
        started = time.monotonic()
        try:
            with client.stream(method, url, headers=request_headers, timeout=within, **content) as response:
                text = _read_body(response, started + within)
        except (httpx.HTTPError, OSError) as error:
            if "CERTIFICATE_VERIFY_FAILED" in str(error):
                raise unverified_error(self._base, str(error)) from error
            return HttpResponse(
                method, path, 0, "", {}, time.monotonic() - started, _describe_exception(error), sent_id
            )
        elapsed = time.monotonic() - started
        problem = self._compression_error(response) if text else ""
        if problem:
            text = unreadable_body(problem)
        return HttpResponse(method, path, response.status_code, text, dict(response.headers), elapsed, problem, sent_id)

    def _client_for(self, request: object) -> httpx.Client:
        tls = self._choose_tls(self._base, request) if self._choose_tls else {}
        if not tls:
            return self._client
        self._verifying_client = self._verifying_client or _new_client(tls)
        return self._verifying_client

    def _compression_error(self, response: httpx.Response) -> str:
        """Return an error message if the body is compressed in a format that httpx cannot decode, or else ""."""
        # httpx returns such a body unchanged. Its Accept-Encoding header lists the formats that it can decode.
        encodings = {name.lower() for name in response.headers.get_list("content-encoding", split_commas=True)}
        supported = self._client.headers.get_list("accept-encoding", True)
        unsupported = encodings.intersection(_COMPRESSIONS).difference(supported)
        if not unsupported:
            return ""
        return f"holdfast cannot read the response: it is compressed with {min(unsupported)}; ask for gzip"

    def close(self) -> None:
        self._client.close()
        if self._verifying_client:
            self._verifying_client.close()


def _new_client(tls: Tls) -> httpx.Client:
    # No keep-alive: a request must not be affected by the connection of an earlier one.
    limits = httpx.Limits(max_keepalive_connections=0)
    return httpx.Client(limits=limits, follow_redirects=False, verify=client_tls_context(tls), trust_env=False)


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


def _read_body(response: httpx.Response, deadline: float) -> str:
    """Read the body before the monotonic `deadline`. httpx's own timeout only applies to each single read."""
    chunks = []
    for chunk in response.iter_bytes():
        chunks.append(chunk)
        if time.monotonic() > deadline:
            raise httpx.ReadTimeout("the response body was still incomplete at the timeout")
    return b"".join(chunks).decode(response.encoding or "utf-8", errors="replace")


def _describe_exception(error: Exception) -> str:
    return f"{type(error).__name__}: {error}" if str(error) else type(error).__name__
