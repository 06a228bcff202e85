"""The examples' connection pool, against a real PostgreSQL."""

import subprocess
import tempfile
from pathlib import Path

import pytest
from ref_processes import Postgres
from ref_testing import PYTHON, image_environment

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


def test_transactions_work_after_a_cancelled_connection_check():
    with tempfile.TemporaryDirectory() as folder:
        server = Postgres(Path(folder), Path("/dev/null"), {})
        try:
            command = [PYTHON, "-c", PROGRAM, folder, str(server.port)]
            result = subprocess.run(
                command, env=image_environment(), capture_output=True, text=True, timeout=60, check=False
            )
        finally:
            server.stop()
    assert "'yes'" in result.stdout, result.stderr
