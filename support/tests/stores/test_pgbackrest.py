"""The restore method `pgbackrest`, with Debian's pgBackRest and PostgreSQL. The restore pod runs as a process."""

from __future__ import annotations

import os
import shutil
import subprocess
import tempfile
from collections.abc import Iterator
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any
from unittest.mock import MagicMock

import psycopg
import pytest
from pydantic import ValidationError

from holdfast.base.errors import Unknown
from holdfast.stores.postgres.restore import wal
from holdfast.stores.postgres.restore.methods.pgbackrest import objects
from holdfast.stores.postgres.restore.methods.pgbackrest.archive import (
    Repository,
    RepositoryContents,
    RepositoryUnreadable,
)
from holdfast.stores.postgres.restore.methods.pgbackrest.kind import PgBackRest
from holdfast.stores.postgres.restore.methods.pgbackrest.section import PgBackRestSection
from support.tests.explained import raises_explained
from support.tests.marks import marks_tests
from support.tests.stores.lab import ADDRESSES, free_port, wait_until
from support.tests.stores.postgres_lab import USER, PostgresServers

MIB = 2**20
OWN = ADDRESSES[0]
HOST = {"repo1-host": "backup", "repo1-host-type": "tls", "repo1-host-port": 8433}


class Live(PostgresServers):
    """One server that archives into a repository beside it."""

    def backrest(self, *arguments: str) -> str:
        assert shutil.which("pgbackrest"), "pgBackRest is missing: apt-get install pgbackrest"
        command = ["pgbackrest", f"--config={self.folder}/live.conf", "--stanza=shop", *arguments]
        return subprocess.run(command, check=True, user=USER, capture_output=True, text=True).stdout

    def sql(self, statement: str) -> Any:
        with psycopg.connect(host=str(self.folder), port=self.port, user="postgres", autocommit=True) as connection:
            cursor = connection.execute(statement.encode())
            return cursor.fetchall()[0][0] if cursor.description else None

    def archive(self) -> None:
        segment = self.sql("SELECT pg_walfile_name(pg_switch_wal())")
        wait_until(lambda: any(self.folder.glob(f"repo/archive/shop/*/*/{segment}-*.gz")), "an archived segment")

    def control(self, *arguments: str) -> None:
        self.run("pg_ctl", "--pgdata=live", "--log=live.log", "--silent", *arguments)

    def held(self) -> RepositoryContents:
        found = Repository("shop", self.backrest).read_contents()
        assert isinstance(found, RepositoryContents), found
        return found


@dataclass(frozen=True)
class Past:
    """A database whose rows 1 to 4 are all archived by now, and what its repository held earlier."""

    live: Live
    before_backup: RepositoryContents | str
    first: RepositoryContents  # row 1 was archived, and 2 confirmed
    switched: RepositoryContents  # on the second timeline, 3 was archived and 4 confirmed


@pytest.fixture(scope="module")
@marks_tests("servers")
def past() -> Iterator[Past]:
    with tempfile.TemporaryDirectory(prefix="holdfast-") as name:
        shutil.chown(name, USER or os.getuid())
        live = Live(Path(name))
        live.run("initdb", "-D", "live", "-U", "postgres", "--auth=trust", "--no-sync", "--wal-segsize=1")
        (live.folder / "live.conf").write_text(
            f"[global]\nrepo1-path={name}/repo\nrepo1-bundle=y\nlock-path={name}\nlog-level-file=off\nstart-fast=y\n"
            f"compress-level=1\n[shop]\npg1-path={name}/live\npg1-port={live.port}\npg1-socket-path={name}\n"
            "pg1-user=postgres\n"
        )
        with (live.folder / "live" / "postgresql.auto.conf").open("a") as settings:
            settings.write(
                f"port={live.port}\nlisten_addresses=''\nunix_socket_directories='{name}'\nfsync=off\narchive_mode=on\n"
                f"archive_command='pgbackrest --config={name}/live.conf --stanza=shop archive-push %p'\n"
            )
        live.control("start")
        try:
            yield _lived(live)
        finally:
            live.control("stop", "--mode=immediate")


def _lived(live: Live) -> Past:
    live.backrest("stanza-create")
    before_backup = Repository("shop", live.backrest).read_contents()
    live.sql("ALTER ROLE postgres PASSWORD 'open'; CREATE TABLE sales (n int)")
    live.backrest("backup")
    pins = []
    for row in (1, 3):
        live.sql(f"INSERT INTO sales VALUES ({row})")
        live.archive()
        live.sql(f"INSERT INTO sales VALUES ({row + 1})")
        pins.append(live.held())
        live.archive()
        if row == 1:
            (live.folder / "live" / "standby.signal").touch()
            live.control("restart")
            live.control("promote")
    return Past(live, before_backup, *pins)


def _restore(live: Live, held: RepositoryContents, monkeypatch: pytest.MonkeyPatch) -> tuple[list[int], str]:
    """The copy's rows, once it has taken a write, and its log. No rows if it has ended."""
    folder, port = Path(tempfile.mkdtemp(dir=live.folder)), free_port()
    shutil.chown(folder, USER or os.getuid())
    monkeypatch.setattr(objects, "COPY", str(folder))
    monkeypatch.setattr(objects, "FILES", str(folder))
    monkeypatch.setitem(objects._FORCED_SETTINGS, "port", port)
    settings = {"listen_addresses": OWN, "fsync": "off", "archive_mode": "on"}
    options = {"repo1-path": f"{live.folder}/repo"}
    section = PgBackRestSection.model_construct(stanza="shop", options=options, settings=settings)
    restoring = objects.PgBackRestManifests("copy", section, "shop", held.backup, held.as_lines(), {})
    files, _, _, pod = restoring.objects({}, {"image": "any"}, (1, 1), "1Gi")
    for name, text in files["data"].items():
        (folder / name).write_text(text)
    (server,) = pod["spec"]["containers"]
    environment = {"PATH": os.environ["PATH"]} | {variable["name"]: variable["value"] for variable in server["env"]}
    rows: list[int] = []

    def has_answered() -> bool:
        try:
            with psycopg.connect(host=OWN, port=port, user="postgres", password="open") as connection:
                rows.extend(row for (row,) in connection.execute("SELECT n FROM sales ORDER BY n"))
                connection.execute("INSERT INTO sales VALUES (0); SELECT pg_switch_wal()")
                assert connection.execute("SHOW archive_mode").fetchall() == [("off",)]
        except psycopg.OperationalError:
            return process.poll() is not None
        return True

    with (folder / "log").open("w") as log:
        process = subprocess.Popen(server["command"], env=environment, user=USER, cwd=folder, stdout=log, stderr=log)
        try:
            wait_until(has_answered, "a copy that answers or has ended")
        finally:
            process.terminate()
            process.wait()
    return rows, (folder / "log").read_text()


def _way(database: Any = None, **keys: Any) -> PgBackRest:
    return PgBackRest(database or MagicMock(), PgBackRestSection(**{"stanza": "shop", "options": HOST, **keys}))


def test_a_copy_lacks_wal_archived_after_the_cut_off(past: Past, monkeypatch: pytest.MonkeyPatch) -> None:
    histories = past.switched.histories  # even if it learns of the later timeline
    rows, log = _restore(past.live, replace(past.first, histories=histories), monkeypatch)
    assert rows == [1], log


def test_a_copy_follows_a_timeline_switch_and_adds_no_file(past: Past, monkeypatch: pytest.MonkeyPatch) -> None:
    before = sorted(past.live.folder.glob("repo/**/*"))
    rows, log = _restore(past.live, past.switched, monkeypatch)
    assert rows == [1, 2, 3], log
    assert (past.switched.histories, past.switched.first_gap(MIB)) == (["00000002.history"], "")
    assert sorted(past.live.folder.glob("repo/**/*")) == before


def test_a_restore_fails_without_the_backup_s_wal(past: Past, monkeypatch: pytest.MonkeyPatch) -> None:
    held = replace(past.first, segments=past.first.segments[1:])
    monkeypatch.setattr(wal, "segment_size", lambda _: MIB)
    way = _way()
    way._to_archive_state(held, [])
    rows, log = _restore(past.live, held, monkeypatch)
    assert rows == []
    assert f"lacks the WAL segment {held.start}, which the backup {held.backup} needs" in str(way.why(log)[0])


def test_a_failed_wal_fetch_is_not_treated_as_the_end_of_the_archive(
    past: Past, monkeypatch: pytest.MonkeyPatch
) -> None:
    gone = f"{int(past.live.held().segments[-1], 16) + 1:024X}"
    held = replace(past.live.held(), segments=[*past.live.held().segments, gone])
    rows, log = _restore(past.live, held, monkeypatch)
    assert (rows, f"the pinned file {gone} cannot be fetched" in log) == ([], True)


def test_a_stanza_without_a_backup_has_nothing_to_restore(past: Past) -> None:
    assert past.before_backup == "the stanza shop has no finished backup of this database (no valid backups)"


def test_a_repository_that_cannot_be_read_is_not_taken_for_an_empty_one(past: Past) -> None:
    closed = [f"--repo1-host={OWN}", "--repo1-host-type=tls", f"--repo1-host-port={free_port()}", "--io-timeout=0.1"]
    keys = ["--repo1-host-cert-file=/none", "--repo1-host-key-file=/none"]
    with pytest.raises(RepositoryUnreadable, match="cannot read its repository: "):
        Repository("shop", lambda *arguments: past.live.backrest(*closed, *keys, *arguments)).read_contents()


@pytest.mark.parametrize(
    ("segments", "gap", "lines"),
    [
        (["1 0 FE", "1 0 FF", "1 1 0"], "", "0000000100000000 254 255\n0000000100000001 0 0\n"),
        (["1 0 FE", "1 1 0"], "1 0 FF", "0000000100000000 254 254\n0000000100000001 0 0\n"),
        (["1 0 FE", "2 0 FF", "2 1 1"], "2 1 0", None),
        ([], "1 0 FE", ""),
    ],
    ids=["across folders", "the last of a folder", "on a later timeline", "nothing"],
)
def test_the_first_missing_segment_is_named(segments: list[str], gap: str, lines: str | None) -> None:
    def name(short: str) -> str:
        return "".join(part.zfill(8) for part in short.split())

    held = RepositoryContents("F", 1, name("1 0 FE"), name("1 0 FE"), list(map(name, segments)), [])
    assert held.first_gap(16 * MIB) == name(gap)
    assert lines in (None, held.as_lines())


@pytest.mark.parametrize(
    ("keys", "expected"),
    [
        ({"options": {"repo1-path": "/backup"}}, "restore any other with `manifest`"),
        ({"options": {"repo1-host": "backup"}}, "no SSH"),
        ({"options": HOST | {"repo1-cipher-pass": "x"}}, "name it under `secrets`"),
        ({"options": HOST | {"pg1-host": "live"}}, "holdfast sets pg1-host itself"),
        ({"options": HOST | {"--repo1-path": "/"}}, "is not a pgBackRest option"),
        ({"options": {"repo1-type": "s3", "repo1-s3-endpoint": "s3.example.test"}}, "set `networks`"),
        ({"networks": ["the cloud"]}, "does not appear to be an IPv4 or IPv6 network"),
    ],
    ids=["on a volume", "ssh", "a secret in the open", "another server", "dashes", "no network", "no CIDR"],
)
def test_unusable_repository_options_are_rejected(keys: dict[str, Any], expected: str) -> None:
    with pytest.raises(ValidationError, match=expected):
        _way(**keys)


def test_the_copy_may_reach_only_the_pods_and_port_of_the_repository() -> None:
    database = MagicMock()
    database.system.namespace = "shop"
    spec = {"selector": {"app": "store"}, "ports": [{"port": 9000, "targetPort": 9443}, {"port": 80, "targetPort": 80}]}
    database.system.cluster.get.return_value = {"spec": spec}
    store = {"repo1-type": "s3", "repo1-s3-endpoint": "https://store:9000"}
    way = _way(database, options=store)
    assert way._section.options_from_outside("shop")["repo1-s3-endpoint"] == "https://store.shop.svc:9000"
    assert way._egress_rule()["ports"] == [{"port": 9443}]
    assert way._egress_rule()["to"][0]["podSelector"] == {"matchLabels": {"app": "store"}}
    with raises_explained(Unknown, headline="no Service backup.*shop.*8433"):
        _way(database)._egress_rule()
    far = _way(options={"repo1-type": "s3", "repo1-s3-endpoint": "s3.example.test"}, networks=["192.0.2.0/24"])
    assert far._egress_rule() == {"ports": [{"port": 443}], "to": [{"ipBlock": {"cidr": "192.0.2.0/24"}}]}


def test_a_damaged_backup_is_a_finding_and_a_wrong_option_is_not() -> None:
    (found,) = _way().why("ERROR: [026]: error restoring 'base/5/1259': actual checksum 'a' does not match")
    assert "error 026" in str(found)
    with raises_explained(Unknown, headline="copy cannot read"):
        _way().why("ERROR: [075]: no backup set found to restore")


def test_the_copy_may_run_on_the_nodes_that_are_kept_for_the_database() -> None:
    live = {"nodeSelector": {"pool": "db"}, "tolerations": [{"key": "db", "operator": "Exists"}]}
    restoring = objects.PgBackRestManifests(
        "copy", PgBackRestSection(stanza="shop", options=HOST), "shop", "a backup", "", {}
    )
    assert live.items() <= restoring.objects(live, {"image": "any"}, (1, 1), "1Gi")[-1]["spec"].items()
