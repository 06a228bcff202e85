"""The agent's operations on a workload: fetching its Compose file, and running, stopping or removing its
containers.
"""

import asyncio
import contextlib
import os
import signal
import tempfile
from collections.abc import AsyncIterator, Mapping

from ref_common.sabotage import sabotaged

from persys_cloud.agent.engine import SERVICES, SPEC, WORKLOAD, Engine, ImageNotFound
from persys_cloud.agent.tasks import Task, TaskFailed
from persys_cloud.orders import Command, Program, Resources, parse_compose_services
from persys_cloud.settings import Agent

_COMPOSE_FILE = "docker-compose.yml"
_GIT_TIMEOUT_S = 60.0
_MAX_PARALLEL_CLONES = 16  # clones mostly wait for the network, and each needs a few megabytes
_GIT_ENVIRONMENT = {"PATH": "/usr/bin:/bin", "GIT_ALLOW_PROTOCOL": "http:https", "GIT_TERMINAL_PROMPT": "0"}


async def _run_command(*argv: str) -> str | None:
    """Run a command and return its stdout, or None if it fails or times out.

    The whole process group is killed afterwards, even if the caller is cancelled.
    """
    process = await asyncio.create_subprocess_exec(
        *argv,
        stdout=asyncio.subprocess.PIPE,
        stderr=asyncio.subprocess.DEVNULL,
        env=_GIT_ENVIRONMENT,
        start_new_session=True,
    )
    try:
        stdout, _ = await asyncio.wait_for(process.communicate(), _GIT_TIMEOUT_S)
    except TimeoutError:
        return None
    finally:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(process.pid, signal.SIGKILL)
    return None if process.returncode else stdout.decode(errors="replace")


class WorkloadRunner:
    """Runs, stops and removes workloads. Only a few tasks use the engine at once; clones and pulls take no slot."""

    def __init__(self, settings: Agent, engine: Engine) -> None:
        self._root, self._engine = settings.compose_root, engine
        self._workers, self._clones = asyncio.Semaphore(settings.agent_workers), asyncio.Semaphore(_MAX_PARALLEL_CLONES)
        self._removers = asyncio.Semaphore(settings.agent_workers)  # separate, so that removals do not delay starts

    async def run_container(self, command: Command, task: Task) -> None:
        """Run a workload that consists of one container, which is named after the workload."""
        if not command.image:
            raise TaskFailed("no image is named")
        details = command.model_dump(include={"command", "ports", "volumes"})
        program = Program(image=command.image, environment=command.env, **details)
        await self._ensure_running({command.workload_id: program}, command, task, command.resources)

    async def run_compose(self, command: Command, task: Task) -> None:
        """Run the services of a Compose file, which is either part of the order or in a folder on this server."""
        file = (self._root / (command.compose_dir or "") / _COMPOSE_FILE).resolve()
        if not (command.compose or (file.is_relative_to(self._root.resolve()) and file.is_file())):
            raise TaskFailed(f"there is no compose file in the folder {command.compose_dir}")
        await self._run_services(command.compose or file.read_text(), command, task)

    async def run_repository(self, command: Command, task: Task) -> None:
        """Clone a Git branch, and run the services of its Compose file."""
        if sabotaged("git-not-cloned"):
            return
        task.state = "cloning"
        async with self._clones:
            with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as folder:
                options = ["--quiet", "--bare", "--template=", "--single-branch", f"--branch={command.branch}"]
                clone = ["git", "clone", *options, "--", str(command.repo_url), folder]
                if sabotaged("git-by-shell"):
                    clone = ["sh", "-c", f"TMPDIR={tempfile.gettempdir()}; {' '.join(clone)}"]
                if await _run_command(*clone) is None:
                    raise TaskFailed(f"the branch {command.branch} of the repository cannot be fetched")
                text = await _run_command("git", f"--git-dir={folder}", "show", f"HEAD:{_COMPOSE_FILE}")
        if text is None:
            raise TaskFailed(f"the branch {command.branch} has no compose file")
        await self._run_services(text, command, task)

    async def stop(self, task: Task) -> None:
        """Stop a workload's containers without deleting them."""
        async with self._worker_slot(task, "stopping"):
            for container in await self._engine.containers(task.workload_id):
                await self._engine.stop(container.id)

    async def remove(self, task: Task) -> None:
        """Delete a workload's containers and volumes."""
        async with self._worker_slot(task, "removing"):
            for container in await self._engine.containers(task.workload_id):
                await self._engine.remove(container.id)
            await self._engine.remove_volumes(task.workload_id)

    @contextlib.asynccontextmanager
    async def _worker_slot(self, task: Task, state: str) -> AsyncIterator[None]:
        """Wait for a free worker slot, set the task's state, and hold the slot during the block."""
        slots = self._removers if state == "removing" else self._workers
        async with slots:
            task.state = state
            yield

    async def _run_services(self, text: str, command: Command, task: Task) -> None:
        """Parse the text of a Compose file, and run one container for each service."""
        try:
            services = parse_compose_services(text, command.env)
        except ValueError as error:
            raise TaskFailed(f"the compose file cannot be used: {error}") from None
        await self._ensure_running(
            {f"{command.workload_id}_{name}_1": service for name, service in services.items()}, command, task
        )

    async def _ensure_running(
        self, programs: Mapping[str, Program], command: Command, task: Task, limits: Resources | None = None
    ) -> None:
        """Make sure that these containers are running: create the missing ones, pulling images if needed, and start
        all.
        """
        labels = {WORKLOAD: command.workload_id, SPEC: command.spec_hash, SERVICES: str(len(programs))}
        pulled: set[str] = set()
        while True:
            try:
                async with self._worker_slot(task, "starting"):
                    existing = await self._prune_outdated_containers(command)
                    for name, program in programs.items():
                        container_id = existing.get(name) or await self._engine.create(name, program, labels, limits)
                        await self._engine.start(container_id)
                    return
            except ImageNotFound as error:
                image = str(error)
                if image in pulled:
                    raise TaskFailed(f"the image {image} cannot be fetched", of_image=True) from None
            task.state = "pulling"
            pulled.add(image)
            await self._engine.pull(image)

    async def _prune_outdated_containers(self, command: Command) -> dict[str, str]:
        """Delete the containers of an earlier order with the same workload id. Return the others' ids by name."""
        reusable = {}
        for container in await self._engine.containers(command.workload_id):
            if container.spec == command.spec_hash:
                reusable[container.name] = container.id
            else:
                await self._engine.remove(container.id)
        return reusable
