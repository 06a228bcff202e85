"""Loads manifests onto the API server in memory, and adds what controllers, scheduler and kubelet would.

Annotations stand in for what operators do at run time:
  on a pod template  stand/first: "k=v,k=v"  labels of the first pod;  stand/others: those of the others
  on Endpoints       stand/pod: NAME         gets the address of that pod, at the port named by stand/port
"""

from __future__ import annotations

from base64 import b64encode
from collections.abc import Iterable, Iterator
from copy import deepcopy
from ipaddress import IPv4Address
from pathlib import Path

import yaml

from holdfast.kube.kinds import kind_of_object
from support.tests.discovery.arrangements import NS, RUNNING, SINCE, Json
from support.tests.fakes.api_fake import FakeApi

INSTALLATIONS = Path(__file__).with_name("installations")
_NODES = ("node-1", "node-2", "node-3")
_FIRST_POD = IPv4Address("198.18.0.10")
_PROBE_DEFAULTS = {"periodSeconds": 10, "failureThreshold": 3, "timeoutSeconds": 1}
_WORKLOADS = ("Deployment", "ReplicaSet", "StatefulSet", "DaemonSet")


def names() -> list[str]:
    """Return the names of the sample installations in installations/."""
    return sorted(file.stem for file in INSTALLATIONS.glob("*.yaml"))


def manifests(name: str) -> list[Json]:
    """Load the Kubernetes objects of a sample installation."""
    return list(yaml.load_all((INSTALLATIONS / f"{name}.yaml").read_text(encoding="utf-8"), yaml.CSafeLoader))


def named(documents: Iterable[Json], kind: str, name: str) -> Json:
    """Return the object with this kind and name."""
    return next(body for body in documents if (body["kind"], body["metadata"]["name"]) == (kind, name))


def installed(documents: Iterable[Json]) -> FakeApi:
    """Return a fake API server on which these objects run and are ready, in a namespace that allows faults."""
    api, bodies = FakeApi(), deepcopy(list(documents))
    api.served |= {"ingresses", "endpointslices", "networkpolicies", "services"}
    api.put("namespaces", NS, metadata={"labels": {"holdfast.dev/faults": "allowed"}})
    for node in _NODES:
        api.put("nodes", node, spec={}, status={"conditions": RUNNING["conditions"]})
    for body in list(bodies):
        if body["kind"] in _WORKLOADS:
            bodies.extend(_create_children(body))
    pods = [body for body in bodies if body["kind"] == "Pod"]
    for number, pod in enumerate(pods):
        pod["metadata"].setdefault("labels", {})
        pod["spec"].setdefault("nodeName", _NODES[number % len(_NODES)])
        for probe in filter(None, (part.get("readinessProbe") for part in pod["spec"]["containers"])):
            probe |= _PROBE_DEFAULTS | probe
        pod["status"] = RUNNING | {"podIP": str(_FIRST_POD + number)}
    records = {body["metadata"]["name"]: body["metadata"] for body in bodies if body["kind"] == "Endpoints"}
    bodies += [_endpoint_slice(body, pods, records) for body in bodies if body["kind"] == "Service"]
    for body in bodies:
        _fill_defaults(body)
        kind = kind_of_object(body)
        api.put(f"{kind.api}/{kind.plural}", body["metadata"]["name"], NS, metadata=body.pop("metadata")).update(body)
    return api


def _fill_defaults(body: Json) -> None:
    """Add what a cluster would add to an object: metadata, a Secret's encoded data, an Ingress's address."""
    body["metadata"] = SINCE | body["metadata"] | {"labels": body["metadata"].get("labels") or {}}
    if plain := body.pop("stringData", None):
        body["data"] = (body.get("data") or {}) | {
            key: b64encode(text.encode()).decode() for key, text in plain.items()
        }
    if body["kind"] == "Ingress":
        body.setdefault("status", {"loadBalancer": {"ingress": [{"hostname": "lb.invalid"}]}})


def _create_children(body: Json) -> Iterator[Json]:
    """Yield the ReplicaSet and pods that controllers would create for a workload, and set its status."""
    kind, name, spec = body["kind"], body["metadata"]["name"], body["spec"]
    size = len(_NODES) if kind == "DaemonSet" else spec.setdefault("replicas", 1)
    body["status"] = {"desiredNumberScheduled" if kind == "DaemonSet" else "readyReplicas": size}
    metadata, owned = spec["template"]["metadata"], {"ownerReferences": [{"kind": kind, "name": name}]}
    if kind == "Deployment":
        replica_set_spec = deepcopy(spec)
        labels = replica_set_spec["template"]["metadata"]["labels"] = metadata["labels"] | {"pod-template-hash": "1"}
        child_metadata = {"name": f"{name}-1", "labels": labels, **owned}
        replica_set = {
            "apiVersion": "apps/v1",
            "kind": "ReplicaSet",
            "metadata": child_metadata,
            "spec": replica_set_spec,
        }
        yield replica_set
        yield from _create_children(replica_set)
        return
    for number in range(size):
        more = (metadata.get("annotations") or {}).get("stand/others" if number else "stand/first", "")
        labels = metadata["labels"] | dict(pair.split("=") for pair in more.split(",") if pair)
        labels |= {"statefulset.kubernetes.io/pod-name": f"{name}-{number}"} if kind == "StatefulSet" else {}
        child_metadata = {"name": f"{name}-{number}", "labels": labels, **owned}
        yield {"apiVersion": "v1", "kind": "Pod", "metadata": child_metadata, "spec": dict(spec["template"]["spec"])}


def _port_names(pod: Json) -> set[str]:
    return {port.get("name") for container in pod["spec"]["containers"] for port in container.get("ports") or []}


def _endpoint_slice(service: Json, pods: list[Json], records: Json) -> Json:
    """Build a Service's EndpointSlice. `records` has the metadata of the Endpoints of Services without a selector."""
    name, spec = service["metadata"]["name"], service["spec"]
    spec.setdefault("clusterIP", "198.19.0.1")
    if selector := spec.get("selector"):
        selected = [pod for pod in pods if selector.items() <= pod["metadata"]["labels"].items()]
    else:
        chosen = records.get(name, {}).get("annotations", {}).get("stand/pod")
        selected = [pod for pod in pods if pod["metadata"]["name"] == chosen]
    wanted = {port.get("targetPort") for port in spec.get("ports") or []}
    if wanted and all(isinstance(target, str) for target in wanted):  # a pod without any of these names is no endpoint
        selected = [pod for pod in selected if wanted & _port_names(pod)]
    containers = selected[0]["spec"]["containers"] if selected else []
    numbers = {}
    for container in containers:
        numbers.update({port.get("name"): port["containerPort"] for port in container.get("ports") or []})
    targets = {port.get("name", ""): port.setdefault("targetPort", port["port"]) for port in spec.get("ports") or []}
    return {
        "apiVersion": "discovery.k8s.io/v1",
        "kind": "EndpointSlice",
        "metadata": {"name": name, "labels": {"kubernetes.io/service-name": name}},
        "ports": [
            {"name": key, "port": numbers.get(target) if isinstance(target, str) else target}
            for key, target in targets.items()
        ],
        "endpoints": [
            {"addresses": [pod["status"]["podIP"]], "targetRef": {"name": pod["metadata"]["name"]}} for pod in selected
        ],
    }
