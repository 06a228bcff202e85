"""Applies the sabotages of an example's catalogue to its Compose project."""

from __future__ import annotations

from dataclasses import dataclass

from holdfast.base.progress import ProgressReporter
from holdfast.profiles.examples import COMPOSE_FILE
from holdfast_lab.compose.files import Changes
from holdfast_lab.compose.project import ExampleProject
from holdfast_lab.sabotage import SWITCHES, Sabotage
from holdfast_lab.systems import ExampleSystem


def changes_of(sabotage: Sabotage, system: ExampleSystem) -> Changes | None:
    """Return what a sabotage changes in a Compose project, or None if it changes something of Kubernetes itself."""
    if not all((system.folder / "sabotages" / overlay / COMPOSE_FILE).exists() for overlay in sabotage.overlays):
        return None
    changes = Changes()
    switches = system.delivery["switches"]
    for step in sabotage.steps:
        match step:
            case {"switch": switch}:
                changes.settings.setdefault(switches["configmap"], {})[switches.get("setting", SWITCHES)] = switch
            case {"settings": settings}:
                changes.settings.setdefault(switches["configmap"], {}).update(settings)
            case {"patch": {"kind": "configmap", "name": name, "body": {"data": settings}}}:
                changes.settings.setdefault(name, {}).update(settings)
            case {"patch": {"name": name, "body": {"spec": {"replicas": replicas, **others}}}} if not others:
                changes.replicas[name] = replicas
            case _:
                return None
    return changes


@dataclass(frozen=True)
class ComposeSaboteur:
    """Starts an example with a sabotage. The next start, with another sabotage or none, reverts it."""

    system: ExampleSystem
    steps: ProgressReporter

    def apply(self, sabotage: Sabotage) -> None:
        """Apply a sabotage, and wait until it has taken effect."""
        self.steps.say(f"changing the system: {sabotage.id}, {sabotage.change}")
        project = ExampleProject(self.system.as_variant(*sabotage.overlays), self.steps)
        if sabotage.overlays:
            project.remove()
        project.up(changes_of(sabotage, self.system), spoils_data=sabotage.spoils_data or bool(sabotage.overlays))

    def remove(self, sabotage: Sabotage) -> None:
        """Leave the sabotage to the next start, which restarts the services only once."""
