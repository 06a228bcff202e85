"""The packages that holdfast sends to its pods are enough for an image that has only Python and libpq."""

from __future__ import annotations

import asyncio
import base64
from pathlib import Path

import pytest

from holdfast.faults import janitor
from holdfast.profiles.observer import ObserverSection
from support.tests.fakes.observers_fakes import run_with_server
from support.tests.observer.pod import output_in_pod, python_output, write_files

pytestmark = pytest.mark.process

SIGN_IN = """
import asyncio, sys, psycopg
from holdfast.stores.postgres.queries import PostgresConnection, PostgresLogin, StatementTimedOut

async def story():
    connection = await PostgresConnection.open(PostgresLogin("127.0.0.1", int(sys.argv[1]), "u", "p", "d"), 5, 2)
    try:
        await connection.ask("SELECT %s", ["x"], 0.2)
    except StatementTimedOut as error:
        print(psycopg.pq.__impl__, error)

asyncio.run(story())
"""


def test_the_observer_signs_in_to_a_database(tmp_path: Path) -> None:
    async def talk(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        """Act as a PostgreSQL server that accepts any login, and then never responds."""
        await reader.readexactly(8)  # the SSLRequest
        writer.write(b"N")
        await reader.readexactly(int.from_bytes(await reader.readexactly(4)) - 4)  # a length counts itself
        writer.write(b"R\0\0\0\x08\0\0\0\0" + b"Z\0\0\0\x05I")  # welcome; ready for a statement
        await reader.read()

    async def story(port: int) -> str:
        return await asyncio.to_thread(output_in_pod, tmp_path, "-c", SIGN_IN, str(port))

    assert run_with_server(story, talk) == "python no answer within 0.2 s"


def test_the_janitor_finds_its_package(tmp_path: Path) -> None:
    *_, config_map, _ = janitor.WORKLOAD._objects(ObserverSection())
    files = {name: text.encode() for name, text in config_map["data"].items()}
    files["packages.zip"] = base64.b64decode(config_map["binaryData"]["packages.zip"])
    mount = write_files(files, tmp_path / "janitor_agent")
    python_output(f"{tmp_path}:{mount / 'packages.zip'}", "-c", "import janitor_agent.__main__")
