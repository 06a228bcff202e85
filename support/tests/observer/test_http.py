"""The agent's HTTP and Redis clients: IPv6, default headers, compression, and malformed responses."""

from __future__ import annotations

import asyncio
import contextlib
import gzip
import random
import zlib

import pytest

from holdfast.base.hosts import bracket_ipv6, with_port
from holdfast.observer.agent import bodies, web
from holdfast.observer.agent.probes import probe_from
from holdfast.observer.agent.queries import run_query
from holdfast.observer.agent.result import Result
from holdfast.observer.plan import HttpProbe
from holdfast.stores.redis.probe import CacheProbe
from support.tests.fakes.observers_fakes import CLOSED_PORT, LOOPBACKS, ConnectionHandler, http, run_with_server
from support.tests.observer.test_agent import redis


def looked(
    talk: ConnectionHandler, host: str = "127.0.0.1", headers: dict[str, str] | None = None, words: str = ""
) -> Result:
    def probe(port: int) -> HttpProbe:
        return HttpProbe("looks", 20, [f"http://{with_port(host, port)}/"], headers or {}, expect_words=words)

    return run_with_server(lambda port: probe_from(probe(port).spec()).attempt(0), talk, host)


def listening(heads: list[str]) -> ConnectionHandler:
    async def talk(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        heads.extend((await reader.readuntil(b"\r\n\r\n")).decode().split("\r\n"))
        writer.write(b"HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n")

    return talk


def in_pieces(*pieces: bytes) -> ConnectionHandler:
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
    assert bracket_ipv6(host) == written


@pytest.mark.parametrize("host", LOOPBACKS)
@pytest.mark.parametrize(("status", "outcome"), [(200, "ok"), (503, "fail")])
def test_a_page_is_checked_over_ipv4_and_ipv6(host: str, status: int, outcome: str) -> None:
    result = looked(http(status), host)
    assert (result.outcome, result.status) == (outcome, status)


@pytest.mark.parametrize("host", LOOPBACKS)
def test_a_cache_is_queried_over_ipv4_and_ipv6(host: str) -> None:
    question = {"kind": "redis", "host": host, "commands": [["PING"]]}
    result = run_with_server(lambda port: run_query(question | {"port": port}), redis({"PING": "+PONG\r\n"}), host)
    assert (result["error"], result["answers"]) == ("", ["PONG"])


@pytest.mark.parametrize(("headers", "name"), [({}, "holdfast"), ({"User-Agent": "Mozilla/5.0"}, "Mozilla/5.0")])
def test_every_request_has_one_user_agent(headers: dict[str, str], name: str) -> None:
    heads: list[str] = []
    looked(listening(heads), headers=headers)
    assert [line for line in heads if line.lower().startswith("user-agent")] == [f"user-agent: {name}"]


@pytest.mark.parametrize(("last", "outcome"), [(b"come", "ok"), (b"ding", "fail")])
def test_an_answer_that_ends_with_its_connection_is_read_to_its_end(last: bytes, outcome: str) -> None:
    assert looked(in_pieces(b"<html>", b"Wel", last), words="Welcome").outcome == outcome


def test_an_endless_body_does_not_fill_the_agents_memory(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(bodies, "LONGEST_BODY", 10)
    result = looked(in_pieces(*[b"12345"] * 5))
    assert result.error.startswith("holdfast cannot read the response: it has more than")


def replied(raw: bytes, headers: dict[str, str] | None = None) -> web.Reply:
    async def talk(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        await reader.readuntil(b"\r\n\r\n")
        writer.write(raw)

    return run_with_server(lambda port: web.exchange(f"http://127.0.0.1:{port}/", "GET", headers or {}, None, 5), talk)


def encoded(encoding: str, body: bytes) -> bytes:
    return b"HTTP/1.1 200 OK\r\nContent-Encoding: %b\r\n\r\n%b" % (encoding.encode(), body)


@pytest.mark.parametrize(("encoding", "window"), [("gzip", 31), ("deflate", 15), ("deflate", -15)])
def test_a_compressed_answer_is_decoded(encoding: str, window: int) -> None:
    assert replied(encoded(encoding, zlib.compress(b"Welcome", wbits=window))).body == b"Welcome"


LONG = random.Random(1).randbytes(200_000)


@pytest.mark.parametrize(
    ("encoding", "sent", "body", "left"),
    [
        ("GZIP, identity", gzip.compress(LONG) + gzip.compress(b"0" * 200_000), LONG + b"0" * 200_000, ""),
        ("gzip", gzip.compress(b"0" * 200_000) + gzip.compress(LONG) + b"\r\n", b"0" * 200_000 + LONG, ""),
        ("deflate, gzip", gzip.compress(zlib.compress(b"ok")), b"ok", ""),
        ("gzip\r\nContent-Encoding: gzip", gzip.compress(gzip.compress(b"ok")), b"ok", ""),
        ("gzip\r\nContent-Encoding: gzip", gzip.compress(b"ok"), b"ok", ""),
        ("UTF-8", b"ok", b"ok", ""),
        ("br", b"\x8b\x00", b"\x8b\x00", "br"),
        ("zstd", b"", b"", ""),
    ],
    ids=["members", "padding", "two kinds", "twice", "said twice", "no coding", "unknown", "empty"],
)
def test_every_supported_content_encoding_is_decoded(encoding: str, sent: bytes, body: bytes, left: str) -> None:
    reply = replied(encoded(encoding, sent))
    assert (reply.body == body, reply.coding) == (True, left)


@pytest.mark.parametrize(
    "raw",
    [b"HTTP/1.1 200 OK\r\nContent-Length: 101\r\n\r\n{", encoded("gzip", gzip.compress(b"0" * 101))],
    ids=["announced", "unpacked"],
)
def test_an_answer_beyond_the_limit_is_not_the_servers_fault(monkeypatch: pytest.MonkeyPatch, raw: bytes) -> None:
    monkeypatch.setattr(bodies, "LONGEST_BODY", 100)
    reply = replied(raw)
    assert (reply.status, reply.sent, reply.failure, "request less data" in reply.error) == (
        0,
        True,
        "unreadable",
        True,
    )


@pytest.mark.parametrize(
    ("raw", "error"),
    [
        (b"", "the line was cut"),
        (b"HTTP/1.1 200 OK\r\nContent-", "the line was cut"),
        (b"HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\n{", "the line was cut in the middle of the answer"),
        (b"HTTP/1.1 200 OK\r\nSet-Cookie sid=secret\r\n\r\n", "invalid HTTP response: illegal header line"),
        (
            encoded("gzip", gzip.compress(b"Welcome")[:-9]),
            "the body is not the gzip that its Content-Encoding header declares",
        ),
    ],
    ids=["nothing", "half a head", "half a body", "bad header", "half a gzip"],
)
def test_a_request_with_a_malformed_response_may_have_arrived(raw: bytes, error: str) -> None:
    reply = replied(raw)
    assert (reply.status, reply.sent, reply.error) == (0, True, f"no answer: {error}")


@pytest.mark.parametrize(
    "rest",
    [
        b"Transfer-Encoding: chunked\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nok\r\n0\r\n\r\n",
        b"Transfer-Encoding: Chunked, chunked\r\n\r\n2\r\nok\r\n0\r\n\r\n",
        b"Transfer-Encoding: identity\r\nContent-Length: 2\r\n\r\nok",
        b"Content-Length : 2\r\n\r\nok and more",
        b"Powered By: PHP\r\n: nameless\r\nX-Gr\xf6\xdfe: 1\r\n\r\nok",
        b"X-Folded: a\r\n b: c\nContent-Length: 2\n\nok",
    ],
    ids=["chunked twice", "chunked in a list", "identity", "space before colon", "odd names", "folded, bare line ends"],
)
def test_an_answer_that_a_browser_accepts_is_accepted(rest: bytes) -> None:
    reply = replied(b"HTTP/1.1 200 OK\r\nVary: Accept\r\n" + rest)
    assert (reply.error, reply.status, reply.headers["vary"], reply.body) == ("", 200, "Accept", b"ok")


@pytest.mark.parametrize("lines", [1, 100])
def test_endless_headers_do_not_fill_the_agents_memory(lines: int) -> None:
    line = b"X: %b\r\n" % (b"x" * (web.LONGEST_HEAD // lines))
    assert replied(b"HTTP/1.1 200 OK\r\n" + line * lines).error == "no answer: the response headers are too long"


def test_a_header_that_http_forbids_is_neither_sent_nor_shown() -> None:
    reply = replied(b"HTTP/1.1 200 OK\r\n\r\n", {"Authorization": "secret\r\nX-Other: 1"})
    assert (reply.status, reply.sent, "secret" in reply.error) == (0, False, False)


def test_a_repeated_header_keeps_every_value() -> None:
    lines = b"Vary: Accept\r\nvary: Origin\r\nVary: Accept\r\nSet-Cookie: a=1\r\nSet-Cookie: b=2\r\n"
    reply = replied(b"HTTP/1.1 103 Early Hints\r\nLink: x\r\n\r\nHTTP/1.1 204 No Content\r\n%b\r\n" % lines)
    assert (reply.status, reply.headers) == (204, {"vary": "Accept, Origin", "set-cookie": "a=1\nb=2"})


@pytest.mark.parametrize(
    ("reply", "answers", "error"),
    [
        (b"-LOADING wait\r\n", [{"refused": "LOADING wait"}, {"refused": "LOADING wait"}], ""),
        (b"-ERR no\r\n", [{"refused": "ERR no"}, {"refused": "ERR no"}], ""),
        (b"$3\r\na:\xff\r\n", ["a:\ufffd", "a:\ufffd"], ""),
        (b"HTTP/1.1 400\r\n", [], "no RESP answer: Protocol Error: b'HTTP/1.1 400'"),
        (b"", [], "the line was cut"),
    ],
)
def test_a_cache_gets_each_command_once_and_no_other(reply: bytes, answers: list[object], error: str) -> None:
    heard = []

    async def talk(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        while command := await reader.read(1000):
            heard.append(command)
            writer.write(reply)
            if not reply:
                return

    question = {"kind": "redis", "host": "127.0.0.1", "commands": [["INFO"], ["INFO"]]}
    answer = run_with_server(lambda port: run_query(question | {"port": port}), talk)
    assert (answer["answers"], answer["error"]) == (answers, error)
    assert heard == [b"*1\r\n$4\r\nINFO\r\n"] * (1 if error else 2)


def test_a_cache_that_refuses_the_connection_is_named_by_its_errno() -> None:
    answer = asyncio.run(run_query({"kind": "redis", "host": "127.0.0.1", "port": CLOSED_PORT, "commands": [["PING"]]}))
    assert (answer["error"].startswith("[Errno 111] "), answer["refused"]) == (True, False)


def test_a_write_on_a_reused_connection_that_was_reset_is_indeterminate(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(asyncio.StreamWriter, "writelines", None)  # after a reset, Python 3.12's raises TypeError

    async def talk(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        while await reader.read(1000):
            writer.write(b"+OK\r\n")

    async def story(port: int) -> list[str]:
        spec = {"name": "kept", "rate": 1, "ledger": "l", "host": f"127.0.0.1:{port}", "keeps": True, "waits": False}
        with contextlib.closing(probe := CacheProbe(spec)):
            first = await probe.attempt(0)
            probe._idle[0]._connection._writer.transport.abort()
            return [result.outcome for result in (first, await probe.attempt(1), await probe.attempt(2))]

    assert run_with_server(story, talk) == ["ok", "info", "ok"]
