"""Starts the agent, which tells the schedulers of its server for as long as its engine works."""

import logging
import time
from datetime import UTC, datetime

import httpx
from ref_common import calls, log
from ref_common.background import again_and_again
from ref_common.pages import application
from ref_common.sabotage import sabotaged
from ref_common.web import Service

from persys_cloud.agent.engine import Engine
from persys_cloud.agent.pages import Pages
from persys_cloud.settings import Agent
from persys_cloud.signatures import SCHEDULERS, Signatures
from persys_cloud.web import KeptConnections

_CALL_S = 1.0  # for a heartbeat: the next one may reach another scheduler
_LOOK_S = 0.5  # between two looks whether one is due; after a failure it is due at once


class Membership:
    """The server as the schedulers know it."""

    def __init__(self, settings: Agent, engine: Engine, signed: Signatures) -> None:
        self._settings, self._engine, self._signed = settings, engine, signed
        self._client = calls.client(settings.central_url, _CALL_S, transport=KeptConnections())
        self._known = self._ever_known = False
        self._due = 0.0  # on the monotonic clock

    async def ready(self) -> str:
        """Why the agent cannot work; schedulers that go away later are no reason."""
        if not await self._engine.answers():
            return "the container engine does not answer"
        return "" if self._ever_known else "no scheduler has registered this server yet"

    async def report(self) -> None:
        """Register, or send a heartbeat when one is due."""
        if time.monotonic() < self._due or not await self._engine.answers():
            return
        if not self._ever_known and sabotaged("clean-start"):
            for one in await self._engine.listed({}):
                await self._engine.remove(one.id)
        name, begun = self._settings.pod_name, time.monotonic()
        message = {"nodeId": name, "timestamp": datetime.now(UTC).isoformat(timespec="milliseconds")}
        path, more = ("/nodes/heartbeat", {}) if self._known else ("/nodes/register", self._described())
        answer = await self._signed.send(self._client, SCHEDULERS, "POST", path, message | more)
        if answer.status_code == httpx.codes.NOT_FOUND:
            log.event("node_forgotten", "the schedulers do not know this server any more", logging.WARNING)
            self._known = False
            return
        interval_s = answer.raise_for_status().json()["heartbeatIntervalSeconds"]
        self._known = self._ever_known = True
        self._due = begun + interval_s - _LOOK_S

    def _described(self) -> dict[str, object]:
        settings, name = self._settings, self._settings.pod_name
        labels = settings.node_labels.get(name, settings.node_labels.get("*", {}))
        return {
            "ipAddress": settings.pod_ip,
            "agentPort": settings.port,
            "hostname": name,
            "totalCpu": settings.node_cpu,
            "totalMemory": settings.node_memory_mb,
            "labels": {**labels, "node": name},
        }


def main() -> None:
    """Serve until SIGTERM."""
    settings = Agent.load()
    engine, signed = Engine(settings.engine_socket), Signatures(settings, settings.pod_name)
    membership = Membership(settings, engine, signed)
    service = Service(settings, membership.ready)
    pages = application(Pages(settings, engine, signed).routes(), again_and_again(membership.report, _LOOK_S))
    service.run((service.wrap(pages), settings.port), host=settings.listen_address)


if __name__ == "__main__":
    main()
