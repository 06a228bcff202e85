"""Starts the agent, which registers its server and sends heartbeats as long as its container engine responds."""

import logging
import time
from datetime import UTC, datetime
from http import HTTPStatus

from ref_common import log
from ref_common.background import run_periodically
from ref_common.pages import application
from ref_common.sabotage import sabotaged
from ref_common.web import Service

from persys_cloud.agent.api import AgentApi
from persys_cloud.agent.engine import Engine
from persys_cloud.client import Client
from persys_cloud.documented import as_documented
from persys_cloud.settings import Agent
from persys_cloud.signatures import SCHEDULERS, MessageSigner

_HEARTBEAT_TIMEOUT_S = 1.0  # short, because the next heartbeat may reach another scheduler
_POLL_S = 0.5  # between checks whether a heartbeat is due; after a failure, one is due immediately


class Membership:
    """Keeps this server registered with the schedulers."""

    def __init__(self, settings: Agent, engine: Engine, signer: MessageSigner) -> None:
        self._settings, self._engine, self._signer = settings, engine, signer
        self._client = Client(_HEARTBEAT_TIMEOUT_S)
        self._registered = self._ever_registered = False
        self._next_heartbeat_at = 0.0  # on the monotonic clock

    async def ready(self) -> str:
        """Return why the agent is not ready, or "" if it is.

        Once registered, it stays ready without the schedulers.
        """
        if not await self._engine.ping():
            return "the container engine does not answer"
        return "" if self._ever_registered else "no scheduler has registered this server yet"

    async def report(self) -> None:
        """If a message is due and the engine responds, register this server or send its heartbeat."""
        if time.monotonic() < self._next_heartbeat_at or not await self._engine.ping():
            return
        if not self._ever_registered and sabotaged("clean-start"):
            for container in await self._engine.list_containers({}):
                await self._engine.remove(container.id)
        name, started = self._settings.pod_name, time.monotonic()
        message = {"nodeId": name, "timestamp": datetime.now(UTC).isoformat(timespec="milliseconds")}
        path, details = (
            ("/nodes/heartbeat", {}) if self._registered else ("/nodes/register", self._registration_fields())
        )
        url = self._settings.central_url.rstrip("/") + path
        response = await self._signer.send(self._client, SCHEDULERS, "POST", url, message | details)
        if response.status == HTTPStatus.NOT_FOUND:
            log.event("node_forgotten", "the schedulers do not know this server any more", logging.WARNING)
            self._registered = False
            return
        interval_s = response.successful_json()["heartbeatIntervalSeconds"]
        self._registered = self._ever_registered = True
        self._next_heartbeat_at = started + interval_s - _POLL_S

    def _registration_fields(self) -> dict[str, object]:
        """Return this server's address, capacity and labels for its registration."""
        settings, name = self._settings, self._settings.pod_name
        labels = settings.node_labels.get(name, settings.node_labels.get("*", {}))
        return {
            "ipAddress": settings.pod_ip,
            "agentPort": settings.port,
            "hostname": name,
            "totalCpu": settings.node_cpu,
            "totalMemory": settings.node_memory_mb,
            "labels": labels if settings.documented_only else {**labels, "node": name},
        }


def main() -> None:
    """Serve until SIGTERM."""
    settings = Agent.load()
    engine, signer = Engine(settings.engine_socket), MessageSigner(settings, settings.pod_name)
    membership = Membership(settings, engine, signer)
    service = Service(settings, membership.ready)
    app = application(AgentApi(settings, engine, signer).routes(), run_periodically(membership.report, _POLL_S))
    service.run((as_documented(service.wrap(app), settings), settings.port), host=settings.listen_address)


if __name__ == "__main__":
    main()
