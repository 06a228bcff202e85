"""Applies and reverts variants of an example system: one sabotage, or several harmless ones at once."""

from __future__ import annotations

import json
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field, replace
from functools import reduce
from operator import getitem
from typing import Any

import yaml

from holdfast.base.progress import ProgressReporter
from holdfast.base.yaml_files import read_shipped
from holdfast.programs.commands import CommandFailed
from holdfast_lab import delivery, kubectl
from holdfast_lab.provider import LabProvider
from holdfast_lab.systems import ExampleSystem

# Timeout for restarting a sabotaged workload. Some never become ready, by design.
ROLLOUT_S = 75
SCRIPT_S = 180.0  # timeout for a script in a container, which may have to wait for several failovers
SWITCHES = "SABOTAGE"  # the ConfigMap key that turns on an application's built-in bugs; delivery.yaml can override it
Object = dict[str, Any]


@dataclass(frozen=True)
class Sabotage:
    """A deliberate change to an example system, from its sabotages/ folder.

    It must break the promises in `must_fail`. If that is empty, the change is harmless and must break none.
    """

    id: str
    change: str
    kind: str
    must_fail: list[str]
    named_cause: str = ""
    origin: str = ""
    steps: tuple[Object, ...] = ()
    # Workloads that read the change at startup; for a switch, by default all that read switches.
    restart: tuple[str, ...] = ()
    strains: str = ""  # the resource it stresses; two variants that stress the same one are not combined
    profile: str = ""  # the path of the profile to test with; defaults to the system's profile
    spoils_data: bool = False  # whether it corrupts stored data, so that the system must be redeployed afterwards
    overlays: tuple[str, ...] = ()  # folders under sabotages/ that change how the system is deployed
    suffix: str = ""  # distinguishes it from other sabotages with the same id
    on_compose: Object = field(default_factory=dict)  # other values of `must_fail` or `named_cause` on Docker Compose

    @property
    def name(self) -> str:
        """The id with its suffix, if any. It selects this sabotage in `holdfast prove`, and names its result."""
        return f"{self.id}.{self.suffix}" if self.suffix else self.id

    def is_compatible_with(self, other: Sabotage) -> bool:
        """Return whether both changes are harmless and can be applied together without conflict."""
        if self.must_fail or other.must_fail or self.profile != other.profile:
            return False
        if self.strains and self.strains == other.strains:
            return False
        return set(_changed_paths(self)).isdisjoint(_changed_paths(other))


def _changed_paths(sabotage: Sabotage) -> Iterator[tuple[str, ...]]:
    """Yield the key path of every field or setting that a sabotage changes."""
    for step in sabotage.steps:
        match step:
            case {"patch": {"kind": kind, "name": name, "body": body}}:
                yield from _leaf_paths(body, (kind, name))
            case {"settings": settings}:
                yield from _leaf_paths(settings, ("settings",))
            case {"database_config": settings}:
                yield from _leaf_paths(settings, ("database_config",))


def _leaf_paths(body: Any, prefix: tuple[str, ...]) -> Iterator[tuple[str, ...]]:
    """Yield the key path of every leaf in a nested dict, each starting with `prefix`."""
    if not isinstance(body, dict):
        yield prefix
        return
    for key, value in body.items():
        yield from _leaf_paths(value, (*prefix, key))


def combine_variants(variants: Sequence[Sabotage]) -> Sabotage:
    """Combine compatible variants into one that makes all their changes."""
    first, *others = variants
    if not others:
        return first
    rest = combine_variants(others)
    return replace(
        first,
        id=f"{first.id}+{rest.id}",
        change=f"{first.change}; {rest.change}",
        steps=(*first.steps, *rest.steps),
        restart=tuple(dict.fromkeys((*first.restart, *rest.restart))),
        overlays=(*first.overlays, *rest.overlays),
    )


def catalogue(system: ExampleSystem) -> dict[str, Sabotage]:
    """Load a system's sabotages, followed by its harmless changes.

    The keys are their ids. If an id occurs again, the later entry's key includes its suffix.
    """
    files = [system.folder / "sabotages" / name for name in ("catalogue.yaml", "harmless.yaml")]
    sabotages: dict[str, Sabotage] = {}
    for file in files:
        if not file.exists():
            continue
        for entry in read_shipped(file):
            overlays = (entry["id"],) if entry["kind"] == "fresh" else ()
            sabotage = Sabotage(**entry, overlays=overlays)
            key = sabotage.name if sabotage.id in sabotages else sabotage.id
            sabotages[key] = sabotage
    return sabotages


@dataclass(frozen=True)
class Saboteur:
    """Applies sabotages to an example system, and reverts them.

    A namespace annotation records the active sabotage, so that `holdfast up` can repair an interrupted proof.
    """

    system: ExampleSystem
    platform: LabProvider
    steps: ProgressReporter
    _original_settings: Object = field(default_factory=dict)

    def _kubectl(self, *arguments: str, stdin: str | None = None, within: float = 60) -> str:
        return kubectl.run(
            self.platform, ["--namespace", self.system.namespace, *arguments], stdin=stdin, within=within
        )

    def apply(self, sabotage: Sabotage) -> None:
        """Apply a sabotage, and wait until it has taken effect."""
        variant = self.system.as_variant(*sabotage.overlays)
        usually_s = 100 if sabotage.overlays else 30
        with self.steps.step(f"changing the system: {sabotage.id}, {sabotage.change}", usually_s=usually_s):
            if sabotage.overlays:
                delivery.remove(self.system, self.platform)
                delivery.deploy(variant, self.platform, self.steps, sabotage_id=sabotage.id)
            else:
                delivery.mark_sabotaged(self.system, self.platform, sabotage.id)
            replace(self, system=variant)._apply_steps(sabotage)

    def _apply_steps(self, sabotage: Sabotage) -> None:
        """Apply the sabotage's steps to the running system, and restart the affected workloads."""
        for step in sabotage.steps:
            self._apply_step(step)
        self._restart(sabotage)

    def _restart(self, sabotage: Sabotage) -> None:
        """Restart the workloads that read the changed setting only at start."""
        workloads = sabotage.restart
        if not workloads and any("switch" in step for step in sabotage.steps):
            workloads = self.system.delivery["switches"]["read_by"]
        restart = [self.system.prefixed_name(workload) for workload in workloads]
        for workload in restart:
            self._kubectl("rollout", "restart", workload.lower())
        for workload in restart:
            self._wait_for_rollout(workload)
        if restart:
            self._wait_for_terminating_pods()

    def _wait_for_rollout(self, workload: str) -> None:
        """Wait for a workload's rollout. A timeout is only reported, because the sabotage may be meant to cause it."""
        try:
            self._kubectl("rollout", "status", workload.lower(), f"--timeout={ROLLOUT_S}s", within=ROLLOUT_S + 5)
        except CommandFailed:
            self.steps.say(f"{workload} did not become ready after this change; continuing anyway")

    def _wait_for_terminating_pods(self) -> None:
        """Wait until terminating pods are gone, because holdfast refuses to inject faults while there are any."""
        pods = json.loads(self._kubectl("get", "pods", "-o", "json"))["items"]
        terminating = [pod["metadata"]["name"] for pod in pods if "deletionTimestamp" in pod["metadata"]]
        if terminating:
            try:
                self._kubectl(
                    "wait", "--for=delete", "pods", *terminating, f"--timeout={ROLLOUT_S}s", within=ROLLOUT_S + 5
                )
            except CommandFailed:
                self.steps.say(f"these pods are still terminating: {', '.join(terminating)}; continuing anyway")

    def _apply_step(self, step: Object) -> None:
        """Apply one entry of a sabotage's `steps`. Raises ValueError for an unknown kind of step."""
        match step:
            case {"switch": switch}:
                self._write_settings({self.system.delivery["switches"].get("setting", SWITCHES): switch})
            case {"settings": settings}:
                current = self._read_configmap(self.system.delivery["switches"]["configmap"])
                self._original_settings.update(
                    {name: current.get(name) for name in settings.keys() - self._original_settings.keys()}
                )
                self._write_settings(settings)
            case {"patch": patch}:
                self._patch(patch)
            case {"create": body}:
                self._kubectl("create", "-f", "-", stdin=json.dumps(body))
            case {"delete": {"kind": kind, "name": name}}:
                self._kubectl("delete", kind, self.system.prefixed_name(name))
            case {"scale": {"namespace": namespace, "name": name, "size": size}}:
                self._scale(namespace, name, size)
            case {"wait_for_rollout": workload}:
                self._wait_for_rollout(self.system.prefixed_name(workload))
                self._wait_for_terminating_pods()
            case {"database_config": settings}:
                editor = self.system.delivery["database_config"]
                self._run_in_container(
                    editor["member"], editor["container"], editor["command"], yaml.safe_dump(settings)
                )
            case {"run": {"in": workload, "container": container, "command": command, **options}}:
                script = (self.system.folder / "sabotages" / str(options["script"])).read_text() if options else ""
                self._run_in_container(workload, container, command, script)
            case _:
                raise ValueError(f"unknown sabotage step: {step}")

    def _run_in_container(self, workload: str, container: str, command: str, stdin: str) -> None:
        target = ["-c", container, self.system.prefixed_name(workload).lower()]
        bounded = ["timeout", f"{SCRIPT_S:.0f}", *command.split()]  # otherwise it would outlive kubectl's timeout
        self._kubectl("exec", "-i", *target, "--", *bounded, stdin=stdin, within=SCRIPT_S + 10)

    def _write_settings(self, settings: Object) -> None:
        """Write settings to the application's ConfigMap. A value of None removes the key."""
        name = self.system.delivery["switches"]["configmap"]
        self._patch({"kind": "configmap", "name": name, "body": {"data": settings}})

    def _read_configmap(self, configmap: str) -> Object:
        return dict(
            json.loads(self._kubectl("get", "configmap", self.system.prefixed_name(configmap), "-o", "json"))["data"]
        )

    def _patch(self, patch: Object) -> None:
        """Run `kubectl patch` with the `kind`, `name`, `body` and optional `type` in `patch`."""
        patch_type, name = patch.get("type", "merge"), self.system.prefixed_name(patch["name"])
        self._kubectl("patch", patch["kind"], name, f"--type={patch_type}", f"--patch={json.dumps(patch['body'])}")

    def _scale(self, namespace: str, name: str, size: int) -> None:
        """Scale a Deployment in any namespace, after recording its original replica count in an annotation."""
        flags = ["--namespace", namespace]  # overrides the system's namespace, because kubectl uses the last one
        workload = f"deployment/{name}"
        original_replicas = self._kubectl(*flags, "get", workload, "-o", "jsonpath={.spec.replicas}")
        self._kubectl(*flags, "annotate", workload, f"{delivery.ORIGINAL_REPLICAS_ANNOTATION}={original_replicas}")
        self._kubectl(*flags, "scale", workload, f"--replicas={size}")
        self._kubectl(*flags, "rollout", "status", workload, f"--timeout={ROLLOUT_S}s", within=ROLLOUT_S + 5)
        if namespace == self.system.namespace:
            self._wait_for_terminating_pods()

    def remove(self, sabotage: Sabotage) -> None:
        """Revert a sabotage in place if possible. Otherwise remove the system, so that it can be redeployed."""
        with self.steps.step(f"reverting {sabotage.id}", usually_s=30):
            delivery.restore_replica_counts(self.platform)
            if self._is_reversible(sabotage) and not sabotage.spoils_data and self._revert_steps(sabotage):
                delivery.unmark_sabotaged(self.system, self.platform)
            else:
                delivery.remove(self.system, self.platform)

    @staticmethod
    def _is_reversible(sabotage: Sabotage) -> bool:
        """Return whether every step of the sabotage can be undone without redeploying the system."""
        if sabotage.overlays:
            return False
        if not sabotage.steps:
            return bool(sabotage.profile)  # a sabotage that only uses another profile does not change the system
        reversible = {"switch", "settings", "database_config", "scale", "create"}
        return all(reversible & set(step) for step in sabotage.steps)

    def _revert_steps(self, sabotage: Sabotage) -> bool:
        """Undo the sabotage's steps and restart the affected workloads. Return whether that succeeded."""
        try:
            for step in sabotage.steps:  # replica counts have already been restored
                match step:
                    case {"switch": _}:
                        self._apply_step({"switch": ""})
                    case {"settings": _}:
                        self._write_settings(self._original_settings)
                    case {"database_config": _}:
                        self._apply_step({"database_config": self._original_database_config(step)})
                    case {"create": body}:
                        self._kubectl("delete", "--ignore-not-found", "-f", "-", stdin=json.dumps(body))
            self._restart(sabotage)
        except CommandFailed as failed:
            self.steps.say(f"{sabotage.id} could not be reverted in place ({failed}); removing the system instead")
            return False
        return True

    def _original_database_config(self, step: Object) -> Object:
        """Return the originally deployed values of the database settings that a step changes; None for unset ones."""
        name, key, *path = self.system.delivery["database_config"]["delivered"].split("/")
        original = reduce(getitem, path, yaml.safe_load(self._read_configmap(name)[key]))
        return _reverse_patch(step["database_config"], original)


def _reverse_patch(change: Object, original: Object) -> Object:
    """Return the patch that undoes `change`: the same nested keys with their original values, or None if unset."""
    return {
        name: _reverse_patch(value, original.get(name) or {}) if isinstance(value, dict) else original.get(name)
        for name, value in change.items()
    }
