"""Fake namespaces with typical installations. The objects are trimmed copies of those in real clusters."""

from __future__ import annotations

import json
from collections.abc import Callable
from typing import Any

import holdfast.stores.postgres.managers.cnpg  # noqa: F401 (registers its kind)
from support.tests.fakes.api_fake import FakeApi

NS = "databases"
PROBE = {"tcpSocket": {"port": 1}}
RUNNING = {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}
SINCE = {"creationTimestamp": "2026-12-22T15:52:25Z"}
Json = dict[str, Any]
Change = Callable[[FakeApi], object]


def add_workload(api: FakeApi, kind: str, name: str, container: Json, size: int = 3, **spec: Any) -> Json:
    """Add a workload with a PodDisruptionBudget and one ready pod per node, and return it.

    `spec` extends the pod spec.
    """
    labels = {"app": name}
    full_container = {"name": name, "image": f"docker.io/library/{name}:1", "readinessProbe": PROBE, **container}
    template = {"metadata": {"labels": labels}, "spec": {"containers": [full_container], **spec}}
    selector = {"matchLabels": labels}
    owner = {"Deployment": "ReplicaSet"}.get(kind, kind)
    if owner != kind:
        replica_set_metadata = {
            "labels": {**labels, "pod-template-hash": ""},
            "ownerReferences": [{"kind": kind, "name": name}],
        }
        api.put("replicasets", name, NS, metadata=replica_set_metadata)
    for number in range(size):
        metadata = {"labels": dict(labels), "ownerReferences": [{"kind": owner, "name": name}]}
        pod_spec = {"nodeName": f"machine-{number}", **template["spec"]}
        api.put("pods", f"{name}-{number}", NS, metadata=metadata, spec=pod_spec, status=RUNNING)
    api.put("poddisruptionbudgets", name, NS, spec={"maxUnavailable": 1, "selector": selector})
    workload_spec = {"replicas": size, "selector": selector, "template": template}
    return api.put(
        f"{kind.lower()}s", name, NS, metadata=dict(SINCE), spec=workload_spec, status={"readyReplicas": size}
    )


def claim(name: str = "data", size: str = "1Gi") -> list[Json]:
    """Build the volumeClaimTemplates of a StatefulSet."""
    return [{"metadata": {"name": name}, "spec": {"resources": {"requests": {"storage": size}}}}]


def add_service(api: FakeApi, name: str, port: int, **selector: str) -> Json:
    """Add a Service and return it. Without a selector, its endpoints are managed by something else."""
    spec = {"clusterIP": "10.0.0.1", "ports": [{"port": port, "targetPort": port}], "type": "ClusterIP"}
    return api.put("services", name, NS, spec={**spec, **({"selector": selector} if selector else {})})


def secret(name: str, key: str) -> Json:
    """Build the `valueFrom` of an environment variable that comes from a Secret."""
    return {"valueFrom": {"secretKeyRef": {"name": name, "key": key}}}


SAFE = {
    "ttl": 20,
    "loop_wait": 2,
    "retry_timeout": 8,
    "synchronous_mode": True,
    "failsafe_mode": True,
    "postgresql": {"parameters": {}},
}


def under_patroni(**settings: Any) -> FakeApi:
    """Return a fake cluster with three Patroni 4 members that use ConfigMaps. `settings` override safe defaults."""
    api = FakeApi()
    variables = [
        {"name": "PATRONI_SUPERUSER_USERNAME", "value": "postgres"},
        {"name": "PATRONI_REPLICATION_PASSWORD", **secret("orders-db", "replication-password")},
        {"name": "PATRONI_SUPERUSER_PASSWORD", **secret("orders-db", "superuser-password")},
    ]
    mounts = [{"name": "data", "mountPath": "/home/postgres/pgdata"}]
    ports = [{"containerPort": 8008, "name": "patroni"}, {"containerPort": 5432, "name": "postgresql"}]
    server = {"image": "ghcr.io/zalando/spilo-17:4.0-p3", "env": variables, "volumeMounts": mounts, "ports": ports}
    body = add_workload(api, "StatefulSet", "orders-db", server)
    body["spec"]["volumeClaimTemplates"] = claim()
    for number in range(3):
        role = "primary" if number == 1 else "replica"
        api.get("pods", f"orders-db-{number}", NS)["metadata"]["labels"]["role"] = role
    annotations = {"config": json.dumps(SAFE | settings), "initialize": "7722156898435756069"}
    api.put("configmaps", "orders-db-config", NS, metadata={"labels": {"app": "orders-db"}, "annotations": annotations})
    add_service(api, "orders-db", 5432, app="orders-db", role="primary")
    add_service(api, "orders-db-repl", 5432, app="orders-db", role="replica")
    return api


def under_cnpg(**spec: Any) -> FakeApi:
    """Return a fake cluster with three CloudNativePG 1.30 members. `spec` overrides safe defaults."""
    api = FakeApi()
    container = {
        "name": "postgres",
        "readinessProbe": {**PROBE, "periodSeconds": 2, "failureThreshold": 2, "timeoutSeconds": 1},
        "volumeMounts": [{"name": "pgdata", "mountPath": "/data"}],
    }
    for number in range(1, 4):
        volumes = [{"name": "pgdata", "persistentVolumeClaim": {"claimName": f"orders-{number}"}}]
        role = "primary" if number == 1 else "replica"
        labels = {"cnpg.io/cluster": "orders", "cnpg.io/podRole": "instance", "cnpg.io/instanceRole": role}
        metadata = {"labels": labels, "ownerReferences": [{"kind": "Cluster", "name": "orders"}]}
        pod_spec = {"containers": [container], "volumes": volumes, "nodeName": f"machine-{number}"}
        api.put("pods", f"orders-{number}", NS, metadata=metadata, spec=pod_spec, status=RUNNING)
    for name, role in (("orders", "replica"), ("orders-primary", "primary")):
        selector = {"matchLabels": {"cnpg.io/cluster": "orders", "cnpg.io/instanceRole": role}}
        api.put("poddisruptionbudgets", name, NS, spec={"minAvailable": 1, "selector": selector})
    bootstrap = {"initdb": {"database": "app", "owner": "app"}}
    settings = {"synchronous": {"method": "any", "number": 1}, "parameters": {"shared_buffers": "32MB"}}
    cluster_spec = {"instances": 3, "bootstrap": bootstrap, "postgresql": settings, "storage": {"size": "1Gi"}, **spec}
    status = {"currentPrimary": "orders-1", "writeService": "orders-rw"}
    api.put("clusters", "orders", NS, metadata=dict(SINCE), spec=cluster_spec, status=status)
    return api


def use_default_cnpg_probes(api: FakeApi) -> None:
    """Reset the readiness probes of the CloudNativePG pods to the operator's slower defaults."""
    for number in range(1, 4):
        check = api.get("pods", f"orders-{number}", NS)["spec"]["containers"][0]["readinessProbe"]
        check.update(periodSeconds=10, failureThreshold=3, timeoutSeconds=5)


def redis_with_sentinels(quorum: int = 2, sentinels: int = 3, more: str = "") -> FakeApi:
    """Return a fake cluster with three Redis servers and their Sentinels. `more` is appended to sentinel.conf."""
    api = FakeApi()
    variables = [{"name": "REDIS_PASSWORD", **secret("sessions", "password")}]
    mounts = [{"name": "data", "mountPath": "/data"}]
    server = {"image": "redis:7.4", "ports": [{"containerPort": 6379}], "env": variables, "volumeMounts": mounts}
    add_workload(api, "StatefulSet", "sessions", server)["spec"]["volumeClaimTemplates"] = claim()
    add_service(api, "sessions", 6379, app="sessions")
    text = f"sentinel monitor mymaster sessions-0.sessions 6379 {quorum}\nsentinel resolve-hostnames yes\n{more}"
    api.put("configmaps", "watching", NS, data={"sentinel.conf": text})
    sentinel: Json = {"image": "redis:7.4", "command": ["redis-sentinel", "/etc/sentinel.conf"]}
    sentinel |= {"volumeMounts": [{"name": "conf", "mountPath": "/etc/sentinel.conf", "subPath": "sentinel.conf"}]}
    volumes = [{"name": "conf", "configMap": {"name": "watching"}}]
    add_workload(api, "Deployment", "sessions-sentinel", sentinel, sentinels, volumes=volumes)
    return api


QUICK = "sentinel down-after-milliseconds mymaster 5000"


def website(**container: Any) -> FakeApi:
    """Return a fake cluster with a healthy two-pod website behind an nginx Ingress."""
    api = FakeApi()
    page = {"httpGet": {"path": "/healthz", "port": "http"}}
    server = {"image": "example.org/site:2", "ports": [{"containerPort": 8080, "name": "http"}]}
    server |= {"readinessProbe": page | {"periodSeconds": 2}, "livenessProbe": page | {"periodSeconds": 5}}
    server |= {"lifecycle": {"preStop": {"sleep": {"seconds": 5}}}}
    add_workload(api, "Deployment", "site", {**server, **container}, 2)
    add_service(api, "site", 80, app="site")["spec"]["ports"][0] |= {"name": "http", "targetPort": "http"}
    path = {"path": "/", "pathType": "Prefix", "backend": {"service": {"name": "site", "port": {"number": 80}}}}
    spec = {"tls": [{"hosts": ["www.example.org"]}], "rules": [{"host": "www.example.org", "http": {"paths": [path]}}]}
    balancer = {"loadBalancer": {"ingress": [{"ip": "203.0.113.7"}]}}
    api.put("ingresses", "site", NS, spec={"ingressClassName": "nginx", **spec}, status=balancer)
    return api


def on_one_node(name: str) -> Change:
    """Return a function that moves all pods of the workload `name` to one node."""

    def change(api: FakeApi) -> None:
        for (_, pod), body in api.objects.items():
            if pod.startswith(f"{name}-") and "nodeName" in body.get("spec", {}):
                body["spec"]["nodeName"] = "machine-1"

    return change
