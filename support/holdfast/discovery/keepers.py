"""Where a change belongs when Helm, Argo CD, Flux or an operator keeps the object: a patch would not last there."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from functools import cache
from pathlib import Path
from textwrap import indent
from typing import Any

import yaml

from holdfast.discovery.workload import DeclaredWorkload
from holdfast.findings.commands import patch
from holdfast.findings.finding import Change, Rule
from holdfast.findings.values import as_yaml, setting_names
from holdfast.kube import Json

_APPLIERS = {
    "argocd.argoproj.io/tracking-id": "Argo CD",
    "argocd.argoproj.io/instance": "Argo CD",
    "kustomize.toolkit.fluxcd.io/name": "Flux",
}
_FIND_VALUE = "To find the value for it, read the output of `helm show values` for this chart."
_SCAFFOLD = "chart from helm create"
_WORKLOADS = ("Deployment", "StatefulSet", "DaemonSet")
_AS_CREATED, _NAMED = "if the chart is as `helm create` makes it", "- name: {{ .Chart.Name }}"


def at_source(
    one: DeclaredWorkload,
    rule: Rule,
    text: str,
    manifest: Json | None = None,
    body: Json | None = None,
    *,
    recipe: str = "",
) -> Change | None:
    """The change in the terms of whoever keeps the workload, or its other object `body`; None when nobody does.

    `manifest`: the part of the object that is to change. `recipe`: the name of that change in tried.yaml.
    """
    if not (keeper := keeper_of(body or one.body) or ("" if body or one.kind in _WORKLOADS else _owner(one))):
        return None
    if entry := _known(one, rule):
        return _by_known_values(one, rule, text, keeper, entry)
    is_chart = keeper.startswith("the values of")
    if is_chart and manifest and (change := _in_scaffold(one, text, keeper, manifest, recipe)):
        return change
    place = f"The change belongs in {keeper.replace('the values of', 'the templates or values of')}"
    place += ": a patch would be undone, or conflict with the next upgrade."
    place += f" {_FIND_VALUE}" if is_chart else ""
    if not manifest:
        return Change(f"{text} {place}")
    title = f"{body.get('kind', 'object')} {body['metadata']['name']}" if body else f"{one.kind} {one.name}"
    into = f"{place} The {title} must come out with this:"
    in_words = f"{text} {place}" if recipe else ""
    return Change(f"{text} {into}", as_yaml(manifest), into, recipe=recipe, in_words=in_words)


def new_claim_warning(workload: DeclaredWorkload) -> str:
    """Return the sentences to append to advice that gives a StatefulSet a volume; empty for other workloads."""
    if workload.kind != "StatefulSet":
        return ""
    warning = " The `volumeClaimTemplates` of a StatefulSet cannot be changed"
    if workload.body["metadata"].get("ownerReferences"):
        return f"{warning}: see its operator's manual for how {workload.name} is created again."
    return (
        f"{warning}: delete {workload.name} with `--cascade=orphan` just before you apply or upgrade it. "
        "Afterwards delete its old pods one by one, or the rollout never starts."
    )


def _by_known_values(
    workload: DeclaredWorkload, rule: Rule, text: str, keeper: str, entry: Mapping[str, Any]
) -> Change:
    """Build the change from an entry of charts.yaml."""
    values = entry["values"][rule.code]
    installation = f"{entry['name']}, {workload.kind}"
    into = f"Add this to {keeper}, keep what a text or list has there, and upgrade:"
    return Change(
        f"{text} {into}",
        as_yaml(values),
        into,
        _before_recreate(workload, values, installation),
        recipe=rule.code,
        installation=installation,
        in_words=f"{text} In {keeper}, look at {setting_names(values)}.",
    )


def _in_scaffold(workload: DeclaredWorkload, text: str, keeper: str, manifest: Json, recipe: str) -> Change | None:
    """Build the change for a chart that `helm create` has made; None for other charts, or if it has no place there."""
    if workload.kind != "Deployment" or not _is_scaffold(workload):
        return None
    if values := _of_scaffold(manifest):
        into = f"Add this to {keeper}, {_AS_CREATED}, and upgrade:"
        in_words = f"{text} In {keeper}, look at {setting_names(values)}."
        return Change(f"{text} {into}", as_yaml(values), into, recipe=recipe, installation=_SCAFFOLD, in_words=in_words)
    if recipe != "prestop-pause":
        return None
    file = f"templates/deployment.yaml of the chart {_chart(workload.body)}"
    return Change(
        f"{text} For the same upgrade, in {file}, {_AS_CREATED}, replace the lines `containers:` and `{_NAMED}` by:",
        _in_template(manifest["spec"]["template"]["spec"]),
        recipe=recipe,
        installation=_SCAFFOLD,
        in_words=f"{text} The `preStop` hook belongs in {file}.",
    )


def _before_recreate(one: DeclaredWorkload, values: Json, installation: str) -> tuple[Change, ...]:
    """Server-side apply keeps the default `rollingUpdate`, which nobody owns and `Recreate` forbids."""
    there = one.body["spec"].get("strategy", {}).get("type")
    if one.kind != "Deployment" or "Recreate" not in values.values() or there == "Recreate":
        return ()
    body = {"spec": {"strategy": {"type": "Recreate", "rollingUpdate": None}}}
    text = (
        f"Before the upgrade, switch {one.name} to `Recreate`, or Helm's server-side apply fails. No pod is replaced:"
    )
    command = patch(one.around.name, f"deployment/{one.name}", body)
    return (Change(text, command, recipe="recreate-strategy", installation=installation),)


def _in_template(pod: Json) -> str:
    """With the indentation of `helm create`."""
    own = {key: value for key, value in pod.items() if key != "containers"}
    container = {key: value for key, value in pod["containers"][0].items() if key != "name"}
    return indent(f"{as_yaml(own)}\ncontainers:\n  {_NAMED}\n{indent(as_yaml(container), ' ' * 4)}", " " * 6)


def keeper_of(body: Json) -> str:
    """What this object is made from, in words; empty when nothing says so."""
    metadata = body["metadata"]
    said = {**(metadata.get("labels") or {}), **(metadata.get("annotations") or {})}
    if owners := metadata.get("ownerReferences"):
        return f"the {owners[0]['kind']} {owners[0]['name']}"
    if release := said.get("meta.helm.sh/release-name"):
        return f"the values of the Helm release {release}"
    if applier := next((name for key, name in _APPLIERS.items() if key in said), ""):
        return f"the {'values of the chart' if _chart(body) else 'source'} that {applier} applies"
    return f"the values of the chart {_chart(body)}" if _chart(body) else ""


def is_known(one: DeclaredWorkload, rule: Rule) -> bool:
    """Whether its chart or operator has a setting for this."""
    return bool(_known(one, rule))


def _owner(one: DeclaredWorkload) -> str:
    return f"the {one.kind} {one.name}"


def _chart(body: Json) -> str:
    labels = body["metadata"].get("labels") or {}
    return re.sub(r"-v?\d+\.\d.*", "", labels.get("helm.sh/chart") or labels.get("chart", ""))


def _known(one: DeclaredWorkload, rule: Rule) -> Mapping[str, Any] | None:
    own = {"chart": _chart(one.body), "owner": one.owner.partition("/")[0]}
    own["component"] = one.labels.get("app.kubernetes.io/component", "")
    for entry in _charts():
        fits = rule.code in entry["values"] and all(entry.get(key, value) == value for key, value in own.items())
        if fits and any(
            re.search(entry.get("sign", ""), f"{its.get('image')} {one.text(its)}") for its in one.containers
        ):
            return entry
    return None


def _is_scaffold(one: DeclaredWorkload) -> bool:
    """`helm create` names the only container after the chart."""
    return [its["name"] for its in one.containers] == [_chart(one.body)]


def _of_scaffold(manifest: Json) -> Json | None:
    """It has values for its replicas and two probes."""
    spec = manifest.get("spec", {})
    if spec.keys() == {"replicas"}:
        return {"replicaCount": spec["replicas"]}
    if spec.keys() == {"minReplicas"}:
        return {"autoscaling": spec}
    container: Json = next(iter(spec.get("template", {}).get("spec", {}).get("containers", ())), {})
    probes = {key: value for key, value in container.items() if key != "name"}
    return probes if probes.keys() <= {"readinessProbe", "livenessProbe"} else None


@cache
def _charts() -> Sequence[Mapping[str, Any]]:
    return list(yaml.safe_load(Path(__file__).with_name("charts.yaml").read_text(encoding="utf-8")))
