"""Removes holdfast's own table and keys from a profile's stores, where a killed run has left them."""

from __future__ import annotations

import contextlib
from collections.abc import Collection

from holdfast.base.errors import ExitCode, explanation_of
from holdfast.base.limits import Limits
from holdfast.base.settings import settings_from
from holdfast.checks.web.generic_system import GenericSystem
from holdfast.clusters.base import ClusterProvider
from holdfast.commands.profile_check.trial import TROUBLE, no_faults
from holdfast.commands.uninstall.removal import Removal
from holdfast.commands.uninstall.workloads import earlier_run
from holdfast.failover.base_store import any_store_of
from holdfast.observer.install import INSTANCE, ROLE
from holdfast.observer.instances import DAEMONSETS, installed, users_of
from holdfast.observer.observer import Observer, ObserverError
from holdfast.profiles import Profile
from holdfast.profiles.live import completed
from holdfast.report.redaction import redact
from holdfast.scenario.platform.store_abilities import RemovesTestData
from holdfast.scenario.suite import Lazy, Suite
from holdfast.scenario.world import World

_AGAIN = "Run `holdfast profile check`, which installs an observer, and then this again"
_STOP_S = 15.0  # for an agent to end a run's probes and clean up after them


def remove_data(removal: Removal, platform: ClusterProvider, profile: Profile, dead: Collection[str]) -> None:
    """Through the observer, so before that goes. `dead`: the profile's killed runs."""
    observer = _observer_of(removal, profile)
    if removal.dry_run:
        if observer and profile.stores:
            removal.say(f"would look for holdfast's own table and keys in: {', '.join(profile.stores)}")
        return
    if not observer:
        if dead and profile.stores:
            why = f"no observer runs. {_AGAIN}"
            removal.stays("what a killed run may have written into the stores", why, ExitCode.PLATFORM_FAILED)
        return
    if profile.stores and (why := earlier_run(removal.cluster)):  # it may be the profile's, and be writing
        removal.stays("holdfast's own table and keys, if there are any", why)
        return
    for agent in observer.agents() if dead else ():
        for run in dead:  # or its writers would go on
            with contextlib.suppress(ObserverError):
                agent.call("POST", "stop", {"of": run}, _STOP_S)
    whole = completed(profile, removal.cluster)
    suite = Suite(settings_from(), whole, removal.cluster, platform, Limits(), Lazy(lambda: observer), Lazy(no_faults))
    for name, entry in whole.stores.items():
        world = World(suite, "uninstall", name)
        world.installation = GenericSystem(world)
        world.installation.left_data.ended_runs = dead
        try:
            store = any_store_of(world.installation, entry.noun)
            is_running = bool(store.pods()) or not entry.has_pods
            if is_running and isinstance(store, RemovesTestData) and (removed := store.remove_own_data()):
                removal.removed(f"{removed} in {name}")
            for spared, reason in world.installation.left_data.spared.items():
                removal.stays(f"{spared} in {name}", reason)
        except TROUBLE as error:
            why = f"it could not be asked ({redact(explanation_of(error).headline.rstrip('.'))}). {_AGAIN}"
            code = ExitCode.PLATFORM_FAILED if dead else ExitCode.OK
            removal.stays(f"whatever a killed run has written into {name}", why, code)


def _observer_of(removal: Removal, profile: Profile) -> Observer | None:
    """One that the profile has used: passwords go through it."""
    home = profile.cluster.namespace
    own = [one for one in installed(removal.cluster, DAEMONSETS, "observer") if home in users_of(one)]
    for pods in [*(f"{INSTANCE}={one['metadata']['name']}" for one in own), f"{ROLE}=observer,!{INSTANCE}"]:
        with contextlib.suppress(ObserverError):  # another account of the team has made it, with a token for itself
            if (observer := Observer(removal.cluster, "uninstall", [profile])).adopt(pods) and observer.agents():
                return observer
    return None
