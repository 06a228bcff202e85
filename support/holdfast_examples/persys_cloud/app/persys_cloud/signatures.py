"""Messages between schedulers and agents: signed with the shared key, for one addressee, once and for a moment."""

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

import httpx
from prometheus_client import Counter
from ref_common import log
from ref_common.errors import Refusal
from starlette.requests import Request

from persys_cloud.settings import Signing
from persys_cloud.web import target_of

SCHEDULERS = "prow-scheduler"  # the addressee of what agents send, whichever instance gets it
REFUSED = Counter("auth_refused_total", "Requests whose sender was not believed", ["code"])
_FORMS = {"sender": r"[\w.-]{1,253}", "timestamp": r"\d{1,16}", "nonce": "[0-9a-f]{32}", "signature": "v1=[0-9a-f]{64}"}
_WHY = {
    "auth_missing": "The message is not signed.",
    "auth_stale": "The message was not signed just now.",
    "auth_signature": "The signature is not that of this message.",
    "auth_replayed": "The message has come before.",
    "auth_sender": "A server speaks only for itself.",
}


def refusal(code: str) -> Refusal:
    """What a message is answered that is not believed; it is counted and logged."""
    REFUSED.labels(code).inc()
    log.event("auth_refused", "a message was not believed", logging.WARNING, code=code)
    return Refusal(401, code, _WHY[code])


@dataclass(frozen=True)
class Stamp:
    """What the headers of a message say; `timestamp` in milliseconds."""

    sender: str
    timestamp: str
    nonce: str
    signature: str = ""


def signature(key: bytes, method: str, target: str, addressee: str, stamp: Stamp, body: bytes) -> str:
    """As the header has it."""
    parts = (method, target, addressee, stamp.sender, stamp.timestamp, stamp.nonce, hashlib.sha256(body).hexdigest())
    return "v1=" + hmac.new(key, "\n".join(("PERSYS-HMAC-SHA256-V1", *parts)).encode(), "sha256").hexdigest()


class Signatures:
    """Signs what one program sends, and checks what it gets."""

    def __init__(self, settings: Signing, addressee: str) -> None:
        self._settings, self._addressee = settings, addressee
        self._key = base64.b64decode(settings.agent_secret.get_secret_value())
        self._started = time.time()  # what came before has been forgotten

    async def send(self, client: httpx.AsyncClient, to: str, method: str, url: str, told: Any = None) -> httpx.Response:
        """One signed message. Raises what httpx raises."""
        body = b"" if told is None else json.dumps(told).encode()
        message = client.build_request(method, url, content=body, headers={"content-type": "application/json"})
        stamp = Stamp(self._settings.pod_name, str(int(time.time() * 1000)), secrets.token_hex(16))  # 32 digits
        signed = signature(self._key, method, message.url.raw_path.decode(), to, stamp, body)
        headers = vars(stamp) | {"signature": signed}
        message.headers.update({f"x-persys-{name}": value for name, value in headers.items()})
        return await client.send(message)

    def check(self, request: Request, body: bytes, also: Iterable[tuple[str, str]] = ()) -> Stamp:
        """Raises Refusal unless it is fresh and signed for this method and target, or for one of `also`.

        Whether it has come before is for the caller to know.
        """
        told = {name: request.headers.get(f"x-persys-{name}", "") for name in _FORMS}
        if not all(re.fullmatch(form, told[name], re.ASCII) for name, form in _FORMS.items()):
            raise refusal("auth_missing")
        stamp = Stamp(**told)
        signed_at = int(stamp.timestamp) / 1000  # seconds
        stale = abs(time.time() - signed_at) > self._settings.agent_hmac_window_s or signed_at < self._started
        if stale and self._settings.replay_check:
            raise refusal("auth_stale")
        meant = [(request.method, target_of(request)), *also]
        right = (signature(self._key, method, target, self._addressee, stamp, body) for method, target in meant)
        if not any(hmac.compare_digest(one, stamp.signature) for one in right):
            raise refusal("auth_signature")
        return stamp
