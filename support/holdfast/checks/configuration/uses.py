"""What every pod must use (secrets, settings, version), keyed by the features' wording."""

from __future__ import annotations

from collections.abc import Callable, Mapping

from holdfast.base.expect import expect
from holdfast.base.matchers import ComplaintMatcher
from holdfast.checks.configuration import in_use
from holdfast.checks.workloads import rollout
from holdfast.scenario.world import World


def demand_use(world: World, what: str) -> None:
    """Raises Broken unless every pod uses this, and nothing older."""
    _DEMANDS[what](world)


def _pods(matcher: ComplaintMatcher[in_use.InUse], reason: str) -> Callable[[World], None]:
    return lambda world: expect(world.things.get(in_use.InUse), matcher, reason)


def _new_version(world: World) -> None:
    matcher = rollout.all_report(world.things.get(rollout.Release).version)
    expect(rollout.versions(world), matcher, "Not every instance runs the new version")


_DEMANDS: Mapping[str, Callable[[World], None]] = {
    "the current passwords": _pods(
        in_use.take_secrets_from_where_they_are_kept(), "An instance does not use the passwords as they are kept"
    ),
    "the current settings": _pods(
        in_use.work_with_present_settings(), "An instance does not use the settings as they are now"
    ),
    "the installed version": _pods(in_use.tell_the_configured_version(), "Another version runs than the installed one"),
    "the new version": _new_version,
    "the old version": rollout.demand_no_remains,
}
USES = tuple(_DEMANDS)
