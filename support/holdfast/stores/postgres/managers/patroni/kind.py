"""Patroni as a kind of manager, and how `discover` recognises it."""

from __future__ import annotations

import json
from collections.abc import Iterator, Mapping
from typing import Any

from holdfast.discovery.namespace import Namespace
from holdfast.discovery.workload import Found, Workload, is_role
from holdfast.faults.scripts import Processes
from holdfast.kube import Json
from holdfast.scenario.installation import Clients
from holdfast.stores.postgres import discovery
from holdfast.stores.postgres.manager import ManagerKind
from holdfast.stores.postgres.managers.patroni.manager import Patroni
from holdfast.stores.postgres.managers.patroni.section import PatroniSection
from holdfast.stores.postgres.settings import failover_settings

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
_LEADING = ("master", "primary")  # values of the role label on the primary


def _under_patroni(one: Workload, server: Json, record: Json) -> Found:
    scope, usual = str(record["metadata"]["name"]).removesuffix("-config"), PatroniSection.model_fields
    role = _role(one)
    told = {"scope": "" if scope == one.name else scope, **role}
    label, leader = (told.get(key) or usual[key].default for key in ("role_label", "leader"))
    # With Endpoints as its DCS, Patroni itself fills in the Service of its name, which then has no selector.
    writes = [
        service
        for service in one.around.all("services")
        if service["metadata"]["name"] == scope and not service["spec"].get("selector")
    ]
    writes += [service for service in one.services if service["spec"]["selector"].get(label) == leader]
    entry = {**discovery.entry_of(one, server, writes or one.balanced), **discovery.read_service(one, label)}
    entry["patroni"] = {key: value for key, value in told.items() if value != usual[key].default}
    risks = [*one.risks(server, discovery.ENDANGERED), *_risks_of(one.size, _config(record))]
    if one.size > 1 and not writes:
        risks.append(
            f"the address for writes ({entry.get('service', 'there is none')}) leads to replicas, too (PG-101)"
        )
    unseen = [] if role else ["the label of its leader: there is no primary just now, so look again in a minute"]
    return discovery.described(one, "which Patroni fails over", entry, risks, unseen)


def _record(one: Workload) -> Json | None:
    """Where Patroni keeps its settings: an object with the labels that it also demands of the members."""
    for body in (*one.around.all("endpoints"), *one.around.all("configmaps")):
        metadata = body["metadata"]
        known = "initialize" in (metadata.get("annotations") or {}) and metadata["name"].endswith("-config")
        if known and (metadata.get("labels") or {}).items() <= one.labels.items():
            return dict(body)
    return None


def _config(record: Json) -> Mapping[str, Any]:
    found: Mapping[str, Any] = json.loads(record["metadata"]["annotations"].get("config") or "{}")
    return found


def _risks_of(size: int, settings: Mapping[str, Any]) -> Iterator[str]:
    """What Patroni's settings endanger."""
    if settings.get("pause"):
        yield discovery.PAUSED
    if size > 1:
        live, server = failover_settings(settings, Clients()), settings.get("postgresql") or {}
        copied = live.synchronous_mode or (server.get("parameters") or {}).get("synchronous_standby_names")
        if not copied or discovery.confirms_early(server):
            yield discovery.ASYNCHRONOUS
        yield from (f"{cause} (PG-103, PG-108)" for cause in live.blame(discovery.TAKEOVER_S) if not live.paused)


def _role(one: Workload) -> dict[str, str]:
    """The role label and its value on the primary, from a pod's labels or a Service's selector."""
    known = [pod["metadata"].get("labels") or {} for pod in one.pods]
    known += [service["spec"]["selector"] for service in one.services]
    for labels in known:
        for key, value in labels.items():
            if value in _LEADING and is_role(key):
                return {"role_label": key, "leader": value}
    return {}


def _discover(_: Namespace, servers: Mapping[Workload, Json]) -> Iterator[tuple[Workload, Found]]:
    records = {one: record for one in servers if (record := _record(one))}
    for one, record in records.items():
        if list(records.values()).count(record) > 1:
            yield one, Found("", one.name, "a member of a PostgreSQL whose members are workloads of their own", {})
        else:
            yield one, _under_patroni(one, servers[one], record)


KIND = ManagerKind(PatroniSection, Patroni, _discover, processes=[SUPERVISOR])
