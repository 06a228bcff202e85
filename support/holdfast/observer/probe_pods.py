"""Probe pods that test NetworkPolicies, in the suite's namespaces or the system's.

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
from holdfast.kube.admission import admitting
from holdfast.kube.errors import Forbidden
from holdfast.kube.workloads import is_ready, not_started
from holdfast.observer.install import NAMESPACE, RESTRICTED
from holdfast.observer.own_pods import LIVENESS, outside_mesh
from holdfast.profiles.observer import Source

_READY_S = 60.0  # seconds until a small pod runs whose image is there; usually two
LIFE_S = 600  # lifetime of a probe pod; no scenario needs half as long
_MARK = "holdfast.dev/stranger"
ECHO_PORT = 8088
CONTAINER = "stranger"
CleanUp = Callable[[str, Callable[[], None]], None]


@dataclass(frozen=True, slots=True)
class ProbePod:
    """One pod of the suite."""

    title: str  # its name in messages
    namespace: str
    name: str


@dataclass(slots=True)
class ProbePods:
    """Creates probe pods, and registers their removal with `clean_up`."""

    cluster: Cluster
    run: str
    clean_up: CleanUp
    source: Source  # the observer's
    _mark: str = field(default_factory=lambda: secrets.token_hex(3))  # bytes; tells scenarios of one run apart
    _owner: Json = field(default_factory=dict)  # their namespace, once it is made

    def namespace(self) -> str:
        """The temporary namespace, created on first use. Raises Skipped when the account may not."""
        name = f"holdfast-strangers-{self._mark}"
        if not self._owner:
            if not self.cluster.allowed("create", "namespaces"):
                remedy = "`holdfast rights fences` prints the roles if the profile has `allow: {namespaces: ...}`"
                raise Skipped(f"this account may not create namespaces: {remedy}")
            self.clean_up("remove the strangers' namespace", lambda: self.cluster.delete("namespaces", name))
            labels = {"app.kubernetes.io/managed-by": "holdfast", "holdfast.dev/run": self.run, _MARK: "home"}
            kind = {"apiVersion": "v1", "kind": "Namespace"}
            with admitting("a namespace for probe pods"):
                made = self.cluster.create("namespaces", {**kind, "metadata": {"name": name, "labels": labels}})
            self._owner = {**kind, "name": name, "uid": made["metadata"]["uid"]}
        return name

    def _create(
        self, kind: str, name: str, namespace: str, body: Json, labels: Mapping[str, str] | None = None
    ) -> None:
        self.namespace()
        self.clean_up(f"remove {kind}/{name}", lambda: self.cluster.delete(kind, name, namespace, grace=0))
        metadata = {"name": name, "labels": dict(labels or {}), "ownerReferences": [self._owner]}
        if kind == "pods":  # a sidecar would accept every connection, also one that a policy forbids
            metadata = outside_mesh(metadata)
        with admitting(f"the {body['kind']} of a probe"):
            self.cluster.create(kind, {**body, "metadata": metadata}, namespace)

    def add(self, title: str, namespace: str, word: str, labels: Mapping[str, str] | None = None) -> ProbePod:
        """One pod that is not ready yet; it answers on ECHO_PORT. Without `labels` it has none of the system's."""
        name = f"stranger-{word}-{self._mark}"
        self._create("pods", name, namespace, _pod(self._source_in(namespace, name)), labels)
        return ProbePod(title, namespace, name)

    def add_free(self, title: str, namespace: str, word: str) -> ProbePod:
        """As `add`, with a NetworkPolicy that allows all egress; no other policy selects it by a label."""
        return self._add_with_policy(title, namespace, word, {"policyTypes": ["Egress"], "egress": [{}]})

    def add_isolated(self, title: str, namespace: str, word: str) -> ProbePod:
        """As `add`, with a NetworkPolicy that denies all ingress."""
        return self._add_with_policy(title, namespace, word, {"policyTypes": ["Ingress"]})

    def _add_with_policy(self, title: str, namespace: str, word: str, rules: Json) -> ProbePod:
        name = f"stranger-{word}-{self._mark}"
        spec = {"podSelector": {"matchLabels": {_MARK: name}}, **rules}
        policy = {"apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "spec": spec}
        self._create("networkpolicies", name, namespace, policy)
        return self.add(title, namespace, word, {_MARK: name})

    def wait(self, strangers: Sequence[ProbePod]) -> dict[str, str]:
        """Wait until the pods are ready, and return their addresses by name. Raises Unknown on timeout."""

        def observe(_: Deadline) -> list[str]:
            waiting = [body for body in map(self._body, strangers) if not is_ready(body)]
            return [f"{body['metadata']['name']} {not_started(body.get('status', {}))}".strip() for body in waiting]

        try:
            eventually(observe, equal_to([]), _READY_S, "The suite's own pods must run")
        except Broken as error:  # these are holdfast's own pods, so no promise is broken
            raise Unknown(explanation_of(error)) from error
        for pod in strangers:
            if self._needs_copy(pod.namespace):
                self.cluster.delete("secrets", pod.name, pod.namespace)  # now, because a killed run would leave it
        return {pod.name: str(self._body(pod)["status"]["podIP"]) for pod in strangers}

    def _needs_copy(self, namespace: str) -> bool:
        """Whether the pull secret must be copied: a pod can use only Secrets of its own namespace."""
        return bool(self.source.pull_secret) and namespace != NAMESPACE

    def _source_in(self, namespace: str, name: str) -> Source:
        """Where the pod of this name comes from; a copy of the pull secret has the pod's name."""
        if not self._needs_copy(namespace):
            return self.source
        key = self.cluster.get("secrets", self.source.pull_secret, NAMESPACE)
        copy = {"apiVersion": "v1", "kind": "Secret", "type": key["type"], "data": key["data"]}
        self._create("secrets", name, namespace, copy)
        return self.source.model_copy(update={"pull_secret": name})

    def _body(self, one: ProbePod) -> Json:
        return self.cluster.get("pods", one.name, one.namespace)


def remove_left(cluster: Cluster, older_than: float = LIFE_S, runs: Collection[str] | None = None) -> list[str]:
    """Deletes probe namespaces that killed runs left, if old enough and of these `runs`; returns a line for each.

    Does nothing if the account may not list namespaces: it cannot have created any.
    """
    try:
        found = [one["metadata"] for one in cluster.list("namespaces", labels=f"{_MARK}=home")]
    except Forbidden:
        return []
    now = cluster.now()
    left = [
        one
        for one in found
        if "deletionTimestamp" not in one
        and (runs is None or one["labels"]["holdfast.dev/run"] in runs)
        and (now - datetime.fromisoformat(one["creationTimestamp"])).total_seconds() >= older_than
    ]
    for one in left:
        cluster.delete("namespaces", one["name"])
    return [f"{one['name']} (run {one['labels']['holdfast.dev/run']}): removed with its pods" for one in left]


def _pod(source: Source) -> Json:
    container = {
        "name": CONTAINER,
        "image": source.image,
        "imagePullPolicy": "IfNotPresent",
        "command": ["python3", "-B", "-m", "http.server", "--directory", "/opt", str(ECHO_PORT)],
        "readinessProbe": {"tcpSocket": {"port": ECHO_PORT}, "periodSeconds": 1, "timeoutSeconds": 2},
        # Small, and counted: a namespace with a quota takes nothing else.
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
        "securityContext": source.security(),
        "containers": [container],
        **source.opening(),
    }
    return {"apiVersion": "v1", "kind": "Pod", "spec": spec}
