"""The profile keys that all workloads share, whether they are applications or stores."""

from __future__ import annotations

import inspect
import re
from collections.abc import Mapping
from dataclasses import dataclass

from pydantic import Field, field_validator, model_validator

from holdfast.profiles import values
from holdfast.profiles.section import Section
from holdfast.profiles.values import Name, NameOrEmpty, NamespaceOrEmpty, Quantity

_KUBERNETES_KEYS = ("deployment", "statefulset", "daemonset", "owner", "autoscaler", "selector", "volume")


class Autoscaler(Section):
    """The expected settings of a workload's HorizontalPodAutoscaler."""

    name: Name
    """the name of the HorizontalPodAutoscaler"""
    min: int = Field(ge=1)
    """the autoscaler's minReplicas"""
    max: int = Field(ge=1)
    """the autoscaler's maxReplicas"""
    cpu_percent: int
    """the target CPU utilization, in percent of a pod's request"""
    memory_average: Quantity = ""
    """the target memory use of a pod, such as 280Mi, if the autoscaler has one"""
    # The reference system needs 45 to 92, on top of its customers' traffic, depending on the day. This need not be
    # exact: a load spike starts at a sixth of it, and is raised according to the resource use that it causes.
    peak_per_s: int = Field(72, ge=1)
    """roughly the requests per second at which one more pod is needed"""

    @model_validator(mode="after")
    def _check_min_and_max(self) -> Autoscaler:
        if self.min > self.max:
            raise ValueError(f"min {self.min} is more than max {self.max}")
        return self


class Volume(Section):
    """The volume of each pod."""

    claim: Name
    """the name of the volumeClaimTemplate"""
    size: Quantity
    """the expected size, such as 1Gi"""
    path: str
    """the mount path"""


class AtLeast(Section):
    """A minimum number of pods."""

    at_least: int = Field(ge=1)
    """the minimum number of pods"""


@dataclass(frozen=True, slots=True)
class OperatorResource:
    """A custom resource that owns pods. Its kind must be registered in `holdfast.kube.kinds`."""

    kind: str
    name: str
    selector: str
    container: str


class WorkloadSection(Section):
    """The pods of an application or a store.

    Set one of `deployment`, `statefulset`, `daemonset` and `owner`. By default, holdfast reads the selector and the
    container from the cluster. With `compose`, set `service` instead.
    """

    deployment: str | list[str] = ""
    """the name of the Deployment. Give a list if several are behind one Service, such as a stable one and its canary"""
    statefulset: str | list[str] = ""
    """the name of the StatefulSet. Give a list if the members are spread over several"""
    daemonset: NameOrEmpty = ""
    """the name of the DaemonSet"""
    owner: str = Field("", pattern=r"^([A-Z]\w*/[a-z0-9][a-z0-9.-]*(,[a-z0-9][a-z0-9.-]*)*)?$")
    """any other owner of the ReplicaSets or pods, as <Kind>/<name>, such as Rollout/site. Write several as
    <Kind>/<a>,<b>"""
    namespace: NamespaceOrEmpty = ""
    """the namespace of its pods, Services and Secrets, if that is not `cluster.namespace`"""
    replicas: int | AtLeast = 1
    """the total number of pods, or a minimum such as {at_least: 2}. With `autoscaler`, the autoscaler's bounds apply
    instead"""
    autoscaler: Autoscaler | None = None
    """the expected settings of its HorizontalPodAutoscaler"""
    selector: str = ""
    """the labels of the pods, as `kubectl get pods -l` takes them"""
    container: NameOrEmpty = ""
    """the main container. By default, holdfast takes kubectl's default container, then the one with `port`, then the
    first"""
    port: int = Field(0, ge=0, le=65535)
    """the port on which a pod listens"""
    service: str | list[str] = ""
    """the name of its Service, or a list; with `compose`, its Compose service. Add the ports if they differ from
    `port`, as in `orders:80,8000`"""
    health: str = ""
    """the path of a health page that returns 200 when the pod is ready"""
    health_port: int = Field(0, ge=0, le=65535)
    """the port of the health page, if that is not `port`"""
    grpc: int = Field(0, ge=0, le=65535)
    """the port on which a pod serves gRPC. holdfast then also checks its health with grpc.health.v1"""
    volume: Volume | None = None
    """the volume of each pod"""
    reaches: list[str] | None = None
    """the workloads and stores that its pods may connect to. NetworkPolicies must block connections to all others"""
    stateless: str = ""
    """why the application's pods hold no data that must be kept, although a finding suggests that they do"""

    @field_validator("stateless", mode="before")
    @classmethod
    def _validate_stateless(cls, value: object) -> object:
        """Require `stateless` to be a real reason, and allow it only for applications."""
        if value and cls is not WorkloadSection:
            raise ValueError("only an entry of `workloads` can be stateless; for a store, use `allow.data_loss`")
        return values.validate_opt_in(value)

    @field_validator("deployment", "statefulset")
    @classmethod
    def _validate_workload_names(cls, value: str | list[str]) -> str | list[str]:
        """Validate and deduplicate the Kubernetes names. Return a single name as a string."""
        items = [value] if isinstance(value, str) else value
        names = list(dict.fromkeys(values.validate_name(item) for item in items if item))
        return names if len(names) > 1 else "".join(names)

    @field_validator("health")
    @classmethod
    def _add_leading_slash(cls, page: str) -> str:
        return page and f"/{page.removeprefix('/')}"

    @field_validator("service")
    @classmethod
    def _validate_service_ports(cls, value: str | list[str]) -> str | list[str]:
        """Require each Service to be written as `name` or `name:port,port`."""
        for text in [value] if isinstance(value, str) else value:
            service, colon, ports = text.partition(":")
            numbers = re.fullmatch(r"\d{1,5}(, ?\d{1,5})*", ports) and max(map(int, ports.split(","))) <= 65535
            if colon and not numbers:
                raise ValueError("ports must be numbers up to 65535")
            values.validate_name(service)
        return value

    @model_validator(mode="after")
    def _require_one_workload_kind(self) -> WorkloadSection:
        """Require exactly one of `deployment`, `statefulset`, `daemonset` and `owner`, or an operator's resource."""
        if not self.has_pods:
            return self
        if values.VALIDATED_PLATFORM.get() != values.KUBERNETES:
            self._check_without_cluster()
        elif sum(map(bool, (self.deployment, self.statefulset, self.daemonset, self.owner, self.operated))) != 1:
            raise ValueError("name one of deployment, statefulset, daemonset, owner")
        if len(self.names) > 1 and (self.volume or self.autoscaler):
            raise ValueError("volume and autoscaler apply to a single workload; with several, leave them out")
        return self

    def _check_without_cluster(self) -> None:
        """Require an entry with instances to name one Compose service, and nothing that only Kubernetes has."""
        keys = [key for key in _KUBERNETES_KEYS if getattr(self, key)]
        keys += ["namespace"] if self.kubernetes_namespace else []
        if values.VALIDATED_PLATFORM.get() == values.REMOTE:
            if keys or self.operated:
                raise ValueError("it runs on Kubernetes, so the profile needs `cluster: {namespace: NAME}`")
            raise ValueError(
                "the profile says nowhere where this runs: add `cluster` or `compose`, or give a store's address "
                "as `external: {host: HOST}`"
            )
        if keys or self.operated:
            raise ValueError(
                f"{', '.join(keys) or 'an operator'} is for Kubernetes: with `compose`, name its `service`"
            )
        if not self.names:
            raise ValueError("name its Compose service with the key `service`")

    @property
    def has_pods(self) -> bool:
        """Whether the entry runs in the cluster. It is False only for an external store."""
        return True

    @property
    def kubernetes_namespace(self) -> str:
        """The key `namespace`, unless a plugin defines that key to mean something else, such as a prefix for data."""
        if not self.namespace:
            return ""
        definer = next(cls for cls in type(self).__mro__ if "namespace" in inspect.get_annotations(cls))
        return self.namespace if definer is WorkloadSection else ""

    @property
    def operated(self) -> OperatorResource | None:
        """The custom resource whose operator creates the pods directly, or None for an ordinary workload."""
        return None

    @property
    def is_compose_service(self) -> bool:
        """Whether only `service` names the entry's instances, as in a profile with `compose`."""
        return self.has_pods and not (
            self.deployment or self.statefulset or self.daemonset or self.owner or self.operated
        )

    @property
    def names(self) -> list[str]:
        """The names of the entry's Deployments, StatefulSets or other pod owners, or of its Compose services."""
        if self.operated:
            return [self.operated.name]
        if self.is_compose_service:  # not from `services`, whose default in a store depends on the name
            texts = [self.service] if isinstance(self.service, str) else self.service
            return [text.partition(":")[0] for text in texts if text]
        names = self.deployment or self.statefulset or self.daemonset or self.owner.partition("/")[2].split(",")
        return [names] if isinstance(names, str) else names

    @property
    def name(self) -> str:
        """The Kubernetes name of the entry's first workload."""
        return self.names[0]

    @property
    def kind(self) -> str:
        """The Kubernetes kind of the entry's workloads, such as "Deployment"."""
        if self.operated:
            return self.operated.kind
        if self.is_compose_service:
            return "service"
        if self.owner:
            return self.owner.partition("/")[0]
        if self.deployment:
            return "Deployment"
        return "StatefulSet" if self.statefulset else "DaemonSet"

    @property
    def min_pods(self) -> int:
        """The minimum number of pods that the workload must have to be healthy."""
        if self.autoscaler:
            return self.autoscaler.min
        return self.replicas.at_least if isinstance(self.replicas, AtLeast) else self.replicas

    @property
    def services(self) -> Mapping[str, frozenset[int]]:
        """The workload's Services by name, each with the ports that it must expose."""
        texts = [self.service] if isinstance(self.service, str) else self.service
        pairs = [text.partition(":") for text in texts if text]
        return {
            name: frozenset(map(int, ports.split(","))) if ports else frozenset({self.port}) for name, _, ports in pairs
        }
