"""Probe pods that test NetworkPolicies, in holdfast's namespaces or in that of the system under test.

Everything created for them is owned by one temporary namespace, so Kubernetes garbage-collects it with that.
"""

from __future__ import annotations

import secrets
from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime

from hamcrest import equal_to

from holdfast.base.errors import Broken, Skipped, Unknown, explanation_of
from holdfast.base.waiting import Deadline, eventually
from holdfast.kube import Cluster, Json
from holdfast.kube.admission import skip_if_denied
from holdfast.kube.errors import Forbidden
from holdfast.kube.workloads import is_ready, why_not_started
from holdfast.observer.install import NAMESPACE, RESTRICTED
from holdfast.observer.own_pods import LIVENESS, outside_mesh
from holdfast.profiles.observer import ObserverSection

_READY_S = 60.0  # with the image present, a pod usually needs two seconds
LIFE_S = 600  # lifetime of a probe pod; no scenario needs half as long
_PROBE_LABEL = "holdfast.dev/stranger"
ECHO_PORT = 8088
CONTAINER = "stranger"
CleanUp = Callable[[str, Callable[[], None]], None]


@dataclass(frozen=True, slots=True)
class ProbePod:
    """A temporary pod from or to which holdfast tests connections."""

    title: str  # its name in messages
    namespace: str
    name: str


@dataclass(slots=True)
class ProbePods:
    """Creates probe pods, and registers their removal with `clean_up`."""

    cluster: Cluster
    run: str
    clean_up: CleanUp
    source: ObserverSection  # the observer's
    _mark: str = field(default_factory=lambda: secrets.token_hex(3))  # bytes; tells scenarios of one run apart
    _owner: Json = field(default_factory=dict)  # their namespace, once it is made

    def namespace(self) -> str:
        """Return the temporary namespace's name, creating it on first use. Raises `Skipped` if RBAC forbids that."""
        name = f"holdfast-strangers-{self._mark}"
        if not self._owner:
            if not self.cluster.allowed("create", "namespaces"):
                remedy = "`holdfast rights fences` prints the roles if the profile has `allow: {namespaces: ...}`"
                raise Skipped(f"this account may not create namespaces: {remedy}")
            self.clean_up("remove the probe pods' namespace", lambda: self.cluster.delete("namespaces", name))
            labels = {"app.kubernetes.io/managed-by": "holdfast", "holdfast.dev/run": self.run, _PROBE_LABEL: "home"}
            kind = {"apiVersion": "v1", "kind": "Namespace"}
            with skip_if_denied("a namespace for probe pods"):
                created = self.cluster.create("namespaces", {**kind, "metadata": {"name": name, "labels": labels}})
            self._owner = {**kind, "name": name, "uid": created["metadata"]["uid"]}
        return name

    def _create(
        self, kind: str, name: str, namespace: str, body: Json, labels: Mapping[str, str] | None = None
    ) -> None:
        """Create a Kubernetes object in `namespace`, and schedule its deletion for the end of the scenario.

        Its owner reference points to holdfast's temporary namespace, so that deleting that also garbage-collects it.
        """
        self.namespace()
        self.clean_up(f"remove {kind}/{name}", lambda: self.cluster.delete(kind, name, namespace, grace=0))
        metadata = {"name": name, "labels": dict(labels or {}), "ownerReferences": [self._owner]}
        if kind == "pods":  # a sidecar would accept every connection, also one that a policy forbids
            metadata = outside_mesh(metadata)
        with skip_if_denied(f"the {body['kind']} of a probe"):
            self.cluster.create(kind, {**body, "metadata": metadata}, namespace)

    def add(self, title: str, namespace: str, name_part: str, labels: Mapping[str, str] | None = None) -> ProbePod:
        """Create a probe pod that listens on `ECHO_PORT`, without waiting for it. `title` is its name in messages."""
        name = f"stranger-{name_part}-{self._mark}"
        self._create("pods", name, namespace, _pod_manifest(self._prepare_image_source(namespace, name)), labels)
        return ProbePod(title, namespace, name)

    def add_with_open_egress(self, title: str, namespace: str, name_part: str) -> ProbePod:
        """Create a probe pod, and a NetworkPolicy that allows all its egress.

        The pod has none of the application's labels, so no policy that selects pods by those labels applies to it.
        """
        return self._add_with_policy(title, namespace, name_part, {"policyTypes": ["Egress"], "egress": [{}]})

    def add_isolated(self, title: str, namespace: str, name_part: str) -> ProbePod:
        """Create a probe pod with a NetworkPolicy that denies all its ingress."""
        return self._add_with_policy(title, namespace, name_part, {"policyTypes": ["Ingress"]})

    def _add_with_policy(self, title: str, namespace: str, name_part: str, rules: Json) -> ProbePod:
        """Create a probe pod, and a NetworkPolicy with these rules that selects only that pod."""
        name = f"stranger-{name_part}-{self._mark}"
        spec = {"podSelector": {"matchLabels": {_PROBE_LABEL: name}}, **rules}
        policy = {"apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "spec": spec}
        self._create("networkpolicies", name, namespace, policy)
        return self.add(title, namespace, name_part, {_PROBE_LABEL: name})

    def wait(self, pods: Sequence[ProbePod]) -> dict[str, str]:
        """Wait until the pods are ready, and return their addresses by name. Raises Unknown on timeout."""

        def describe_unready_pods(_: Deadline) -> list[str]:
            waiting = [body for body in map(self._read_pod, pods) if not is_ready(body)]
            return [f"{body['metadata']['name']} {why_not_started(body.get('status', {}))}".strip() for body in waiting]

        try:
            eventually(describe_unready_pods, equal_to([]), _READY_S, "holdfast's probe pods must become ready")
        except Broken as error:  # these are holdfast's own pods, so no promise is broken
            raise Unknown(explanation_of(error)) from error
        for pod in pods:
            if self._needs_pull_secret_copy(pod.namespace):
                self.cluster.delete("secrets", pod.name, pod.namespace)  # now, because a killed run would leave it
        return {pod.name: str(self._read_pod(pod)["status"]["podIP"]) for pod in pods}

    def _needs_pull_secret_copy(self, namespace: str) -> bool:
        """Return whether the pull secret must be copied here, since a pod can use only Secrets of its own namespace."""
        return bool(self.source.pull_secret) and namespace != NAMESPACE

    def _prepare_image_source(self, namespace: str, name: str) -> ObserverSection:
        """Return the image settings for the pod `name`, first copying the pull secret under that name if needed."""
        if not self._needs_pull_secret_copy(namespace):
            return self.source
        secret = self.cluster.get("secrets", self.source.pull_secret, NAMESPACE)
        copy = {"apiVersion": "v1", "kind": "Secret", "type": secret["type"], "data": secret["data"]}
        self._create("secrets", name, namespace, copy)
        return self.source.model_copy(update={"pull_secret": name})

    def _read_pod(self, pod: ProbePod) -> Json:
        """Fetch the probe pod's current object from the Kubernetes API."""
        return self.cluster.get("pods", pod.name, pod.namespace)


def remove_abandoned_namespaces(
    cluster: Cluster, older_than: float = LIFE_S, runs: Collection[str] | None = None
) -> list[str]:
    """Delete the probe namespaces that killed runs have left, and return a message for each.

    Only those older than `older_than` seconds are deleted, and only those of `runs` if given. Nothing happens if the
    account may not list namespaces, since it cannot have created any.
    """
    try:
        candidates = [namespace["metadata"] for namespace in cluster.list("namespaces", labels=f"{_PROBE_LABEL}=home")]
    except Forbidden:
        return []
    now = cluster.now()
    abandoned = [
        metadata
        for metadata in candidates
        if "deletionTimestamp" not in metadata
        and (runs is None or metadata["labels"]["holdfast.dev/run"] in runs)
        and (now - datetime.fromisoformat(metadata["creationTimestamp"])).total_seconds() >= older_than
    ]
    for metadata in abandoned:
        cluster.delete("namespaces", metadata["name"])
    return [
        f"{metadata['name']} (run {metadata['labels']['holdfast.dev/run']}): removed with its pods"
        for metadata in abandoned
    ]


def _pod_manifest(source: ObserverSection) -> Json:
    """Return the manifest, without metadata, of a small pod that serves HTTP on `ECHO_PORT`."""
    container = {
        "name": CONTAINER,
        "image": source.image,
        "imagePullPolicy": "IfNotPresent",
        "command": ["python3", "-B", "-m", "http.server", "--directory", "/opt", str(ECHO_PORT)],
        "readinessProbe": {"tcpSocket": {"port": ECHO_PORT}, "periodSeconds": 1, "timeoutSeconds": 2},
        # A namespace with a ResourceQuota admits only pods with requests and limits.
        "resources": {"requests": {"cpu": "10m", "memory": "32Mi"}, "limits": {"cpu": "500m", "memory": "96Mi"}},
        "securityContext": RESTRICTED | {"readOnlyRootFilesystem": True},
        **LIVENESS,
    }
    spec = {
        "automountServiceAccountToken": False,
        "enableServiceLinks": False,
        "restartPolicy": "Never",
        "nodeSelector": {"kubernetes.io/os": "linux"},
        "terminationGracePeriodSeconds": 0,
        "activeDeadlineSeconds": LIFE_S,
        "dnsConfig": {"options": [{"name": "ndots", "value": "2"}, {"name": "timeout", "value": "1"}]},
        "securityContext": source.security_context(),
        "containers": [container],
        **source.image_pull_secrets(),
    }
    return {"apiVersion": "v1", "kind": "Pod", "spec": spec}
