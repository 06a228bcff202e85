"""Takes the profiles off the observers and janitors, and removes those that nobody uses any more."""

from __future__ import annotations

from collections.abc import Collection

from holdfast.base.errors import ExitCode
from holdfast.commands.uninstall.removal import Removal
from holdfast.commands.uninstall.runs import Runs
from holdfast.commands.uninstall.teams import Teams, used_by
from holdfast.faults import janitor
from holdfast.kube import Cluster
from holdfast.kube.kinds import kind_of
from holdfast.observer import agents, presence
from holdfast.observer.install import INSTANCE, NAMESPACE, OLD_JANITOR, OLD_OBSERVER, ROLE
from holdfast.observer.instances import DAEMONSETS, Instance, installed, users_of
from holdfast.observer.observer import Observer, ObserverError

# What earlier releases have installed, the workload first.
EARLIER = (
    ((DAEMONSETS, OLD_OBSERVER), ("configmaps", "observer-agent")),
    (("deployments", OLD_JANITOR), ("configmaps", "janitor-agent"), ("rolebindings", "janitor"), ("roles", "janitor")),
)
_ASKED_S = 3.0


def in_use(cluster: Cluster, runs: Runs) -> set[str]:
    """The workloads that live runs have named. While another's run has a Lease or a fault, any janitor may be due."""
    used = {name for one in presence.entries(cluster) if one.alive for name in one.uses}
    if runs.leased - runs.own or len(runs.faults) > len(runs.own_faults):
        used |= {one["metadata"]["name"] for one in installed(cluster, janitor.WORKLOAD.kind, janitor.WORKLOAD.role)}
    return used


def remove_instances(removal: Removal, homes: Collection[str], teams: Teams, busy: str, used: Collection[str]) -> None:
    """`busy`: why another's run needs what is shared. `used`: the workloads that runs may need."""
    for workload in (agents.WORKLOAD, janitor.WORKLOAD):
        for found in installed(removal.cluster, workload.kind, workload.role):
            instance, users = Instance(removal.cluster, workload.kind, found["metadata"]["name"]), users_of(found)
            needed = busy if instance.name in used else ""
            others = users.keys() - homes - teams.vanished
            if not removal.cluster.allowed("patch", workload.kind, NAMESPACE):
                if users.keys() & homes:
                    removal.stays(_title(instance), "this account may not change it", ExitCode.MISSING_RIGHT)
                continue
            if users.keys() - others and not removal.dry_run:
                instance.leave(users.keys() - others, shrink=not needed)
            if not (needed or others):
                _remove(removal, instance, instance.objects())
            elif not others or users.keys() & homes:
                removal.stays(_title(instance), needed or used_by(others))


def remove_earlier(removal: Removal, teams: Teams, busy: str) -> None:
    """A team on an earlier release would get them back with its next run."""
    for objects in EARLIER:
        instance = Instance(removal.cluster, *objects[0])
        if not removal.find("pods", NAMESPACE, f"{ROLE}={instance.name},!{INSTANCE}") and not teams.all_seen:
            continue
        if not removal.may_exist(*objects[0]):
            continue
        if why := busy or teams.use(only_earlier=True):
            is_open = ", which is open to every pod," if instance.kind == DAEMONSETS else ""
            removal.stays(f"{_title(instance)} of an earlier release{is_open}".removesuffix(","), why)
        else:
            _remove(removal, instance, objects)


def earlier_run(cluster: Cluster) -> str:
    """A harmless run of an earlier release shows only by its probes; says so if one does."""
    observer = Observer(cluster)
    for agent in observer.agents() if observer.adopt(f"{ROLE}=observer,!{INSTANCE}") else ():
        try:
            if agent.call("GET", "clock", None, _ASKED_S).get("running"):
                return "a run of an earlier release is probing"
        except ObserverError:
            continue
    return ""


def _remove(removal: Removal, instance: Instance, objects: Collection[tuple[str, str]]) -> None:
    own, *needed = objects
    if not removal.delete(*own):
        if instance.name in (OLD_OBSERVER, OLD_JANITOR):  # its release would not start it again
            return
        if instance.pods():
            removal.removed(f"the pods of {_title(instance)}")
        if not removal.dry_run:
            instance.stop()
    for kind, name in needed:
        removal.delete(kind, name)


def _title(instance: Instance) -> str:
    return f"{kind_of(instance.kind).name} {NAMESPACE}/{instance.name}"
