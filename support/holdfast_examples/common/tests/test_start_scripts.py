"""How services, a database and a cache are started, with the programs of the last two replaced by small scripts."""

from __future__ import annotations

import os
import subprocess
from pathlib import Path

import pytest
from ref_testing import COMMON, LONGEST_S

pytestmark = pytest.mark.process

IMAGES = COMMON / "images"
# Each notes how it was called; psql fails when its file says so.
PROGRAMS = {
    "initdb": 'mkdir "${1#--pgdata=}" && touch "${1#--pgdata=}/pg_hba.conf"; echo initdb >>"$CALLS"',
    "pg_ctl": 'echo "pg_ctl $1" >>"$CALLS"',
    "psql": 'file=${*: -1}; file=${file#--file=}; echo "psql ${file##*/}" >>"$CALLS"; ! grep -q wrong "$file"',
    "postgres": 'echo "postgres $*" >>"$CALLS"',
    "redis-server": 'echo "redis-server $*" >>"$CALLS"; cat >>"$CALLS"',
}


def run(script: str, folder: Path, *arguments: str, **settings: str) -> tuple[int, list[str]]:
    """Exit code of a start script, and which programs it called since the test began."""
    programs, calls = folder / "bin", folder / "calls"
    programs.mkdir(exist_ok=True)
    for name, text in PROGRAMS.items():
        (programs / name).write_text(f"#!/bin/bash\n{text}\n")
        (programs / name).chmod(0o755)
    environment = {"PATH": f"{programs}:{os.environ['PATH']}", "CALLS": str(calls), **settings}
    ended = subprocess.run(["bash", IMAGES / script, *arguments], env=environment, timeout=LONGEST_S, check=False)
    return ended.returncode, calls.read_text().splitlines()


def database(folder: Path, *arguments: str, **files: str) -> tuple[int, list[str]]:
    """Start a database that is to be filled from these files."""
    (folder / "sql").mkdir(exist_ok=True)
    for name, text in files.items():
        (folder / "sql" / f"{name}.sql").write_text(text)
    places = {"PGCLAIM": str(folder), "PGRUN": str(folder), "PGSQL": str(folder / "sql")}
    return run("postgres/postgres-alone.sh", folder, *arguments, **places)


def test_an_empty_claim_is_filled_once_and_in_order(tmp_path: Path) -> None:
    code, calls = database(tmp_path, "-c", "work_mem=8MB", b="two", a="one")
    assert code == 0
    assert calls[:5] == ["initdb", "pg_ctl start", "psql a.sql", "psql b.sql", "pg_ctl stop"]
    assert calls[5].startswith("postgres -D ")
    assert calls[5].endswith("-c shared_buffers=32MB -c work_mem=8MB")
    _, calls = database(tmp_path)
    assert len(calls) == 7, "the second start only starts"


def test_an_interrupted_beginning_is_begun_anew(tmp_path: Path) -> None:
    code, calls = database(tmp_path, a="wrong", b="two")
    assert code != 0
    assert calls == ["initdb", "pg_ctl start", "psql a.sql"]
    (tmp_path / "pgroot" / "half").touch()
    code, calls = database(tmp_path, a="one")
    assert code == 0
    assert calls[3:6] == ["initdb", "pg_ctl start", "psql a.sql"]
    assert not (tmp_path / "pgroot" / "half").exists()


def test_a_cache_gets_its_password_where_no_list_of_processes_shows_it(tmp_path: Path) -> None:
    settings = {"REDIS_PASSWORD": "open-sesame", "REDIS_FOLDER": str(tmp_path)}
    code, calls = run("redis/redis-alone.sh", tmp_path, "--appendonly", "yes", **settings)
    assert code == 0
    assert calls == [
        f"redis-server - --dir {tmp_path} --maxmemory-policy noeviction --appendonly yes",
        "requirepass open-sesame",
    ]


def test_a_service_becomes_the_program_that_is_named(tmp_path: Path) -> None:
    environment = {"PATH": os.environ["PATH"], "TMPDIR": str(tmp_path)}
    words = ["bash", IMAGES / "services" / "service-start.sh", "json.tool", "--compact"]
    with subprocess.Popen(words, env=environment, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as process:
        output, _ = process.communicate('{"left": 3}', LONGEST_S)
    assert (process.returncode, output) == (0, '{"left":3}\n')
    assert int((tmp_path / "main.pid").read_text()) == process.pid
