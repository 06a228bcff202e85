"""Patroni as a kind of manager, and how `discover` recognises it."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator, Mapping
from dataclasses import replace
from typing import Any

from holdfast.discovery.hints import is_role, pattern
from holdfast.discovery.namespace import Namespace
from holdfast.discovery.workload import DeclaredWorkload, Found, merged
from holdfast.faults.scripts import Processes
from holdfast.kube import Json
from holdfast.stores.postgres import discovery, rules
from holdfast.stores.postgres.manager import ManagerKind
from holdfast.stores.postgres.managers.patroni.manager import Patroni
from holdfast.stores.postgres.managers.patroni.rules import check_configuration, fixes_for
from holdfast.stores.postgres.managers.patroni.section import PatroniSection

SUPERVISOR = Processes(
    "supervisor",
    """
# Patroni is found by its command line. As process 1 it has its work done by a child.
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
_SIGNS = re.compile(r"patroni|spilo", re.IGNORECASE)
_LISTENS = re.compile(r"PATRONI_RESTAPI_LISTEN=\S*:(\d+)|restapi:\s*\{?[^}]{0,200}?listen: *\S*:(\d+)")
_SCOPE = re.compile(r"^(?:PATRONI_)?SCOPE=([\w.-]+)$|^\s*scope: *[\"']?([\w.-]+)", re.MULTILINE)


def _under_patroni(one: DeclaredWorkload, server: Json, scope: str, record: Json | None) -> Found:
    """`record`: None where its DCS is not Kubernetes."""
    usual, role = PatroniSection.model_fields, _role(one)
    port = _port(one, server)
    told = {"scope": "" if scope == one.name else scope, "port": port, **role}
    # With Endpoints as its DCS, Patroni itself fills in the Service of its name, which then has no selector.
    own = one.around.index("services").by_name.get(scope)
    writes = [*([own] if own and not own["spec"].get("selector") else []), *one.services_for("leading")]
    entry = discovery.entry_of(one, server, writes or one.balanced)
    entry |= discovery.read_service(one, port=entry.get("port", 5432))
    entry["patroni"] = {key: value for key, value in told.items() if value != usual[key].default}
    risks = [
        *one.risks(server, rules.WITH_FAILOVER),
        *(check_configuration(one.size, _config(record)) if record else ()),
    ]
    if one.size > 1 and not writes:
        risks.append(rules.writes_reach_replicas(entry))
    unseen = [] if role else ["the label of its leader: there is no primary just now, so look again in a minute"]
    if record is None:
        unseen = ["its failover settings, which are not kept in Kubernetes: `holdfast profile check` asks Patroni"]
    found = discovery.described(one, server, "which Patroni fails over", entry, risks, unseen, ports=[port])
    return replace(found, name=scope if one.others else found.name, changes=fixes_for(one, server, scope, role))


def _port(one: DeclaredWorkload, server: Json) -> int:
    """Of its API: by its settings, or else by the probe that asks it."""
    if said := _LISTENS.search(one.text(server)):
        return int(said[1] or said[2])
    asked = [server.get(kind, {}).get("httpGet", {}) for kind in ("readinessProbe", "livenessProbe")]
    ports = [its["port"] for its in asked if its.get("path") in ("/readiness", "/liveness")]
    return one.target({"port": 8008, "targetPort": ports[0]}) if ports else 8008


def _record(one: DeclaredWorkload) -> Json | None:
    """Where Patroni keeps its settings: an object whose label for the scope the members have, too."""
    for body in (*one.around.all("endpoints"), *one.around.all("configmaps")):
        metadata = body["metadata"]
        if "initialize" in (metadata.get("annotations") or {}) and metadata["name"].endswith("-config"):
            labels, scope = metadata.get("labels") or {}, metadata["name"].removesuffix("-config")
            of_scope = {key: value for key, value in labels.items() if value == scope}
            if labels.items() <= one.labels.items() or of_scope.items() & one.labels.items():
                return dict(body)
    return None


def _config(record: Json) -> Mapping[str, Any]:
    found: Mapping[str, Any] = json.loads(record["metadata"]["annotations"].get("config") or "{}")
    return found


def _role(one: DeclaredWorkload) -> dict[str, str]:
    """The role label and its value on the primary, from a pod's labels or a Service's selector."""
    known = [pod["metadata"].get("labels") or {} for pod in one.pods]
    known += [service["spec"]["selector"] for service in one.services]
    for labels in known:
        for key, value in labels.items():
            if pattern("any.leading").fullmatch(value) and is_role(key):
                return {"role_label": key, "leader": value}
    return {}


def _discover(_: Namespace, servers: Mapping[DeclaredWorkload, Json]) -> Iterator[Found]:
    """All workloads of one scope are one database."""
    members: dict[str, list[DeclaredWorkload]] = {}
    for one, server in servers.items():
        if record := _record(one):
            members.setdefault(record["metadata"]["name"].removesuffix("-config"), []).append(one)
        elif _SIGNS.search(text := one.text(server)):
            said = _SCOPE.search(text)
            members.setdefault(said[1] or said[2] if said else one.name, []).append(one)
    for scope, group in members.items():
        yield _under_patroni(merged(group), servers[group[0]], scope, _record(group[0]))


KIND = ManagerKind(PatroniSection, Patroni, _discover, processes=[SUPERVISOR])
