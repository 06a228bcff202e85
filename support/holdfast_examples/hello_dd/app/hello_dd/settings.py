"""The settings of the store's services."""

from typing import ClassVar

from pydantic import Field, SecretStr
from ref_common.settings import Settings

from hello_dd.sabotages import WORDS


class StoreSettings(Settings):
    """The settings that all four services receive, although not every service uses each one."""

    words: ClassVar[frozenset[str]] = WORDS

    port: int
    postgres_host: str
    postgres_db: str
    postgres_password: SecretStr
    inventory_service_url: str
    pricing_service_url: str
    call_timeout_s: float = Field(gt=0)
    retry_attempts: int = Field(ge=1)
    breaker_failures: int = Field(ge=1)
    breaker_pause_s: float = Field(gt=0)
    breaker_successes: int = Field(ge=1)
    order_abandoned_s: float = Field(gt=0)
    report_attempts: int = Field(ge=1)
    documented_only: bool = False  # leave out the routes and the token that only this example has


class SettingsWithStaffToken(StoreSettings):
    """The settings of a service that can simulate failures, with the token that such a request needs."""

    failure_mode_token: SecretStr = Field(min_length=1)
