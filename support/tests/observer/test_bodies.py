"""Large requests and responses share a memory budget."""

from __future__ import annotations

import asyncio

import pytest

from holdfast.observer.agent import bodies, queries
from holdfast.observer.agent.bodies import BodyBuffer, BodyTooLarge
from support.tests.fakes.observers_fakes import run_with_server


@pytest.fixture(autouse=True)
def _little_room(monkeypatch: pytest.MonkeyPatch) -> None:
    for name, value in {
        "_SMALL_BODY_BYTES": 2,
        "_SHARED_BUDGET_BYTES": 10,
        "_MOST_WAITING": 1,
        "_MAX_UPLOAD_BYTES": 100_000,
    }.items():
        monkeypatch.setattr(bodies, name, value)


def test_large_bodies_take_turns_and_small_ones_do_not_wait() -> None:
    async def story() -> None:
        with BodyBuffer(0) as second, BodyBuffer(0) as third, BodyBuffer(0) as small:
            with BodyBuffer(0) as first:
                await first.add(bytes(100))
                waiting = asyncio.create_task(second.add(bytes(20)))
                await asyncio.sleep(0)
                await small.add(b"ok")
                with pytest.raises(BodyTooLarge, match="too many large responses"):
                    await third.add(bytes(20))
                assert (second.content.tell(), first.waited, small.waited) == (0, False, False)
            await waiting
            assert (second.content.tell(), second.waited) == (20, True)

    asyncio.run(story())


def test_uploads_in_flight_are_limited() -> None:
    with (
        BodyBuffer(60_000),
        BodyBuffer(100),
        pytest.raises(BodyTooLarge, match="upload a smaller file"),
        BodyBuffer(60_000),
    ):
        pass
    with BodyBuffer(60_000), BodyBuffer(40_000):
        assert sum(bodies._requests.values()) == 100_000


def test_the_status_is_returned_even_if_the_body_is_too_long(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(queries, "_MAX_MESSAGE_LENGTH", 10)

    async def talk(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        binary = b"/binary" in await reader.readuntil(b"\r\n\r\n")
        writer.write(b"HTTP/1.1 200 OK\r\n\r\n" + (b"\0\0" if binary else b"plain"))

    def several(port: int) -> dict[str, object]:
        asked = [{"kind": "http", "url": f"http://127.0.0.1:{port}/{path}"} for path in ("binary", "a", "b")]
        return {"kind": "several", "at_once": 1, "questions": asked}

    answers = run_with_server(lambda port: queries.run_query(several(port)), talk)["answers"]
    summaries = [(answer["status"], answer["text"], answer["failure"]) for answer in answers]
    assert summaries == [(200, "", "unreadable"), (200, "plain", ""), (200, "", "unreadable")]
