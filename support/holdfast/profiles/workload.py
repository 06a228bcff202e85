"""A workload as a profile describes it: what every application, database and cache has."""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import dataclass

from pydantic import Field, field_validator, model_validator

from holdfast.profiles import values
from holdfast.profiles.section import Section
from holdfast.profiles.values import Name, NameOrEmpty, Quantity


class Autoscaler(Section):
    """What was agreed about growth."""

    name: Name
    """the HorizontalPodAutoscaler"""
    min: int = Field(ge=1)
    """the autoscaler's minReplicas"""
    max: int = Field(ge=1)
    """the autoscaler's maxReplicas"""
    cpu_percent: int
    """the target CPU utilization, in percent of a pod's request"""
    memory_average: Quantity = ""
    """the target memory use of a pod, such as 280Mi; empty: it does not count"""
    # On the node of the reference 45 to 92 with the customers beside them are needed for one pod more, from day
    # to day. A load peak begins with a sixth and is made larger by what it costs, so this need not be exact.
    peak_per_s: int = Field(72, ge=1)
    """requests a second at which one pod more is needed, roughly"""

    @model_validator(mode="after")
    def _has_room(self) -> Autoscaler:
        if self.min > self.max:
            raise ValueError(f"min {self.min} is more than max {self.max}")
        return self


class Volume(Section):
    """The volume of each pod."""

    claim: Name
    """the name of the volumeClaimTemplate"""
    size: Quantity
    """the size that was agreed, such as 1Gi"""
    path: str
    """where it is mounted"""


class AtLeast(Section):
    """A number of pods that may be larger."""

    at_least: int = Field(ge=1)
    """the smallest number"""


@dataclass(frozen=True, slots=True)
class Operated:
    """A custom resource that owns pods. Its kind must be registered in `holdfast.kube.kinds`."""

    kind: str
    name: str
    selector: str
    container: str


class WorkloadSection(Section):
    """Pods of one kind. Selector and container are those of the workload itself unless they are named here."""

    deployment: str | list[str] = ""
    """the Deployment, or all that serve behind one Service, such as a canary and its stable one"""
    statefulset: str | list[str] = ""
    """the StatefulSet, or all that have its members"""
    daemonset: NameOrEmpty = ""
    """the DaemonSet"""
    owner: str = Field("", pattern=r"^([A-Z]\w*/[a-z0-9][a-z0-9.-]*(,[a-z0-9][a-z0-9.-]*)*)?$")
    """<Kind>/<name> of any other owner of its ReplicaSets or pods, such as Rollout/site; several: <Kind>/<a>,<b>"""
    replicas: int | AtLeast = 1
    """how many pods there must be in all, or {at_least: 2}; an autoscaler decides it within its own bounds"""
    autoscaler: Autoscaler | None = None
    """what was agreed about growth"""
    selector: str = ""
    """the labels of the pods, as `kubectl get pods -l` takes them"""
    container: NameOrEmpty = ""
    """the container that does the work; empty: the first one"""
    port: int = Field(0, ge=0, le=65535)
    """the port on which a pod listens"""
    service: str | list[str] = ""
    """the Service or Services in front, each with its ports when they differ: `orders:80,8000`"""
    health: str = ""
    """the page that a pod answers with 200 when it serves"""
    health_port: int = Field(0, ge=0, le=65535)
    """the port of that page; 0: `port`"""
    grpc: int = Field(0, ge=0, le=65535)
    """the port on which a pod speaks gRPC; its health is checked there, too (grpc.health.v1)"""
    volume: Volume | None = None
    """the volume of each pod"""
    reaches: list[str] | None = None
    """the names of all entries that it may reach; everything else must be closed to it"""
    stateless: str = ""
    """why an application's pods hold no data that must be kept, although a finding suggests it; not for stores"""

    @field_validator("stateless", mode="before")
    @classmethod
    def _is_a_reason_of_an_application(cls, given: object) -> object:
        if given and cls is not WorkloadSection:
            raise ValueError("only an entry of `workloads` can be stateless; for a store, use `allow.data_loss`")
        return values.consent(given)

    @field_validator("deployment", "statefulset")
    @classmethod
    def _are_names(cls, named: str | list[str]) -> str | list[str]:
        names = list(dict.fromkeys(filter(None, map(values.name, [named] if isinstance(named, str) else named))))
        return names if len(names) > 1 else "".join(names)

    @field_validator("health")
    @classmethod
    def _as_kubernetes_takes_it(cls, page: str) -> str:
        return page and f"/{page.removeprefix('/')}"

    @field_validator("service")
    @classmethod
    def _ports_are_numbers(cls, named: str | list[str]) -> str | list[str]:
        for one in [named] if isinstance(named, str) else named:
            service, colon, ports = one.partition(":")
            numbers = re.fullmatch(r"\d{1,5}(, ?\d{1,5})*", ports) and max(map(int, ports.split(","))) <= 65535
            if colon and not numbers:
                raise ValueError("ports are numbers up to 65535")
            values.name(service)
        return named

    @model_validator(mode="after")
    def _can_be_found(self) -> WorkloadSection:
        if not self.has_pods:
            return self
        if sum(map(bool, (self.deployment, self.statefulset, self.daemonset, self.owner, self.operated))) != 1:
            raise ValueError("name one of deployment, statefulset, daemonset, owner")
        if len(self.names) > 1 and (self.volume or self.autoscaler):
            raise ValueError("volume and autoscaler are those of one workload; with several, leave them out")
        return self

    @property
    def has_pods(self) -> bool:
        """False for a store outside the cluster."""
        return True

    @property
    def operated(self) -> Operated | None:
        """The custom resource whose operator makes the pods, in the place of a workload."""
        return None

    @property
    def names(self) -> list[str]:
        """The names of all its objects."""
        own = self.deployment or self.statefulset or self.daemonset or self.owner.partition("/")[2].split(",")
        named = self.operated.name if self.operated else own
        return [named] if isinstance(named, str) else named

    @property
    def name(self) -> str:
        return self.names[0]

    @property
    def kind(self) -> str:
        if self.operated or self.owner:
            return self.operated.kind if self.operated else self.owner.partition("/")[0]
        return "Deployment" if self.deployment else "StatefulSet" if self.statefulset else "DaemonSet"

    @property
    def least(self) -> int:
        """The smallest number of pods with which it is complete."""
        if self.autoscaler:
            return self.autoscaler.min
        return self.replicas.at_least if isinstance(self.replicas, AtLeast) else self.replicas

    @property
    def services(self) -> Mapping[str, frozenset[int]]:
        """The Services in front of it, each with the ports that it must publish."""
        named = [self.service] if isinstance(self.service, str) else self.service
        pairs = [text.partition(":") for text in named if text]
        return {
            name: frozenset(map(int, ports.split(","))) if ports else frozenset({self.port}) for name, _, ports in pairs
        }
