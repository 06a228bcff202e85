"""The way to a first report, played without a cluster: what the docs have a user type fits together."""

from __future__ import annotations

import os
import shlex
import subprocess
from pathlib import Path

import pytest

from holdfast.discovery.discover import discover
from holdfast.profiles import load_profile
from support.tests.acceptance import first_report
from support.tests.discovery import arrangements

# Writes down how it was called, and gives `init` the profile that it would write.
HOLDFAST = """#!/bin/sh
printf '%s\\n' "$*" >> calls
[ "$1" != init ] || cp found.yaml holdfast.yaml
"""


def program(file: Path, text: str) -> None:
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_text(text)
    file.chmod(0o755)


def test_the_first_screen_has_the_main_job_and_the_tests() -> None:
    embedded, tests = first_report.first_screen()
    assert embedded == first_report.first_run()
    assert embedded.endswith(" holdfast test --tags @smoke")
    assert tests == ".ci/test"


def test_only_the_test_run_uses_the_restricted_kubeconfig() -> None:
    lines = first_report.script(psql="psql", namespace="shop", kubeconfig="suite.yaml").splitlines()
    assert [line for line in lines if "suite.yaml" in line] == [lines[-1]]
    assert lines[-1].startswith("HOLDFAST_KUBECONFIG=suite.yaml holdfast test ")
    assert "holdfast init --namespace shop" in lines


@pytest.mark.process
def test_what_a_user_types_fits_together(tmp_path: Path) -> None:
    program(tmp_path / "bin" / "holdfast", HOLDFAST)
    found = discover(arrangements.under_patroni().cluster(), arrangements.NS, "staging")
    (tmp_path / "found.yaml").write_text(found.profile())
    way = first_report.script(psql="cat > made.sql", more="observer: {image: mine}")
    variables = {"PATH": f"{tmp_path / 'bin'}{os.pathsep}{os.environ['PATH']}"}
    ran = subprocess.run(["bash", "-c", way], cwd=tmp_path, env=variables, capture_output=True, text=True, check=False)
    assert ran.returncode == 0, ran.stderr

    calls = (tmp_path / "calls").read_text().splitlines()
    before, (*granted, last) = calls[:4], calls[4:]
    assert [call.split()[0] for call in before] == ["init", "kubectl", "kubectl", "profile"]
    assert sorted(call.split()[0] for call in granted) == ["kubectl", "rights"]  # which run at the same time
    assert last.startswith("test ")
    profile = load_profile(str(tmp_path / "holdfast.yaml"))
    (database,) = profile.postgres.values()
    assert profile.observer.image == "mine"
    sql = (tmp_path / "made.sql").read_text()
    secret, _, key = database.account.secret.partition("/")
    words = shlex.split(next(call for call in calls if "create secret" in call))
    password = words[-1].removeprefix(f"--from-literal={key}=")
    assert words[-2] == secret
    assert f"CREATE ROLE {database.account.user} LOGIN PASSWORD '{password}';" in sql
    assert f"GRANT CREATE ON DATABASE {database.account.database} TO {database.account.user};" in sql
