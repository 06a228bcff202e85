"""Registers Patroni as a failover manager, and discovers the databases that it runs."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator, Mapping
from dataclasses import replace
from typing import Any

from holdfast.plugin.discovery import DeclaredWorkload, DiscoveredComponent, Json, Namespace, merge_workloads
from holdfast.plugin.faults import Processes
from holdfast.stores.postgres import discovery, rules
from holdfast.stores.postgres.manager import ManagerKind
from holdfast.stores.postgres.managers.patroni.manager import Patroni
from holdfast.stores.postgres.managers.patroni.rules import check_configuration, fixes_for
from holdfast.stores.postgres.managers.patroni.section import PatroniSection

SUPERVISOR = Processes(
    "supervisor",
    """
# Find Patroni by its command line. If it runs as PID 1, a child process does the work.
supervisor() {
    first=
    for pid in $(table | awk '$3 ~ /^(patroni|python)/ {print $1}'); do
        if ours "$pid" && tr '\\0' '\\n' <"/proc/$pid/cmdline" | grep -qE '(^|/)patroni(\\.py|/__main__\\.py)?$'; then
            first=$pid
            [ "$pid" -eq 1 ] || break
        fi
    done 2>/dev/null
    echo "$first"
}
""",
)
_PATRONI_NAMES = re.compile(r"patroni|spilo", re.IGNORECASE)
_LISTEN_PORT = re.compile(r"PATRONI_RESTAPI_LISTEN=\S*:(\d+)|restapi:\s*\{?[^}]{0,200}?listen: *\S*:(\d+)")
_SCOPE = re.compile(r"^(?:PATRONI_)?SCOPE=([\w.-]+)$|^\s*scope: *[\"']?([\w.-]+)", re.MULTILINE)


def _draft_entry(
    workload: DeclaredWorkload, server: Json, scope: str, config_object: Json | None
) -> DiscoveredComponent:
    """Draft the profile entry for a Patroni cluster. `config_object` is None if its DCS is not Kubernetes."""
    role = _find_role_label(workload)
    port = _find_api_port(workload, server)
    detected = {"scope": "" if scope == workload.name else scope, "port": port, **role}
    # With Endpoints as its DCS, Patroni maintains the Service named after its scope, which then has no selector.
    scope_service = workload.around.index("services").by_name.get(scope)
    write_services = list(workload.services_for("primary"))
    if scope_service and not scope_service["spec"].get("selector"):
        write_services.insert(0, scope_service)
    entry = discovery.entry_of(workload, server, write_services or workload.cluster_ip_services)
    entry |= discovery.draft_replica_service(workload, port=entry.get("port", 5432))
    fields = PatroniSection.model_fields
    entry["patroni"] = {key: value for key, value in detected.items() if value != fields[key].default}
    risks = list(workload.risks(server, rules.WITH_FAILOVER))
    if config_object:
        risks.extend(check_configuration(workload.size, _parse_config(config_object)))
    if workload.size > 1 and not write_services:
        risks.append(rules.writes_reach_replicas(entry))
    undetected = []
    if config_object is None:
        undetected.append(
            "its failover settings, which are not kept in Kubernetes: `holdfast profile check` asks Patroni"
        )
    elif not role:
        undetected.append("the role label of its primary: there is no primary at the moment, so try again in a minute")
    draft = discovery.build_draft(workload, server, "with failover by Patroni", entry, risks, undetected, ports=[port])
    name = scope if workload.others else draft.name
    return replace(draft, name=name, changes=fixes_for(workload, server, scope, role))


def _find_api_port(workload: DeclaredWorkload, server: Json) -> int:
    """Return the port of Patroni's REST API, from its configuration or else from the container's probes."""
    if match := _LISTEN_PORT.search(workload.text(server)):
        return int(match[1] or match[2])
    probes = [server.get(kind, {}).get("httpGet", {}) for kind in ("readinessProbe", "livenessProbe")]
    ports = [probe["port"] for probe in probes if probe.get("path") in ("/readiness", "/liveness")]
    return workload.target({"port": 8008, "targetPort": ports[0]}) if ports else 8008


def _find_config_object(workload: DeclaredWorkload) -> Json | None:
    """Return the Endpoints or ConfigMap with Patroni's dynamic configuration for this workload, or None.

    The object shares the label for Patroni's scope with the members.
    """
    for body in (*workload.around.all("endpoints"), *workload.around.all("configmaps")):
        metadata = body["metadata"]
        if "initialize" in (metadata.get("annotations") or {}) and metadata["name"].endswith("-config"):
            labels, scope = metadata.get("labels") or {}, metadata["name"].removesuffix("-config")
            scope_labels = {key: value for key, value in labels.items() if value == scope}
            if labels.items() <= workload.labels.items() or scope_labels.items() & workload.labels.items():
                return dict(body)
    return None


def _parse_config(config_object: Json) -> Mapping[str, Any]:
    """Return Patroni's dynamic configuration from the annotation of its `<scope>-config` object."""
    config: Mapping[str, Any] = json.loads(config_object["metadata"]["annotations"].get("config") or "{}")
    return config


def _find_role_label(workload: DeclaredWorkload) -> dict[str, str]:
    """Return the profile keys for the role label and its value on the primary, or an empty dict if none is found."""
    label = workload.primary_label()
    return {"role_label": label[0], "leader": label[1]} if label else {}


def _discover(_: Namespace, servers: Mapping[DeclaredWorkload, Json]) -> Iterator[DiscoveredComponent]:
    """Yield a draft profile entry for each Patroni cluster. Workloads with the same Patroni scope form one."""
    members: dict[str, list[DeclaredWorkload]] = {}
    for workload, server in servers.items():
        if config_object := _find_config_object(workload):
            members.setdefault(config_object["metadata"]["name"].removesuffix("-config"), []).append(workload)
        elif _PATRONI_NAMES.search(text := workload.text(server)):
            match = _SCOPE.search(text)
            scope = (match[1] or match[2]) if match else workload.name
            members.setdefault(scope, []).append(workload)
    for scope, group in members.items():
        yield _draft_entry(merge_workloads(group), servers[group[0]], scope, _find_config_object(group[0]))


KIND = ManagerKind(PatroniSection, Patroni, _discover, processes=[SUPERVISOR])
