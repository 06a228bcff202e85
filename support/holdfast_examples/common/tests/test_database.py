"""The pool of the reference systems, on a real PostgreSQL."""

import subprocess
import tempfile
from pathlib import Path

import pytest
from ref_processes import Postgres
from ref_testing import PYTHON, surroundings

pytestmark = pytest.mark.servers

# A readiness check that is cancelled in the middle leaves its connection like this.
PROGRAM = """
import asyncio, sys
from ref_common.database import Database

async def main():
    place = {"host": sys.argv[1], "port": sys.argv[2], "user": "postgres"}
    async with Database(place, 1, 30, "test", {"away": "away"}) as database:
        async with database.pool.connection() as connection:
            await connection.set_autocommit(True)
        async with database.transaction() as connection:
            await connection.execute("SET LOCAL test.inside = 'yes'")
            print(await (await connection.execute("SHOW test.inside")).fetchone())

asyncio.run(main())
"""


def test_a_transaction_is_one_after_a_check_that_was_cancelled():
    with tempfile.TemporaryDirectory() as folder:
        server = Postgres(Path(folder), Path("/dev/null"), {})
        try:
            words = [PYTHON, "-c", PROGRAM, folder, str(server.port)]
            ended = subprocess.run(words, env=surroundings(), capture_output=True, text=True, timeout=60, check=False)
        finally:
            server.stop()
    assert "'yes'" in ended.stdout, ended.stderr
