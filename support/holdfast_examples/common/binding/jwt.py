"""Decodes and makes JWTs: valid ones, and forgeries that a service must reject."""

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

from holdfast import Unknown

Claims = Mapping[str, Any]

_PARTS = 3  # header, claims, signature
_AGO_S = 30  # how long ago an expired token expired: more than any clock skew or leeway
_LATER_S = 600  # lifetime of a token made here: longer than any scenario
_DAY_S = 86_400
_PRIVATE_KEY = "-----BEGIN"
_KEY_BITS = 2048  # of a key of the suite's own; a shorter one is refused by libraries
_UNSIGNED = {"alg": "none", "typ": "JWT"}


def claims_of(token: str) -> Claims:
    """The claims of a token. Raises Unknown if it is no JWT."""
    parts = token.split(".")
    if len(parts) != _PARTS:
        raise Unknown("the token is not a JWT, so none can be forged")
    claims: Claims = json.loads(base64.urlsafe_b64decode(parts[1] + "=" * (-len(parts[1]) % 4)))
    return claims


def signed(claims: Claims, key: str) -> str:
    """A token with these claims: RS256 for a private key in PEM, else HS256."""
    private = key.startswith(_PRIVATE_KEY)
    head = f"{_packed({'alg': 'RS256' if private else 'HS256', 'typ': 'JWT'})}.{_packed(claims)}"
    if private:
        return f"{head}.{_base64(_loaded(key).sign(head.encode(), PKCS1v15(), SHA256()))}"
    return f"{head}.{_base64(hmac.new(key.encode(), head.encode(), hashlib.sha256).digest())}"


@cache
def _loaded(key: str) -> rsa.RSAPrivateKey:
    """Cached: loading a key takes longer than a hundred signatures."""
    found = load_pem_private_key(key.encode(), None)
    if not isinstance(found, rsa.RSAPrivateKey):
        raise Unknown("the JWT signing key is not an RSA key")
    return found


def lasting(token: str, key: str, now: datetime) -> str:
    """The token with a later expiry, validly signed."""
    return signed({**claims_of(token), "exp": int(now.timestamp()) + _LATER_S}, key)


def expired(token: str, key: str, now: datetime) -> str:
    """A validly signed token that has just expired."""
    moment = int(now.timestamp())
    return signed({**claims_of(token), "iat": moment - _DAY_S, "exp": moment - _AGO_S}, key)


def altered(token: str, key: str, now: datetime) -> str:
    """The token with changed claims and its old signature."""
    del key, now
    head, _, signature = token.split(".")
    claims = claims_of(token)
    return f"{head}.{_packed({**claims, 'exp': int(claims.get('exp', 0)) + _DAY_S})}.{signature}"


def signed_elsewhere(token: str, key: str, now: datetime) -> str:
    """Valid claims, signed with another key of the same type."""
    other = secrets.token_urlsafe(64)
    if key.startswith(_PRIVATE_KEY):
        made = rsa.generate_private_key(public_exponent=65537, key_size=_KEY_BITS)  # 65537: the usual one
        other = made.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption()).decode()
    return signed(claims_of(lasting(token, key, now)), other)


def unsigned(token: str, key: str, now: datetime) -> str:
    """Valid claims with `alg: none`."""
    return f"{_packed(_UNSIGNED)}.{_packed(claims_of(lasting(token, key, now)))}."


# Forgeries by their names in the features; None sends no token.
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
