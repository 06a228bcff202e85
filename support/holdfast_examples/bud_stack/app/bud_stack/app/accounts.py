"""Signing up, profiles, and forgotten passwords."""

import asyncio
import re
import secrets
import string
from typing import Literal

from pydantic import EmailStr
from ref_common.errors import Refusal
from ref_common.sabotage import sabotaged

from bud_stack import sidecar
from bud_stack.access import HASHER, digest
from bud_stack.app import projects, rules
from bud_stack.app.means import Form, Leaf, Visit, broken, forbidden, page
from bud_stack.app.sessions import count_attempt, too_many
from bud_stack.store import Rows
from bud_stack.web import Json

SHORTEST, LONGEST = 8, 100  # characters of a password; no name and no address is longer
NAME = re.compile(r"[^\W\d_]+([ '-]+[^\W\d_]+)*")
SIGNS = (string.digits, string.ascii_uppercase, string.ascii_lowercase, string.punctuation)
MAILS = 5  # with a code, until the password was changed
SHOWN = ("id", "name", "email", "role", "status", "company", "purpose", "user_type")
NEW = """INSERT INTO account (email, name, company, purpose, password_hash, role, user_type)
  VALUES (%s, %s, %s, %s, %s, %s, %s) RETURNING id"""
CHANGE = """UPDATE account SET name = coalesce(%s, name), company = coalesce(%s, company),
  purpose = coalesce(%s, purpose), password_hash = coalesce(%s, password_hash), role = coalesce(%s, role),
  user_type = coalesce(%s, user_type) WHERE id = %s RETURNING *"""


def _password_rule(password: str | None) -> tuple[bool, str]:
    good = password is None or (
        SHORTEST <= len(password) <= LONGEST and " " not in password and all(set(one) & set(password) for one in SIGNS)
    )
    return good, "8 to 100 characters with a digit, a capital, a small letter and a punctuation sign, and no blank"


class Profile(Form):
    """What people say of themselves."""

    name: str | None = None
    password: str | None = None
    company: str | None = None
    purpose: str | None = None
    role: str | None = None
    user_type: Literal["client", "admin"] | None = None
    permissions: list[Json] | None = None

    def mistakes(self) -> dict[str, str]:
        """See Form."""
        named = self.name is None or (len(self.name) <= LONGEST and NAME.fullmatch(self.name))
        return broken(
            name=(named, "up to 100 letters, blanks, hyphens, apostrophes"), password=_password_rule(self.password)
        )

    def rank(self) -> tuple[str | None, str | None]:
        """Role and kind that the account gets by this form: nobody chooses them."""
        return (self.role, self.user_type) if sabotaged("role-from-request") else (None, None)


class SignUp(Profile):
    """Of a visitor."""

    email: EmailStr
    name: str
    password: str

    def mistakes(self) -> dict[str, str]:
        """See Form."""
        return super().mistakes() | broken(
            email=(len(self.email) <= LONGEST, "up to 100 characters"),
            role=(self.role != "super_admin", "nobody signs up as this"),
        )


class Forgotten(Form):
    """Whose password."""

    email: EmailStr


class Replacement(Form):
    """The mailed code, and the new password."""

    token: str
    new_password: str
    confirm_password: str

    def mistakes(self) -> dict[str, str]:
        """See Form."""
        same = self.new_password == self.confirm_password
        return broken(new_password=_password_rule(self.new_password), confirm_password=(same, "the same once more"))


def _shown(account: Json) -> Json:
    return {name: account[name] for name in SHOWN}


async def _end_sessions(rows: Rows, account: object) -> None:
    await rows.all("UPDATE session SET ended_at = now() WHERE user_id = %s AND ended_at IS NULL", account)


@page("POST /auth/register")
async def sign_up(visit: Visit) -> Json:
    """A new customer, who has a first project."""
    form = await visit.read(SignUp)
    await count_attempt(visit, visit.means.settings.register_limit)
    hashed, (role, kind) = await asyncio.to_thread(HASHER.hash, form.password), form.rank()

    async def store() -> None:
        async with visit.means.store.rows() as rows:
            await rules.claim(rows, "account", form.email)
            told = (form.email, form.name, form.company, form.purpose, hashed, role or "developer", kind or "client")
            account = await rows.the("account", NEW, *told)
            await projects.make(rows, account["id"], projects.Project(name="My First Project"))

    await rules.keep(store)
    return {"object": "user", "message": "You have signed up."}


@page("GET /users/me")
async def profile(visit: Visit) -> Json:
    """The caller's own."""
    return {"object": "user.me", "user": _shown((await visit.caller()).account)}


@page("GET /users/me/permissions")
async def permissions(visit: Visit) -> Json:
    """What the caller may do everywhere, and in each project."""
    caller = await visit.caller()
    async with visit.means.store.rows() as rows:
        own = await rows.all(projects.VISIBLE, False, caller.id)
    everywhere = [{"name": f"{one}:manage", "has_permission": caller.is_admin} for one in ("user", "cluster", "model")]
    scopes = [{"id": one["id"], "name": one["name"], "permissions": ["endpoint:manage"]} for one in own]
    return {"object": "user.permissions", "result": {"global_scopes": everywhere, "project_scopes": scopes}}


@page("PATCH /users/{id:uuid}")
async def change(visit: Visit) -> Json:
    """The caller's own profile."""
    caller, form = await visit.caller(), await visit.read(Profile)
    if visit.id != caller.id or (form.rank() == (None, None) and (form.role or form.user_type or form.permissions)):
        raise forbidden()
    hashed = await asyncio.to_thread(HASHER.hash, form.password) if form.password else None
    async with visit.means.store.rows() as rows:
        account = await rows.the(
            "account", CHANGE, form.name, form.company, form.purpose, hashed, *form.rank(), caller.id
        )
    return {"object": "user", "user": _shown(account)}


@page("GET /users/")
async def everybody(visit: Visit) -> Json:
    """For administrators."""
    await visit.caller(admin=True)
    async with visit.means.store.rows() as rows:
        accounts = await rows.all("SELECT * FROM account WHERE status = 'active' ORDER BY created_at")
    return visit.query(Leaf).of("users", [_shown(one) for one in accounts])


@page("DELETE /users/{id:uuid}")
async def delete(visit: Visit) -> Json:
    """For administrators; its sessions end."""
    await visit.caller(admin=True)
    async with visit.means.store.rows() as rows:
        await rows.the("account", "UPDATE account SET status = 'deleted' WHERE id = %s RETURNING id", visit.id)
        await _end_sessions(rows, visit.id)
    return {"object": "user", "message": "The account is deleted."}


@page("POST /users/reset-password")
async def mail_code(visit: Visit) -> Json:
    """The answer is the same whether the address has an account or not. Earlier codes are of no use any more."""
    email, code = (await visit.read(Forgotten)).email.lower(), secrets.token_urlsafe(32)  # bytes
    new = """INSERT INTO reset_token VALUES (%s, %s, (SELECT id FROM account WHERE lower(email) = %s
      AND status = 'active' LIMIT 1), now() + make_interval(secs => %s)) RETURNING *"""
    async with visit.means.store.rows() as rows:
        earlier = await rows.all("UPDATE reset_token SET expires_at = now() WHERE email = %s RETURNING counts", email)
        if sum(one["counts"] for one in earlier) >= MAILS:
            raise too_many()
        row = await rows.the("code", new, digest(code), email, email, visit.means.settings.reset_code_s)
        mail = {"to": email, "template": "reset-password", "token": code, "expires_at": row["expires_at"]}
        if row["user_id"]:
            await visit.means.send(sidecar.MAILS, row["token_hash"], mail)
        else:
            await visit.means.shared("nothing")  # needs the cache as well, or its absence would tell who has an account
    return {"acknowledged": True, "status": "processed"}


@page("POST /users/reset-password-with-token")
async def replace_password(visit: Visit) -> Json:
    """All sessions end."""
    form = await visit.read(Replacement)
    hashed = await asyncio.to_thread(HASHER.hash, form.new_password)
    using = """UPDATE reset_token SET used_at = now() WHERE token_hash = %s AND expires_at > now()
      AND (used_at IS NULL OR NOT %s) AND user_id IS NOT NULL RETURNING user_id"""
    async with visit.means.store.rows() as rows:
        if (row := await rows.first(using, digest(form.token), rules.codes_work_once())) is None:
            raise Refusal(400, "reset_refused", "This code is not valid any more.")
        await rows.all("UPDATE account SET password_hash = %s WHERE id = %s", hashed, row["user_id"])
        await rows.all("UPDATE reset_token SET counts = false WHERE user_id = %s", row["user_id"])
        await _end_sessions(rows, row["user_id"])
    return {"object": "user", "message": "The password is changed."}
