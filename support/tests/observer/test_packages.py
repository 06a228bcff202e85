"""What goes with the suite's own pods is enough for an image that has only Python and libpq."""

from __future__ import annotations

import asyncio
import base64
import subprocess
from pathlib import Path

from ref_testing import PYTHON

from holdfast.faults import janitor
from holdfast.observer import agents
from holdfast.observer.workload import OwnWorkload
from holdfast.profiles.observer import Source
from support.tests.fakes.observers_fakes import played

SIGN_IN = """
import asyncio, sys, psycopg
from observer_agent.sql import Account, Connection, Late

async def story():
    connection = await Connection.open(Account("127.0.0.1", int(sys.argv[1]), "u", "p", "d"), 5, 2)
    try:
        await connection.ask("SELECT %s", ["x"], 0.2)
    except Late as late:
        print(psycopg.pq.__impl__, late)

asyncio.run(story())
"""


def alone(workload: OwnWorkload, folder: Path, *words: str) -> str:
    """What Python writes when it has only what is mounted into the pod at `folder`."""
    *_, config_map, _ = workload._objects(Source())
    folder.mkdir()
    for name, text in config_map["data"].items():
        (folder / name).write_text(text)
    for name, coded in config_map["binaryData"].items():
        (folder / name).write_bytes(base64.b64decode(coded))
    paths = {"PYTHONPATH": f"{folder.parent}:{folder / 'packages.zip'}", "PYTHONDONTWRITEBYTECODE": "1"}
    # -S: without the packages of this machine
    ran = subprocess.run([PYTHON, "-S", *words], env=paths, capture_output=True, text=True, check=False)
    assert ran.returncode == 0, ran.stderr
    return ran.stdout.strip()


def test_the_observer_signs_in_to_a_database(tmp_path: Path) -> None:
    async def talk(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        """PostgreSQL until somebody is signed in, who needs no password; then it is silent."""
        await reader.readexactly(8)  # bytes: whether the line can be secret
        writer.write(b"N")
        await reader.readexactly(int.from_bytes(await reader.readexactly(4)) - 4)  # a length counts itself
        writer.write(b"R\0\0\0\x08\0\0\0\0" + b"Z\0\0\0\x05I")  # welcome; ready for a statement
        await reader.read()

    async def story(port: int) -> str:
        return await asyncio.to_thread(alone, agents.WORKLOAD, tmp_path / "observer_agent", "-c", SIGN_IN, str(port))

    assert played(story, talk) == "python no answer within 0.2 s"


def test_the_janitor_finds_its_package(tmp_path: Path) -> None:
    alone(janitor.WORKLOAD, tmp_path / "janitor_agent", "-c", "import janitor_agent.__main__")
