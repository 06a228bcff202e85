"""The places in which no password or key may be readable, keyed by the features' wording."""

from __future__ import annotations

from collections.abc import Callable, Mapping

from holdfast.base.expect import expect
from holdfast.checks.configuration import configuration
from holdfast.checks.web import logs, secrets_in_logs
from holdfast.scenario.world import World


def demand_secrecy(world: World, place: str) -> None:
    """Raises Broken when a password or a key can be read there."""
    _DEMANDS[place](world)


def _logs(world: World) -> None:
    system = world.installation
    activity = world.things.latest(logs.LoggedActivity)
    matcher = secrets_in_logs.keep_secrets(secrets_in_logs.all_secrets(system, activity.secrets))
    expect(activity.read_logs(system), matcher, "A password or key is in the logs")


def _settings(world: World) -> None:
    seen = world.things.get(configuration.StoredConfiguration)
    expect(seen, configuration.keeps_secrets_apart(), "A password can be read in a setting")


_DEMANDS: Mapping[str, Callable[[World], None]] = {"logs": _logs, "settings": _settings}
PLACES = tuple(_DEMANDS)
