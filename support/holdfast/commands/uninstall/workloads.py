"""Unregisters the profiles from the observers and janitors, and removes those that nobody uses any more."""

from __future__ import annotations

from collections.abc import Collection

from holdfast.base.errors import ExitCode
from holdfast.commands.uninstall.removal import Uninstaller
from holdfast.commands.uninstall.runs import ClusterRuns
from holdfast.commands.uninstall.teams import OtherTeams, used_by
from holdfast.faults import janitor
from holdfast.kube import Cluster
from holdfast.kube.kinds import kind_of
from holdfast.migrations.cluster_objects import ORIGIN, UNVERSIONED_AGENTS, UNVERSIONED_JANITOR, UNVERSIONED_OBSERVER
from holdfast.observer import agents, presence
from holdfast.observer.in_cluster import ClusterObserver
from holdfast.observer.install import INSTANCE, NAMESPACE, ROLE
from holdfast.observer.instances import DAEMONSETS, SharedWorkload, installed_versions, users_of
from holdfast.observer.observer import ObserverError

_REQUEST_TIMEOUT_S = 3.0


def agents_in_use(cluster: Cluster, runs: ClusterRuns) -> set[str]:
    """Return the names of the observers and janitors that active runs may need.

    While another team's run holds a Lease or has an active fault, that includes every janitor, because any of them may
    have to revert the fault.
    """
    used: set[str] = set()
    for run in presence.entries(cluster):
        if run.alive:
            used.update(run.uses)
    if runs.leased - runs.own_runs or len(runs.faults) > len(runs.own_faults):
        used |= {
            body["metadata"]["name"]
            for body in installed_versions(cluster, janitor.WORKLOAD.kind, janitor.WORKLOAD.role)
        }
    return used


def remove_unused_agents(
    uninstaller: Uninstaller, namespaces: Collection[str], teams: OtherTeams, busy_reason: str, used: Collection[str]
) -> None:
    """Unregister `namespaces` from every observer and janitor, and delete those that are then unused.

    Those named in `used` are kept while another team's run needs them, which `busy_reason` describes.
    """
    for workload in (agents.WORKLOAD, janitor.WORKLOAD):
        for body in installed_versions(uninstaller.cluster, workload.kind, workload.role):
            instance, users = (
                SharedWorkload(uninstaller.cluster, workload.kind, body["metadata"]["name"]),
                users_of(body),
            )
            needed = busy_reason if instance.name in used else ""
            others = users.keys() - namespaces - teams.vanished
            if not uninstaller.cluster.allowed("patch", workload.kind, NAMESPACE):
                if users.keys() & namespaces:
                    uninstaller.report_kept(
                        _display_name(instance), "this account may not change it", ExitCode.MISSING_RIGHT
                    )
                continue
            if users.keys() - others and not uninstaller.dry_run:
                instance.remove_users(users.keys() - others, shrink=not needed)
            if not (needed or others):
                _remove_agent(uninstaller, instance, instance.objects())
            elif not others or users.keys() & namespaces:
                uninstaller.report_kept(_display_name(instance), needed or used_by(others))


def remove_unversioned_agents(uninstaller: Uninstaller, teams: OtherTeams, busy_reason: str) -> None:
    """Delete the unversioned observer and janitor, unless another team may need them.

    Such a team would reinstall them with its next run.
    """
    for objects in UNVERSIONED_AGENTS:
        instance = SharedWorkload(uninstaller.cluster, *objects[0])
        if not uninstaller.find("pods", NAMESPACE, f"{ROLE}={instance.name},!{INSTANCE}") and not teams.is_complete:
            continue
        if not uninstaller.may_exist(*objects[0]):
            continue
        if reason := busy_reason or teams.reason_to_keep(only_unregistered=True):
            warning = ", which is open to every pod" if instance.kind == DAEMONSETS else ""
            uninstaller.report_kept(f"{_display_name(instance)} {ORIGIN}{warning}", reason)
        else:
            _remove_agent(uninstaller, instance, objects)


def detect_unversioned_run(cluster: Cluster) -> str:
    """Return a message if a run that uses the unversioned observer is active, and otherwise "".

    Without faults, such a run can be detected only by the probes in its observer.
    """
    observer = ClusterObserver(cluster)
    for agent in observer.agents() if observer.adopt(f"{ROLE}=observer,!{INSTANCE}") else ():
        try:
            if agent.call("GET", "clock", None, _REQUEST_TIMEOUT_S).get("running"):
                return f"a run {ORIGIN} is probing"
        except ObserverError:
            continue
    return ""


def _remove_agent(uninstaller: Uninstaller, instance: SharedWorkload, objects: Collection[tuple[str, str]]) -> None:
    """Delete an observer's or janitor's `objects`, each a (kind, name), of which the first is its workload.

    If the account may not delete the workload, stop its pods instead.
    """
    workload, *dependencies = objects
    if not uninstaller.delete(*workload):
        if instance.name in (UNVERSIONED_OBSERVER, UNVERSIONED_JANITOR):  # no run would start it again
            return
        if instance.pods():
            uninstaller.report_removed(f"the pods of {_display_name(instance)}")
        if not uninstaller.dry_run:
            instance.stop()
    for kind, name in dependencies:
        uninstaller.delete(kind, name)


def _display_name(instance: SharedWorkload) -> str:
    """Return `Kind namespace/name` of an observer or janitor."""
    return f"{kind_of(instance.kind).name} {NAMESPACE}/{instance.name}"
