"""Short forms of the objects that charts and operators make for a database."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from support.tests.discovery.arrangements import Json


def container(name: str, image: str, ports: Sequence[int] = (), args: Sequence[str] = (), **env: str) -> Json:
    """Build a container spec. An `env` value of the form `secret:<name>/<key>` becomes a Secret reference."""

    def source(value: str) -> Json:
        secret, _, key = value.removeprefix("secret:").partition("/")
        from_secret = value.startswith("secret:")
        return {"valueFrom": {"secretKeyRef": {"name": secret, "key": key}}} if from_secret else {"value": value}

    return {
        "name": name,
        "image": image,
        "args": [*args],
        "ports": [{"containerPort": port} for port in ports],
        "env": [{"name": variable, **source(value)} for variable, value in env.items()],
        "readinessProbe": {"exec": {"command": ["true"]}},
    }


def workload(
    name: str,
    replicas: int,
    *containers: Json,
    kind: str = "StatefulSet",
    keeper: str = "",
    labels: Mapping[str, str] | None = None,
    config: str = "",
) -> list[Json]:
    """Build a workload with its ConfigMap and PodDisruptionBudget. Its pods have the label app=<name>.

    `keeper` is `<Kind>/<name>` of its owner, or the name of its Helm chart.
    """
    pod_labels = {"app": name, **(labels or {})}
    owner, _, owner_name = keeper.partition("/")
    ownership = (
        {"ownerReferences": [{"kind": owner, "name": owner_name}]}
        if owner_name
        else {"labels": {"helm.sh/chart": keeper}}
    )
    mounts = [{"name": "data", "mountPath": "/data"}, {"name": "config", "mountPath": "/config"}]
    pod = {
        "containers": [{**container_spec, "volumeMounts": mounts} for container_spec in containers],
        "volumes": [{"name": "config", "configMap": {"name": name}}],
    }
    selector = {"matchLabels": {"app": name}}
    spec = {"replicas": replicas, "selector": selector, "template": {"metadata": {"labels": pod_labels}, "spec": pod}}
    if kind == "StatefulSet":
        claim = {"metadata": {"name": "data"}, "spec": {"resources": {"requests": {"storage": "8Gi"}}}}
        spec |= {"serviceName": f"{name}-headless", "volumeClaimTemplates": [claim]}
    budget = {"selector": selector, "maxUnavailable": 1}
    return [
        {"apiVersion": "apps/v1", "kind": kind, "metadata": {"name": name, **ownership}, "spec": spec},
        {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name}, "data": {"my.cnf": config}},
        {"apiVersion": "policy/v1", "kind": "PodDisruptionBudget", "metadata": {"name": name}, "spec": budget},
    ]


def service(name: str, app: str, port: int, target: int = 0, *, headless: bool = False, pod: str = "") -> Json:
    """Build a Service that selects the pods labelled app=<app>, or only the one named `pod`."""
    selector = {"app": app} | ({"statefulset.kubernetes.io/pod-name": pod} if pod else {})
    spec = {"selector": selector, "ports": [{"port": port, "targetPort": target or port}]}
    return {
        "apiVersion": "v1",
        "kind": "Service",
        "metadata": {"name": name},
        "spec": spec | ({"clusterIP": "None"} if headless else {}),
    }
