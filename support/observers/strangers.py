"""Pods of the suite that try to get where they must not, in namespaces of the suite or of the system under test."""

from __future__ import annotations

import secrets
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field

from hamcrest import equal_to

from support.cluster import Cluster, Json
from support.cluster.workloads import is_ready, not_started
from support.observers.install import NAMESPACE, RESTRICTED, RESTRICTED_POD
from support.profiles.observer import Source
from support.waiting import Broken, Deadline, Unknown, eventually

_READY_S = 60.0  # seconds until a small pod runs whose image is there; usually two
_MARK = "holdfast.dev/stranger"
ECHO_PORT = 8088
CleanUp = Callable[[str, Callable[[], None]], None]


@dataclass(frozen=True, slots=True)
class Stranger:
    """One pod of the suite."""

    title: str  # who it is, for the reader
    namespace: str
    name: str


@dataclass(slots=True)
class Strangers:
    """Makes such pods; everything is removed again through `clean_up`."""

    cluster: Cluster
    run: str
    clean_up: CleanUp
    source: Source  # the observer's
    _mark: str = field(default_factory=lambda: secrets.token_hex(3))  # bytes; tells scenarios of one run apart

    def namespace(self) -> str:
        """A namespace of the suite's own."""
        name = f"holdfast-strangers-{self._mark}"
        self.clean_up("remove the strangers' namespace", lambda: self.cluster.delete("namespaces", name))
        labels = {"app.kubernetes.io/managed-by": "holdfast", "holdfast.dev/run": self.run}
        self.cluster.create("namespaces", {"apiVersion": "v1", "kind": "Namespace", "metadata": _meta(name, labels)})
        return name

    def add(self, title: str, namespace: str, word: str, labels: Mapping[str, str] | None = None) -> Stranger:
        """One pod that is not ready yet; it answers on ECHO_PORT. Without `labels` it carries none."""
        name = f"stranger-{word}-{self._mark}"
        self.clean_up(f"remove {name}", lambda: self.cluster.delete("pods", name, namespace, grace=0))
        self.cluster.create("pods", _pod(name, self._source_in(namespace, name), labels or {}), namespace)
        return Stranger(title, namespace, name)

    def add_free(self, title: str, namespace: str, word: str) -> Stranger:
        """As `add`, with a policy that permits it to send anywhere; its only label is the one that policy needs."""
        name = f"stranger-{word}-{self._mark}"
        self.clean_up(f"remove the policy of {name}", lambda: self.cluster.delete("networkpolicies", name, namespace))
        spec = {"podSelector": {"matchLabels": {_MARK: name}}, "policyTypes": ["Egress"], "egress": [{}]}
        self.cluster.create("networkpolicies", _policy(name, spec), namespace)
        return self.add(title, namespace, word, {_MARK: name})

    def add_fenced(self, title: str, namespace: str, word: str) -> Stranger:
        """As `add`, with a policy that lets nobody in."""
        name = f"stranger-{word}-{self._mark}"
        spec = {"podSelector": {"matchLabels": {_MARK: name}}, "policyTypes": ["Ingress"]}
        self.clean_up(f"remove the policy of {name}", lambda: self.cluster.delete("networkpolicies", name, namespace))
        self.cluster.create("networkpolicies", _policy(name, spec), namespace)
        return self.add(title, namespace, word, {_MARK: name})

    def wait(self, strangers: Sequence[Stranger]) -> dict[str, str]:
        """Waits until all are ready; their addresses by name. Raises Unknown when they do not come."""

        def observe(_: Deadline) -> list[str]:
            waiting = [body for body in map(self._body, strangers) if not is_ready(body)]
            return [f"{body['metadata']['name']} {not_started(body.get('status', {}))}".strip() for body in waiting]

        try:
            eventually(observe, equal_to([]), _READY_S, "The suite's own pods must run")
        except Broken as error:  # our own means are not there: that is no broken promise
            raise Unknown(str(error)) from error
        for one in filter(lambda one: self._needs_copy(one.namespace), strangers):
            self.cluster.delete("secrets", one.name, one.namespace)  # at once: a run that is killed would leave it
        return {one.name: str(self._body(one)["status"]["podIP"]) for one in strangers}

    def _needs_copy(self, namespace: str) -> bool:
        """Of the pull secret: a pod can use the Secrets of its own namespace only."""
        return bool(self.source.pull_secret) and namespace != NAMESPACE

    def _source_in(self, namespace: str, name: str) -> Source:
        """Where the pod of this name comes from; a copy of the pull secret has the pod's name."""
        if not self._needs_copy(namespace):
            return self.source
        key = self.cluster.get("secrets", self.source.pull_secret, NAMESPACE)
        copy = {"apiVersion": "v1", "kind": "Secret", "type": key["type"], "data": key["data"]}
        self.clean_up(f"remove the pull secret of {name}", lambda: self.cluster.delete("secrets", name, namespace))
        self.cluster.create("secrets", {**copy, "metadata": _meta(name, {})}, namespace)
        return self.source.model_copy(update={"pull_secret": name})

    def _body(self, one: Stranger) -> Json:
        return self.cluster.get("pods", one.name, one.namespace)


def _meta(name: str, labels: Mapping[str, str]) -> Json:
    return {"name": name, "labels": dict(labels)}


def _policy(name: str, spec: Json) -> Json:
    return {"apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": _meta(name, {}), "spec": spec}


def _pod(name: str, source: Source, labels: Mapping[str, str]) -> Json:
    container = {
        "name": "stranger",
        "image": source.image,
        "imagePullPolicy": "IfNotPresent",
        "command": ["python3", "-B", "-m", "http.server", "--directory", "/opt", str(ECHO_PORT)],
        "readinessProbe": {"tcpSocket": {"port": ECHO_PORT}, "periodSeconds": 1, "timeoutSeconds": 2},
        # Small, and counted: a namespace with a quota takes nothing else.
        "resources": {"requests": {"cpu": "10m", "memory": "32Mi"}, "limits": {"cpu": "500m", "memory": "96Mi"}},
        "securityContext": RESTRICTED,
    }
    spec = {
        "automountServiceAccountToken": False,
        "enableServiceLinks": False,
        "restartPolicy": "Never",
        "terminationGracePeriodSeconds": 0,
        "activeDeadlineSeconds": 600,  # it ends by itself when the suite was killed
        "dnsConfig": {"options": [{"name": "ndots", "value": "2"}, {"name": "timeout", "value": "1"}]},
        "securityContext": RESTRICTED_POD,
        "containers": [container],
        **source.opening(),
    }
    return {"apiVersion": "v1", "kind": "Pod", "metadata": _meta(name, labels), "spec": spec}
