"""Finds a proxy's upstream hosts, and the Services and stores that they belong to."""

from __future__ import annotations

import re
from collections.abc import Collection

from holdfast.base.hosts import is_ip_address
from holdfast.discovery.hints import pattern
from holdfast.discovery.namespace import Namespace
from holdfast.discovery.workload import DeclaredWorkload
from holdfast.kube import Json

_HOST = r"([a-z0-9][a-z0-9.-]*+)(?![\w$])"


def hosts_in(text: str, ports: Collection[int]) -> frozenset[str]:
    """Return the hosts that a proxy's configuration names with one of these ports, or in a setting like `host=`."""
    with_port = re.findall(rf"(?<![\w.$}})-]){_HOST}:(?:{'|'.join(map(str, ports))})\b", text)
    without_port = re.findall(rf"(?m)(?:{pattern('any.upstream').pattern}){_HOST}", text)
    return frozenset((*with_port, *without_port))


def service_at(host: str, namespace: Namespace) -> Json | None:
    """Return the Service in this namespace that a host name refers to, also as `<pod>.<service>`, or None."""
    labels = host.rstrip(".").split(".")
    services = namespace.index("services").by_name
    for position, label in enumerate(labels[:2]):
        is_local = position + 1 == len(labels) or labels[position + 1] == namespace.name
        if is_local and label in services:
            return services[label]
    return None


def is_elsewhere(host: str, namespace: Namespace) -> bool:
    """Return whether a host is in another namespace or outside the cluster. For an IP address, return False."""
    if service := service_at(host, namespace):
        return bool(service["spec"].get("type") == "ExternalName")
    return "." in host and not is_ip_address(host) and namespace.name not in host.split(".")[1:3]


def leads_to(host: str, store: DeclaredWorkload) -> bool:
    """Return whether a host name refers to a Service of this store.

    A Service without a selector, whose endpoints a manager such as Patroni sets, must have the store's name or the
    value of one of its labels.
    """
    if not (service := service_at(host, store.around)):
        return False
    if selector := (service["spec"].get("selector") or {}).items():
        labels = (pod["metadata"].get("labels") or {} for pod in store.pods)
        return service in store.services or any(selector <= pod_labels.items() for pod_labels in labels)
    return service["metadata"]["name"] in (*store.names, *store.labels.values())


def is_for_reads(service: Json) -> bool:
    """Return whether a Service leads only to replicas, judging by the role in its selector or by its name."""
    selects_replicas = any(map(pattern("any.replica").fullmatch, (service["spec"].get("selector") or {}).values()))
    return selects_replicas or bool(pattern("any.for_reads").fullmatch(service["metadata"]["name"]))
