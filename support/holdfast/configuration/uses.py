"""What every instance has to use, by the words of the features: passwords, settings, versions."""

from __future__ import annotations

from collections.abc import Callable, Mapping

from holdfast.base.expect import expect
from holdfast.configuration import in_use
from holdfast.scenario.world import World
from holdfast.workloads import rollout


def demand_use(world: World, what: str) -> None:
    """Raises Broken unless every instance uses this, and nothing older."""
    _DEMANDS[what](world)


def _current_passwords(world: World) -> None:
    matcher = in_use.take_secrets_from_where_they_are_kept()
    expect(world.things.get(in_use.InUse), matcher, "An instance does not use the passwords as they are kept")


def _current_settings(world: World) -> None:
    matcher = in_use.work_with_present_settings()
    expect(world.things.get(in_use.InUse), matcher, "An instance does not use the settings as they are now")


def _installed_version(world: World) -> None:
    matcher = in_use.tell_the_configured_version()
    expect(world.things.get(in_use.InUse), matcher, "Another version runs than the installed one")


def _new_version(world: World) -> None:
    matcher = rollout.all_report(world.things.get(rollout.Release).version)
    expect(rollout.versions(world), matcher, "Not every instance runs the new version")


_DEMANDS: Mapping[str, Callable[[World], None]] = {
    "the current passwords": _current_passwords,
    "the current settings": _current_settings,
    "the installed version": _installed_version,
    "the new version": _new_version,
    "the old version": rollout.demand_no_remains,
}
USES = tuple(_DEMANDS)
