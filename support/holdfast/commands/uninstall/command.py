"""The order of an uninstall: faults, data, workloads, roles, and last what all teams share."""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Collection

from holdfast.base.errors import ExitCode, Refusal
from holdfast.clusters import choice
from holdfast.clusters.base import ClusterProvider
from holdfast.commands.uninstall import lingering, own, shared, workloads
from holdfast.commands.uninstall.data import remove_data
from holdfast.commands.uninstall.removal import Removal
from holdfast.commands.uninstall.runs import Runs
from holdfast.commands.uninstall.teams import Teams
from holdfast.kube import ApiError, Cluster
from holdfast.kube.errors import Forbidden
from holdfast.observer import presence
from holdfast.observer.install import NAMESPACE, NotInstalled, has_namespace
from holdfast.observer.observer import ObserverError
from holdfast.profiles import Profile


def command(say: Callable[[str], object], *, dry_run: bool) -> int:
    """For the chosen profiles, in their cluster. Raises Refusal."""
    where = choice.settle(say)
    profiles, cluster = list(choice.settle_profiles(where).values()), where.connect()
    try:
        return uninstall(Removal(cluster, say, dry_run), where.platform, profiles)
    except NotInstalled as error:
        sentence = "Another `holdfast uninstall` is at work in this cluster."
        raise Refusal(sentence, "Run this one again when it has ended.", ExitCode.IN_THE_WAY) from error
    except (ApiError, ObserverError) as error:
        sentence = f"holdfast is not wholly removed from {cluster.context}: {str(error).rstrip('.')}."
        if isinstance(error, Forbidden):
            raise Refusal(sentence, "Let an administrator run this command.", ExitCode.MISSING_RIGHT) from error
        raise Refusal(sentence, "Run `holdfast uninstall` again.", ExitCode.NO_PLATFORM) from error


def uninstall(removal: Removal, platform: ClusterProvider, profiles: Collection[Profile]) -> int:
    """Returns the exit code. Raises Refusal, ApiError, NotInstalled, ObserverError."""
    cluster, homes = removal.cluster, {profile.cluster.namespace for profile in profiles}
    _refuse_another_cluster(cluster, profiles)
    first = Runs.of(cluster, homes)
    runs = own.end_runs(removal, platform, first)
    dead = first.own | runs.own
    own.await_fault_pods(removal, runs.settled(dead))
    for profile in () if runs.nameless else profiles:
        remove_data(removal, platform, profile, dead)
    there = has_namespace(cluster)  # one that appears later is a new run's
    changes = there and not removal.dry_run
    with presence.removing(cluster, in_turn=True) if changes else contextlib.nullcontext():
        # Read under the lock: a run that is not seen here waits until the block has ended, and of two teams that
        # uninstall at once the second one sees that it is the last.
        runs = Runs.of(cluster, homes)
        if changes and (begun := runs.own & runs.alive):
            raise own.in_the_way(min(begun))
        teams, busy = Teams.beside(cluster, homes), runs.of_others or workloads.earlier_run(cluster)
        own.remove_traces(removal, runs, dead)
        if there:
            workloads.remove_instances(removal, homes, teams, busy, workloads.in_use(cluster, runs))
            workloads.remove_earlier(removal, teams, busy)
        for profile in profiles:
            own.remove_lent_roles(removal, profile)
        own.remove_roles(removal, runs)
        if changes:
            presence.forget(cluster, dead)
        if not (why := busy or teams.use()):
            shared.remove_shared(removal, namespace=there)
        elif there:
            removal.stays(f"the namespace {NAMESPACE} with what all teams share", why)
            shared.name_privilege(removal)
    if (changes and not why) or (not removal.dry_run and lingering.terminating(cluster)):
        shared.finish(removal)
    _conclude(removal)
    return removal.code


def _refuse_another_cluster(cluster: Cluster, profiles: Collection[Profile]) -> None:
    for wanted in {profile.cluster.fingerprint for profile in profiles} - {""}:
        if (found := cluster.get("namespaces", "kube-system")["metadata"]["uid"]) != wanted:
            raise Refusal(
                f"This is another cluster than the profile was written for (its kube-system has uid {found}).",
                "Check the kubeconfig, or correct cluster.fingerprint in the profile.",
                ExitCode.UNSAFE_TARGET,
            )


def _conclude(removal: Removal) -> None:
    if removal.commands:
        removal.say("This account may not remove the rest. An administrator runs `holdfast uninstall`, or:")
        for line in removal.commands:
            removal.say(f"  {line}")
    elif not (removal.done or removal.code):
        removal.say("There was nothing to remove.")
    if removal.dry_run:
        removal.say("Nothing was changed (--dry-run).")
