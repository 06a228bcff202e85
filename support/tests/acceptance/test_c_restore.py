"""One restore drill of the shop, checked from outside: its loss, the archive, and the live rows."""

from __future__ import annotations

import io
import re
import shutil
import subprocess
import tarfile
import tempfile
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

import psycopg
import pytest

from holdfast.base.errors import ExitCode
from holdfast_lab import kubectl
from holdfast_lab.embedded.platform import EmbeddedProvider
from support.tests.acceptance.accounts import administrator
from support.tests.acceptance.conftest import HOLDFAST, LONGEST_S, leader_of_database, within
from support.tests.stores.lab import free_port, wait_until
from support.tests.stores.postgres_lab import USER, PostgresServers

pytestmark = pytest.mark.acceptance

SHOP, COPIES = "jewelry-shop", "jewelry-shop-restore"
REPOSITORY = "/var/lib/pgbackrest"
# The shop records the price of gold all the time. It also notes each sign-in, and JS-1152 signs in after every fault.
DIGESTS = """
SELECT schemaname || '.' || tablename, md5(query_to_xml(
  format($$SELECT to_jsonb(t) - 'last_login' FROM %I.%I t ORDER BY 1$$, schemaname, tablename), false, false, '')::text)
FROM pg_tables WHERE schemaname NOT IN ('pg_catalog', 'information_schema') AND tablename <> 'gold_prices' ORDER BY 1"""
WRITES = """
SELECT ledger_id, extract(epoch FROM at) FROM probe.ledger
WHERE ledger_id = (SELECT ledger_id FROM probe.ledger ORDER BY at DESC LIMIT 1) ORDER BY seq"""
BETWEEN_WRITES_S = 0.5
Files = dict[str, tuple[float, bytes]]  # name -> when it was written, and its contents


@dataclass(frozen=True)
class Drilled:
    """The drill's output, and the state of the archive and the live database before and after it."""

    text: str
    ledger: str
    written: list[float]  # when the live database stored each of the drill's rows
    archive: tuple[Files, Files]  # before and after
    digests: tuple[list[list[str]], list[list[str]]]
    archived: tuple[int, int]  # the live server's own count of the files that it has archived, outside those two looks
    timeline: str


def _archive() -> Files:
    """Return the files of the pgBackRest repository, except those still being written."""
    platform = EmbeddedProvider()
    words = [kubectl.program(platform), f"--kubeconfig={platform.kubeconfig}", "-n", SHOP, "exec", "pgbackrest-0"]
    tar = ["tar", "-C", REPOSITORY, "--format=posix", "--exclude=*.tmp", "-c", "archive", "backup"]
    # tar ends with 1 when a file arrives meanwhile.
    packed = subprocess.run([*words, "-c", "reader", "--", *tar], stdout=subprocess.PIPE, check=False).stdout
    with tarfile.open(fileobj=io.BytesIO(packed)) as files:
        return {member.name: (member.mtime, files.extractfile(member).read()) for member in files if member.isfile()}


@pytest.fixture(scope="module")
def drilled(run) -> Drilled:
    up = run(HOLDFAST, "up", "--system", SHOP)
    assert up.code == ExitCode.OK, up.problem
    cluster, leader = administrator(), leader_of_database(run)

    def ask(query: str) -> list[list[str]]:
        psql = ["psql", "-h", "/run/postgresql", "-U", "postgres", "-d", "jewelry_shop", "-Atc", query]
        result = cluster.exec(SHOP, leader, psql, container="postgres", within=60)
        assert not result.code, result.stderr
        return [line.split("|") for line in result.stdout.splitlines()]

    counted = "SELECT archived_count, left(pg_walfile_name(pg_current_wal_lsn()), 8) FROM pg_stat_archiver"
    ((first, timeline),), files, digests = ask(counted), _archive(), ask(DIGESTS)
    with ThreadPoolExecutor() as threads:
        words = (HOLDFAST, "test", "--profile", SHOP, "--tags", "@JS-703")
        drill = threads.submit(run, *words, env={"HOLDFAST_PLATFORM": "embedded"})
        within(LONGEST_S, lambda: drill.done() or bool(cluster.list("pods", COPIES)))
        writes = ask(WRITES)  # the writer has stopped, and its rows go with the copy
    ran = drill.result()
    assert ran.code == ExitCode.OK, ran.problem
    archive, after = (files, _archive()), ask(DIGESTS)
    written = [float(at) for _, at in writes]
    return Drilled(
        ran.text, writes[0][0], written, archive, (digests, after), (int(first), int(ask(counted)[0][0])), timeline
    )


def _rows_after_a_plain_restore(files: Files, ledger: str) -> int:
    """Restore these files on this host with pgBackRest's defaults, and count the ledger's rows."""
    with tempfile.TemporaryDirectory(prefix="holdfast-") as name:
        folder, port = Path(name), free_port()
        for file, (_, contents) in files.items():
            (folder / "repo" / file).parent.mkdir(parents=True, exist_ok=True)
            (folder / "repo" / file).write_bytes(contents)
        (folder / "hba").write_text("local all all trust\n")
        shutil.chown(folder, USER or folder.owner())
        places = [f"--repo1-path={name}/repo", f"--pg1-path={name}/data", f"--lock-path={name}"]
        restore = ["pgbackrest", "--stanza=shop", *places, "--log-level-file=off", "--archive-mode=off", "restore"]
        subprocess.run(restore, check=True, user=USER, cwd=name)
        settings = (
            f"-p {port} -k {name} -c listen_addresses= -c external_pid_file={name}/pid -c hba_file={name}/hba "
            "-c ident_file=/dev/null -c hot_standby=off"
        )
        server = PostgresServers(folder)
        server.run("pg_ctl", "start", "--pgdata=data", "--silent", f"--options={settings}")
        try:
            place = {"host": name, "port": port, "user": "postgres", "dbname": "jewelry_shop"}
            wait_until(lambda: psycopg.connect(**place).close() is None, "the end of the recovery")
            with psycopg.connect(**place) as connection:
                return connection.execute(
                    "SELECT count(*) FROM probe.ledger WHERE ledger_id = %s", [ledger]
                ).fetchone()[0]
        finally:
            server.run("pg_ctl", "stop", "--pgdata=data", "--silent", "--mode=immediate")


def test_the_measured_loss_is_that_of_a_plain_restore_of_the_archive_as_it_was(drilled: Drilled) -> None:
    match = re.search(
        r"oldest missing write: (?:([\d.]+) s to )?([\d.]+) s, .*?lacks (\d+) of (\d+) test writes",
        drilled.text,
        re.DOTALL,
    )
    assert match, drilled.text
    least, most, lost, confirmed = float(match[1] or match[2]), float(match[2]), int(match[3]), int(match[4])
    # The moment lies after the last write that counts, and before the writer has stopped. Seldom a file comes between.
    moments = (drilled.written[confirmed - 1], drilled.written[-1] + BETWEEN_WRITES_S)
    files = drilled.archive[1]
    archives = {tuple(name for name, (at, _) in files.items() if at <= moment) for moment in moments}
    counts = [_rows_after_a_plain_restore({name: files[name] for name in names}, drilled.ledger) for names in archives]
    assert lost in [max(0, confirmed - count) for count in counts]
    assert confirmed - lost > 0
    age = moments[0] - drilled.written[confirmed - lost] if lost else 0.0
    assert least - 2 * BETWEEN_WRITES_S <= age <= most


def test_a_drill_changes_no_file_of_the_archive_and_the_copy_adds_none(drilled: Drilled) -> None:
    before, after = drilled.archive
    assert [name for name in before if after.get(name) != before[name]] == []
    added = [Path(name).name for name in after.keys() - before.keys()]
    assert [name for name in added if not re.fullmatch(rf"{drilled.timeline}[0-9A-F]{{16}}-\w+\.lz4", name)] == []
    assert 0 < len(added) <= drilled.archived[1] - drilled.archived[0], "the live server has sent them all"


def test_a_drill_changes_no_live_row(drilled: Drilled) -> None:
    before, after = drilled.digests
    assert {"probe.ledger", "public.django_migrations"} <= {name for name, _ in before}
    assert after == before


@pytest.mark.usefixtures("drilled")
def test_nothing_of_the_copy_is_left() -> None:
    cluster = administrator()
    kinds = ("pods", "persistentvolumeclaims", "secrets", "networkpolicies")
    assert [body["metadata"]["name"] for kind in kinds for body in cluster.list(kind, COPIES)] == []
    claims = [volume["spec"].get("claimRef", {}) for volume in cluster.list("persistentvolumes")]
    assert [claim for claim in claims if claim.get("namespace") == COPIES] == []
