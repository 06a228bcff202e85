"""How the general and the PostgreSQL rules are detected and fixed in CloudNativePG's Cluster object."""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from holdfast.plugin.discovery import (
    Change,
    DeclaredWorkload,
    Finding,
    Json,
    Rule,
    at_source,
    in_profile,
    patch,
    setting_names,
)
from holdfast.plugin.discovery import rules as general
from holdfast.plugin.store import ClientTimeouts
from holdfast.stores.postgres import rules
from holdfast.stores.postgres.changes import FixesByRule
from holdfast.stores.postgres.managers.cnpg.manager import settings_of, timing_of
from holdfast.stores.postgres.settings import SYNCHRONOUS_MODE

_FAST_READINESS_PROBE = {"periodSeconds": 2, "timeoutSeconds": 2, "failureThreshold": 3}


def check_cluster(workload: DeclaredWorkload, cluster: Json) -> Iterator[Finding]:
    """Yield the findings in the settings of a Cluster object."""
    settings = settings_of(cluster, workload.pods)
    if workload.size > 1:
        postgresql = cluster["spec"].get("postgresql") or {}
        yield from rules.detect_weak_replication(postgresql, synchronous=bool(settings[SYNCHRONOUS_MODE]))
    timing = timing_of(settings, ClientTimeouts())
    if timing.paused:
        yield rules.PAUSED_FINDING
    elif cause := timing.restart().describe_excess(rules.TAKEOVER_S):
        yield general.SLOW_FAILOVER.found(cause, ("PG-102", "PG-103"))
    elif cause := timing.takeover().describe_excess(rules.TAKEOVER_S):
        yield general.SLOW_FAILOVER.found(cause, ("PG-103",))


def fixes_for(workload: DeclaredWorkload, server: Json, body: Json) -> FixesByRule:
    """Map each rule to the function that builds its fix for a CloudNativePG database.

    `server` is the spec of its PostgreSQL container, and `body` is its Cluster object.
    """

    def patch_cluster(rule: Rule, text: str, spec: Json) -> Change:
        """Return a fix that merges `spec` into the Cluster object, or into the source that it is deployed from."""
        command = patch(workload.around.name, f"clusters.postgresql.cnpg.io/{workload.name}", {"spec": spec}, "merge")
        text += f" In the Cluster {workload.name}, that is {setting_names({'spec': spec})}."
        source_change = at_source(workload, rule, text, {"spec": spec}, body, recipe=rule.code)
        return source_change or Change(text, command, recipe=rule.code)

    def make_synchronous(finding: Finding) -> list[Change]:
        text = "Make each commit wait for one replica (needs CloudNativePG 1.24)."
        spec: Json = {"postgresql": {"synchronous": {"method": "any", "number": 1}}}
        if workload.size < 3:
            text += " Run 3 instances, and update the profile: with 2, writes would stop whenever either is down."
            spec["instances"] = 3
        return [patch_cluster(finding.rule, text, spec)]

    def shorten_failover(finding: Finding) -> list[Change]:
        text = "Make the operator detect a hung primary after 8 s (needs CloudNativePG 1.25). This replaces the pods."
        return [patch_cluster(finding.rule, text, {"failoverDelay": 0, "probes": {"readiness": _FAST_READINESS_PROBE}})]

    def run_three_instances(finding: Finding) -> list[Change]:
        return [
            patch_cluster(finding.rule, "Run 3 instances.", {"instances": 3}),
            in_profile(workload.name, "replicas: 3"),
        ]

    def set_parameters(rule: Rule, text: str, parameters: Mapping[str, str]) -> Change:
        # The operator rejects `fsync`, which it keeps on.
        accepted = {name: value for name, value in parameters.items() if name != "fsync"}
        return patch_cluster(rule, text, {"postgresql": {"parameters": accepted}})

    volume = (body["spec"].get("walStorage") or body["spec"].get("storage") or {}).get("size", "")
    return {
        **rules.fixes_for(workload, server, set_parameters, volume),
        rules.ASYNCHRONOUS: make_synchronous,
        general.SLOW_FAILOVER: shorten_failover,
        general.SINGLE_REPLICA: run_three_instances,
    }
