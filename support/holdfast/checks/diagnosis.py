"""The first things an operator would check when a system is in trouble, with every cause named."""

from __future__ import annotations

import contextlib
import math
import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime
from itertools import product

from holdfast.base.english import the
from holdfast.base.errors import Unknown
from holdfast.base.explanation import CAUSE, Detail, complaint_text
from holdfast.base.waiting import Deadline
from holdfast.failover.store import Store
from holdfast.faults import intents
from holdfast.kube import ApiError, Json
from holdfast.kube.lookups import condition_of
from holdfast.kube.selectors import selects
from holdfast.kube.workloads import failed_probes
from holdfast.observer.install import NotInstalled
from holdfast.observer.observer import ObserverError
from holdfast.profiles.stores import DATABASE
from holdfast.report.redaction import redact
from holdfast.scenario.guards.safety import LOOK_S
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.platform.services import endpoints_without_listener
from holdfast.scenario.platform.store_abilities import DiagnosesFailover
from holdfast.scenario.platform.workloads import Pod, all_pods

PROMISED_TAKEOVER_S = 30.0  # the business limit of a failover
_METRICS = "v1beta1.metrics.k8s.io"
_FIGURES_S = 60.0  # seconds until metrics of new pods are promised to be available
_LATELY_S, _TAIL = 15, 200  # seconds and lines of each log: the longest request takes 12 s
_QUOTED = 200  # characters of an error: the logs themselves are attached
# A PostgreSQL error or an exception; it ends with its line, also inside JSON.
_ERROR = re.compile(
    r'(?:\b(?:ERROR|FATAL|PANIC)|(?<=\\n)[\w.]+\.[A-Z]\w+|[A-Z]\w+(?:Error|Exception)): .*?(?=\\n|"[,}]|$)', re.M
)


@dataclass(frozen=True, slots=True)
class AreaDiagnosis:
    """One area: how it is, in words, and what is wrong with it."""

    area: str
    seen: Sequence[str]
    causes: Sequence[str] = field(default_factory=tuple)

    def lines(self) -> list[str]:
        """The causes first, each on its own line, then what was seen."""
        return [*(Detail(CAUSE, complaint_text(cause)).inline() for cause in self.causes), *self.seen]

    def __str__(self) -> str:
        return "; ".join(self.lines())


def diagnose(system: Installation, area: str) -> AreaDiagnosis:
    """Inspects one area. Raises ApiError or Unknown when it cannot be read."""
    seen, causes = _LOOKS[area](system)
    return AreaDiagnosis(area, seen, causes)


def faults_of_others(system: Installation) -> list[str]:
    """Other runs' open faults in this namespace or on a node; nothing where they may not be read."""
    try:
        found = intents.read_all(system.cluster)
    except ApiError:
        return []
    others = [one for one in found if one.run != system.run and _reaches(one, system.namespace)]
    return [f"run {one.run} has changed {one.target} on purpose; `holdfast halt` repairs it" for one in others]


def _reaches(intent: intents.Intent, namespace: str) -> bool:
    places = [getattr(remedy, "namespace", "") for remedy in intent.remedies] + re.findall(r"([\w-]+)/", intent.target)
    return namespace in places or intent.kind.startswith(("node-", "machine-", "cluster-"))


def known_causes(system: Installation) -> list[str]:
    """The causes in all areas that can be looked at without changing the system; what cannot be read is left out."""
    found: list[str] = []
    for area in ("parts", "addresses", "entrance", "growth", "pause", "fences"):
        try:
            if area == "growth":  # without any metrics API its scenarios are skipped, and it explains no other
                system.cluster.get("apiservices", _METRICS)
            found += diagnose(system, area).causes
        except (ApiError, NotInstalled, ObserverError, Unknown, ValueError, KeyError):
            continue
    return found


def logged_errors(system: Installation) -> list[str]:
    """The last error that each workload has logged a moment ago, without secrets."""
    found = {}
    for name, entry in system.profile.entries.items():
        with contextlib.suppress(ApiError):
            for pod in system.parts.ready_pods(name):
                log = system.cluster.logs(system.namespace, pod.name, entry.container, since_s=_LATELY_S, tail=_TAIL)
                if errors := _ERROR.findall(redact(log)):
                    found[name] = f"{the(name)} has logged {errors[-1][:_QUOTED]}"
    return list(found.values())


Look = tuple[Sequence[str], Sequence[str]]


def _parts(system: Installation) -> Look:
    states, addresses = system.parts.states(), system.addresses.read()
    strangers = [text for one in addresses for text in one.intrusions()]
    waiting = [pod for state in states for pod in state.living if not pod.ready and not pod.trouble]
    causes = [text for state in states for text in state.complaints()]
    causes += [text for pod in waiting for text in _not_ready(system, pod)]
    return [str(state) for state in states], [*causes, *dict.fromkeys(strangers)]


def _not_ready(system: Installation, pod: Pod) -> list[str]:
    """The latest readiness probe failure of a running pod."""
    told = [str(one["message"]) for one in failed_probes(system.cluster, system.namespace, pod.uid, "readiness")]
    return [f"{pod.name}: {text}" for text in told[-1:]]


def _addresses(system: Installation) -> Look:
    """Whether the endpoints of the Services listen."""
    found = system.addresses.read()
    return list(map(str, found)), endpoints_without_listener(
        system.observer, [arrival for one in found for arrival in one.arrivals]
    )


def _entrance(system: Installation) -> Look:
    """Whether each Ingress with a website's host has a backend port that exists."""
    hosts = {site.host.partition(":")[0] for site in system.profile.web.values()}
    ingresses = system.cluster.list("ingresses", system.namespace) if hosts else []
    services = {body["metadata"]["name"]: body["spec"] for body in system.cluster.list("services", system.namespace)}
    seen, causes = list[str](), list[str]()
    for ingress in ingresses:
        rules = [rule for rule in ingress["spec"].get("rules", []) if "host" not in rule or rule["host"] in hosts]
        backends = [path["backend"] for rule in rules for path in rule.get("http", {}).get("paths", [])]
        for called in (backend["service"] for backend in backends if "service" in backend):
            name, port = called["name"], called["port"].get("number") or called["port"].get("name")
            seen.append(f"the Ingress {ingress['metadata']['name']} leads to port {port} of the Service {name}")
            if name not in services:
                causes.append(f"{seen[-1]}, which does not exist")
            elif not any(port in (one["port"], one.get("name")) for one in services[name].get("ports", [])):
                causes.append(f"{seen[-1]}, which has no such port")
    return seen, causes


def _database(system: Installation) -> Look:
    """The members' view of every database, and the response to a client's write."""
    refused = system.refused_write()
    seen, causes = [f"a write by a customer: {refused or 'confirmed'}"], [refused] if refused else []
    for database in _databases(system):
        view = database.leadership(Deadline(LOOK_S))
        seen.append(str(view))
        causes += [*view.disputes, *view.gaps]
    return seen, causes


def _databases(system: Installation) -> list[Store]:
    return [one for one in system.components if isinstance(one, Store) and one.entry.noun == DATABASE]


def _growth(system: Installation) -> Look:
    body = system.cluster.get("horizontalpodautoscalers", system.profile.autoscaler.name, system.namespace)
    bad = [one for one in body.get("status", {}).get("conditions", []) if _refuses(one, system.cluster.now())]
    metrics = _metrics(system)
    causes = [f"autoscaler has no metrics: {metrics}"] if metrics else []
    causes += [f"autoscaler {one['type']}: {one.get('reason')} ({one.get('message')})" for one in bad]
    status: Mapping[str, object] = body.get("status", {})
    counts = f"{status.get('currentReplicas')} replicas, {status.get('desiredReplicas')} desired"
    return [f"{system.profile.autoscaler.name}: {counts}", f"metrics: {metrics or 'available'}"], causes


def _refuses(condition: Json, now: datetime) -> bool:
    wrong = condition["type"] in ("AbleToScale", "ScalingActive") and condition["status"] == "False"
    return wrong and not _is_young(condition, now)


def _is_young(condition: Json, now: datetime) -> bool:
    """Whether the condition is the usual one shortly after pods or the metrics API have started, and so no cause."""
    message, since = str(condition.get("message")), condition.get("lastTransitionTime")
    if "no metrics returned" in message and since:
        return (now - datetime.fromisoformat(str(since))).total_seconds() < _FIGURES_S
    return "pods might be unready" in message


def _metrics(system: Installation) -> str:
    """Why there are no metrics; empty when there are."""
    try:
        available = condition_of(system.cluster.get("apiservices", _METRICS), "Available")
    except ApiError as error:
        return f"metrics API not available ({error})"
    return "" if available.get("status") == "True" else f"metrics API not available ({available.get('reason', '')})"


def _failover(system: Installation, limit: float = PROMISED_TAKEOVER_S) -> Look:
    observations: list[str] = []
    causes: list[str] = []
    for database in _databases(system):
        if isinstance(database, DiagnosesFailover):
            database_observations, database_causes = database.failover_report(limit)
            observations += database_observations
            causes += database_causes
    return observations, causes


def _network_policies(system: Installation) -> Look:
    """The workloads that NetworkPolicies isolate."""
    policies = system.cluster.list("networkpolicies", system.namespace)
    pods = all_pods(system)
    open_ones = [pod.name for pod in pods if not _selecting(policies, pod)]
    names = ", ".join(sorted(policy["metadata"]["name"] for policy in policies))
    unselected = f"; not {', '.join(open_ones)}" if open_ones and policies else ""
    return [
        f"{len(policies)} network policies: {names or 'none'}",
        f"{len(pods) - len(open_ones)} of {len(pods)} pods are selected by one{unselected}",
    ], list(dict.fromkeys(_isolated(system, policies)))


def _selecting(policies: Sequence[Json], pod: Pod) -> list[Json]:
    return [policy for policy in policies if selects(policy["spec"].get("podSelector", {}), pod.labels)]


def _isolated(system: Installation, policies: Sequence[Json]) -> Iterator[str]:
    """Workloads with a Service but no allowed ingress, and workloads with no allowed egress."""
    for name, entry in system.profile.entries.items():
        ways = {"Ingress": f"no ingress is allowed to {the(name)}"} if entry.services else {}
        if name in system.profile.workloads and entry.reaches != []:
            ways["Egress"] = f"{the(name)} has no allowed egress"
        for pod, (way, told) in product(system.parts.pods(name), ways.items()):
            ruling = [one for one in _selecting(policies, pod) if way in one["spec"].get("policyTypes", ())]
            if ruling and not any(one["spec"].get(way.lower()) for one in ruling):
                yield f"{told}: network policy {', '.join(one['metadata']['name'] for one in ruling)}"


_LOOKS: Mapping[str, Callable[[Installation], Look]] = {
    "parts": _parts,
    "addresses": _addresses,
    "entrance": _entrance,
    "database": _database,
    "growth": _growth,
    "failover": _failover,
    # Slow settings explain nothing but a slow takeover, and that names them itself.
    "pause": lambda system: _failover(system, math.inf),
    "fences": _network_policies,
}
