"""Settings from the environment, read once at start."""

import os
import sys
from typing import Annotated, Any, ClassVar, Literal, Self

from pydantic import Field, ValidationError, field_validator
from pydantic_settings import BaseSettings, NoDecode, SettingsConfigDict, SettingsError

# Variables that a container has without any ConfigMap. Every other variable counts as a setting.
BUILTIN_VARIABLES = {"PATH", "HOME", "HOSTNAME", "PWD", "OLDPWD", "SHLVL", "_", "LANG", "TERM", "TMPDIR"}
BUILTIN_PREFIXES = ("KUBERNETES_", "PYTHON", "OTEL_", "LC_", "PG")


class Settings(BaseSettings):
    """The base class of each service's settings. A field `call_timeout_s` is read from CALL_TIMEOUT_S.

    A system lists its sabotage switches in `words`, and the variables that only its other services read in
    `also_known`. Secrets are fields of type `SecretStr`.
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
    def _parse_sabotage(cls, value: Any) -> Any:
        """Parse "a,b=2" into {"a": "on", "b": "2"}, and reject unknown switches."""
        if isinstance(value, str):
            parts = [part.strip().partition("=") for part in value.split(",") if part.strip()]
            value = {switch: argument or "on" for switch, _, argument in parts}
        if unknown := sorted(set(value) - cls.words):
            raise ValueError(f"unknown word {unknown[0]!r}")
        return value

    @classmethod
    def load(cls) -> Self:
        """Read the settings from the environment. If one is invalid, exit with a one-line message that names it."""
        try:
            return cls.model_validate({})
        except ValidationError as error:
            first_error = error.errors()[0]
            variable = ".".join(map(str, first_error["loc"])).upper()
            sys.exit(f"setting {variable}: {first_error['msg']}")
        except SettingsError as error:
            sys.exit(f"settings: {error}")

    def unused_variables(self) -> list[str]:
        """Return the names of the environment variables that none of the system's services reads."""
        known = {name.upper() for name in type(self).model_fields} | self.also_known | BUILTIN_VARIABLES
        return sorted(name for name in os.environ if name not in known and not name.startswith(BUILTIN_PREFIXES))

    def masked_values(self) -> dict[str, Any]:
        """Return the settings as JSON values for the log, with secrets masked."""
        return self.model_dump(mode="json")
