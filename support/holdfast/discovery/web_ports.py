"""Infers what a workload serves on each Service port (pages, gRPC or WebSockets) from names, numbers and probes."""

from __future__ import annotations

from collections.abc import Sequence

from holdfast.discovery.hints import hint, pattern
from holdfast.discovery.workload import DeclaredWorkload
from holdfast.kube import Json


def service_port(service: Json, wanted: int | str) -> Json:
    """Return the Service's port with this number, name or target, or else its first port."""
    ports: Sequence[Json] = service["spec"].get("ports") or [{"port": 80}]
    for key in ("port", "name", "targetPort"):
        for port in ports:
            if port.get(key) == wanted:
                return port
    return ports[0]


def page_ports(workload: DeclaredWorkload, service: Json) -> list[Json]:
    """Return the ports of a Service on which the workload appears to serve web pages."""
    ports = list(filter(workload.receives, service["spec"].get("ports", [])))
    pages = [port for port in ports if _serves_pages(workload, port)]
    # A stateful workload that also serves a protocol other than HTTP is a store. Its HTTP port is for administrators.
    other_protocols = [
        port for port in ports if port not in pages and not pattern("web.no_pages").search(_port_names(workload, port))
    ]
    return [] if workload.is_stateful and other_protocols else pages


def is_grpc(workload: DeclaredWorkload, port: Json) -> bool:
    """Return whether a Service port serves gRPC, by its name or a gRPC probe on it."""
    return "grpc" in _port_names(workload, port) or workload.target(port) == _grpc_probe_port(workload)


def is_websocket(workload: DeclaredWorkload, port: Json) -> bool:
    """Return whether a Service port is named for WebSockets, or its workload is, and there is no HTTP probe."""
    names = f"{workload.name} {_port_names(workload, port)}"
    return bool(pattern("web.websockets").search(names)) and not http_probe(workload, workload.target(port))[0]


def http_probe(workload: DeclaredWorkload, port: int) -> tuple[str, int]:
    """Return the path and port of a plain HTTP probe of the container that has this port, or ("", 0).

    If the container has several probes, prefer one that requests `port`.
    """
    container = workload.container_with_port(port) or workload.containers[0]
    probes = [container.get(kind, {}).get("httpGet") for kind in ("readinessProbe", "livenessProbe")]
    plain = [probe for probe in probes if probe and probe.get("scheme", "HTTP") == "HTTP"]
    candidates = [
        (str(probe.get("path", "/")), workload.target({"port": 0, "targetPort": probe["port"]})) for probe in plain
    ]
    return min(candidates, key=lambda probe: probe[1] != port, default=("", 0))


def _port_names(workload: DeclaredWorkload, port: Json) -> str:
    """Return a Service port's appProtocol and name, and the name of its container port, joined by spaces."""
    names = [port.get("appProtocol"), port.get("name")]
    for container in workload.containers:
        for container_port in container.get("ports", []):
            if container_port["containerPort"] == workload.target(port):
                names.append(container_port.get("name"))
    return " ".join(filter(None, names))


def _serves_pages(workload: DeclaredWorkload, port: Json) -> bool:
    """Return whether a Service port appears to serve web pages, by its name, its number or an HTTP probe on it."""
    port_names = _port_names(workload, port)
    if pattern("web.no_pages").search(port_names) or is_grpc(workload, port):
        return False
    if port["port"] in hint("web.usual_ports"):
        return True
    target = workload.target(port)
    _, probe_port = http_probe(workload, target)
    return probe_port == target or any(map(pattern("web.pages").search, port_names.split()))


def _grpc_probe_port(workload: DeclaredWorkload) -> int:
    """Return the port of the workload's first gRPC probe, or 0 if it has none."""
    for container in workload.containers:
        for kind in ("readinessProbe", "livenessProbe"):
            if "grpc" in container.get(kind, {}):
                return int(container[kind]["grpc"]["port"])
    return 0
