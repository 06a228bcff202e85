"""Clusters for the platform: each is a namespace with a quota, and an access file that opens nothing else.

Uses holdfast's internal modules to make namespaces that holdfast removes after a killed run, and to read and kill their
pods.
"""

from __future__ import annotations

import base64
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from decimal import Decimal
from typing import Any, Protocol

import yaml

from holdfast import Cluster, Pod, Unknown, World
from holdfast.faults.crashes import PodsKilled
from holdfast.kube.workloads import is_ready
from holdfast.observer.probe_pods import ProbePods, remove_left
from holdfast.plugin.discovery import Json, amount
from holdfast.plugin.faults import Fault
from holdfast.scenario.platform.workloads import read_pod
from holdfast_examples.bud_stack.binding.checks import nothing_wrong, often
from holdfast_examples.bud_stack.binding.settings import Own
from holdfast_examples.common.binding.doors import demand_open

MARK, MODEL = "bud-cluster-config", "bud.dev/endpoint"  # the ConfigMap of the platform, and the label with a name
OBJECTS = ("deployments", "services", "configmaps")  # of a deployed model
SERVER = "https://kubernetes.default.svc"
USUAL_PODS = 8
_ROOM = {"requests.cpu": "200m", "requests.memory": "512Mi"}  # for so many instances of a usual model
_NAME, _RBAC = "platform", "rbac.authorization.k8s.io"  # of the account and everything that gives it rights
_TOKEN_S = 3600  # longer than any scenario
_MANAGING = ["get", "list", "create", "patch", "delete"]


@dataclass(eq=False)
class Target:
    """One of them."""

    cluster: Cluster
    namespace: str
    price: float  # of a core for an hour
    authority: str = field(repr=False)
    token: str = field(default="", repr=False)
    undo: list[Callable[[], None]] = field(default_factory=list)

    def access_file(self, server: str = SERVER, token: str = "") -> str:
        """The one that opens it, or one that leads elsewhere, or has another credential."""
        return access_file(server, self.namespace, self.authority, token or self.token)

    def let_in(self) -> None:
        """The platform has its rights here."""
        self.cluster.create("rolebindings", _binding("Role", {"name": _NAME}, self.namespace), self.namespace)

    def lock_out(self) -> None:
        """It has them no more."""
        self.cluster.delete("rolebindings", _NAME, self.namespace)

    def listed(self, kind: str, model: str = "") -> list[Json]:
        """The objects of a kind that belong to the model with this name, or to any."""
        return self.cluster.list(kind, self.namespace, f"{MODEL}={model}" if model else MODEL)

    def objects(self, model: str = "", kinds: Sequence[str] = OBJECTS) -> list[str]:
        """The same of several kinds, by name."""
        return [f"{kind}/{one['metadata']['name']}" for kind in kinds for one in self.listed(kind, model)]

    def instances(self, model: str) -> list[Pod]:
        """Those of a model that are ready and stay."""
        return [pod for pod in map(read_pod, self.listed("pods", model)) if pod.ready and not pod.leaving]

    def prepare_kill(self, pod: Pod, image: str) -> Fault:
        """Return a fault that is ready to kill a pod of this cluster. `image` is that of the observer."""
        fault = PodsKilled(self.namespace, [pod.name])
        fault.precheck(self.cluster)
        fault.arm(self.cluster, image)
        return fault

    def marked_as(self) -> str:
        """The id that the platform has left in it; empty when there is none."""
        found = self.cluster.list("configmaps", self.namespace, fields=f"metadata.name={MARK}")
        return str(found[0]["data"]["cluster_id"]) if found else ""

    def quota(self) -> Json:
        """What it allows and what is used, as the cluster itself says."""
        return dict(self.cluster.list("resourcequotas", self.namespace)[0].get("status", {}))

    def room_for(self, model: Mapping[str, Any]) -> int:
        """How many more instances of a model of the catalogue it can carry."""
        quota, cores, memory = self.quota(), f"{model['need_cpu_m']}m", f"{model['need_memory_mi']}Mi"
        free: dict[str, Decimal] = {
            key: amount(most) - amount(quota["used"][key]) for key, most in quota["hard"].items()
        }
        return int(min(free["requests.cpu"] // amount(cores), free["requests.memory"] // amount(memory), free["pods"]))

    def remove(self) -> None:
        """With everything in it, and the rights that belong to it."""
        for action in self.undo:
            action()


def count_ready(nodes: Iterable[Json]) -> int:
    """Return how many of these nodes are Ready."""
    return sum(is_ready(node) for node in nodes)


def access_file(server: str, namespace: str, authority: str, token: str) -> str:
    """A kubeconfig."""
    trusted = base64.b64encode(authority.encode()).decode()
    return yaml.safe_dump(
        {
            "apiVersion": "v1",
            "kind": "Config",
            "current-context": _NAME,
            "contexts": [{"name": _NAME, "context": {"cluster": _NAME, "user": _NAME, "namespace": namespace}}],
            "clusters": [{"name": _NAME, "cluster": {"server": server, "certificate-authority-data": trusted}}],
            "users": [{"name": _NAME, "user": {"token": token}}],
        }
    )


class _Owner(Protocol):
    """The part of `Platform` that `make` needs."""

    world: World
    targets: list[Target]

    @property
    def own(self) -> Own: ...

    def unique(self) -> str: ...


def make(system: _Owner, pods: int = USUAL_PODS, price: float = 1.0, verbs: Sequence[str] = _MANAGING) -> Target:
    """A new one. It is a home of strangers, so whoever looks for what killed runs have left finds it.

    Raises Unknown where the profile does not allow it.
    """
    installation = system.world.installation
    demand_open(installation.profile, "clusters", "platform_tables")
    if not system.own.clusters:
        raise Unknown("the profile allows no `clusters`; write @needs.own.clusters above the scenario")
    cluster, undo = installation.cluster, list[Callable[[], None]]()
    if system.world.suite.once.first("remove the clusters of killed runs"):
        remove_left(cluster)
    authority = cluster.get("configmaps", "kube-root-ca.crt", installation.namespace)["data"]["ca.crt"]
    name = system.unique()  # first: from here on the scenario's clusters are removed at its end
    home = ProbePods(
        cluster, installation.run, lambda _, action: undo.append(action), installation.profile.observer
    ).namespace()
    system.targets.append(target := Target(cluster, home, price, authority, undo=undo))
    priced = {"name": _NAME, "annotations": {"bud.dev/price-per-core-hour": str(price)}}
    cluster.create("resourcequotas", {"metadata": priced, "spec": {"hard": {**_ROOM, "pods": str(pods)}}}, home)
    cluster.create("serviceaccounts", {"metadata": {"name": _NAME}}, home)
    rules = [
        {"apiGroups": ["apps"], "resources": ["deployments"], "verbs": list(verbs)},
        {"apiGroups": [""], "resources": ["services", "configmaps"], "verbs": list(verbs)},
        {"apiGroups": [""], "resources": ["pods", "resourcequotas"], "verbs": ["list"]},
    ]
    cluster.create("roles", {"metadata": {"name": _NAME}, "rules": rules}, home)
    target.let_in()
    owner = {"apiVersion": "v1", "kind": "Namespace", "name": home}
    owned = {"name": name, "ownerReferences": [owner | {"uid": cluster.get("namespaces", home)["metadata"]["uid"]}]}
    machines = [{"apiGroups": [""], "resources": ["nodes"], "verbs": ["list"]}]
    cluster.create("clusterroles", {"metadata": owned, "rules": machines})
    cluster.create("clusterrolebindings", _binding("ClusterRole", owned, home))
    target.token = cluster.token(_NAME, home, _TOKEN_S)
    counted, within = nothing_wrong("a quota that counts"), system.world.suite.limits.at_rest
    reason = "The suite's own cluster must take instances"
    system.world.eventually(
        lambda _: [] if target.quota().get("used") else ["not yet"], counted, within, reason, pause=often
    )
    return target


def _binding(kind: str, metadata: Json, namespace: str) -> Json:
    subject = {"kind": "ServiceAccount", "name": _NAME, "namespace": namespace}
    role = {"apiGroup": _RBAC, "kind": kind, "name": metadata["name"]}
    return {"metadata": metadata, "roleRef": role, "subjects": [subject]}
