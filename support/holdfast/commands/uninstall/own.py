"""What belongs to the chosen profiles alone: their faults, their runs' traces, and their RBAC objects."""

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
# What `holdfast rights` grants never has this verb. Such an account would lose its rights halfway through.
OF_ADMINISTRATORS = "deletecollection"
OLD_RIGHTS = "holdfast-suite"
_HALTED_S = 120.0  # for a halted run to clean up
_STOPPING_S = 60.0  # for the pod of a deleted Job to end
_DEAD_S = presence.SILENT_S + 5.0  # for a killed run to count as dead


def end_runs(removal: Removal, platform: ClusterProvider, runs: Runs) -> Runs:
    """Stops the profiles' runs and reverts their faults. Raises Refusal if one of either stays."""
    cluster, before = removal.cluster, runs
    if removal.dry_run:
        for line in [
            *(f"would stop, or wait for: the run {run}" for run in sorted(runs.own & runs.alive)),
            *(f"would revert: {one.kind} at {one.target} (run {one.run})" for one in runs.own_faults),
        ]:
            removal.say(line)
        for fault in runs.own_faults:
            removal.pass_over("configmaps", fault.name)
        return runs
    for line in [*lease.stop_runs(cluster, runs.own), *halt(cluster, platform, runs.own_faults)]:
        removal.say(line)
    if runs.own & runs.alive:
        removal.say(f"waiting for the end of the run {', '.join(sorted(runs.own & runs.alive))}")
    deadline = Deadline(_HALTED_S if runs.own & runs.leased else _DEAD_S)
    while waiting := sorted((runs := Runs.of(cluster, runs.homes)).alive & (before.own | runs.own)):
        if deadline.over or not before.own.issuperset(waiting):  # one that has begun meanwhile was not stopped
            raise in_the_way(min(waiting, key=before.own.__contains__))
        SYSTEM_CLOCK.sleep(1.0)
    for line in halt(cluster, platform, runs.own_faults):  # those made meanwhile, and a second try
        removal.say(line)
    if left := Runs.of(cluster, runs.homes).own_faults:
        raise Refusal(
            f"A fault could not be reverted ({left[0].kind} at {left[0].target}), so nothing was removed.",
            "The janitor goes on trying; run `holdfast uninstall` again when `holdfast status` names no fault.",
            ExitCode.PLATFORM_FAILED,
        )
    return runs


def await_fault_pods(removal: Removal, own: set[str]) -> None:
    """Of these ended runs. Such a pod ends its fault as it stops, and needs its ServiceAccount to lift a cordon."""
    if removal.dry_run or not own:
        return
    chosen, deadline = f"{ROLE}=fault,{intents.RUN} in ({','.join(sorted(own))})", Deadline(_STOPPING_S)
    removal.delete_all("jobs", removal.find("jobs", NAMESPACE, chosen))
    while pods := [pod for pod in removal.find("pods", NAMESPACE, chosen) if not is_finished(pod)]:
        if deadline.over:
            raise Refusal(
                f"The pod {NAMESPACE}/{pods[0]['metadata']['name']} has not ended its fault yet, so holdfast stays.",
                "Look at its node, and at `kubectl get nodes` for a cordon; then run `holdfast uninstall` again.",
                ExitCode.PLATFORM_FAILED,
            )
        SYSTEM_CLOCK.sleep(0.5)


def in_the_way(run: str) -> Refusal:
    sentence = f"The run {run} is still at work for this profile."
    return Refusal(sentence, "Wait for its end, then run `holdfast uninstall` again.", ExitCode.IN_THE_WAY)


def remove_traces(removal: Removal, runs: Runs, own: set[str]) -> None:
    """Of the `own` runs, which have ended."""
    cluster = removal.cluster
    for run in sorted(runs.settled(own)):
        if run in runs.leased:
            removal.delete("leases", f"run-{run}")
        removal.delete_all("jobs", removal.find("jobs", NAMESPACE, f"{intents.RUN}={run}"))
    for line in [] if removal.dry_run else probe_pods.remove_left(cluster, 0, own):
        removal.say(line)
    for home in sorted(runs.homes):
        for line in leftovers.notices(cluster, home):
            removal.say(f"for you to remove: {line}")
        removal.delete("configmaps", leftovers.name_of(home))


def remove_lent_roles(removal: Removal, profile: Profile) -> None:
    """The janitor's for a restored copy. One is left by a run that died before it could record the copy."""
    places = {place for store in profile.stores.values() for place in store.restored_in()}
    for place in sorted({*places, profile.cluster.namespace}) if places else ():
        removal.delete("roles", removing.ROLE, place)


def remove_roles(removal: Removal, runs: Runs) -> None:
    """The janitor's in the profiles' namespaces, and what `holdfast rights` has printed for them."""
    if runs.nameless:
        why = f"the run {runs.nameless[0]} of an earlier release is at work, and may need them"
        removal.stays("the profile's Roles", why, ExitCode.IN_THE_WAY)
        return
    for home in sorted(runs.homes):
        for kind in RBAC_KINDS[:2]:
            removal.delete(kind, janitor.ROLE_NAME, home)
        chosen = f"{RIGHTS_FOR}={home}"
        if not all(removal.cluster.allowed(OF_ADMINISTRATORS, kind) for kind in RBAC_KINDS):
            removal.leave_to_administrator(f"delete {','.join(RBAC_KINDS)} --all-namespaces -l {chosen}")
        for kind in RBAC_KINDS:
            found = removal.find(kind, None, chosen) or removal.find(kind, home, chosen)
            removal.delete_all(kind, found, verb=OF_ADMINISTRATORS)
        for kind in RBAC_KINDS[:2]:
            removal.delete(kind, OLD_RIGHTS, home, verb=OF_ADMINISTRATORS)
