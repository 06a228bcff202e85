"""What a profile says of a PostgreSQL, and the managers that are installed."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING, Any, ClassVar, Protocol, Self

from pydantic import Field, field_validator, model_validator

from holdfast.base.plugins import Plugins
from holdfast.profiles.model import Account
from holdfast.profiles.section import Plugged, Section, with_keys
from holdfast.profiles.stores import Rules
from holdfast.profiles.tls import ClientTls, switched
from holdfast.profiles.values import Credential, Name, NameOrEmpty, SecretKeyOrEmpty
from holdfast.profiles.ways import Way, WaysSection
from holdfast.profiles.workload import Operated
from holdfast.stores.postgres.restore.section import Restore


class DatabaseAccount(Account):
    """The account of the suite's own: it may read how the members follow each other, and write to a table."""

    secret: Credential
    """<secret>/<key> of the password, or env:<VARIABLE> of the server's container; "" if it wants none"""
    user_from: SecretKeyOrEmpty = ""
    """<secret>/<key> of the user name, in the place of `user`"""
    database_from: SecretKeyOrEmpty = ""
    """<secret>/<key> of the database's name, in the place of `database`"""
    table_schema: str = Field("", pattern=r"^([a-z_][a-z0-9_]*)?$")
    """a schema that has the table `ledger` already; empty: the suite makes one in `holdfast`, and removes it again"""


class Backup(Section):
    """The CronJob that backs a database up, and how old the latest backup may be."""

    cronjob: Name
    """the CronJob that makes them"""
    at_most_hours: float = Field(25, gt=0)
    """how old the latest good one may be"""


class ManagerSection(Section):
    """What a profile says of a failover manager."""

    hands_over: ClassVar[bool] = True  # whether holdfast can ask it for a switchover
    recovers_from_outage: ClassVar[bool] = False  # whether it has been shown to, after all members were killed

    @property
    def roles(self) -> tuple[str, str, str]:
        """The pod label that holds the role, and its values on the primary and on a replica."""
        raise TypeError(f"{type(self).__name__} must say how its pods are labelled")

    @property
    def api_port(self) -> int:
        """The port of its API in each member's pod; 0 when it runs elsewhere."""
        return 0

    @property
    def operated(self) -> Operated | None:
        """The custom resource that owns the pods, if it is an operator."""
        return None

    def write_service(self, name: str) -> str:
        return name

    def rbac(self) -> Rules:
        """The permissions that asking it needs."""
        return {}


class _SectionKind(Protocol):
    """What a profile needs of a ManagerKind."""

    section: type[ManagerSection]


MANAGERS: Plugins[_SectionKind] = Plugins(
    "holdfast.postgres_managers", "holdfast.stores.postgres.managers.*.kind:KIND", "_"
)


def _manager_key(key: str) -> Any:
    section = Plugged.of(lambda: MANAGERS[key].section)
    return section | None, Field(None, description="its failover manager; without any, no failover is promised")


if TYPE_CHECKING:
    _Managed = WaysSection
else:
    _Managed = with_keys("Managed", WaysSection, {key: _manager_key(key) for key in MANAGERS})


class PostgresSection(_Managed):
    """A PostgreSQL: the first `service`, also a pooler's, leads to the primary, unless `writes_to` lists hosts."""

    speaks = "sql"
    accepts_host_lists = True
    outside_keys = ("account", "tls", "backup", "tables", "restore")

    writes_to: str | list[str] = ""
    """every endpoint through which applications write, each of which is measured: a Service, also a pooler's, as
    `<name>` or `<name>:<port>`; <pod>.<Service>; or a host list such as `db-0.db,db-1.db`, for clients with
    `target_session_attrs=read-write`; empty: the first `service`"""
    port: int = Field(5432, ge=0, le=65535)
    """the port of every member"""
    followers: NameOrEmpty = ""
    """the Service that leads to the replicas"""
    account: DatabaseAccount
    """the account that the suite uses there"""
    tls: ClientTls | None = None
    """demands TLS, with a client certificate if one is named; without it TLS is used where the server offers it"""
    backup: Backup | None = None
    """what makes backups; without it none is promised"""
    restore: Restore | None = None
    """how its backup is restored beside it; without it no restore drill runs"""
    tables: dict[str, str] = {}
    """table that must exist -> its parent table, whose rows its own refer to; empty: it has none"""

    _is_a_switch = field_validator("tls", mode="before")(switched)

    @model_validator(mode="after")
    def _can_be_restored(self) -> Self:
        if self.external and self.restore and not self.restore.way.outside:
            raise ValueError(f"`restore.{self.restore.key}` needs the database's pods; outside, use `restore.manifest`")
        return self

    @property
    def way_in(self) -> str:
        return next(iter(self.services), "")

    @property
    def host_list(self) -> str:
        """The first host list of `writes_to`; empty if there is none."""
        endpoints = [self.writes_to] if isinstance(self.writes_to, str) else self.writes_to
        return next((endpoint for endpoint in endpoints if "," in endpoint), "")

    @property
    def primary_endpoint(self) -> Way:
        """The endpoint through which holdfast finds the primary, and creates and removes its table."""
        return self.way(self.host_list or self.way_in)

    @property
    def manager(self) -> str:
        """The key of its failover manager; empty when it has none."""
        return next((key for key in MANAGERS if getattr(self, key)), "")

    @property
    def unproven_recovery(self) -> str:
        """A fixed primary just restarts. Otherwise it depends on the failover manager."""
        if self.failover is None or self.failover.recovers_from_outage:
            return ""
        return f"failover by {getattr(self.failover, 'name', self.manager)}"

    @property
    def failover(self) -> ManagerSection | None:
        return getattr(self, self.manager) if self.manager else None

    @property
    def switchover(self) -> bool:
        return self.failover is not None and self.failover.hands_over

    @property
    def operated(self) -> Operated | None:
        return self.failover.operated if self.failover else None

    @property
    def manager_port(self) -> int:
        return self.failover.api_port if self.failover else 0

    @property
    def services(self) -> Mapping[str, frozenset[int]]:
        """The Services for writes and for reads; the first has its usual name unless the profile says another."""
        if not self.has_pods:
            return {}
        usual = self.failover.write_service(self.name) if self.failover else self.name
        writes = super().services
        if not writes and not self.host_list:
            writes = {usual: frozenset({self.port})}
        return {**writes, **({self.followers: frozenset({self.port})} if self.followers else {})}

    def labels_behind(self, service: str) -> Mapping[str, str]:
        """Replicas stand behind `followers`, the primary behind every other Service."""
        if self.failover is None:
            return {}
        if self.host_list and service != self.followers and self.way(service) not in self.ways:
            return {}  # it may only give the members their DNS names
        label, primary, replica = self.failover.roles
        return {label: replica if service == self.followers else primary} if label else {}

    def workspace_files(self) -> Sequence[str]:
        return self.restore.way.workspace_files() if self.restore else ()

    def restored_in(self) -> Mapping[str, Sequence[str]]:
        return {self.restore.namespace: self.restore.way.kinds()} if self.restore else {}

    def rbac(self) -> list[Rules]:
        """Its manager's, and reading the CronJob of its backups."""
        backups: list[Rules] = [{"look": {"get": ["cronjobs"]}}] if self.backup else []
        backups += [self.restore.way.rbac()] if self.restore else []
        return [*backups, self.failover.rbac()] if self.failover else backups
