"""The routes for login, token refresh and logout, with rate limits and account lockout."""

import asyncio
import hmac
from typing import Literal

from argon2.exceptions import VerificationError
from redis.exceptions import RedisError
from ref_common import log
from ref_common.errors import ServiceError
from ref_common.sabotage import sabotaged

from bud_stack.access import HASHER
from bud_stack.app import rules
from bud_stack.app.clients import Form, RequestContext, handles
from bud_stack.settings import Rate
from bud_stack.web import Json

DUMMY_HASH = HASHER.hash("nobody")  # verified for an unknown email address, so that timing does not reveal it
ACCOUNT = """SELECT *, coalesce(locked_until > now(), false) AS locked FROM account
  WHERE lower(email) = lower(%s) AND status = 'active'"""
# The failure that reaches the limit locks the account, and resets the counter.
COUNT_FAILED_LOGIN = """UPDATE account SET failed_logins = mod(failed_logins + 1, %s),
  locked_until = CASE WHEN failed_logins + 1 >= %s THEN now() + make_interval(secs => %s) ELSE locked_until END
  WHERE id = %s"""
RENEW_SESSION = """UPDATE session SET refresh_jti = gen_random_uuid()
  WHERE id = %s AND (refresh_jti = %s OR NOT %s) AND ended_at IS NULL RETURNING *"""


class LogIn(Form):
    """The body of a login request."""

    email: str
    password: str
    user_type: Literal["client", "admin"] = "client"
    remember_me: bool = False


class Renewal(Form):
    """The body of a refresh or logout request."""

    refresh_token: str = ""


def too_many_attempts(seconds: int = 0) -> ServiceError:
    """Return the 429 error for too many attempts, with a Retry-After header unless `seconds` is 0."""
    headers = {"retry-after": str(seconds)} if seconds else {}
    return ServiceError(
        429, "too_many_attempts", "There were too many attempts. Please try again later.", headers, seconds=seconds
    )


def _client_address(context: RequestContext) -> str:
    """Return the client's IP address. X-Forwarded-For counts only from the ingress, or from FORWARDED_ALLOW_IPS."""
    settings = context.clients.settings
    headers = context.request.headers
    peer = context.request.client.host if context.request.client else ""
    token = settings.entrance_token.get_secret_value()
    is_ingress = hmac.compare_digest(headers.get("x-entrance-token", "").encode(), token.encode())
    trusted_proxies = settings.forwarded_allow_ips.split(",")
    if is_ingress or "*" in trusted_proxies or peer in trusted_proxies:
        return headers.get("x-forwarded-for", peer).rpartition(",")[2].strip()
    return peer


async def count_attempt(context: RequestContext, rate: Rate) -> None:
    """Count a request, and raise ServiceError 429 if its client has exceeded the route's rate limit.

    While Redis is down, no limit applies.
    """
    key = f"attempts:{context.request.url.path}:{_client_address(context)}"
    try:
        pipeline = context.clients.cache.pipeline().incr(key).expire(key, rate.seconds, nx=True).pttl(key)
        attempts, _, remaining_ms = await pipeline.execute()
    except RedisError:
        log.event("cache_away", "attempts are not counted")
        return
    if attempts > rate.attempts:
        raise too_many_attempts(remaining_ms // 1000 + 1)  # rounded up to whole seconds


def _password_matches(password_hash: str, password: str) -> bool:
    try:
        return HASHER.verify(password_hash, password)
    except VerificationError:
        return False


@handles("POST /auth/login")
async def log_in(context: RequestContext) -> Json:
    """Log a user in. Every failure gets the same error, and attempts during a lockout do not extend it."""
    form, settings, store = await context.read(LogIn), context.clients.settings, context.clients.store
    await count_attempt(context, settings.login_limit)
    async with store.rows() as rows:
        account = await rows.first(ACCOUNT, form.email)
    if account is None and sabotaged("login-names-the-account"):
        raise ServiceError(400, "login_refused", "User not found.")
    is_correct = await asyncio.to_thread(
        _password_matches, account["password_hash"] if account else DUMMY_HASH, form.password
    )
    async with store.rows() as rows:
        if account and not account["locked"] and not is_correct:
            await rows.all(
                COUNT_FAILED_LOGIN, settings.lock_failures, settings.lock_failures, settings.lock_s, account["id"]
            )
        elif account and not account["locked"] and form.user_type in ("client", account["user_type"]):
            await rows.all("UPDATE account SET failed_logins = 0 WHERE id = %s AND failed_logins > 0", account["id"])
            lifetime_s = settings.remembered_session_s if form.remember_me else settings.session_s
            insert = (
                "INSERT INTO session (user_id, expires_at) VALUES (%s, now() + make_interval(secs => %s)) RETURNING *"
            )
            session = await rows.first_or_404("session", insert, account["id"], lifetime_s)
            log.event("login", "somebody has logged in", user_id=str(account["id"]))
            return context.clients.tokens.issue(session, settings.access_token_s)
    log.event("login_refused", "somebody was not let in")
    raise ServiceError(400, "login_refused", "The address or the password is wrong.")


@handles("POST /auth/refresh-token")
async def renew(context: RequestContext) -> Json:
    """Exchange a refresh token for new tokens. One SQL statement does it, so only one concurrent request can win."""
    form, clients = await context.read(Renewal), context.clients
    await count_attempt(context, clients.settings.refresh_limit)
    if claims := clients.tokens.verify(form.refresh_token, "refresh"):
        async with clients.store.rows() as rows:
            if session := await rows.first(RENEW_SESSION, claims["sid"], claims["jti"], rules.codes_work_once()):
                return clients.tokens.issue(session, clients.settings.access_token_s)
    raise ServiceError(401, "session_ended", "This session has ended. Please log in again.")


@handles("POST /auth/logout")
async def log_out(context: RequestContext) -> Json:
    """End a session. The refresh token alone is enough for that."""
    if claims := context.clients.tokens.verify((await context.read(Renewal)).refresh_token, "refresh"):
        end_session = "UPDATE session SET ended_at = now() WHERE id = %s AND ended_at IS NULL RETURNING id"
        async with context.clients.store.rows() as rows:
            if await rows.first(end_session, claims["sid"]):
                return {"object": "logout", "message": "You have logged out."}
    raise ServiceError(400, "logout_refused", "This session has ended already.")
