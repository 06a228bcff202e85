"""The settings of the marketplace's programs, which come from environment variables."""

import re
from typing import Annotated, Any, ClassVar, Literal

from psycopg.conninfo import conninfo_to_dict
from pydantic import BeforeValidator, Field, SecretStr
from ref_common.settings import Settings

from svetu.sabotages import WORDS

# The error messages for customers while a database is down, by error code.
OUTAGE_MESSAGES = {
    "temporarily_unavailable": "This cannot be done at the moment. Please try again.",
    "outcome_unknown": "Nobody knows yet whether this was done. Please try again with the same key.",
}
# With `documented_only`, holdfast does not tell the copier about the feature flag. This application_name does.
ROLLOUT_OFF = "monolith, rollout off"
UNITS = {"ms": 0.001, "s": 1.0}


def parse_duration(text: str) -> float:
    """Parse a duration such as "500ms" or "5s" into seconds. Raises ValueError for any other format."""
    if not (match := re.fullmatch(r"([0-9]+)(ms|s)", text)):
        raise ValueError("a duration is written 500ms or 5s")
    return int(match[1]) * UNITS[match[2]]


Duration = Annotated[float, BeforeValidator(parse_duration)]


class CommonSettings(Settings):
    """The settings that every program receives, whether it needs them or not, from the ConfigMap svetu-common."""

    words: ClassVar[frozenset[str]] = WORDS
    also_known: ClassVar[frozenset[str]] = frozenset({"COVERAGE_FILE", "COVERAGE_RUN"})  # read by coverage.py

    port: int
    monolith_database: str  # both as postgresql://user@host:port/name
    listings_database: str
    documented_only: bool = False  # leave out what only this example has, and behave like the real marketplace


class DatabaseOwnerSettings(CommonSettings):
    """Additional settings for the two programs that own a database: the monolith and the listings service."""

    database_password: SecretStr
    jwt_public_key: SecretStr  # not a secret, but it should stay out of the log


class RolloutSettings(CommonSettings):
    """The settings for routing and replication, from the ConfigMap svetu-rollout.

    The routing values are strings that the router parses, so that a typo routes nobody to the listings service.
    """

    use_marketplace_microservice: str = ""
    marketplace_rollout_percent: str = ""
    marketplace_canary_user_ids: str = ""
    listings_grpc_url: str
    listings_sync_directions: Literal["both", "to-listings", "to-monolith"] = "both"

    @property
    def switched_on(self) -> bool:
        """Whether the rollout's feature flag is on. Only the exact value "true" enables it."""
        return self.use_marketplace_microservice == "true"


class MonolithSettings(RolloutSettings, DatabaseOwnerSettings):
    """The monolith's settings, from the ConfigMap svetu-monolith."""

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


def connection_params(url: str, password: SecretStr, user: str = "") -> dict[str, Any]:
    """Return the libpq connection parameters for a database URL. `user`, if given, overrides the URL's user."""
    return conninfo_to_dict(url, password=password.get_secret_value(), user=user or None)
