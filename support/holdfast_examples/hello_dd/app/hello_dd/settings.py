"""What the store's programs are told."""

from typing import ClassVar

from pydantic import Field, SecretStr
from ref_common.settings import Settings

from hello_dd.sabotages import WORDS


class Store(Settings):
    """What all four programs are told, whether they need a value or not."""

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
    documented_only: bool = False  # without the routes that only this example has


class Guarded(Store):
    """Also for those who can simulate failures: what such a request must bring along."""

    failure_mode_token: SecretStr = Field(min_length=1)
