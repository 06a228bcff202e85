"""Checks that no password or key can be read in the logs or in ConfigMaps."""

from __future__ import annotations

from collections.abc import Callable, Mapping

from holdfast.checks.configuration import configuration
from holdfast.checks.inspections import inspect_system
from holdfast.scenario.world import World
lazy from holdfast.base.expect import expect
lazy from holdfast.checks.web import logs, secrets_in_logs


def assert_no_secret_exposed(world: World, place: str) -> None:
    """Raise Broken if a password or key can be read in `place`, which is "logs" or "settings"."""
    _CHECKS[place](world)


def _assert_no_secret_in_logs(world: World) -> None:
    system = world.installation
    activity = world.things.latest(logs.LoggedActivity)
    matcher = secrets_in_logs.contain_no_secret(secrets_in_logs.all_secrets(system, activity.secrets))
    expect(activity.read_logs(system), matcher, "A password or key is in the logs")


def _assert_no_secret_in_config_maps(world: World) -> None:
    stored = inspect_system(world, configuration.StoredConfiguration, configuration.read_configuration)
    expect(stored, configuration.has_no_secret_in_config_maps(), "A password can be read in a setting")


_CHECKS: Mapping[str, Callable[[World], None]] = {
    "logs": _assert_no_secret_in_logs,
    "settings": _assert_no_secret_in_config_maps,
}
PLACES = tuple(_CHECKS)
