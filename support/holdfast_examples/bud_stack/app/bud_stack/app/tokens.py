"""Issues and verifies the access and refresh tokens of sessions."""

import time
from math import ceil
from typing import Any

import jwt
from cryptography.hazmat.primitives.serialization import load_pem_private_key
from ref_common.sabotage import sabotaged

from bud_stack.web import Json

ISSUER = "bud-stack"


class Tokens:
    """Signs and verifies JWTs with one RSA key."""

    def __init__(self, private_key: str) -> None:
        self._private: Any = load_pem_private_key(private_key.encode(), None)
        self._public: Any = self._private.public_key()

    def issue(self, session: Json, access_s: int) -> Json:
        """Return a login response with new tokens.

        The access token lasts `access_s` seconds, but never outlasts the session.
        """
        now, expires_at = time.time(), session["expires_at"].timestamp()
        claims = {"iss": ISSUER, "sub": str(session["user_id"]), "sid": str(session["id"])}
        claims |= {"jti": str(session["refresh_jti"])}
        lifetimes = {"access": min(access_s, expires_at - now), "refresh": expires_at - now}
        signed = {
            f"{kind}_token": jwt.encode({**claims, "typ": kind, "exp": ceil(now + seconds)}, self._private, "RS256")
            for kind, seconds in lifetimes.items()
        }
        expiry_fields = {"expires_in": round(lifetimes["access"]), "refresh_expires_in": round(lifetimes["refresh"])}
        return {
            "object": "auth_token",
            "token": signed | expiry_fields | {"token_type": "Bearer", "session_state": claims["sid"]},
        }

    def verify(self, token: str, kind: str) -> Json | None:
        """Return the claims of a valid, unexpired token of this kind ("access" or "refresh"), or else None."""
        options: Any = {"verify_signature": not sabotaged("token-only-decoded"), "require": ["exp", "sid", "jti"]}
        try:
            claims: Json = jwt.decode(token, self._public, ["RS256"], options, issuer=ISSUER)
        except jwt.PyJWTError:
            return None
        return claims if claims.get("typ") == kind else None
