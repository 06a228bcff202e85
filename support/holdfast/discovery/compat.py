"""Functions with the names and arguments that were released to plugins. holdfast itself uses `holdfast.findings`."""

from __future__ import annotations

from collections.abc import Iterator

from holdfast.discovery.workload import DeclaredWorkload
from holdfast.findings import keepers, rules, workload
from holdfast.findings.change import Change
from holdfast.findings.finding import Finding, Rule
from holdfast.kube import Json

IF_BLAMED = ""  # as `Rule.explains`, the same as ()


def at_source(
    one: DeclaredWorkload,
    rule: Rule,
    text: str,
    manifest: Json | None = None,
    body: Json | None = None,
    *,
    recipe: str = "",
) -> Change | None:
    """Return the change in the terms of the chart or operator that manages an object, or None if none does.

    The object is the workload `one`, or its related object `body`. `manifest` is the part of it that must change.
    """
    helm_values = _infer_helm_values(manifest or {})
    return keepers.change_at_source(one, rule, text, manifest, body, recipe=recipe, helm_values=helm_values)


def _infer_helm_values(manifest: Json) -> Json | None:
    """Translate a change of replicas or probes into the values of a chart from `helm create`."""
    spec = manifest.get("spec", {})
    if spec.keys() == {"replicas"}:
        return {"replicaCount": spec["replicas"]}
    if spec.keys() == {"minReplicas"}:
        return {"autoscaling": spec}
    containers = spec.get("template", {}).get("spec", {}).get("containers")
    if not containers:
        return None
    fields = {key: value for key, value in containers[0].items() if key != "name"}
    return fields if fields.keys() <= {"readinessProbe", "livenessProbe"} else None


def is_known(one: DeclaredWorkload, rule: Rule) -> bool:
    """Return whether holdfast knows the chart or operator values that fix this rule for the workload `one`."""
    return keepers.chart_with_values(one, rule) is not None


def keeper_of(body: Json) -> str:
    """Describe the settings from which a chart, operator or similar tool generates this object, or return ""."""
    keeper = keepers.find_managing_source(body)
    return keeper.settings if keeper else ""


def target_of(one: DeclaredWorkload) -> str:
    """Return the workload `one` as a kubectl argument, such as "deployment/web"."""
    return workload.kubectl_target(one)


def rolled_out(one: DeclaredWorkload) -> str:
    """Return the command that waits for a rollout of the workload `one`, or "" if its pods must be deleted by hand."""
    return workload.wait_for_rollout(one)


def lifecycle_risks(one: DeclaredWorkload, container: Json) -> Iterator[Finding]:
    """Yield the findings of a container's probes and shutdown."""
    lifecycle_rules = (rules.TCP_READINESS_PROBE, rules.SLOW_READINESS_PROBE, rules.NO_RESTART, rules.NO_PRE_STOP)
    for finding in rules.check_application(one, container):
        if finding.rule in lifecycle_rules:
            yield finding
