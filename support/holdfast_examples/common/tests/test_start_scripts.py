"""The start scripts of services, PostgreSQL and Redis, with small scripts in place of the servers' binaries."""

from __future__ import annotations

import os
import subprocess
from pathlib import Path

import pytest
from ref_testing import COMMON, PROCESS_TIMEOUT_S

pytestmark = pytest.mark.process

IMAGES = COMMON / "images"
# Each fake records how it was called. psql fails if its file contains "wrong".
PROGRAMS = {
    "initdb": 'mkdir "${1#--pgdata=}" && touch "${1#--pgdata=}/pg_hba.conf"; echo initdb >>"$CALLS"',
    "pg_ctl": 'echo "pg_ctl $1" >>"$CALLS"',
    "psql": 'file=${*: -1}; file=${file#--file=}; echo "psql ${file##*/}" >>"$CALLS"; ! grep -q wrong "$file"',
    "postgres": 'echo "postgres $*" >>"$CALLS"',
    "redis-server": 'echo "redis-server $*" >>"$CALLS"; cat >>"$CALLS"',
}


def run(script: str, folder: Path, *arguments: str, **settings: str) -> tuple[int, list[str]]:
    """Run a start script. Return its exit code, and all calls of the fake programs so far in this test."""
    programs, calls = folder / "bin", folder / "calls"
    programs.mkdir(exist_ok=True)
    for name, text in PROGRAMS.items():
        (programs / name).write_text(f"#!/bin/bash\n{text}\n")
        (programs / name).chmod(0o755)
    environment = {"PATH": f"{programs}:{os.environ['PATH']}", "CALLS": str(calls), **settings}
    result = subprocess.run(
        ["bash", IMAGES / script, *arguments], env=environment, timeout=PROCESS_TIMEOUT_S, check=False
    )
    return result.returncode, calls.read_text().splitlines()


def database(folder: Path, *arguments: str, **files: str) -> tuple[int, list[str]]:
    """Run postgres-alone.sh with these SQL files. Return its exit code and the calls so far."""
    (folder / "sql").mkdir(exist_ok=True)
    for name, text in files.items():
        (folder / "sql" / f"{name}.sql").write_text(text)
    paths = {"PGCLAIM": str(folder), "PGRUN": str(folder), "PGSQL": str(folder / "sql")}
    return run("postgres/postgres-alone.sh", folder, *arguments, **paths)


def test_an_empty_volume_is_initialized_once_and_in_order(tmp_path: Path) -> None:
    code, calls = database(tmp_path, "-c", "work_mem=8MB", b="two", a="one")
    assert code == 0
    assert calls[:5] == ["initdb", "pg_ctl start", "psql a.sql", "psql b.sql", "pg_ctl stop"]
    assert calls[5].startswith("postgres -D ")
    assert calls[5].endswith("-c shared_buffers=32MB -c work_mem=8MB")
    _, calls = database(tmp_path)
    assert len(calls) == 7, "the second start only starts"


def test_an_interrupted_initialization_starts_over(tmp_path: Path) -> None:
    code, calls = database(tmp_path, a="wrong", b="two")
    assert code != 0
    assert calls == ["initdb", "pg_ctl start", "psql a.sql"]
    (tmp_path / "pgroot" / "half").touch()
    code, calls = database(tmp_path, a="one")
    assert code == 0
    assert calls[3:6] == ["initdb", "pg_ctl start", "psql a.sql"]
    assert not (tmp_path / "pgroot" / "half").exists()


def test_the_redis_password_is_not_on_the_command_line(tmp_path: Path) -> None:
    settings = {"REDIS_PASSWORD": "open-sesame", "REDIS_FOLDER": str(tmp_path)}
    code, calls = run("redis/redis-alone.sh", tmp_path, "--appendonly", "yes", **settings)
    assert code == 0
    assert calls == [
        f"redis-server - --dir {tmp_path} --maxmemory-policy noeviction --appendonly yes",
        "requirepass open-sesame",
    ]


def test_the_start_script_execs_the_named_module(tmp_path: Path) -> None:
    environment = {"PATH": os.environ["PATH"], "TMPDIR": str(tmp_path)}
    command = ["bash", IMAGES / "services" / "service-start.sh", "json.tool", "--compact"]
    with subprocess.Popen(
        command, env=environment, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True
    ) as process:
        output, _ = process.communicate('{"left": 3}', PROCESS_TIMEOUT_S)
    assert (process.returncode, output) == (0, '{"left":3}\n')
    assert int((tmp_path / "main.pid").read_text()) == process.pid
