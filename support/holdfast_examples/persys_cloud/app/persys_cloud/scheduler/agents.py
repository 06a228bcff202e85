"""The agents as a scheduler calls them."""

import logging
from collections import defaultdict
from dataclasses import dataclass, field
from typing import Any

import httpx
from ref_common import calls, log

from persys_cloud.orders import COMPOSE, CONTAINER, REPOSITORY, Command
from persys_cloud.scheduler.records import Node, Workload
from persys_cloud.settings import Scheduler
from persys_cloud.signatures import Signatures
from persys_cloud.web import KeptConnections

_RUN = {CONTAINER: "/docker/run", COMPOSE: "/compose/run", REPOSITORY: "/compose/clone"}
_AS_ORDERED = {"spec_hash", "image", "command", "ports", "volumes", "resources", "compose", "compose_dir", "branch"}


@dataclass
class Seen:
    """What a server has of one workload, as its agent tells it."""

    containers: list[Any] = field(default_factory=list)
    task: dict[str, Any] = field(default_factory=dict)

    @property
    def doing(self) -> str:
        """The kind of the task that is under way; empty without one."""
        return "" if self.task.get("state", "failed") == "failed" else str(self.task["kind"])

    @property
    def running(self) -> int:
        """How many containers run."""
        return sum(one["status"] == "running" for one in self.containers)

    @property
    def ending(self) -> bool:
        """Whether the engine is stopping or removing a container."""
        return any(one["status"] in ("stopping", "removing") for one in self.containers)

    @property
    def whole(self) -> bool:
        """Whether every service runs."""
        return bool(self.containers) and self.running == self.containers[0]["services"]

    @property
    def exit_code(self) -> int | None:
        """Of a container that has run and ended; None without one."""
        return next((one["exitCode"] for one in self.containers if one["status"] in ("exited", "stopped")), None)


class Agents:
    """No call raises: an agent that does not answer is asked again at the next look."""

    def __init__(self, settings: Scheduler, signed: Signatures) -> None:
        self._client, self._signed = calls.client("", settings.agent_timeout_s, transport=KeptConnections()), signed

    async def look(self, node: Node) -> dict[str, Seen] | None:
        """Workload -> what the server has of it; None when it does not tell."""
        told = await self._ask(node, "GET", "/docker/list?all=true")
        if told is None:
            return None
        found: dict[str, Seen] = defaultdict(Seen)
        for container in told["result"]:
            found[container["workloadId"]].containers.append(container)
        for task in told["tasks"]:
            found[task["workloadId"]].task = task
        return dict(found)

    async def hand_over(self, node: Node, workload: Workload) -> bool:
        """Tell an agent how a workload is wanted; whether it has heard it."""
        if workload.desired_state != "Running":
            return await self.end(node, workload.id, "stop" if workload.desired_state == "Stopped" else "remove")
        details = workload.model_dump(include=_AS_ORDERED)
        command = Command(workload_id=workload.id, env=workload.env_vars, repo_url=workload.git_repo, **details)
        return await self._tell(node, workload.id, _RUN[workload.type], command.model_dump(exclude_none=True))

    async def end(self, node: Node, workload_id: str, how: str) -> bool:
        """Tell an agent to stop or to remove a workload; whether it has heard it."""
        return await self._tell(node, workload_id, f"/docker/{how}/{workload_id}")

    async def output(self, node: Node, workload_id: str, lines: int) -> Any:
        """`logs` and `truncated` of a workload; None when the server does not tell."""
        return await self._ask(node, "GET", f"/docker/logs/{workload_id}?tail={lines}")

    async def _tell(self, node: Node, workload_id: str, path: str, told: Any = None) -> bool:
        which = {"workload_id": workload_id, "node_id": node.node_id}
        log.event("handover", "an agent is told of a workload", **which)
        heard = await self._ask(node, "POST", path, told) is not None
        if not heard:
            log.event("handover_failed", "the agent has not heard it", logging.WARNING, **which)
        return heard

    async def _ask(self, node: Node, method: str, target: str, told: Any = None) -> Any:
        try:
            url = f"http://{node.ip_address}:{node.agent_port}{target}"
            return (await self._signed.send(self._client, node.node_id, method, url, told)).raise_for_status().json()
        except (httpx.HTTPError, httpx.InvalidURL, ValueError):
            return None
