"""The profile keys for a MySQL or MariaDB."""

from __future__ import annotations

import re
from typing import Self

from pydantic import Field, field_validator, model_validator

from holdfast.plugin.store import (
    ClientTls,
    Credential,
    EndpointsSection,
    SecretKeyOrEmpty,
    Section,
    section_from_boolean,
)


class MysqlAccount(Section):
    """The account that holdfast logs in with. Unlike `root`, it must not be able to bypass `read_only`."""

    secret: Credential
    """<secret>/<key> of the password, or env:<VARIABLE> of the server's container. Write "" if the account needs no
    password"""
    # Compiled, so that pydantic uses `re`. Its own engine is slow to compile a counted \w.
    user: str = Field("holdfast", pattern=re.compile(r"^[\w.@$-]{1,128}\z"))
    """the user name"""
    user_from: SecretKeyOrEmpty = ""
    """<secret>/<key> of the user name, instead of `user`"""
    database: str = Field("holdfast", pattern=re.compile(r"^[\w$-]{1,64}\z"))
    """the database for holdfast's test table. It must exist, unless it is called `holdfast`"""


class MysqlSection(EndpointsSection):
    """A MySQL or a MariaDB. Without `galera` or `failover_by`, no failover is promised."""

    all_promises = True
    speaks = "tcp"
    runs_sql = True
    outside_keys = ("account", "tls")

    port: int = Field(3306, ge=1, le=65535)
    """the port of every member"""
    account: MysqlAccount
    """the account that holdfast logs in with"""
    tls: ClientTls | None = None
    """the TLS settings, which make TLS mandatory. Without this key, holdfast uses TLS if the server offers it"""
    galera: bool = False
    """whether it is a Galera cluster, such as Percona XtraDB Cluster, in which every member takes writes"""
    failover_by: str = ""
    """what promotes a replica and points the Service at it: an operator's name, or `Group Replication`"""

    _parse_tls_switch = field_validator("tls", mode="before")(section_from_boolean)

    @model_validator(mode="after")
    def _validate_topology(self) -> Self:
        """Reject contradictory failover keys, and a database in the cluster that has no Service."""
        if self.galera and self.failover_by:
            raise ValueError("a Galera cluster has no primary to replace: set only one of `galera` and `failover_by`")
        if self.failover_by and self.min_pods < 2:
            raise ValueError("`failover_by` needs a replica to promote: set `replicas` to the number of members")
        if self.has_pods and not self.write_endpoints:
            raise ValueError("set `service` to the Service through which applications write")
        return self

    @property
    def has_leader(self) -> bool:  # type: ignore[override]
        """Whether there is a single primary, which is so except in a Galera cluster of several members."""
        return not (self.galera and self.min_pods > 1)

    @property
    def unproven_recovery(self) -> str:
        """The failover mechanism whose recovery from a total outage is unknown, or an empty string.

        A fixed primary simply restarts.
        """
        return f"failover by {self.failover_by}" if self.failover_by else ""

    @property
    def failover(self) -> object:
        """A truthy value if writes should continue after any one member is lost."""
        return self.failover_by or (self.galera and self.min_pods > 1)

    @property
    def client_service(self) -> str:
        """The name of the first endpoint through which applications write, or an empty string."""
        return next((endpoint.name for endpoint in self.write_endpoints), "")
