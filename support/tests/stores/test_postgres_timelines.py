"""A former primary is not read back before it follows the new timeline."""

import shutil

import pytest

from holdfast.base.errors import Broken
from holdfast.stores.postgres import ledger
from support.tests.explained import raises_explained
from support.tests.stores.lab import address
from support.tests.stores.postgres_lab import running

pytestmark = pytest.mark.servers


def test_a_former_primary_that_is_ahead_on_its_old_timeline_has_not_caught_up(tmp_path, monkeypatch):
    with running() as members:
        world = members.scenario(tmp_path)
        store = world.installation.database
        former, leader = sorted(store.pods(), key=lambda pod: pod.name)
        members.execute("SELECT pg_promote()", "CREATE TABLE confirmed ()", member=1)
        members.execute("SET synchronous_commit = local", "CREATE TABLE alone AS SELECT generate_series(1, 50000)")
        members.run("pg_ctl", "stop", "-ws", "-D", "0")
        source = f"host={address(1)} port={members.port} user=postgres"
        (members.folder / "0/postgresql.auto.conf").write_text(f"primary_conninfo = '{source}'\n")
        (members.folder / "0/standby.signal").touch()
        members.start(0)
        assert members.execute(
            f"SELECT pg_last_wal_replay_lsn() > '{members.execute(ledger.CURRENT_LSN_SQL, member=1)}'"
        )
        with monkeypatch.context() as shorter:
            shorter.setattr(ledger, "CATCH_UP_S", 2.0)
            with raises_explained(Broken, observation="timeline 1,.*primary.* 2"):
                store.await_caught_up(world, leader, [former])

        members.stop(0)
        shutil.rmtree(members.folder / "0")
        members.run("pg_basebackup", "-d", source, "-D", "0", "-R", "--no-sync", "--checkpoint=fast")
        members.start(0)
        store.await_caught_up(world, leader, [former])
        assert members.execute("SELECT to_regclass('confirmed')")
