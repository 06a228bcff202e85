"""Snapshots the embedded cluster before and after a run, and fails the test if its faults left changes."""

import json
import re
import sys
import time
from contextlib import contextmanager, suppress

from hamcrest import equal_to

from holdfast.base.errors import Refusal
from holdfast.base.waiting import SYSTEM_CLOCK, eventually
from holdfast.clusters import fault_log
from holdfast.clusters.asleep import is_scaled_to_zero
from holdfast.kube import ApiError
from holdfast.kube.workloads import is_ready
from holdfast.profiles.observer import OWN_IMAGE
from support.tests.acceptance.accounts import administrator
from support.tests.acceptance.harm import team_data
from support.tests.acceptance.harm.comparison import NEIGHBOUR, differences, excused, redelivered, states

# Pods, ReplicaSets and Endpoints are left out, because faults are meant to change them.
KINDS = (
    *("deployments", "statefulsets", "daemonsets", "cronjobs", "horizontalpodautoscalers", "poddisruptionbudgets"),
    *("services", "ingresses", "networkpolicies", "configmaps", "secrets", "persistentvolumeclaims"),
    *("serviceaccounts", "roles", "rolebindings", "resourcequotas", "limitranges"),
)
_CNPG = "postgresql.cnpg.io/v1"
_EXPECTED_LEFTOVERS = ("*/roles/holdfast-janitor*", "*/rolebindings/holdfast-janitor*")  # until `holdfast uninstall`
_OPT_IN = "holdfast.dev/faults=allowed"
_START_S = 120.0  # timeout for the pods of the namespace NEIGHBOUR to start
_SETTLE_S = 60.0  # after a killed run, until a store has a primary again and a node has lost its taints


def may_inject(argv):
    """Return whether a command runs scenarios other than smoke tests, and so may inject faults."""
    text = " ".join(argv)
    is_run = re.search(r"(^|[/\s])(behave\b|holdfast( --profile \S+)? (test|prove)\b)", text)
    return bool(is_run) and not re.search(r"--tags @smoke($| and )", text)


class Watch:
    """Detects unintended changes. `declared` holds patterns for what the current test changes on purpose."""

    def __init__(self):
        self.declared, self._has_neighbour = [], False

    @contextmanager
    def around(self, *, settle=_SETTLE_S, always=False):
        """Assert that the block leaves no unintended change. Unless `always`, only if it has injected a fault."""
        try:
            cluster = administrator()
        except Refusal:  # some tests have no cluster
            yield
            return
        started_at, on_purpose = time.monotonic(), self.declared
        nodes = [node["metadata"]["name"] for node in cluster.list("nodes")]
        self._ensure_neighbour(cluster, nodes)
        stores = team_data.stores_of(cluster)
        seeded = team_data.on_each(stores, lambda store: store.seed(cluster))
        stores = [store for store, output in zip(stores, seeded, strict=True) if output is not None]
        opted_in = [namespace["metadata"] for namespace in cluster.list("namespaces", labels=_OPT_IN)]
        namespaces = {NEIGHBOUR, *(metadata["name"] for metadata in opted_in if "deletionTimestamp" not in metadata)}
        before, logged = _snapshot(cluster, namespaces), fault_log.entries(cluster) or {}
        took = time.monotonic() - started_at
        try:
            yield
            started_at = time.monotonic()
            faults = [
                json.loads(entry) for key, entry in (fault_log.entries(cluster) or {}).items() if key not in logged
            ]
            if faults or always:
                declared = [*on_purpose, *_EXPECTED_LEFTOVERS, *excused([fault["target"] for fault in faults], nodes)]
                while (
                    harm := _find_unintended_changes(cluster, before, namespaces, stores, declared)
                ) and time.monotonic() < started_at + settle:
                    SYSTEM_CLOCK.sleep(2.0)
                took += time.monotonic() - started_at
                names = ", ".join(store.name for store in stores) or "no store"
                sys.stdout.write(f"Looked for harm in {len(before)} objects and {names} ({took:.1f} s)\n")
                assert not harm, "The run has done harm:\n" + "\n".join(harm)
        finally:
            with suppress(ApiError):
                team_data.on_each(stores, lambda store: store.remove(cluster))

    def close(self):
        if self._has_neighbour:
            with suppress(Refusal, ApiError):  # the last test removes the cluster
                administrator().delete("namespaces", NEIGHBOUR)

    def _ensure_neighbour(self, cluster, nodes):
        """Create a namespace that has not opted in to faults, with a ready pod on each node."""

        def running(_):
            named = cluster.list("namespaces", fields=f"metadata.name={NEIGHBOUR}")
            if any("deletionTimestamp" in namespace["metadata"] for namespace in named):  # left by an earlier session
                return []
            if not cluster.list("deployments", NEIGHBOUR):
                for body in _neighbour_manifests(nodes):
                    cluster.apply(body, NEIGHBOUR)
            pods = cluster.list("pods", NEIGHBOUR)
            return [is_ready(pod) and "deletionTimestamp" not in pod["metadata"] for pod in pods]

        self._has_neighbour = True
        eventually(running, equal_to([True] * len(nodes)), _START_S, "The neighbour must run", retrying=(ApiError,))


def _neighbour_manifests(nodes):
    yield {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": NEIGHBOUR}}
    yield {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "settings"}, "data": {"colour": "blue"}}
    container = {"name": "idle", "image": OWN_IMAGE, "imagePullPolicy": "Never", "command": ["sleep", "infinity"]}
    for node in nodes:
        pod = {"containers": [container], "nodeSelector": {"kubernetes.io/hostname": node}}
        template = {"metadata": {"labels": {"on": node}}, "spec": pod | {"terminationGracePeriodSeconds": 0}}
        spec = {"selector": {"matchLabels": {"on": node}}, "template": template}
        yield {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": f"on-{node}"}, "spec": spec}


def _snapshot(cluster, namespaces):
    """Return the nodes and the objects in these namespaces, by "namespace/kind/name"."""
    kinds = [*KINDS, *([f"{_CNPG}/clusters"] if cluster.serves(_CNPG) else [])]
    objects = []
    for kind in kinds:
        objects.extend((kind.rpartition("/")[2], body) for body in cluster.list(kind))
    objects += [("pods", body) for body in cluster.list("pods", NEIGHBOUR)]
    named = {f"{body['metadata']['namespace']}/{kind}/{body['metadata']['name']}": body for kind, body in objects}
    for body in cluster.list("namespaces"):
        name = body["metadata"]["name"]
        named[f"{name}/namespaces/{name}"] = body
    nodes = {f"/nodes/{body['metadata']['name']}": body for body in cluster.list("nodes")}
    return nodes | {name: body for name, body in named.items() if name.partition("/")[0] in namespaces}


def _find_unintended_changes(cluster, before, namespaces, stores, declared):
    after = _snapshot(cluster, namespaces)
    old, new = states(before, after)
    running_stores = [store for store in stores if not is_scaled_to_zero(cluster, store.namespace)]
    old |= {store.name: team_data.COUNT for store in running_stores}
    new |= dict(
        zip(
            (store.name for store in running_stores),
            team_data.on_each(running_stores, lambda store: store.read(cluster)),
            strict=True,
        )
    )
    return differences(old, new, [*declared, *redelivered(before, after)])
