"""Starts the small services against which `ref_common` is tested."""

from __future__ import annotations

import json
import signal
import subprocess
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import httpx
import pytest
from ref_testing import PROCESS_TIMEOUT_S, PYTHON, free_port, image_environment


class Program:
    """A service running as a local process, with its log and an HTTP client for it."""

    def __init__(self, folder: Path, script: str, **settings: str) -> None:
        self.folder, self.port = folder, free_port()
        self._log = folder / "log"
        self.environment = {
            **image_environment(),
            "HOSTNAME": "small-0",
            "PORT": str(self.port),
            "OTHER_PORT": str(free_port()),
            "DRAIN_S": "0",
            **settings,
        }
        command = [PYTHON, Path(__file__).with_name(script)]
        with self._log.open("w") as log:
            self.process = subprocess.Popen(command, cwd=folder, env=self.environment, stdout=log, stderr=log)
        self.client = httpx.Client(base_url=f"http://127.0.0.1:{self.port}", trust_env=False)

    @property
    def text(self) -> str:
        """Everything that the process has written to stdout and stderr."""
        return self._log.read_text()

    def events(self, name: str) -> list[dict[str, Any]]:
        """Return the parsed log lines that have this event name."""
        complete_lines, _, _unfinished = self.text.rpartition("\n")
        lines = [json.loads(line) for line in complete_lines.splitlines()]
        return [line for line in lines if line["event"] == name]

    def answers(self) -> bool:
        """Return whether /livez responds with 200. Fail the test if the process has exited."""
        assert self.process.poll() is None, self.text
        return self.client.get("/livez").status_code == 200

    def end(self) -> int:
        """Send SIGTERM, and return the exit code."""
        self.process.send_signal(signal.SIGTERM)
        return self.process.wait(PROCESS_TIMEOUT_S)


@pytest.fixture(scope="module")
def start(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Callable[..., Program]]:
    """Yield a function that starts a script with environment variables. All are killed after the module's tests."""
    started: list[Program] = []

    def start_program(script: str, **settings: str) -> Program:
        started.append(Program(tmp_path_factory.mktemp("program"), script, **settings))
        return started[-1]

    yield start_program
    for program in started:
        program.client.close()
        program.process.kill()
        program.process.wait()
