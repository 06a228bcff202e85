"""The sections of a profile: only what exists is named, and every key does something.

The sentence below a key is what a user is told who has left it out or misspelt it.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Annotated, Any, ClassVar

from pydantic import Field

from holdfast.profiles.differences import Allow, ChangedLimit, KnownDefect, Lacks
from holdfast.profiles.observer import Source
from holdfast.profiles.section import Section as Section  # systems with a section of their own build on it
from holdfast.profiles.values import Name, NameOrEmpty, Namespace, SecretKey, SecretKeyOrEmpty
from holdfast.profiles.website import Web as Web
from holdfast.profiles.workload import Autoscaler as Autoscaler
from holdfast.profiles.workload import Volume as Volume
from holdfast.profiles.workload import Workload as Workload


class Times(Section):
    """Constants of a platform, in seconds; those that it tells itself are read there."""

    metrics_s: float = 15
    """how often the use of processor and memory is measured"""
    autoscaler_s: float = 15
    """how often an autoscaler looks"""
    pod_ready_s: float = 20
    """how long a new instance takes until it serves"""
    dns_ttl_s: float = 5
    """how long names are remembered"""


class Cluster(Section):
    """Where the system lives."""

    namespace: Namespace
    """the namespace of the system"""
    context: str = ""
    """the only context of the kubeconfig under which this platform is meant; empty: whichever is chosen"""
    fingerprint: str = ""
    """the uid of the namespace kube-system; faults are refused on every other cluster when it is set"""
    fault_label: str = "holdfast.dev/faults=allowed"
    """the label by which a namespace agrees to faults"""
    times: Times = Times()
    """constants of the platform that enter the limits which are derived from settings"""


class Account(Section):
    """An account: who, and where the credential is kept, never what it is."""

    secret: SecretKey
    """<secret>/<key> of the password"""
    user: str = ""
    """the name to sign in with"""
    database: str = ""
    """the database to open"""


class DatabaseAccount(Account):
    """The account of the suite's own: it may read how the members follow each other, and write to a table."""

    table_schema: str = Field("", pattern=r"^([a-z_][a-z0-9_]*)?$")
    """a schema that has the table `ledger` already; empty: the suite makes one in `holdfast`, and removes it again"""


class CloudNativePG(Section):
    """An operator that makes the members itself, without a workload, and fails them over."""

    cluster: Name
    """the name of its object of the kind Cluster"""

    # How it labels them.
    role_label: ClassVar[str] = "cnpg.io/instanceRole"
    leader: ClassVar[str] = "primary"
    follower: ClassVar[str] = "replica"


class Patroni(Section):
    """What fails the database over."""

    scope: str = Field("", pattern=r"^(\w[\w.-]*)?$")
    """the name of the cluster in Patroni's own records; empty: that of the StatefulSet"""
    port: int = Field(8008, ge=0, le=65535)
    """the port of Patroni's API"""
    role_label: str = "role"
    """the label that tells an instance's role"""
    leader: str = "primary"
    """the value of that label at the leader; Patroni before version 4 says master"""
    follower: str = "replica"
    """the value of that label at the others"""


Roles = Patroni | CloudNativePG


class Backup(Section):
    """Who makes backups of a database, and how fresh the latest was agreed to be."""

    cronjob: Name
    """the CronJob that makes them"""
    at_most_hours: float = Field(25, gt=0)
    """how old the latest good one may be"""


class Postgres(Workload):
    """A PostgreSQL: `service` leads to whoever takes writes."""

    cnpg: CloudNativePG | None = None
    """the operator that runs it, in the place of a workload"""
    port: int = Field(5432, ge=0, le=65535)
    """the port of every member"""
    followers: NameOrEmpty = ""
    """the Service that leads to the members that follow"""
    account: DatabaseAccount
    """the account that the suite uses there"""
    patroni: Patroni | None = None
    """what fails it over; without it, or `cnpg`, nothing takes over, and nothing of it is promised"""
    backup: Backup | None = None
    """who makes backups; without it none is promised"""
    tables: dict[str, str] = {}
    """a table that must be there -> the table without which none of its rows may be there; empty: it stands alone"""

    @property
    def services(self) -> Mapping[str, frozenset[int]]:
        """The Services for writes and for reads; the first has its usual name unless the profile says another."""
        writes = super().services or {f"{self.name}-rw" if self.cnpg else self.name: frozenset({self.port})}
        return {**writes, **({self.followers: frozenset({self.port})} if self.followers else {})}

    @property
    def failover(self) -> Roles | None:
        """Who fails it over, as its members are labelled by that one; None when nobody does."""
        return self.patroni or self.cnpg

    @property
    def name(self) -> str:
        """The name of the workload, or of the operator's object."""
        return self.cnpg.cluster if self.cnpg else super().name

    @property
    def kind(self) -> str:
        """The kind of the workload, or of the operator's object."""
        return "Cluster" if self.cnpg else super().kind


class Sentinel(Workload):
    """Who watches a Redis and names its master."""

    port: int = Field(26379, ge=0, le=65535)
    """the port of every Sentinel"""
    master: str = "mymaster"
    """the name by which the Sentinels know the master"""
    quorum: int = Field(0, ge=0)
    """how many of them were agreed to be needed to call the master lost; 0: as many as they are set to"""
    password: SecretKeyOrEmpty = ""
    """<secret>/<key> of the password of the Sentinels; empty: they want none"""


class Redis(Workload):
    """A Redis."""

    port: int = Field(6379, ge=0, le=65535)
    """the port of every server"""
    password: SecretKeyOrEmpty = ""
    """<secret>/<key> of its password; empty: it wants none"""
    sentinel: Sentinel | None = None
    """who watches it; without it nothing takes over, and nothing of it is promised"""


class FaultProxy(Section):
    """HAProxy between services, which delays, loses or refuses their calls when it is told to."""

    service: Name = "fault-proxy"
    """the Service through which the others are called"""
    control: int = Field(9999, ge=1, le=65535)
    """the port at which it is told what to do"""
    routes: dict[str, Annotated[int, Field(ge=1, le=65535)]] = Field(min_length=1)
    """the name of each entry that is called through it -> the port at which it is called there"""


class Traces(Section):
    """Who keeps the traces of requests."""

    url: str = Field(pattern=r"^https?://[^/]+$")
    """the address of Jaeger's API inside the cluster, such as http://trace-store:16686"""


class ContainerSizes(Section):
    """What a single container may take at most, and what one gets that brings no sizes."""

    max: dict[str, str]
    """the most that a container may ask for"""
    default: dict[str, str]
    """the limits of a container that names none"""
    default_request: dict[str, str]
    """what is set aside for a container that names nothing"""


class Configuration(Section):
    """Every setting and secret that must be there, and the workloads whose instances must use each secret."""

    settings: dict[Name, list[str]] = {}
    """ConfigMap -> its keys"""
    may_be_empty: list[str] = []
    """keys of settings that may be empty"""
    secrets: dict[Name, dict[str, list[str]]] = {}
    """Secret -> key -> the names of the workloads that must use it"""


class Profile(Section):
    """One platform under test."""

    promises: list[str] = Field(min_length=1)
    """the folders below features/ that this platform must keep, such as [postgres]"""
    cluster: Cluster
    """where the system lives"""
    variables: dict[str, str] = {}
    """environment variable -> its default; with this key, `${NAME}` in a value stands for that variable"""
    workloads: dict[str, Workload] = {}
    """what runs there, by the name that the features use"""
    postgres: dict[str, Postgres] = {}
    """each PostgreSQL by its name"""
    redis: dict[str, Redis] = {}
    """each Redis by its name"""
    web: dict[str, Web] = {}
    """each website by its name"""
    fault_proxy: FaultProxy | None = None
    """what can disturb the calls between services"""
    traces: Traces | None = None
    """who keeps the traces of requests"""
    quota: dict[str, int | str] = {}
    """what the namespace may use altogether, as its ResourceQuota says it"""
    container_sizes: ContainerSizes | None = None
    """what a single container may take"""
    configuration: Configuration = Configuration()
    """settings and secrets that must be there"""
    limits: dict[str, ChangedLimit] = {}
    """promise -> business limits that are others here, each with a reason"""
    expected: dict[str, KnownDefect] = {}
    """promise -> a known defect"""
    observer: Source = Source()
    """where the suite's own pods come from"""
    lacks: Lacks = Lacks()
    """what may not be done here, each with the reason"""
    allow: Allow = Allow()
    """what is never done elsewhere, each with the reason"""
    jobs: int = Field(default=2, ge=1)
    """how many scenarios that break nothing may run at the same time"""
    own: dict[str, Any] = {}
    """what only one system's promises need"""

    @property
    def entries(self) -> Mapping[str, Workload]:
        """Everything that has instances, by its name; the Sentinels of a Redis are its watchers."""
        watchers = {f"{name} watcher": one.sentinel for name, one in self.redis.items() if one.sentinel}
        return {**self.workloads, **self.postgres, **self.redis, **watchers}

    def entry(self, name: str) -> Workload:
        """An entry by its name; ValueError with the known names otherwise."""
        if name not in self.entries:
            raise ValueError(f'the profile has no "{name}"; it has {", ".join(self.entries)}')
        return self.entries[name]

    @property
    def autoscaler(self) -> Autoscaler:
        """What was agreed about the workload that grows. ValueError when the profile names no autoscaler."""
        serving = [self.entries[name] for site in self.web.values() for name in site.workloads]
        found = [one.autoscaler for one in (*serving, *self.entries.values()) if one.autoscaler]
        if not found:
            raise ValueError("the profile names no autoscaler")
        return found[0]

    @property
    def site(self) -> Web:
        """The website that its customers use. ValueError when the profile names none."""
        if not self.web:
            raise ValueError("the profile names no website (section `web`)")
        return next(iter(self.web.values()))

    @property
    def title(self) -> str:
        """What it is called in a sentence."""
        return " and ".join(self.promises)

    def lacking(self, need: str) -> str:
        """Why a scenario tagged @needs.<need> cannot run here, as far as a profile can tell; empty when it can."""
        if reason := str(getattr(self.lacks, need, "")):
            return f"not possible here: {reason}"
        section, _, part = need.partition(".")
        if section not in ("workloads", "postgres", "redis", "web", "fault_proxy", "traces", "own"):
            return ""
        found: Any = getattr(self, section)
        if section == "own":
            there = bool(found.get(part))
        elif isinstance(found, dict):
            there = any(getattr(one, part or "name", True) for one in found.values())
        else:
            there = found is not None
        return "" if there else f"the profile names no {(part or section).replace('_', ' ')}"
