"""Real dumps of a real server are chosen, carried and loaded by the programs that run in the drill's pods."""

from __future__ import annotations

import gzip
import os
import re
import shutil
import subprocess
import tempfile
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any
from unittest.mock import MagicMock

import psycopg
import pytest

from holdfast.base.errors import Refusal, Unknown
from holdfast.kube.workloads import claims_of
from holdfast.profiles.observer import ObserverSection
from holdfast.stores.postgres.restore import rules
from holdfast.stores.postgres.restore.methods.pg_dump import courier
from holdfast.stores.postgres.restore.methods.pg_dump.courier import DumpError
from holdfast.stores.postgres.restore.methods.pg_dump.method import DumpRestore
from holdfast.stores.postgres.restore.methods.pg_dump.section import DumpSection
from holdfast.stores.postgres.restore.restore_method import ArchiveState
from support.tests.explained import raises_explained
from support.tests.faults.test_copies import HOME, Api, copy_of
from support.tests.marks import marks_tests
from support.tests.patience import HUNG_S
from support.tests.stores.lab import ADDRESSES, free_port, wait_until
from support.tests.stores.postgres_lab import USER

SCRIPT = Path(courier.__file__).with_name("server.sh").read_text()
BEGAN, ENDED, NOW = 1_000_000, 1_000_100, 1_005_000
EMPTY = tempfile.TemporaryDirectory()  # of a new server: initdb is slow
ROW = "Ada Lovelace"
FORMS = {
    "plain": "pg_dump --clean shop",
    "custom": "pg_dump --format=custom shop",
    "tar": "pg_dump --format=tar shop",
    "all": "pg_dumpall --clean --if-exists --load-via-partition-root --quote-all-identifiers",  # as Bitnami's chart
}


class Server:
    """The copy's script in a folder of its own."""

    def __init__(self, work: Path) -> None:
        self.work, self.port = work, free_port()
        self.major = max(Path("/usr/lib/postgresql").iterdir()).name
        login = {"PGUSER": "holdfast_restore", "PGPASSWORD": "secret", "PGDATABASE": "shop", "PGPORT": str(self.port)}
        places = {"WORK": str(work), "SOCKETS": str(work), "PGHOST": str(work), "EMPTY": EMPTY.name}
        self.variables = {"PATH": os.environ["PATH"], "MAJOR": self.major, "ENCODING": "UTF8", **places, **login}
        self.variables["CREATE_ROLES"] = "CREATE ROLE owner SUPERUSER; CREATE ROLE clerk SUPERUSER;"

    def start(self, command: str) -> subprocess.Popen[str]:
        script = SCRIPT.replace("listen_addresses=*", "listen_addresses=").replace("initdb --", "made_once --")
        script = 'made_once() { [ -e $EMPTY/data ] || initdb -ND $EMPTY/data "$@"; cp -a $EMPTY/data .; }\n' + script
        argv = ["sh", "-c", script.replace("sleep 1", "sleep 0.05"), "server.sh", command, "-c", "fsync=off"]
        return subprocess.Popen(argv, env=self.variables, user=USER, text=True, stderr=subprocess.PIPE, cwd="/")

    def load(self) -> str:
        """What it prints if it fails."""
        process = self.start("load")
        stderr = process.communicate(timeout=HUNG_S)[1]
        assert bool(process.returncode) == bool(stderr), stderr
        return stderr

    @contextmanager
    def serving(self) -> Iterator[psycopg.Connection[Any]]:
        def is_ready() -> bool:
            with self.start("ready") as probe:
                return probe.wait() == 0

        with self.start("serve") as process:
            try:
                wait_until(is_ready, "the copy is ready")
                login = f"host={self.work} port={self.port} user=holdfast_restore password=secret dbname=shop"
                with psycopg.connect(login, autocommit=True) as connection:
                    yield connection
            finally:
                process.terminate()


@contextmanager
def new_server() -> Iterator[Server]:
    with tempfile.TemporaryDirectory() as name:
        if USER:
            shutil.chown(name, USER)
            shutil.chown(EMPTY.name, USER)
        yield Server(Path(name))


@pytest.fixture(scope="module")
@marks_tests("servers")
def dumps() -> dict[str, bytes]:
    with new_server() as live:
        (live.work / "dump.sql").write_text(
            f"""CREATE ROLE owner; CREATE TABLE orders (id serial PRIMARY KEY, who text);
            INSERT INTO orders (who) SELECT '{ROW} ' || md5(n::text) FROM generate_series(1, 2000) n;
            ALTER TABLE orders OWNER TO owner; GRANT SELECT ON orders TO PUBLIC;
            GRANT INSERT ON orders TO clerk; CREATE POLICY own ON orders TO clerk USING (who = user);"""
        )
        assert live.load() == ""
        with live.serving():
            return {
                form: subprocess.check_output(command.split(), env=live.variables) for form, command in FORMS.items()
            }


def put(folder: Path, name: str, content: bytes = b"", at: int = ENDED) -> None:
    (folder / name).parent.mkdir(exist_ok=True)
    (folder / name).write_bytes(content)
    os.utime(folder / name, (at, at))


def order(folder: Path, **more: Any) -> dict[str, Any]:
    usual = {"folder": str(folder), "files": "**/*", "database": "shop"}
    return usual | {"taken": BEGAN, "finished": ENDED, "until": NOW} | more


def carried(folder: Path, work: Path) -> Path:
    port = free_port()
    reader = threading.Thread(target=courier.serve, args=(order(folder), "token", (ADDRESSES[0], port)), daemon=True)
    reader.start()
    try:
        with pytest.raises(DumpError, match=r"unknown: .*403"):
            courier.fetch(f"http://{ADDRESSES[0]}:{port}/", "wrong", work, HUNG_S)
        return courier.fetch(f"http://{ADDRESSES[0]}:{port}/", "token", work, HUNG_S)
    finally:
        reader.join(HUNG_S)
        assert not reader.is_alive(), "the reader must let go of the claim"


@pytest.mark.parametrize(("form", "packed"), [("plain", True), ("custom", False), ("all", False)])
def test_a_complete_dump_is_restored(dumps: dict[str, bytes], tmp_path: Path, form: str, packed: bool) -> None:
    put(tmp_path, "nightly.pgdump", gzip.compress(dumps[form]) if packed else dumps[form])
    with new_server() as copy:
        carried(tmp_path, copy.work)
        assert copy.load() == ""
        with copy.serving() as connection:
            assert connection.execute("SELECT count(*) FROM orders").fetchone() == (2000,)
            assert connection.execute("SELECT roles::text FROM pg_policies").fetchall() == [("{clerk}",)]
            assert connection.execute("SHOW max_worker_processes").fetchone() == ("0",)
    assert (tmp_path / "nightly.pgdump").stat().st_mtime == ENDED


@pytest.mark.parametrize(
    ("spoil", "expected"),
    [
        pytest.param(lambda _: gzip.compress(b""), r"empty: the dump a.sql.gz \(20 bytes\) is empty", id="20 bytes"),
        pytest.param(lambda _: b"", "empty: .* is empty", id="no byte"),
        pytest.param(
            lambda _: b"pg_dump: error: version mismatch", "empty: .* is not a PostgreSQL dump", id="an error"
        ),
        pytest.param(lambda of: of["plain"][:9000], "cut: .* lacks its closing line", id="cut"),
        pytest.param(lambda of: gzip.compress(of["plain"][:9000]), "cut: .* lacks its closing", id="cut, then packed"),
        pytest.param(lambda of: gzip.compress(of["plain"])[:-4], "cut: .* cannot be unpacked", id="packed, then cut"),
        pytest.param(
            lambda of: b"".join(of["all"].partition(b"dump complete\n--\n")[:2]), "cut: ", id="cut between databases"
        ),
        pytest.param(lambda _: b"age-encryption.org/v1" * 200, "unknown: .* `restore.manifest`", id="encrypted"),
    ],
)
def test_an_incomplete_dump_is_reported(dumps: dict[str, bytes], tmp_path: Path, spoil: Any, expected: str) -> None:
    put(tmp_path / "dumps", "a.sql.gz", spoil(dumps))
    with pytest.raises(DumpError, match=expected):
        carried(tmp_path / "dumps", tmp_path)


def test_a_truncated_archive_is_reported(dumps: dict[str, bytes], tmp_path: Path) -> None:
    assert courier.format_of(dumps["tar"]) == "archive"
    put(tmp_path, "a.dump", dumps["custom"][:-200])
    with new_server() as copy:
        carried(tmp_path, copy.work)
        assert copy.load().startswith("holdfast-dump cut: ")


def test_a_row_that_does_not_load_is_counted_and_never_quoted(dumps: dict[str, bytes]) -> None:
    with new_server() as copy:
        (copy.work / "dump.sql").write_bytes(dumps["plain"].replace(b"\n7\t", f"\n{ROW}\t".encode()))
        assert copy.load() == (
            "holdfast-dump fails: the dump does not load: 1 of its statements fail, first COPY with SQLSTATE 22P02\n"
        )


@pytest.mark.servers
@pytest.mark.parametrize(
    ("statement", "expected"),
    [
        ("CREATE POLICY own ON orders USING (gone = 1)", "fails: .* first CREATE POLICY with SQLSTATE 42703"),
        ("GRANT SELECT ON gone TO clerk", "fails: .* first GRANT with SQLSTATE 42P01"),
        ("GRANT SELECT ON orders TO gone", "unknown: .* a role that the live server no longer has"),
        ("GRANT gone TO clerk; GRANT ALL ON TABLESPACE gone TO clerk", "^$"),
    ],
)
def test_privileges_and_policies_that_do_not_load_are_reported(statement: str, expected: str) -> None:
    with new_server() as copy:
        (copy.work / "dump.sql").write_text(f"CREATE TABLE orders (id int);\n{statement};\n")
        assert re.search(expected, copy.load())


@pytest.mark.process
@pytest.mark.parametrize(
    "script",
    ["CREATE EXTENSION IF NOT EXISTS aws_commons;", "CREATE DATABASE other LOCALE = 'xx_XX';\n\\connect other\n"],
    ids=["extension", "locale"],
)
def test_a_feature_missing_from_the_image_is_not_blamed_on_the_dump(script: str) -> None:
    with new_server() as copy:
        (copy.work / "dump.sql").write_text(script)
        assert copy.load().startswith("holdfast-dump unknown: the copy lacks ")


@pytest.mark.parametrize(
    ("files", "chosen"),
    [
        ({"a-01.sql": BEGAN - 9000, "a-02.sql": ENDED, "a-03.sql": NOW + 60}, "a-02.sql"),
        ({"a-01.sql": BEGAN - 10, "a-02.sql": ENDED, "a-02.sha256": ENDED, "a-03.sql": NOW - 60}, "a-02.sql"),
        ({"day/globals.sql": ENDED, "day/shop.sql": ENDED - 1, "day/shop_test.sql": ENDED}, "shop.sql"),
        ({"latest.sql": NOW - 60}, "latest.sql"),  # a Job that has failed wrote over it
    ],
)
def test_the_dump_of_the_pinned_job_is_chosen(tmp_path: Path, files: dict[str, int], chosen: str) -> None:
    for name, at in files.items():
        put(tmp_path, name, at=at)
    assert courier.find_dump(order(tmp_path)).name == chosen


@pytest.mark.parametrize(
    ("files", "expected"),
    [
        ({}, "missing: .*there is no file"),
        ({"a.sql": BEGAN - 9000}, "missing: .*the newest file is from 1970-01-12 11:16 UTC"),
        ({"latest.sql": NOW + 60}, "unknown: a later backup has replaced"),
        ({"a.sql": ENDED, "b.sql": ENDED}, r"unknown: .*several dumps \(a.sql, b.sql\)"),
    ],
)
def test_no_other_file_is_mistaken_for_the_dump(tmp_path: Path, files: dict[str, int], expected: str) -> None:
    for name, at in files.items():
        put(tmp_path, name, at=at)
    with pytest.raises(DumpError, match=expected):
        courier.find_dump(order(tmp_path))


def way_over(api: Api, *claims: str) -> DumpRestore:
    """A CronJob like Bitnami's, beside a database without pods."""
    mounts = [{"name": claim, "mountPath": f"/{claim}", "subPath": "pg"} for claim in claims]
    container = {"name": "dump", "image": "postgres:15", "volumeMounts": mounts, "securityContext": {"runAsUser": 1001}}
    volumes = [{"name": claim, "persistentVolumeClaim": {"claimName": claim}} for claim in claims]
    pod = {"containers": [container], "volumes": volumes, "securityContext": {"fsGroup": 1001}}
    api.put("cronjobs", "dump", HOME, spec={"jobTemplate": {"spec": {"template": {"spec": pod}}}})
    api.put("persistentvolumeclaims", "dumps", HOME)
    database = MagicMock(**{"account.database": "shop", "entry.restore.rto_s": 600})
    database.writer_sql.ask.return_value = [{"major": 15, "encoding": "UTF8", "create_roles": ""}]
    database.system = MagicMock(cluster=api.cluster(), namespace=HOME, **{"parts.pod_objects.return_value": []})
    database.system.profile.observer = ObserverSection()
    return DumpRestore(database, DumpSection(cronjob="dump"))


def test_only_the_reader_mounts_the_claim_and_cannot_change_it() -> None:
    api = Api()
    plan = way_over(api, "dumps").copy(ArchiveState("a dump"), "copy")
    assert copy_of(*plan.objects, lent=plan.lent).precheck(api.cluster())
    reader, server = (
        next(body["spec"] for body in objects if body["kind"] == "Pod") for objects in (plan.lent, plan.objects)
    )
    assert list(claims_of({"spec": server}).values()) == ["copy"]
    assert reader["volumes"][-1]["persistentVolumeClaim"] == {"claimName": "dumps", "readOnly": True}
    assert reader["containers"][0]["volumeMounts"][-1]["subPath"] == "pg"
    assert (reader["securityContext"]["runAsUser"], reader["securityContext"].get("fsGroup")) == (1001, None)


@pytest.mark.parametrize(
    ("claims", "expected"), [((), "mounts no PersistentVolumeClaim"), (("a", "b"), "mounts a and b.*pg_dump.claim")]
)
def test_the_claim_must_be_known(claims: tuple[str, ...], expected: str) -> None:
    with pytest.raises(Refusal, match=expected):
        way_over(Api(), *claims).copy(ArchiveState("a dump"), "copy")


def test_a_setup_error_is_not_blamed_on_the_backup() -> None:
    way = way_over(Api(), "dumps")
    assert [finding.rule for finding in way.why(f"{DumpError(courier.EMPTY, 'it is empty')}\n" * 2)] == [rules.EMPTY]
    with raises_explained(Unknown, headline="no room"):
        way.why(str(DumpError(courier.UNKNOWN, "no room")))
