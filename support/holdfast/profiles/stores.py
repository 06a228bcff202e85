"""The profile keys that all stores share, and the registry of installed kinds of stores."""

from __future__ import annotations

import inspect
from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from typing import Any, ClassVar, Literal, Protocol, get_args

from pydantic import Field, field_validator, model_validator

from holdfast.base.plugins import Plugins
from holdfast.profiles.external import External
from holdfast.profiles.values import REMOTE, VALIDATED_PLATFORM
from holdfast.profiles.workload import WorkloadSection
lazy from holdfast.profiles.tls import ClientTls

Noun = str  # what features call a store, whatever its technology: one word, such as "queue"
DATABASE, CACHE, QUEUE = "database", "cache", "queue"
Rules = Mapping[str, Mapping[str, list[str]]]  # use -> verbs -> kinds, as in runner/rbac.yaml
NO_PODS = "it runs outside the cluster, so it has no pods to query or to stop"
_EXTERNAL_KEYS = ("external", "fail_over", "back_within_s")


class Server(WorkloadSection):
    """The pods of a store, or of a companion that manages its failover, such as Sentinel."""

    # The protocol with which a NetworkPolicy check tests its port: PostgreSQL, Redis, HTTP, or a bare TCP connection.
    speaks: ClassVar[Literal["sql", "resp", "http", "tcp"]] = "http"
    by_pod: ClassVar[bool] = False  # whether clients connect to each pod, not to a Service
    keeps_data: ClassVar[bool] = False  # of a companion: whether its pods are guarded as the store's primary is
    spread: ClassVar[bool] = True  # whether its pods are expected on every node, so that none is moved for a fault

    @classmethod
    def rejected_keys(cls) -> set[str]:
        """Return the keys that only applications, stores or external stores may have, as far as this is not one."""
        rejected = {"stateless"}
        if not issubclass(cls, StoreSection) and _is_inherited(cls, "namespace", WorkloadSection):
            rejected.add("namespace")  # a companion is in the namespace of its store
        if getattr(cls, "outside_keys", None) is None:
            rejected.update(key for key in _EXTERNAL_KEYS if _is_inherited(cls, key, StoreSection))
            if "tls" in cls.model_fields and ClientTls in get_args(cls.model_fields["tls"].annotation):
                rejected.add("tls.authority")
        return rejected

    @model_validator(mode="after")
    def _reject_tls_authority_for_pods(self) -> Server:
        tls = getattr(self, "tls", None)
        if self.has_pods and isinstance(tls, ClientTls) and tls.authority:
            raise ValueError(
                "tls.authority is only for a store with `external`, because pods are reached by IP address"
            )
        return self

    @property
    def manager_port(self) -> int:
        """The port of a failover manager that runs in each pod; 0 when there is none."""
        return 0

    @property
    def client_service(self) -> str:
        """The Service through which clients reach the primary, which may be a proxy's; empty when there is none."""
        return ""

    def labels_behind(self, service: str) -> Mapping[str, str]:
        """Return the role labels, such as the primary's, that pods behind this Service must have, if any."""
        del service
        return {}


class StoreSection(Server):
    """One store, such as a database, a cache or a queue."""

    noun: ClassVar[Noun] = DATABASE
    runs_sql: ClassVar[bool] = False  # whether a query of `existing_data` can name it; see `SummarizesRows`
    has_leader: ClassVar[bool] = True  # false where every member takes writes; true also for a leader per partition
    # Whether this kind supports all general features for its noun. If not, upgrading holdfast adds no faults for it.
    all_promises: ClassVar[bool] = False
    # Whether its members have been shown to form their cluster again after all were killed. If not: `recovered_by`.
    recovers_from_outage: ClassVar[bool] = False
    companion_keys: ClassVar[Mapping[str, str]] = {}  # key of a nested Server -> the suffix of its entry's name
    # The keys of this kind that are also valid with `external`. None means that this kind cannot be external.
    outside_keys: ClassVar[Collection[str] | None] = None

    external: External | None = None
    """the store's address, if it runs outside the cluster. The keys about pods and Services are then not allowed"""
    fail_over: list[str] = Field([], repr=False)
    """the command that makes the provider fail an `external` store over, as a list of arguments. It runs without a
    shell"""
    back_within_s: float = Field(120, gt=0, le=600)
    """for how many seconds writes may fail after `fail_over` is run, at most 600"""
    recovered_by: str = ""
    """the operator or other mechanism that recovers the store after it has lost all members or its quorum. Set it to
    enable those faults where holdfast has not verified that the store recovers"""

    @model_validator(mode="before")
    @classmethod
    def _drop_empty_tls(cls, entry: Any) -> Any:
        """Treat `tls:` without a value as not set, because only `tls: false` opts out of TLS."""
        if isinstance(entry, dict) and "tls" in entry and entry["tls"] is None:
            return {key: value for key, value in entry.items() if key != "tls"}
        return entry

    @field_validator("fail_over", mode="before")
    @classmethod
    def _validate_fail_over_command(cls, value: Any) -> Any:
        """Require a non-empty list of arguments. Errors never repeat the value, because it may hold a secret."""
        if not isinstance(value, list) or not value:
            raise ValueError("write a list, the program first: [aws, rds, failover-db-cluster, ...]")
        arguments = [str(argument) if type(argument) is int else argument for argument in value]
        if (
            not all(isinstance(argument, str) and "\0" not in argument for argument in arguments)
            or not arguments[0].strip()
        ):
            raise ValueError("each argument must be a string, and the first names the program; quote other values")
        return arguments

    @field_validator("external")
    @classmethod
    def _default_external_port(cls, value: External | None) -> External | None:
        """Fill in this kind of store's default port if `external` has none."""
        if not isinstance(value, External) or value.port:
            return value
        return value.model_copy(update={"port": cls.model_fields["port"].default})

    @model_validator(mode="after")
    def _check_external_keys(self) -> StoreSection:
        """Reject keys about pods for an external store, and keys about external stores for one in the cluster."""
        fields = type(self).model_fields
        set_keys = [key for key, field in fields.items() if getattr(self, key) != field.default]
        if "back_within_s" in set_keys and not self.fail_over:
            raise ValueError("back_within_s is the limit for `fail_over`: name that command, or leave it out")
        if self.has_pods:
            if self.fail_over:
                raise ValueError("fail_over is for a store with `external`; holdfast stops the pods of this one itself")
            return self
        if self.outside_keys is None:
            raise ValueError("this kind of store cannot be tested outside the cluster: leave out external")
        if invalid := [key for key in set_keys if key not in (*_EXTERNAL_KEYS, *self.outside_keys)]:
            hint = "; put the port under `external`" if "port" in invalid else ""
            raise ValueError(f"an external store has one address and no pods: leave out {', '.join(invalid)}{hint}")
        credentials = (getattr(self, "password", ""), getattr(getattr(self, "account", None), "secret", ""))
        if VALIDATED_PLATFORM.get() != REMOTE and any(credential.startswith("env:") for credential in credentials):
            raise ValueError("an external store has no container to read env:<VARIABLE> from: use <secret>/<key>")
        return self

    @model_validator(mode="after")
    def _reject_namespace_of_companion(self) -> StoreSection:
        for key in self.companion_keys:
            companion = getattr(self, key)
            if companion and companion.kubernetes_namespace:
                raise ValueError(f"{key} is always in the namespace of its store: set `namespace` only on the store")
        return self

    @property
    def has_pods(self) -> bool:
        return not isinstance(self.external, External)

    @property
    def names(self) -> list[str]:
        """The names of the store's Kubernetes workloads. An external store has none."""
        return super().names if self.has_pods else []

    @property
    def name(self) -> str:
        """The name of the store's first workload, or the host of an external store."""
        return super().name if self.has_pods or not self.external else self.external.host

    @property
    def has_no_leader(self) -> bool:
        return not self.has_leader

    @property
    def no_failover(self) -> bool:
        """Whether the store runs in the cluster without automatic failover."""
        return self.has_pods and not self.failover

    @property
    def copies(self) -> bool:
        """Whether the store has replicas."""
        return self.min_pods > 1

    @property
    def replication(self) -> bool:
        """Whether the store has replicas or a failover manager, and so can report which member is the primary."""
        return self.copies or bool(self.failover)

    @property
    def unproven_recovery(self) -> str:
        """A phrase for the part of this setup that is not known to recover from a total outage, or ""."""
        return "" if self.recovers_from_outage else "this kind of store"

    @property
    def failover(self) -> object:
        """A true value, such as the failover manager's settings, if the store fails over automatically."""
        return self.min_pods > 1

    @property
    def is_reached_by_pod_ip(self) -> bool:
        """Whether holdfast's writers know only the current pod's address, and so would not find its replacement."""
        return False

    @property
    def switchover(self) -> bool:
        """Whether holdfast can request a planned switchover of the primary."""
        return False

    def companions(self, name: str) -> Mapping[str, WorkloadSection]:
        """Return the workloads that belong to the store `name`, such as its Sentinels, by their entry names."""
        return {
            f"{name} {suffix}": companion
            for key, suffix in self.companion_keys.items()
            if (companion := getattr(self, key))
        }

    def workspace_files(self) -> Sequence[str]:
        """Return the paths of the workspace files that this entry refers to."""
        return ()

    def restore_namespaces(self) -> Mapping[str, Sequence[str]]:
        """Return each namespace into which a backup is restored, with the custom resources that are created there."""
        return {}

    def rbac(self) -> list[Rules]:
        """Return the additional RBAC rules that a run needs in the store's namespace."""
        return []


def _is_inherited(section: type[Server], key: str, base: type[WorkloadSection]) -> bool:
    """Return whether a section has this key from `base`. A plugin may define a key of the same name for itself."""
    definers = (parent for parent in section.__mro__ if key in inspect.get_annotations(parent))
    return next(definers, None) is base


class SectionKind(Protocol):
    """The members of a store plugin that profiles need. `holdfast.stores.common.store_kind.Kind` has them all."""

    title: str
    section: type[StoreSection]
    resources: Callable[[], Mapping[str, str]]
    needs: Mapping[str, str]
    requires: Sequence[str]


KINDS: Plugins[SectionKind] = Plugins("holdfast.stores", "holdfast.stores.*.kind:KIND")


def nouns_of(kinds: Iterable[str]) -> list[Noun]:
    """Return "database", "cache" and the generic names of these kinds of stores. This imports their plugins."""
    return list(dict.fromkeys([DATABASE, CACHE, *(KINDS[key].section.noun for key in kinds)]))


def is_noun(word: str) -> bool:
    """Return whether a word is the generic name of a store, such as "queue". This may import every store plugin."""
    return word in (DATABASE, CACHE, QUEUE) or word in nouns_of(KINDS)


def member_of(noun: Noun) -> str:
    """Return what features call one member of a store: "database", or for example "cache server"."""
    return noun if noun == DATABASE else f"{noun} server"
