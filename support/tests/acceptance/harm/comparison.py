"""Compares two snapshots of the cluster's objects, ignoring expected changes. It does no I/O."""

import hashlib
import json
from fnmatch import fnmatchcase

from holdfast.clusters.asleep import FORMER_REPLICAS_ANNOTATION
from holdfast.faults.janitor_agent.restoring import MANAGER, fields_of
from holdfast_lab.delivery import MANIFESTS_ANNOTATION

NEIGHBOUR = "next-door"
OURS = f"{MANAGER} (Update)"
_SLEEPING = ("spec.replicas", "spec.suspend")  # of a workload, and of a CronJob
_SLEEP = "kubectl-patch (Update)"  # how the embedded cluster scales an example that is not needed to zero, and back
_COUNTERS = ("deployment.kubernetes.io/revision", "deprecated.daemonset.template.generation")


def owners_of(body):
    """Return the field paths that each field manager owns. Ignore the status, which controllers update."""
    owners = {}
    for entry in body["metadata"].get("managedFields", []):
        if entry.get("subresource") != "status":
            fields = {".".join(key.removeprefix("f:") for key in field) for field in fields_of(entry)}
            owners.setdefault(f"{entry['manager']} ({entry['operation']})", set()).update(fields)
    return {manager: sorted(fields) for manager, fields in sorted(owners.items())}


def facts_of(body, *, resized=False):
    """Return an object's UID, content and field managers, for comparison.

    With `resized`, ignore the replica count unless holdfast is still its field manager.
    """
    metadata = body["metadata"]
    notes = {
        key: value
        for key, value in metadata.get("annotations", {}).items()
        if key not in (*_COUNTERS, FORMER_REPLICAS_ANNOTATION)
    }
    facts = {key: value for key, value in body.items() if key not in ("metadata", "status", "kind", "apiVersion")}
    facts |= {"uid": metadata["uid"], "labels": metadata.get("labels", {}), "annotations": notes}
    if "type" in body:  # a Secret
        facts |= {part: _digests(facts.get(part, {})) for part in ("data", "annotations")}
    if resized:
        facts["spec"] = {key: value for key, value in body["spec"].items() if key not in ("replicas", "suspend")}
    ignored = (FORMER_REPLICAS_ANNOTATION, "metadata.annotations")
    if resized:
        ignored += _SLEEPING
    facts["owners"] = {}
    for manager, fields in owners_of(body).items():
        for field in fields:
            if manager == OURS or not field.endswith(ignored):
                facts["owners"].setdefault(field, []).append(manager)
    return facts


def states(before, after):
    """Reduce two snapshots, {"namespace/kind/name": body}, to the values that must be equal in both."""
    targets = [
        (name.partition("/")[0], autoscaler["spec"]["scaleTargetRef"])
        for name, autoscaler in before.items()
        if "/horizontalpod" in name
    ]
    resized = {f"{namespace}/{target['kind'].lower()}s/{target['name']}" for namespace, target in targets}
    resized |= {name for name in before.keys() & after.keys() if _has_slept(before[name], after[name])}
    # Patroni makes this ConfigMap at its first failover or switchover, and keeps it.
    made = {name for name in after.keys() - before.keys() if fnmatchcase(name, "*/configmaps/*-failover")}
    after = {name: body for name, body in after.items() if not (name in made and _is_idle_failover_key(body))}
    return [
        {name: _facts(name, body, name in resized) for name, body in snapshot.items()} for snapshot in (before, after)
    ]


def _is_idle_failover_key(body):
    return list(owners_of(body)) == ["Patroni (Update)"] and not any(body["metadata"].get("annotations", {}).values())


def _has_slept(before, after):
    asleep = any(FORMER_REPLICAS_ANNOTATION in body["metadata"].get("annotations", {}) for body in (before, after))
    old, new = (not {*_SLEEPING}.isdisjoint(owners_of(body).get(_SLEEP, [])) for body in (before, after))
    return asleep or (new and not old)


def _facts(name, body, resized):
    kind, facts = name.split("/")[1], facts_of(body, resized=resized)
    if kind == "pods":
        restarts = sum(status["restartCount"] for status in body["status"].get("containerStatuses", []))
        return facts | {"restarts": restarts, "terminating": "deletionTimestamp" in body["metadata"]}
    if kind == "persistentvolumeclaims":  # operators label them by role
        return {"uid": facts["uid"], "spec": facts["spec"]}
    if kind == "configmaps" and list(owners_of(body)) == ["Patroni (Update)"]:  # its leader lock and history
        return {"uid": facts["uid"]}
    if kind == "nodes":  # controllers add and remove taints as a node fails and recovers
        return facts | {"owners": owners_of(body).get(OURS, [])}
    return facts


def redelivered(before, after):
    """Return glob patterns for the namespaces that the run redeployed from different manifests."""
    names = [name for name in before.keys() & after.keys() if "/namespaces/" in name]
    stamps = {
        name: {
            snapshot[name]["metadata"].get("annotations", {}).get(MANIFESTS_ANNOTATION) for snapshot in (before, after)
        }
        for name in names
    }
    return [f"{name.partition('/')[0]}/*" for name, values in stamps.items() if len(values) > 1]


def excused(targets, nodes):
    """Return glob patterns for the NEIGHBOUR pods on nodes that a fault took down, or drained with `allow.drain`."""
    whole = [target for target in targets if " with " not in target or target.endswith(" and all else")]
    hit = [node for node in nodes for target in whole if f"{target} ".startswith((f"node {node} ", "all nodes "))]
    return [f"{NEIGHBOUR}/pods/on-{node}-*" for node in hit]


def differences(before, after, declared=()):
    """Return a line for each difference between the two results of `states` that matches no `declared` pattern."""
    lines = [line for name in sorted(before | after) for line in _lines(name, before.get(name), after.get(name))]
    return [line for line in lines if not any(fnmatchcase(line.partition(": ")[0], pattern) for pattern in declared)]


def _lines(place, before, after):
    if before == after:
        return []
    if isinstance(before, dict) and isinstance(after, dict):
        keys = sorted(before | after)
        return [line for key in keys for line in _lines(f"{place} {key}", before.get(key), after.get(key))]
    return [f"{place}: {_short(before)} -> {_short(after)}"]


def _short(value):
    return "nothing" if value is None else json.dumps(value)[:300]


def _digests(values):
    return {key: hashlib.sha256(value.encode()).hexdigest()[:12] for key, value in values.items()}
