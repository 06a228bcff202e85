"""The hosts to which a proxy passes connections on, and whose they are."""

from __future__ import annotations

import re
from collections.abc import Collection

from holdfast.base.hosts import is_address
from holdfast.discovery.hints import pattern
from holdfast.discovery.namespace import Namespace
from holdfast.discovery.workload import DeclaredWorkload
from holdfast.kube import Json

_HOST = r"([a-z0-9][a-z0-9.-]*+)(?![\w$])"


def hosts_in(text: str, ports: Collection[int]) -> frozenset[str]:
    """Those that a proxy's settings name with one of these ports, or as its server."""
    with_port = re.findall(rf"(?<![\w.$}})-]){_HOST}:(?:{'|'.join(map(str, ports))})\b", text)
    alone = re.findall(rf"(?m)(?:{pattern('any.upstream').pattern}){_HOST}", text)
    return frozenset((*with_port, *alone))


def service_at(host: str, around: Namespace) -> Json | None:
    """The Service of this namespace that it names, also as <pod>.<Service>."""
    words, services = host.rstrip(".").split("."), around.index("services").by_name
    places = (place for place in (0, 1) if words[place + 1 : place + 2] in ([], [around.name]))
    return next((services[words[place]] for place in places if words[place:] and words[place] in services), None)


def is_elsewhere(host: str, around: Namespace) -> bool:
    """Whether it is in another namespace or outside the cluster. An IP address does not tell."""
    if service := service_at(host, around):
        return bool(service["spec"].get("type") == "ExternalName")
    return "." in host and not is_address(host) and around.name not in host.split(".")[1:3]


def leads_to(host: str, store: DeclaredWorkload) -> bool:
    """Whether it is a Service of this store. One that a manager fills in is named as a label of the members is."""
    if not (service := service_at(host, store.around)):
        return False
    if wanted := (service["spec"].get("selector") or {}).items():
        labels = (pod["metadata"].get("labels") or {} for pod in store.pods)
        return service in store.services or any(wanted <= one.items() for one in labels)
    return service["metadata"]["name"] in (*store.names, *store.labels.values())


def is_for_reads(service: Json) -> bool:
    """By the role that it selects, or by its name."""
    copies = any(map(pattern("any.copying").fullmatch, (service["spec"].get("selector") or {}).values()))
    return copies or bool(pattern("any.for_reads").fullmatch(service["metadata"]["name"]))
