"""Removes holdfast's own table and keys from a profile's stores, where a killed run has left them."""

from __future__ import annotations

import contextlib
from collections.abc import Collection

from holdfast.base.errors import ExitCode, explanation_of
from holdfast.base.limits import Limits
from holdfast.base.settings import settings_from
from holdfast.checks.web.generic_system import GenericSystem
from holdfast.clusters.base import ClusterProvider
from holdfast.commands.profile_check.connection_tests import CONNECTION_ERRORS, reject_faults
from holdfast.commands.uninstall.removal import Uninstaller
from holdfast.commands.uninstall.workloads import detect_unversioned_run
from holdfast.facts.redaction import redact
from holdfast.observer import presence
from holdfast.observer.in_cluster import ClusterObserver
from holdfast.observer.install import INSTANCE, ROLE
from holdfast.observer.instances import DAEMONSETS, installed_versions, users_of
from holdfast.observer.observer import Observer, ObserverError
from holdfast.profiles import Profile
from holdfast.profiles.live import complete_from_cluster
from holdfast.runner.kubernetes_platform import KubernetesPlatform
from holdfast.scenario.platform.store_abilities import RemovesTestData
from holdfast.scenario.suite import Lazy, Suite
from holdfast.scenario.world import World
from holdfast.stores.common.base_store import find_any_store

_RETRY_ADVICE = "Run `holdfast profile check` to install an observer, then uninstall again"
_STOP_TIMEOUT_S = 15.0  # for an agent to end a run's probes and clean up after them


def remove_data(
    uninstaller: Uninstaller, platform: ClusterProvider, profile: Profile, ended_runs: Collection[str]
) -> None:
    """Remove the test data that `ended_runs` have left in the profile's stores.

    This goes through the observer, so call it before the observer is removed.
    """
    observer = _find_observer(uninstaller, profile)
    if uninstaller.dry_run:
        if observer and profile.stores:
            uninstaller.echo(f"would look for holdfast's own table and keys in: {', '.join(profile.stores)}")
        return
    if not observer:
        if ended_runs and profile.stores:
            keep_reason = f"no observer is running. {_RETRY_ADVICE}"
            uninstaller.report_kept(
                "what a killed run may have written into the stores", keep_reason, ExitCode.PLATFORM_FAILED
            )
        return
    # That run may belong to this profile, and may still be writing.
    if profile.stores and (keep_reason := detect_unversioned_run(uninstaller.cluster)):
        uninstaller.report_kept("holdfast's own table and keys, if there are any", keep_reason)
        return
    for agent in observer.agents() if ended_runs else ():
        for run in ended_runs:  # or its writers would go on
            with contextlib.suppress(ObserverError):
                agent.call("POST", "stop", {"of": run}, _STOP_TIMEOUT_S)
    full_profile = complete_from_cluster(profile, uninstaller.cluster)
    suite = Suite(
        settings_from(),
        full_profile,
        KubernetesPlatform(uninstaller.cluster, platform),
        Limits(),
        Lazy(lambda: observer),
        Lazy(reject_faults),
    )
    for name, entry in full_profile.stores.items():
        if profile.why_no_test_data_in(name):  # any test data there is another team's
            continue
        if profile.shared_name(name) and (
            others := presence.runs_testing(uninstaller.cluster, profile.namespace_of(name))
        ):
            uninstaller.report_kept(
                f"holdfast's own table and keys in {name}", f"the run {others[0]} may be using them"
            )
            continue
        world = World(suite, "uninstall", name)
        world.installation = GenericSystem(world)
        world.installation.left_data.ended_runs = ended_runs
        try:
            store = find_any_store(world.installation, entry.noun)
            is_running = bool(store.pods()) or not entry.has_pods
            if is_running and isinstance(store, RemovesTestData) and (removed := store.remove_own_data()):
                uninstaller.report_removed(f"{removed} in {name}")
            for spared, reason in world.installation.left_data.kept_reasons.items():
                uninstaller.report_kept(f"{spared} in {name}", reason)
        except CONNECTION_ERRORS as error:
            cause = redact(explanation_of(error).headline.rstrip("."))
            keep_reason = f"the store could not be queried ({cause}). {_RETRY_ADVICE}"
            code = ExitCode.PLATFORM_FAILED if ended_runs else ExitCode.OK
            uninstaller.report_kept(f"whatever a killed run has written into {name}", keep_reason, code)


def _find_observer(uninstaller: Uninstaller, profile: Profile) -> Observer | None:
    """Return a running observer that this profile has used, or None. No other is trusted with its passwords."""
    namespace = profile.cluster.namespace
    daemonsets = [
        body for body in installed_versions(uninstaller.cluster, DAEMONSETS, "observer") if namespace in users_of(body)
    ]
    for selector in [
        *(f"{INSTANCE}={body['metadata']['name']}" for body in daemonsets),
        f"{ROLE}=observer,!{INSTANCE}",
    ]:
        with contextlib.suppress(ObserverError):  # another account of the team has made it, with a token for itself
            if (observer := ClusterObserver(uninstaller.cluster, "uninstall", [profile])).adopt(
                selector
            ) and observer.agents():
                return observer
    return None
