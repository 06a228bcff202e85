"""What the platform's programs are told."""

from typing import Annotated, Any, ClassVar, Literal, NamedTuple

from pydantic import BeforeValidator, SecretStr
from pydantic_settings import NoDecode
from ref_common.settings import Settings

from bud_stack.sabotages import WORDS

# Milliseconds: whoever waits for a lock, or for a statement, has an answer before a caller gives up after 5 s.
PATIENCE = "-c lock_timeout=2000 -c statement_timeout=3000"


class Rate(NamedTuple):
    """So many attempts in so many seconds, counted from the first."""

    attempts: int
    seconds: int


Limit = Annotated[Rate, NoDecode, BeforeValidator(lambda text: text.split("/"))]


class Listening(Settings):
    """Of every program, a deployed model included."""

    words: ClassVar[frozenset[str]] = WORDS

    listen: str = "0.0.0.0"  # noqa: S104, a pod is asked from outside
    port: int = 0


class Platform(Listening):
    """What all services are told, whether they need a value or not: the ConfigMap bud-settings says what each means."""

    also_known: ClassVar[frozenset[str]] = frozenset({"STATE_KEY_PREFIX"})  # to the sidecars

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


class Trusted(Platform):
    """Also for a service that calls others, or is called by them."""

    app_api_token: SecretStr
    dapr_url: str = "http://127.0.0.1:3500"  # where it has a sidecar; empty: it talks to the cache itself


class Cached(Platform):
    """Also for one that uses the cache."""

    redis_password: SecretStr


class Stored(Platform):
    """Also for one with a database of its own."""

    postgres_password: SecretStr

    def place(self, owner: str) -> dict[str, Any]:
        """Where the database of a service is, as libpq wants it; it is called like its owner."""
        account = {"user": owner, "dbname": owner, "password": self.postgres_password.get_secret_value()}
        return {"host": self.postgres_host, "port": self.postgres_port, **account}
