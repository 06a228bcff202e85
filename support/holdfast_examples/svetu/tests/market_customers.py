"""Customers of the marketplace, and their identity provider."""

from __future__ import annotations

import time
from typing import Any

import jwt
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import rsa

INVITED, ORDINARY, STAFF = 1, 7, 900  # their numbers
KEY = rsa.generate_private_key(public_exponent=65537, key_size=2048)
PUBLIC = KEY.public_key().public_bytes(serialization.Encoding.PEM, serialization.PublicFormat.SubjectPublicKeyInfo)


def token(number: int, *, key: Any = KEY, algorithm: str = "RS256", **claims: Any) -> dict[str, str]:
    """The header of a customer who is signed in; claims replace the usual ones."""
    usual = {
        "iss": "svetu",
        "sub": str(number),
        "user_id": number,
        "email": f"{number}@example.org",
        "roles": ["admin"] if number == STAFF else [],
        "exp": int(time.time()) + 600,
    }
    return {"authorization": f"Bearer {jwt.encode(usual | claims, key, algorithm)}"}
