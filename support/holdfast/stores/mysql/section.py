"""What a profile says of a MySQL or a MariaDB."""

from __future__ import annotations

from typing import Self

from pydantic import Field, field_validator, model_validator

from holdfast.plugin.store import ClientTls, Credential, SecretKeyOrEmpty, Section, WaysSection, switched


class MysqlAccount(Section):
    """The account of the suite. It must not be one that writes through `read_only`, as `root` does."""

    secret: Credential
    """<secret>/<key> of the password, or env:<VARIABLE> of the server's container; "" if it wants none"""
    user: str = Field("holdfast", pattern=r"^[\w.@$-]{1,128}$")
    """the user name"""
    user_from: SecretKeyOrEmpty = ""
    """<secret>/<key> of the user name, in the place of `user`"""
    database: str = Field("holdfast", pattern=r"^[\w$-]{1,64}$")
    """where the suite makes its table; `holdfast` is made, too, if it is missing"""


class MysqlSection(WaysSection):
    """A MySQL or a MariaDB. Without `galera` or `failover_by`, no failover is promised."""

    all_promises, speaks = True, "tcp"
    outside_keys = ("account", "tls")

    port: int = Field(3306, ge=1, le=65535)
    """the port of every member"""
    account: MysqlAccount
    """the account that the suite uses there"""
    tls: ClientTls | None = None
    """demands TLS, with a client certificate if one is named; without it TLS is used where the server offers it"""
    galera: bool = False
    """whether it is a Galera cluster, such as Percona XtraDB Cluster, in which every member takes writes"""
    failover_by: str = ""
    """what promotes a replica and points the Service at it: an operator's name, or `Group Replication`"""

    _is_a_switch = field_validator("tls", mode="before")(switched)

    @model_validator(mode="after")
    def _has_one_shape(self) -> Self:
        if self.galera and self.failover_by:
            raise ValueError("a Galera cluster has no primary to replace: name only one of galera, failover_by")
        if self.failover_by and self.least < 2:
            raise ValueError("failover_by needs a replica to promote: say how many members there are (replicas)")
        if self.has_pods and not self.ways:
            raise ValueError("name the Service through which applications write (service)")
        return self

    @property
    def has_leader(self) -> bool:  # type: ignore[override]
        return not (self.galera and self.least > 1)

    @property
    def unproven_recovery(self) -> str:
        """A fixed primary just restarts. What a failover manager does then is not known."""
        return f"failover by {self.failover_by}" if self.failover_by else ""

    @property
    def failover(self) -> object:
        return self.failover_by or (self.galera and self.least > 1)

    @property
    def way_in(self) -> str:
        return next((way.name for way in self.ways), "")
