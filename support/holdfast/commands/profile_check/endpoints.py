"""Compares the ways in that a profile names with the Services of its namespace. This only reads."""

from __future__ import annotations

import difflib
import re
from collections.abc import Collection, Sequence

from holdfast.kube import Cluster, Json
from holdfast.profiles.ways import Way, WaysSection


def wrong_ways(cluster: Cluster, namespace: str, entry: object, *, asleep: bool) -> list[str]:
    """Each way of `writes_to` on which no connection can be made, with the remedy."""
    if not (isinstance(entry, WaysSection) and entry.writes_to):
        return []
    services = {one["metadata"]["name"]: one["spec"] for one in cluster.list("services", namespace)}
    found = []
    endpoints: list[Way] = []
    for way in entry.ways:
        if way.port:
            endpoints += way.hosts
    for way in endpoints:
        host, _, service = way.name.rpartition(".")
        if service not in services:
            wrong = f"there is no Service {service}; {_other_name(service, services)}"
        elif host:
            wrong = "" if asleep else _wrong_host(cluster, namespace, host, service)
        else:
            wrong = _wrong_port(way, services[service])
        if wrong:
            found.append(f'`writes_to` names "{way.word}", but {wrong}{_to_ask(way, entry.asked)}')
    return found


def _other_name(name: str, services: Collection[str]) -> str:
    close = difflib.get_close_matches(name, services, n=1)
    return f"did you mean {close[0]}?" if close else "name one of this namespace, as `holdfast discover` does."


def _to_ask(way: Way, asked: Sequence[str]) -> str:
    return "".join(f" To ask the {one}, write `{one}`." for one in asked if one.lower() == way.name)


def _wrong_port(way: Way, spec: Json) -> str:
    """A headless Service and an ExternalName only resolve, so any port passes."""
    ports = [int(one["port"]) for one in spec.get("ports") or []]
    if way.port in ports or spec.get("clusterIP") == "None" or spec.get("type") == "ExternalName":
        return ""
    return f"that Service has no port {way.port}; write {' or '.join(f'{way.name}:{one}' for one in ports)}."


def _wrong_host(cluster: Cluster, namespace: str, host: str, service: str) -> str:
    """DNS knows an endpoint by its hostname, or by its address with dashes."""
    known = set[str | None]()
    for pod in cluster.list("pods", namespace):
        known |= {pod["metadata"]["name"], pod["spec"].get("hostname")}
    for body in cluster.list("endpointslices", namespace, f"kubernetes.io/service-name={service}"):
        for one in body.get("endpoints") or []:
            known |= {one.get("hostname"), *(re.sub(r"[.:]", "-", ip) for ip in one["addresses"])}
    return "" if host in known else f"there is no pod {host}; write <pod>.{service} with the name of the primary's pod."
