"""The schema of a profile.

The docstring below each key appears in the reference, and in the error message if the key is missing or invalid.
"""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from difflib import get_close_matches
from typing import TYPE_CHECKING, Annotated, Any

from pydantic import BeforeValidator, Field, ModelWrapValidatorHandler, PrivateAttr, model_validator

from holdfast.profiles.addresses import parse_address
from holdfast.profiles.clients import Client, ClientName
from holdfast.profiles.existing_data import ExistingData
from holdfast.profiles.external import External
from holdfast.profiles.observer import ObserverSection
from holdfast.profiles.overrides import PER_HOST_OPT_INS, Allow, ChangedLimit, KnownDefect, Lacks
from holdfast.profiles.own import own_key_skip_reason
from holdfast.profiles.section import LazySection, with_keys
from holdfast.profiles.section import Section as Section  # systems with a section of their own build on it
from holdfast.profiles.stop import StopCondition, require_named_conditions
from holdfast.profiles.stores import KINDS, NO_PODS, StoreSection, is_noun, nouns_of
from holdfast.profiles.values import COMPOSE, KUBERNETES, REMOTE, VALIDATED_PLATFORM, Name, NamespaceName, SecretKey
from holdfast.profiles.watch import Command, WatchLimits
from holdfast.profiles.website import Web
from holdfast.profiles.workload import Autoscaler, WorkloadSection

_FAULT_LABEL = "holdfast.dev/faults=allowed"
# The last part of a tag @needs.<noun>.<need> -> a phrase that describes the store that it requires.
STORE_NEEDS = {
    "failover": "that fails over by itself",
    "no_failover": "in the cluster, without automatic failover",
    "all_promises": "whose plugin supports all the general features for it",
    "switchover": "whose primary holdfast can ask for a planned switchover",
    "leader": "with a primary, or with one for each partition",
    "no_leader": "in which every member takes writes",
    "pods": "that runs in the cluster",
    "external": "outside the cluster",
    "fail_over": "outside the cluster, whose `fail_over` may be run",
}
_SKIP_REASONS = {
    "external": "it is for a store outside the cluster",
    "fail_over": "it is for a store outside the cluster with the key `fail_over`",
    "failover": "the profile names no failover manager for it",
    "no_failover": "it is for a store without failover",
    "all_promises": "its kind of store does not support this promise",
    "copies": "it has no replica",
    "replication": "it has no replica",
    "leader": "it has no primary: every member takes writes",
    "no_leader": "it is for a store without a primary",
    "write": "the profile names no write, and no journey with one",
    "job": "the profile names no `job` under `background` of the website",
    "sign_in": "no action of the website's journey has `sign_in: true`",
    "uses": "the profile names no store that the website uses",
    "dependency": "the profile names no workload or address that the website uses",
    "switchover": "holdfast cannot ask it for a switchover",
}


class Times(Section):
    """Timing constants of the cluster, in seconds. Where the cluster reports a value, that is used."""

    metrics_s: float = 15
    """the interval at which CPU and memory metrics are collected"""
    autoscaler_s: float = 15
    """the sync period of the HorizontalPodAutoscaler controller"""
    pod_ready_s: float = 20
    """how long a new pod takes to become ready"""
    dns_ttl_s: float = 5
    """how long DNS responses are cached"""


class LocationSection(Section):
    """The cluster and namespace of the system under test."""

    namespace: NamespaceName
    """the namespace of the system"""
    context: str = ""
    """the only kubeconfig context in which this profile may run. By default, it runs in the selected context"""
    fingerprint: str = ""
    """the uid of the namespace `kube-system`. If it is set, holdfast refuses to inject faults on any other cluster"""
    fault_label: str = _FAULT_LABEL
    """the label that a namespace must have before faults are injected there"""
    times: Times = Times()
    """timing constants of the cluster, used to derive limits from its settings"""


class _NoCluster(LocationSection):
    """The `cluster` of a profile that has none. Its `namespace` is the Compose project, or empty."""


class ComposeSection(Section):
    """The Docker Compose project of the system under test."""

    project: str = Field(pattern=r"^[a-z0-9][a-z0-9_-]*$")
    """the project's name, as `docker compose ls` lists it"""
    fault_label: str = _FAULT_LABEL
    """the label that a service must have before faults are injected there"""


class Account(Section):
    """An account: a user name and a reference to the Secret with its password, never the password itself."""

    secret: SecretKey
    """<secret>/<key> of the password"""
    user: str = ""
    """the user name"""
    database: str = ""
    """the database to open"""


class FaultProxy(Section):
    """HAProxy between services, which delays, drops or refuses their calls on command."""

    service: Name = "fault-proxy"
    """the proxy's Service"""
    control: int = Field(9999, ge=1, le=65535)
    """the port of its runtime API"""
    routes: dict[str, Annotated[int, Field(ge=1, le=65535)]] = Field(min_length=1)
    """the proxy's port for each workload that is called through it, by the workload's name"""


class Traces(Section):
    """The tracing backend."""

    url: str = Field(pattern=r"^https?://[^/]+$")
    """the address of Jaeger's API inside the cluster, such as http://trace-store:16686"""


class ContainerSizes(Section):
    """The expected maximum and default resources of a container, as in a LimitRange."""

    max: dict[str, str]
    """the maximum resources of a container"""
    default: dict[str, str]
    """the default limits"""
    default_request: dict[str, str]
    """the default requests"""


class Configuration(Section):
    """The ConfigMap and Secret keys that must exist, and the workloads that must use each secret."""

    settings: dict[Name, list[str]] = {}
    """the keys that each ConfigMap must have, by the ConfigMap's name"""
    may_be_empty: list[str] = []
    """the keys in `settings` whose value may be empty"""
    secrets: dict[Name, dict[str, list[str]]] = {}
    """the keys that each Secret must have, and the workloads that must use them, as {<secret>: {<key>:
    [<workload>]}}"""


def _store_field(key: str) -> Any:
    """Return the pydantic field for a kind of store, such as `postgres`. Its plugin is loaded on first use."""
    section = LazySection.of(lambda: KINDS[key].section)
    return dict[str, section], Field({}, description=f"the {key} stores, keyed by name")  # type: ignore[valid-type]


if TYPE_CHECKING:
    _Stores = Section
else:
    _Stores = with_keys("Stores", Section, {key: _store_field(key) for key in KINDS})


class Profile(_Stores):
    """One platform under test."""

    promises: list[str]
    """the folders of shipped features to run, such as [web]. With [], only your own features run"""
    also_promises: list[str] = []
    """the ids of promises that run only on request, such as [WB-117, PG-118]. Their folders must be listed in
    `promises`"""
    cluster: LocationSection = Field(default_factory=lambda: _NoCluster.model_construct(namespace=""))
    """the cluster and namespace of a system on Kubernetes. Without this key and `compose`, the profile has only
    websites by `url` and stores by `external`"""
    compose: ComposeSection | None = None
    """the project of a system on Docker Compose"""
    variables: dict[str, str] = {}
    """the environment variables that this profile uses, each with its default. `${NAME}` in a value is then replaced by
    that variable"""
    workloads: dict[str, WorkloadSection] = {}
    """your applications, each under the name by which steps refer to it"""
    web: dict[str, Web] = {}
    """your websites and HTTP APIs, each under a name of your choice"""
    fault_proxy: FaultProxy | None = None
    """a proxy that can inject faults into calls between services"""
    traces: Traces | None = None
    """the tracing backend"""
    quota: dict[str, int | str] = {}
    """the expected limits of the namespace's ResourceQuota"""
    container_sizes: ContainerSizes | None = None
    """the expected maximum and default resources of a container"""
    configuration: Configuration = Configuration()
    """the ConfigMap and Secret keys that must exist"""
    limits: dict[str, ChangedLimit] = {}
    """your own limits for promises, by promise id, each with a reason"""
    expected: dict[str, KnownDefect] = {}
    """the promises that are known to be broken, by promise id"""
    observer: ObserverSection = ObserverSection()
    """the image and settings of holdfast's own pods"""
    lacks: Lacks = Lacks()
    """opt-outs: what holdfast must not do here, each with a reason"""
    allow: Allow = Allow()
    """opt-ins for what holdfast does not do by default, each with a reason"""
    stop_when: Annotated[dict[str, StopCondition], BeforeValidator(require_named_conditions)] = {}
    """health pages and Prometheus queries, each under a name of your choice. If one turns unhealthy, the run reverts
    its faults and stops"""
    commands: dict[str, Command] = Field({}, repr=False)
    """your own commands by name, each a list of arguments, for `When the command "deploy" is run`"""
    clients: dict[ClientName, Client] = Field({}, repr=False)
    """your own programs as traffic, each under a name of your choice, for `holdfast watch` and for `Given the client
    "checkout" is run again and again`"""
    watch: WatchLimits = Field(WatchLimits(), repr=False)
    """the limits of `holdfast watch`, and the stores that it writes to"""
    existing_data: dict[str, ExistingData] = Field({}, repr=False)
    """your own data, each entry under a name of your choice. `holdfast watch` and `Then the existing data is unchanged`
    compare it before and after"""
    jobs: int = Field(default=2, ge=1)
    """how many scenarios may run at the same time. Scenarios with faults overlap only if their profiles have
    `shares_nothing`"""
    shares_nothing: bool | None = None
    """whether this profile's faults may overlap with those of other profiles that also set this key. By default, that
    is true for a profile with only stores"""
    most_per_second: float = Field(default=300, ge=0.1)
    """the maximum requests or writes per second of each traffic stream, at least 0.1. A low value measures outages
    less precisely"""
    most_journeys: int = Field(default=12000, ge=600)
    """how often a scenario may repeat a journey or a client that writes, at least 600. A scenario that needs more is
    inconclusive"""
    own: dict[str, Any] = {}
    """the settings of an example system or a system plugin that `promises` lists"""

    _home_namespace: str = PrivateAttr("")  # set by `seen_from`
    _only_store: str = PrivateAttr("")  # set by `narrow_profile`, which renames that store

    @model_validator(mode="wrap")
    @classmethod
    def _validate_for_platform(cls, body: Any, validate: ModelWrapValidatorHandler[Profile]) -> Profile:
        """Validate the sections by the rules of the profile's platform."""
        if not isinstance(body, dict):
            return validate(body)
        platform = REMOTE
        if "cluster" in body or get_close_matches("cluster", map(str, body.keys() - cls.model_fields.keys())):
            platform = KUBERNETES  # a misspelt key is then the only mistake that is reported
        elif "compose" in body:
            platform = COMPOSE
        if "cluster" in body and "compose" in body:
            raise ValueError("a system runs in one place: keep either `cluster` or `compose`")
        if platform == COMPOSE and body["compose"] is None:
            raise ValueError("compose has no value: write `compose: {project: NAME}`")
        token = VALIDATED_PLATFORM.set(platform)
        try:
            profile = validate(body)
        finally:
            VALIDATED_PLATFORM.reset(token)
        if compose := profile.compose:
            location = _NoCluster.model_construct(namespace=compose.project, fault_label=compose.fault_label)
            profile.__dict__["cluster"] = location  # the model is frozen
        return profile

    @model_validator(mode="after")
    def _validate_namespaces(self) -> Profile:
        """Require each website's application in `cluster.namespace`, and a known target for each opt-in elsewhere."""
        for site in self.web.values():
            application = site.workloads[-1] if site.workloads else ""
            if application in self.entries and self.shared_name(application):
                raise ValueError(
                    f"{application} is a website's application, so it must be in `cluster.namespace`: "
                    "change that key, and set `namespace` on the entries that are elsewhere"
                )
        known = sorted(
            {f"{self.namespace_of(name)}/{self.entry(self.main_entry_of(name)).name}" for name in self.entries}
        )
        for key in ("faults_on", "test_data"):
            for target in getattr(self.allow, key):
                is_host = key == "test_data" and "/" not in target
                if not is_host and target not in known:
                    raise ValueError(f"allow.{key}: no entry is {target}; the profile has {', '.join(known) or 'none'}")
        return self

    @model_validator(mode="after")
    def _validate_allowed_hosts(self) -> Profile:
        """Require every host under `allow` to be that of an external store, or for `test_data` of a website."""
        for key in PER_HOST_OPT_INS:
            hosts = {store.name for store in self.external_stores.values()}
            if key == "test_data":
                hosts.update(site.hostname for site in self.web.values())
                hosts.update(self.clients)
            if unknown := [host for host in getattr(self.allow, key) if host not in hosts and "/" not in host]:
                known = ", ".join(sorted(hosts)) or "none"
                owner = "no website has the host, and no store" if key == "test_data" else "no store"
                raise ValueError(f"allow.{key}: {owner} has the `external.host` {unknown[0]}; the profile has {known}")
        return self

    @model_validator(mode="after")
    def _resolve_clients(self) -> Profile:
        """Require each client to have a name of its own, and each website's `client` to exist."""
        hosts = [store.name for store in self.external_stores.values()] + [site.hostname for site in self.web.values()]
        if shared := self.clients.keys() & {*self.web, *self.stores, *self.workloads, *hosts}:
            raise ValueError(f"clients: {min(shared)} also names another entry or a host; give the client another name")
        for name, site in self.web.items():
            if site.client and site.client not in self.clients:
                known = ", ".join(self.clients) or "none"
                raise ValueError(f"web.{name}.client: no client is named {site.client}; the profile has {known}")
            if site.client:
                site._client_is_read_back = bool(self.clients[site.client].confirmed_by)
        return self

    @model_validator(mode="after")
    def _validate_data_loss(self) -> Profile:
        """Require every name under `allow.data_loss` to be a store or workload of this profile."""
        known = [*self.stores, *self.workloads]
        if unknown := [name for name in self.allow.data_loss if name not in known]:
            names = ", ".join(known) or "none"
            raise ValueError(f"allow.data_loss: no store or workload is named {unknown[0]}; the profile has {names}")
        return self

    @model_validator(mode="after")
    def _validate_watched_stores(self) -> Profile:
        if unknown := [name for name in self.watch.write_to or () if name not in self.stores]:
            names = ", ".join(self.stores) or "none"
            raise ValueError(f"watch.write_to: no store is named {unknown[0]}; the profile has {names}")
        return self

    @model_validator(mode="after")
    def _validate_existing_data(self) -> Profile:
        """Require a store for each query, and a website for each action."""
        for name, entry in self.existing_data.items():
            try:
                if entry.query:
                    entry.store_in(self.stores)
                else:
                    entry.website_in(self.web)
            except ValueError as error:
                raise ValueError(f"existing_data.{name}: {error}") from None
        return self

    @property
    def platform(self) -> str:
        """Where the system runs: "kubernetes", "compose", or "remote" if there are only URLs and addresses."""
        if self.compose:
            return COMPOSE
        return REMOTE if isinstance(self.cluster, _NoCluster) else KUBERNETES

    @property
    def external_stores(self) -> Mapping[str, StoreSection]:
        """The stores outside the cluster, by name. They are not among `entries`."""
        return {name: entry for name, entry in self.stores.items() if not entry.has_pods}

    @property
    def stores(self) -> Mapping[str, StoreSection]:
        """Every store by its name, of whatever kind."""
        stores: dict[str, StoreSection] = {}
        for key in KINDS:
            stores.update(getattr(self, key))
        return stores

    @property
    def stores_under_test(self) -> list[str]:
        """The stores that the profile is about. One that only stands behind a website is measured through that."""
        promised = set(self.promises)
        return [
            name for name, store in self.stores.items() if not self.web or {self.kind_of(name), store.noun} & promised
        ]

    @property
    def credential_variables(self) -> list[str]:
        """The names in the `env:<VARIABLE>` of the stores' passwords and keys."""
        entries = " ".join(store.model_dump_json() for store in self.stores.values())
        return re.findall(r'"(?:secret|password|key)":"env:(\w+)"', entries)

    @property
    def nouns(self) -> list[str]:
        """The generic names by which features refer to stores: "database", "cache", and any others in use here."""
        return nouns_of(key for key in KINDS if getattr(self, key))

    def runs_per_entry(self, folder: str) -> bool:
        """Return whether the features in this folder run once for each matching store or website of the profile."""
        return folder in (*KINDS, "web", *self.nouns)

    @property
    def entries(self) -> Mapping[str, WorkloadSection]:
        """Every entry that has pods, by name: applications, in-cluster stores, and companions like Sentinels."""
        stores = {name: entry for name, entry in self.stores.items() if entry.has_pods}
        companions: dict[str, WorkloadSection] = {}
        for name, store in stores.items():
            companions.update(store.companions(name))
        return {**self.workloads, **stores, **companions}

    def namespace_of(self, name: str) -> str:
        """Return the namespace of the workload, store or companion with this name. Raises ValueError if unknown."""
        return self.entry(self.main_entry_of(name)).kubernetes_namespace or self.home_namespace

    @property
    def home_namespace(self) -> str:
        """The team's own namespace, which the profile's file gives as `cluster.namespace`."""
        return self._home_namespace or self.cluster.namespace

    def seen_from(self, namespace: str) -> Profile:
        """Return the profile with this `cluster.namespace`, for code about an entry there. No entry moves."""
        if namespace == self.cluster.namespace:
            return self
        profile = self.model_copy(update={"cluster": self.cluster.model_copy(update={"namespace": namespace})})
        profile._home_namespace = self.home_namespace
        return profile

    def shared_name(self, name: str) -> str:
        """Return <namespace>/<Kubernetes name>, as opt-ins name an entry in another namespace. Empty for any other."""
        namespace = self.namespace_of(name)
        return "" if namespace == self.home_namespace else f"{namespace}/{self.entry(self.main_entry_of(name)).name}"

    def name_in_file(self, name: str) -> str:
        """Return the name that the profile's file has for an entry, which a scenario may know as "database"."""
        return self._only_store or self.main_entry_of(name)

    def may_lose_data(self, name: str) -> bool:
        """Return whether `allow.data_loss` names this store or workload."""
        return self.name_in_file(name) in self.allow.data_loss

    def why_no_faults_on(self, name: str) -> str:
        """Return the opt-in that a fault on this entry lacks because it is in another namespace, or ""."""
        target = self.shared_name(name)
        return self.allow.why_no_faults_on(target) if target else ""

    def why_no_test_data_in(self, name: str) -> str:
        """Return the opt-in that a write to this store lacks because it is in another namespace, or ""."""
        target = self.shared_name(name)
        return self.allow.why_no_test_data(target) if target else ""

    @property
    def fault_namespaces(self) -> list[str]:
        """The namespaces that faults may hit: the team's own, and those with an entry under `allow.faults_on`."""
        allowed = [self.namespace_of(name) for name in self.entries if not self.why_no_faults_on(name)]
        return [namespace for namespace in self.namespaces if namespace in (self.home_namespace, *allowed)]

    @property
    def namespaces(self) -> list[str]:
        """All namespaces of the platform: first `cluster.namespace`, then those that entries name."""
        return list(dict.fromkeys([self.cluster.namespace, *map(self.namespace_of, self.entries)]))

    @property
    def written_namespaces(self) -> list[str]:
        """The namespaces that a run may change: the team's own, and those with an opt-in for faults or test data."""
        allowed = [self.namespace_of(name) for name in self.entries if not self.why_no_test_data_in(name)]
        return list(dict.fromkeys([self.home_namespace, *allowed]))

    def entries_in(self, namespace: str) -> Mapping[str, WorkloadSection]:
        """Return the entries whose pods run in this namespace, by name."""
        return {name: entry for name, entry in self.entries.items() if self.namespace_of(name) == namespace}

    def main_entry_of(self, name: str) -> str:
        """Return the store's name for one of its companions, such as its Sentinels, and any other name unchanged."""
        for store_name, store in self.stores.items():
            if name in store.companions(store_name):
                return store_name
        return name

    def kind_of(self, name: str) -> str:
        """Return the technology's key, such as "redis", for the name of a store or its companion, and otherwise ""."""
        for key in KINDS:
            for store_name, store in getattr(self, key).items():
                if name == store_name or name in store.companions(store_name):
                    return key
        return ""

    def section(self, word: str) -> Mapping[str, Any]:
        """Return the entries under the top-level key `word`, or the stores with a generic name like "database"."""
        if word not in type(self).model_fields or word in self.nouns:
            return {name: entry for name, entry in self.stores.items() if entry.noun == word}
        entries: Mapping[str, Any] = getattr(self, word)
        return entries

    def entry(self, name: str) -> WorkloadSection:
        """Return the workload or store with this name. Raises ValueError, with the known names, if there is none."""
        if entry := self.workloads.get(name) or self.entries.get(name) or self.stores.get(name):
            return entry
        raise ValueError(f'the profile has no "{name}"; it has {", ".join([*self.entries, *self.external_stores])}')

    @property
    def autoscaler(self) -> Autoscaler:
        """The profile's first autoscaler, preferring that of a website. Raises ValueError if there is none."""
        serving: list[WorkloadSection] = []
        for site in self.web.values():
            serving.extend(self.entries[name] for name in site.workloads)
        for entry in (*serving, *self.entries.values()):
            if entry.autoscaler:
                return entry.autoscaler
        raise ValueError("the profile names no autoscaler")

    @property
    def site(self) -> Web:
        """The profile's first website. Raises ValueError if there is none."""
        if not self.web:
            raise ValueError("the profile names no website (section `web`)")
        return next(iter(self.web.values()))

    def stores_used_by(self, site: Web) -> list[str]:
        """Return the stores in a website's `uses`."""
        return [name for name in dict.fromkeys(site.uses) if name in self.stores]

    def dependencies_of(self, site: Web) -> list[str]:
        """Return the workloads and addresses in a website's `uses`."""
        return [name for name in dict.fromkeys(site.uses) if name not in self.stores]

    def addresses_used_by(self, site: Web) -> list[External]:
        """Return the hosts and ports in a website's `uses`, which are no entries of this profile."""
        return [parse_address(name) for name in self.dependencies_of(site) if name not in self.workloads]

    @property
    def title(self) -> str:
        """The profile's display name: its feature folders, or else its namespace."""
        return " and ".join(self.promises) or self.cluster.namespace or "the system"

    def unmet_need(self, need: str) -> str:
        """Return why this profile rules out a scenario tagged `@needs.<need>`, or "" if it does not."""
        if reason := str(getattr(self.lacks, need, "")):
            return f"not possible here: {reason}"
        section, _, part = need.partition(".")
        is_key = section in ("workloads", *KINDS, "web", "fault_proxy", "traces", "own")
        if not (is_key or section in self.nouns or (part in STORE_NEEDS and is_noun(section))):
            return ""
        entries: Any = self.section(section)
        if section == "own":
            return "" if entries.get(part) else own_key_skip_reason(self.promises, part)
        if need == "web.uses":
            is_met = any(map(self.stores_used_by, self.web.values()))
        elif need == "web.dependency":
            is_met = any(map(self.dependencies_of, self.web.values()))
        elif isinstance(entries, dict):
            if entries and all(entry in self.external_stores.values() for entry in entries.values()):
                return self._unmet_need_of_external(list(entries.values()), part)
            is_met = any(_has_capability(entry, part) for entry in entries.values())
        else:
            is_met = entries is not None
        return "" if is_met else _SKIP_REASONS.get(part, f"the profile names no {(part or section).replace('_', ' ')}")

    def _unmet_need_of_external(self, stores: Sequence[StoreSection], capability: str) -> str:
        """Return why none of these external stores offers a capability such as "fail_over", or "" if one does."""
        capable = [store for store in stores if _has_capability(store, capability)]
        if not capable:
            is_key = capability == "fail_over" or capability in (stores[0].outside_keys or ())
            return f"the profile names no `{capability}` for it" if is_key else NO_PODS
        if capability == "fail_over":
            return min(self.allow.why_no_fail_over(store.name) for store in capable)  # "" if any is allowed
        return ""


def _has_capability(entry: object, capability: str) -> bool:
    """Return whether an entry's attribute `has_<capability>` or `<capability>` is set. Without either, return True."""
    return bool(getattr(entry, f"has_{capability}", getattr(entry, capability or "name", True)))
