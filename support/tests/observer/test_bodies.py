"""Large requests and responses share a memory budget."""

from __future__ import annotations

import asyncio

import pytest

from holdfast.observer.agent import bodies, queries
from holdfast.observer.agent.bodies import Body, NoRoom
from support.tests.fakes.observers_fakes import played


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
        with Body(0) as second, Body(0) as third, Body(0) as small:
            with Body(0) as first:
                await first.add(bytes(100))
                waiting = asyncio.create_task(second.add(bytes(20)))
                await asyncio.sleep(0)
                await small.add(b"ok")
                with pytest.raises(NoRoom, match="too many large responses"):
                    await third.add(bytes(20))
                assert (second.content.tell(), first.waited, small.waited) == (0, False, False)
            await waiting
            assert (second.content.tell(), second.waited) == (20, True)

    asyncio.run(story())


def test_uploads_in_flight_are_limited() -> None:
    with Body(60_000), Body(100), pytest.raises(NoRoom, match="upload a smaller file"), Body(60_000):
        pass
    with Body(60_000), Body(40_000):
        assert sum(bodies._requests.values()) == 100_000


def test_the_status_is_returned_even_if_the_body_is_too_long(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(queries, "_LONGEST_TOLD", 10)

    async def talk(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        binary = b"/binary" in await reader.readuntil(b"\r\n\r\n")
        writer.write(b"HTTP/1.1 200 OK\r\n\r\n" + (b"\0\0" if binary else b"plain"))

    def several(port: int) -> dict[str, object]:
        asked = [{"kind": "http", "url": f"http://127.0.0.1:{port}/{path}"} for path in ("binary", "a", "b")]
        return {"kind": "several", "at_once": 1, "questions": asked}

    answers = played(lambda port: queries.ask(several(port)), talk)["answers"]
    seen = [(answer["status"], answer["text"], answer["failure"]) for answer in answers]
    assert seen == [(200, "", "unreadable"), (200, "plain", ""), (200, "", "unreadable")]
