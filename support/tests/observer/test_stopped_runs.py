"""Attempts that were never made, and those that outlive the end of their run."""

from __future__ import annotations

import asyncio
import json

from holdfast.observer.agent import probes, server
from holdfast.observer.agent.runs import AgentRuns
from holdfast.observer.plan import ProbePlan, StoreProbe
from holdfast.plugin.probe import LedgerProbe, Result
from support.tests.observer.test_blocking import until
from support.tests.patience import HUNG_S


def started(runs, monkeypatch, attempt, left=()):
    kind = type("Writer", (LedgerProbe,), {"attempt": attempt})
    monkeypatch.setitem(probes._KINDS, "toy", lambda spec: kind(spec, 10))
    return runs.start(ProbePlan([StoreProbe("toy", "w", 100, "l", {})], HUNG_S, left).body("dead-1"))


def test_a_skipped_attempt_does_not_count_as_hanging(tmp_path, monkeypatch):
    made = []

    async def attempt(_, seq):
        made.append(seq)
        return Result("unsent")

    async def story():
        run = started(AgentRuns(tmp_path), monkeypatch, attempt)
        await until(lambda: len(made) > 3)
        run.stop()
        await until(lambda: not run.running)
        assert run._brake._probes["w"].in_flight == {}

    asyncio.run(story())


def test_the_janitor_must_retry_while_a_write_could_undo_the_cleanup(tmp_path, monkeypatch):
    async def story():
        begun, gate, runs = asyncio.Event(), asyncio.Event(), AgentRuns(tmp_path)

        async def attempt(*_):
            begun.set()
            await gate.wait()
            return Result("ok")

        async def stop():
            status, *_, body = await agent.handle_request("POST /stop", b'{"of": "dead"}')
            return status, json.loads(body)["left"]

        run = started(runs, monkeypatch, attempt, [{"kind": "dns", "host": "127.0.0.1", "within": HUNG_S}])
        agent = server.AgentServer(runs, "node", "token", {})
        await begun.wait()
        assert await stop() == (503, ["writes were still in flight during the clean-up"])
        gate.set()
        await until(lambda: not run.running)
        assert await stop() == (200, [])

    monkeypatch.setattr(server, "_ENDING_S", 0.0)
    asyncio.run(story())
