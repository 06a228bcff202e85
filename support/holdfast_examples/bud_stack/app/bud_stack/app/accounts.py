"""The routes for sign-up, user profiles and password resets."""

import asyncio
import re
import secrets
import string
from typing import Literal

from pydantic import EmailStr
from ref_common.errors import ServiceError
from ref_common.sabotage import sabotaged

from bud_stack import sidecar
from bud_stack.access import HASHER, digest
from bud_stack.app import projects, rules
from bud_stack.app.clients import Form, Pagination, RequestContext, broken_rules, forbidden, handles
from bud_stack.app.sessions import count_attempt, too_many_attempts
from bud_stack.store import Transaction
from bud_stack.web import Json

MIN_PASSWORD_LENGTH, MAX_LENGTH = (
    8,
    100,
)  # characters of a password; the maximum also applies to names and email addresses
NAME = re.compile(r"[^\W\d_]+([ '-]+[^\W\d_]+)*")
CHARACTER_CLASSES = (string.digits, string.ascii_uppercase, string.ascii_lowercase, string.punctuation)
MAX_RESET_EMAILS = 5  # reset emails per address, until the password is changed
PUBLIC_FIELDS = ("id", "name", "email", "role", "status", "company", "purpose", "user_type")
INSERT_ACCOUNT = """INSERT INTO account (email, name, company, purpose, password_hash, role, user_type)
  VALUES (%s, %s, %s, %s, %s, %s, %s) RETURNING id"""
UPDATE_ACCOUNT = """UPDATE account SET name = coalesce(%s, name), company = coalesce(%s, company),
  purpose = coalesce(%s, purpose), password_hash = coalesce(%s, password_hash), role = coalesce(%s, role),
  user_type = coalesce(%s, user_type) WHERE id = %s RETURNING *"""


def _check_password(password: str | None) -> tuple[bool, str]:
    """Return whether the password is valid or absent, and the rule's text for the error response."""
    rule = "8 to 100 characters with a digit, a capital, a small letter and a punctuation sign, and no blank"
    if password is None:
        return True, rule
    has_every_class = all(set(characters) & set(password) for characters in CHARACTER_CLASSES)
    return MIN_PASSWORD_LENGTH <= len(password) <= MAX_LENGTH and " " not in password and has_every_class, rule


class Profile(Form):
    """The body of a request that changes a user's profile."""

    name: str | None = None
    password: str | None = None
    company: str | None = None
    purpose: str | None = None
    role: str | None = None
    user_type: Literal["client", "admin"] | None = None
    permissions: list[Json] | None = None

    def validation_errors(self) -> dict[str, str]:
        """Return the validation errors of the name and the password, by field."""
        is_valid_name = self.name is None or (len(self.name) <= MAX_LENGTH and NAME.fullmatch(self.name))
        return broken_rules(
            name=(is_valid_name, "up to 100 letters, blanks, hyphens, apostrophes"),
            password=_check_password(self.password),
        )

    def granted_role(self) -> tuple[str | None, str | None]:
        """Return the role and user type to store.

        Both are None, because users may not choose them, unless sabotaged.
        """
        return (self.role, self.user_type) if sabotaged("role-from-request") else (None, None)


class SignUp(Profile):
    """The body of a sign-up request."""

    email: EmailStr
    name: str
    password: str

    def validation_errors(self) -> dict[str, str]:
        """Return the validation errors of the sign-up, by field."""
        return super().validation_errors() | broken_rules(
            email=(len(self.email) <= MAX_LENGTH, "up to 100 characters"),
            role=(self.role != "super_admin", "nobody signs up as this"),
        )


class ResetCodeRequest(Form):
    """The body of a request for a password reset code."""

    email: EmailStr


class PasswordReset(Form):
    """The body of a password reset: the emailed code, and the new password."""

    token: str
    new_password: str
    confirm_password: str

    def validation_errors(self) -> dict[str, str]:
        """Return the validation errors of the new password and its confirmation, by field."""
        is_confirmed = self.new_password == self.confirm_password
        return broken_rules(
            new_password=_check_password(self.new_password), confirm_password=(is_confirmed, "the same once more")
        )


def _public_fields(account: Json) -> Json:
    """Return the fields of an account that the API may show."""
    return {name: account[name] for name in PUBLIC_FIELDS}


async def _end_sessions(rows: Transaction, account_id: object) -> None:
    await rows.all("UPDATE session SET ended_at = now() WHERE user_id = %s AND ended_at IS NULL", account_id)


@handles("POST /auth/register")
async def sign_up(context: RequestContext) -> Json:
    """Create a customer's account, with a first project."""
    form = await context.read(SignUp)
    await count_attempt(context, context.clients.settings.register_limit)
    password_hash = await asyncio.to_thread(HASHER.hash, form.password)
    role, user_type = form.granted_role()

    async def store() -> None:
        async with context.clients.store.rows() as rows:
            await rules.reserve_name(rows, "account", form.email)
            values = (
                form.email,
                form.name,
                form.company,
                form.purpose,
                password_hash,
                role or "developer",
                user_type or "client",
            )
            account = await rows.first_or_404("account", INSERT_ACCOUNT, *values)
            await projects.insert_project(rows, account["id"], projects.Project(name="My First Project"))

    await rules.store_before_confirming(store)
    return {"object": "user", "message": "You have signed up."}


@handles("GET /users/me")
async def profile(context: RequestContext) -> Json:
    """Return the caller's user profile."""
    return {"object": "user.me", "user": _public_fields((await context.caller()).account)}


@handles("GET /users/me/permissions")
async def permissions(context: RequestContext) -> Json:
    """Return the caller's global permissions, and those for each project."""
    caller = await context.caller()
    async with context.clients.store.rows() as rows:
        memberships = await rows.all(projects.SELECT_VISIBLE, False, caller.id)
    global_scopes = [
        {"name": f"{resource}:manage", "has_permission": caller.is_admin} for resource in ("user", "cluster", "model")
    ]
    scopes = [
        {"id": project["id"], "name": project["name"], "permissions": ["endpoint:manage"]} for project in memberships
    ]
    return {"object": "user.permissions", "result": {"global_scopes": global_scopes, "project_scopes": scopes}}


@handles("PATCH /users/{id:uuid}")
async def update_profile(context: RequestContext) -> Json:
    """Update the caller's own profile. Reject any attempt to change the role or the permissions."""
    caller, form = await context.caller(), await context.read(Profile)
    requests_privileges = form.role or form.user_type or form.permissions
    if context.id != caller.id or (form.granted_role() == (None, None) and requests_privileges):
        raise forbidden()
    password_hash = await asyncio.to_thread(HASHER.hash, form.password) if form.password else None
    async with context.clients.store.rows() as rows:
        account = await rows.first_or_404(
            "account",
            UPDATE_ACCOUNT,
            form.name,
            form.company,
            form.purpose,
            password_hash,
            *form.granted_role(),
            caller.id,
        )
    return {"object": "user", "user": _public_fields(account)}


@handles("GET /users/")
async def list_users(context: RequestContext) -> Json:
    """List all active accounts. For administrators only."""
    await context.caller(admin=True)
    async with context.clients.store.rows() as rows:
        accounts = await rows.all("SELECT * FROM account WHERE status = 'active' ORDER BY created_at")
    return context.query(Pagination).paginate("users", [_public_fields(account) for account in accounts])


@handles("DELETE /users/{id:uuid}")
async def delete(context: RequestContext) -> Json:
    """Delete an account, and end its sessions. For administrators only."""
    await context.caller(admin=True)
    async with context.clients.store.rows() as rows:
        await rows.first_or_404(
            "account", "UPDATE account SET status = 'deleted' WHERE id = %s RETURNING id", context.id
        )
        await _end_sessions(rows, context.id)
    return {"object": "user", "message": "The account is deleted."}


@handles("POST /users/reset-password")
async def mail_code(context: RequestContext) -> Json:
    """Email a password reset code, and invalidate earlier ones.

    The response does not reveal whether the account exists.
    """
    email = (await context.read(ResetCodeRequest)).email.lower()
    code = secrets.token_urlsafe(32)
    insert_code = """INSERT INTO reset_token VALUES (%s, %s, (SELECT id FROM account WHERE lower(email) = %s
      AND status = 'active' LIMIT 1), now() + make_interval(secs => %s)) RETURNING *"""
    async with context.clients.store.rows() as rows:
        earlier_codes = await rows.all(
            "UPDATE reset_token SET expires_at = now() WHERE email = %s RETURNING counts", email
        )
        if sum(earlier["counts"] for earlier in earlier_codes) >= MAX_RESET_EMAILS:
            raise too_many_attempts()
        row = await rows.first_or_404(
            "code", insert_code, digest(code), email, email, context.clients.settings.reset_code_s
        )
        mail = {"to": email, "template": "reset-password", "token": code, "expires_at": row["expires_at"]}
        if row["user_id"]:
            await context.clients.send(sidecar.MAILS, row["token_hash"], mail)
        else:
            # Use Redis here too. Otherwise only known addresses would get an error while it is down.
            await context.clients.read_state("nothing")
    return {"acknowledged": True, "status": "processed"}


@handles("POST /users/reset-password-with-token")
async def replace_password(context: RequestContext) -> Json:
    """Set a new password with a reset code, and end all the account's sessions."""
    form = await context.read(PasswordReset)
    password_hash = await asyncio.to_thread(HASHER.hash, form.new_password)
    use_code = """UPDATE reset_token SET used_at = now() WHERE token_hash = %s AND expires_at > now()
      AND (used_at IS NULL OR NOT %s) AND user_id IS NOT NULL RETURNING user_id"""
    async with context.clients.store.rows() as rows:
        if (row := await rows.first(use_code, digest(form.token), rules.codes_work_once())) is None:
            raise ServiceError(400, "reset_refused", "This code is not valid any more.")
        await rows.all("UPDATE account SET password_hash = %s WHERE id = %s", password_hash, row["user_id"])
        await rows.all("UPDATE reset_token SET counts = false WHERE user_id = %s", row["user_id"])
        await _end_sessions(rows, row["user_id"])
    return {"object": "user", "message": "The password is changed."}
