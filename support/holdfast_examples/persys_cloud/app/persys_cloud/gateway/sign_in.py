"""The GitHub OAuth sign-in. Users get a token from the platform, and their GitHub token stays in the database."""

import hashlib
import logging
import secrets
import time
from datetime import UTC, datetime
from http import HTTPStatus
from typing import Any
from urllib.parse import urlencode

import jwt
from ref_common import log
from ref_common.errors import ServiceError
from ref_common.sabotage import sabotaged
from starlette.requests import Request
from starlette.responses import JSONResponse, Response

from persys_cloud.client import CallFailed, Client
from persys_cloud.settings import Gateway
from persys_cloud.signatures import REFUSED
from persys_cloud.store import Store

ISSUER = "persys-gateway"
_STATES, _TOKENS = "/gateway/oauth-states/", "/gateway/github-tokens/"
_GITHUB_TIMEOUT_S = 2.0  # a sign-in makes two calls, and must finish in five seconds
_ERRORS = {
    "bad_state": (401, "This sign-in was not begun here, or is over."),
    "bad_code": (400, "The code of this sign-in is not valid."),
    "bad_token": (401, "Please sign in first."),
}


def _record_auth_failure(code: str) -> ServiceError:
    """Count and log a failed authentication, and return the HTTP error to raise."""
    REFUSED.labels(code).inc()
    log.event("signin_refused", "somebody was not believed", logging.WARNING, code=code)
    status, message = _ERRORS[code]
    return ServiceError(status, code, message)


def _state_key(state: str) -> str:
    """Return the database key of an OAuth state. It is hashed, so that database access cannot hijack a sign-in."""
    return _STATES + hashlib.sha256(state.encode()).hexdigest()


class SignIn:
    """The handlers that begin and finish a GitHub sign-in, and list the user's repositories."""

    def __init__(self, settings: Gateway, store: Store) -> None:
        self._settings, self._store, self._key = settings, store, settings.jwt_key.get_secret_value()
        self._github = Client(_GITHUB_TIMEOUT_S)
        self._verify_callers = not sabotaged("trust-anyone")

    async def begin(self, _request: Request) -> Response:
        """Return the link to GitHub's authorisation page, with a single-use OAuth state."""
        settings, state = self._settings, secrets.token_urlsafe(32)  # bytes: 256 bits
        if not sabotaged("state-not-stored"):
            await self._store.write(
                {_state_key(state): "{}"}, lease=await self._store.lease(settings.oauth_state_ttl_s)
            )
        callback_url = f"{settings.public_url}/auth/"
        query = {
            "client_id": settings.github_client_id,
            "scope": "repo user",
            "redirect_uri": callback_url,
            "state": state,
        }
        return JSONResponse({"URL": f"{settings.github_url}/login/oauth/authorize?{urlencode(query)}"})

    async def finish(self, request: Request) -> Response:
        """Handle the OAuth callback: consume the state, exchange the code at GitHub, and issue a platform token."""
        settings, key = self._settings, _state_key(request.query_params.get("state", ""))
        stored_state = await self._store.get(key)
        consumed = stored_state and await self._store.write({}, [key], if_revisions={key: stored_state.revision})
        if not consumed and self._verify_callers:
            raise _record_auth_failure("bad_state")
        credentials = {
            "client_id": settings.github_client_id,
            "client_secret": settings.github_client_secret.get_secret_value(),
        }
        code = {"code": request.query_params.get("code", "")}
        form, form_header = urlencode(credentials | code), {"content-type": "application/x-www-form-urlencoded"}
        grant = await self._call_github("POST", "/login/oauth/access_token", form_header, form.encode())
        token = grant.get("access_token")
        if not token:
            raise _record_auth_failure("bad_code")
        github_user = await self._call_github("GET", "/user", {"authorization": f"Bearer {token}"})
        user = {name: github_user[name] for name in ("id", "login", "name")}
        expires_at = int(time.time()) + settings.token_ttl_s
        await self._store.write({_TOKENS + user["login"]: token}, lease=await self._store.lease(settings.token_ttl_s))
        platform_token = jwt.encode(
            {"iss": ISSUER, "sub": user["login"], "name": user["name"], "exp": expires_at}, self._key, "HS256"
        )
        log.event("signin_done", "somebody has signed in")
        return JSONResponse(
            {"user": user, "token": platform_token, "expiresAt": datetime.fromtimestamp(expires_at, UTC).isoformat()}
        )

    async def repositories(self, request: Request) -> Response:
        """List the GitHub repositories of the user that the bearer token identifies."""
        bearer_token = request.headers.get("authorization", "").removeprefix("Bearer ")
        try:
            options: Any = {"verify_signature": self._verify_callers, "require": ["exp", "sub"]}
            login = jwt.decode(bearer_token, self._key, ["HS256"], options, issuer=ISSUER)["sub"]
        except jwt.InvalidTokenError:
            raise _record_auth_failure("bad_token") from None
        token = await self._store.get(_TOKENS + login) if login else None
        if not token:
            raise _record_auth_failure("bad_token")
        repos = await self._call_github("GET", "/user/repos", {"authorization": f"Bearer {token.value}"})
        summaries = [
            {"name": repo["name"], "full_name": repo["full_name"], "private": repo["private"]} for repo in repos
        ]
        return JSONResponse({"repos": summaries})

    async def _call_github(self, method: str, path: str, headers: dict[str, str], body: bytes = b"") -> Any:
        """Call GitHub and return its JSON response. Raise `ServiceError` if the call fails or the token is rejected."""
        try:
            url = self._settings.github_url.rstrip("/") + path
            response = await self._github.request(method, url, body, headers | {"accept": "application/json"})
            if response.status == HTTPStatus.UNAUTHORIZED:  # the user has revoked the access
                raise _record_auth_failure("bad_token")
            return response.successful_json()
        except (CallFailed, ValueError):
            raise ServiceError(
                502, "github_unreachable", "The sign-in service does not answer. Please try again."
            ) from None
