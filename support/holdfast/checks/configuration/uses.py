"""Checks that every pod uses the secrets, settings or version that a step names."""

from __future__ import annotations

from collections.abc import Callable, Mapping

from holdfast.checks.configuration import in_use
from holdfast.checks.inspections import inspect_system
from holdfast.checks.workloads import rollout
from holdfast.scenario.world import World
lazy from holdfast.base.expect import expect
lazy from holdfast.base.matchers import ComplaintMatcher


def assert_pods_use(world: World, phrase: str) -> None:
    """Raise Broken unless every pod uses what the step's phrase names, such as "the current passwords"."""
    _CHECKS[phrase](world)


def _assert_configuration(world: World, matcher: ComplaintMatcher[in_use.RunningConfiguration], reason: str) -> None:
    """Apply the matcher to the pods' environments, and fail with `reason`."""
    expect(inspect_system(world, in_use.RunningConfiguration, in_use.read_running_configuration), matcher, reason)


def _assert_current_passwords(world: World) -> None:
    _assert_configuration(world, in_use.use_current_secrets(), "A pod does not use the current passwords")


def _assert_current_settings(world: World) -> None:
    _assert_configuration(world, in_use.use_current_config_maps(), "A pod does not use the current settings")


def _assert_installed_version(world: World) -> None:
    _assert_configuration(world, in_use.report_configured_version(), "The running version is not the installed one")


def _assert_new_version(world: World) -> None:
    matcher = rollout.all_report_version(world.things.get(rollout.Release).version)
    expect(rollout.read_pod_versions(world), matcher, "Not every pod runs the new version")


_CHECKS: Mapping[str, Callable[[World], None]] = {
    "the current passwords": _assert_current_passwords,
    "the current settings": _assert_current_settings,
    "the installed version": _assert_installed_version,
    "the new version": _assert_new_version,
    "the old version": rollout.assert_rolled_back,
}
USES = tuple(_CHECKS)
