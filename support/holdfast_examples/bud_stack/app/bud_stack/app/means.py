"""What the application works with, and who is asking it."""

from collections.abc import Awaitable, Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from typing import Any, TypeVar

import httpx
from cryptography.fernet import Fernet
from pydantic import BaseModel, Field, SecretStr
from redis.asyncio import Redis
from redis.exceptions import RedisError
from ref_common import calls, pages
from ref_common.errors import Refusal
from ref_common.sabotage import sabotaged
from starlette.requests import Request

from bud_stack import direct, messages, sidecar
from bud_stack.app.tokens import Tokens
from bud_stack.settings import Cached, Stored, Trusted
from bud_stack.store import Rows, Store
from bud_stack.web import Json, Others

CONNECTIONS = 8  # three instances, and one more in a release, leave half of the database's 80 to the others
SESSION = """SELECT account.*, ended_at IS NULL AS open FROM session JOIN account ON account.id = user_id
  WHERE session.id = %s"""


class Application(Trusted, Cached, Stored):
    """Of this program."""

    service_name: str = "budapp"
    port: int = 9082
    jwt_private_key: SecretStr
    fernet_key: SecretStr
    entrance_token: SecretStr


class Means:
    """Database, cache, keys and the other services."""

    def __init__(self, settings: Application) -> None:
        self.settings, self.store, self.others = settings, Store(settings, CONNECTIONS), Others(settings)
        self.cache: Any = Redis(**messages.place_of_cache(settings))
        self.tables: Any = Redis(**messages.place_of_cache(settings, messages.GATEWAY_TABLES))
        self.tokens = Tokens(settings.jwt_private_key.get_secret_value())
        self.safe = Fernet(settings.fernet_key.get_secret_value())
        self._sidecar = calls.client(settings.dapr_url, sidecar.ANSWER_S, verify=False)  # plain HTTP

    async def send(self, topic: str, name: str, data: Any) -> None:
        """A message under this id. Raises Refusal 503."""
        with _needing_cache():
            if self.settings.dapr_url:
                (await self._sidecar.post(**sidecar.message(topic, name, data))).raise_for_status()
            else:
                await direct.publish(self.cache, self.settings.service_name, topic, name, data)

    async def shared(self, key: str) -> Any:
        """A value that some service has stored; None when there is none. Raises Refusal 503."""
        with _needing_cache():
            if not self.settings.dapr_url:
                return await direct.kept(self.cache, key)
            answer = (await self._sidecar.get(f"{sidecar.VALUES}/{key}")).raise_for_status()
        return answer.json() if answer.content else None


@contextmanager
def _needing_cache() -> Iterator[None]:
    try:
        yield
    except (httpx.HTTPError, RedisError) as error:
        raise Refusal(503, "cache_unavailable", "No message can be sent at the moment.") from error


class Form(BaseModel):
    """What people send: the fields say of which type each is, `mistakes` what else must hold."""

    def mistakes(self) -> dict[str, str]:
        """Field -> what is wrong with it."""
        return {}


class Leaf(Form):
    """One page of a list."""

    page: int = Field(1, ge=1)
    limit: int = Field(10, ge=1, le=100)  # entries of a page, and of the longest one

    def of(self, name: str, entries: list[Any]) -> Json:
        """The answer with it."""
        first = (self.page - 1) * self.limit
        return {name: entries[first : first + self.limit], "page": self.page, "total_record": len(entries)}


F = TypeVar("F", bound=Form)


def checked(form: F) -> F:
    """Raises Refusal 422, which names every field that is wrong."""
    if not sabotaged("input-rules-off") and (found := form.mistakes()):
        raise pages.invalid(*({"field": field, "reason": reason} for field, reason in found.items()))
    return form


def broken(**rules: tuple[object, str]) -> dict[str, str]:
    """The fields whose rule does not hold, each with what it says."""
    return {field: says for field, (holds, says) in rules.items() if not holds}


@dataclass(frozen=True)
class Caller:
    """Somebody who is logged in."""

    account: Json

    @property
    def id(self) -> Any:
        """Of the account."""
        return self.account["id"]

    @property
    def is_admin(self) -> bool:
        """Whether this is an administrator."""
        return bool(self.account["user_type"] == "admin")

    @property
    def sees_all(self) -> bool:
        """Whether it does not matter whose something is."""
        return self.is_admin or bool(sabotaged("ownership-unchecked"))

    async def project(self, rows: Rows, project: Any, *, locked: bool = False) -> Json:
        """One that is this caller's business; nobody removes it meanwhile. Raises Refusal 404 or 403."""
        lock = "FOR UPDATE" if locked else "FOR KEY SHARE"
        row = await rows.the("project", f"SELECT * FROM project WHERE id = %s AND status = 'active' {lock}", project)  # noqa: S608
        member = "SELECT 1 FROM project_user WHERE project_id = %s AND user_id = %s"
        if not self.sees_all and not await rows.first(member, project, self.id):
            raise forbidden()
        return row


def forbidden() -> Refusal:
    """For what is somebody else's business."""
    return Refusal(403, "forbidden", "You are not allowed to do this.")


@dataclass(frozen=True)
class Visit:
    """One request."""

    means: Means
    request: Request

    @property
    def id(self) -> Any:
        """Of the thing that its path names."""
        return self.request.path_params["id"]

    async def read(self, shape: type[F]) -> F:
        """Its body. Raises Refusal 422."""
        return checked(await pages.read(self.request, shape))

    def query(self, shape: type[F]) -> F:
        """What follows its path. Raises Refusal 422."""
        return pages.taken(shape, dict(self.request.query_params))

    async def caller(self, *, admin: bool = False) -> Caller:
        """Whose session it has. Raises Refusal 401, and 403 when an administrator is needed and this is none."""
        claims = self.means.tokens.read(self.request.headers.get("authorization", "").removeprefix("Bearer "), "access")
        if claims is None:
            raise Refusal(401, "no_session", "Please log in first.")
        async with self.means.store.rows() as rows:
            account = await rows.first(SESSION, claims["sid"])
        if account is None or not (sabotaged("session-end-unchecked") or account["open"]):
            raise Refusal(401, "session_ended", "This session has ended. Please log in again.")
        if admin and not Caller(account).is_admin:
            raise forbidden()
        return Caller(account)


Page = Callable[[Visit], Awaitable[Any]]
PAGES: dict[str, Page] = {}


def page(asked: str) -> Callable[[Page], Page]:
    """Makes a function the page under a method and a path."""
    return lambda answer: PAGES.setdefault(asked, answer)
