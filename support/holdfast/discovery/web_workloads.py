"""Drafts the entries under `workloads`: servers of websites, gRPC servers, and the poolers of stores."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from pydantic import ValidationError

from holdfast.base.explanation import Complaint
from holdfast.discovery.backends import Backend, application_container
from holdfast.discovery.web_ports import http_probe, is_grpc
from holdfast.discovery.workload import DeclaredWorkload, DiscoveredComponent
from holdfast.findings import rules
from holdfast.profiles.workload import Autoscaler


def describe_server(workload: DeclaredWorkload, backends: Sequence[Backend]) -> DiscoveredComponent:
    """Build the profile entry and the findings of a workload that serves a website through these Service ports."""
    port = workload.target(backends[0].port)
    container = workload.container_with_port(port) or workload.containers[0]
    services = list({backend.name: backend.service for backend in backends}.values())
    scaling_keys, comments, autoscaler_findings = _describe_autoscaler(workload)
    entry = workload.entry(container)
    if application := application_container(workload, container):
        entry["container"] = application["name"]
        comment = f"faults hit this container, which seems to be the application behind {container['name']}"
        comments = {**comments, "container": comment}
    entry |= workload.service_entry(port, services) | {"port": port}
    health_path, health_port = http_probe(workload, port)
    if health_path:
        entry["health"] = health_path
    if health_port not in (0, port):
        entry["health_port"] = health_port
    if scaling_keys:
        entry.pop("replicas", None)
        entry.update(scaling_keys)
    findings = [*rules.check_application(workload, container), *autoscaler_findings]
    for service in services:
        findings.extend(rules.detect_strangers(workload, service))
    undetermined = []
    if workload.container_with_port(port):
        for other in workload.others:
            if not other.container_with_port(other.target(backends[0].port)):
                undetermined.append(
                    f"whether {other.name} listens on port {port}. The Service {backends[0].name} sends requests "
                    f"there, but {other.name} does not declare that port"
                )
    if undetermined:
        comments = {**comments, workload.kind.lower(): f"check {undetermined[0]}"}
    return DiscoveredComponent(
        "workloads",
        workload.name,
        _summary(workload),
        entry,
        findings,
        undetermined,
        comments,
        covers=[workload],
        shut_out=workload.policy_warnings(port),
    )


def describe_grpc_server(workload: DeclaredWorkload) -> DiscoveredComponent | None:
    """Build the profile entry of a workload that serves gRPC, or return None if it does not."""
    for service in workload.cluster_ip_services:
        for port in service["spec"].get("ports", []):
            if service in workload.active_services and workload.receives(port) and is_grpc(workload, port):
                number = workload.target(port)
                entry = workload.entry(workload.container_with_port(number) or workload.containers[0])
                entry |= workload.service_entry(number, [service]) | {"port": number, "grpc": number}
                summary = f"{_summary(workload)}, which speaks gRPC; only your own features can test it"
                return DiscoveredComponent("workloads", workload.name, summary, entry, covers=[workload])
    return None


def describe_store_proxy(workload: DeclaredWorkload, store: str) -> DiscoveredComponent:
    """Build the profile entry of a store's pooler or proxy. The store's own entry has the findings about it."""
    entry = workload.entry(workload.containers[0])
    scaling_keys, comments, _ = _describe_autoscaler(workload)
    if scaling_keys:
        entry.pop("replicas", None)
    summary = f"{_summary(workload)}, in front of {store}"
    return DiscoveredComponent(
        "workloads", workload.name, summary, entry | scaling_keys, comments=comments, covers=[workload]
    )


def _summary(workload: DeclaredWorkload) -> str:
    """Return a phrase such as "a Deployment with 2 replicas"."""
    kind = f"{len(workload.parts)} {workload.kind}s" if workload.others else f"a {workload.kind}"
    noun = "replicas" if workload.size > 1 else "replica"
    return f"{kind} with {workload.size} {noun}"


def _describe_autoscaler(workload: DeclaredWorkload) -> tuple[dict[str, Any], Mapping[str, str], Sequence[Complaint]]:
    """Return the profile keys for the workload's HPA, comments for those keys, and findings about missing metrics."""
    for body in workload.around.all("horizontalpodautoscalers"):
        spec, scale_target = body["spec"], body["spec"]["scaleTargetRef"]
        if scale_target["kind"] != workload.kind or scale_target["name"] not in workload.names:
            continue
        if workload.others:
            return (
                {"replicas": {"at_least": len(workload.parts)}},
                {"replicas": "an HPA sets the number of replicas"},
                [],
            )
        name, min_replicas = body["metadata"]["name"], spec.get("minReplicas", 1)
        metric_targets = {
            metric["resource"]["name"]: metric["resource"]["target"]
            for metric in spec.get("metrics", [])
            if "resource" in metric
        }
        values = {
            "name": name,
            "min": min_replicas,
            "max": spec["maxReplicas"],
            "cpu_percent": metric_targets.get("cpu", {}).get("averageUtilization"),
            "memory_average": metric_targets.get("memory", {}).get("averageValue"),
        }
        findings = list(rules.detect_blind_autoscaler(body))
        autoscaler = {key: value for key, value in values.items() if value is not None}
        try:
            Autoscaler.model_validate(autoscaler)
        except ValidationError:  # the profile needs targets that this HPA does not use
            return (
                {"replicas": {"at_least": min_replicas}},
                {"replicas": f"the HPA {name} sets the number of replicas"},
                findings,
            )
        return {"autoscaler": autoscaler}, {}, findings
    return {}, {}, []
