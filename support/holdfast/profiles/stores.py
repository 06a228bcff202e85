"""What a profile says of any store, and the kinds of stores that are installed."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from typing import Any, ClassVar, Literal, Protocol

from pydantic import Field, field_validator, model_validator

from holdfast.base.plugins import Plugins
from holdfast.profiles.external import External
from holdfast.profiles.tls import ClientTls
from holdfast.profiles.workload import WorkloadSection

Noun = str  # what features call a store, whatever its technology: one word, such as "queue"
DATABASE, CACHE, QUEUE = "database", "cache", "queue"
Rules = Mapping[str, Mapping[str, list[str]]]  # use -> verbs -> kinds, as in runner/rbac.yaml
NO_PODS = "it runs outside the cluster, so it has no pods to ask or to stop"
_OF_OUTSIDE = ("external", "fail_over", "back_within_s")


class Server(WorkloadSection):
    """The pods of a store, or of a companion that fails it over."""

    # How a NetworkPolicy check greets its port: as PostgreSQL, as Redis, by HTTP, or with a mere connection.
    speaks: ClassVar[Literal["sql", "resp", "http", "tcp"]] = "http"
    by_pod: ClassVar[bool] = False  # whether clients connect to each pod, not to a Service
    keeps_data: ClassVar[bool] = False  # of a companion: whether its pods are guarded as the store's primary is
    spread: ClassVar[bool] = True  # whether its pods are expected on every node, so that none is moved for a fault

    @model_validator(mode="after")
    def _is_verified_by_name(self) -> Server:
        tls = getattr(self, "tls", None)
        if self.has_pods and isinstance(tls, ClientTls) and tls.authority:
            raise ValueError("tls.authority is for a store with `external`: pods are reached by their addresses")
        return self

    @property
    def manager_port(self) -> int:
        """The port of a failover manager that runs in each pod; 0 when there is none."""
        return 0

    @property
    def way_in(self) -> str:
        """The Service through which clients reach the primary, which may be a proxy's; empty when there is none."""
        return ""

    def labels_behind(self, service: str) -> Mapping[str, str]:
        """The labels of the pods that this Service must select, where that depends on their role."""
        del service
        return {}


class StoreSection(Server):
    """One store, such as a database, a cache or a queue."""

    noun: ClassVar[Noun] = DATABASE
    has_leader: ClassVar[bool] = True  # false where every member takes writes; true also for a leader per partition
    # Whether the kind is written for all general features of its noun. One that is not gains no fault by an upgrade.
    all_promises: ClassVar[bool] = False
    # Whether its members have been shown to form their cluster again after all were killed. If not: `recovered_by`.
    recovers_from_outage: ClassVar[bool] = False
    companion_keys: ClassVar[Mapping[str, str]] = {}  # key of a nested Server -> what follows the store's name for it
    # Its own keys that hold outside the cluster, too. None: this kind cannot be outside.
    outside_keys: ClassVar[Collection[str] | None] = None

    external: External | None = None
    """its address, if it runs outside the cluster; it then has no key about pods or Services"""
    fail_over: list[str] = Field([], repr=False)
    """with `external`: the command that makes its provider fail it over, as a list of arguments that no shell sees"""
    back_within_s: float = Field(120, gt=0, le=600)
    """with `fail_over`: the seconds for which writes may stop in that failover, at most 600"""
    recovered_by: str = ""
    """what brings it back without a person after it has lost all members or its quorum, such as an operator; allows
    those faults where automatic recovery has not been shown"""

    @field_validator("fail_over", mode="before")
    @classmethod
    def _is_a_command(cls, given: Any) -> Any:
        """Never says what was given: an argument may be a secret."""
        if not isinstance(given, list) or not given:
            raise ValueError("write a list, the program first: [aws, rds, failover-db-cluster, ...]")
        words = [str(one) if type(one) is int else one for one in given]
        if not all(isinstance(one, str) and "\0" not in one for one in words) or not words[0].strip():
            raise ValueError("each argument is text, and the first names the program; put others in quotes")
        return words

    @field_validator("external")
    @classmethod
    def _has_a_port(cls, given: External | None) -> External | None:
        if not isinstance(given, External) or given.port:
            return given
        return given.model_copy(update={"port": cls.model_fields["port"].default})

    @model_validator(mode="after")
    def _is_inside_or_outside(self) -> StoreSection:
        fields = type(self).model_fields
        named = [key for key, field in fields.items() if getattr(self, key) != field.default]
        if "back_within_s" in named and not self.fail_over:
            raise ValueError("back_within_s is the limit for `fail_over`: name that command, or leave it out")
        if self.has_pods:
            if self.fail_over:
                raise ValueError("fail_over is for a store with `external`; holdfast stops the pods of this one itself")
            return self
        if self.outside_keys is None:
            raise ValueError("this kind of store cannot be tested outside the cluster: leave out external")
        if wrong := [key for key in named if key not in (*_OF_OUTSIDE, *self.outside_keys)]:
            port = "; the port belongs into external" if "port" in wrong else ""
            raise ValueError(f"with external it has one address and no pods: leave out {', '.join(wrong)}{port}")
        places = (getattr(self, "password", ""), getattr(getattr(self, "account", None), "secret", ""))
        if any(one.startswith("env:") for one in places):
            raise ValueError("with external there is no container for env:<VARIABLE>: name <secret>/<key>")
        return self

    @property
    def has_pods(self) -> bool:
        return not isinstance(self.external, External)

    @property
    def names(self) -> list[str]:
        return super().names if self.has_pods else []

    @property
    def name(self) -> str:
        """That of its first object, or its host."""
        return super().name if self.has_pods or not self.external else self.external.host

    @property
    def has_no_leader(self) -> bool:
        return not self.has_leader

    @property
    def no_failover(self) -> bool:
        return self.has_pods and not self.failover

    @property
    def copies(self) -> bool:
        """Whether it has replicas."""
        return self.least > 1

    @property
    def replication(self) -> bool:
        """Whether it can be asked which member leads."""
        return self.copies or bool(self.failover)

    @property
    def unproven_recovery(self) -> str:
        """What in this entry has not been shown to recover from a total outage. Empty if all of it has."""
        return "" if self.recovers_from_outage else "this kind of store"

    @property
    def failover(self) -> object:
        """What replaces a lost primary, or whether a leaderless store outlives a member; false when nothing does."""
        return self.least > 1

    @property
    def switchover(self) -> bool:
        """Whether the primary can be asked to hand over."""
        return False

    def companions(self, name: str) -> Mapping[str, WorkloadSection]:
        """Further entries of the profile that belong to the store of this name."""
        return {f"{name} {word}": one for key, word in self.companion_keys.items() if (one := getattr(self, key))}

    def workspace_files(self) -> Sequence[str]:
        """The files of the workspace that its keys name."""
        return ()

    def restored_in(self) -> Mapping[str, Sequence[str]]:
        """The namespace in which its backup is restored -> the custom resources that are made there."""
        return {}

    def rbac(self) -> list[Rules]:
        """What a run needs in the store's namespace beyond the usual permissions."""
        return []


class SectionKind(Protocol):
    """What profiles, tags and namespaces need of a kind of store. `holdfast.failover.store.Kind` is the whole."""

    title: str
    section: type[StoreSection]
    resources: Callable[[], Mapping[str, str]]
    needs: Mapping[str, str]
    requires: Sequence[str]


KINDS: Plugins[SectionKind] = Plugins("holdfast.stores", "holdfast.stores.*.kind:KIND")


def nouns_of(kinds: Iterable[str]) -> list[Noun]:
    """The nouns that features may use where these kinds of stores are in play. It imports these kinds."""
    return list(dict.fromkeys([DATABASE, CACHE, *(KINDS[key].section.noun for key in kinds)]))


def is_noun(word: str) -> bool:
    """Whether features call some installed kind of store so. It may import every kind."""
    return word in (DATABASE, CACHE, QUEUE) or word in nouns_of(KINDS)


def member_of(noun: Noun) -> str:
    """What features call one member of such a store."""
    return noun if noun == DATABASE else f"{noun} server"
