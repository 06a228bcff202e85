"""Servers come by registering, and count as lost when their heartbeats stay out."""

import json
import logging
from typing import Any

from ref_common import log
from ref_common.errors import Refusal
from ref_common.pages import taken
from starlette.requests import Request
from starlette.responses import JSONResponse, Response

from persys_cloud import signatures
from persys_cloud.scheduler.records import ACTIVE, INACTIVE, Heartbeat, Node, Records, Registration, age, now
from persys_cloud.scheduler.roles import Leadership
from persys_cloud.settings import Scheduler
from persys_cloud.store import ABSENT
from persys_cloud.web import body_of


class Servers:
    """The two pages for agents, and the leader's look at who has fallen silent."""

    def __init__(
        self, settings: Scheduler, records: Records, signed: signatures.Signatures, leader: Leadership
    ) -> None:
        self._settings, self._records, self._signed, self._leader = settings, records, signed, leader

    async def register(self, request: Request) -> Response:
        """A server says what it is, also one that was known before."""
        told, signed_at = await self._believed(request, Registration)
        known = await self._records.node(told["nodeId"])
        node = Node.model_validate({"revision": known.revision if known else ABSENT, **told})
        answer = await self._heard(node, known, signed_at)
        log.event("node_registered", "a server has registered", node_id=node.node_id)
        return answer

    async def heartbeat(self, request: Request) -> Response:
        """A server says that it is still there."""
        told, signed_at = await self._believed(request, Heartbeat)
        if not (known := await self._records.node(told["nodeId"])):
            raise Refusal(404, "unknown_node", "This server has not registered.")
        return await self._heard(known, known, signed_at)

    async def _believed(self, request: Request, shape: type[Heartbeat]) -> tuple[dict[str, Any], int | None]:
        """The fields of a message that are kept, and when it was signed. Raises Refusal."""
        body = await body_of(request)
        if not self._settings.registration_checks:
            return {name: value for name, value in json.loads(body).items() if name != "timestamp"}, None
        stamp = self._signed.check(request, body)
        message = taken(shape, body)
        if message.node_id != stamp.sender:
            raise signatures.refusal("auth_sender")
        return message.model_dump(mode="json", exclude={"timestamp"}), int(stamp.timestamp)

    async def _heard(self, node: Node, known: Node | None, signed_at: int | None) -> Response:
        """Each message must be later than the one before: so schedulers need no common list of those that came."""
        if known and signed_at and signed_at <= known.last_timestamp and self._settings.replay_check:
            raise signatures.refusal("auth_replayed")
        alive = {"status": ACTIVE, "inactive_since": None, "last_heartbeat": now(), "last_timestamp": signed_at or 0}
        if not await self._records.save(node.model_copy(update=alive)):
            raise Refusal(409, "changed_meanwhile", "Somebody else was quicker. Please try again.")
        interval = self._settings.heartbeat_interval_s
        return JSONResponse({"nodeId": node.node_id, "status": ACTIVE, "heartbeatIntervalSeconds": interval})

    async def check(self) -> None:
        """Mark those that are silent, forget those that have been so for long, and keep the names in DNS true."""
        if not self._leader.leads:
            return
        seen, settings, store = await self._records.everything(), self._settings, self._records.store
        used = {one.node_id for one in seen.workloads.values()}
        for node in seen.nodes.values():
            silent_s = min(age(node.last_heartbeat), self._leader.watching_s)
            if node.status == ACTIVE and silent_s > settings.node_lost_after_s:
                lost = node.model_copy(update={"status": INACTIVE, "inactive_since": now()})
                if await self._records.save(lost, self._leader.condition):
                    log.event("node_inactive", "a server is silent", logging.WARNING, node_id=node.node_id)
            elif (
                node.inactive_since
                and age(node.inactive_since) > settings.node_forget_after_s
                and node.node_id not in used
            ):
                await store.write({}, [node.key], at={node.key: node.revision, **self._leader.condition})
        await self._name([node for node in seen.nodes.values() if node.status == ACTIVE])

    async def _name(self, active: list[Node]) -> None:
        """The entries with a port are those of schedulers."""
        folder, ttl = f"{self._settings.names}/", self._settings.announce_ttl_s
        (entries,) = await self._records.store.read(folder)
        present = {folder + name: one.value for name, one in entries.items() if "port" not in json.loads(one.value)}
        wanted = {folder + node.node_id: json.dumps({"host": node.ip_address, "ttl": ttl}) for node in active}
        if present != wanted:
            await self._records.store.write(wanted, present.keys() - wanted.keys(), at=self._leader.condition)
