"""The profile keys for a MongoDB server or replica set."""

from __future__ import annotations

import re
from typing import Any, ClassVar, Self

from pydantic import Field, field_validator, model_validator

from holdfast.plugin.store import (
    ClientTls,
    Credential,
    SecretKeyOrEmpty,
    Section,
    Server,
    StoreSection,
    section_from_boolean,
)


class MongoAccount(Section):
    """An account with the roles `clusterMonitor`, and `readWrite` on `database`.

    A switchover also needs `clusterManager`.
    """

    user: str = ""
    """the user name"""
    user_from: SecretKeyOrEmpty = ""
    """<secret>/<key> of the user name, instead of `user`"""
    secret: Credential = Field(min_length=1)
    """<secret>/<key> of the password, or env:<VARIABLE> of the server's container"""
    auth_source: str = Field("admin", min_length=1)
    """the database in which the user is defined, as `authSource` of a connection string"""

    @model_validator(mode="after")
    def _require_one_user_key(self) -> Self:
        """Require exactly one of `user` and `user_from`."""
        if bool(self.user) == bool(self.user_from):
            raise ValueError("set exactly one of `user` and `user_from`")
        return self


class WriteConcern(Section):
    """The application's write concern. A plain `majority` or number is short for setting only `w`."""

    w: int | str | None = None
    """how many members must have a write: a number, `majority`, or the name of a custom write concern"""
    j: bool | None = None
    """whether those members must have the write in their journal, like `journal` in a connection string"""

    @field_validator("w", mode="before")
    @classmethod
    def _validate_w(cls, value: Any) -> Any:
        """Convert a numeric string to a number, and reject a `w` that is invalid or requests no acknowledgement."""
        if isinstance(value, str) and value.lstrip("-").isdigit():
            value = int(value)
        if isinstance(value, bool) or value == "" or (isinstance(value, int) and not 0 <= value <= 50):
            raise ValueError("use `majority`, or a number of members from 1 to 50")
        if value == 0:
            raise ValueError("with w: 0 nothing is ever confirmed, so no loss can be measured: test with 1")
        return value


class ArbiterSection(Server):
    """The arbiter of a replica set, if it is a separate workload."""

    speaks = "tcp"
    by_pod = True
    spread = False

    port: int = Field(27017, ge=1, le=65535)
    """the port on which it listens"""


class MongoSection(StoreSection):
    """A MongoDB: one server, or the members of one replica set. Hidden and delayed members count among `replicas`."""

    recovers_from_outage = True
    speaks = "tcp"
    by_pod = True
    all_promises: ClassVar[bool] = True
    companion_keys = {"arbiter": "arbiter"}

    port: int = Field(27017, ge=1, le=65535)
    """the port of every member"""
    account: MongoAccount | None = None
    """the account that holdfast logs in with. Omit it if the servers require no login"""
    # Compiled, so that pydantic uses `re`. Its own engine is slow to compile a counted \w.
    database: str = Field("holdfast", pattern=re.compile(r"^[\w-]{1,63}\z"))
    """the database in which holdfast creates its temporary test collection. A change stream on the whole deployment
    sees those writes too"""
    write_concern: WriteConcern | None = None
    """the application's write concern, such as `majority` or {w: 2, j: true}. Omit it for the server's default"""
    tls: ClientTls | None = None
    """the TLS settings for connections to the members"""
    arbiter: ArbiterSection | None = None
    """the arbiter, if it is a separate workload. It then does not count towards `replicas`"""

    _parse_tls_switch = field_validator("tls", mode="before")(section_from_boolean)

    @field_validator("write_concern", mode="before")
    @classmethod
    def _expand_write_concern(cls, value: Any) -> Any:
        """Accept a plain number or string as short for `{w: <value>}`."""
        return {"w": value} if isinstance(value, int | str) else value

    @field_validator("database")
    @classmethod
    def _reject_system_database(cls, name: str) -> str:
        if name.lower() in ("admin", "config", "local"):
            raise ValueError(f"{name} is a MongoDB system database: choose another, or omit `database`")
        return name

    @property
    def client_service(self) -> str:
        """The Service of a standalone server. Empty for a replica set, whose drivers connect to the members."""
        return "" if self.failover else next(iter(self.services), "")

    @property
    def is_reached_by_pod_ip(self) -> bool:
        """Whether this is a standalone server without a Service. A replica set advertises its members' host names."""
        return self.has_pods and not (self.failover or self.client_service)

    @property
    def service_port(self) -> int:
        """The port of the Service through which a standalone server is reached."""
        ports = self.services[self.client_service]
        return self.port if self.port in ports else min(ports)

    @property
    def switchover(self) -> bool:
        """Whether a planned change of primary (`replSetStepDown`) can be tested."""
        return bool(self.failover)
