"""Rows can be written to a member over its own socket, where it has no address, whoever has made the table."""

from __future__ import annotations

import os
import re
import shutil
import subprocess
import tempfile
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from holdfast.base.paths import shipped_dir
from support.tests.marks import marks_tests

Ask = Callable[[str], str]


@pytest.fixture(scope="module")
@marks_tests("servers")
def ask() -> Iterator[Ask]:
    """Debian's PostgreSQL for a single user: like a socket, that has no address. Each statement is one line."""
    programs = sorted(Path("/usr/lib/postgresql").glob("*/bin"))
    assert programs, "PostgreSQL is missing: apt-get install postgresql-15"
    user = "postgres" if os.getuid() == 0 else None  # the server refuses to run as root
    with tempfile.TemporaryDirectory() as folder:
        if user:
            shutil.chown(folder, user)

        def run(program: str, *words: str, stdin: str = "") -> str:
            command = [str(programs[-1] / program), *words]
            done = subprocess.run(
                command, input=stdin, capture_output=True, text=True, user=user, cwd=folder, check=True
            )
            return done.stdout + done.stderr

        run("initdb", "--no-sync", "--locale=C", folder)
        yield lambda lines: run("postgres", "--single", "-F", "-D", folder, "postgres", stdin=lines)


@pytest.mark.parametrize("file", ["README.md", "app/shop/migrate.py"])
def test_rows_are_written_to_a_member_without_an_address(ask: Ask, file: str) -> None:
    text = (shipped_dir() / "support/holdfast_examples/jewelry_shop" / file).read_text()
    (columns,) = re.findall(r"CREATE TABLE [A-Z ]*probe\.ledger (\(.*?\));", text, re.DOTALL)
    made = f"CREATE TEMPORARY TABLE ledger {' '.join(columns.split())}"
    assert 'member = "its own socket"' in ask(
        f"{made}\nINSERT INTO ledger VALUES ('', '', 1, '', '') RETURNING member\n"
    )
