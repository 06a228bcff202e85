"""The data-loss guard sees every setting by which a real PostgreSQL confirms a write too early."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import nullcontext
from pathlib import Path
from typing import Any

import pytest

from holdfast.base.errors import AccessDenied, Refusal
from holdfast.base.waiting import Deadline
from holdfast.findings.finding import Stops
from holdfast.kube.execution import ExecResult
from holdfast.scenario.injection.injector import injector
from holdfast.stores.common import health_checks
from holdfast.stores.postgres import rules
from support.tests.explained import raises_explained, texts
from support.tests.stores.lab import STORES_NAMESPACE
from support.tests.stores.postgres_lab import PostgresServers, namespace

OFF, ON = "SET synchronous_commit = off", "SET synchronous_commit = on"
EARLY = "a write is confirmed before a second member has it on disk: synchronous_commit is"


@pytest.fixture(autouse=True)
def as_before(members: PostgresServers) -> Iterator[None]:
    yield
    members.execute("DELETE FROM pg_db_role_setting", "DROP TABLE IF EXISTS sales", "ALTER ROLE app LOGIN")
    members.execute("DROP TABLE IF EXISTS baskets", database="app")
    members.await_replay()
    for member in (0, 1):
        members.configure("synchronous_commit", "on", member)
        members.configure("fsync", "on", member)


def risks(members: PostgresServers, folder: Path, account: Any = (), **entry: Any) -> list[str]:
    return texts(members.scenario(folder, account, **entry).installation.database.risks(Deadline(10)))


@pytest.mark.parametrize(
    ("statements", "expected"),
    [
        (f"ALTER DATABASE app {OFF}", "off for the database app"),
        (f"ALTER ROLE postgres {OFF}", "off for the role postgres"),
        (f"CREATE TABLE sales (); ALTER ROLE app {OFF}", "off for the role app"),
        (f"ALTER ROLE app IN DATABASE app {OFF}", "off for the role app in the database app"),
        (f"ALTER ROLE ALL {OFF}", "off for every role"),
        (f"ALTER DATABASE app {OFF}; ALTER ROLE app {ON}", "off for the database app"),
        ("ALTER ROLE app SET \"Synchronous_Commit\" = 'FALSE'", "false for the role app"),
        ("ALTER ROLE app SET synchronous_commit = local", "local for the role app"),
        ("ALTER ROLE app SET synchronous_commit = remote_write", "remote_write for the role app"),
        ("ALTER ROLE app SET synchronous_commit = remote_apply", ""),
        (f"ALTER ROLE app NOLOGIN; ALTER ROLE app {OFF}", ""),
        (f"ALTER DATABASE postgres {ON}", ""),
        ("CREATE TABLE sales ()", ""),
    ],
)
def test_a_setting_of_any_database_or_login_role_is_named(
    members: PostgresServers, tmp_path: Path, statements: str, expected: str
) -> None:
    members.execute(statements)
    assert risks(members, tmp_path) == ([f"{EARLY} {expected}"] if expected else [])


@pytest.mark.parametrize(("member", "scope"), [(0, "the server"), (1, "the server db-1, a replica")])
def test_the_settings_of_each_server_count(members: PostgresServers, tmp_path: Path, member: int, scope: str) -> None:
    members.configure("synchronous_commit", "local", member)
    members.configure("fsync", "off", member)
    unflushed = f"a write is confirmed before it is on disk: fsync is off for {scope}"
    assert risks(members, tmp_path) == [unflushed, f"{EARLY} local for {scope}"]


@pytest.mark.parametrize(("own", "user"), [("DATABASE postgres", "holdfast"), ("ROLE postgres", "postgres")])
def test_a_safe_override_for_holdfast_s_session_hides_nothing(
    members: PostgresServers, tmp_path: Path, own: str, user: str
) -> None:
    members.configure("synchronous_commit", "off")
    members.execute(f"ALTER {own} {ON}")
    assert risks(members, tmp_path, {"user": user}) == [f"{EARLY} off for the server"]


def test_a_hidden_server_setting_is_inconclusive(members: PostgresServers, tmp_path: Path) -> None:
    members.execute(f"ALTER ROLE holdfast {ON}")
    with raises_explained(AccessDenied, remedy="ALTER ROLE holdfast RESET synchronous_commit"):
        risks(members, tmp_path)


def test_an_unlogged_table_of_another_database_is_a_risk(members: PostgresServers, tmp_path: Path) -> None:
    members.execute("CREATE UNLOGGED TABLE baskets (id int PRIMARY KEY)", database="app")
    assert risks(members, tmp_path) == ["a crash empties the unlogged tables of the database app: baskets"]


@pytest.mark.parametrize(("value", "found"), [("local", 0), ("off", 1)])
def test_without_failover_a_local_commit_is_enough(
    members: PostgresServers, tmp_path: Path, value: str, found: int
) -> None:
    members.execute(f"ALTER DATABASE app SET synchronous_commit = {value}")
    assert len(risks(members, tmp_path, patroni=None)) == found


def test_a_refusal_says_whether_something_was_stopped_before_it(members: PostgresServers, tmp_path: Path) -> None:
    members.execute(f"ALTER DATABASE app {OFF}")
    world = members.scenario(tmp_path)
    database, ready = world.installation.database, injector(world)
    with raises_explained(Refusal, headline=r"off.*database app.*No fault was injected\."):
        health_checks.reject_data_loss_risk(world, database)
    ready.has_injected = True
    with pytest.raises(Refusal, match=r"No further fault was injected\."):
        health_checks.reject_data_loss_risk(world, database)


@pytest.mark.parametrize("name", ["fsync", "synchronous_commit"])
def test_a_file_that_a_restart_would_read_counts_although_the_server_is_safe(
    members: PostgresServers, tmp_path: Path, name: str
) -> None:
    members.execute(f"ALTER SYSTEM SET {name} = off")  # and no reload
    (found,) = members.scenario(tmp_path, {"user": "postgres"}).installation.database.risks(Deadline(10))
    assert (found.rule.code, f"{name} is off for the server" in found.text) == ("postgres-unsafe-at-start", True)


def test_an_account_that_may_not_read_the_files_goes_by_the_manifests(members: PostgresServers, tmp_path: Path) -> None:
    def codes(**account: str) -> list[str]:
        world = members.scenario(tmp_path, account)
        database = world.installation.database
        database.manifest_findings = [rules.UNSAFE_AT_START.found("the server starts with fsync off")]
        return [finding.rule.code for finding in database.findings(Deadline(10), Stops.PRIMARY)]

    assert (codes(), codes(user="postgres")) == (["postgres-unsafe-at-start"], [])


@pytest.mark.parametrize(("free_kb", "refused"), [(20_000, True), (200_000, False)])
def test_no_row_is_written_to_a_volume_that_is_nearly_full(
    members: PostgresServers, tmp_path: Path, free_kb: int, refused: bool
) -> None:
    world = members.scenario(tmp_path)
    df_output = f"Filesystem 1024-blocks Used Available Capacity Mounted on\n/dev/x 250000 1 {free_kb} 92% /data\n"
    world.installation.cluster.answer = lambda *_: ExecResult(df_output, "", 0)
    with pytest.raises(Refusal, match="disk-nearly-full") if refused else nullcontext():
        world.installation.database.write()
    assert members.execute("SELECT to_regclass('holdfast.ledger') IS NULL") == refused
    world.clean_ups.run()


def test_an_account_that_may_not_read_the_files_leaves_no_error_in_the_log(
    members: PostgresServers, tmp_path: Path
) -> None:
    log = members.folder / "0.log"
    before = log.read_text().count("permission denied")
    assert (risks(members, tmp_path), log.read_text().count("permission denied")) == ([], before)


@pytest.mark.parametrize(("mount", "found"), [("/", []), ("/elsewhere", ["postgres-not-on-volume"])])
def test_a_websites_database_on_no_volume_at_all_is_not_crashed(
    members: PostgresServers, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, mount: str, found: list[str]
) -> None:
    cluster = namespace(1)
    spec = cluster.objects["pods", STORES_NAMESPACE, "db-0"]["spec"]
    spec["volumes"], spec["containers"][0]["volumeMounts"][0]["mountPath"] = [{"name": "data", "emptyDir": {}}], mount
    database = members.scenario_in(cluster, tmp_path, replicas=1).installation.database
    monkeypatch.setattr(type(database), "roles_affect_health", False)
    assert [finding.rule.code for finding in database.risks(Deadline(10))] == found


def test_the_wal_volume_is_also_checked_for_space(members: PostgresServers, tmp_path: Path) -> None:
    system, asked = members.scenario(tmp_path).installation, list[str]()
    system.cluster.answer = lambda _, command: asked.append(command[-1]) or ExecResult("", "", 0)
    assert (system.database.space_shortages(), {Path(path).name for path in asked}) == ([], {"pg_wal"})
