"""The order of an uninstall: faults, data, workloads, roles, and last what all teams share."""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Collection
from itertools import chain

from holdfast.base.errors import ExitCode, Refusal
from holdfast.clusters import choice
from holdfast.clusters.base import ClusterProvider
from holdfast.commands.uninstall import shared, stuck_namespace, team_objects, workloads
from holdfast.commands.uninstall.data import remove_data
from holdfast.commands.uninstall.removal import Uninstaller
from holdfast.commands.uninstall.runs import ClusterRuns
from holdfast.commands.uninstall.teams import OtherTeams
from holdfast.kube import ApiError, Cluster
from holdfast.kube.errors import Forbidden
from holdfast.observer import presence
from holdfast.observer.install import NAMESPACE, NotInstalled, has_namespace
from holdfast.observer.observer import ObserverError
from holdfast.profiles import Profile


def command(echo: Callable[[str], object], *, dry_run: bool) -> int:
    """Run `holdfast uninstall` for the selected profiles, and return the exit code. Raises Refusal."""
    target = choice.choose_and_export(echo)
    profiles, cluster = list(choice.named_or_deployed_profiles(target).values()), target.connect()
    try:
        return uninstall(Uninstaller(cluster, echo, dry_run), target.platform, profiles)
    except NotInstalled as error:
        message = "Another `holdfast uninstall` is running in this cluster."
        raise Refusal(message, "Try again when that uninstall has finished.", ExitCode.CONFLICT) from error
    except (ApiError, ObserverError) as error:
        message = f"holdfast was not completely removed from {cluster.context}: {str(error).rstrip('.')}."
        if isinstance(error, Forbidden):
            raise Refusal(message, "Let an administrator run this command.", ExitCode.MISSING_RIGHT) from error
        raise Refusal(message, "Run `holdfast uninstall` again.", ExitCode.NO_PLATFORM) from error


def uninstall(uninstaller: Uninstaller, platform: ClusterProvider, profiles: Collection[Profile]) -> int:
    """Stop the profiles' runs, remove holdfast's data and objects, and return the exit code.

    Objects that other teams use are kept. Raises Refusal, ApiError, NotInstalled or ObserverError.
    """
    cluster, namespaces = uninstaller.cluster, {profile.cluster.namespace for profile in profiles}
    other_namespaces = set(chain.from_iterable(profile.namespaces[1:] for profile in profiles))
    _check_cluster_fingerprint(cluster, profiles)
    initial_runs = ClusterRuns.read(cluster, namespaces, other_namespaces)
    runs = team_objects.end_runs(uninstaller, platform, initial_runs)
    ended_runs = initial_runs.own_runs | runs.own_runs
    team_objects.await_fault_pods(uninstaller, runs.without_foreign_faults(ended_runs))
    if not runs.unattributed:
        for profile in profiles:
            remove_data(uninstaller, platform, profile, ended_runs)
    is_installed = has_namespace(cluster)  # one that appears later is a new run's
    will_modify = is_installed and not uninstaller.dry_run
    with presence.removing(cluster, in_turn=True) if will_modify else contextlib.nullcontext():
        # Read under the lock: a run that is not seen here waits until the block has ended, and of two teams that
        # uninstall at once the second one sees that it is the last.
        runs = ClusterRuns.read(cluster, namespaces, other_namespaces)
        if will_modify and (new_runs := runs.own_runs & runs.alive):
            raise team_objects.active_run_error(min(new_runs))
        teams = OtherTeams.find_except(cluster, namespaces)
        busy_reason = runs.busy_reason or workloads.detect_unversioned_run(cluster)
        team_objects.remove_run_records(uninstaller, runs, ended_runs)
        if is_installed:
            workloads.remove_unused_agents(
                uninstaller, namespaces, teams, busy_reason, workloads.agents_in_use(cluster, runs)
            )
            workloads.remove_unversioned_agents(uninstaller, teams, busy_reason)
        for profile in profiles:
            team_objects.remove_restore_roles(uninstaller, profile)
            team_objects.remove_guest_roles(uninstaller, profile)
        team_objects.remove_roles(uninstaller, runs)
        if will_modify:
            presence.forget(cluster, ended_runs)
        if not (keep_reason := busy_reason or teams.reason_to_keep()):
            shared.remove_shared(uninstaller, namespace=is_installed)
        elif is_installed:
            uninstaller.report_kept(f"the namespace {NAMESPACE} with its shared objects", keep_reason)
            shared.warn_if_privileged(uninstaller)
    if (will_modify and not keep_reason) or (
        not uninstaller.dry_run and stuck_namespace.terminating_namespace(cluster)
    ):
        shared.finish(uninstaller)
    _print_summary(uninstaller)
    return uninstaller.code


def _check_cluster_fingerprint(cluster: Cluster, profiles: Collection[Profile]) -> None:
    """Raise Refusal if a profile's `cluster.fingerprint` does not match this cluster."""
    for wanted in {profile.cluster.fingerprint for profile in profiles} - {""}:
        if (uid := cluster.get("namespaces", "kube-system")["metadata"]["uid"]) != wanted:
            raise Refusal(
                f"This is not the cluster that the profile was written for (its kube-system has uid {uid}).",
                "Check the kubeconfig, or correct cluster.fingerprint in the profile.",
                ExitCode.UNSAFE_TARGET,
            )


def _print_summary(uninstaller: Uninstaller) -> None:
    """Print the closing lines of an uninstall, with any commands that an administrator must run."""
    if uninstaller.admin_commands:
        uninstaller.echo("This account may not remove the rest. Ask an administrator to run `holdfast uninstall`, or:")
        for line in uninstaller.admin_commands:
            uninstaller.echo(f"  {line}")
    elif not (uninstaller.removed_count or uninstaller.code):
        uninstaller.echo("There was nothing to remove.")
    if uninstaller.dry_run:
        uninstaller.echo("Nothing was changed (--dry-run).")
