"""Builds the change that fixes a finding, with the names of one installation."""

from __future__ import annotations

from dataclasses import dataclass

from holdfast.findings.change import Change
from holdfast.findings.commands import all_of, kubectl, patch
from holdfast.findings.finding import Finding
from holdfast.findings.keepers import at_source, change_in_words
from holdfast.findings.values import as_yaml
from holdfast.findings.workload import WorkloadView, manual_rollout_warning, rolled_out, target_of
from holdfast.kube import Json
from holdfast.kube.rollouts import rollout_downtime_cause


@dataclass(frozen=True, slots=True)
class Fixer:
    """What a fix receives: the finding, its workload, and methods that build a `Change`.

    For plain manifests, the change has a kubectl command. If Helm, Argo CD, Flux or an operator manages the object,
    it has values or YAML instead. The methods share these arguments:

    text: The change in one or two sentences.
    recipe: The name under which tried.yaml records the change. Until it does, only words are printed.
    helm_values: The values that make the change in a chart from `helm create`, if that has any for it.
    """

    finding: Finding
    workload: WorkloadView
    container: Json
    is_application: bool  # false for a store and its proxies
    health_page: Json | None = None  # from the profile, in the form of a probe's `httpGet`

    @property
    def title(self) -> str:
        """The workload in words, such as "the Deployment web"."""
        return f"the {self.workload.kind} {self.workload.name}"

    @property
    def has_volume(self) -> bool:
        """Whether any container of the workload mounts a persistent volume."""
        return any(self.workload.has_lasting_volume(container) for container in self.workload.containers)

    @property
    def rollout_warning(self) -> str:
        """A warning to append to a fix if its rollout causes downtime or needs manual steps, or else ""."""
        if gap := rollout_downtime_cause(self.workload.body):
            return f" Plan for downtime: its rollout stops every pod first ({gap})."
        return manual_rollout_warning(self.workload)

    def in_words(self, text: str) -> Change:
        """Return a fix that is only a description, because no command would be safe."""
        return change_in_words(self.workload, self.finding.rule, text)

    def patch_container(self, text: str, fields: Json, *, recipe: str, helm_values: Json | None = None) -> Change:
        """Return a suggested fix that sets `fields` on the workload's container. Nothing is applied.

        `text` describes the fix, and `recipe` is its id in the list of tested fixes. `helm_values` are the values that
        make the same change in a chart from `helm create`.
        """
        container = {"name": self.container["name"], **fields}
        return self.patch_pod(text, {"containers": [container]}, recipe=recipe, helm_values=helm_values)

    def patch_pod(self, text: str, fields: Json, *, recipe: str, helm_values: Json | None = None) -> Change:
        """Return a suggested fix that sets `fields` in the pod template's `spec`. Nothing is applied.

        `text` describes the fix, and `recipe` is its id in the list of tested fixes. `helm_values` are the values that
        make the same change in a chart from `helm create`.
        """
        manifest = {"spec": {"template": {"spec": fields}}}
        text += self.rollout_warning
        if rollout_downtime_cause(self.workload.body):
            to_paste = as_yaml(manifest)  # a command would cause an outage
        else:
            to_paste = all_of(self._patch_command(manifest), rolled_out(self.workload))
        return self.command(text, to_paste, manifest, recipe=recipe, helm_values=helm_values)

    def patch_workload(self, text: str, fields: Json, *, recipe: str, helm_values: Json | None = None) -> Change:
        """Return a suggested fix that sets `fields` in the workload's `spec`. Use it only for fields that restart no
        pod.

        `text` describes the fix, and `recipe` is its id in the list of tested fixes. `helm_values` are the values that
        make the same change in a chart from `helm create`.
        """
        manifest = {"spec": fields}
        return self.command(text, self._patch_command(manifest), manifest, recipe=recipe, helm_values=helm_values)

    def scale(self, text: str, replicas: int, *, recipe: str) -> Change:
        """Return a suggested fix that scales the workload to `replicas`. Nothing is applied.

        `text` describes the fix, and `recipe` is its id in the list of tested fixes.
        """
        scale = kubectl(self.workload.around.name, "scale", target_of(self.workload), f"--replicas={replicas}")
        command = all_of(scale, rolled_out(self.workload))
        manifest = {"spec": {"replicas": replicas}}
        return self.command(text, command, manifest, recipe=recipe, helm_values={"replicaCount": replicas})

    def command(
        self,
        text: str,
        command: str,
        manifest: Json,
        *,
        recipe: str,
        body: Json | None = None,
        helm_values: Json | None = None,
    ) -> Change:
        """Return a suggested fix with the description `text` and a kubectl command to paste.

        If a tool such as Helm manages the object, it would undo the command. The fix then shows YAML instead:
        `helm_values` for a chart from `helm create`, or `manifest`, the fields that the command sets.

        `body` is the object to change (default: the workload). `recipe` is the fix's id in the list of tested fixes.
        """
        source_change = at_source(
            self.workload, self.finding.rule, text, manifest, body, recipe=recipe, helm_values=helm_values
        )
        return source_change or Change(text, command, recipe=recipe)

    def _patch_command(self, manifest: Json) -> str:
        """Return the `kubectl patch` command line that merges `manifest` into the workload."""
        return patch(self.workload.around.name, target_of(self.workload), manifest)


def in_profile(title: str, line: str) -> Change:
    """Return the step of a fix that tells the user to update the replica count in the profile after scaling.

    `title` names the workload, and `line` is the YAML to paste, such as "replicas: 2".
    """
    text = (
        f"Then put this into the profile's entry for {title}, unless that has `at_least`. "
        "Without this edit, the next run is refused, because the profile expects 1 replica by default."
    )
    return Change(text, line, recipe="profile-entry")
