"""What a profile says of a MongoDB."""

from __future__ import annotations

from typing import Any, ClassVar, Self

from pydantic import Field, field_validator, model_validator

from holdfast.plugin.store import (
    ClientTls,
    Credential,
    SecretKeyOrEmpty,
    Section,
    Server,
    StoreSection,
    switched,
)


class MongoAccount(Section):
    """An account with the roles `clusterMonitor` and `readWrite` on `database`; `clusterManager` for a switchover."""

    user: str = ""
    """the user name"""
    user_from: SecretKeyOrEmpty = ""
    """<secret>/<key> of the user name, in the place of `user`"""
    secret: Credential = Field(min_length=1)
    """<secret>/<key> of the password, or env:<VARIABLE> of the server's container"""
    auth_source: str = Field("admin", min_length=1)
    """the database in which the user is defined, as `authSource` of a connection string"""

    @model_validator(mode="after")
    def _has_one_name(self) -> Self:
        if bool(self.user) == bool(self.user_from):
            raise ValueError("name one of user, user_from")
        return self


class WriteConcern(Section):
    """The write concern of the application; `majority` or a number will do for `w` alone."""

    w: int | str | None = None
    """how many members must have a write: a number, `majority`, or the name of a custom write concern"""
    j: bool | None = None
    """whether they must have it in their journal, as `journal` of a connection string"""

    @field_validator("w", mode="before")
    @classmethod
    def _is_acknowledged(cls, given: Any) -> Any:
        given = int(given) if isinstance(given, str) and given.lstrip("-").isdigit() else given
        if isinstance(given, bool) or given == "" or (isinstance(given, int) and not 0 <= given <= 50):
            raise ValueError("write `majority`, or a number of members from 1 to 50")
        if given == 0:
            raise ValueError("with w: 0 nothing is ever confirmed, so no loss can be measured: test with 1")
        return given


class ArbiterSection(Server):
    """The arbiter of a replica set, where it is a workload of its own."""

    speaks, by_pod, spread = "tcp", True, False

    port: int = Field(27017, ge=1, le=65535)
    """the port on which it listens"""


class MongoSection(StoreSection):
    """A MongoDB: one server, or the members of one replica set. Hidden and delayed members count among `replicas`."""

    recovers_from_outage = True
    speaks, by_pod = "tcp", True
    all_promises: ClassVar[bool] = True
    companion_keys = {"arbiter": "arbiter"}

    port: int = Field(27017, ge=1, le=65535)
    """the port of every member"""
    account: MongoAccount | None = None
    """the account that the suite uses there; none: the servers want no password"""
    database: str = Field("holdfast", pattern=r"^[\w-]{1,63}$")
    """the database in which the suite makes a collection of its own, and removes it again"""
    write_concern: WriteConcern | None = None
    """that of the application, such as `majority` or {w: 2, j: true}; none: the server's default"""
    tls: ClientTls | None = None
    """TLS to the members"""
    arbiter: ArbiterSection | None = None
    """its arbiter, if that is a workload of its own; it does not count among `replicas` then"""

    _is_a_switch = field_validator("tls", mode="before")(switched)

    @field_validator("write_concern", mode="before")
    @classmethod
    def _is_w_alone(cls, given: Any) -> Any:
        return {"w": given} if isinstance(given, int | str) else given

    @field_validator("database")
    @classmethod
    def _is_not_the_servers_own(cls, name: str) -> str:
        if name.lower() in ("admin", "config", "local"):
            raise ValueError(f"{name} is MongoDB's own database: name another, or leave it out")
        return name

    @property
    def way_in(self) -> str:
        """Only a server alone is reached through its Service. Drivers ask the members of a replica set who leads."""
        return "" if self.failover else next(iter(self.services), "")

    @property
    def service_port(self) -> int:
        """The port of that Service."""
        ports = self.services[self.way_in]
        return self.port if self.port in ports else min(ports)

    @property
    def switchover(self) -> bool:
        """By `replSetStepDown`."""
        return bool(self.failover)
