"""The agent's probes against small local servers: outcomes, and hanging or broken connections."""

from __future__ import annotations

import asyncio
import json
from collections import Counter
from collections.abc import Callable, Mapping, Sequence
from types import SimpleNamespace
from typing import Any
from unittest.mock import AsyncMock

import psycopg
import pytest

from holdfast.observer.agent.ledger_ids import read_note
from holdfast.observer.agent.probes import Probe, probe_from
from holdfast.observer.agent.result import Result
from holdfast.observer.plan import HttpProbe, ResponsePattern, StoreProbe, WriteProbe
from holdfast.stores.postgres import probe as postgres_probe
from holdfast.stores.postgres.queries import PostgresConnection, PostgresLogin, StatementTimedOut
from holdfast.stores.postgres.writer import DirectProbeSpec
from holdfast_examples.jewelry_shop.binding.customers import read_probe
from support.tests.fakes.observers_fakes import CLOSED_PORT, ConnectionHandler, cut, http, run_with_server, silent

REFUSED = (ResponsePattern(400, 499), ResponsePattern(503, 503, "outcome", "not_done"))


def sale(port: int, within: float = 0.5) -> Probe:
    urls, response_facts = (
        [f"http://127.0.0.1:{port}/sales/"],
        {"id": "id", "sale_number": "sale_number", "total": "total"},
    )
    turns, wrote = {"item": ["ring"]}, {"item": "{item}", "quantity": "1"}
    body = {"item": "{item}", "notes": "{note}"}
    spec = WriteProbe(
        "sale", 20, urls, {"Host": "shop"}, body, response_facts, "r7", turns, wrote, rejected=REFUSED, within=within
    )
    return probe_from(spec.spec())


def attempted(make: Callable[[int], Probe], talk: ConnectionHandler) -> Result:
    return run_with_server(lambda port: make(port).attempt(3), talk)


def test_a_write_with_a_client_chosen_id_needs_no_id_in_the_response() -> None:
    seen: list[bytes] = []

    async def talk(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        seen.append(await reader.readuntil(b"}"))
        writer.write(b"HTTP/1.1 204 No Content\r\n\r\n")

    def make(port: int) -> Probe:
        url, body = f"http://127.0.0.1:{port}/notes/r7-{{seq}}", {"text": "r7-{seq}"}
        return probe_from(
            WriteProbe("writes", 20, [url], {}, body, {}, "r7", expect_status=(204,), method="PUT").spec()
        )

    assert attempted(make, talk).outcome == "ok"
    assert seen[0].startswith(b"PUT /notes/r7-000003 HTTP/1.1\r\n")
    assert seen[0].endswith(b'{"text": "r7-000003"}')


@pytest.mark.parametrize(("words", "outcome"), [("A ring", "ok"), ("Sold out", "fail")])
def test_a_page_must_contain_the_expected_text(words: str, outcome: str) -> None:
    def make(port: int) -> Probe:
        return probe_from(HttpProbe("looks", 20, [f"http://127.0.0.1:{port}/"], expect_words=words).spec())

    assert attempted(make, http(200, "A ring of gold")).outcome == outcome


@pytest.mark.parametrize(("waits", "outcome"), [(True, "ok"), (False, "fail")])
def test_a_slowly_sent_request_fails_if_the_server_does_not_wait_for_it(outcome: str, *, waits: bool) -> None:
    async def talk(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        if (await reader.read(4096)).endswith(b"\r\n\r\n") or (waits and await reader.read(1)):
            writer.write(b"HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n")
        writer.close()

    def make(port: int) -> Probe:
        return probe_from(HttpProbe("looks", 20, [f"http://127.0.0.1:{port}/"], sending_s=0.1).spec())

    assert attempted(make, talk).outcome == outcome


def test_equal_errors_of_different_requests_have_the_same_text() -> None:
    refusal = http(503, {"error": "busy", "request_id": "r7-sale-000003"})
    assert attempted(sale, refusal).error == '{"error": "busy", "request_id": "..."}'


DONE = {"id": "s1", "sale_number": "SALE-1", "total": "825.00"}
CONFIRMED = {"X-Confirmed-By": "db-1/00000004", "X-Served-By": "django-1"}


@pytest.mark.parametrize(
    ("talk", "outcome"),
    [
        (http(201, DONE, CONFIRMED), "ok"),
        (http(400, {"detail": "no"}), "fail"),
        (http(401, {}), "fail"),
        (http(503, {"outcome": "not_done"}), "fail"),
        (http(503, {"outcome": "unknown"}), "info"),
        (http(503, None), "info"),
        (http(500, {}), "info"),
        (http(502, {}), "info"),
        (silent, "info"),
        (cut, "info"),
    ],
)
def test_the_outcome_of_an_http_write(talk: ConnectionHandler, outcome: str) -> None:
    assert attempted(sale, talk).outcome == outcome


def test_a_confirmed_write_reports_its_server_and_values() -> None:
    result = attempted(sale, http(201, DONE, CONFIRMED))
    assert (result.answered_by, result.timeline, result.instance) == ("db-1", "00000004", "django-1")
    assert result.facts == {**DONE, "item": "ring", "quantity": "1"}


def test_an_unsent_http_write_has_certainly_failed() -> None:
    assert asyncio.run(sale(CLOSED_PORT).attempt(0)).outcome == "fail"


def test_an_http_write_carries_its_ledger_id() -> None:
    seen: list[bytes] = []

    async def talk(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        head = await reader.readuntil(b"\r\n\r\n")
        seen.append(head)
        length = int(head.lower().split(b"content-length: ")[1].split(b"\r\n")[0])
        seen.append(await reader.readexactly(length))
        writer.write(b'HTTP/1.1 201 Created\r\nTransfer-Encoding: chunked\r\n\r\n8\r\n{"id":1}\r\n0\r\n\r\n')

    assert attempted(sale, talk).outcome == "ok"
    assert b"POST /sales/ HTTP/1.1\r\nhost: shop\r\n" in seen[0]
    ledger_id = read_note(json.loads(seen[1])["notes"])
    assert ledger_id
    assert (ledger_id.ledger, ledger_id.client, ledger_id.seq) == ("r7", "sale", 3)
    assert ledger_id.checksum == sale(CLOSED_PORT).intent(3)["checksum"]


@pytest.mark.parametrize(
    ("talk", "outcome"),
    [
        (http(200, {"id": "ring"}), "ok"),
        (http(200, {"id": "brooch"}), "fail"),
        (http(200, "no object"), "fail"),
        (http(503, {}), "fail"),
        (silent, "fail"),
    ],
)
def test_the_outcome_of_a_read(talk: ConnectionHandler, outcome: str) -> None:
    def make(port: int) -> Probe:
        return probe_from({**read_probe("read", 20, f"http://127.0.0.1:{port}", "ring", {}).spec(), "within": 0.3})

    assert attempted(make, talk).outcome == outcome


@pytest.mark.parametrize(
    ("talk", "outcome"),
    [
        (http(202, {"id": "j1", "status": "QUEUED"}), "ok"),
        (http(202, {"status": "QUEUED"}), "info"),
        (http(400, {}), "fail"),
        (http(503, {"outcome": "not_done"}), "fail"),
        (http(503, {"outcome": "unknown"}), "info"),
        (silent, "info"),
        (cut, "info"),
    ],
)
def test_the_outcome_of_submitting_a_job(talk: ConnectionHandler, outcome: str) -> None:
    def make(port: int) -> Probe:
        url, response_facts = f"http://127.0.0.1:{port}/jobs/", {"id": "id"}
        spec = WriteProbe(
            "jobs", 2, [url], {}, {"pace_ms": 0}, response_facts, expect_status=(202,), rejected=REFUSED, within=0.3
        )
        return probe_from(spec.spec())

    result = attempted(make, talk)
    assert result.outcome == outcome
    assert result.facts == ({"id": "j1"} if outcome == "ok" else {})


def redis(answers: Mapping[str, str]) -> ConnectionHandler:
    """A watcher and a master at once; commands without an answer are answered by silence."""

    async def talk(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        while True:
            count = int((await reader.readuntil(b"\r\n"))[1:])
            words = []
            for _ in range(count):
                length = int((await reader.readuntil(b"\r\n"))[1:])
                words.append((await reader.readexactly(length + 2))[:-2].decode())
            port = str(writer.get_extra_info("sockname")[1])
            replies = {"SENTINEL": f"*2\r\n$9\r\n127.0.0.1\r\n${len(port)}\r\n{port}\r\n", "AUTH": "+OK\r\n", **answers}
            writer.write(replies.get(words[0], "").encode())
            await writer.drain()

    return talk


@pytest.mark.parametrize(
    ("answers", "outcome"),
    [
        ({"SET": "+OK\r\n", "WAIT": ":1\r\n"}, "ok"),
        ({"SET": "+OK\r\n", "WAIT": ":0\r\n"}, "uncopied"),
        ({"SET": "-NOREPLICAS Not enough good replicas\r\n"}, "fail"),
        ({"SET": "-READONLY You can't write\r\n"}, "fail"),
        ({"SET": "+OK\r\n", "WAIT": "-ERR broken\r\n"}, "uncopied"),
        ({"SET": "+OK\r\n"}, "uncopied"),
        ({}, "info"),
        ({"AUTH": "-LOADING loading\r\n"}, "fail"),
        ({"SENTINEL": "*-1\r\n"}, "fail"),
    ],
)
def test_the_outcome_of_a_cache_write(answers: Mapping[str, str], outcome: str) -> None:
    def make(port: int) -> Probe:
        watchers = [f"127.0.0.1:{CLOSED_PORT}", f"127.0.0.1:{port}"]  # one watcher is lost with its machine
        return probe_from(
            StoreProbe(
                "holdfast.stores.redis.probe",
                "cache",
                20,
                "r7",
                {"watchers": watchers, "master": "mymaster", "password": "secret", "within": 0.3},
            ).spec()
        )

    assert attempted(make, redis(answers)).outcome == outcome


class FakeConnection:
    """A database connection that answers as told."""

    usable = True

    def __init__(self, answer: Exception | str) -> None:
        self.answer, self.closed = answer, False

    async def ask(
        self, statement: str, params: Sequence[Any], within: float
    ) -> tuple[list[str], list[tuple[Any, ...]]]:
        if isinstance(self.answer, Exception):
            raise self.answer
        return ["member", "timeline"], [(self.answer, "00000002")]

    def close(self) -> None:
        self.closed = True


def direct() -> Probe:
    return probe_from(DirectProbeSpec("direct", 20, "db", "probe", "secret", "shop", "r7").spec())


def opening(monkeypatch: pytest.MonkeyPatch, *connections: FakeConnection | Exception) -> None:
    waiting = list(connections)

    async def connect(account: PostgresLogin, within: float, statement_s: float) -> FakeConnection:
        next_connection = waiting.pop(0)
        if isinstance(next_connection, Exception):
            raise next_connection
        return next_connection

    monkeypatch.setattr(PostgresConnection, "open", connect)


@pytest.mark.parametrize(
    ("answer", "outcome"),
    [
        ("db-1", "ok"),
        (psycopg.errors.ReadOnlySqlTransaction("read only"), "fail"),
        (psycopg.errors.InsufficientPrivilege("no"), "fail"),
        (psycopg.errors.AdminShutdown("terminating connection"), "info"),
        (psycopg.OperationalError("server closed the connection unexpectedly"), "info"),
        (StatementTimedOut("no answer within 2 s"), "info"),
    ],
)
def test_the_outcome_of_a_sql_write(monkeypatch: pytest.MonkeyPatch, answer: Exception | str, outcome: str) -> None:
    connection = FakeConnection(answer)
    opening(monkeypatch, connection)
    result = asyncio.run(direct().attempt(0))
    assert result.outcome == outcome
    assert connection.closed


@pytest.mark.parametrize("error", [psycopg.OperationalError("refused"), TimeoutError(), OSError("no route")])
def test_a_sql_write_without_a_connection_has_certainly_failed(
    monkeypatch: pytest.MonkeyPatch, error: Exception
) -> None:
    opening(monkeypatch, error)
    assert asyncio.run(direct().attempt(0)).outcome == "fail"


def test_extra_writes_use_the_newest_connection_until_it_breaks_or_is_old(monkeypatch: pytest.MonkeyPatch) -> None:
    connections = [FakeConnection(f"db-{number}") for number in range(4)]
    opening(monkeypatch, *connections)
    monkeypatch.setattr(postgres_probe, "time", clock := SimpleNamespace(monotonic=lambda: 0.0))
    monkeypatch.setattr(postgres_probe.DirectProbe, "_check_tcp", AsyncMock(return_value=""))
    probe = direct()

    async def story() -> list[str]:
        servers = [(await probe.extra(seq)).answered_by for seq in range(2)]
        clock.monotonic = lambda: 0.1
        servers += [(await probe.attempt(2)).answered_by, (await probe.extra(3)).answered_by]
        connections[1].answer = StatementTimedOut("no answer")
        servers += [(await probe.extra(4)).outcome]
        clock.monotonic = lambda: 0.7
        return [*servers, (await probe.extra(5)).answered_by]

    assert asyncio.run(story()) == ["db-0", "db-0", "db-1", "db-1", "info", "db-2"]
    assert [connection.closed for connection in connections[:3]] == [True, True, False]


def test_a_database_that_is_slow_to_accept_gets_no_flood_of_connections() -> None:
    async def story(port: int) -> Counter[str]:
        probe, tasks = probe_from(DirectProbeSpec("direct", 20, "127.0.0.1", "u", "p", port=port).spec()), []
        for seq in range(20):
            tasks.append(asyncio.create_task(probe.extra(seq)))
            await asyncio.sleep(0.005)
        return Counter(result.outcome for result in await asyncio.gather(*tasks))

    outcomes = run_with_server(story, silent)
    assert 1 <= outcomes["fail"] <= 4 < outcomes["unsent"]


def test_a_database_that_accepts_but_never_responds_times_out() -> None:
    async def story(port: int) -> float:
        begin = asyncio.get_running_loop().time()
        with pytest.raises(TimeoutError):
            await PostgresConnection.open(PostgresLogin("127.0.0.1", port, "u", "p", "d"), 0.3, 2.0)
        return asyncio.get_running_loop().time() - begin

    assert run_with_server(story, silent) < 1.9  # libpq itself would have waited for 2 s


@pytest.mark.parametrize(
    "spec",
    [
        {"kind": "other", "name": "a", "rate": 1},
        {"kind": "http", "name": "a", "rate": 0, "urls": []},
        {"kind": "http", "name": "a", "rate": 150, "within": 12, "urls": []},
        WriteProbe("a", 1, [], {}, {}, {}).spec(),
    ],
)
def test_invalid_probe_specs_are_rejected(spec: dict[str, Any]) -> None:
    with pytest.raises(ValueError, match=r"other|out of range|needs"):
        probe_from(spec)
