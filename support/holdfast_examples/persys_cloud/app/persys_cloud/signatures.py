"""HMAC signatures on messages between schedulers and agents. Each is valid once, briefly, and for one recipient."""

import base64
import hashlib
import hmac
import json
import logging
import re
import secrets
import time
from collections.abc import Iterable
from dataclasses import dataclass
from typing import Any
from urllib.parse import urlsplit

from prometheus_client import Counter
from ref_common import log
from ref_common.errors import ServiceError
from starlette.requests import Request

from persys_cloud.client import Client, Reply
from persys_cloud.settings import Signing
from persys_cloud.web import request_target

SCHEDULERS = "prow-scheduler"  # the recipient in the agents' signatures, whichever scheduler pod gets them
REFUSED = Counter("auth_refused_total", "Requests whose sender was not believed", ["code"])
_HEADER_PATTERNS = {
    "sender": r"[\w.-]{1,253}",
    "timestamp": r"\d{1,16}",
    "nonce": "[0-9a-f]{32}",
    "signature": "v1=[0-9a-f]{64}",
}
_ERROR_MESSAGES = {
    "auth_missing": "The message is not signed.",
    "auth_stale": "The message was not signed just now.",
    "auth_signature": "The signature is not that of this message.",
    "auth_replayed": "The message has come before.",
    "auth_sender": "A server speaks only for itself.",
}


def record_auth_failure(code: str) -> ServiceError:
    """Count and log a message that failed authentication, and return the HTTP error to raise."""
    REFUSED.labels(code).inc()
    log.event("auth_refused", "a message was not believed", logging.WARNING, code=code)
    return ServiceError(401, code, _ERROR_MESSAGES[code])


@dataclass(frozen=True)
class SignatureHeaders:
    """The signature headers of a message. `timestamp` is in milliseconds."""

    sender: str
    timestamp: str
    nonce: str
    signature: str = ""


def compute_signature(
    key: bytes, method: str, target: str, addressee: str, stamp: SignatureHeaders, body: bytes
) -> str:
    """Compute the x-persys-signature header of a request."""
    parts = (method, target, addressee, stamp.sender, stamp.timestamp, stamp.nonce, hashlib.sha256(body).hexdigest())
    return "v1=" + hmac.new(key, "\n".join(("PERSYS-HMAC-SHA256-V1", *parts)).encode(), "sha256").hexdigest()


class MessageSigner:
    """Signs a program's outgoing messages, and verifies its incoming ones."""

    def __init__(self, settings: Signing, addressee: str) -> None:
        self._settings, self._addressee = settings, addressee
        self._key = base64.b64decode(settings.agent_secret.get_secret_value())
        self._started = time.time()  # older messages are rejected, because their nonces have been forgotten

    async def send(self, client: Client, recipient: str, method: str, url: str, payload: Any = None) -> Reply:
        """Sign a JSON request for a recipient and send it. Raise `CallFailed` if there is no response."""
        body = b"" if payload is None else json.dumps(payload).encode()
        target = urlsplit(url)._replace(scheme="", netloc="").geturl()
        stamp = SignatureHeaders(
            self._settings.pod_name, str(int(time.time() * 1000)), secrets.token_hex(16)
        )  # 32 digits
        signed = compute_signature(self._key, method, target, recipient, stamp, body)
        fields = vars(stamp) | {"signature": signed}
        headers = {f"x-persys-{name}": value for name, value in fields.items()}
        return await client.request(method, url, body, headers | {"content-type": "application/json"})

    def check(self, request: Request, body: bytes, other_routes: Iterable[tuple[str, str]] = ()) -> SignatureHeaders:
        """Verify a request's signature and age, and return its signature headers.

        Raise `ServiceError` if they are invalid.

        A signature for a (method, target) pair in `other_routes` is accepted too. The caller must check for replays.
        """
        headers = {name: request.headers.get(f"x-persys-{name}", "") for name in _HEADER_PATTERNS}
        if not all(re.fullmatch(pattern, headers[name], re.ASCII) for name, pattern in _HEADER_PATTERNS.items()):
            raise record_auth_failure("auth_missing")
        stamp = SignatureHeaders(**headers)
        signed_at = int(stamp.timestamp) / 1000  # seconds
        stale = abs(time.time() - signed_at) > self._settings.agent_hmac_window_s or signed_at < self._started
        if stale and self._settings.replay_check:
            raise record_auth_failure("auth_stale")
        routes = [(request.method, request_target(request)), *other_routes]
        valid_signatures = (
            compute_signature(self._key, method, target, self._addressee, stamp, body) for method, target in routes
        )
        if not any(hmac.compare_digest(expected, stamp.signature) for expected in valid_signatures):
            raise record_auth_failure("auth_signature")
        return stamp
