"""The agent's TLS verification, keep-alive connections, UDP queries and decoy server."""

from __future__ import annotations

import asyncio
import base64
import time
from collections import deque
from typing import Any

from holdfast.observer.agent.queries import run_query
from holdfast.observer.agent.web import StreamPair, exchange
from holdfast_lab.secret_values import generate_missing
from support.tests.fakes.observers_fakes import http, run_with_server

MADE = generate_missing({"ca": {"crt": "authority"}, "own": {"leaf": {"name": "door", "for": ["server"]}}}, {}, "test")
DOOR = {"certificate": MADE["own"]["tls.crt"], "key": MADE["own"]["tls.key"]}


async def called_as(name: str) -> tuple[dict[str, Any], dict[str, Any]]:
    place = await run_query({"kind": "listen", "seconds": 10, "towards": "127.0.0.1", "tls": DOOR, "json": {"a": 1}})
    url, tls = f"https://{place['address']}:{place['port']}/in", {"authority": MADE["ca"]["crt"], "name": name}
    answer = await run_query({"kind": "http", "url": url, "method": "POST", "text": "{broken", "tls": tls})
    return answer, await run_query({"kind": "heard", "port": place["port"]})


def test_a_verified_server_receives_the_request_unchanged() -> None:
    answer, heard = asyncio.run(called_as("door"))
    assert answer["text"] == '{"a": 1}'
    assert [(request["line"], request["body"]) for request in heard["requests"]] == [("POST /in HTTP/1.1", "{broken")]


def test_a_server_with_the_wrong_name_gets_a_handshake_but_no_request() -> None:
    answer, heard = asyncio.run(called_as("window"))
    assert "CERTIFICATE_VERIFY_FAILED" in answer["error"]
    assert (heard["greetings"], heard["requests"]) == (1, [])


def test_a_connection_is_reused_until_the_server_closes_it() -> None:
    connections = []

    async def talk(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        connections.append(writer)
        await http(200)(reader, writer)
        await http(200, headers={"Connection": "close"})(reader, writer)

    async def story(port: int) -> list[int]:
        kept = deque[StreamPair]()
        return [(await exchange(f"http://127.0.0.1:{port}/", "GET", {}, None, 5, kept=kept)).status for _ in range(4)]

    assert run_with_server(story, talk) == [200] * 4
    assert len(connections) == 2


def test_a_datagram_is_sent_at_its_scheduled_time_and_answered() -> None:
    class Echo(asyncio.DatagramProtocol):
        def connection_made(self, transport: Any) -> None:
            self.transport = transport

        def datagram_received(self, data: bytes, addr: Any) -> None:
            self.transport.sendto(data.upper(), addr)

    async def story(at: float) -> dict[str, Any]:
        line, _ = await asyncio.get_running_loop().create_datagram_endpoint(Echo, ("127.0.0.1", 0))
        host, port = line.get_extra_info("sockname")
        answer = await run_query({"kind": "udp", "host": host, "port": port, "message": "aGk=", "at": at})
        line.close()
        return answer

    at = time.time() + 0.2
    assert base64.b64decode(asyncio.run(story(at))["message"]) == b"HI"
    assert time.time() >= at
