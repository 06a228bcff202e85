"""What the agent does for a workload: fetch its description, and run, stop or remove its containers."""

import asyncio
import contextlib
import os
import signal
import tempfile
from collections.abc import AsyncIterator, Mapping

from ref_common.sabotage import sabotaged

from persys_cloud.agent.engine import SERVICES, SPEC, WORKLOAD, Engine, NoImage
from persys_cloud.agent.tasks import Failed, Task
from persys_cloud.orders import Command, Program, Resources, services_of
from persys_cloud.settings import Agent

_FILE = "compose.yaml"
_GIT_S = 60.0  # for one clone
_CLONES = 16  # at the same time: they wait for others, and each takes a few megabytes
_GIT = {"PATH": "/usr/bin:/bin", "GIT_ALLOW_PROTOCOL": "http:https", "GIT_TERMINAL_PROMPT": "0"}


async def _output_of(*words: str) -> str | None:
    """What a program prints, None when it fails. It ends with whoever waits for it, and so do its helpers."""
    process = await asyncio.create_subprocess_exec(
        *words, stdout=asyncio.subprocess.PIPE, stderr=asyncio.subprocess.DEVNULL, env=_GIT, start_new_session=True
    )
    try:
        printed, _ = await asyncio.wait_for(process.communicate(), _GIT_S)
    except TimeoutError:
        return None
    finally:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(process.pid, signal.SIGKILL)
    return None if process.returncode else printed.decode(errors="replace")


class Work:
    """Only a few tasks use the engine at a time; waiting for a repository or a registry holds up nobody."""

    def __init__(self, settings: Agent, engine: Engine) -> None:
        self._root, self._engine = settings.compose_root, engine
        self._workers, self._clones = asyncio.Semaphore(settings.agent_workers), asyncio.Semaphore(_CLONES)
        self._removers = asyncio.Semaphore(settings.agent_workers)  # of their own: no start waits for many removals

    async def run_container(self, command: Command, task: Task) -> None:
        """A single container, which is called like its workload."""
        if not command.image:
            raise Failed("no image is named")
        details = command.model_dump(include={"command", "ports", "volumes"})
        program = Program(image=command.image, environment=command.env, **details)
        await self._run({command.workload_id: program}, command, task, command.resources)

    async def run_compose(self, command: Command, task: Task) -> None:
        """The services of a compose file that came with the order, or that lies on the server."""
        file = (self._root / (command.compose_dir or "") / _FILE).resolve()
        if not (command.compose or (file.is_relative_to(self._root.resolve()) and file.is_file())):
            raise Failed(f"there is no compose file in the folder {command.compose_dir}")
        await self._run_services(command.compose or file.read_text(), command, task)

    async def run_repository(self, command: Command, task: Task) -> None:
        """The services of the compose file in a branch."""
        if sabotaged("git-not-cloned"):
            return
        task.state = "cloning"
        async with self._clones:
            with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as folder:
                options = ["--quiet", "--bare", "--template=", "--single-branch", f"--branch={command.branch}"]
                clone = ["git", "clone", *options, "--", str(command.repo_url), folder]
                if sabotaged("git-by-shell"):
                    clone = ["sh", "-c", f"TMPDIR={tempfile.gettempdir()}; {' '.join(clone)}"]
                if await _output_of(*clone) is None:
                    raise Failed(f"the branch {command.branch} of the repository cannot be fetched")
                text = await _output_of("git", f"--git-dir={folder}", "show", f"HEAD:{_FILE}")
        if text is None:
            raise Failed(f"the branch {command.branch} has no compose file")
        await self._run_services(text, command, task)

    async def stop(self, task: Task) -> None:
        """Its containers stay."""
        async with self._worker(task, "stopping"):
            for one in await self._engine.containers(task.workload_id):
                await self._engine.stop(one.id)

    async def remove(self, task: Task) -> None:
        """Nothing of it stays."""
        async with self._worker(task, "removing"):
            for one in await self._engine.containers(task.workload_id):
                await self._engine.remove(one.id)
            await self._engine.remove_volumes(task.workload_id)

    @contextlib.asynccontextmanager
    async def _worker(self, task: Task, state: str) -> AsyncIterator[None]:
        async with self._removers if state == "removing" else self._workers:
            task.state = state
            yield

    async def _run_services(self, text: str, command: Command, task: Task) -> None:
        try:
            services = services_of(text, command.env)
        except ValueError as error:
            raise Failed(f"the compose file cannot be used: {error}") from None
        await self._run({f"{command.workload_id}_{name}_1": one for name, one in services.items()}, command, task)

    async def _run(
        self, programs: Mapping[str, Program], command: Command, task: Task, limits: Resources | None = None
    ) -> None:
        """What runs is left alone, what has stopped is started, and what is missing is made."""
        labels = {WORKLOAD: command.workload_id, SPEC: command.spec_hash, SERVICES: str(len(programs))}
        pulled: set[str] = set()
        while True:
            try:
                async with self._worker(task, "starting"):
                    there = await self._fitting(command)
                    for name, program in programs.items():
                        await self._engine.start(
                            there.get(name) or await self._engine.create(name, program, labels, limits)
                        )
                    return
            except NoImage as lacking:
                if (image := str(lacking)) in pulled:
                    raise Failed(f"the image {image} cannot be fetched", of_image=True) from None
            task.state = "pulling"
            pulled.add(image)
            await self._engine.pull(image)

    async def _fitting(self, command: Command) -> dict[str, str]:
        """Name -> id of the workload's containers; those of an earlier order with the same id are removed."""
        found = await self._engine.containers(command.workload_id)
        for one in (one for one in found if one.spec != command.spec_hash):
            await self._engine.remove(one.id)
        return {one.name: one.id for one in found if one.spec == command.spec_hash}
