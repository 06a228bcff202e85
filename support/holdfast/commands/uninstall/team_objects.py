"""Removes what belongs only to the selected profiles: their faults, their runs' records, and their RBAC objects."""

from __future__ import annotations

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.waiting import SYSTEM_CLOCK, Deadline
from holdfast.clusters.base import ClusterProvider
from holdfast.commands.uninstall.removal import Uninstaller
from holdfast.commands.uninstall.runs import ClusterRuns
from holdfast.faults import intents, janitor, lease
from holdfast.faults.halt import halt
from holdfast.faults.janitor_agent import removing
from holdfast.kube.workloads import is_finished
from holdfast.migrations.cluster_objects import ORIGIN, SHARED_ROLE_NAME
from holdfast.observer import leftovers, presence, probe_pods
from holdfast.observer.install import NAMESPACE, ROLE
from holdfast.profiles import Profile
from holdfast.runner.rbac_manifest import TESTED_NAMESPACE_LABEL

RBAC_KINDS = ("rolebindings", "roles", "clusterrolebindings", "clusterroles")
# This verb identifies an administrator: `holdfast rights` never grants it. An account that has only those permissions
# would lose them halfway through deleting its own Roles.
ADMIN_VERB = "deletecollection"
_HALTED_S = 120.0  # for a halted run to clean up
_STOPPING_S = 60.0  # for the pod of a deleted Job to end
_DEAD_S = presence.HEARTBEAT_TIMEOUT_S + 5.0  # for a killed run to count as dead


def end_runs(uninstaller: Uninstaller, platform: ClusterProvider, runs: ClusterRuns) -> ClusterRuns:
    """Stop the profiles' runs, revert their faults, and return the updated state of all runs.

    Raises Refusal if a run does not stop or a fault cannot be reverted.
    """
    cluster, before = uninstaller.cluster, runs
    if uninstaller.dry_run:
        for run in sorted(runs.own_runs & runs.alive):
            uninstaller.echo(f"would stop, or wait for: the run {run}")
        for fault in runs.own_faults:
            uninstaller.echo(f"would revert: {fault.kind} at {fault.target} (run {fault.run})")
            uninstaller.mark_handled("configmaps", fault.name)
        return runs
    for line in [*lease.stop_runs(cluster, runs.own_runs), *halt(cluster, platform, runs.own_faults)]:
        uninstaller.echo(line)
    if runs.own_runs & runs.alive:
        uninstaller.echo(f"waiting for the end of the run {', '.join(sorted(runs.own_runs & runs.alive))}")
    deadline = Deadline(_HALTED_S if runs.own_runs & runs.leased else _DEAD_S)
    while True:
        runs = ClusterRuns.read(cluster, runs.own_namespaces, runs.other_namespaces)
        waiting = sorted(runs.alive & (before.own_runs | runs.own_runs))
        if not waiting:
            break
        if deadline.over or not before.own_runs.issuperset(waiting):  # one that has begun meanwhile was not stopped
            raise active_run_error(min(waiting, key=before.own_runs.__contains__))
        SYSTEM_CLOCK.sleep(1.0)
    for line in halt(cluster, platform, runs.own_faults):  # those made meanwhile, and a second try
        uninstaller.echo(line)
    if left := ClusterRuns.read(cluster, runs.own_namespaces, runs.other_namespaces).own_faults:
        raise Refusal(
            f"A fault could not be reverted ({left[0].kind} at {left[0].target}), so nothing was removed.",
            "The janitor keeps trying. Run `holdfast uninstall` again when `holdfast status` shows no fault.",
            ExitCode.PLATFORM_FAILED,
        )
    return runs


def await_fault_pods(uninstaller: Uninstaller, ended_runs: set[str]) -> None:
    """Delete the fault Jobs of these runs, and wait for their pods to stop. Raises Refusal on a timeout.

    Such a pod reverts its fault as it stops, and needs its ServiceAccount to uncordon a node.
    """
    if uninstaller.dry_run or not ended_runs:
        return
    selector, deadline = f"{ROLE}=fault,{intents.RUN} in ({','.join(sorted(ended_runs))})", Deadline(_STOPPING_S)
    uninstaller.delete_all("jobs", uninstaller.find("jobs", NAMESPACE, selector))
    while pods := [pod for pod in uninstaller.find("pods", NAMESPACE, selector) if not is_finished(pod)]:
        if deadline.over:
            raise Refusal(
                f"Cannot uninstall: the pod {NAMESPACE}/{pods[0]['metadata']['name']} has not reverted its fault yet.",
                "Check its node, and look for a cordon in `kubectl get nodes`. Then run `holdfast uninstall` again.",
                ExitCode.PLATFORM_FAILED,
            )
        SYSTEM_CLOCK.sleep(0.5)


def active_run_error(run: str) -> Refusal:
    """Return the error for a run that is still active and so blocks the uninstall."""
    message = f"The run {run} is still active for this profile."
    return Refusal(message, "Wait for it to finish, then run `holdfast uninstall` again.", ExitCode.CONFLICT)


def remove_run_records(uninstaller: Uninstaller, runs: ClusterRuns, ended_runs: set[str]) -> None:
    """Delete the Leases, Jobs and probe pods of ended runs. Print and delete the notices about leftover data."""
    cluster = uninstaller.cluster
    for run in sorted(runs.without_foreign_faults(ended_runs)):
        if run in runs.leased:
            uninstaller.delete("leases", f"run-{run}")
        uninstaller.delete_all("jobs", uninstaller.find("jobs", NAMESPACE, f"{intents.RUN}={run}"))
    if not uninstaller.dry_run:
        for line in probe_pods.remove_abandoned_namespaces(cluster, 0, ended_runs):
            uninstaller.echo(line)
    for namespace in sorted(runs.own_namespaces):
        for line in leftovers.notices(cluster, namespace):
            uninstaller.echo(f"for you to remove: {line}")
        uninstaller.delete("configmaps", leftovers.config_map_name(namespace))


def remove_restore_roles(uninstaller: Uninstaller, profile: Profile) -> None:
    """Delete the Roles that let the janitor remove a store's restored copy.

    A run leaves such a Role behind if it dies before it can record the copy.
    """
    namespaces: set[str] = set()
    for store in profile.stores.values():
        namespaces.update(store.restore_namespaces())
    if namespaces:
        for namespace in sorted({*namespaces, profile.cluster.namespace}):
            uninstaller.delete("roles", removing.ROLE, namespace)


def remove_guest_roles(uninstaller: Uninstaller, profile: Profile) -> None:
    """Delete the Roles that this profile has given the janitor in its other namespaces."""
    for namespace in profile.namespaces[1:]:
        # An opt-in may have been withdrawn since. The team's account then has no access, but an administrator has.
        if namespace in profile.fault_namespaces or uninstaller.cluster.allowed("get", "roles", namespace):
            for kind in RBAC_KINDS[:2]:
                uninstaller.delete(kind, janitor.guest_role_name(profile.cluster.namespace), namespace)


def remove_roles(uninstaller: Uninstaller, runs: ClusterRuns) -> None:
    """Delete the janitor's Roles in the profiles' namespaces, and the RBAC objects from `holdfast rights`."""
    if runs.unattributed:
        reason = f"the run {runs.unattributed[0]} {ORIGIN} is active, and may need them"
        uninstaller.report_kept("the profile's Roles", reason, ExitCode.CONFLICT)
        return
    for namespace in sorted(runs.own_namespaces):
        for kind in RBAC_KINDS[:2]:
            uninstaller.delete(kind, janitor.ROLE_NAME, namespace)
        selector = f"{TESTED_NAMESPACE_LABEL}={namespace}"
        if not all(uninstaller.cluster.allowed(ADMIN_VERB, kind) for kind in RBAC_KINDS):
            uninstaller.leave_to_administrator(f"delete {','.join(RBAC_KINDS)} --all-namespaces -l {selector}")
        for kind in RBAC_KINDS:
            objects = uninstaller.find(kind, None, selector) or uninstaller.find(kind, namespace, selector)
            uninstaller.delete_all(kind, objects, verb=ADMIN_VERB)
        for kind in RBAC_KINDS[:2]:
            uninstaller.delete(kind, SHARED_ROLE_NAME, namespace, verb=ADMIN_VERB)
