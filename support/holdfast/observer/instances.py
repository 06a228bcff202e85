"""One installed version of the observer or the janitor, which all profiles with that version and image share.

Its users are the profiles' namespaces, each recorded in an annotation. The last user to leave removes the workload.
"""

from __future__ import annotations

import contextlib
from collections.abc import Collection, Mapping
from dataclasses import dataclass

from holdfast.kube import Json
from holdfast.kube.client import Cluster
from holdfast.kube.errors import Conflict, Forbidden, NotFound
from holdfast.kube.lookups import find
from holdfast.kube.owned import delete_owned
from holdfast.kube.workloads import is_ready
from holdfast.observer.install import INSTANCE, NAMESPACE, ROLE, USER_ANNOTATION_PREFIX

DAEMONSETS = "daemonsets"
_NOWHERE = "none.invalid"  # matches no node; an affinity must have at least one term
_CONFLICT_TRIES = 10
Users = Mapping[str, Collection[str]]  # a profile's namespace -> the nodes on which it needs the workload


@dataclass(frozen=True, slots=True)
class SharedWorkload:
    """A DaemonSet or Deployment in the namespace `holdfast`. Its methods may raise `ApiError`."""

    cluster: Cluster
    kind: str  # "daemonsets" or "deployments"
    name: str

    def read(self) -> Json | None:
        """Return the workload's object, or None if it does not exist."""
        return find(self.cluster, self.kind, self.name, NAMESPACE) or None

    def pods(self) -> list[Json]:
        """Return the current pods of this DaemonSet or Deployment, whether or not they are Ready."""
        return self.cluster.list("pods", NAMESPACE, f"{INSTANCE}={self.name}")

    def has_ready_pod(self) -> bool:
        """Return whether at least one of the workload's pods is Ready."""
        return any(map(is_ready, self.pods()))

    def objects(self) -> list[tuple[str, str]]:
        """Return (kind, name) of the workload, followed by every object that may have been created for it."""
        if self.kind == DAEMONSETS:
            token = f"{self.name}-token"
            related = [("secrets", token), ("configmaps", token)]
        else:
            related = [("rolebindings", self.name), ("roles", self.name)]
        return [(self.kind, self.name), ("configmaps", self.name), *related]

    def add_users(
        self, users: Users, *, shrink: bool, also: Collection[str] = (), without: Collection[str] = ()
    ) -> None:
        """Record in annotations that these namespaces need the shared observer or janitor, and start its pods.

        `users` maps each namespace under test to the nodes on which it needs a pod. A DaemonSet is additionally placed
        on the nodes in `also`, and kept off those in `without`. With `shrink`, it leaves the nodes that are no longer
        needed. The remaining pods are not restarted.
        """
        annotations = {
            f"{USER_ANNOTATION_PREFIX}{name}": ",".join(sorted({*nodes} - {*without})) for name, nodes in users.items()
        }
        self._update_users_and_nodes(annotations, shrink=shrink, also=also, without=without)

    def remove_users(self, namespaces: Collection[str], *, shrink: bool) -> None:
        """Remove the annotations which record that these namespaces need the shared observer or janitor.

        With `shrink`, also remove a DaemonSet's pods from the nodes that no remaining namespace needs.
        """
        self._update_users_and_nodes({f"{USER_ANNOTATION_PREFIX}{name}": None for name in namespaces}, shrink=shrink)

    def stop(self) -> None:
        """Scale the workload to no pods. This is the fallback for an account that may not delete it."""
        with contextlib.suppress(NotFound):
            self.cluster.patch(self.kind, self.name, {"spec": no_pods_patch(self.kind)}, NAMESPACE)

    def remove(self) -> None:
        """Delete the workload and its objects as far as RBAC permits. If it cannot be deleted, stop its pods."""
        for kind, name in self.objects():
            try:
                delete_owned(self.cluster, kind, name, NAMESPACE)
            except Forbidden:
                if kind == self.kind:
                    self.stop()

    def _update_users_and_nodes(
        self,
        annotations: Mapping[str, str | None],
        *,
        shrink: bool,
        also: Collection[str] = (),
        without: Collection[str] = (),
    ) -> None:
        """Update which namespaces need this shared workload, and schedule its pods to match. Retry on conflicts.

        `annotations` has one entry per namespace, with the nodes that it needs, or None to remove the entry.

        A DaemonSet runs on all annotated nodes, plus the nodes in `also`, minus those in `without`. It stays on its
        other current nodes unless `shrink` is set. A Deployment is scaled to one replica when a namespace is added.
        """
        for attempt in range(1, _CONFLICT_TRIES + 1):
            workload = self.cluster.get(self.kind, self.name, NAMESPACE)
            before = workload["metadata"].get("annotations") or {}
            after = {key: value for key, value in {**before, **annotations}.items() if value is not None}
            if self.kind == DAEMONSETS:
                nodes = set(also).union(*users_of({"metadata": {"annotations": after}}).values())
                if not shrink:
                    nodes |= nodes_of(workload)
                nodes -= set(without)
                spec = {} if nodes == nodes_of(workload) else _node_affinity_patch(nodes)
            else:
                is_joining = any(value is not None for value in annotations.values())
                spec = {"replicas": 1} if is_joining and workload["spec"].get("replicas") != 1 else {}
            if after == before and not spec:
                return
            # Only a DaemonSet's nodes depend on what was read, so only it needs optimistic locking.
            version = {"resourceVersion": workload["metadata"]["resourceVersion"]} if self.kind == DAEMONSETS else {}
            try:
                change = {"metadata": {**version, "annotations": annotations}, "spec": spec}
                self.cluster.patch(self.kind, self.name, change, NAMESPACE)
            except Conflict:
                if attempt == _CONFLICT_TRIES:
                    raise
            else:
                return


def installed_versions(cluster: Cluster, kind: str, role: str) -> list[Json]:
    """Return every installed version of the observer or janitor. If RBAC forbids listing, find them by their pods."""
    selector = f"{ROLE}={role},{INSTANCE}"
    try:
        return cluster.list(kind, NAMESPACE, selector)
    except Forbidden:
        names = {pod["metadata"]["labels"][INSTANCE] for pod in cluster.list("pods", NAMESPACE, selector)}
    with contextlib.suppress(Forbidden):
        return [workload for name in sorted(names) if (workload := SharedWorkload(cluster, kind, name).read())]
    return []


def users_of(body: Json) -> dict[str, list[str]]:
    """Return the namespaces under test that depend on this shared workload or Lease, from its annotations.

    Each namespace is mapped to the nodes on which it needs a pod.
    """
    annotations = body["metadata"].get("annotations") or {}
    return {
        key.removeprefix(USER_ANNOTATION_PREFIX): [node for node in nodes.split(",") if node]
        for key, nodes in annotations.items()
        if key.startswith(USER_ANNOTATION_PREFIX)
    }


def nodes_of(body: Json) -> set[str]:
    """Return the node names in the node affinity of a DaemonSet, or of one of its pods."""
    spec = body["spec"].get("template", body)["spec"]
    required = (
        spec.get("affinity", {}).get("nodeAffinity", {}).get("requiredDuringSchedulingIgnoredDuringExecution", {})
    )
    names: set[str] = set()
    for term in required.get("nodeSelectorTerms", []):
        for requirement in term.get("matchFields", []):
            names.update(requirement["values"])
    return names - {_NOWHERE}


def no_pods_patch(kind: str) -> Json:
    """Return the spec patch that leaves a DaemonSet or Deployment without pods."""
    return _node_affinity_patch(()) if kind == DAEMONSETS else {"replicas": 0}


def _node_affinity_patch(nodes: Collection[str]) -> Json:
    """Return the spec patch that restricts a DaemonSet to exactly these nodes."""
    names = sorted(nodes) or [_NOWHERE]  # a term takes one name
    terms = [{"matchFields": [{"key": "metadata.name", "operator": "In", "values": [name]}]} for name in names]
    affinity = {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": terms}}}
    return {"template": {"spec": {"affinity": affinity}}}
