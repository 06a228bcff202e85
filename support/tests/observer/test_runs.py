"""The agent's runs and HTTP API: the open-loop schedule, restarts, and keeping secrets out of the journal."""

from __future__ import annotations

import asyncio
import json
from itertools import pairwise
from pathlib import Path
from statistics import median
from typing import Any

import pytest

from holdfast.observer.agent import TOKEN_HEADER
from holdfast.observer.agent.queries import run_query
from holdfast.observer.agent.runs import AgentRuns
from holdfast.observer.agent.server import AgentServer
from holdfast.observer.agent.web import exchange
from holdfast.observer.plan import HttpProbe, ProbePlan, ProbeSpec, StoreProbe, WriteProbe
from holdfast.stores.postgres.writer import DirectProbeSpec
from holdfast.verdicts.attempts import Journal
from support.tests.fakes.observers_fakes import CLOSED_PORT, http, run_with_server, silent


def test_attempts_begin_at_their_planned_times_while_others_hang(tmp_path: Path) -> None:
    async def story(port: int) -> Journal:
        runs = AgentRuns(tmp_path)
        url = f"http://127.0.0.1:{port}/"
        run = runs.start(ProbePlan([HttpProbe("page", 50, [url], within=0.4)], 0.6).body("one"))
        run.mark("fault-1")
        while run.running:
            await asyncio.sleep(0.05)
        journal = Journal()
        journal.feed(runs.read_journal("one", 0))
        return journal

    journal = run_with_server(story, silent)
    attempts = journal.attempts("page")
    assert len(attempts) > 10  # 50 per second for 0.6 s on a machine that may be busy; closed-loop it would be two
    assert [attempt.planned for attempt in attempts] == pytest.approx(
        [journal.begin + n / 50 for n in range(len(attempts))]
    )
    assert all(later.start < earlier.end for earlier, later in pairwise(attempts)), "nobody waits for another"
    assert {attempt.outcome for attempt in attempts} == {"fail"}
    assert all(attempt.seconds > 0.35 for attempt in attempts)
    assert median(attempt.start - attempt.planned for attempt in attempts) < 0.2  # seconds: half of what each hangs
    assert journal.marks["fault-1"] >= journal.begin - 0.01
    assert journal.ended
    assert not journal.interrupted


def test_uneven_attempts_do_not_fall_into_step_with_a_round_robin(tmp_path: Path) -> None:
    async def story(port: int) -> Journal:
        runs, probe = AgentRuns(tmp_path), HttpProbe("page", 150, [f"http://127.0.0.1:{port}/"], within=0.1)
        run = runs.start(ProbePlan([probe], 60, uneven=True).body("one"))
        while runs.read_journal("one", 0).count(b'"intent"') < 400:
            await asyncio.sleep(0.1)
        run.stop()
        while run.running:
            await asyncio.sleep(0.05)
        journal = Journal()
        journal.feed(runs.read_journal("one", 0))
        return journal

    dense = sorted(attempt.planned for attempt in run_with_server(story, silent).attempts("page"))[:400]
    assert 399 / (dense[-1] - dense[0]) == pytest.approx(150, rel=0.15)
    steady = [dense[0] + (n + 0.2) / 50 for n in range(110)]
    pods = [turn % 2 for turn, at in enumerate(sorted(dense + steady)) if at in steady]
    assert 0.25 < sum(pods) / len(pods) < 0.75  # evenly it is 0 or 1


def test_a_run_that_was_cut_off_by_a_restart_says_so(tmp_path: Path) -> None:
    (tmp_path / "one.ndjson").write_text('{"event":"begin","at":0.0,"rates":{"a":1.0}}\n')
    journal = Journal()
    journal.feed(AgentRuns(tmp_path).read_journal("one", 0))
    assert journal.interrupted
    assert journal.end_reason == "the observer was restarted"


def test_the_agents_http_api(tmp_path: Path) -> None:
    async def story(port: int) -> list[tuple[int, Any]]:
        runs = AgentRuns(tmp_path)
        server = await AgentServer(runs, "node-1", "key").serve("127.0.0.1", 0)
        base = f"http://127.0.0.1:{server.sockets[0].getsockname()[1]}"

        async def call(method: str, path: str, body: object = None) -> tuple[int, Any]:
            sent = None if body is None else json.dumps(body).encode()
            reply = await exchange(f"{base}/{path}", method, {TOKEN_HEADER: "key"}, sent, 2.0)
            return reply.status, reply.json()

        plan = ProbePlan([HttpProbe("page", 20, [f"http://127.0.0.1:{port}/"])], 5.0).body("one")
        nowhere = DirectProbeSpec("direct", 1, "127.0.0.1", "u", "p", port=CLOSED_PORT)
        answers = [
            await call("GET", "clock"),
            await call("POST", "ask", {"kind": "http", "url": f"http://127.0.0.1:{port}/"}),
            await call("POST", "ask", {"kind": "tcp", "host": "127.0.0.1", "port": CLOSED_PORT}),
            await call("POST", "runs", plan),
            await call("POST", "runs", plan),
            await call("POST", "runs/one/mark", {"name": "x"}),
            await call("POST", "runs/one/stop"),
            await call("POST", "runs/two/stop"),
            await call("GET", "runs/two/lines?from=0"),
            await call("POST", "ask", {"kind": "sql"}),
            await call("POST", "ask", []),
            await call("GET", "nothing"),
            await call("POST", "runs", {**plan, "id": "a-1"}),
            await call("POST", "stop", {"of": "b"}),
            await call("POST", "stop", {"of": "a"}),
            await call("POST", "stop", {}),
            await call("POST", "runs", {**plan, "id": "c-1", "left": [nowhere.query_spec("DROP TABLE t")]}),
            await call("POST", "stop", {"of": "c"}),
        ]
        async with asyncio.timeout(10.0):
            while runs.running:  # lines reach the file beside the event loop: all of them are there after the end only
                await asyncio.sleep(0.01)
        lines = await exchange(f"{base}/runs/one/lines?from=0", "GET", {TOKEN_HEADER: "key"}, None, 2.0)
        assert json.loads(lines.body.splitlines()[0])["event"] == "begin"
        server.close()
        return answers

    answers = run_with_server(story, http(200, {"a": 1}))
    assert [status for status, _ in answers] == [
        200,
        200,
        200,
        201,
        400,
        200,
        200,
        404,
        404,
        400,
        400,
        404,
        201,
        200,
        200,
        400,
        201,
        503,
    ]
    assert answers[0][1]["node"] == "node-1"
    assert (answers[1][1]["status"], answers[1][1]["text"]) == (200, '{"a": 1}')
    assert answers[2][1]["refused"] is True
    assert [answers[13][1], answers[14][1]] == [{"stopped": 0, "left": []}, {"stopped": 1, "left": []}]
    assert "not connected" in answers[17][1]["left"][0], "whoever has asked for it asks again"


@pytest.mark.process
def test_no_password_is_ever_written_to_the_journal(tmp_path: Path) -> None:
    async def story(port: int) -> bytes:
        runs = AgentRuns(tmp_path)
        specs: list[ProbeSpec] = [
            DirectProbeSpec("direct", 20, "127.0.0.1", "u", "top-secret", "d", "r7", port=port, connect_s=0.1),
            StoreProbe(
                "holdfast.stores.redis.probe",
                "cache",
                20,
                "r7",
                {"watchers": [f"127.0.0.1:{port}"], "master": "mymaster", "password": "top-secret", "within": 0.1},
            ),
            WriteProbe(
                "sale",
                20,
                [f"http://127.0.0.1:{port}"],
                {"Authorization": "top-secret"},
                {},
                {"id": "id"},
                "r7",
                within=0.1,
            ),
        ]
        run = runs.start(ProbePlan(specs, 0.2).body("one"))
        while run.running:
            await asyncio.sleep(0.05)
        assert "top-secret" not in repr(specs)
        return runs.read_journal("one", 0)

    assert b"top-secret" not in run_with_server(story, silent)


def test_a_sql_query_without_a_response_reports_a_timeout() -> None:
    question = {"kind": "sql", "port": 0, "host": "127.0.0.1", "user": "u", "password": "p", "database": "d"}

    async def story(port: int) -> dict[str, Any]:
        return await run_query({**question, "port": port, "statement": "SELECT 1", "within": 0.4})

    assert run_with_server(story, silent)["error"] == "not connected: timed out"
