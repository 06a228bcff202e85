"""The store classes for MySQL's two topologies in the cluster: a primary with any replicas, and Galera."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress

from holdfast.plugin.store import (
    Complaint,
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
from holdfast.stores.mysql.in_cluster import InClusterMysql, MysqlView
from holdfast.stores.mysql.member import MysqlMember
from holdfast.stores.mysql.operators import recovery_switch

_SPLIT_MESSAGE = "the cluster has split"
_MAX_LAG_S = 5


class SinglePrimaryMysql(InClusterMysql, Store, NeedsBootstrap, ReportsOtherRisks):
    """A MySQL or MariaDB with one primary: standalone, with replicas, or elected by Group Replication."""

    # Oracle's operator removes it only while the group is online, and reboots the group only when every pod responds.
    deadlocking_finalizers = ("mysql.oracle.com/membership",)
    _has_fixed_roles = True  # whether a member with a source is a replica even while its threads are stopped

    def check_topology(self, view: MysqlView) -> None:
        """Raise AccessDenied if the replication setup is unsupported, unreadable, or different from the profile.

        Also configure how the writers recognise a replica.
        """
        super().check_topology(view)
        # If every member has a replication source, the primary's is left over from a migration.
        self._has_fixed_roles = not self.entry.failover and bool(
            view.missing or not all(member.channels for member in view.members)
        )
        for member in view.members:
            if self.entry.copies:
                self.client.require_replication_visible(member)
            if member.in_group and member["group_replication_single_primary_mode"] != "ON":
                observation = f"{member.name} runs Group Replication with several primaries"
                raise access_denied(self.name, observation, "holdfast tests only its single-primary mode.")
            if member.in_group and self.entry.copies and not self.entry.failover:
                remedy = "Set `failover_by: Group Replication` in the profile."
                raise access_denied(self.name, f"{member.name} runs Group Replication", remedy)
            if member.channels is not None:
                self.client.replica_detection = {"version": member["version"], "fixed": self._has_fixed_roles}
        if view.members and not view.missing and all(member.replicates for member in view.members):
            observation = "every member replicates from another server, so a test write could break replication"
            raise access_denied(self.name, observation, "Add the primary's workload to the profile.")

    def why_bootstrap_is_needed(self) -> str:
        """Return why a lost quorum needs a manual bootstrap under Group Replication, or "" for other setups.

        The servers are queried only if the profile does not say, and losing one member would lose the quorum.
        """
        in_group = "group replication" in self.entry.failover_by.lower()
        if not in_group and self.entry.min_pods <= 2:
            with suppress(Unknown):  # `profile check` may have no observer
                in_group = any(member.in_group for member in self.fetch_view().members)
        return "Group Replication then stays offline until somebody bootstraps the group" if in_group else ""

    def _primaries(self, view: MysqlView) -> list[MysqlMember]:
        """Return the members that are writable, are not replicas, and are online in their group if they have one."""
        primaries: list[MysqlMember] = []
        for member in view.members:
            is_replica = member.replicates or (self._has_fixed_roles and member.channels)
            if not is_replica and member.writable and (not member.in_group or member.group_state == "ONLINE"):
                primaries.append(member)
        return primaries

    def writable_members(self, view: MysqlView) -> list[MysqlMember]:
        """Return a list with only the primary. Raise Unknown if there is none, or more than one."""
        primaries = self._primaries(view)
        if len(primaries) != 1:
            problem = "several primaries" if primaries else "no primary"
            raise Unknown(f"the {self.name} has {problem}: {_describe_roles(view)}")
        return primaries

    def leadership(self, deadline: Deadline) -> Leadership:
        """Query every member, and return the primary along with any replication problems."""
        del deadline  # each query has its own short timeout
        view = self.fetch_view()
        primaries = self._primaries(view)
        summary = _describe_roles(view)
        replica_count = max(len(view.pods) - 1, 0)
        silent = list(view.errors_by_pod)
        if len(primaries) != 1:
            problem = "several members accept writes" if primaries else "no primary accepts writes"
            return Leadership(summary, [f"{problem}: {summary}"], replica_count, view.missing, silent=silent)
        primary = primaries[0]
        gaps = list(view.missing)
        for member in view.members:
            if member is not primary:
                gaps += _replication_problems(member, primary)
        return Leadership(summary, [], replica_count, gaps, view.pods[primary.name], silent=silent)

    def replication_risks(self, view: MysqlView) -> Iterable[Complaint]:
        """Return the semi-sync settings under which a promoted replica could lack confirmed writes."""
        (primary,) = self.writable_members(view)
        # A fixed primary comes back with its own data, and a group confirms only what a majority has.
        if not self.entry.failover or primary.in_group:
            return ()
        return rules.detect_weak_replication(primary, ("DB-104", "DB-108"))

    def other_risks(self) -> Sequence[Complaint]:
        """Return the findings that block no fault: a late semi-sync wait point, and writable replicas."""
        view = self.fetch_view()
        primaries = self._primaries(view)
        findings: list[Finding] = []
        if self.entry.failover:
            for primary in primaries:
                findings += rules.detect_late_wait_point(primary)
        for member in view.members:
            if member.channels and member not in primaries:
                findings += rules.detect_writable_replica(member)
        return findings

    def await_caught_up(self, world: World, primary: Pod, replicas: Sequence[Pod]) -> None:
        """Wait until the replicas have rejoined and applied all of the primary's writes."""
        super().await_caught_up(world, primary, replicas)
        if replicas:
            self.await_replication(
                world.suite.limits.rejoin, "the replicas did not catch up, so their data was not checked"
            )


def _describe_roles(view: MysqlView) -> str:
    """Return one line with each member's role, such as "db-0 is writable; db-1 is read-only and a replica"."""
    descriptions: list[str] = []
    for member in view.members:
        role = "writable" if member.writable else "read-only"
        if member.in_group:
            role += f" and {member.group_state}"
        elif member.channels:
            role += " and a replica"
        descriptions.append(f"{member.name} is {role}")
    return "; ".join([*descriptions, *view.missing])


def _replication_problems(replica: MysqlMember, primary: MysqlMember) -> Iterator[str]:
    """Yield a message if the replica is not replicating from the primary, or lags behind it."""
    if replica.in_group:
        if replica.group_state != "ONLINE":
            yield f"{replica.name} is {replica.group_state} in its group"
        return
    channels = replica.channels or ()
    from_primary = next((channel for channel in channels if channel["source"] == primary["server_id"]), None)
    if not from_primary:
        errors = "".join(f" (error {channel['errno']})" for channel in channels if channel["errno"])
        yield f"{replica.name} does not replicate from {primary.name}{errors}"
    elif (from_primary["io"], from_primary["sql"]) != ("Yes", "Yes"):
        error = f", error {from_primary['errno']}" if from_primary["errno"] else ""
        threads = f"I/O thread: {from_primary['io']}, SQL thread: {from_primary['sql']}"
        yield f"{replica.name} has stopped replicating ({threads}{error})"
    elif from_primary["behind"] > _MAX_LAG_S:
        yield f"{replica.name} is {from_primary['behind']} s behind"


class Galera(InClusterMysql, ExplainsDowntime, GuardsOutage, NeedsBootstrap, ReportsOtherRisks):
    """A Galera cluster, in which every member of the primary component accepts writes."""

    def check_topology(self, view: MysqlView) -> None:
        """Check that the servers match the profile, and are not a standby of another cluster.

        Otherwise raise AccessDenied, which makes the scenario inconclusive and tells the user what to correct.
        """
        super().check_topology(view)
        if standby := next((member.name for member in view.members if member.replicates), ""):
            observation = f"{standby} replicates from another server, so a test write could break replication"
            raise access_denied(self.name, observation, "Test the cluster that it replicates from.")

    def why_bootstrap_is_needed(self) -> str:
        """Return why Galera may not regain a lost quorum by itself."""
        return "Galera may then wait for a person to choose the member that starts first"

    def demand_restartable(self) -> None:
        """Raise Skipped if the profile relies on an operator whose automatic recovery is off."""
        recovered_by = self.entry.recovered_by
        if not recovered_by or self.entry.is_compose_service:  # Compose has no operators
            return
        for workload in self.system.parts.objects(self.name):
            switch = recovery_switch(self.system.cluster, self.system.namespace, workload)
            if switch is None or not recovered_by.startswith(switch.operator):
                continue
            # The operator's bare name does not say that anybody has read the switch.
            never_checked = switch.enabled is None and recovered_by == switch.operator
            if switch.enabled is False or never_checked:
                raise Skipped(switch.problem)

    def writable_members(self, view: MysqlView) -> list[MysqlMember]:
        """Return all synced, writable members. Raise Unknown if there is none.

        After a split, this includes both sides, because each has the test table.
        """
        writable = [member for member in view.members if member.writable and not _describe_if_unsynced(member)]
        if not writable:
            reason = "; ".join(self._cluster_problems(view)) or "read_only"
            raise Unknown(f"no member of the {self.name} accepts writes: {reason}")
        return writable

    def unsettled(self, deadline: Deadline) -> list[str]:
        """Query the members, and return problems unless all are synced in a single primary component."""
        del deadline
        return self._cluster_problems(self.fetch_view())

    def caught_up_members(self, world: World) -> list[Pod]:
        """Wait until the members have caught up, and return those to read the test rows from.

        After a split, do not wait: primary components never merge, and each lacks the other's writes.
        """
        if any(problem.startswith(_SPLIT_MESSAGE) for problem in self._cluster_problems(self.fetch_view())):
            return self.holders()
        return super().caught_up_members(world)

    def _cluster_problems(self, view: MysqlView) -> list[str]:
        """Describe the members that are missing, unsynced or in different clusters, or else a split of the cluster."""
        synced = [member for member in view.members if not _describe_if_unsynced(member)]
        sizes = {member.name: int(member["wsrep_cluster_size"]) for member in synced}
        problems = [*view.missing, *filter(None, map(_describe_if_unsynced, view.members))]
        if len({member["wsrep_cluster_state_uuid"] for member in synced}) > 1:
            problems.append(f"{', '.join(sizes)} belong to different clusters")
        partitioned = [f"{name} is in a cluster of {size}" for name, size in sizes.items() if size < len(view.pods)]
        if partitioned and not problems:
            problems.append(f"{_SPLIT_MESSAGE}: {', '.join(partitioned)}")
        return problems

    def replication_risks(self, view: MysqlView) -> Iterable[Complaint]:
        """Return the Galera options under which a member confirms writes without a quorum."""
        findings: list[Finding] = []
        for member in view.members:
            findings += rules.detect_ignored_quorum(member)
        return rules.merge_members(findings)

    def other_risks(self) -> Sequence[Complaint]:
        """Report a cluster of only two members, which loses its quorum when one fails."""
        view = self.fetch_view()
        return rules.detect_two_members(len(view.pods), view.members)

    def why_down(self) -> Sequence[Complaint]:
        """Return the findings that explain why writes stop while one member is down."""
        return self.other_risks()


def _describe_if_unsynced(member: MysqlMember) -> str:
    """Describe a Galera member's state, or return an empty string if it is synced in the primary component."""
    state = (member["wsrep_cluster_status"], member["wsrep_local_state_comment"])
    return "" if state == ("Primary", "Synced") else f"{member.name} is {' and '.join(state)}"
