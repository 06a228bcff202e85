"""Settings from the environment, read once at start."""

import os
import sys
from typing import Annotated, Any, ClassVar, Literal, Self

from pydantic import Field, ValidationError, field_validator
from pydantic_settings import BaseSettings, NoDecode, SettingsConfigDict, SettingsError

# What a container has without any ConfigMap; every other name in its environment is a setting.
GIVEN = {"PATH", "HOME", "HOSTNAME", "PWD", "OLDPWD", "SHLVL", "_", "LANG", "TERM", "TMPDIR"}
GIVEN_PREFIXES = ("KUBERNETES_", "PYTHON", "OTEL_", "LC_", "PG")


class Settings(BaseSettings):
    """Base of each program's settings: a field `call_timeout_s` is read from CALL_TIMEOUT_S.

    A system names its switches in `words`, and in `also_known` the settings that only its other programs read.
    Secrets are fields of type `SecretStr`.
    """

    model_config = SettingsConfigDict(extra="ignore", frozen=True)
    words: ClassVar[frozenset[str]] = frozenset()
    also_known: ClassVar[frozenset[str]] = frozenset()

    service_name: str
    service_version: str = "1.0.0"
    pod_name: str = Field(default="local", validation_alias="HOSTNAME")  # Kubernetes names the host after the pod
    log_level: Literal["DEBUG", "INFO", "WARNING", "ERROR"] = "INFO"
    drain_s: float = 3  # long enough for every proxy and node to learn that the pod is no longer ready
    start_delay_s: float = 0
    response_delay_ms: float = 0
    extra_fields: bool = False
    sabotage: Annotated[dict[str, str], NoDecode] = {}

    @field_validator("sabotage", mode="before")
    @classmethod
    def _switches(cls, value: Any) -> Any:
        if isinstance(value, str):
            parts = [part.strip().partition("=") for part in value.split(",") if part.strip()]
            value = {word: given or "on" for word, _, given in parts}
        if unknown := sorted(set(value) - cls.words):
            raise ValueError(f"unknown word {unknown[0]!r}")
        return value

    @classmethod
    def load(cls) -> Self:
        """Read the environment; a value that cannot be read ends the program with one line that names the setting."""
        try:
            return cls.model_validate({})
        except ValidationError as error:
            first = error.errors()[0]
            sys.exit(f"setting {'.'.join(map(str, first['loc'])).upper()}: {first['msg']}")
        except SettingsError as error:
            sys.exit(f"settings: {error}")

    def unread(self) -> list[str]:
        """Names in the environment that no program of the system reads."""
        known = {name.upper() for name in type(self).model_fields} | self.also_known | GIVEN
        return sorted(name for name in os.environ if name not in known and not name.startswith(GIVEN_PREFIXES))

    def told(self) -> dict[str, Any]:
        """What the program was told; fields of type `SecretStr` show as stars."""
        return self.model_dump(mode="json")
