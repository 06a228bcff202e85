"""Discovers websites in a namespace: the backends of Ingresses, or else each HTTP Service."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Any

from pydantic import ValidationError

from holdfast.discovery.namespace import Namespace
from holdfast.discovery.workload import Found, PromisesAtRisk, Workload
from holdfast.kube import Json
from holdfast.kube.ingresses import without_controller
from holdfast.kube.rollouts import gap_in_rollout
from holdfast.profiles.model import Autoscaler

_ENDANGERED = PromisesAtRisk(spare="WB-102, WB-103", readiness="WB-104, WB-105", budget="WB-108", machines="WB-106")
_ANY_PAGE = "add `contains`, or any page counts, even an empty one"
_HTTP_PORTS = (80, 3000, 8000, 8080)  # assumed to be HTTP when the port has no name or appProtocol


@dataclass(frozen=True, slots=True)
class _Site:
    """A website, and the port of a Service behind it for each of its pages."""

    name: str
    entry: Mapping[str, Any]
    behind: Sequence[tuple[Json, Json]]
    comment: str = ""
    risks: Sequence[str] = ()


def websites(around: Namespace, workloads: Sequence[Workload]) -> Iterator[Found]:
    """Each website, then all workloads as the system behind it; nothing when there is no website."""
    sites: dict[str, _Site] = {}
    for site in list(_public(around)) or list(_inside(workloads)):  # several Ingresses may share one name
        known = sites.get(site.name)
        if known:
            sites[site.name] = replace(known, behind=[*known.behind, *site.behind], risks=[*known.risks, *site.risks])
        else:
            sites[site.name] = site
    ports: dict[Workload, int] = {}
    for site in sites.values():
        serving = [
            (one, _target(one, port)) for service, port in site.behind for one in workloads if service in one.services
        ]
        ports |= dict(serving)
        if names := list(dict.fromkeys(one.name for one, _ in serving)):
            what = f"a website at {site.entry['url']}, served by {', '.join(names)}"
            comments = {"url": site.comment or _ANY_PAGE, "workloads": "add those behind it that answer its requests"}
            risks = list(dict.fromkeys(site.risks))
            yield Found("web", site.name, what, {**site.entry, "workloads": names}, risks, comments=comments)
    for one in workloads if ports else ():
        yield _workload(one, ports.get(one))


def _public(around: Namespace) -> Iterator[_Site]:
    """Websites that an Ingress exposes."""
    services = {service["metadata"]["name"]: service for service in around.all("services")}
    for ingress in around.all("ingresses"):
        spec, status = ingress["spec"], ingress.get("status", {}).get("loadBalancer", {}).get("ingress") or [{}]
        secured = {host for one in spec.get("tls") or [] for host in one.get("hosts") or []}
        address = status[0].get("ip") or status[0].get("hostname") or ""
        unserved = without_controller(ingress, around.classes, around.controllers)
        risks = [f"{unserved} (WB-101)"] if unserved else []
        for rule in spec.get("rules") or []:
            host, paths = rule.get("host", ""), (rule.get("http") or {}).get("paths") or []
            asked = [path["backend"]["service"] for path in paths if "service" in path["backend"]]
            known = [(services[one["name"]], one.get("port", {})) for one in asked if one["name"] in services]
            behind = [(service, _port(service, meant)) for service, meant in known]
            if not behind:
                continue
            entry = {"url": f"{'https' if host in secured else 'http'}://{host}"}
            if host and "*" not in host and (address or around.entrance):
                yield _Site(host, {**entry, **({"address": address} if address else {})}, behind, risks=risks)
            else:  # the host's address is unknown, so fall back to the Service
                comment = (
                    f"customers come through the Ingress {ingress['metadata']['name']}: put in its url and address"
                )
                yield _Site(f"{ingress['metadata']['name']} site", _inner(*behind[0]), behind, comment, risks)


def _inside(workloads: Sequence[Workload]) -> Iterator[_Site]:
    """Websites that only a Service exposes."""
    for one in workloads:
        spoken = [
            (service, port)
            for service in one.balanced
            for port in service["spec"].get("ports", [])
            if _speaks_http(one, port)
        ]
        if spoken:
            yield _Site(f"{one.name} site", _inner(*spoken[0]), spoken[:1])


def _inner(service: Json, port: Json) -> Mapping[str, str]:
    number = port["port"]
    return {"url": f"http://{service['metadata']['name']}{'' if number == 80 else f':{number}'}"}  # 80 is that of HTTP


def _port(service: Json, wanted: Json) -> Json:
    """The port of a Service that is meant by its number or its name, else the first."""
    ports: Sequence[Json] = service["spec"].get("ports") or [{"port": 80}]
    meant = (wanted.get("number", wanted.get("port")), wanted.get("name"))
    return next((one for one in ports if one["port"] == meant[0] or one.get("name", "") == meant[1]), ports[0])


def _target(one: Workload, port: Json) -> int:
    """The container port behind this Service port."""
    named: dict[str, int] = {
        entry.get("name", ""): entry["containerPort"] for part in one.containers for entry in part.get("ports", [])
    }
    target = port.get("targetPort") or port["port"]
    return named.get(target, int(port["port"])) if isinstance(target, str) else int(target)


def _speaks_http(one: Workload, port: Json) -> bool:
    said = str(port.get("appProtocol") or port.get("name") or "")
    return said.startswith("http") or port["port"] in _HTTP_PORTS or bool(_health(one, _target(one, port)))


def _health(one: Workload, port: int) -> str:
    """The path of the readiness or liveness probe on this port, if any."""
    for kind in ("readinessProbe", "livenessProbe"):
        for part in one.containers:
            asked = part.get(kind, {}).get("httpGet") or {}
            if asked and port == _target(one, {"port": 0, "targetPort": asked["port"]}):
                return str(asked.get("path", "/"))
    return ""


def _workload(one: Workload, port: int | None) -> Found:
    """Describes a workload; risks are reported only if it serves a website, at `port`."""
    container = next((part for part in one.containers if port in _ports(part)), one.containers[0])
    listens = port or next(iter(_ports(container)), 0)
    entry = one.entry(container)
    entry |= one.reached(listens) | {
        key: value for key, value in {"port": listens, "health": _health(one, listens)}.items() if value
    }
    steered, comments, risks = _autoscaler(one)
    entry = {key: value for key, value in entry.items() if not (steered and key == "replicas")} | steered
    if port:
        risks = [*one.risks(container, _ENDANGERED), *risks]
        risks += [
            f"the Service {service['metadata']['name']} also leads to pod {pod}, which is no replica (WB-101)"
            for service in one.balanced
            for pod in one.strangers(service)
        ]
        if "tcpSocket" in container.get("readinessProbe", {}):
            risks.append("the readiness probe is a tcpSocket: a hung pod passes it (WB-105)")
        if one.kind == "Deployment" and (gap := gap_in_rollout(one.body)):
            risks.append(f"a rollout stops every pod before it starts new ones: {gap} (WB-104)")
    what = f"a workload with {one.size} replica{'s' if one.size > 1 else ''}"
    return Found("workloads", one.name, what, entry, risks if port else [], comments=comments)


def _ports(container: Json) -> Sequence[int]:
    return [entry["containerPort"] for entry in container.get("ports", [])]


def _autoscaler(one: Workload) -> tuple[dict[str, Any], Mapping[str, str], Sequence[str]]:
    """The workload's HPA as profile keys, comments on them, and the risk of missing metrics."""
    for body in one.around.all("horizontalpodautoscalers"):
        spec, aim = body["spec"], body["spec"]["scaleTargetRef"]
        if (aim["kind"], aim["name"]) != (one.kind, one.name):
            continue
        name, least = body["metadata"]["name"], spec.get("minReplicas", 1)
        wanted = {
            metric["resource"]["name"]: metric["resource"]["target"]
            for metric in spec.get("metrics", [])
            if "resource" in metric
        }
        found = {
            "name": name,
            "min": least,
            "max": spec["maxReplicas"],
            "cpu_percent": wanted.get("cpu", {}).get("averageUtilization"),
            "memory_average": wanted.get("memory", {}).get("averageValue"),
        }
        blind = [
            f"the HPA {name} has no metrics (WB-109)"
            for state in body.get("status", {}).get("conditions", [])
            if state["status"] == "False" and str(state.get("reason")).startswith("FailedGet")
        ]
        known = {key: value for key, value in found.items() if value is not None}
        try:
            Autoscaler.model_validate(known)
        except ValidationError:  # the profile needs targets that this HPA does not use
            return {"replicas": {"at_least": least}}, {"replicas": f"the HPA {name} decides it"}, blind
        return {"autoscaler": known}, {}, blind
    return {}, {}, []
