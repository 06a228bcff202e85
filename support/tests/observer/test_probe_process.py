"""A probe in a subprocess gives the same results, and an indeterminate one if the subprocess dies."""

from __future__ import annotations

import asyncio
import os
import signal
import socket
import time
from collections.abc import Coroutine
from typing import Any

import pytest

from holdfast.observer.agent.probe_process import ProbeProcess, probe_or_subprocess
from holdfast.observer.agent.probes import HttpProbe
from holdfast.stores.postgres.writer import DirectProbeSpec
from holdfast_examples.jewelry_shop.binding.customers import read_probe

_NOBODY_S = 5.0  # seconds that an attempt may take in which nobody answers


def probe(port: int) -> ProbeProcess:
    spec = DirectProbeSpec("direct", 20, "127.0.0.1", "u", "p", "d", "r7", port=port, connect_s=_NOBODY_S).spec()
    created = probe_or_subprocess(spec)
    assert isinstance(created, ProbeProcess)
    return created


async def exit_code(probe):
    while probe._process.get_returncode() is None:
        await asyncio.sleep(0.01)
    return probe._process.get_returncode()


async def ended(made: ProbeProcess) -> None:
    made.close()
    assert made._process is not None
    assert made._process.get_pipe_transport(0).is_closing(), "at once: the loop may end next"
    assert await exit_code(made) == -signal.SIGKILL


def in_time(work: Coroutine[Any, Any, None]) -> None:
    asyncio.run(asyncio.wait_for(work, 30.0))  # seconds; a process has to start


@pytest.mark.process
def test_the_subprocess_makes_the_attempt_and_returns_its_result() -> None:
    async def work() -> None:
        with socket.socket() as closed:
            closed.bind(("127.0.0.1", 0))
            process = probe(closed.getsockname()[1])
            await process.prepare()
            before = time.monotonic()
            results = await asyncio.gather(*(process.attempt(seq) for seq in range(3)))
            await ended(process)
        assert [result.outcome for result in results] == ["fail"] * 3
        assert "not connected" in results[0].error
        assert before < results[0].start < time.monotonic(), "the moment at which the other process began"

    in_time(work())


@pytest.mark.process
def test_a_dead_subprocess_leaves_its_attempts_indeterminate_and_sends_no_more() -> None:
    async def work() -> None:
        with socket.socket() as silent:  # takes connections and says nothing
            silent.bind(("127.0.0.1", 0))
            silent.listen()
            process = probe(silent.getsockname()[1])
            await process.prepare()
            hanging = asyncio.create_task(process.attempt(0))
            await asyncio.sleep(0)  # until it has been told
            assert process._process is not None
            os.kill(process._process.get_pid(), signal.SIGKILL)
            assert (await hanging).outcome == "info"
            assert (await process.attempt(1)).outcome == "fail"
            await exit_code(process)  # or `close` may reap it before asyncio does, which then reports 255
            await ended(process)

    in_time(work())


def test_a_cheap_probe_runs_in_the_agents_process() -> None:
    assert isinstance(probe_or_subprocess(read_probe("looks", 5, "http://x", "1", {}).spec()), HttpProbe)


def test_a_plan_that_cannot_be_executed_is_refused_at_once() -> None:
    with pytest.raises(KeyError):
        probe_or_subprocess({"kind": "holdfast.stores.postgres.probe", "own_process": True, "name": "x", "rate": 1})
