"""Sign-ins taken apart and made by the suite itself: genuine ones, and those that no shop may accept."""

from __future__ import annotations

import base64
import hashlib
import hmac
import json
import secrets
from collections.abc import Callable, Mapping
from datetime import datetime
from functools import cache
from typing import Any

from cryptography.hazmat.primitives.asymmetric import rsa
from cryptography.hazmat.primitives.asymmetric.padding import PKCS1v15
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.serialization import (
    Encoding,
    NoEncryption,
    PrivateFormat,
    load_pem_private_key,
)

from holdfast.base.waiting import Unknown

Claims = Mapping[str, Any]

_PARTS = 3  # header, claims, signature
_AGO_S = 30  # seconds since an expired sign-in ended: no clock of a cluster is that wrong, no leniency that long
_LATER_S = 600  # seconds that a sign-in made here is good for: longer than any scenario
_DAY_S = 86_400
_PRIVATE_KEY = "-----BEGIN"
_KEY_BITS = 2048  # of a key of the suite's own; a shorter one is refused by libraries
_UNSIGNED = {"alg": "none", "typ": "JWT"}


def claims_of(token: str) -> Claims:
    """What a sign-in says. Raises Unknown when it cannot be read."""
    parts = token.split(".")
    if len(parts) != _PARTS:
        raise Unknown("the shop's sign-in has no readable form, so none can be forged")
    claims: Claims = json.loads(base64.urlsafe_b64decode(parts[1] + "=" * (-len(parts[1]) % 4)))
    return claims


def signed(claims: Claims, key: str) -> str:
    """A sign-in with these claims, signed with this key: a private one in PEM (RS256), or a common one (HS256)."""
    private = key.startswith(_PRIVATE_KEY)
    head = f"{_packed({'alg': 'RS256' if private else 'HS256', 'typ': 'JWT'})}.{_packed(claims)}"
    if private:
        return f"{head}.{_base64(_loaded(key).sign(head.encode(), PKCS1v15(), SHA256()))}"
    return f"{head}.{_base64(hmac.new(key.encode(), head.encode(), hashlib.sha256).digest())}"


@cache
def _loaded(key: str) -> rsa.RSAPrivateKey:
    """The key itself; reading it takes longer than a hundred signatures."""
    found = load_pem_private_key(key.encode(), None)
    if not isinstance(found, rsa.RSAPrivateKey):
        raise Unknown("the key that signs the sign-ins is of a kind that the suite does not know")
    return found


def lasting(token: str, key: str, now: datetime) -> str:
    """The same sign-in as the shop itself would make it: signed with its key, good for a while."""
    return signed({**claims_of(token), "exp": int(now.timestamp()) + _LATER_S}, key)


def expired(token: str, key: str, now: datetime) -> str:
    """A sign-in that was genuine and has just ended."""
    moment = int(now.timestamp())
    return signed({**claims_of(token), "iat": moment - _DAY_S, "exp": moment - _AGO_S}, key)


def altered(token: str, key: str, now: datetime) -> str:
    """A genuine sign-in whose claims were changed afterwards; its signature is the old one."""
    del key, now
    head, _, signature = token.split(".")
    claims = claims_of(token)
    return f"{head}.{_packed({**claims, 'exp': int(claims.get('exp', 0)) + _DAY_S})}.{signature}"


def signed_elsewhere(token: str, key: str, now: datetime) -> str:
    """The right claims, signed with a key that is not the shop's, but of the same kind."""
    other = secrets.token_urlsafe(64)  # as long as the shop's own
    if key.startswith(_PRIVATE_KEY):
        made = rsa.generate_private_key(public_exponent=65537, key_size=_KEY_BITS)  # 65537: the usual one
        other = made.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption()).decode()
    return signed(claims_of(lasting(token, key, now)), other)


def unsigned(token: str, key: str, now: datetime) -> str:
    """The right claims, and the statement that they need no signature."""
    return f"{_packed(_UNSIGNED)}.{_packed(claims_of(lasting(token, key, now)))}."


# What an intruder may come with, by the words of the features; None stands for no sign-in at all.
FORGERIES: Mapping[str, Callable[[str, str, datetime], str] | None] = {
    "no sign-in": None,
    "an altered sign-in": altered,
    "an expired sign-in": expired,
    "a forged sign-in": signed_elsewhere,
    "a sign-in without a signature": unsigned,
}


def _packed(part: Claims) -> str:
    return _base64(json.dumps(part, separators=(",", ":")).encode())


def _base64(data: bytes) -> str:
    return base64.urlsafe_b64encode(data).rstrip(b"=").decode()
