"""What the marketplace's programs are told."""

import re
from typing import Annotated, Any, ClassVar, Literal

from psycopg.conninfo import conninfo_to_dict
from pydantic import BeforeValidator, Field, SecretStr
from ref_common.settings import Settings

from svetu.sabotages import WORDS

# What customers are told when a database is away: nothing has happened, or nobody knows.
AWAY = {
    "temporarily_unavailable": "This cannot be done at the moment. Please try again.",
    "outcome_unknown": "Nobody knows yet whether this was done. Please try again with the same key.",
}
UNITS = {"ms": 0.001, "s": 1.0}


def seconds(text: str) -> float:
    """A duration as settings have it: 500ms or 5s. Raises ValueError."""
    if not (found := re.fullmatch(r"([0-9]+)(ms|s)", text)):
        raise ValueError("a duration is written 500ms or 5s")
    return int(found[1]) * UNITS[found[2]]


Duration = Annotated[float, BeforeValidator(seconds)]


class Market(Settings):
    """What all programs are told, whether they need a value or not: the ConfigMap svetu-common."""

    words: ClassVar[frozenset[str]] = WORDS
    also_known: ClassVar[frozenset[str]] = frozenset({"COVERAGE_FILE", "COVERAGE_RUN"})  # of the program `coverage`

    port: int
    monolith_database: str  # both as postgresql://user@host:port/name
    listings_database: str


class Owner(Market):
    """Also for a program with a database of its own."""

    database_password: SecretStr
    jwt_public_key: SecretStr  # no secret, but nothing for a log either


class Rollout(Market):
    """Also for those who must know who is moved, and what is copied: the ConfigMap svetu-rollout.

    A typing mistake must not move customers, so these are texts, and the router reads them.
    """

    use_marketplace_microservice: str = ""
    marketplace_rollout_percent: str = ""
    marketplace_canary_user_ids: str = ""
    listings_grpc_url: str
    listings_sync_directions: Literal["both", "to-listings", "to-monolith"] = "both"

    @property
    def switched_on(self) -> bool:
        """Only the exact word is on."""
        return self.use_marketplace_microservice == "true"


class Monolith(Rollout, Owner):
    """Of the monolith alone: the ConfigMap svetu-monolith."""

    service_name: str = "monolith"
    port: int = 3000
    marketplace_microservice_timeout: Duration
    marketplace_retry_max_attempts: int = Field(ge=1, le=5)  # gRPC itself makes no more than 5
    marketplace_retry_methods: Literal["reads", "all"]
    marketplace_cb_failure_threshold: int = Field(ge=1)
    marketplace_cb_success_threshold: int = Field(ge=1)
    marketplace_cb_timeout: Duration
    marketplace_fallback_to_monolith: bool
    marketplace_admin_override: bool
    marketplace_grpc_reconnect_backoff: Duration
    coverage: bool


def place(url: str, password: SecretStr, user: str = "") -> dict[str, Any]:
    """Where a database is, as libpq wants it; the URL names the user unless another one is given."""
    return conninfo_to_dict(url, password=password.get_secret_value(), user=user or None)
