"""Says where a change belongs if Helm, Argo CD, Flux or an operator manages the object.

Such a tool would undo a patch, so the change must go into the source from which it creates the object.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import dataclass
from functools import cache
from pathlib import Path

from holdfast.base.yaml_files import read_shipped
from holdfast.findings.change import Change
from holdfast.findings.commands import patch
from holdfast.findings.finding import Rule
from holdfast.findings.values import as_yaml, setting_names
from holdfast.findings.workload import WorkloadView
from holdfast.kube import Json

HELM_CREATE = "chart from helm create"  # the kind of installation in tried.yaml
IF_AS_CREATED = "if the chart is as `helm create` makes it"
_GITOPS_MARKERS = {
    "argocd.argoproj.io/tracking-id": "Argo CD",
    "argocd.argoproj.io/instance": "Argo CD",
    "kustomize.toolkit.fluxcd.io/name": "Flux",
}
_BUILT_IN_WORKLOADS = ("Deployment", "StatefulSet", "DaemonSet")


@dataclass(frozen=True, slots=True)
class ManagingSource:
    """What manages an object, such as Helm or an operator, with a title like "the Helm release web"."""

    title: str
    is_chart: bool = False

    @property
    def settings(self) -> str:
        """A phrase for where the user must edit the object's settings, such as "the values of the Helm
        release web".
        """
        return f"the values of {self.title}" if self.is_chart else self.title


@dataclass(frozen=True, slots=True)
class KnownChart:
    """A published chart or an operator. charts.yaml explains the fields."""

    name: str
    chart: str = ""
    owner: str = ""
    component: str = ""
    sign: str = ""

    def has_created(self, workload: WorkloadView) -> bool:
        """Return whether the workload comes from this chart or operator."""
        if self.chart and self.chart != chart_name(workload.body):
            return False
        if self.owner and self.owner != workload.owner.partition("/")[0]:
            return False
        if self.component and self.component != workload.labels.get("app.kubernetes.io/component"):
            return False
        for container in workload.containers:
            if re.search(self.sign, f"{container.get('image')} {workload.text(container)}"):
                return True
        return False


@cache
def known_charts() -> Mapping[str, KnownChart]:
    """Load the Helm charts and operators that holdfast can recognise from charts.yaml, keyed by id."""
    entries = read_shipped(Path(__file__).with_name("charts.yaml"))
    return {chart_id: KnownChart(**entry) for chart_id, entry in entries.items()}


def at_source(
    workload: WorkloadView,
    rule: Rule,
    text: str,
    manifest: Json | None = None,
    body: Json | None = None,
    *,
    recipe: str = "",
    helm_values: Json | None = None,
) -> Change | None:
    """Return a fix that tells the user what to edit in the Helm release, GitOps source or owner of an object.

    Return None if nothing manages the object, so that it can be patched directly.

    The object is `body` (default: the workload). `text` describes the fix, and `manifest` holds the fields to set.
    `helm_values` sets them in a chart from `helm create`. `recipe` is the fix's id in the list of tested fixes.
    """
    manager = find_managing_source(body or workload.body)
    if manager is None and not body and workload.kind not in _BUILT_IN_WORKLOADS:
        manager = ManagingSource(f"the {workload.kind} {workload.name}")
    if manager is None:
        return None
    if chart_id := _chart_with_values(workload, rule):
        return _change_for_known_chart(workload, rule, text, manager, chart_id)
    if helm_values and is_from_helm_create(workload, body):
        into = f"Add this to {manager.settings}, {IF_AS_CREATED}, and upgrade:"
        in_words = f"{text} In {manager.settings}, look at {setting_names(helm_values)}."
        return Change(
            f"{text} {into}", as_yaml(helm_values), into, recipe=recipe, installation=HELM_CREATE, in_words=in_words
        )

    place = _describe_where_to_edit(manager)
    if not manifest:
        return Change(f"{text} {place}")
    title = f"{body.get('kind', 'object')} {body['metadata']['name']}" if body else f"{workload.kind} {workload.name}"
    into = f"{place} The resulting {title} must contain this:"
    in_words = f"{text} {place}" if recipe else ""
    return Change(f"{text} {into}", as_yaml(manifest), into, recipe=recipe, in_words=in_words)


def change_in_words(workload: WorkloadView, rule: Rule, text: str) -> Change:
    """Return a fix that gives the advice `text` and has no command.

    If a tool such as Helm manages the workload, the fix also says where to make the change. If `rule` has Helm values
    for the workload's chart, it includes them.
    """
    return at_source(workload, rule, text) or Change(text)


def find_managing_source(body: Json) -> ManagingSource | None:
    """Return the Helm release, GitOps source or owner that manages an object according to its metadata, or None."""
    metadata = body["metadata"]
    if owners := metadata.get("ownerReferences"):
        return ManagingSource(f"the {owners[0]['kind']} {owners[0]['name']}")
    markers = {**(metadata.get("labels") or {}), **(metadata.get("annotations") or {})}
    if release := markers.get("meta.helm.sh/release-name"):
        return ManagingSource(f"the Helm release {release}", is_chart=True)
    chart = chart_name(body)
    for marker, tool in _GITOPS_MARKERS.items():
        if marker in markers:
            source = "chart" if chart else "source"
            return ManagingSource(f"the {source} that {tool} applies", is_chart=bool(chart))
    return ManagingSource(f"the chart {chart}", is_chart=True) if chart else None


def chart_name(body: Json) -> str:
    """Return the name of the chart in an object's labels, without its version, or an empty string."""
    labels = body["metadata"].get("labels") or {}
    return re.sub(r"-v?\d+\.\d.*", "", labels.get("helm.sh/chart") or labels.get("chart", ""))


def is_known(workload: WorkloadView, rule: Rule) -> bool:
    """Return whether holdfast knows the values that fix this rule in the workload's chart or operator."""
    return _chart_with_values(workload, rule) is not None


def _chart_with_values(workload: WorkloadView, rule: Rule) -> str | None:
    """Return the id of the Helm chart or operator that installed the workload.

    Return None if it is not recognised, or if `rule` has no ready-made values that fix the finding in that chart.
    """
    for chart_id, chart in known_charts().items():
        if chart_id in rule.chart_values and chart.has_created(workload):
            return chart_id
    return None


def is_from_helm_create(workload: WorkloadView, body: Json | None = None) -> bool:
    """Return whether the workload, or its related object `body`, seems to come from a chart made by `helm create`."""
    manager = find_managing_source(body or workload.body)
    if manager is None or not manager.is_chart or workload.kind != "Deployment":
        return False
    # `helm create` names the only container after the chart.
    return [container["name"] for container in workload.containers] == [chart_name(workload.body)]


def _describe_where_to_edit(manager: ManagingSource) -> str:
    """Return the sentences that say where to change a managed object, and why not to patch it."""
    reason = "a patch would be undone, or conflict with the next upgrade"
    if not manager.is_chart:
        return f"The change belongs in {manager.title}: {reason}."
    return (
        f"The change belongs in the templates or values of {manager.title}: {reason}. "
        "To find the value for it, read the output of `helm show values` for this chart."
    )


def _change_for_known_chart(
    workload: WorkloadView, rule: Rule, text: str, manager: ManagingSource, chart_id: str
) -> Change:
    """Return a fix that tells the user which values to add to their Helm release or operator resource.

    The values are `rule.chart_values[chart_id]`, and `text` describes what they do.
    """
    values = rule.chart_values[chart_id]
    installation = f"{known_charts()[chart_id].name}, {workload.kind}"
    into = f"Add this to {manager.settings}, appending to any existing text or list, and upgrade:"
    return Change(
        f"{text} {into}",
        as_yaml(values),
        into,
        before=_switch_to_recreate(workload, installation) if "Recreate" in values.values() else (),
        recipe=rule.code,
        installation=installation,
        in_words=f"{text} In {manager.settings}, look at {setting_names(values)}.",
    )


def _switch_to_recreate(workload: WorkloadView, installation: str) -> tuple[Change, ...]:
    """Return a step that patches a Deployment's strategy to `Recreate` before a Helm upgrade, or () if not needed.

    Helm cannot make this switch itself: server-side apply keeps the default `rollingUpdate` field, which `Recreate`
    forbids. `installation` names the chart in the list of tested fixes.
    """
    strategy = workload.body["spec"].get("strategy", {}).get("type")
    if workload.kind != "Deployment" or strategy == "Recreate":
        return ()
    text = (
        f"Before the upgrade, switch {workload.name} to `Recreate`, or Helm's server-side apply fails. "
        "This patch does not restart any pod:"
    )
    manifest = {"spec": {"strategy": {"type": "Recreate", "rollingUpdate": None}}}
    command = patch(workload.around.name, f"deployment/{workload.name}", manifest)
    return (Change(text, command, recipe="recreate-strategy", installation=installation),)
