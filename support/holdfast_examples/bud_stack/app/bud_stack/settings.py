"""The settings that the platform's programs read from their environment."""

from typing import Annotated, Any, ClassVar, Literal, NamedTuple

from pydantic import BeforeValidator, SecretStr
from pydantic_settings import NoDecode
from ref_common.settings import Settings

from bud_stack.sabotages import WORDS

# In milliseconds, so that a blocked statement fails before the caller's timeout of 5 s.
POSTGRES_TIMEOUTS = "-c lock_timeout=2000 -c statement_timeout=3000"


class Rate(NamedTuple):
    """A rate limit: a number of attempts in a window that starts with the first attempt."""

    attempts: int
    seconds: int


Limit = Annotated[Rate, NoDecode, BeforeValidator(lambda text: text.split("/"))]


class ServerSettings(Settings):
    """The settings of every program, including a deployed model."""

    words: ClassVar[frozenset[str]] = WORDS

    listen: str = "0.0.0.0"  # noqa: S104, requests come from outside the pod
    port: int = 0


class PlatformSettings(ServerSettings):
    """The settings that all services receive, even those that do not use them.

    The ConfigMap bud-settings explains each.
    """

    also_known: ClassVar[frozenset[str]] = frozenset({"STATE_KEY_PREFIX"})  # read by the Dapr sidecars

    postgres_host: str
    postgres_port: int = 5432
    redis_host: str
    redis_port: int = 6379
    budcluster_url: str
    budsim_url: str
    budmodel_url: str
    budmetrics_url: str
    operator_email: str
    access_token_s: int
    session_s: int
    remembered_session_s: int
    login_limit: Limit
    register_limit: Limit
    refresh_limit: Limit
    lock_failures: int
    lock_s: int
    reset_code_s: int
    forwarded_allow_ips: str
    call_timeout_s: float
    reconcile_s: float
    engine_image: str
    status_sync_s: float
    connect_timeout_s: float
    transfer_timeout_s: float
    verify_timeout_s: float
    gateway_refresh_ms: int
    gateway_table_mode: Literal["memory", "direct"]
    upstream_timeout_s: float
    internal_token_required: bool
    log_bodies: bool
    documented_only: bool = False  # report errors as the published platform does, without the example's codes


class ServiceCallSettings(PlatformSettings):
    """Additional settings of a service that calls other services, or is called by them."""

    app_api_token: SecretStr
    dapr_url: str = "http://127.0.0.1:3500"  # if empty, there is no sidecar and the service uses Redis directly


class RedisSettings(PlatformSettings):
    """Additional settings of a service that uses Redis."""

    redis_password: SecretStr


class DatabaseSettings(PlatformSettings):
    """Additional settings of a service that has a database."""

    postgres_password: SecretStr

    def connection_parameters(self, owner: str) -> dict[str, Any]:
        """Return the libpq parameters for a service's database. Both the database and its user are named `owner`."""
        account = {"user": owner, "dbname": owner, "password": self.postgres_password.get_secret_value()}
        return {"host": self.postgres_host, "port": self.postgres_port, **account}
