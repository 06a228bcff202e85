"""The scheduler's client for the agents."""

import logging
import shlex
from collections import defaultdict
from dataclasses import dataclass, field
from typing import Any

from ref_common import log

from persys_cloud.client import CallFailed, Client
from persys_cloud.orders import COMPOSE, CONTAINER, REPOSITORY, Command
from persys_cloud.scheduler.records import Node, Workload
from persys_cloud.settings import Scheduler
from persys_cloud.signatures import MessageSigner

_RUN_PATHS = {CONTAINER: "/docker/run", COMPOSE: "/compose/run", REPOSITORY: "/compose/clone"}
_FORWARDED_FIELDS = {
    "spec_hash",
    "image",
    "ports",
    "volumes",
    "resources",
    "compose",
}


@dataclass
class WorkloadReport:
    """An agent's report on one workload: its containers and its current task."""

    containers: list[Any] = field(default_factory=list)
    task: dict[str, Any] = field(default_factory=dict)

    @property
    def active_task_kind(self) -> str:
        """The kind of the task in progress ("run", "stop" or "remove"), or "" if there is none."""
        return "" if self.task.get("state", "failed") == "failed" else str(self.task["kind"])

    @property
    def running_count(self) -> int:
        """The number of running containers."""
        return sum(container["status"] == "running" for container in self.containers)

    @property
    def is_stopping(self) -> bool:
        """Whether the engine is stopping or removing a container."""
        return any(container["status"] in ("stopping", "removing") for container in self.containers)

    @property
    def all_running(self) -> bool:
        """Whether all of the workload's services are running."""
        return bool(self.containers) and self.running_count == self.containers[0]["services"]

    @property
    def exit_code(self) -> int | None:
        """The exit code of the first container that has exited, or None if none has."""
        return next(
            (container["exitCode"] for container in self.containers if container["status"] in ("exited", "stopped")),
            None,
        )


class AgentClient:
    """A client for the agents. Failures do not raise, because the next reconciliation round retries anyway."""

    def __init__(self, settings: Scheduler, signer: MessageSigner) -> None:
        self._client, self._signer = Client(settings.agent_timeout_s), signer

    async def list_workloads(self, node: Node) -> dict[str, WorkloadReport] | None:
        """Return an agent's report on each workload by id, or None if the request fails."""
        body = await self._request(node, "GET", "/docker/list?all=true")
        if body is None:
            return None
        reports: dict[str, WorkloadReport] = defaultdict(WorkloadReport)
        for container in body["result"]:
            reports[container["workloadId"]].containers.append(container)
        for task in body["tasks"]:
            reports[task["workloadId"]].task = task
        return dict(reports)

    async def send_desired_state(self, node: Node, workload: Workload) -> bool:
        """Tell an agent to bring a workload into its desired state. Return whether it accepted the command."""
        if workload.desired_state != "Running":
            return await self.stop_or_remove(
                node, workload.id, "stop" if workload.desired_state == "Stopped" else "remove"
            )
        details = workload.model_dump(include=_FORWARDED_FIELDS)
        command = Command(
            workload_id=workload.id,
            env=workload.env_vars,
            command=shlex.split(workload.command),
            compose_dir=workload.local_path,
            repo_url=workload.git_repo,
            branch=workload.git_branch,
            **details,
        )
        return await self._send_command(
            node, workload.id, _RUN_PATHS[workload.type], command.model_dump(exclude_none=True)
        )

    async def stop_or_remove(self, node: Node, workload_id: str, action: str) -> bool:
        """Tell an agent to "stop" or "remove" a workload. Return whether it accepted the command."""
        return await self._send_command(node, workload_id, f"/docker/{action}/{workload_id}")

    async def output(self, node: Node, workload_id: str, lines: int) -> Any:
        """Return a workload's output as JSON with `logs` and `truncated`, or None if the request fails."""
        return await self._request(node, "GET", f"/docker/logs/{workload_id}?tail={lines}")

    async def _send_command(self, node: Node, workload_id: str, path: str, body: Any = None) -> bool:
        """Log a command and POST it to an agent. Return whether the agent accepted it."""
        log_fields = {"workload_id": workload_id, "node_id": node.node_id}
        log.event("handover", "an agent is told of a workload", **log_fields)
        accepted = await self._request(node, "POST", path, body) is not None
        if not accepted:
            log.event("handover_failed", "the agent has not heard it", logging.WARNING, **log_fields)
        return accepted

    async def _request(self, node: Node, method: str, target: str, body: Any = None) -> Any:
        """Send a signed request to an agent, and return its JSON response, or None on any error."""
        try:
            url = f"http://{node.ip_address}:{node.agent_port}{target}"
            return (await self._signer.send(self._client, node.node_id, method, url, body)).successful_json()
        except (CallFailed, ValueError):
            return None
