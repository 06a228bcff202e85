"""What holdfast needs from the stores' client libraries beyond their stable APIs.

Each test runs the real library against a scripted server. It fails if a new version renames a private method that
holdfast overrides, or rewords an error that holdfast reads.
"""

import asyncio
import socket
import struct

import bson
import pymysql
import pytest
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import padding, rsa
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat
from pymongo.errors import OperationFailure
from pymysql.constants import CLIENT

from holdfast.stores.mongodb import queries as mongodb
from holdfast.stores.mysql import queries as mysql
from holdfast.stores.mysql.probe import MysqlWriter
from holdfast.stores.rabbitmq.queries import AmqpConnection
from holdfast.stores.rabbitmq.servers import _NOT_AMQP
from holdfast.stores.redis.queries import redis
from support.tests.patience import HUNG_S


def run_against(serve, client):
    """Return the result of `client(address)`, while `serve(reader, writer)` handles each connection to that address."""

    async def handle(reader, writer):
        try:
            await serve(reader, writer)
        except OSError, EOFError, asyncio.CancelledError:
            pass  # the client has disconnected
        finally:
            writer.close()

    async def main():
        server = await asyncio.start_server(handle, "127.0.0.1", 0)
        try:
            return await client({"host": "127.0.0.1", "port": server.sockets[0].getsockname()[1]})
        finally:
            server.close()

    return asyncio.run(main())


@pytest.fixture
def closed_port():
    with socket.socket() as reserved:
        reserved.bind(("127.0.0.1", 0))
        yield reserved.getsockname()[1]


@pytest.mark.parametrize(
    ("reply", "answers"),
    [
        (b"+PONG\r\n", ["PONG"]),
        (b"*3\r\n:1\r\n$-1\r\n$1\r\na\r\n", [[1, None, "a"]]),
        (b"-LOADING wait\r\n", [{"refused": "LOADING wait"}]),
        (b"-READONLY replica\r\n", [{"refused": "READONLY replica"}]),
        (b"", []),
    ],
)
def test_redis_gets_a_command_once_and_without_a_handshake(reply, answers):
    received = []

    async def serve(reader, writer):
        received.append(await reader.read(1000))
        writer.write(reply)

    result = run_against(serve, lambda address: redis(address | {"commands": [["PING"]]}, HUNG_S))
    assert received == [b"*1\r\n$4\r\nPING\r\n"]
    assert result["answers"] == answers


def test_redis_does_not_retry_a_connection(closed_port, monkeypatch):
    attempts = []
    open_connection = asyncio.open_connection

    def counting(*args, **kwargs):
        attempts.append(args)
        return open_connection(*args, **kwargs)

    monkeypatch.setattr(asyncio, "open_connection", counting)
    result = asyncio.run(redis({"host": "127.0.0.1", "port": closed_port, "commands": []}, HUNG_S))
    assert "refused" in result["error"].lower()
    assert len(attempts) == 1


class MysqlServer:
    """Asks for the password as MySQL 8 does without TLS, then accepts every command. Disconnects if TLS is chosen."""

    def __init__(self, *, offers_tls):
        self.capabilities = CLIENT.CAPABILITIES | (CLIENT.SSL if offers_tls else 0)
        self.key = rsa.generate_private_key(65537, 1024)
        self.received = []

    async def serve(self, reader, writer):
        async def exchange(sequence, payload):
            writer.write(len(payload).to_bytes(3, "little") + bytes([sequence]) + payload)
            header = await reader.readexactly(4)
            self.received.append(await reader.readexactly(int.from_bytes(header[:3], "little")))

        # The salt is all zeros, so it leaves the password unchanged.
        fields = struct.pack("<I9xHBHHB23x", 1, self.capabilities & 0xFFFF, 45, 0, self.capabilities >> 16, 21)
        await exchange(0, b"\x0a8.4.0\0" + fields + b"caching_sha2_password\0")
        if self.client_chose_tls():
            return
        await exchange(2, b"\x01\x04")  # the full password is needed
        await exchange(4, b"\x01" + self.key.public_key().public_bytes(Encoding.PEM, PublicFormat.SubjectPublicKeyInfo))
        ok_packet = bytes(7)
        await exchange(6, ok_packet)
        while True:
            await exchange(1, ok_packet)

    def client_chose_tls(self):
        return bool(int.from_bytes(self.received[0][:4], "little") & CLIENT.SSL)

    def connect(self, tls):
        login = {"user": "app", "password": "secret", "tls": tls}
        return run_against(self.serve, lambda address: asyncio.to_thread(mysql.connect, address | login, HUNG_S))


def test_mysql_signs_in_without_tls_and_without_the_cryptography_package(monkeypatch):
    monkeypatch.setattr("pymysql._auth._have_cryptography", False)  # as in the observer
    server = MysqlServer(offers_tls=False)
    with server.connect(tls=None) as connection:
        assert isinstance(MysqlWriter.socket_of(None, connection), socket.socket)
    oaep = padding.OAEP(padding.MGF1(hashes.SHA1()), hashes.SHA1(), None)
    assert server.key.decrypt(server.received[2], oaep) == b"secret\0"


@pytest.mark.parametrize("tls", [None, {}])
def test_mysql_uses_tls_where_the_server_offers_it(tls):
    server = MysqlServer(offers_tls=True)
    with pytest.raises(pymysql.OperationalError):
        server.connect(tls)
    assert server.client_chose_tls()


def test_mysql_sends_nothing_to_a_server_that_lacks_the_required_tls():
    server = MysqlServer(offers_tls=False)
    with pytest.raises(pymysql.OperationalError, match="SSL is required"):
        server.connect(tls={})
    assert server.received == []


AMQP_LOGIN = {"vhost": "/", "user": "app", "password": "secret"}


def test_pika_reports_the_root_cause_of_a_failed_connection(closed_port):
    with pytest.raises(ConnectionError, match=r"^ConnectionRefusedError\("):
        asyncio.run(AmqpConnection.establish(AMQP_LOGIN | {"host": "127.0.0.1", "port": closed_port}, HUNG_S))


def test_pika_reports_a_tls_alert_under_a_known_name():
    async def serve(reader, writer):
        await reader.readexactly(8)
        writer.write(b"\x15\x03\x03\x00\x02\x02\x0a")

    with pytest.raises(ConnectionError, match="|".join(_NOT_AMQP)):
        run_against(serve, lambda address: AmqpConnection.establish(AMQP_LOGIN | address, HUNG_S))


async def mongodb_hello(port, within):
    query = {"hosts": [f"127.0.0.1:{port}"], "login": {}, "database": "admin", "commands": [{"hello": 1}]}
    return (await mongodb.commands(query, within))["members"][0]


def test_pymongos_errors_are_reported_without_their_appendix(closed_port):
    assert asyncio.run(mongodb_hello(closed_port, 2))["error"].endswith(("refused", f"{closed_port})"))
    assert mongodb.format_driver_error(OperationFailure("not allowed", 13, {"ok": 0})) == "not allowed"


@pytest.mark.parametrize(("wire_version", "is_supported"), [(6, False), (9, True)], ids=["3.6", "4.4"])
def test_pymongo_supports_mongodb_4_4_and_names_the_wire_version_of_a_server_that_is_too_old(
    wire_version, is_supported
):
    op_reply, op_msg = 1, 2013
    hello = bson.encode({"ok": 1, "ismaster": True, "minWireVersion": 0, "maxWireVersion": wire_version})

    async def serve(reader, writer):
        while True:
            length, request_id, _, operation = struct.unpack("<4i", await reader.readexactly(16))
            await reader.readexactly(length - 16)
            if operation == op_msg:
                body = bytes(5) + hello
            else:
                operation, body = op_reply, struct.pack("<iqii", 0, 0, 0, 1) + hello
            writer.write(struct.pack("<4i", 16 + len(body), 0, request_id, operation) + body)

    result = run_against(serve, lambda address: mongodb_hello(address["port"], HUNG_S))
    if is_supported:
        assert result["replies"][0]["ok"] == 1
    else:
        assert "wire version" in result["error"]
