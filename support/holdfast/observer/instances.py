"""One installed version of the observer or the janitor, which all profiles with that version and image share.

Each profile's namespace is an annotation on the workload. The last one that leaves takes the workload away.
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
from holdfast.observer.install import INSTANCE, NAMESPACE, ROLE, USER

DAEMONSETS = "daemonsets"
_NOWHERE = "none.invalid"  # no node's name: an affinity must have a term
_TRIES = 10  # of a write that others' writes overtake
Users = Mapping[str, Collection[str]]  # a profile's namespace -> the nodes on which it needs the workload


@dataclass(frozen=True, slots=True)
class Instance:
    """A DaemonSet or Deployment in the namespace `holdfast`. Everything raises ApiError."""

    cluster: Cluster
    kind: str  # "daemonsets" or "deployments"
    name: str

    def read(self) -> Json | None:
        return find(self.cluster, self.kind, self.name, NAMESPACE) or None

    def pods(self) -> list[Json]:
        return self.cluster.list("pods", NAMESPACE, f"{INSTANCE}={self.name}")

    def works(self) -> bool:
        return any(map(is_ready, self.pods()))

    def objects(self) -> list[tuple[str, str]]:
        """Kind and name of the workload, then of all that may have been made for it."""
        token = f"{self.name}-token"
        own = [("secrets", token), ("configmaps", token)] if self.kind == DAEMONSETS else []
        rbac = [] if self.kind == DAEMONSETS else [("rolebindings", self.name), ("roles", self.name)]
        return [(self.kind, self.name), ("configmaps", self.name), *own, *rbac]

    def join(self, users: Users, *, shrink: bool, also: Collection[str] = (), without: Collection[str] = ()) -> None:
        """Runs it for these users, too; a DaemonSet on the nodes of all its users and on `also`, but not `without`.

        Unless `shrink`, it stays on every other node that it has. No pod that stays is restarted.
        """
        notes = {f"{USER}{name}": ",".join(sorted({*nodes} - {*without})) for name, nodes in users.items()}
        self._change(notes, shrink=shrink, also=also, without=without)

    def leave(self, namespaces: Collection[str], *, shrink: bool) -> None:
        """Takes these users off it."""
        self._change({f"{USER}{name}": None for name in namespaces}, shrink=shrink)

    def stop(self) -> None:
        """Ends its pods, which is all that an account without the right to delete it can do."""
        with contextlib.suppress(NotFound):
            self.cluster.patch(self.kind, self.name, {"spec": stopped(self.kind)}, NAMESPACE)

    def remove(self) -> None:
        """Deletes what the account may, and stops it otherwise."""
        for kind, name in self.objects():
            try:
                delete_owned(self.cluster, kind, name, NAMESPACE)
            except Forbidden:
                if kind == self.kind:
                    self.stop()

    def _change(
        self,
        notes: Mapping[str, str | None],
        *,
        shrink: bool,
        also: Collection[str] = (),
        without: Collection[str] = (),
    ) -> None:
        for attempt in range(1, _TRIES + 1):
            found = self.cluster.get(self.kind, self.name, NAMESPACE)
            before = found["metadata"].get("annotations") or {}
            after = {key: value for key, value in {**before, **notes}.items() if value is not None}
            if self.kind == DAEMONSETS:
                needed = {node for some in users_of({"metadata": {"annotations": after}}).values() for node in some}
                nodes = {*needed, *also, *(() if shrink else nodes_of(found))} - {*without}
                spec = {} if nodes == nodes_of(found) else _on(nodes)
            else:
                spec = {"replicas": 1} if any(value is not None for value in notes.values()) else {}
                spec = {} if spec.items() <= found["spec"].items() else spec
            if after == before and not spec:
                return
            # Only the nodes are computed from what was read.
            version = {"resourceVersion": found["metadata"]["resourceVersion"]} if self.kind == DAEMONSETS else {}
            try:
                change = {"metadata": {**version, "annotations": notes}, "spec": spec}
                self.cluster.patch(self.kind, self.name, change, NAMESPACE)
            except Conflict:
                if attempt == _TRIES:
                    raise
            else:
                return


def installed(cluster: Cluster, kind: str, role: str) -> list[Json]:
    """Every version of a workload; for an account that may not list them, those with pods that it may read."""
    chosen = f"{ROLE}={role},{INSTANCE}"
    try:
        return cluster.list(kind, NAMESPACE, chosen)
    except Forbidden:
        names = {pod["metadata"]["labels"][INSTANCE] for pod in cluster.list("pods", NAMESPACE, chosen)}
    with contextlib.suppress(Forbidden):
        return [found for name in sorted(names) if (found := Instance(cluster, kind, name).read())]
    return []


def users_of(body: Json) -> dict[str, list[str]]:
    """The namespaces of the profiles that use a workload or hold a Lease, each with its nodes."""
    notes = body["metadata"].get("annotations") or {}
    return {
        key.removeprefix(USER): [node for node in nodes.split(",") if node]
        for key, nodes in notes.items()
        if key.startswith(USER)
    }


def nodes_of(body: Json) -> set[str]:
    """The nodes that the affinity of a DaemonSet, or of one of its pods, names."""
    spec = body["spec"].get("template", body)["spec"]
    required = (
        spec.get("affinity", {}).get("nodeAffinity", {}).get("requiredDuringSchedulingIgnoredDuringExecution", {})
    )
    fields = [one for term in required.get("nodeSelectorTerms", []) for one in term.get("matchFields", [])]
    return {name for one in fields for name in one["values"]} - {_NOWHERE}


def stopped(kind: str) -> Json:
    """The part of a workload's spec with which it has no pods."""
    return _on(()) if kind == DAEMONSETS else {"replicas": 0}


def _on(nodes: Collection[str]) -> Json:
    names = sorted(nodes) or [_NOWHERE]  # a term takes one name
    terms = [{"matchFields": [{"key": "metadata.name", "operator": "In", "values": [name]}]} for name in names]
    affinity = {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": terms}}}
    return {"template": {"spec": {"affinity": affinity}}}
