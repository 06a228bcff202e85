"""From "I have a PostgreSQL" to a report, word for word as stores.md has it, on the shop's database.

Nothing here knows the shop: a stranger's namespace, an account of its own, and the rights that are printed.
"""

from __future__ import annotations

import os
import re
from collections.abc import Iterator
from pathlib import Path

import pytest
import yaml

from holdfast.profiles.observer import OWN_IMAGE
from support.tests.acceptance import accounts, first_report
from support.tests.acceptance.conftest import HOLDFAST, Run, ask_database, leader_of_database
from support.tests.fresh_machine import without_uv

pytestmark = [pytest.mark.acceptance, pytest.mark.every_time]

HOME = "jewelry-shop"
PROMISED_S = 8 * 60.0  # seconds: ten minutes, of which two are for typing


@pytest.fixture
def kubeconfig(run: Run, tmp_path: Path) -> Iterator[Path]:
    """Yield a kubeconfig for the account `suite`, without permissions. Afterwards undo the guide's steps."""
    roles = run(HOLDFAST, "rights").text
    bare = [body for body in yaml.safe_load_all(roles) if body["kind"] in ("Namespace", "ServiceAccount")]
    accounts.grant(yaml.safe_dump_all(bare))
    yield accounts.kubeconfig_of("holdfast:suite", tmp_path)
    accounts.withdraw(roles)
    run(HOLDFAST, "kubectl", "-n", HOME, "delete", "secret", "holdfast", "--ignore-not-found")
    ask_database(run, "DROP OWNED BY holdfast; DROP ROLE holdfast")


@pytest.mark.changes(f"{HOME}/secrets/holdfast", f"{HOME}/role*/holdfast-suite*")  # made by the guide's reader
@pytest.mark.usefixtures("_images_meanwhile")
def test_a_stranger_has_a_report_in_ten_minutes(run: Run, kubeconfig: Path, tmp_path: Path) -> None:
    (team := tmp_path / "team").mkdir()
    asked = f"holdfast kubectl -n {HOME} exec -i {leader_of_database(run)} -c postgres -- psql"
    way = first_report.script(
        psql=f"{asked} -h /run/postgresql -U postgres -v ON_ERROR_STOP=1",
        namespace=HOME,
        # The shop has no page at /, and this cluster reaches no registry. Every write opens a connection:
        # 10 a second take 0.6 of a slow core, more than the shop may leave, and holdfast then refuses the fault.
        more=f"    page: /accounts/login/\nobserver: {{image: {OWN_IMAGE}}}\nmost_per_second: 5",
        kubeconfig=str(kubeconfig),
    )
    env = without_uv(tmp_path) | {"HOLDFAST_PLATFORM": "existing"}
    env["PATH"] = f"{Path(HOLDFAST).parent}{os.pathsep}{env['PATH']}"
    ran = run("bash", "-c", f"cd {team} || exit\n{way}", env=env)
    assert ran.code == 0, ran.problem
    summary = ran.text[-1000:]  # characters
    assert re.search(r"^1 scenario passed$", summary, re.MULTILINE), summary
    assert str(team / "reports/latest/index.html") in ran.text
    assert ran.seconds < PROMISED_S, f"it took {ran.seconds / 60:.1f} minutes"
