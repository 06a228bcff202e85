"""The agent as real web servers meet it: over IPv6, behind a firewall that wants a name, and without a length."""

from __future__ import annotations

import asyncio

import pytest

from holdfast.base.hosts import bracketed, with_port
from holdfast.observer.agent import web
from holdfast.observer.agent.probes import probe_from
from holdfast.observer.agent.queries import ask
from holdfast.observer.agent.result import Result
from holdfast.observer.plan import HttpProbe
from support.tests.fakes.observers_fakes import LOOPBACKS, Talk, http, played
from support.tests.observer.test_agent import redis


def looked(talk: Talk, host: str = "127.0.0.1", headers: dict[str, str] | None = None, words: str = "") -> Result:
    def probe(port: int) -> HttpProbe:
        return HttpProbe("looks", 20, [f"http://{with_port(host, port)}/"], headers or {}, expect_words=words)

    return played(lambda port: probe_from(probe(port).spec()).attempt(0), talk, host)


def listening(heads: list[str]) -> Talk:
    async def talk(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        heads.extend((await reader.readuntil(b"\r\n\r\n")).decode().split("\r\n"))
        writer.write(b"HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n")

    return talk


def in_pieces(*pieces: bytes) -> Talk:
    """As Jetty answers `Connection: close`: the body ends with the connection."""

    async def talk(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        await reader.readuntil(b"\r\n\r\n")
        for piece in (b"HTTP/1.1 200 OK\r\n\r\n", *pieces):
            writer.write(piece)
            await asyncio.sleep(0.02)

    return talk


@pytest.mark.parametrize(
    ("host", "written"),
    [
        ("10.0.0.1", "10.0.0.1"),
        ("fd00::1", "[fd00::1]"),
        ("[fd00::1]", "[fd00::1]"),
        ("[fd00::1]:8080", "[fd00::1]:8080"),
        ("shop.example.org:8080", "shop.example.org:8080"),
    ],
)
def test_only_a_bare_ipv6_address_gets_brackets(host: str, written: str) -> None:
    assert bracketed(host) == written


@pytest.mark.parametrize("host", LOOPBACKS)
@pytest.mark.parametrize(("status", "outcome"), [(200, "ok"), (503, "fail")])
def test_a_page_is_judged_at_an_address_of_either_family(host: str, status: int, outcome: str) -> None:
    seen = looked(http(status), host)
    assert (seen.outcome, seen.status) == (outcome, status)


@pytest.mark.parametrize("host", LOOPBACKS)
def test_a_cache_is_asked_at_an_address_of_either_family(host: str) -> None:
    question = {"kind": "redis", "host": host, "commands": [["PING"]]}
    told = played(lambda port: ask(question | {"port": port}), redis({"PING": "+PONG\r\n"}), host)
    assert (told["error"], told["answers"]) == ("", ["PONG"])


@pytest.mark.parametrize(("headers", "name"), [({}, "holdfast"), ({"User-Agent": "Mozilla/5.0"}, "Mozilla/5.0")])
def test_every_request_names_its_sender_once(headers: dict[str, str], name: str) -> None:
    heads: list[str] = []
    looked(listening(heads), headers=headers)
    assert [line for line in heads if line.lower().startswith("user-agent")] == [f"user-agent: {name}"]


@pytest.mark.parametrize(("last", "outcome"), [(b"come", "ok"), (b"ding", "fail")])
def test_an_answer_that_ends_with_its_connection_is_read_to_its_end(last: bytes, outcome: str) -> None:
    assert looked(in_pieces(b"<html>", b"Wel", last), words="Welcome").outcome == outcome


def test_an_answer_without_end_does_not_fill_the_agents_memory(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(web, "LONGEST_BODY", 10)
    seen = looked(in_pieces(*[b"12345"] * 5))
    assert (seen.outcome, seen.error) == ("fail", "no answer: a body without end")
