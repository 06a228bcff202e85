"""The fixes for a PostgreSQL under CloudNativePG: its Cluster object."""

from __future__ import annotations

from collections.abc import Mapping

from holdfast.discovery.workload import DeclaredWorkload
from holdfast.findings import rules as general
from holdfast.findings.change import Change
from holdfast.findings.commands import patch
from holdfast.findings.finding import Finding, Rule
from holdfast.findings.fixer import in_profile
from holdfast.findings.keepers import change_at_source
from holdfast.findings.values import setting_names
from holdfast.kube import Json
from holdfast.stores.postgres import rules
from holdfast.stores.postgres.changes import Changes

_PROBE = {"periodSeconds": 2, "timeoutSeconds": 2, "failureThreshold": 3}


def of_cluster(one: DeclaredWorkload, server: Json, body: Json) -> Changes:
    """Return the fixes of the database whose Cluster object is `body`."""

    def patch_cluster(rule: Rule, text: str, spec: Json) -> Change:
        command = patch(one.around.name, f"clusters.postgresql.cnpg.io/{one.name}", {"spec": spec}, "merge")
        text += f" In the Cluster {one.name}, that is {setting_names({'spec': spec})}."
        kept = change_at_source(one, rule, text, {"spec": spec}, body, recipe=rule.code)
        return kept or Change(text, command, recipe=rule.code)

    def make_synchronous(finding: Finding) -> list[Change]:
        text = "Let a commit wait for one replica (CloudNativePG 1.24)."
        spec: Json = {"postgresql": {"synchronous": {"method": "any", "number": 1}}}
        if one.size < 3:
            text += " Run 3 instances, also in the profile: with 2, writes would stop with either."
        return [patch_cluster(finding.rule, text, spec | ({"instances": 3} if one.size < 3 else {}))]

    def shorten_failover(finding: Finding) -> list[Change]:
        text = "Let the operator give up on a silent primary after 8 s (CloudNativePG 1.25). This replaces its pods."
        return [patch_cluster(finding.rule, text, {"failoverDelay": 0, "probes": {"readiness": _PROBE}})]

    def run_three_instances(finding: Finding) -> list[Change]:
        return [patch_cluster(finding.rule, "Run 3 instances.", {"instances": 3}), in_profile(one.name, "replicas: 3")]

    def set_parameters(rule: Rule, text: str, parameters: Mapping[str, str]) -> Change:
        # The operator rejects `fsync`, which it keeps on.
        accepted = {name: value for name, value in parameters.items() if name != "fsync"}
        return patch_cluster(rule, text, {"postgresql": {"parameters": accepted}})

    volume = (body["spec"].get("walStorage") or body["spec"].get("storage") or {}).get("size", "")
    return {
        **rules.fixes_for(one, server, set_parameters, volume),
        rules.ASYNCHRONOUS: make_synchronous,
        general.SLOW_FAILOVER: shorten_failover,
        general.SINGLE_REPLICA: run_three_instances,
    }
