"""Checks that the endpoints in a store's `writes_to` exist. This module changes nothing."""

from __future__ import annotations

import difflib
import re
from collections.abc import Collection, Sequence

from holdfast.kube import Cluster, Json
from holdfast.profiles.endpoints import EndpointsSection, WriteEndpoint


def find_endpoint_problems(cluster: Cluster, namespace: str, entry: object, *, asleep: bool) -> list[str]:
    """Return an error message, with a fix, for each endpoint in a store's `writes_to` that does not exist."""
    if not (isinstance(entry, EndpointsSection) and entry.writes_to):
        return []
    services = {body["metadata"]["name"]: body["spec"] for body in cluster.list("services", namespace)}
    messages = []
    endpoints: list[WriteEndpoint] = []
    for endpoint in entry.write_endpoints:
        if endpoint.port:
            endpoints += endpoint.hosts
    for endpoint in endpoints:
        host, _, service = endpoint.name.rpartition(".")
        if service not in services:
            problem = f"there is no Service {service}; {_suggest_service(service, services)}"
        elif host:
            problem = "" if asleep else _host_problem(cluster, namespace, host, service)
        else:
            problem = _port_problem(endpoint, services[service])
        if problem:
            messages.append(
                f'`writes_to` names "{endpoint.word}", but {problem}{_suggest_keyword(endpoint, entry.asked)}'
            )
    return messages


def _suggest_service(name: str, services: Collection[str]) -> str:
    """Return a hint for an unknown Service name, with the closest existing name if there is one."""
    close = difflib.get_close_matches(name, services, n=1)
    return f"did you mean {close[0]}?" if close else "use a Service in this namespace; `holdfast discover` finds them."


def _suggest_keyword(endpoint: WriteEndpoint, keywords: Sequence[str]) -> str:
    """Return a hint if the endpoint is a keyword such as `Sentinels` written in lower case, and otherwise ""."""
    matches = [keyword for keyword in keywords if keyword.lower() == endpoint.name]
    return "".join(f" Did you mean `{keyword}`? This keyword is case-sensitive." for keyword in matches)


def _port_problem(endpoint: WriteEndpoint, spec: Json) -> str:
    """Return an error message if the Service does not expose the endpoint's port, and otherwise "".

    Headless and ExternalName Services are only DNS names, so any port is accepted for them.
    """
    ports = [int(port["port"]) for port in spec.get("ports") or []]
    if endpoint.port in ports or spec.get("clusterIP") == "None" or spec.get("type") == "ExternalName":
        return ""
    alternatives = " or ".join(f"{endpoint.name}:{port}" for port in ports)
    return f"that Service has no port {endpoint.port}; write {alternatives}."


def _host_problem(cluster: Cluster, namespace: str, host: str, service: str) -> str:
    """Return an error message if no pod matches the DNS name `<host>.<service>`, and otherwise "".

    DNS knows an endpoint by its hostname, or by its IP address with dashes.
    """
    hosts = set[str | None]()
    for pod in cluster.list("pods", namespace):
        hosts |= {pod["metadata"]["name"], pod["spec"].get("hostname")}
    for body in cluster.list("endpointslices", namespace, f"kubernetes.io/service-name={service}"):
        for endpoint in body.get("endpoints") or []:
            hosts |= {endpoint.get("hostname"), *(re.sub(r"[.:]", "-", ip) for ip in endpoint["addresses"])}
    return "" if host in hosts else f"there is no pod {host}; write <pod>.{service} with the name of the primary's pod."
