"""The leader's round: look at all servers, write down what has changed, and repair."""

import asyncio
import json
import time
from collections import Counter, deque
from contextlib import suppress
from functools import partial
from typing import Any

from ref_common import log, request
from ref_common.background import later
from ref_common.errors import Refusal
from ref_common.sabotage import sabotaged

from persys_cloud.scheduler import decisions, figures
from persys_cloud.scheduler.agents import Agents, Seen
from persys_cloud.scheduler.decisions import ACTIONS, DUPLICATE, FORGET, MOVE
from persys_cloud.scheduler.placement import choose
from persys_cloud.scheduler.records import (
    ACTIVE,
    ENDED,
    INACTIVE,
    PLACEMENT,
    TOMBSTONES,
    Everything,
    Node,
    Records,
    Workload,
    age,
    now,
)
from persys_cloud.scheduler.roles import Leadership
from persys_cloud.settings import Scheduler
from persys_cloud.store import Store

STATS = "/reconciliation/stats"
DROPPED = "Drop"  # the last action of a workload that a deliberate defect never looks at again
_STATES = (
    *("Scheduled", "Pulling", "ContainerCreating", "Running", "Exited", "Missing", "Restarting", "Recreating"),
    *("ImagePullBackOff", "Unknown", "Stopping", "Deleting", *ENDED),
)
_TOMBSTONE_S = 600  # a server that returns so late is still told to remove what was removed meanwhile
_KEPT_LINES, _KEPT_CHARACTERS = 200, 4096  # of the output of a job that has ended
_HOARDED_LINES, _HOARDED_CHARACTERS, _HOARDED = 2000, 32 * 1024, 400  # of a deliberate defect, which must not kill
Looks = dict[str, dict[str, Seen]]  # server that has answered -> workload -> what it has of it


async def read_stats(store: Store) -> dict[str, Any]:
    """The repairs of all leaders together."""
    entry = await store.get(STATS)
    nothing = {"cycles": 0, "lastCycleSeconds": 0, "reconciliationErrors": 0, "actions": dict.fromkeys(ACTIONS, 0)}
    return dict(json.loads(entry.value)) if entry else nothing


class Repairs:
    """Records are read before the servers are asked, so that what is seen is never older than what is wanted."""

    def __init__(self, settings: Scheduler, records: Records, agents: Agents, leader: Leadership) -> None:
        self._settings, self._records, self._agents, self._leader = settings, records, agents, leader
        self._due = 0.0  # when the next round is one of repairs, on the monotonic clock
        self._done, self._errors = Counter[str](), 0  # since the statistics were written
        self._orphans = Counter[str]()  # in how many rounds in a row each was seen
        self._hoard = deque[str](maxlen=_HOARDED)

    async def round(self) -> None:
        """One look; when repairs are due, they are made."""
        if not self._leader.leads:
            figures.NODES.clear()
            figures.WORKLOADS.clear()
            return
        begun, known = time.monotonic(), await self._records.everything()
        _tell(known)
        active = [node for node in known.nodes.values() if node.status == ACTIVE]
        told = await asyncio.gather(*map(self._agents.look, active))
        looks = {node.node_id: seen for node, seen in zip(active, told, strict=True) if seen is not None}
        repairing = begun >= self._due
        try:
            await asyncio.gather(*(self._tend(one, known, looks, repairing) for one in known.workloads.values()))
            if repairing:
                self._due = begun + self._settings.reconcile_interval_s
                await self._move_from_lost_servers(known)
                await self._remove_strays(known, looks)
                await self._write_stats(time.monotonic() - begun)
        except Refusal:
            figures.CYCLES.labels("failed").inc()
            raise

    async def _tend(self, workload: Workload, known: Everything, looks: Looks, repairing: bool) -> None:
        request.enter(lambda _: workload.request_id or None)  # whatever is done for it is found under its order
        node = known.nodes.get(workload.node_id)
        if node is None or node.status == INACTIVE:
            await self._without_server(workload)
        elif node.node_id in looks and (workload.last_action != DROPPED or workload.desired_state != "Running"):
            await self._compare(workload, node, looks[node.node_id].get(workload.id, Seen()), repairing)

    async def _without_server(self, workload: Workload) -> None:
        if workload.desired_state == "Deleted":
            await self._forget(workload)
        elif workload.status not in (*ENDED, "Unknown"):
            await self._save(workload, workload.shown_as("Unknown", "its server is silent"))

    async def _compare(self, workload: Workload, node: Node, seen: Seen, repairing: bool) -> None:
        new, action = decisions.decide(workload, seen, self._settings)
        if action == FORGET:
            if await self._agents.hand_over(node, workload):  # volumes may have outlived their containers
                await self._forget(workload)
            return
        if action and repairing and self._settings.repair == "log-only":
            log.event("repair_left", "a repair is due", workload_id=workload.id, action=action)
        elif action and repairing:
            new = decisions.under_repair(new, action, self._settings)
            if await self._save(workload, new) and self._leader.leads:
                self._count(workload.id, action, await self._agents.hand_over(node, new))
            return
        stored = await self._hoarded(workload, new, node)
        saved = await self._save(workload, stored)
        if saved and new.status in ENDED and workload.status not in ENDED and stored is new:
            later(partial(self._keep_output, new.id, node), 0)
        if saved and new.status == "Running":
            if workload.lost_at and workload.last_action in ACTIONS:
                figures.REPAIR_SECONDS.labels(workload.last_action).observe(age(workload.lost_at))
        elif repairing and seen.whole and new.last_action_success is False:
            self._errors += 1

    async def _hoarded(self, old: Workload, new: Workload, node: Node) -> Workload:
        if sabotaged("keep-output") and (told := await self._agents.output(node, new.id, _HOARDED_LINES)):
            self._hoard.append(text := "\n".join(told["logs"]))
            return new.changed(logs=(old.logs + text)[-_HOARDED_CHARACTERS:])
        return new

    async def _keep_output(self, workload_id: str, node: Node) -> None:
        """Its server may not be there when somebody asks. Beside the round: no status waits for a busy engine."""
        with suppress(Refusal):
            told = await self._agents.output(node, workload_id, _KEPT_LINES)
            if told and (ended := await self._records.find(workload_id)):
                await self._save(ended, ended.changed(logs="\n".join(told["logs"])[-_KEPT_CHARACTERS:]))

    async def _save(self, old: Workload, new: Workload) -> bool:
        return await self._records.change(old, new, self._leader.condition)

    async def _forget(self, workload: Workload) -> None:
        store, at = self._records.store, {workload.key: workload.revision, **self._leader.condition}
        await store.write(
            {TOMBSTONES + workload.id: "{}"}, [workload.key], at=at, lease=await store.lease(_TOMBSTONE_S)
        )

    async def _move_from_lost_servers(self, known: Everything) -> None:
        since = {name: node.inactive_since for name, node in known.nodes.items() if node.inactive_since}
        lost = {name for name, moment in since.items() if age(moment) >= self._settings.failover_after_s}
        if self._settings.repair == "on":
            for name in [name for name, one in known.workloads.items() if one.node_id in lost]:
                await asyncio.create_task(self._move(name))  # a task, for the numbers of its own order

    async def _move(self, workload_id: str) -> None:
        known = await self._records.everything()  # anew: the one before has taken room
        workload = known.workloads.get(workload_id)
        if not workload or workload.status != "Unknown" or workload.desired_state != "Running":
            return
        request.enter(lambda _: workload.request_id or None)
        try:
            node, _ = choose(workload, known, self._settings.placement)
        except Refusal:
            await self._save(workload, workload.shown_as("Unknown", "its server is silent, and no other one fits"))
            return
        moved = decisions.under_repair(workload, MOVE, self._settings).shown_as(
            "Scheduled", "its server was lost", node_id=node.node_id, previous_node=workload.node_id, lost_at=now()
        )
        moved = moved.changed(has_run=False, repair_count=workload.repair_count + 1)
        unchanged = {PLACEMENT: known.placement, **self._leader.condition}
        if node.node_id != workload.node_id and await self._records.change(workload, moved, unchanged, placed=True):
            self._count(workload.id, MOVE, await self._agents.hand_over(node, moved))

    async def _remove_strays(self, known: Everything, looks: Looks) -> None:
        """What has moved or was removed while its server was away. What nobody knows of is only told of."""
        orphans = []
        for name, found in looks.items():
            for workload_id in (one for one, seen in found.items() if seen.containers and seen.doing != "remove"):
                record = known.workloads.get(workload_id)
                if record and record.node_id == name:
                    continue
                if not (record or await self._records.store.get(TOMBSTONES + workload_id)):
                    orphans.append(workload_id)
                elif self._leader.leads and self._settings.repair == "on":
                    self._count(
                        workload_id, DUPLICATE, await self._agents.end(known.nodes[name], workload_id, "remove")
                    )
        self._orphans = Counter({one: self._orphans[one] + 1 for one in orphans})
        for one in (one for one, rounds in self._orphans.items() if rounds == 2):  # at first it may just have been new
            log.event("orphan_seen", "a container has no record", workload_id=one)

    def _count(self, workload_id: str, action: str, heard: bool) -> None:
        self._done[action] += heard
        self._errors += not heard
        figures.count(figures.REPAIRS, workload_id, action, "done" if heard else "failed")
        log.event("repair", f"a repair: {action}", workload_id=workload_id, action=action, success=heard)

    async def _write_stats(self, seconds: float) -> None:
        stats = await read_stats(self._records.store)
        stats |= {
            "cycles": stats["cycles"] + 1,
            "lastCycleSeconds": round(seconds, 3),  # to the millisecond
            "reconciliationErrors": stats["reconciliationErrors"] + self._errors,
            "actions": {action: stats["actions"][action] + self._done[action] for action in ACTIONS},
            "leader": self._settings.pod_name,
        }
        if await self._records.store.write({STATS: json.dumps(stats)}, at=self._leader.condition):
            self._done, self._errors = Counter(), 0
        figures.CYCLES.labels("done").inc()


def _tell(known: Everything) -> None:
    for status in (ACTIVE, INACTIVE):
        figures.NODES.labels(status).set(sum(node.status == status for node in known.nodes.values()))
    for status in _STATES:
        figures.WORKLOADS.labels(status).set(sum(one.status == status for one in known.workloads.values()))
