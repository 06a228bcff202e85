"""Starts small programs for the tests of the common package."""

from __future__ import annotations

import json
import signal
import subprocess
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import httpx
import pytest
from ref_testing import LONGEST_S, PYTHON, free_port, surroundings


class Program:
    """A running program, what it wrote, and a client for its port."""

    def __init__(self, folder: Path, script: str, **settings: str) -> None:
        self.folder, self.port = folder, free_port()
        self._log = folder / "log"
        self.environment = {
            **surroundings(),
            "HOSTNAME": "small-0",
            "PORT": str(self.port),
            "OTHER_PORT": str(free_port()),
            "DRAIN_S": "0",
            **settings,
        }
        words = [PYTHON, Path(__file__).with_name(script)]
        with self._log.open("w") as log:
            self.process = subprocess.Popen(words, cwd=folder, env=self.environment, stdout=log, stderr=log)
        self.client = httpx.Client(base_url=f"http://127.0.0.1:{self.port}", trust_env=False)

    @property
    def text(self) -> str:
        """Everything that it wrote."""
        return self._log.read_text()

    def events(self, name: str) -> list[dict[str, Any]]:
        """Its log lines of one kind."""
        whole, _, _unfinished = self.text.rpartition("\n")
        lines = [json.loads(line) for line in whole.splitlines()]
        return [line for line in lines if line["event"] == name]

    def answers(self) -> bool:
        """Whether it serves; fails when it has ended instead."""
        assert self.process.poll() is None, self.text
        return self.client.get("/livez").status_code == 200

    def end(self) -> int:
        """Ask it to end; its exit code."""
        self.process.send_signal(signal.SIGTERM)
        return self.process.wait(LONGEST_S)


@pytest.fixture(scope="module")
def start(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Callable[..., Program]]:
    """Starts programs, settings as keywords, and ends them when the tests of a file are over."""
    started: list[Program] = []

    def begin(script: str, **settings: str) -> Program:
        started.append(Program(tmp_path_factory.mktemp("program"), script, **settings))
        return started[-1]

    yield begin
    for program in started:
        program.client.close()
        program.process.kill()
        program.process.wait()
