"""Logging in and out, and what slows down whoever guesses."""

import asyncio
import hmac
from typing import Literal

from argon2.exceptions import VerificationError
from redis.exceptions import RedisError
from ref_common import log
from ref_common.errors import Refusal
from ref_common.sabotage import sabotaged

from bud_stack.access import HASHER
from bud_stack.app import rules
from bud_stack.app.means import Form, Visit, page
from bud_stack.settings import Rate
from bud_stack.web import Json

NOBODY = HASHER.hash("nobody")  # compared for an unknown address, which must take as long as any other
ACCOUNT = """SELECT *, coalesce(locked_until > now(), false) AS locked FROM account
  WHERE lower(email) = lower(%s) AND status = 'active'"""
# The failure that fills the number locks the account, and the count begins anew.
FAILURE = """UPDATE account SET failed_logins = mod(failed_logins + 1, %s),
  locked_until = CASE WHEN failed_logins + 1 >= %s THEN now() + make_interval(secs => %s) ELSE locked_until END
  WHERE id = %s"""
RENEWAL = """UPDATE session SET refresh_jti = gen_random_uuid()
  WHERE id = %s AND (refresh_jti = %s OR NOT %s) AND ended_at IS NULL RETURNING *"""


class LogIn(Form):
    """Who comes."""

    email: str
    password: str
    user_type: Literal["client", "admin"] = "client"
    remember_me: bool = False


class Renewal(Form):
    """The code of a session."""

    refresh_token: str = ""


def too_many(seconds: int = 0) -> Refusal:
    """For whoever has tried too often, and may come back after so many seconds, if ever."""
    told = {"retry-after": str(seconds)} if seconds else {}
    return Refusal(
        429, "too_many_attempts", "There were too many attempts. Please try again later.", told, seconds=seconds
    )


def _sender(visit: Visit) -> str:
    """The address of whoever asks. Another one may be named by the entrance, and by whom the settings allow it."""
    settings, headers = visit.means.settings, visit.request.headers
    peer, token = visit.request.client.host if visit.request.client else "", settings.entrance_token.get_secret_value()
    entrance = hmac.compare_digest(headers.get("x-entrance-token", "").encode(), token.encode())
    believed = entrance or {"*", peer} & set(settings.forwarded_allow_ips.split(","))
    return headers.get("x-forwarded-for", peer).rpartition(",")[2].strip() if believed else peer


async def count_attempt(visit: Visit, rate: Rate) -> None:
    """Raises Refusal 429 when its sender has tried this page too often. Without the cache the limits rest."""
    name = f"attempts:{visit.request.url.path}:{_sender(visit)}"
    try:
        counting = visit.means.cache.pipeline().incr(name).expire(name, rate.seconds, nx=True).pttl(name)
        attempts, _, left_ms = await counting.execute()
    except RedisError:
        log.event("cache_away", "attempts are not counted")
        return
    if attempts > rate.attempts:
        raise too_many(left_ms // 1000 + 1)  # whole seconds, rather too many


def _is_right(hashed: str, password: str) -> bool:
    try:
        return HASHER.verify(hashed, password)
    except VerificationError:
        return False


@page("POST /auth/login")
async def log_in(visit: Visit) -> Json:
    """Whatever is wrong, the refusal is the same. Attempts during a lock do not prolong it."""
    form, settings, store = await visit.read(LogIn), visit.means.settings, visit.means.store
    await count_attempt(visit, settings.login_limit)
    async with store.rows() as rows:
        account = await rows.first(ACCOUNT, form.email)
    if account is None and sabotaged("login-names-the-account"):
        raise Refusal(400, "login_refused", "User not found.")
    right = await asyncio.to_thread(_is_right, account["password_hash"] if account else NOBODY, form.password)
    async with store.rows() as rows:
        if account and not account["locked"] and not right:
            await rows.all(FAILURE, settings.lock_failures, settings.lock_failures, settings.lock_s, account["id"])
        elif account and not account["locked"] and form.user_type in ("client", account["user_type"]):
            await rows.all("UPDATE account SET failed_logins = 0 WHERE id = %s AND failed_logins > 0", account["id"])
            lasting = settings.remembered_session_s if form.remember_me else settings.session_s
            new = "INSERT INTO session (user_id, expires_at) VALUES (%s, now() + make_interval(secs => %s)) RETURNING *"
            session = await rows.the("session", new, account["id"], lasting)
            log.event("login", "somebody has logged in", user_id=str(account["id"]))
            return visit.means.tokens.of(session, settings.access_token_s)
    log.event("login_refused", "somebody was not let in")
    raise Refusal(400, "login_refused", "The address or the password is wrong.")


@page("POST /auth/refresh-token")
async def renew(visit: Visit) -> Json:
    """The code is exchanged for a new one in one statement: of several who have it, one wins."""
    form, means = await visit.read(Renewal), visit.means
    await count_attempt(visit, means.settings.refresh_limit)
    if claims := means.tokens.read(form.refresh_token, "refresh"):
        async with means.store.rows() as rows:
            if session := await rows.first(RENEWAL, claims["sid"], claims["jti"], rules.codes_work_once()):
                return means.tokens.of(session, means.settings.access_token_s)
    raise Refusal(401, "session_ended", "This session has ended. Please log in again.")


@page("POST /auth/logout")
async def log_out(visit: Visit) -> Json:
    """The renewal code is enough."""
    if claims := visit.means.tokens.read((await visit.read(Renewal)).refresh_token, "refresh"):
        ending = "UPDATE session SET ended_at = now() WHERE id = %s AND ended_at IS NULL RETURNING id"
        async with visit.means.store.rows() as rows:
            if await rows.first(ending, claims["sid"]):
                return {"object": "logout", "message": "You have logged out."}
    raise Refusal(400, "logout_refused", "This session has ended already.")
