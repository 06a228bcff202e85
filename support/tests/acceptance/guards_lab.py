"""A small system on the cluster, and context managers that make it temporarily unsafe to inject faults into."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping
from contextlib import AbstractContextManager, contextmanager, nullcontext
from typing import Any

from hamcrest import equal_to

from holdfast.base.waiting import eventually
from holdfast.faults import intents
from holdfast.faults.intents import ByPlatform, Intent
from holdfast.faults.lease import LABEL
from holdfast.kube import Cluster, NotFound
from holdfast.kube.workloads import is_ready
from holdfast.observer.install import JANITOR, NAMESPACE
from holdfast.profiles.observer import OWN_IMAGE
from support.tests.acceptance.accounts import without_permission

Json = dict[str, Any]
LAB, OTHER, EMPTY, GOING = (f"holdfast-lab{word}" for word in ("", "-other", "-empty", "-going"))
RUN = "guards"
OPT_IN = {"holdfast.dev/faults": "allowed"}
PART = {"app": "lab"}
_SOON_S = 60.0  # timeout for a small pod to start or be deleted
_HELD = ["holdfast.dev/held"]  # a finalizer that only this test removes

Situation = Callable[[Cluster, Cluster], AbstractContextManager[object]]  # administrator, holdfast's account


def build(cluster: Cluster, grant: Callable[[], object]) -> None:
    """Create the safe state: a StatefulSet of three pods, a Deployment, a janitor and a run's Lease.

    `grant` is called once the namespaces LAB and EMPTY exist, to give holdfast its permissions there.
    """
    for name in (LAB, OTHER, EMPTY):
        cluster.apply({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name, "labels": OPT_IN}})
    grant()
    for real in cluster.list("deployments", NAMESPACE):  # a real janitor would revert the tests' faults
        cluster.delete("deployments", real["metadata"]["name"], NAMESPACE)
    cluster.create("statefulsets", stateful_set("db"), LAB)
    cluster.create("pods", pod("foreign"), OTHER)
    cluster.create("deployments", deployment("app", LAB), LAB)
    create_run_lease(cluster)
    create_fake_janitor(cluster)
    eventually(lambda _: _unready(cluster), equal_to([]), _SOON_S, "The lab must run")


def clear(cluster: Cluster) -> None:
    """Delete what `build` created. The next run installs a real janitor again."""
    for name in (LAB, OTHER, EMPTY):
        cluster.delete("namespaces", name)
    cluster.delete("deployments", "janitor", NAMESPACE)
    cluster.delete("leases", f"run-{RUN}", NAMESPACE)
    for intent in intents.read_all(cluster):
        if intent.run in (RUN, "other"):
            intents.remove(cluster, intent.name)


def pod(name: str, labels: Mapping[str, str] = PART, **spec: Any) -> Json:
    """Return the manifest of an idle pod."""
    container = {"name": "postgres", "image": OWN_IMAGE, "command": ["sleep", "infinity"]}
    container |= spec.pop("container", {})
    spec = {"terminationGracePeriodSeconds": 0, "containers": [container], **spec}
    return {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name, "labels": dict(labels)}, "spec": spec}


def deployment(name: str, namespace: str, **spec: Any) -> Json:
    """Return the manifest of a Deployment with one idle pod."""
    labels = {"holdfast.dev/lab": name}
    template = {"metadata": {"labels": labels}, "spec": pod(name)["spec"]}
    body = {"replicas": 1, "selector": {"matchLabels": labels}, "template": template, **spec}
    metadata = {"name": name, "namespace": namespace}
    return {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": metadata, "spec": body}


def stateful_set(name: str) -> Json:
    """Return the manifest of a StatefulSet with three idle pods that start in parallel."""
    template = {"metadata": {"labels": PART}, "spec": pod(name)["spec"]}
    spec = {"replicas": 3, "selector": {"matchLabels": PART}, "serviceName": name, "template": template}
    spec |= {"podManagementPolicy": "Parallel"}
    return {"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": name}, "spec": spec}


def create_run_lease(cluster: Cluster) -> None:
    """Create the run's Lease, as holdfast does."""
    metadata = {"name": f"run-{RUN}", "labels": {LABEL: "true"}, "annotations": {JANITOR: "janitor"}}
    cluster.create("leases", {"apiVersion": "coordination.k8s.io/v1", "kind": "Lease", "metadata": metadata}, NAMESPACE)


def create_fake_janitor(cluster: Cluster) -> None:
    """Create a fake janitor that becomes ready but reverts nothing, so that the tests' faults stay active."""
    cluster.create("deployments", deployment("janitor", NAMESPACE), NAMESPACE)


def safe(_: Cluster, __: Cluster) -> AbstractContextManager[object]:
    """Change nothing, for cases in which the requested fault itself is unsafe."""
    return nullcontext()


def labelled(labels: Json) -> Situation:
    """Temporarily change the labels of the namespace LAB. A value of None removes a label."""

    @contextmanager
    def situation(cluster: Cluster, _: Cluster) -> Iterator[None]:
        cluster.patch("namespaces", LAB, {"metadata": {"labels": labels}})
        yield
        gone = {key: None for key in labels if key not in OPT_IN}
        cluster.patch("namespaces", LAB, {"metadata": {"labels": gone | OPT_IN}})

    return situation


@contextmanager
def terminating_namespace(cluster: Cluster, _: Cluster) -> Iterator[None]:
    """Keep the namespace GOING in the Terminating state."""
    cluster.apply({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": GOING, "labels": OPT_IN}})
    held = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "held", "finalizers": _HELD}}
    cluster.create("configmaps", held, GOING)
    cluster.delete("namespaces", GOING)
    yield
    cluster.patch("configmaps", "held", {"metadata": {"finalizers": None}}, GOING)


def with_extra_pod(name: str, state: str, *, owned: bool = True, **spec: Any) -> Situation:
    """Add a pod with the StatefulSet's labels in the phase `state`. Unless `owned`, it has no owner."""

    @contextmanager
    def situation(cluster: Cluster, _: Cluster) -> Iterator[None]:
        body, owner = pod(name, **spec), cluster.get("statefulsets", "db", LAB)["metadata"]
        reference = {"apiVersion": "apps/v1", "kind": "StatefulSet", "name": "db", "uid": owner["uid"]}
        body["metadata"]["ownerReferences"] = [reference] if owned else []
        cluster.create("pods", body, LAB)
        _wait_for_phase(cluster, name, state)
        yield
        _remove(cluster, name)

    return situation


@contextmanager
def terminating_pod(cluster: Cluster, _: Cluster) -> Iterator[None]:
    """Keep the pod db-1 in the Terminating state."""
    cluster.patch("pods", "db-1", {"metadata": {"finalizers": _HELD}}, LAB)
    cluster.delete("pods", "db-1", LAB, grace=0)
    yield
    cluster.patch("pods", "db-1", {"metadata": {"finalizers": None}}, LAB)
    eventually(lambda _: _unready(cluster), equal_to([]), _SOON_S, "The lab must run again")


@contextmanager
def cordoned(cluster: Cluster, _: Cluster) -> Iterator[None]:
    """Cordon the node of db-1."""
    machine = cluster.get("pods", "db-1", LAB)["spec"]["nodeName"]
    cluster.patch("nodes", machine, {"spec": {"unschedulable": True}})
    try:
        yield
    finally:
        cluster.patch("nodes", machine, {"spec": {"unschedulable": None}})


@contextmanager
def paused(cluster: Cluster, _: Cluster) -> Iterator[None]:
    """Pause the application's Deployment."""
    cluster.patch("deployments", "app", {"spec": {"paused": True}}, LAB)
    yield
    cluster.patch("deployments", "app", {"spec": {"paused": None}}, LAB)
    eventually(lambda _: _is_generation_observed(cluster), equal_to(True), _SOON_S, "The controller must have heard")


@contextmanager
def terminating_claim(cluster: Cluster, _: Cluster) -> Iterator[None]:
    """Add a pod whose PVC is terminating."""
    spec = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}}
    metadata = {"name": "data", "finalizers": _HELD}
    claim = {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": metadata, "spec": spec}
    cluster.create("persistentvolumeclaims", claim, LAB)
    volumes = [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]
    cluster.create("pods", pod("keeper", volumes=volumes), LAB)
    cluster.delete("persistentvolumeclaims", "data", LAB)
    yield
    _remove(cluster, "keeper")
    cluster.patch("persistentvolumeclaims", "data", {"metadata": {"finalizers": None}}, LAB)


@contextmanager
def missing_replica(cluster: Cluster, _: Cluster) -> Iterator[None]:
    """Scale the application up against a full quota, so that it lacks a replica but has no unready pod."""
    hard = {"pods": str(len(cluster.list("pods", LAB)))}
    quota = {"apiVersion": "v1", "kind": "ResourceQuota", "metadata": {"name": "full"}, "spec": {"hard": hard}}
    cluster.create("resourcequotas", quota, LAB)
    eventually(lambda _: _is_quota_active(cluster), equal_to(True), _SOON_S, "The quota must count")
    cluster.patch("deployments", "app", {"spec": {"replicas": 2}}, LAB)
    eventually(lambda _: _is_generation_observed(cluster), equal_to(True), _SOON_S, "The controller must have tried")
    yield
    cluster.patch("deployments", "app", {"spec": {"replicas": 1}}, LAB)
    eventually(lambda _: _is_generation_observed(cluster), equal_to(True), _SOON_S, "The controller must have heard")
    cluster.delete("resourcequotas", "full", LAB)


def _is_quota_active(cluster: Cluster) -> bool:
    return bool(cluster.get("resourcequotas", "full", LAB).get("status", {}).get("used"))


def _is_generation_observed(cluster: Cluster) -> bool:
    body = cluster.get("deployments", "app", LAB)
    return bool(body["status"]["observedGeneration"] == body["metadata"]["generation"])


def with_active_faults(run: str, target: str = "elsewhere", count: int = 1) -> Situation:
    """Record `count` active faults of a run, on a node that does not exist."""

    @contextmanager
    def situation(cluster: Cluster, _: Cluster) -> Iterator[None]:
        names = [f"intent-{run}-{number}" for number in range(count)]
        for name in names:
            end = ByPlatform("power_on", "nowhere")
            intents.write(cluster, Intent(name, run, "machine-power-off", target, "on", 600, [end]))
        yield
        for name in names:
            intents.remove(cluster, name)

    return situation


@contextmanager
def without_lease(cluster: Cluster, _: Cluster) -> Iterator[None]:
    """Remove the run's Lease."""
    cluster.delete("leases", f"run-{RUN}", NAMESPACE)
    yield
    create_run_lease(cluster)


@contextmanager
def without_janitor(cluster: Cluster, _: Cluster) -> Iterator[None]:
    """Remove the janitor for the duration of the block."""
    cluster.delete("deployments", "janitor", NAMESPACE)
    yield
    create_fake_janitor(cluster)
    eventually(lambda _: _unready(cluster), equal_to([]), _SOON_S, "The janitor must run again")


@contextmanager
def janitor_scaled_to_zero(cluster: Cluster, _: Cluster) -> Iterator[None]:
    """Scale the janitor to zero."""
    cluster.patch("deployments", "janitor", {"spec": {"replicas": 0}}, NAMESPACE)

    def ready(_: object) -> int:
        return int(cluster.get("deployments", "janitor", NAMESPACE)["status"].get("readyReplicas", 0))

    eventually(ready, equal_to(0), _SOON_S, "The janitor must be away")
    yield
    cluster.patch("deployments", "janitor", {"spec": {"replicas": 1}}, NAMESPACE)
    eventually(ready, equal_to(1), _SOON_S, "The janitor must run again")


def forbidden(verb: str, kind: str, place: str | None, subresource: str = "") -> Situation:
    """Revoke one RBAC permission of holdfast's account."""
    return lambda _, account: without_permission(account, verb, kind, place, subresource)


def _unready(cluster: Cluster) -> list[str]:
    """Return the names of the pods and workloads that are missing or not ready."""
    pods = [body for place in (LAB, OTHER) for body in cluster.list("pods", place)]
    unready_pods = [str(body["metadata"]["name"]) for body in pods if not is_ready(body)]
    # The StatefulSet's status can still count a pod that has just been deleted, so look for its pods by name.
    unready_pods += sorted({"db-0", "db-1", "db-2"} - {body["metadata"]["name"] for body in pods})
    wanted = [("deployments", "app", LAB), ("deployments", "janitor", NAMESPACE), ("statefulsets", "db", LAB)]
    workloads = [cluster.get(*reference) for reference in wanted]
    return unready_pods + [str(workload["metadata"]["name"]) for workload in workloads if _lacks_replicas(workload)]


def _lacks_replicas(workload: Json) -> bool:
    return bool(workload.get("status", {}).get("readyReplicas", 0) != workload["spec"]["replicas"])


def _wait_for_phase(cluster: Cluster, name: str, state: str) -> None:
    def phase(_: object) -> str:
        return str(cluster.get("pods", name, LAB)["status"]["phase"])

    eventually(phase, equal_to(state), _SOON_S, f"The instance {name} must be {state}")


def _remove(cluster: Cluster, name: str) -> None:
    cluster.delete("pods", name, LAB, grace=0)
    _wait_until_deleted(cluster, name)


def _wait_until_deleted(cluster: Cluster, name: str) -> None:
    def there(_: object) -> bool:
        try:
            cluster.get("pods", name, LAB)
        except NotFound:
            return False
        return True

    eventually(there, equal_to(False), _SOON_S, f"The instance {name} must be gone")
