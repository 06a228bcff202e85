"""The leader's reconciliation loop, which polls all servers, records status changes and repairs workloads."""

import asyncio
import json
import time
from collections import Counter, deque
from contextlib import suppress
from functools import partial
from typing import Any

from ref_common import log, request
from ref_common.background import run_later
from ref_common.errors import ServiceError
from ref_common.sabotage import sabotaged

from persys_cloud.scheduler import decisions, metrics
from persys_cloud.scheduler.agents import AgentClient, WorkloadReport
from persys_cloud.scheduler.decisions import ACTIONS, DUPLICATE, FORGET, MOVE
from persys_cloud.scheduler.placement import choose_server
from persys_cloud.scheduler.records import (
    ACTIVE,
    ENDED,
    INACTIVE,
    PLACEMENT,
    TOMBSTONES,
    Node,
    Records,
    Snapshot,
    Workload,
    age,
    now,
)
from persys_cloud.scheduler.roles import Leadership
from persys_cloud.settings import Scheduler
from persys_cloud.store import Store

STATS = "/reconciliation/stats"
DROPPED = "Drop"  # the last action of a workload that the sabotage drop-every-fifth ignores from then on
_STATES = (
    *("Scheduled", "Pulling", "ContainerCreating", "Running", "Exited", "Missing", "Restarting", "Recreating"),
    *("ImagePullBackOff", "Unknown", "Stopping", "Deleting", *ENDED),
)
_TOMBSTONE_S = 600  # a server that returns within this time is told to remove the workloads deleted meanwhile
_KEPT_LINES, _KEPT_CHARACTERS = 200, 4096  # of a finished job's output
# Bounds for the sabotage keep-output, which must leak memory without getting the process killed.
_LEAKED_LINES, _LEAKED_CHARACTERS, _MAX_LEAKED_OUTPUTS = 2000, 32 * 1024, 400
ReportsByServer = dict[
    str, dict[str, WorkloadReport]
]  # server -> workload -> the agent's report; only for servers that have responded


async def read_stats(store: Store) -> dict[str, Any]:
    """Return the cumulative repair statistics of all past and present leaders."""
    entry = await store.get(STATS)
    initial = {"cycles": 0, "lastCycleSeconds": 0, "reconciliationErrors": 0, "actions": dict.fromkeys(ACTIONS, 0)}
    return dict(json.loads(entry.value)) if entry else initial


class Reconciler:
    """Reconciles the workloads with their records.

    Records are read before the servers are polled, so that the actual state is never older than the desired state.
    """

    def __init__(self, settings: Scheduler, records: Records, agents: AgentClient, leader: Leadership) -> None:
        self._settings, self._records, self._agents, self._leader = settings, records, agents, leader
        self._next_repair_at = 0.0  # on the monotonic clock
        self._actions, self._errors = Counter[str](), 0  # since the statistics were last written
        self._orphans = Counter[str]()  # workload id -> consecutive rounds in which it had no record
        self._leaked_outputs = deque[str](maxlen=_MAX_LEAKED_OUTPUTS)

    async def round(self) -> None:
        """If this scheduler is the leader, poll all servers once, update the records, and make any repairs that are
        due.
        """
        if not self._leader.is_leader:
            metrics.NODES.clear()
            metrics.WORKLOADS.clear()
            return
        started, snapshot = time.monotonic(), await self._records.read_snapshot()
        _update_gauges(snapshot)
        active = [node for node in snapshot.nodes.values() if node.status == ACTIVE]
        results = await asyncio.gather(*map(self._agents.list_workloads, active))
        reports = {node.node_id: report for node, report in zip(active, results, strict=True) if report is not None}
        repairing = started >= self._next_repair_at
        try:
            await asyncio.gather(
                *(
                    self._reconcile_workload(workload, snapshot, reports, repairing)
                    for workload in snapshot.workloads.values()
                )
            )
            if repairing:
                self._next_repair_at = started + self._settings.reconcile_interval_s
                await self._move_from_lost_servers(snapshot)
                await self._remove_strays(snapshot, reports)
                await self._write_stats(time.monotonic() - started)
        except ServiceError:
            metrics.CYCLES.labels("failed").inc()
            raise

    async def _reconcile_workload(
        self, workload: Workload, snapshot: Snapshot, reports: ReportsByServer, repairing: bool
    ) -> None:
        """Reconcile one workload, unless its server is active but did not respond. Only `repairing` allows repairs."""
        request.begin_request(lambda _: workload.request_id or None)  # log everything under the order's request ID
        node = snapshot.nodes.get(workload.node_id)
        if node is None or node.status == INACTIVE:
            await self._handle_lost_server(workload)
        elif node.node_id in reports and (workload.last_action != DROPPED or workload.desired_state != "Running"):
            await self._apply_report(
                workload, node, reports[node.node_id].get(workload.id, WorkloadReport()), repairing
            )

    async def _handle_lost_server(self, workload: Workload) -> None:
        """Mark a workload whose server is down as Unknown, or delete its record if it is being removed."""
        if workload.desired_state == "Deleted":
            await self._delete_record(workload)
        elif workload.status not in (*ENDED, "Unknown"):
            await self._save(workload, workload.with_status("Unknown", "its server is silent"))

    async def _apply_report(self, workload: Workload, node: Node, report: WorkloadReport, repairing: bool) -> None:
        """Update a workload's record from its agent's report and, if `repairing`, send any repair that it needs."""
        new, action = decisions.decide(workload, report, self._settings)
        if action == FORGET:
            if await self._agents.send_desired_state(node, workload):  # volumes may have outlived their containers
                await self._delete_record(workload)
            return
        if action and repairing and self._settings.repair == "log-only":
            log.event("repair_left", "a repair is due", workload_id=workload.id, action=action)
        elif action and repairing:
            new = decisions.mark_action_started(new, action, self._settings)
            if await self._save(workload, new) and self._leader.is_leader:
                self._record_repair(workload.id, action, await self._agents.send_desired_state(node, new))
            return
        stored = await self._apply_output_leak(workload, new, node)
        saved = await self._save(workload, stored)
        if saved and new.status in ENDED and workload.status not in ENDED and stored is new:
            run_later(partial(self._store_output_tail, new.id, node), 0)
        if saved and new.status == "Running":
            if workload.lost_at and workload.last_action in ACTIONS:
                metrics.REPAIR_SECONDS.labels(workload.last_action).observe(age(workload.lost_at))
        elif repairing and report.all_running and new.last_action_success is False:
            self._errors += 1

    async def _apply_output_leak(self, old: Workload, new: Workload, node: Node) -> Workload:
        """Return `new` unchanged, unless the sabotage keep-output is on: then pile up its output in memory
        and record.
        """
        if not sabotaged("keep-output"):
            return new
        output = await self._agents.output(node, new.id, _LEAKED_LINES)
        if not output:
            return new
        text = "\n".join(output["logs"])
        self._leaked_outputs.append(text)
        return new.with_fields(logs=(old.logs + text)[-_LEAKED_CHARACTERS:])

    async def _store_output_tail(self, workload_id: str, node: Node) -> None:
        """Store the tail of a finished workload's output in its record, in case its server is gone later.

        This runs in the background, so that a busy engine does not delay status updates.
        """
        with suppress(ServiceError):
            output = await self._agents.output(node, workload_id, _KEPT_LINES)
            if output and (ended := await self._records.find(workload_id)):
                await self._save(ended, ended.with_fields(logs="\n".join(output["logs"])[-_KEPT_CHARACTERS:]))

    async def _save(self, old: Workload, new: Workload) -> bool:
        """Save a changed workload. Return False on a write conflict, or if this scheduler is no longer the leader."""
        return await self._records.save_if_changed(old, new, self._leader.condition)

    async def _delete_record(self, workload: Workload) -> None:
        """Replace a removed workload's record with a tombstone that expires."""
        store, revisions = self._records.store, {workload.key: workload.revision, **self._leader.condition}
        await store.write(
            {TOMBSTONES + workload.id: "{}"},
            [workload.key],
            if_revisions=revisions,
            lease=await store.lease(_TOMBSTONE_S),
        )

    async def _move_from_lost_servers(self, snapshot: Snapshot) -> None:
        """Reschedule the workloads of the servers that have been inactive for longer than the failover delay."""
        since = {name: node.inactive_since for name, node in snapshot.nodes.items() if node.inactive_since}
        lost = {name for name, moment in since.items() if age(moment) >= self._settings.failover_after_s}
        if self._settings.repair == "on":
            for name, workload in snapshot.workloads.items():
                if workload.node_id in lost:
                    await asyncio.create_task(self._move(name))  # a task gives each order its own request ID context

    async def _move(self, workload_id: str) -> None:
        """Move a workload from its lost server to a suitable one, or record that there is none."""
        snapshot = await self._records.read_snapshot()  # read again, because the previous move has used up capacity
        workload = snapshot.workloads.get(workload_id)
        if not workload or workload.status != "Unknown" or workload.desired_state != "Running":
            return
        request.begin_request(lambda _: workload.request_id or None)
        try:
            node, _ = choose_server(workload, snapshot, self._settings.placement)
        except ServiceError:
            await self._save(workload, workload.with_status("Unknown", "its server is silent, and no other one fits"))
            return
        moved = decisions.mark_action_started(workload, MOVE, self._settings).with_status(
            "Scheduled", "its server was lost", node_id=node.node_id, previous_node=workload.node_id, lost_at=now()
        )
        moved = moved.with_fields(has_run=False, repair_count=workload.repair_count + 1)
        conditions = {PLACEMENT: snapshot.placement, **self._leader.condition}
        if node.node_id != workload.node_id and await self._records.save_if_changed(
            workload, moved, conditions, placed=True
        ):
            self._record_repair(workload.id, MOVE, await self._agents.send_desired_state(node, moved))

    async def _remove_strays(self, snapshot: Snapshot, reports: ReportsByServer) -> None:
        """Remove the containers of workloads that were moved or deleted while their server was down.

        Containers without a record or a tombstone are only logged.
        """
        orphans = []
        for name, server_reports in reports.items():
            for workload_id, report in server_reports.items():
                if not report.containers or report.active_task_kind == "remove":
                    continue
                record = snapshot.workloads.get(workload_id)
                if record and record.node_id == name:
                    continue
                if not (record or await self._records.store.get(TOMBSTONES + workload_id)):
                    orphans.append(workload_id)
                elif self._leader.is_leader and self._settings.repair == "on":
                    accepted = await self._agents.stop_or_remove(snapshot.nodes[name], workload_id, "remove")
                    self._record_repair(workload_id, DUPLICATE, accepted)
        self._orphans = Counter({workload_id: self._orphans[workload_id] + 1 for workload_id in orphans})
        for workload_id, rounds in self._orphans.items():
            if rounds == 2:  # in the first round, the workload may just have been newer than the snapshot
                log.event("orphan_seen", "a container has no record", workload_id=workload_id)

    def _record_repair(self, workload_id: str, action: str, accepted: bool) -> None:
        """Count and log a repair. `accepted` says whether the agent accepted the command."""
        if accepted:
            self._actions[action] += 1
        else:
            self._errors += 1
        metrics.increment(metrics.REPAIRS, workload_id, action, "done" if accepted else "failed")
        log.event("repair", f"a repair: {action}", workload_id=workload_id, action=action, success=accepted)

    async def _write_stats(self, seconds: float) -> None:
        """Add a finished repair cycle, which took `seconds`, to the statistics in the database."""
        stats = await read_stats(self._records.store)
        stats |= {
            "cycles": stats["cycles"] + 1,
            "lastCycleSeconds": round(seconds, 3),  # to the millisecond
            "reconciliationErrors": stats["reconciliationErrors"] + self._errors,
            "actions": {action: stats["actions"][action] + self._actions[action] for action in ACTIONS},
            "leader": self._settings.pod_name,
        }
        if await self._records.store.write({STATS: json.dumps(stats)}, if_revisions=self._leader.condition):
            self._actions, self._errors = Counter(), 0
        metrics.CYCLES.labels("done").inc()


def _update_gauges(snapshot: Snapshot) -> None:
    """Export the number of servers and workloads in each status."""
    for status in (ACTIVE, INACTIVE):
        metrics.NODES.labels(status).set(sum(node.status == status for node in snapshot.nodes.values()))
    for status in _STATES:
        metrics.WORKLOADS.labels(status).set(sum(workload.status == status for workload in snapshot.workloads.values()))
