"""Removes what belongs only to the selected profiles: their faults, their runs' records, and their RBAC objects."""

from __future__ import annotations

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.waiting import SYSTEM_CLOCK, Deadline
from holdfast.clusters.base import ClusterProvider
from holdfast.commands.uninstall.removal import Removal
from holdfast.commands.uninstall.runs import Runs
from holdfast.faults import intents, janitor, lease
from holdfast.faults.halt import halt
from holdfast.faults.janitor_agent import removing
from holdfast.kube.workloads import is_finished
from holdfast.observer import leftovers, presence, probe_pods
from holdfast.observer.install import NAMESPACE, ROLE
from holdfast.profiles import Profile
from holdfast.runner.rbac_manifest import RIGHTS_FOR

RBAC_KINDS = ("rolebindings", "roles", "clusterrolebindings", "clusterroles")
# This verb identifies an administrator: `holdfast rights` never grants it. An account that has only those permissions
# would lose them halfway through deleting its own Roles.
OF_ADMINISTRATORS = "deletecollection"
OLD_RIGHTS = "holdfast-suite"
_HALTED_S = 120.0  # for a halted run to clean up
_STOPPING_S = 60.0  # for the pod of a deleted Job to end
_DEAD_S = presence.SILENT_S + 5.0  # for a killed run to count as dead


def end_runs(removal: Removal, platform: ClusterProvider, runs: Runs) -> Runs:
    """Stop the profiles' runs, revert their faults, and return the updated state of all runs.

    Raises Refusal if a run does not stop or a fault cannot be reverted.
    """
    cluster, before = removal.cluster, runs
    if removal.dry_run:
        for run in sorted(runs.own & runs.alive):
            removal.say(f"would stop, or wait for: the run {run}")
        for fault in runs.own_faults:
            removal.say(f"would revert: {fault.kind} at {fault.target} (run {fault.run})")
            removal.pass_over("configmaps", fault.name)
        return runs
    for line in [*lease.stop_runs(cluster, runs.own), *halt(cluster, platform, runs.own_faults)]:
        removal.say(line)
    if runs.own & runs.alive:
        removal.say(f"waiting for the end of the run {', '.join(sorted(runs.own & runs.alive))}")
    deadline = Deadline(_HALTED_S if runs.own & runs.leased else _DEAD_S)
    while True:
        runs = Runs.of(cluster, runs.homes)
        waiting = sorted(runs.alive & (before.own | runs.own))
        if not waiting:
            break
        if deadline.over or not before.own.issuperset(waiting):  # one that has begun meanwhile was not stopped
            raise in_the_way(min(waiting, key=before.own.__contains__))
        SYSTEM_CLOCK.sleep(1.0)
    for line in halt(cluster, platform, runs.own_faults):  # those made meanwhile, and a second try
        removal.say(line)
    if left := Runs.of(cluster, runs.homes).own_faults:
        raise Refusal(
            f"A fault could not be reverted ({left[0].kind} at {left[0].target}), so nothing was removed.",
            "The janitor keeps trying. Run `holdfast uninstall` again when `holdfast status` shows no fault.",
            ExitCode.PLATFORM_FAILED,
        )
    return runs


def await_fault_pods(removal: Removal, ended_runs: set[str]) -> None:
    """Delete the fault Jobs of these runs, and wait for their pods to stop. Raises Refusal on a timeout.

    Such a pod reverts its fault as it stops, and needs its ServiceAccount to uncordon a node.
    """
    if removal.dry_run or not ended_runs:
        return
    selector, deadline = f"{ROLE}=fault,{intents.RUN} in ({','.join(sorted(ended_runs))})", Deadline(_STOPPING_S)
    removal.delete_all("jobs", removal.find("jobs", NAMESPACE, selector))
    while pods := [pod for pod in removal.find("pods", NAMESPACE, selector) if not is_finished(pod)]:
        if deadline.over:
            raise Refusal(
                f"Cannot uninstall: the pod {NAMESPACE}/{pods[0]['metadata']['name']} has not reverted its fault yet.",
                "Check its node, and look for a cordon in `kubectl get nodes`. Then run `holdfast uninstall` again.",
                ExitCode.PLATFORM_FAILED,
            )
        SYSTEM_CLOCK.sleep(0.5)


def in_the_way(run: str) -> Refusal:
    """Return the error for a run that is still active and so blocks the uninstall."""
    message = f"The run {run} is still active for this profile."
    return Refusal(message, "Wait for it to finish, then run `holdfast uninstall` again.", ExitCode.IN_THE_WAY)


def remove_traces(removal: Removal, runs: Runs, ended_runs: set[str]) -> None:
    """Delete the Leases, Jobs and probe pods of ended runs. Print, then delete, the notices about leftover
    test data.
    """
    cluster = removal.cluster
    for run in sorted(runs.settled(ended_runs)):
        if run in runs.leased:
            removal.delete("leases", f"run-{run}")
        removal.delete_all("jobs", removal.find("jobs", NAMESPACE, f"{intents.RUN}={run}"))
    if not removal.dry_run:
        for line in probe_pods.remove_left(cluster, 0, ended_runs):
            removal.say(line)
    for namespace in sorted(runs.homes):
        for line in leftovers.notices(cluster, namespace):
            removal.say(f"for you to remove: {line}")
        removal.delete("configmaps", leftovers.name_of(namespace))


def remove_lent_roles(removal: Removal, profile: Profile) -> None:
    """Delete the Roles that let the janitor remove a store's restored copy.

    A run leaves such a Role behind if it dies before it can record the copy.
    """
    namespaces: set[str] = set()
    for store in profile.stores.values():
        namespaces.update(store.restored_in())
    if namespaces:
        for namespace in sorted({*namespaces, profile.cluster.namespace}):
            removal.delete("roles", removing.ROLE, namespace)


def remove_roles(removal: Removal, runs: Runs) -> None:
    """Delete the janitor's Roles in the profiles' namespaces, and the RBAC objects that came from `holdfast
    rights`.
    """
    if runs.nameless:
        reason = f"the run {runs.nameless[0]} of an earlier release is active, and may need them"
        removal.stays("the profile's Roles", reason, ExitCode.IN_THE_WAY)
        return
    for namespace in sorted(runs.homes):
        for kind in RBAC_KINDS[:2]:
            removal.delete(kind, janitor.ROLE_NAME, namespace)
        selector = f"{RIGHTS_FOR}={namespace}"
        if not all(removal.cluster.allowed(OF_ADMINISTRATORS, kind) for kind in RBAC_KINDS):
            removal.leave_to_administrator(f"delete {','.join(RBAC_KINDS)} --all-namespaces -l {selector}")
        for kind in RBAC_KINDS:
            objects = removal.find(kind, None, selector) or removal.find(kind, namespace, selector)
            removal.delete_all(kind, objects, verb=OF_ADMINISTRATORS)
        for kind in RBAC_KINDS[:2]:
            removal.delete(kind, OLD_RIGHTS, namespace, verb=OF_ADMINISTRATORS)
