"""Diagnoses an unhealthy system as an operator would: pods, Services, Ingresses, databases and NetworkPolicies."""

from __future__ import annotations

import contextlib
import functools
import math
import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime
from itertools import chain, product

from holdfast.base.english import the
from holdfast.base.errors import Skipped, Unknown
from holdfast.base.explanation import CAUSE, Complaint, Detail
from holdfast.base.waiting import Deadline
from holdfast.checks.autoscaler.autoscaler import autoscaler_namespace
from holdfast.faults import intents
from holdfast.kube import ApiError, Json
from holdfast.kube.lookups import condition_of
from holdfast.kube.selectors import selects
from holdfast.observer.install import NotInstalled
from holdfast.observer.observer import ObserverError
from holdfast.profiles.stores import DATABASE
from holdfast.scenario.guards.safety import MEMBER_QUERY_TIMEOUT_S
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.platform.services import endpoints_without_listener
from holdfast.scenario.platform.store_abilities import DiagnosesFailover
from holdfast.scenario.platform.workloads import Pod, all_pods
from holdfast.stores.common.store import Store

PROMISED_TAKEOVER_S = 30.0  # the business limit of a failover
_METRICS = "v1beta1.metrics.k8s.io"
_METRICS_DELAY_S = 60.0  # seconds until metrics of new pods are promised to be available
_RECENT_LOGS_S = 15  # the longest request takes 12 s
_LOG_TAIL_LINES = 200
_MAX_ERROR_LENGTH = 200  # the full logs are attached to the report
# A PostgreSQL error or an exception; it ends with its line, also inside JSON.
_ERROR = re.compile(
    r'(?:\b(?:ERROR|FATAL|PANIC)|(?<=\\n)[\w.]+\.[A-Z]\w+|[A-Z]\w+(?:Error|Exception)): .*?(?=\\n|"[,}]|$)', re.M
)
# PostgreSQL logs this warning and this error for each session that holdfast's writer terminates.
# The error about pool_version comes from the writer's check for Pgpool. JSON logs escape the quote before that name.
_TERMINATION_WARNING = "canceling the wait for synchronous replication and terminating connection"
_TERMINATION_ERROR = "terminating connection due to administrator command"
_PGPOOL_CHECK_ERROR = re.compile("parameter .{1,2}pool_version")  # caused by the writer's check for Pgpool


@dataclass(frozen=True, slots=True)
class AreaDiagnosis:
    """The observed state of one area of the system, such as its Ingresses, and the problems found there."""

    area: str
    observations: Sequence[str]
    causes: Sequence[Complaint] = field(default_factory=tuple)

    def lines(self) -> list[str]:
        """Return one line for each cause, followed by the observations."""
        return [*(Detail(CAUSE, str(cause)).inline() for cause in self.causes), *self.observations]

    def __str__(self) -> str:
        return "; ".join(self.lines())


def diagnose(system: Installation, area: str) -> AreaDiagnosis:
    """Inspect one area of the system, such as "database". Raise ApiError or Unknown if it cannot be read."""
    observations, causes = _CHECKS_BY_AREA[area](system)
    return AreaDiagnosis(area, observations, causes)


def describe_faults_of_other_runs(system: Installation) -> list[str]:
    """Describe the active faults of other runs in the profile's namespaces or on a node. Return [] if unreadable."""
    try:
        records = intents.read_all(system.cluster)
    except ApiError, Skipped:
        return []
    others = []
    for record in records:
        is_nearby = any(_affects_namespace(record, namespace) for namespace in system.profile.namespaces)
        if record.run != system.run and is_nearby:
            others.append(record)
    return [f"run {record.run} has changed {record.target} on purpose; `holdfast halt` repairs it" for record in others]


def _affects_namespace(intent: intents.Intent, namespace: str) -> bool:
    """Return whether a recorded fault targets this namespace, a node or the whole cluster."""
    namespaces = [getattr(remedy, "namespace", "") for remedy in intent.remedies]
    namespaces += re.findall(r"([\w-]+)/", intent.target)
    return namespace in namespaces or intent.kind.startswith(("node-", "machine-", "cluster-"))


def known_causes(system: Installation) -> list[Complaint]:
    """Run all read-only checks, and return the problems that they find. Skip any check that fails to run."""
    causes: list[Complaint] = []
    for area in ("parts", "addresses", "entrance", "growth", "pause", "fences"):
        try:
            if area == "growth":  # without a metrics API, the autoscaling scenarios are skipped, so it is no cause
                system.cluster.get("apiservices", _METRICS)
            causes += diagnose(system, area).causes
        except ApiError, NotInstalled, ObserverError, Skipped, Unknown, ValueError, KeyError:
            continue
    return causes


def logged_errors(system: Installation) -> list[str]:
    """Return the last error in each workload's recent logs, masked. Return none if Secrets cannot be read."""
    last_errors = {}
    masker_for = functools.cache(functools.partial(system.platform.log_masker, system.profile))
    for name, entry in system.profile.entries.items():
        with contextlib.suppress(ApiError):
            for pod in system.parts.ready_pods(name):
                log = system.platform.logs(
                    system.profile.namespace_of(name),
                    pod.name,
                    entry.container,
                    since_s=_RECENT_LOGS_S,
                    tail=_LOG_TAIL_LINES,
                )
                if _find_errors(log):
                    masked_log = masker_for(system.profile.namespace_of(name)).mask(log)
                    for error in _find_errors(masked_log)[-1:]:
                        last_errors[name] = f"{the(name)} has logged {error[:_MAX_ERROR_LENGTH]}"
    return list(last_errors.values())


def _find_errors(log: str) -> list[str]:
    """Return the errors in a log, except those that holdfast's PostgreSQL writer can account for.

    A shutdown also terminates sessions that were not waiting for a replica, so it logs more errors than warnings.
    """
    errors = [error for error in _ERROR.findall(log) if not _PGPOOL_CHECK_ERROR.search(error)]
    other_errors = [error for error in errors if _TERMINATION_ERROR not in error]
    termination_count = len(errors) - len(other_errors)
    return errors if termination_count > log.count(_TERMINATION_WARNING) else other_errors


ObservationsAndCauses = tuple[Sequence[str], Sequence[Complaint]]


def _check_workloads(system: Installation) -> ObservationsAndCauses:
    """Report unhealthy workloads, failed readiness probes, and Services that select unexpected pods."""
    states = system.parts.states()
    unexpected_endpoints: list[str] = []
    for service in system.service_reader.read():
        unexpected_endpoints.extend(service.describe_foreign_pods())
    causes: list[Complaint] = []
    for state in states:
        causes.extend(state.complaints())
    for state in states:
        for pod in state.active_pods:
            if not pod.ready and not pod.problem:
                causes.extend(system.parts.why_not_ready(pod))
    return [str(state) for state in states], [*causes, *dict.fromkeys(unexpected_endpoints)]


def _check_services(system: Installation) -> ObservationsAndCauses:
    """Report Service endpoints on whose port nothing is listening."""
    services = system.service_reader.read()
    endpoints = list(chain.from_iterable(service.endpoints for service in services))
    return [str(service) for service in services], endpoints_without_listener(system.observer, endpoints)


def _check_ingresses(system: Installation) -> ObservationsAndCauses:
    """Report Ingresses that route a website's host to a Service or port that does not exist."""
    hosts = {site.host.partition(":")[0] for site in system.profile.web.values()}
    ingresses = system.cluster.list("ingresses", system.namespace) if hosts else []
    services = {body["metadata"]["name"]: body["spec"] for body in system.cluster.list("services", system.namespace)}
    routes = []
    causes = []
    for ingress in ingresses:
        for backend in _service_backends(ingress, hosts):
            name = backend["name"]
            port = backend["port"].get("number") or backend["port"].get("name")
            route = f"the Ingress {ingress['metadata']['name']} leads to port {port} of the Service {name}"
            routes.append(route)
            if name not in services:
                causes.append(f"{route}, which does not exist")
            elif not any(port in (exposed["port"], exposed.get("name")) for exposed in services[name].get("ports", [])):
                causes.append(f"{route}, which has no such port")
    return routes, causes


def _service_backends(ingress: Json, hosts: set[str]) -> Iterator[Json]:
    """Yield `backend.service` of each path of the Ingress that applies to one of the hosts."""
    for rule in ingress["spec"].get("rules", []):
        if "host" in rule and rule["host"] not in hosts:
            continue
        for path in rule.get("http", {}).get("paths", []):
            if "service" in path["backend"]:
                yield path["backend"]["service"]


def _check_databases(system: Installation) -> ObservationsAndCauses:
    """Try one write as a client, and report whether the members of each database agree on their primary."""
    write_error = system.try_write()
    observations = [f"a write by a customer: {write_error or 'confirmed'}"]
    causes = [write_error] if write_error else []
    for database in _databases(system):
        view = database.leadership(Deadline(MEMBER_QUERY_TIMEOUT_S))
        observations.append(str(view))
        causes += map(str, [*view.disputes, *view.gaps])
    return observations, causes


def _databases(system: Installation) -> list[Store]:
    stores = [store for store in system.components if isinstance(store, Store)]
    return [store for store in stores if store.entry.has_pods and store.entry.noun == DATABASE]


def _check_autoscaler(system: Installation) -> ObservationsAndCauses:
    """Report the HorizontalPodAutoscaler's replica counts, and anything that stops it from scaling."""
    body = system.cluster.get(
        "horizontalpodautoscalers", system.profile.autoscaler.name, autoscaler_namespace(system.profile)
    )
    blocking = [
        condition
        for condition in body.get("status", {}).get("conditions", [])
        if _blocks_scaling(condition, system.platform.now())
    ]
    metrics_problem = _metrics_api_problem(system)
    causes = [f"autoscaler has no metrics: {metrics_problem}"] if metrics_problem else []
    causes += [
        f"autoscaler {condition['type']}: {condition.get('reason')} ({condition.get('message')})"
        for condition in blocking
    ]
    status: Mapping[str, object] = body.get("status", {})
    counts = f"{status.get('currentReplicas')} replicas, {status.get('desiredReplicas')} desired"
    return [f"{system.profile.autoscaler.name}: {counts}", f"metrics: {metrics_problem or 'available'}"], causes


def _blocks_scaling(condition: Json, now: datetime) -> bool:
    """Return whether a HorizontalPodAutoscaler's condition says that it cannot scale, other than during start-up."""
    cannot_scale = condition["type"] in ("AbleToScale", "ScalingActive") and condition["status"] == "False"
    return cannot_scale and not _is_startup_condition(condition, now)


def _is_startup_condition(condition: Json, now: datetime) -> bool:
    """Return whether an autoscaler's condition is normal just after pods or the metrics API have started."""
    message, since = str(condition.get("message")), condition.get("lastTransitionTime")
    if "no metrics returned" in message and since:
        return (now - datetime.fromisoformat(str(since))).total_seconds() < _METRICS_DELAY_S
    return "pods might be unready" in message


def _metrics_api_problem(system: Installation) -> str:
    """Return why the metrics API is unavailable, or "" if it is available."""
    try:
        available = condition_of(system.cluster.get("apiservices", _METRICS), "Available")
    except ApiError as error:
        return f"metrics API not available ({error})"
    return "" if available.get("status") == "True" else f"metrics API not available ({available.get('reason', '')})"


def _check_failover_settings(system: Installation, limit: float = PROMISED_TAKEOVER_S) -> ObservationsAndCauses:
    """Report database settings that prevent a failover, or let it take longer than `limit` seconds."""
    observations: list[str] = []
    causes: list[Complaint] = []
    for database in _databases(system):
        if isinstance(database, DiagnosesFailover):
            database_observations, database_causes = database.failover_report(limit)
            observations += database_observations
            causes += database_causes
    return observations, causes


def _check_network_policies(system: Installation) -> ObservationsAndCauses:
    """Report which pods the NetworkPolicies select, and which workloads they cut off completely."""
    policies = system.cluster.list("networkpolicies", system.namespace)
    pods = [pod for pod in all_pods(system) if pod.namespace in ("", system.namespace)]
    unprotected = [pod.name for pod in pods if not _policies_selecting(policies, pod)]
    names = ", ".join(sorted(policy["metadata"]["name"] for policy in policies))
    unselected = f"; not {', '.join(unprotected)}" if unprotected and policies else ""
    observations = [
        f"{len(policies)} network policies: {names or 'none'}",
        f"{len(pods) - len(unprotected)} of {len(pods)} pods are selected by one{unselected}",
    ]
    return observations, list(dict.fromkeys(_describe_isolated_workloads(system, policies)))


def _policies_selecting(policies: Sequence[Json], pod: Pod) -> list[Json]:
    return [policy for policy in policies if selects(policy["spec"].get("podSelector", {}), pod.labels)]


def _describe_isolated_workloads(system: Installation, policies: Sequence[Json]) -> Iterator[str]:
    """Yield a message for each workload that needs ingress or egress, but whose NetworkPolicies allow none."""
    for name, entry in system.profile.entries_in(system.namespace).items():
        messages = {"Ingress": f"no ingress is allowed to {the(name)}"} if entry.services else {}
        if name in system.profile.workloads and entry.reaches != []:
            messages["Egress"] = f"{the(name)} has no allowed egress"
        for pod, (direction, message) in product(system.parts.pods(name), messages.items()):
            applicable = [
                policy
                for policy in _policies_selecting(policies, pod)
                if direction in policy["spec"].get("policyTypes", ())
            ]
            if applicable and not any(policy["spec"].get(direction.lower()) for policy in applicable):
                yield f"{message}: network policy {', '.join(policy['metadata']['name'] for policy in applicable)}"


_CHECKS_BY_AREA: Mapping[str, Callable[[Installation], ObservationsAndCauses]] = {
    "parts": _check_workloads,
    "addresses": _check_services,
    "entrance": _check_ingresses,
    "database": _check_databases,
    "growth": _check_autoscaler,
    "failover": _check_failover_settings,
    # No limit here: slow settings only explain a slow failover, and that check reports them itself.
    "pause": lambda system: _check_failover_settings(system, math.inf),
    "fences": _check_network_policies,
}
