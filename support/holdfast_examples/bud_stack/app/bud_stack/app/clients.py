"""What all of budapp's route handlers share: clients, request validation and authentication."""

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
from ref_common.errors import ServiceError
from ref_common.sabotage import sabotaged
from starlette.requests import Request

from bud_stack import direct, messages, sidecar
from bud_stack.app.tokens import Tokens
from bud_stack.settings import DatabaseSettings, RedisSettings, ServiceCallSettings
from bud_stack.store import Store, Transaction
from bud_stack.web import Json, ServiceClient

CONNECTIONS = 8  # three pods, plus one during a rollout, leave half of the database's 80 to the other services
SESSION = """SELECT account.*, ended_at IS NULL AS open FROM session JOIN account ON account.id = user_id
  WHERE session.id = %s"""


class AppSettings(ServiceCallSettings, RedisSettings, DatabaseSettings):
    """The settings of budapp."""

    service_name: str = "budapp"
    port: int = 9082
    jwt_private_key: SecretStr
    fernet_key: SecretStr
    entrance_token: SecretStr


class Clients:
    """The clients for PostgreSQL, Redis and the other services, and the keys for signing and encryption."""

    def __init__(self, settings: AppSettings) -> None:
        self.settings = settings
        self.store = Store(settings, CONNECTIONS)
        self.services = ServiceClient(settings)
        self.cache: Any = Redis(**messages.redis_options(settings))
        self.tables: Any = Redis(**messages.redis_options(settings, messages.GATEWAY_TABLES))
        self.tokens = Tokens(settings.jwt_private_key.get_secret_value())
        self.cipher = Fernet(settings.fernet_key.get_secret_value())
        self._sidecar = calls.client(settings.dapr_url, sidecar.TIMEOUT_S, verify=False)  # plain HTTP

    async def send(self, topic: str, message_id: str, data: Any) -> None:
        """Publish a message through Dapr or directly to Redis. Raise ServiceError 503 if that fails."""
        with _cache_errors_as_503():
            if self.settings.dapr_url:
                (await self._sidecar.post(**sidecar.publish_request(topic, message_id, data))).raise_for_status()
            else:
                await direct.publish(self.cache, self.settings.service_name, topic, message_id, data)

    async def read_state(self, key: str) -> Any:
        """Return a value from the services' shared state store, or None.

        Raise ServiceError 503 if the store is down.
        """
        with _cache_errors_as_503():
            if not self.settings.dapr_url:
                return await direct.read_state(self.cache, key)
            response = (await self._sidecar.get(f"{sidecar.STATE_PATH}/{key}")).raise_for_status()
        return response.json() if response.content else None


@contextmanager
def _cache_errors_as_503() -> Iterator[None]:
    """Turn errors from Redis or the Dapr sidecar into ServiceError 503."""
    try:
        yield
    except (httpx.HTTPError, RedisError) as error:
        raise ServiceError(503, "cache_unavailable", "No message can be sent at the moment.") from error


class Form(BaseModel):
    """The base class of request bodies and queries.

    The fields check types, and `validation_errors` checks all other rules.
    """

    def validation_errors(self) -> dict[str, str]:
        """Return the validation errors, as field -> the rule that it breaks."""
        return {}


class Pagination(Form):
    """The query parameters that select one page of a list."""

    page: int = Field(1, ge=1)
    limit: int = Field(10, ge=1, le=100)  # entries per page

    def paginate(self, name: str, entries: list[Any]) -> Json:
        """Return the response body that has the requested page of the entries under the key `name`."""
        first = (self.page - 1) * self.limit
        return {name: entries[first : first + self.limit], "page": self.page, "total_record": len(entries)}


F = TypeVar("F", bound=Form)


def validated(form: F) -> F:
    """Return the form if it is valid. Otherwise raise ServiceError 422, which names every invalid field."""
    if not sabotaged("input-rules-off") and (errors := form.validation_errors()):
        raise pages.invalid_request_error(*({"field": field, "reason": reason} for field, reason in errors.items()))
    return form


def broken_rules(**rules: tuple[object, str]) -> dict[str, str]:
    """Return field -> message for the rules that are broken. Each keyword is `field=(is_valid, message)`."""
    return {field: message for field, (is_valid, message) in rules.items() if not is_valid}


@dataclass(frozen=True)
class Caller:
    """The authenticated user who has sent a request."""

    account: Json

    @property
    def id(self) -> Any:
        """The id of the caller's account."""
        return self.account["id"]

    @property
    def is_admin(self) -> bool:
        """Whether this is an administrator."""
        return bool(self.account["user_type"] == "admin")

    @property
    def sees_all(self) -> bool:
        """Whether the caller may access the resources of all users."""
        return self.is_admin or bool(sabotaged("ownership-unchecked"))

    async def project(self, rows: Transaction, project_id: Any, *, locked: bool = False) -> Json:
        """Return a project that the caller may access, or raise ServiceError 404 or 403.

        It cannot be deleted until the transaction ends. With `locked`, its row is locked for an update.
        """
        lock = "FOR UPDATE" if locked else "FOR KEY SHARE"
        query = f"SELECT * FROM project WHERE id = %s AND status = 'active' {lock}"  # noqa: S608
        row = await rows.first_or_404("project", query, project_id)
        membership_query = "SELECT 1 FROM project_user WHERE project_id = %s AND user_id = %s"
        if not self.sees_all and not await rows.first(membership_query, project_id, self.id):
            raise forbidden()
        return row


def forbidden() -> ServiceError:
    """Return the 403 error for a caller who lacks permission."""
    return ServiceError(403, "forbidden", "You are not allowed to do this.")


@dataclass(frozen=True)
class RequestContext:
    """One HTTP request, with the clients that its handler needs."""

    clients: Clients
    request: Request

    @property
    def id(self) -> Any:
        """The `id` parameter of the request's path."""
        return self.request.path_params["id"]

    async def read(self, form_class: type[F]) -> F:
        """Parse and validate the request's body. Raise ServiceError 422 if it is invalid."""
        return validated(await pages.parse_json_body(self.request, form_class))

    def query(self, form_class: type[F]) -> F:
        """Parse the request's query parameters. Raise ServiceError 422 if they are invalid."""
        return pages.validate_input(form_class, dict(self.request.query_params))

    async def caller(self, *, admin: bool = False) -> Caller:
        """Authenticate the request.

        Raise ServiceError 401 without a valid session, or 403 if `admin` is required and not met.
        """
        claims = self.clients.tokens.verify(
            self.request.headers.get("authorization", "").removeprefix("Bearer "), "access"
        )
        if claims is None:
            raise ServiceError(401, "no_session", "Please log in first.")
        async with self.clients.store.rows() as rows:
            account = await rows.first(SESSION, claims["sid"])
        if account is None or not (sabotaged("session-end-unchecked") or account["open"]):
            raise ServiceError(401, "session_ended", "This session has ended. Please log in again.")
        if admin and not Caller(account).is_admin:
            raise forbidden()
        return Caller(account)


Handler = Callable[[RequestContext], Awaitable[Any]]
HANDLERS: dict[str, Handler] = {}


def handles(route: str) -> Callable[[Handler], Handler]:
    """Return a decorator that registers the handler for a route, such as "GET /users/me"."""
    return lambda handler: HANDLERS.setdefault(route, handler)
