"""Test customers of the marketplace, and the key that signs their tokens."""

from __future__ import annotations

import time
from typing import Any

import jwt
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import rsa

INVITED, ORDINARY, STAFF = 1, 7, 900  # user ids
KEY = rsa.generate_private_key(public_exponent=65537, key_size=2048)
PUBLIC = KEY.public_key().public_bytes(serialization.Encoding.PEM, serialization.PublicFormat.SubjectPublicKeyInfo)


def token(customer_id: int, *, key: Any = KEY, algorithm: str = "RS256", **claims: Any) -> dict[str, str]:
    """Return the Authorization header of a signed-in user. `claims` override the default JWT claims."""
    default_claims = {
        "iss": "svetu",
        "sub": str(customer_id),
        "user_id": customer_id,
        "email": f"{customer_id}@example.org",
        "roles": ["admin"] if customer_id == STAFF else [],
        "exp": int(time.time()) + 600,
    }
    return {"authorization": f"Bearer {jwt.encode(default_claims | claims, key, algorithm)}"}
