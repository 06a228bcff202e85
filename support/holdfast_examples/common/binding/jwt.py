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
_EXPIRED_AGO_S = 30  # how long ago an expired token expired: more than any clock skew or leeway
_LIFETIME_S = 600  # lifetime of a token made here: longer than any scenario
_DAY_S = 86_400
_PEM_PREFIX = "-----BEGIN"
_KEY_BITS = 2048  # for keys that holdfast generates; libraries reject shorter ones
_UNSIGNED_HEADER = {"alg": "none", "typ": "JWT"}


def claims_of(token: str) -> Claims:
    """Return a token's claims without verifying them. Raises Unknown if it is not a JWT."""
    parts = token.split(".")
    if len(parts) != _PARTS:
        raise Unknown("the sign-in token is not a JWT, so holdfast cannot derive invalid tokens from it")
    claims: Claims = json.loads(base64.urlsafe_b64decode(parts[1] + "=" * (-len(parts[1]) % 4)))
    return claims


def sign_claims(claims: Claims, key: str) -> str:
    """Return a JWT with these claims, signed with RS256 if `key` is a PEM private key, and otherwise with HS256."""
    is_rsa = key.startswith(_PEM_PREFIX)
    header = {"alg": "RS256" if is_rsa else "HS256", "typ": "JWT"}
    signing_input = f"{_encode_segment(header)}.{_encode_segment(claims)}"
    if is_rsa:
        signature = _load_rsa_key(key).sign(signing_input.encode(), PKCS1v15(), SHA256())
    else:
        signature = hmac.new(key.encode(), signing_input.encode(), hashlib.sha256).digest()
    return f"{signing_input}.{_base64url(signature)}"


@cache
def _load_rsa_key(key: str) -> rsa.RSAPrivateKey:
    """Parse a PEM private key. The result is cached, because parsing takes longer than a hundred signatures."""
    private_key = load_pem_private_key(key.encode(), None)
    if not isinstance(private_key, rsa.RSAPrivateKey):
        raise Unknown("the JWT signing key is not an RSA key")
    return private_key


def extended_token(token: str, key: str, now: datetime) -> str:
    """Return a validly signed copy of the token that expires ten minutes from now."""
    return sign_claims({**claims_of(token), "exp": int(now.timestamp()) + _LIFETIME_S}, key)


def expired_token(token: str, key: str, now: datetime) -> str:
    """Return a validly signed copy of the token that has just expired."""
    timestamp = int(now.timestamp())
    return sign_claims({**claims_of(token), "iat": timestamp - _DAY_S, "exp": timestamp - _EXPIRED_AGO_S}, key)


def tampered_token(token: str, key: str, now: datetime) -> str:
    """Return a copy of the token with a changed expiry and the original signature, which no longer matches."""
    del key, now
    header, _, signature = token.split(".")
    claims = claims_of(token)
    changed_claims = {**claims, "exp": int(claims.get("exp", 0)) + _DAY_S}
    return f"{header}.{_encode_segment(changed_claims)}.{signature}"


def token_with_wrong_key(token: str, key: str, now: datetime) -> str:
    """Return a token with valid claims, signed with a random key of the same type as `key`."""
    wrong_key = secrets.token_urlsafe(64)
    if key.startswith(_PEM_PREFIX):
        rsa_key = rsa.generate_private_key(public_exponent=65537, key_size=_KEY_BITS)
        wrong_key = rsa_key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption()).decode()
    return sign_claims(claims_of(extended_token(token, key, now)), wrong_key)


def unsigned_token(token: str, key: str, now: datetime) -> str:
    """Return a token with valid claims, `alg: none` and no signature."""
    claims = claims_of(extended_token(token, key, now))
    return f"{_encode_segment(_UNSIGNED_HEADER)}.{_encode_segment(claims)}."


# Forgeries by their names in the features; None sends no token.
FORGERIES: Mapping[str, Callable[[str, str, datetime], str] | None] = {
    "no sign-in": None,
    "an altered sign-in": tampered_token,
    "an expired sign-in": expired_token,
    "a forged sign-in": token_with_wrong_key,
    "a sign-in without a signature": unsigned_token,
}


def _encode_segment(segment: Claims) -> str:
    """Encode a JWT's header or claims as base64url JSON."""
    return _base64url(json.dumps(segment, separators=(",", ":")).encode())


def _base64url(data: bytes) -> str:
    return base64.urlsafe_b64encode(data).rstrip(b"=").decode()
