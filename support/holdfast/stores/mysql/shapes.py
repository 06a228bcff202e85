"""The two shapes in the cluster: a primary with any number of replicas, and Galera."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress

from holdfast.plugin.store import (
    Deadline,
    ExplainsDowntime,
    Finding,
    GuardsOutage,
    Leadership,
    NeedsBootstrap,
    Pod,
    ReportsOtherRisks,
    Skipped,
    Store,
    Unknown,
    World,
    access_denied,
)
from holdfast.stores.mysql import rules
from holdfast.stores.mysql.member import Member
from holdfast.stores.mysql.operators import recovery_switch
from holdfast.stores.mysql.pods import InPods, View

_SPLIT = "the cluster has split"
_BEHIND_S = 5  # seconds that a replica may lag while writes go on


class Replicated(InPods, Store, NeedsBootstrap, ReportsOtherRisks):
    """One primary: alone, with replicas, or elected by Group Replication."""

    # Oracle's operator removes it only while the group is online, and reboots the group only when every pod responds.
    deadlocking_finalizers = ("mysql.oracle.com/membership",)
    _fixed = True  # whether a member with a source is a replica even while its threads are stopped

    def demand_shape(self, view: View) -> None:
        super().demand_shape(view)
        # Where all have a source, the primary's is left over from a migration.
        self._fixed = not self.entry.failover and bool(view.missing or not all(one.channels for one in view.members))
        for member in view.members:
            if self.entry.copies:
                self.client.demand_sight(member)
            if member.in_group and member["group_replication_single_primary_mode"] != "ON":
                seen = f"{member.name} runs Group Replication with several primaries"
                raise access_denied(self.name, seen, "holdfast tests only its single-primary mode.")
            if member.in_group and self.entry.copies and not self.entry.failover:
                remedy = "Set `failover_by: Group Replication` in the profile."
                raise access_denied(self.name, f"{member.name} runs Group Replication", remedy)
            if member.channels is not None:
                self.client.guard = {"version": member["version"], "fixed": self._fixed}
        if view.members and not view.missing and all(one.replicates for one in view.members):
            seen = "every member replicates from another server, so a write of holdfast could break that"
            raise access_denied(self.name, seen, "Name the workload of the primary in the profile, too.")

    def why_bootstrap_is_needed(self) -> str:
        """Ask the servers only where the profile leaves it open and the loss of one member costs the quorum."""
        in_group = "group replication" in self.entry.failover_by.lower()
        if not in_group and self.entry.least <= 2:
            with suppress(Unknown):  # `profile check` may have no observer
                in_group = any(member.in_group for member in self.view().members)
        return "Group Replication then stays offline until somebody bootstraps the group" if in_group else ""

    def _primaries(self, view: View) -> list[Member]:
        free = (one for one in view.members if not (one.replicates or (self._fixed and one.channels)))
        return [one for one in free if one.writable and (not one.in_group or one.group_state == "ONLINE")]

    def writing(self, view: View) -> list[Member]:
        if len(found := self._primaries(view)) != 1:
            raise Unknown(f"the {self.name} has {'several primaries' if found else 'no primary'}: {_seen(view)}")
        return found

    def leadership(self, deadline: Deadline) -> Leadership:
        """The primary is the one member that takes writes and follows no other."""
        del deadline  # each question has a short time of its own
        view = self.view()
        found, copies, silent = self._primaries(view), max(len(view.pods) - 1, 0), list(view.silent)
        if len(found) != 1:
            dispute = f"{'several members take' if found else 'no primary takes'} writes: {_seen(view)}"
            return Leadership(_seen(view), [dispute], copies, view.missing, silent=silent)
        gaps = [*view.missing, *(gap for one in view.members if one is not found[0] for gap in _gaps(one, found[0]))]
        return Leadership(_seen(view), [], copies, gaps, view.pods[found[0].name], silent=silent)

    def copy_risks(self, view: View) -> Iterable[str]:
        """A fixed primary comes back with its own data, and a group confirms only what a majority has."""
        (primary,) = self.writing(view)
        return (
            rules.detect_weak_replication(primary, ("DB-104", "DB-108"))
            if self.entry.failover and not primary.in_group
            else ()
        )

    def other_risks(self) -> Sequence[str]:
        view = self.view()
        primaries = self._primaries(view)
        replicas = [one for one in view.members if one.channels and one not in primaries]
        early = [found for one in primaries if self.entry.failover for found in rules.detect_late_wait_point(one)]
        return [*early, *(found for one in replicas for found in rules.detect_writable_replica(one))]

    def await_caught_up(self, world: World, leader: Pod, replicas: Sequence[Pod]) -> None:
        super().await_caught_up(world, leader, replicas)
        if replicas:
            self.await_copies(world.suite.limits.rejoin, "the replicas do not catch up, so they cannot be read")


def _seen(view: View) -> str:
    def role(one: Member) -> str:
        follows = f" and {one.group_state}" if one.in_group else " and a replica" if one.channels else ""
        return f"{one.name} is {'writable' if one.writable else 'read-only'}{follows}"

    return "; ".join([*map(role, view.members), *view.missing])


def _gaps(replica: Member, primary: Member) -> Iterator[str]:
    if replica.in_group:
        if replica.group_state != "ONLINE":
            yield f"{replica.name} is {replica.group_state} in its group"
        return
    channels = replica.channels or ()
    if not (own := next((one for one in channels if one["source"] == primary["server_id"]), None)):
        errors = "".join(f" (error {one['errno']})" for one in channels if one["errno"])
        yield f"{replica.name} does not replicate from {primary.name}{errors}"
    elif (own["io"], own["sql"]) != ("Yes", "Yes"):
        error = f", error {own['errno']}" if own["errno"] else ""
        yield f"{replica.name} has stopped replicating (I/O thread: {own['io']}, SQL thread: {own['sql']}{error})"
    elif own["behind"] > _BEHIND_S:
        yield f"{replica.name} is {own['behind']} s behind"


class Galera(InPods, ExplainsDowntime, GuardsOutage, NeedsBootstrap, ReportsOtherRisks):
    """Every member of the primary component takes writes."""

    def demand_shape(self, view: View) -> None:
        super().demand_shape(view)
        if standby := next((one.name for one in view.members if one.replicates), ""):
            seen = f"{standby} replicates from another server, so a write of holdfast could break that"
            raise access_denied(self.name, seen, "Test the cluster that it replicates from.")

    def why_bootstrap_is_needed(self) -> str:
        return "Galera may then wait for a person to choose the member that starts first"

    def demand_restartable(self) -> None:
        """Raise Skipped if the profile relies on an operator whose automatic recovery is off."""
        recovered_by = self.entry.recovered_by
        if not recovered_by:
            return
        for workload in self.system.parts.objects(self.name):
            switch = recovery_switch(self.system.cluster, self.system.namespace, workload)
            if switch is None or not recovered_by.startswith(switch.operator):
                continue
            # Earlier releases drafted the operator's bare name without reading the switch.
            never_checked = switch.enabled is None and recovered_by == switch.operator
            if switch.enabled is False or never_checked:
                raise Skipped(switch.problem)

    def writing(self, view: View) -> list[Member]:
        """All of them: where the cluster has split, each side has the suite's table."""
        if not (found := [one for one in view.members if one.writable and not _apart(one)]):
            raise Unknown(f"no member of the {self.name} takes writes: {'; '.join(self._wrong(view)) or 'read_only'}")
        return found

    def unsettled(self, deadline: Deadline) -> list[str]:
        """Every member is synced, in one primary component that has them all."""
        del deadline
        return self._wrong(self.view())

    def caught_up_members(self, world: World) -> list[Pod]:
        """Primary components never merge, so those of a split are read as they are: each lacks the other's writes."""
        if any(one.startswith(_SPLIT) for one in self._wrong(self.view())):
            return self.holders()
        return super().caught_up_members(world)

    def _wrong(self, view: View) -> list[str]:
        synced = [one for one in view.members if not _apart(one)]
        sizes = {one.name: int(one["wsrep_cluster_size"]) for one in synced}
        wrong = [*view.missing, *filter(None, map(_apart, view.members))]
        if len({one["wsrep_cluster_state_uuid"] for one in synced}) > 1:
            wrong.append(f"{', '.join(sizes)} belong to different clusters")
        small = [f"{name} is in a cluster of {size}" for name, size in sizes.items() if size < len(view.pods)]
        return wrong or ([f"{_SPLIT}: {', '.join(small)}"] if small else [])

    def copy_risks(self, view: View) -> Iterable[str]:
        findings: list[Finding] = []
        for member in view.members:
            findings += rules.detect_ignored_quorum(member)
        return rules.merge_members(findings)

    def other_risks(self) -> Sequence[str]:
        view = self.view()
        return rules.detect_two_members(len(view.pods), view.members)

    def why_down(self) -> Sequence[str]:
        return self.other_risks()


def _apart(member: Member) -> str:
    state = (member["wsrep_cluster_status"], member["wsrep_local_state_comment"])
    return "" if state == ("Primary", "Synced") else f"{member.name} is {' and '.join(state)}"
