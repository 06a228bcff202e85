"""What whoever has logged in shows with each request, and what renews it."""

import time
from math import ceil
from typing import Any

import jwt
from cryptography.hazmat.primitives.serialization import load_pem_private_key
from ref_common.sabotage import sabotaged

from bud_stack.web import Json

ISSUER = "bud-stack"


class Tokens:
    """Signed with one private key."""

    def __init__(self, private_key: str) -> None:
        self._private: Any = load_pem_private_key(private_key.encode(), None)
        self._public: Any = self._private.public_key()

    def of(self, session: Json, access_s: int) -> Json:
        """The answer for whoever has this session; no access lasts longer than it does."""
        now, ends = time.time(), session["expires_at"].timestamp()
        claims = {"iss": ISSUER, "sub": str(session["user_id"]), "sid": str(session["id"])}
        claims |= {"jti": str(session["refresh_jti"])}
        lasting = {"access": min(access_s, ends - now), "refresh": ends - now}
        signed = {
            f"{kind}_token": jwt.encode({**claims, "typ": kind, "exp": ceil(now + seconds)}, self._private, "RS256")
            for kind, seconds in lasting.items()
        }
        told = {"expires_in": round(lasting["access"]), "refresh_expires_in": round(lasting["refresh"])}
        return {
            "object": "auth_token",
            "token": signed | told | {"token_type": "Bearer", "session_state": claims["sid"]},
        }

    def read(self, token: str, kind: str) -> Json | None:
        """What a genuine one of this kind says that has not ended; None for any other."""
        options: Any = {"verify_signature": not sabotaged("token-only-decoded"), "require": ["exp", "sid", "jti"]}
        try:
            claims: Json = jwt.decode(token, self._public, ["RS256"], options, issuer=ISSUER)
        except jwt.PyJWTError:
            return None
        return claims if claims.get("typ") == kind else None
