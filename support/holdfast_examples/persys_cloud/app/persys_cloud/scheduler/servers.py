"""Tracks the servers. They join by registering, and become inactive when their heartbeats stop."""

import json
import logging
from typing import Any

from ref_common import log
from ref_common.errors import ServiceError
from ref_common.pages import validate_input
from starlette.requests import Request
from starlette.responses import JSONResponse, Response

from persys_cloud import signatures
from persys_cloud.scheduler.records import ACTIVE, INACTIVE, Heartbeat, Node, Records, Registration, age, now
from persys_cloud.scheduler.roles import Leadership
from persys_cloud.settings import Scheduler
from persys_cloud.store import ABSENT
from persys_cloud.web import read_body


class ServerRegistry:
    """Handles the agents' registrations and heartbeats, and detects the servers whose heartbeats have stopped."""

    def __init__(
        self, settings: Scheduler, records: Records, signer: signatures.MessageSigner, leader: Leadership
    ) -> None:
        self._settings, self._records, self._signer, self._leader = settings, records, signer, leader

    async def register(self, request: Request) -> Response:
        """Register a server, or replace the record of one that has registered before."""
        fields, signed_at = await self._authenticate(request, Registration)
        stored = await self._records.node(fields["nodeId"])
        node = Node.model_validate({"revision": stored.revision if stored else ABSENT, **fields})
        response = await self._mark_alive(node, stored, signed_at)
        log.event("node_registered", "a server has registered", node_id=node.node_id)
        return response

    async def heartbeat(self, request: Request) -> Response:
        """Record a registered server's heartbeat."""
        fields, signed_at = await self._authenticate(request, Heartbeat)
        stored = await self._records.node(fields["nodeId"])
        if not stored:
            raise ServiceError(404, "unknown_node", "This server has not registered.")
        return await self._mark_alive(stored, stored, signed_at)

    async def _authenticate(self, request: Request, model: type[Heartbeat]) -> tuple[dict[str, Any], int | None]:
        """Verify and parse an agent's message, or raise `ServiceError`.

        Return the fields to store, and the signature's timestamp in milliseconds (None if the checks are off).
        """
        body = await read_body(request)
        if not self._settings.registration_checks:
            return {name: value for name, value in json.loads(body).items() if name != "timestamp"}, None
        stamp = self._signer.check(request, body)
        message = validate_input(model, body)
        if message.node_id != stamp.sender:
            raise signatures.record_auth_failure("auth_sender")
        return message.model_dump(mode="json", exclude={"timestamp"}), int(stamp.timestamp)

    async def _mark_alive(self, node: Node, stored: Node | None, signed_at: int | None) -> Response:
        """Save a server as active, and return the response to its agent.

        Each message must be newer than the previous one. That prevents replays without a nonce list shared by all
        schedulers.
        """
        if stored and signed_at and signed_at <= stored.last_timestamp and self._settings.replay_check:
            raise signatures.record_auth_failure("auth_replayed")
        alive = {"status": ACTIVE, "inactive_since": None, "last_heartbeat": now(), "last_timestamp": signed_at or 0}
        if not await self._records.save(node.model_copy(update=alive)):
            raise ServiceError(409, "changed_meanwhile", "Somebody else was quicker. Please try again.")
        interval = self._settings.heartbeat_interval_s
        return JSONResponse({"nodeId": node.node_id, "status": ACTIVE, "heartbeatIntervalSeconds": interval})

    async def check(self) -> None:
        """As the leader, mark servers without heartbeats as inactive, delete long-inactive empty ones, and
        update DNS.
        """
        if not self._leader.is_leader:
            return
        snapshot, settings, store = await self._records.read_snapshot(), self._settings, self._records.store
        used = {workload.node_id for workload in snapshot.workloads.values()}
        for node in snapshot.nodes.values():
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
                await store.write({}, [node.key], if_revisions={node.key: node.revision, **self._leader.condition})
        await self._sync_dns_entries([node for node in snapshot.nodes.values() if node.status == ACTIVE])

    async def _sync_dns_entries(self, active: list[Node]) -> None:
        """Make the servers' DNS entries match the active servers.

        Entries with a port belong to schedulers, and stay.
        """
        prefix, ttl = f"{self._settings.dns_key_prefix}/", self._settings.announce_ttl_s
        (entries,) = await self._records.store.read(prefix)
        current = {
            prefix + name: entry.value for name, entry in entries.items() if "port" not in json.loads(entry.value)
        }
        wanted = {prefix + node.node_id: json.dumps({"host": node.ip_address, "ttl": ttl}) for node in active}
        if current != wanted:
            await self._records.store.write(wanted, current.keys() - wanted.keys(), if_revisions=self._leader.condition)
