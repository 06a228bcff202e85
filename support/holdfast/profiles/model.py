"""The sections of a profile: only what exists is named, and every key does something.

The sentence below a key is shown to a user who has left it out or misspelt it.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING, Annotated, Any

from pydantic import BeforeValidator, Field, model_validator

from holdfast.profiles.differences import BY_HOST, Allow, ChangedLimit, KnownDefect, Lacks
from holdfast.profiles.observer import Source
from holdfast.profiles.own import why_shut
from holdfast.profiles.section import Plugged, with_keys
from holdfast.profiles.section import Section as Section  # systems with a section of their own build on it
from holdfast.profiles.stop import StopCondition, each_named
from holdfast.profiles.stores import KINDS, NO_PODS, StoreSection, is_noun, nouns_of
from holdfast.profiles.values import Name, Namespace, SecretKey
from holdfast.profiles.website import Web
from holdfast.profiles.workload import Autoscaler, WorkloadSection

# What follows @needs.<noun>. -> the store that it asks for.
STORE_NEEDS = {
    "failover": "that fails over by itself",
    "no_failover": "in the cluster that nothing fails over",
    "all_promises": "of a kind that is written for all general features",
    "switchover": "whose primary can be asked to hand over",
    "leader": "with a leader, or with one for each partition",
    "no_leader": "in which every member takes writes",
    "pods": "that runs in the cluster",
    "external": "outside the cluster",
    "fail_over": "outside the cluster, whose `fail_over` may be run",
}
_ABSENT = {
    "external": "it is for a store outside the cluster",
    "fail_over": "it is for a store outside the cluster with the key `fail_over`",
    "failover": "the profile names nothing that fails it over",
    "no_failover": "it is for a store without failover",
    "all_promises": "its kind of store is not written for this promise",
    "copies": "it has no replica",
    "replication": "it has no replica",
    "leader": "it has no leader: every member takes writes",
    "no_leader": "it is for a store without a leader",
    "write": "the profile names no write, and no journey with one",
    "job": "the profile names no `job` under `background` of the website",
    "sign_in": "no action of the website's journey has `sign_in: true`",
    "uses": "the profile names no store that the website uses",
    "switchover": "holdfast cannot ask it for a switchover",
}


class Times(Section):
    """Constants of a platform, in seconds; those that the cluster reports are read there."""

    metrics_s: float = 15
    """how often the use of processor and memory is measured"""
    autoscaler_s: float = 15
    """the sync period of the HorizontalPodAutoscaler controller"""
    pod_ready_s: float = 20
    """how long a new pod takes until it serves"""
    dns_ttl_s: float = 5
    """how long names are remembered"""


class LocationSection(Section):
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
    """An account: its user, and the Secret with its credential, never the credential itself."""

    secret: SecretKey
    """<secret>/<key> of the password"""
    user: str = ""
    """the user name"""
    database: str = ""
    """the database to open"""


class FaultProxy(Section):
    """HAProxy between services, which delays, drops or refuses their calls on command."""

    service: Name = "fault-proxy"
    """the Service through which the others are called"""
    control: int = Field(9999, ge=1, le=65535)
    """the port of its runtime API"""
    routes: dict[str, Annotated[int, Field(ge=1, le=65535)]] = Field(min_length=1)
    """the name of each entry that is called through it -> the port at which it is called there"""


class Traces(Section):
    """The tracing backend."""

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
    """Every setting and secret that must be there, and the workloads whose pods must use each secret."""

    settings: dict[Name, list[str]] = {}
    """ConfigMap -> its keys"""
    may_be_empty: list[str] = []
    """keys of settings that may be empty"""
    secrets: dict[Name, dict[str, list[str]]] = {}
    """Secret -> key -> the names of the workloads that must use it"""


def _store_key(key: str) -> Any:
    section = Plugged.of(lambda: KINDS[key].section)
    return dict[str, section], Field({}, description=f"each {key} store by its name")  # type: ignore[valid-type]


if TYPE_CHECKING:
    _Stores = Section
else:
    _Stores = with_keys("Stores", Section, {key: _store_key(key) for key in KINDS})


class Profile(_Stores):
    """One platform under test."""

    promises: list[str]
    """the folders below features/ that this platform must keep, such as [web]; []: only your own features"""
    cluster: LocationSection
    """where the system lives"""
    variables: dict[str, str] = {}
    """environment variable -> its default; with this key, `${NAME}` in a value stands for that variable"""
    workloads: dict[str, WorkloadSection] = {}
    """what runs there, by the name that the features use"""
    web: dict[str, Web] = {}
    """each website by its name"""
    fault_proxy: FaultProxy | None = None
    """what can disturb the calls between services"""
    traces: Traces | None = None
    """the tracing backend"""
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
    stop_when: Annotated[dict[str, StopCondition], BeforeValidator(each_named)] = {}
    """pages and Prometheus queries, each under a name, that end every fault of the run when they turn bad"""
    jobs: int = Field(default=2, ge=1)
    """how many scenarios may run at the same time: harmless ones, or those of profiles that share nothing"""
    shares_nothing: bool | None = None
    """whether its faults may overlap with those of other profiles that say so; unset: if it has only stores"""
    most_per_second: float = Field(default=300, ge=0.1)
    """the most requests or writes a second of one stream of traffic, at least 0.1; a low one makes scenarios long"""
    most_journeys: int = Field(default=12000, ge=600)
    """how often one scenario may do a journey that writes, at least 600; beyond that its result is not known"""
    own: dict[str, Any] = {}
    """what only one system's promises need"""

    @model_validator(mode="after")
    def _allows_known_hosts(self) -> Profile:
        hosts = sorted({one.name for one in self.outside.values()})
        for key in BY_HOST:
            if strange := [host for host in getattr(self.allow, key) if host not in hosts]:
                known = ", ".join(hosts) or "none"
                raise ValueError(f"allow.{key}: {strange[0]} is no store's `external.host`; the profile has {known}")
        return self

    @property
    def outside(self) -> Mapping[str, StoreSection]:
        """The stores outside the cluster, by name. They are not among `entries`."""
        return {name: entry for name, entry in self.stores.items() if not entry.has_pods}

    @property
    def stores(self) -> Mapping[str, StoreSection]:
        """Every store by its name, of whatever kind."""
        return {name: entry for key in KINDS for name, entry in getattr(self, key).items()}

    @property
    def nouns(self) -> list[str]:
        """What features may call a store here: "database", "cache", and the nouns of its own stores."""
        return nouns_of(key for key in KINDS if getattr(self, key))

    def promises_of_each(self, folder: str) -> bool:
        """Whether the features in this folder run once for each entry of `section(folder)`."""
        return folder in (*KINDS, "web", *self.nouns)

    @property
    def entries(self) -> Mapping[str, WorkloadSection]:
        """Everything that has pods, by its name."""
        stores = {name: entry for name, entry in self.stores.items() if entry.has_pods}
        companions = {word: one for name, store in stores.items() for word, one in store.companions(name).items()}
        return {**self.workloads, **stores, **companions}

    def kind_of(self, name: str) -> str:
        """The section that has the store of this name, or the store to which it is a companion; else empty."""
        stores = ((key, *one) for key in KINDS for one in getattr(self, key).items())
        return next((key for key, own, entry in stores if name == own or name in entry.companions(own)), "")

    def section(self, word: str) -> Mapping[str, Any]:
        """The entries under a key, or all stores that features call by this noun."""
        if word not in type(self).model_fields or word in self.nouns:
            return {name: entry for name, entry in self.stores.items() if entry.noun == word}
        found: Mapping[str, Any] = getattr(self, word)
        return found

    def entry(self, name: str) -> WorkloadSection:
        """An entry by its name; ValueError with the known names otherwise."""
        if found := self.workloads.get(name) or self.entries.get(name) or self.stores.get(name):
            return found
        raise ValueError(f'the profile has no "{name}"; it has {", ".join([*self.entries, *self.outside])}')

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
        return " and ".join(self.promises) or self.cluster.namespace

    def lacking(self, need: str) -> str:
        """Why a scenario tagged @needs.<need> cannot run here, as far as a profile can tell; empty when it can."""
        if reason := str(getattr(self.lacks, need, "")):
            return f"not possible here: {reason}"
        section, _, part = need.partition(".")
        if section not in ("workloads", *KINDS, "web", "fault_proxy", "traces", "own") and not (
            section in self.nouns or (part in STORE_NEEDS and is_noun(section))
        ):
            return ""
        found: Any = self.section(section)
        if section == "own":
            return "" if found.get(part) else why_shut(self.promises, part)
        if isinstance(found, dict):
            if found and all(one in self.outside.values() for one in found.values()):
                return self._lacking_outside(list(found.values()), part)
            there = any(getattr(one, f"has_{part}", getattr(one, part or "name", True)) for one in found.values())
        else:
            there = found is not None
        return "" if there else _ABSENT.get(part, f"the profile names no {(part or section).replace('_', ' ')}")

    def _lacking_outside(self, stores: Sequence[StoreSection], part: str) -> str:
        having = [one for one in stores if getattr(one, f"has_{part}", getattr(one, part or "name", True))]
        if not having:
            keyed = part == "fail_over" or part in (stores[0].outside_keys or ())
            return f"the profile names no `{part}` for it" if keyed else NO_PODS
        return min(self.allow.why_no_fail_over(one.name) for one in having) if part == "fail_over" else ""
