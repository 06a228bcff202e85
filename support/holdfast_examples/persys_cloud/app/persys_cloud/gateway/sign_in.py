"""Signing in with GitHub. People get a token of the platform; that of GitHub stays in the database."""

import hashlib
import logging
import secrets
import time
from datetime import UTC, datetime
from typing import Any
from urllib.parse import urlencode

import httpx
import jwt
from ref_common import calls, log
from ref_common.errors import Refusal
from ref_common.sabotage import sabotaged
from starlette.requests import Request
from starlette.responses import JSONResponse, Response

from persys_cloud.settings import Gateway
from persys_cloud.signatures import REFUSED
from persys_cloud.store import Store
from persys_cloud.web import KeptConnections

ISSUER = "persys-gateway"
_STATES, _TOKENS = "/gateway/oauth-states/", "/gateway/github-tokens/"
_GITHUB_S = 2.0  # for one call; a sign-in makes two, and has five seconds
_WHY = {
    "bad_state": (401, "This sign-in was not begun here, or is over."),
    "bad_code": (400, "The code of this sign-in is not valid."),
    "bad_token": (401, "Please sign in first."),
}


def _refusal(code: str) -> Refusal:
    REFUSED.labels(code).inc()
    log.event("signin_refused", "somebody was not believed", logging.WARNING, code=code)
    return Refusal(_WHY[code][0], code, _WHY[code][1])


def _key_of(state: str) -> str:
    """Who reads the database cannot finish the sign-in of somebody else."""
    return _STATES + hashlib.sha256(state.encode()).hexdigest()


class SignIn:
    """Its three pages."""

    def __init__(self, settings: Gateway, store: Store) -> None:
        self._settings, self._store, self._key = settings, store, settings.jwt_key.get_secret_value()
        self._github = calls.client(
            settings.github_url, _GITHUB_S, transport=KeptConnections(), headers={"accept": "application/json"}
        )
        self._checks = not sabotaged("trust-anyone")

    async def begin(self, _request: Request) -> Response:
        """The link to GitHub, with a state that is good once."""
        settings, state = self._settings, secrets.token_urlsafe(32)  # bytes: 256 bits
        if not sabotaged("state-not-stored"):
            await self._store.write({_key_of(state): "{}"}, lease=await self._store.lease(settings.oauth_state_ttl_s))
        back = f"{settings.public_url}/auth/"
        query = {"client_id": settings.github_client_id, "scope": "repo user", "redirect_uri": back, "state": state}
        return JSONResponse({"URL": f"{settings.github_url}/login/oauth/authorize?{urlencode(query)}"})

    async def finish(self, request: Request) -> Response:
        """Somebody comes back from GitHub."""
        settings, key = self._settings, _key_of(request.query_params.get("state", ""))
        begun = await self._store.get(key)
        if not (begun and await self._store.write({}, [key], at={key: begun.revision})) and self._checks:
            raise _refusal("bad_state")
        ours = {
            "client_id": settings.github_client_id,
            "client_secret": settings.github_client_secret.get_secret_value(),
        }
        code = {"code": request.query_params.get("code", "")}
        token = (await self._ask("POST", "/login/oauth/access_token", data=ours | code)).get("access_token")
        if not token:
            raise _refusal("bad_code")
        told = await self._ask("GET", "/user", headers={"authorization": f"Bearer {token}"})
        user, end = {name: told[name] for name in ("id", "login", "name")}, int(time.time()) + settings.token_ttl_s
        await self._store.write({_TOKENS + user["login"]: token}, lease=await self._store.lease(settings.token_ttl_s))
        own = jwt.encode({"iss": ISSUER, "sub": user["login"], "name": user["name"], "exp": end}, self._key, "HS256")
        log.event("signin_done", "somebody has signed in")
        return JSONResponse({"user": user, "token": own, "expiresAt": datetime.fromtimestamp(end, UTC).isoformat()})

    async def repositories(self, request: Request) -> Response:
        """Those of the person whose token it is."""
        given = request.headers.get("authorization", "").removeprefix("Bearer ")
        try:
            options: Any = {"verify_signature": self._checks, "require": ["exp", "sub"]}
            login = jwt.decode(given, self._key, ["HS256"], options, issuer=ISSUER)["sub"]
        except jwt.InvalidTokenError:
            raise _refusal("bad_token") from None
        if not (login and (token := await self._store.get(_TOKENS + login))):
            raise _refusal("bad_token")
        found = await self._ask("GET", "/user/repos", headers={"authorization": f"Bearer {token.value}"})
        return JSONResponse(
            {"repos": [{name: one[name] for name in ("name", "full_name", "private")} for one in found]}
        )

    async def _ask(self, method: str, path: str, **sent: Any) -> Any:
        try:
            answer = await self._github.request(method, path, **sent)
            if answer.status_code == httpx.codes.UNAUTHORIZED:  # the person has withdrawn the permission
                raise _refusal("bad_token")
            return answer.raise_for_status().json()
        except (httpx.HTTPError, ValueError):
            raise Refusal(502, "github_unreachable", "The sign-in service does not answer. Please try again.") from None
