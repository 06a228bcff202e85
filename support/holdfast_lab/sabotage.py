"""Applies and reverts variants of an example system: one sabotage, or several harmless ones at once."""

from __future__ import annotations

import json
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field, replace
from functools import reduce
from operator import getitem
from typing import Any

import yaml

from holdfast.base.progress import Steps
from holdfast.programs.commands import CommandFailed
from holdfast_lab import delivery, kubectl
from holdfast_lab.provider import LabProvider
from holdfast_lab.systems import ExampleSystem, read_yaml

# Seconds that a restart of broken workloads may take; some never become ready, which is the point of them.
ROLLOUT_S = 75
SCRIPT_S = 180.0  # seconds that a script in a container may take: a role may have to change hands several times
SWITCHES = "SABOTAGE"  # the setting that holds them, unless delivery.yaml names another
Object = dict[str, Any]


@dataclass(frozen=True)
class Sabotage:
    """One change that breaks promises, or none where `must_fail` is empty; see sabotages/ of the system."""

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
    profile: str = ""  # a file of this project by which it is proved; empty: the profile of the system
    spoils_data: bool = False  # whether what it does stays in stored data: the system is then delivered again
    overlays: tuple[str, ...] = ()  # folders beside the catalogue by which the system is delivered in another way
    suffix: str = ""  # tells it from another system's sabotage with the same id

    @property
    def name(self) -> str:
        """By which it is proved alone, and under which its proof is kept."""
        return f"{self.id}.{self.suffix}" if self.suffix else self.id

    def agrees_with(self, other: Sabotage) -> bool:
        """Whether both are harmless and can be there at once: neither sets what the other one sets."""
        harmless, alike = not (self.must_fail or other.must_fail), self.profile == other.profile
        strained = bool(self.strains) and self.strains == other.strains
        return harmless and alike and not strained and not set(_set_by(self)) & set(_set_by(other))


def _set_by(sabotage: Sabotage) -> Iterator[tuple[str, ...]]:
    for step in sabotage.steps:
        match step:
            case {"patch": {"kind": kind, "name": name, "body": body}}:
                yield from _places(body, (kind, name))
            case {"settings": settings}:
                yield from _places(settings, ("settings",))
            case {"database_config": settings}:
                yield from _places(settings, ("database_config",))


def _places(body: Any, above: tuple[str, ...]) -> Iterator[tuple[str, ...]]:
    if not isinstance(body, dict):
        yield above
        return
    for key, value in body.items():
        yield from _places(value, (*above, key))


def together(variants: Sequence[Sabotage]) -> Sabotage:
    """Variants that agree with each other as one, which has all their changes."""
    first, *others = variants
    if not others:
        return first
    rest = together(others)
    return replace(
        first,
        id=f"{first.id}+{rest.id}",
        change=f"{first.change}; {rest.change}",
        steps=(*first.steps, *rest.steps),
        restart=tuple(dict.fromkeys((*first.restart, *rest.restart))),
        overlays=(*first.overlays, *rest.overlays),
    )


def catalogue(system: ExampleSystem) -> dict[str, Sabotage]:
    """All variants that a system ships, those that break promises first. By id; a second of one id by its name."""
    files = [system.folder / "sabotages" / name for name in ("catalogue.yaml", "harmless.yaml")]
    entries = [entry for file in files if file.exists() for entry in read_yaml(file)]
    found: dict[str, Sabotage] = {}
    for entry in entries:
        one = Sabotage(**entry, overlays=(entry["id"],) if entry["kind"] == "fresh" else ())
        found[one.name if one.id in found else one.id] = one
    return found


@dataclass(frozen=True)
class Saboteur:
    """Breaks and restores. A mark on the namespace says what is broken, so an interrupted proof is repaired by `up`."""

    system: ExampleSystem
    platform: LabProvider
    steps: Steps
    _before: Object = field(default_factory=dict)  # the settings that it has changed, as they were

    def _kubectl(self, *arguments: str, stdin: str | None = None, within: float = 60) -> str:
        return kubectl.run(
            self.platform, ["--namespace", self.system.namespace, *arguments], stdin=stdin, within=within
        )

    def apply(self, sabotage: Sabotage) -> None:
        """Change the system and wait until that has taken effect."""
        variant = self.system.as_variant(*sabotage.overlays)
        usually_s = 100 if sabotage.overlays else 30
        with self.steps.step(f"changing the system: {sabotage.id}, {sabotage.change}", usually_s=usually_s):
            if sabotage.overlays:
                delivery.remove(self.system, self.platform)
                delivery.deliver(variant, self.platform, self.steps, broken=sabotage.id)
            else:
                delivery.mark(self.system, self.platform, sabotage.id)
            replace(self, system=variant)._change(sabotage)

    def _change(self, sabotage: Sabotage) -> None:
        """What is done to a system that runs."""
        for step in sabotage.steps:
            self._step(step)
        self._restart(sabotage)

    def _restart(self, sabotage: Sabotage) -> None:
        """Restart the workloads that read the changed setting only at start."""
        switched = any("switch" in step for step in sabotage.steps)
        named = sabotage.restart or (self.system.delivery["switches"]["read_by"] if switched else ())
        restart = [self.system.called(workload) for workload in named]
        for workload in restart:
            self._kubectl("rollout", "restart", workload.lower())
        for workload in restart:
            self._wait(workload)
        if restart:
            self._let_old_instances_end()

    def _wait(self, workload: str) -> None:
        try:
            self._kubectl("rollout", "status", workload.lower(), f"--timeout={ROLLOUT_S}s", within=ROLLOUT_S + 5)
        except CommandFailed:
            self.steps.say(f"{workload} does not become ready under this change; going on")

    def _let_old_instances_end(self) -> None:
        """Waits for terminating pods, since the guards refuse faults while there are any."""
        pods = json.loads(self._kubectl("get", "pods", "-o", "json"))["items"]
        leaving = [pod["metadata"]["name"] for pod in pods if "deletionTimestamp" in pod["metadata"]]
        if leaving:
            try:
                self._kubectl("wait", "--for=delete", "pods", *leaving, f"--timeout={ROLLOUT_S}s", within=ROLLOUT_S + 5)
            except CommandFailed:
                self.steps.say(f"still terminating: {', '.join(leaving)}; going on")

    def _step(self, step: Object) -> None:
        match step:
            case {"switch": word}:
                self._set({self.system.delivery["switches"].get("setting", SWITCHES): word})
            case {"settings": settings}:
                delivered = self._data(self.system.delivery["switches"]["configmap"])
                self._before.update({name: delivered.get(name) for name in settings.keys() - self._before.keys()})
                self._set(settings)
            case {"patch": patch}:
                self._patch(patch)
            case {"create": body}:
                self._kubectl("create", "-f", "-", stdin=json.dumps(body))
            case {"delete": {"kind": kind, "name": name}}:
                self._kubectl("delete", kind, self.system.called(name))
            case {"scale": {"namespace": namespace, "name": name, "size": size}}:
                self._scale(namespace, name, size)
            case {"database_config": settings}:
                editor = self.system.delivery["database_config"]
                self._run(editor["member"], editor["container"], editor["command"], yaml.safe_dump(settings))
            case {"run": {"in": where, "container": container, "command": command, **read}}:
                script = (self.system.folder / "sabotages" / str(read["script"])).read_text() if read else ""
                self._run(where, container, command, script)
            case _:
                raise ValueError(f"a sabotage has no such step: {step}")

    def _run(self, workload: str, container: str, command: str, stdin: str) -> None:
        where = ["-c", container, self.system.called(workload).lower()]
        bounded = ["timeout", f"{SCRIPT_S:.0f}", *command.split()]  # it would go on when kubectl has given up
        self._kubectl("exec", "-i", *where, "--", *bounded, stdin=stdin, within=SCRIPT_S + 10)

    def _set(self, settings: Object) -> None:
        """In the ConfigMap that has the switches, too; None removes one."""
        name = self.system.delivery["switches"]["configmap"]
        self._patch({"kind": "configmap", "name": name, "body": {"data": settings}})

    def _data(self, configmap: str) -> Object:
        return dict(json.loads(self._kubectl("get", "configmap", self.system.called(configmap), "-o", "json"))["data"])

    def _patch(self, patch: Object) -> None:
        kind, name = patch.get("type", "merge"), self.system.called(patch["name"])
        self._kubectl("patch", patch["kind"], name, f"--type={kind}", f"--patch={json.dumps(patch['body'])}")

    def _scale(self, namespace: str, name: str, size: int) -> None:
        """Scales a Deployment, also one outside the system, after annotating it with its replica count."""
        place, workload = ["--namespace", namespace], f"deployment/{name}"  # the last namespace counts
        before = self._kubectl(*place, "get", workload, "-o", "jsonpath={.spec.replicas}")
        self._kubectl(*place, "annotate", workload, f"{delivery.SIZE_BEFORE}={before}")
        self._kubectl(*place, "scale", workload, f"--replicas={size}")
        self._kubectl(*place, "rollout", "status", workload, f"--timeout={ROLLOUT_S}s", within=ROLLOUT_S + 5)
        if namespace == self.system.namespace:
            self._let_old_instances_end()

    def remove(self, sabotage: Sabotage) -> None:
        """Put settings back; after any other change the system is removed. A delivery then makes it whole."""
        with self.steps.step(f"taking back {sabotage.id}", usually_s=30):
            delivery.restore_sizes(self.platform)
            if self._is_setting(sabotage) and not sabotage.spoils_data and self._put_back(sabotage):
                delivery.unmark(self.system, self.platform)
            else:
                delivery.remove(self.system, self.platform)

    @staticmethod
    def _is_setting(sabotage: Sabotage) -> bool:
        """Whether the change has an opposite: a switch is turned off, a setting gets its first value."""
        opposites = {"switch", "settings", "database_config", "scale", "create"}
        told = bool(sabotage.steps or sabotage.profile)  # with a profile alone, the system is not changed at all
        return told and not sabotage.overlays and all(opposites & set(step) for step in sabotage.steps)

    def _put_back(self, sabotage: Sabotage) -> bool:
        try:
            for step in sabotage.steps:  # sizes are back already
                match step:
                    case {"switch": _}:
                        self._step({"switch": ""})
                    case {"settings": _}:
                        self._set(self._before)
                    case {"database_config": _}:
                        self._step({"database_config": self._first_values(step)})
                    case {"create": body}:
                        self._kubectl("delete", "--ignore-not-found", "-f", "-", stdin=json.dumps(body))
            self._restart(sabotage)
        except CommandFailed as failed:
            self.steps.say(f"{sabotage.id} cannot be taken back piece by piece ({failed})")
            return False
        return True

    def _first_values(self, step: Object) -> Object:
        """The database settings of a step as they are delivered; None removes one that is not delivered."""
        name, key, *path = self.system.delivery["database_config"]["delivered"].split("/")
        delivered = reduce(getitem, path, yaml.safe_load(self._data(name)[key]))
        return _opposite(step["database_config"], delivered)


def _opposite(change: Object, delivered: Object) -> Object:
    """What undoes a change: each setting that it names as it was delivered, at any depth."""
    return {
        name: _opposite(value, delivered.get(name) or {}) if isinstance(value, dict) else delivered.get(name)
        for name, value in change.items()
    }
