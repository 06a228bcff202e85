"""The `postgres` section of a profile, and the registry of failover managers."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING, ClassVar, Protocol, Self

from pydantic import Field, field_validator, model_validator

from holdfast.plugin.store import (
    Account,
    ClientTls,
    Credential,
    EndpointsSection,
    Name,
    NameOrEmpty,
    OperatorResource,
    Plugins,
    SecretKeyOrEmpty,
    Section,
    WriteEndpoint,
    section_from_boolean,
    with_plugin_keys,
)
from holdfast.stores.postgres.restore.section import RbacRules, Restore


class DatabaseAccount(Account):
    """holdfast's database account. It must be able to read the replication state and to write to a test table."""

    secret: Credential
    """<secret>/<key> of the password, or env:<VARIABLE> of the server's container. Write "" if the account needs no
    password"""
    user_from: SecretKeyOrEmpty = ""
    """<secret>/<key> of the user name, instead of `user`"""
    database_from: SecretKeyOrEmpty = ""
    """<secret>/<key> of the database's name, instead of `database`"""
    table_schema: str = Field("", pattern=r"^([a-z_][a-z0-9_]*)?$")
    """a schema that already has the test table `ledger`. By default, holdfast creates `holdfast.ledger`, and drops it
    later"""


class Backup(Section):
    """The CronJob that backs a database up, and how old the latest backup may be."""

    cronjob: Name
    """the CronJob that makes the backups"""
    at_most_hours: float = Field(25, gt=0)
    """the maximum age of the latest successful backup, in hours"""


class ManagerSection(Section):
    """The base class for a failover manager's section in a profile."""

    hands_over: ClassVar[bool] = True  # whether holdfast can request a switchover
    recovers_from_outage: ClassVar[bool] = False  # whether it is known to recover after all members are killed

    @property
    def roles(self) -> tuple[str, str, str]:
        """The pod label that holds the role, and its values on the primary and on a replica."""
        raise TypeError(f"{type(self).__name__} must define `roles`, the role label of its pods")

    @property
    def api_port(self) -> int:
        """The port of the manager's API in each member's pod, or 0 if the manager runs elsewhere."""
        return 0

    @property
    def operated(self) -> OperatorResource | None:
        """The custom resource that owns the pods, or None if the manager is not an operator."""
        return None

    def write_service(self, name: str) -> str:
        """Return the default name of the Service that routes to the primary of the database `name`."""
        return name

    def rbac(self) -> RbacRules:
        """Return the RBAC permissions that holdfast needs to work with this manager."""
        return {}


class _SectionKind(Protocol):
    """The part of `ManagerKind` that is needed to parse a profile."""

    section: type[ManagerSection]


MANAGERS: Plugins[_SectionKind] = Plugins(
    "holdfast.postgres_managers", "holdfast.stores.postgres.managers.*.kind:KIND", "_"
)


if TYPE_CHECKING:
    _Managed = EndpointsSection
else:
    _Managed = with_plugin_keys(
        "Managed",
        EndpointsSection,
        MANAGERS,
        "a failover manager. Set at most one manager. Without any, no failover is promised",
    )


class PostgresSection(_Managed):
    """A PostgreSQL database. Its first `service` must lead to the primary, unless `writes_to` lists hosts."""

    speaks = "sql"
    runs_sql = True
    accepts_host_lists = True
    outside_keys = ("account", "tls", "backup", "tables", "restore")

    writes_to: str | list[str] = ""
    """the endpoints that applications write to. holdfast measures each one. Write a Service, also that of a pooler, as
    `<name>` or `<name>:<port>`, and one pod as <pod>.<Service>. For clients with `target_session_attrs=read-write`,
    write a host list such as `db-0.db,db-1.db`. The default is the first `service`"""
    port: int = Field(5432, ge=0, le=65535)
    """the port of every member"""
    followers: NameOrEmpty = ""
    """the Service that leads to the replicas"""
    account: DatabaseAccount
    """the account that holdfast uses"""
    tls: ClientTls | None = None
    """the TLS settings, which make TLS mandatory. Without this key, holdfast uses TLS if the server offers it"""
    backup: Backup | None = None
    """the backup CronJob. Without it, the age of backups is not checked"""
    restore: Restore | None = None
    """how to restore the backup into a separate copy. Without it, no restore drill runs"""
    tables: dict[str, str] = {}
    """the tables that must exist, each with the parent table that its foreign key refers to, or with "" if it has
    none"""

    _accept_boolean_tls = field_validator("tls", mode="before")(section_from_boolean)

    @model_validator(mode="after")
    def _validate_restore_method(self) -> Self:
        """Reject a restore method that needs the database's pods if the database is external."""
        if self.external and self.restore and not self.restore.method_section.outside:
            raise ValueError(
                f"`restore.{self.restore.key}` needs the database's pods; with `external`, use `restore.manifest`"
            )
        return self

    @property
    def client_service(self) -> str:
        """The name of the first Service, which is the default for writes; empty if there is none."""
        return next(iter(self.services), "")

    @property
    def host_list(self) -> str:
        """The first host list of `writes_to`; empty if there is none."""
        endpoints = [self.writes_to] if isinstance(self.writes_to, str) else self.writes_to
        return next((endpoint for endpoint in endpoints if "," in endpoint), "")

    @property
    def primary_endpoint(self) -> WriteEndpoint:
        """The endpoint through which holdfast finds the primary, and creates and removes its table."""
        return self.parse_endpoint(self.host_list or self.client_service)

    @property
    def manager(self) -> str:
        """The profile key of the failover manager, such as "patroni"; empty if there is none."""
        return next((key for key in MANAGERS if getattr(self, key)), "")

    @property
    def unproven_recovery(self) -> str:
        """A description of the failover manager if it is not known to recover after all members are killed, or "".

        A database without failover always recovers, because its primary simply restarts.
        """
        if self.failover is None or self.failover.recovers_from_outage:
            return ""
        return f"failover by {getattr(self.failover, 'name', self.manager)}"

    @property
    def failover(self) -> ManagerSection | None:
        """The failover manager's section of the profile, or None if there is none."""
        return getattr(self, self.manager) if self.manager else None

    @property
    def switchover(self) -> bool:
        """Whether holdfast can request a switchover."""
        return self.failover is not None and self.failover.hands_over

    @property
    def operated(self) -> OperatorResource | None:
        """The custom resource that owns the pods, or None if no operator runs the database."""
        return self.failover.operated if self.failover else None

    @property
    def manager_port(self) -> int:
        return self.failover.api_port if self.failover else 0

    @property
    def services(self) -> Mapping[str, frozenset[int]]:
        """The ports of the write and read Services, by name. The write Service has a default name."""
        if not self.has_pods:
            return {}
        default_name = self.failover.write_service(self.name) if self.failover else self.name
        services = dict(super().services)
        if not services and not self.host_list:
            services[default_name] = frozenset({self.port})
        if self.followers:
            services[self.followers] = frozenset({self.port})
        return services

    def labels_behind(self, service: str) -> Mapping[str, str]:
        """Return the role label that a Service's pods must have: replica for `followers`, and otherwise primary.

        The result is empty if no failover manager is known to label the pods, or if clients write to a host list and
        not to this Service.
        """
        if self.failover is None:
            return {}
        if self.host_list and service != self.followers and self.parse_endpoint(service) not in self.write_endpoints:
            return {}  # it may only give the members their DNS names
        label, primary, replica = self.failover.roles
        return {label: replica if service == self.followers else primary} if label else {}

    def workspace_files(self) -> Sequence[str]:
        """Return the files in the workspace that the restore method reads."""
        return self.restore.method_section.workspace_files() if self.restore else ()

    def restore_namespaces(self) -> Mapping[str, Sequence[str]]:
        """Return the namespace for restored copies, mapped to the custom resource kinds that are created there."""
        return {self.restore.namespace: self.restore.method_section.kinds()} if self.restore else {}

    def rbac(self) -> list[RbacRules]:
        """Return the RBAC permissions for the backup CronJob, the restore method and the failover manager."""
        permissions: list[RbacRules] = []
        if self.backup:
            permissions.append({"look": {"get": ["cronjobs"]}})
        if self.restore:
            permissions.append(self.restore.method_section.rbac())
        if self.failover:
            permissions.append(self.failover.rbac())
        return permissions
