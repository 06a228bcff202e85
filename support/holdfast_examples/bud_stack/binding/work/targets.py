"""Test clusters for the platform: each is a namespace with a ResourceQuota, and a kubeconfig that is limited to it.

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
from holdfast.observer.probe_pods import ProbePods, remove_abandoned_namespaces
from holdfast.plugin.discovery import Json, amount
from holdfast.plugin.faults import Fault
from holdfast.scenario.platform.workloads import read_pod
from holdfast_examples.bud_stack.binding.checks import fast_polling, has_no_problems
from holdfast_examples.bud_stack.binding.settings import Own
from holdfast_examples.common.binding.capabilities import require_capabilities

MARKER_CONFIG_MAP = "bud-cluster-config"  # the ConfigMap that the platform creates in each of its clusters
MODEL_LABEL = "bud.dev/endpoint"  # the label that holds a deployed model's name
OBJECTS = ("deployments", "services", "configmaps")  # of a deployed model
SERVER = "https://kubernetes.default.svc"
DEFAULT_POD_QUOTA = 8
_QUOTA = {"requests.cpu": "200m", "requests.memory": "512Mi"}  # enough for eight pods of the default model
_NAME = "platform"  # of the ServiceAccount, and of its Role and RoleBinding
_RBAC_API_GROUP = "rbac.authorization.k8s.io"
_TOKEN_LIFETIME_S = 3600  # longer than any scenario
_REQUIRED_VERBS = ["get", "list", "create", "patch", "delete"]


@dataclass(eq=False)
class TargetCluster:
    """A temporary namespace that the platform treats as a cluster to deploy models to."""

    cluster: Cluster
    namespace: str
    price: float  # per core-hour
    ca_certificate: str = field(repr=False)
    token: str = field(default="", repr=False)
    undo: list[Callable[[], None]] = field(default_factory=list)

    def kubeconfig(self, token: str = "") -> str:
        """Return a kubeconfig for this namespace. Pass another token to get one that does not work."""
        return render_kubeconfig(SERVER, self.namespace, self.ca_certificate, token or self.token)

    def grant_access(self) -> None:
        """Create the RoleBinding that gives the platform access to this namespace."""
        self.cluster.create("rolebindings", _role_binding("Role", {"name": _NAME}, self.namespace), self.namespace)

    def lock_out(self) -> None:
        """Delete the RoleBinding that gives the platform access to this namespace."""
        self.cluster.delete("rolebindings", _NAME, self.namespace)

    def list_objects(self, kind: str, model: str = "") -> list[Json]:
        """Return the Kubernetes objects of this kind that belong to the named model, or by default to any model."""
        return self.cluster.list(kind, self.namespace, f"{MODEL_LABEL}={model}" if model else MODEL_LABEL)

    def object_names(self, model: str = "", kinds: Sequence[str] = OBJECTS) -> list[str]:
        """Return "kind/name" for each Kubernetes object of the named model, or by default of any model."""
        names = []
        for kind in kinds:
            names += [f"{kind}/{manifest['metadata']['name']}" for manifest in self.list_objects(kind, model)]
        return names

    def ready_pods(self, model: str) -> list[Pod]:
        """Return the model's pods that are ready and not terminating."""
        return [pod for pod in map(read_pod, self.list_objects("pods", model)) if pod.ready and not pod.leaving]

    def prepare_kill(self, pod: Pod, image: str) -> Fault:
        """Return a fault that is ready to kill a pod of this cluster. `image` is that of the observer."""
        fault = PodsKilled(self.namespace, [pod.name])
        fault.precheck(self.cluster)
        fault.arm(self.cluster, image)
        return fault

    def marked_cluster_id(self) -> str:
        """Return the cluster id from the platform's ConfigMap in this namespace, or "" if there is no such
        ConfigMap.
        """
        config_maps = self.cluster.list("configmaps", self.namespace, fields=f"metadata.name={MARKER_CONFIG_MAP}")
        return str(config_maps[0]["data"]["cluster_id"]) if config_maps else ""

    def quota(self) -> Json:
        """Return the status of the namespace's ResourceQuota, with its `hard` and `used` amounts."""
        return dict(self.cluster.list("resourcequotas", self.namespace)[0].get("status", {}))

    def free_pods_for(self, model: Mapping[str, Any]) -> int:
        """Return how many more pods of this catalogue model fit into the namespace's quota."""
        quota = self.quota()
        cores = f"{model['need_cpu_m']}m"
        memory = f"{model['need_memory_mi']}Mi"
        free: dict[str, Decimal] = {
            key: amount(limit) - amount(quota["used"][key]) for key, limit in quota["hard"].items()
        }
        return int(min(free["requests.cpu"] // amount(cores), free["requests.memory"] // amount(memory), free["pods"]))

    def remove(self) -> None:
        """Delete the namespace, and with it the ClusterRole and ClusterRoleBinding that it owns."""
        for action in self.undo:
            action()


def count_ready(nodes: Iterable[Json]) -> int:
    """Return how many of these nodes are Ready."""
    return sum(is_ready(node) for node in nodes)


def render_kubeconfig(server: str, namespace: str, authority: str, token: str) -> str:
    """Return a kubeconfig as YAML. `authority` is the CA certificate in PEM format."""
    ca_data = base64.b64encode(authority.encode()).decode()
    return yaml.safe_dump(
        {
            "apiVersion": "v1",
            "kind": "Config",
            "current-context": _NAME,
            "contexts": [{"name": _NAME, "context": {"cluster": _NAME, "user": _NAME, "namespace": namespace}}],
            "clusters": [{"name": _NAME, "cluster": {"server": server, "certificate-authority-data": ca_data}}],
            "users": [{"name": _NAME, "user": {"token": token}}],
        }
    )


class _Owner(Protocol):
    """The part of `Platform` that `create_cluster` needs."""

    world: World
    targets: list[TargetCluster]

    @property
    def own(self) -> Own: ...

    def unique_name(self) -> str: ...


def create_cluster(
    system: _Owner, pods: int = DEFAULT_POD_QUOTA, price: float = 1.0, verbs: Sequence[str] = _REQUIRED_VERBS
) -> TargetCluster:
    """Create a test cluster: a namespace with a quota of `pods`, in which the platform has these RBAC verbs.

    It is created like a namespace for probe pods, so the clean-up after a killed run finds it. Raise Unknown if the
    profile does not allow test clusters.
    """
    installation = system.world.installation
    require_capabilities(installation.profile, "clusters", "platform_tables")
    if not system.own.clusters:
        raise Unknown("this step needs `own.clusters: true` in the profile: tag the scenario with @needs.own.clusters")
    cluster = installation.cluster
    undo: list[Callable[[], None]] = []
    if system.world.suite.once.first("remove the clusters of killed runs"):
        remove_abandoned_namespaces(cluster)
    authority = cluster.get("configmaps", "kube-root-ca.crt", installation.namespace)["data"]["ca.crt"]
    name = system.unique_name()  # must come first, because it registers the clean-up that removes the namespace
    namespace = ProbePods(
        cluster, installation.run, lambda _, action: undo.append(action), installation.profile.observer
    ).namespace()
    target = TargetCluster(cluster, namespace, price, authority, undo=undo)
    system.targets.append(target)
    quota_metadata = {"name": _NAME, "annotations": {"bud.dev/price-per-core-hour": str(price)}}
    cluster.create(
        "resourcequotas", {"metadata": quota_metadata, "spec": {"hard": {**_QUOTA, "pods": str(pods)}}}, namespace
    )
    cluster.create("serviceaccounts", {"metadata": {"name": _NAME}}, namespace)
    rules = [
        {"apiGroups": ["apps"], "resources": ["deployments"], "verbs": list(verbs)},
        {"apiGroups": [""], "resources": ["services", "configmaps"], "verbs": list(verbs)},
        {"apiGroups": [""], "resources": ["pods", "resourcequotas"], "verbs": ["list"]},
    ]
    cluster.create("roles", {"metadata": {"name": _NAME}, "rules": rules}, namespace)
    target.grant_access()
    owner = {"apiVersion": "v1", "kind": "Namespace", "name": namespace}
    owned_metadata = {
        "name": name,
        "ownerReferences": [owner | {"uid": cluster.get("namespaces", namespace)["metadata"]["uid"]}],
    }
    node_rules = [{"apiGroups": [""], "resources": ["nodes"], "verbs": ["list"]}]
    cluster.create("clusterroles", {"metadata": owned_metadata, "rules": node_rules})
    cluster.create("clusterrolebindings", _role_binding("ClusterRole", owned_metadata, namespace))
    target.token = cluster.token(_NAME, namespace, _TOKEN_LIFETIME_S)
    system.world.eventually(
        lambda _: [] if target.quota().get("used") else ["the ResourceQuota has no `status.used` yet"],
        has_no_problems("an active ResourceQuota"),
        system.world.suite.limits.at_rest,
        "The test cluster's namespace must become ready for pods",
        pause=fast_polling,
    )
    return target


def _role_binding(kind: str, metadata: Json, namespace: str) -> Json:
    """Return a manifest that binds the platform's ServiceAccount to the Role or ClusterRole named in `metadata`."""
    subject = {"kind": "ServiceAccount", "name": _NAME, "namespace": namespace}
    role = {"apiGroup": _RBAC_API_GROUP, "kind": kind, "name": metadata["name"]}
    return {"metadata": metadata, "roleRef": role, "subjects": [subject]}
