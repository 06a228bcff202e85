"""The restore drill's queries on real servers: the live one, its replica, and a promoted physical copy."""

from __future__ import annotations

import shutil
from collections.abc import Iterator
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from math import inf
from pathlib import Path
from typing import Any
from unittest.mock import MagicMock

import pytest

from holdfast.base.errors import Refusal, Unknown
from holdfast.profiles.section import Section
from holdfast.stores.postgres.restore import wal, writing
from holdfast.stores.postgres.restore.drill import StartedRestore, open_restore_method, preflight_problems, risks
from holdfast.stores.postgres.restore.loss import ArchivedRange
from holdfast.stores.postgres.restore.restore_method import ArchiveState
from holdfast.stores.postgres.restore.server import DrillServer
from holdfast.verdicts.restore import DurationBounds
from support.tests.explained import raises_explained, texts
from support.tests.stores import postgres_lab
from support.tests.stores.lab import ADDRESSES, address, write
from support.tests.stores.postgres_lab import PostgresServers

_MARKS = "SELECT count(*) FROM pg_namespace WHERE nspname LIKE 'holdfast\\_%'"
_TABLES = (
    "CREATE SCHEMA shop",
    'CREATE TABLE shop."Orders" AS SELECT 1 AS id',
    "CREATE TABLE shop.carts (id int)",
    "CREATE TABLE shop.events (id int) PARTITION BY RANGE (id)",
    "CREATE TABLE shop.early PARTITION OF shop.events DEFAULT",
    "INSERT INTO shop.events VALUES (1)",
    'ANALYZE shop."Orders", shop.early',
)
_JOB = """
apiVersion: batch/v1
kind: Job
metadata: {name: load, annotations: {until: $(HOLDFAST_MOMENT), since: 2026-01-01}}
spec: {template: {spec: {containers: [{name: load, args: [$(date)], env: [{name: OWN, value: x}]}]}}}
"""


@pytest.fixture
def database(members: PostgresServers, tmp_path: Path) -> Any:
    way = {"file": str(tmp_path / "restore.yaml"), "server": {"app": "copy"}, "user": "postgres"}
    restore = {"namespace": "copies", "rto_s": 60, "rpo_s": 60, "manifest": way}
    return members.scenario(tmp_path, restore=restore).installation.database


@pytest.fixture
def live(database: Any) -> DrillServer:
    return DrillServer(database.writer_sql, ADDRESSES[0], database.table)


@pytest.fixture
def third(members: PostgresServers) -> Iterator[None]:
    yield
    members.stop(2)
    shutil.rmtree(members.folder / "2", ignore_errors=True)


@pytest.mark.usefixtures("third")
def test_a_copy_is_written_to_once_it_has_left_recovery(
    members: PostgresServers, database: Any, live: DrillServer
) -> None:
    copy = replace(live, address=address(2))
    with postgres_lab.writing(database) as traffic:
        assert write(traffic)[0] == "ok"
        members.add_replica(2)
        assert not copy.write(live, inf, "a", into_table=False)
        members.configure("synchronous_standby_names", "", 2)
        members.execute("SELECT pg_promote()", member=2)
        assert write(traffic)[0] == "ok"
        assert ([row.seq for row in copy.rows(traffic.ledger)], len(live.rows(traffic.ledger))) == ([0], 2)
        assert copy.write(live, inf, "b", into_table=False)
        assert copy.write(live, inf, "c", into_table=True)
        assert (len(copy.rows("c")), live.rows("c")) == (1, [])
    assert (members.execute(_MARKS, member=2), members.execute(_MARKS)) == (1, 0)
    assert live.rows(traffic.ledger) == [], "a backup that is older than the table"
    assert live.last_replayed_commit() is None


def test_neither_the_live_server_nor_an_older_one_is_written_to(members: PostgresServers, live: DrillServer) -> None:
    for impostor, made_s in ((live, inf), (replace(live, address=ADDRESSES[1]), -10.0)):
        with raises_explained(Unknown, headline="nothing was written"):
            impostor.write(live, made_s, "a", into_table=False)
    assert members.execute(_MARKS) == 0


def test_tables_are_counted_without_the_right_to_read_them(members: PostgresServers, live: DrillServer) -> None:
    before = live.contents([], restored=False).tables_with_rows
    members.execute(*_TABLES)
    try:
        for restored in (False, True):
            seen = live.contents(["Orders", "shop.carts", "EVENTS", "absent"], restored=restored)
            assert seen.named == {"Orders": True, "shop.carts": False, "EVENTS": True}
        assert live.contents([], restored=False).tables_with_rows - before == {"shop.Orders", "shop.events"}
    finally:
        members.execute("DROP SCHEMA shop CASCADE")


def test_a_segment_holds_the_writes_before_its_switch(members: PostgresServers, database: Any) -> None:
    with postgres_lab.writing(database) as traffic:
        write(traffic)
        samples = [writing.sample(database, traffic.ledger, of_wal=True)]
        segment = members.execute("SELECT pg_walfile_name(pg_switch_wal())")
        write(traffic)
        samples.append(writing.sample(database, traffic.ledger, of_wal=True))
    size = wal.segment_size(database)
    held = writing.archived(samples, ArchiveState("", wal=segment), size)
    assert (held.surely, held.possibly) == (0, 1)
    assert members.execute(f"SELECT pg_walfile_name('{wal.lsn(wal.segment_end(segment, size) - 1)}')") == segment


def test_a_server_that_archives_nothing_has_nothing_to_restore(database: Any) -> None:
    way = open_restore_method(database)
    assert (way.cycle().seconds, texts(way.pin().missing)) == (inf, ["archive_mode is off"])
    assert "archive_mode is off" in texts(database.other_risks())
    refusal, risk, *_ = preflight_problems(database)
    assert "there is no namespace copies" in refusal
    assert risk == "restore: archive_mode is off (PG-116) [postgres-wal-not-archived]"


def test_a_manifest_gets_the_archive_state_as_variables(database: Any, tmp_path: Path) -> None:
    (tmp_path / "restore.yaml").write_text(_JOB)
    plan = open_restore_method(database).copy(ArchiveState("", wal="000000010000000200000003"), "own")
    secret, job = plan.objects
    (container,) = job["spec"]["template"]["spec"]["containers"]
    environment = {variable["name"]: variable.get("value") for variable in container["env"]}
    assert (environment["HOLDFAST_END_LSN"], environment["HOLDFAST_PASSWORD"], environment["OWN"]) == (
        "2/400000",
        None,
        "x",
    )
    assert job["metadata"]["annotations"] == {"until": environment["HOLDFAST_MOMENT"], "since": "2026-01-01"}
    assert container["args"] == ["$(date)"]
    assert plan.account
    assert [plan.account.password] == [*secret["stringData"].values()]


def test_an_unreached_recovery_target_is_inconclusive(database: Any) -> None:
    with raises_explained(Unknown, remedy="Remove the recovery target"):
        open_restore_method(database).why("FATAL:  recovery ended before configured recovery target was reached")


@pytest.mark.parametrize(
    ("text", "expected"),
    [(None, "No such file"), ("a: [sesame", "invalid YAML at line 1"), ("- 1", "not made of"), ("", "not made of")],
)
def test_an_invalid_manifest_is_rejected(database: Any, tmp_path: Path, text: str | None, expected: str) -> None:
    if text is not None:
        (tmp_path / "restore.yaml").write_text(text)
    with pytest.raises(Refusal, match=expected) as refused:
        open_restore_method(database).copy(ArchiveState(""), "own")
    assert "sesame" not in str(refused.value)


def test_a_restore_has_exactly_one_method(database: Any) -> None:
    restore: type[Section] = type(database.entry.restore)
    with pytest.raises(ValueError, match="name exactly one of"):
        restore.model_validate({"namespace": "copies", "rto_s": 1, "rpo_s": 1})


def test_a_backup_that_holdfast_cannot_see_must_have_what_is_older_than_every_s(
    members: PostgresServers, tmp_path: Path
) -> None:
    section = {"file": "restore.yaml", "server": {"app": "copy"}, "every_s": 300}
    restore = {"namespace": "copies", "rto_s": 60, "rpo_s": 60, "manifest": section}
    database = members.scenario(tmp_path, restore=restore).installation.database
    way, now = open_restore_method(database), database.system.cluster.now()
    samples = [writing.WriteCheckpoint(seq, 0, now - timedelta(seconds=age)) for seq, age in enumerate((400, 301, 100))]
    assert writing.archived(samples, way.pin(), 0) == ArchivedRange(1, inf, enforced=False)
    assert (way.pin().claimed, texts(risks(database))) == (True, ["`every_s` is 5 minutes"])
    with pytest.raises(ValueError, match="not both"):
        type(database.entry.restore.method_section).model_validate(section | {"cronjob": "dump"})


@pytest.mark.parametrize(
    ("replayed_s", "reach"), [(None, None), (7200, DurationBounds(0, 7201))], ids=["dump", "snapshot"]
)
def test_the_configured_backup_interval_does_not_prove_the_age_of_a_copy(
    replayed_s: int | None, reach: DurationBounds | None
) -> None:
    now = datetime(2026, 3, 3, tzinfo=UTC)
    pin = ArchiveState("", taken=now - timedelta(days=1), exact=False, claimed=True)
    drill = MagicMock(samples=[writing.WriteCheckpoint(0, 0, now - timedelta(seconds=5))])
    copy = MagicMock(**{"last_replayed_commit.return_value": replayed_s and now - timedelta(seconds=replayed_s)})
    assert StartedRestore(drill, pin, ArchivedRange(), (0, 0), now, MagicMock())._estimate_backup_age(copy) == reach
