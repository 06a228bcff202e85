"""The volume of a real PostgreSQL: whether its data lies on it, and whether replication slots can fill it."""

from __future__ import annotations

import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from holdfast.checks import volumes
from holdfast.kube.execution import ExecResult
from holdfast.scenario.platform.mounts import mount_point
from holdfast.stores.postgres import slots
from support.tests.stores.lab import STORES_NAMESPACE, FakeStoreCluster
from support.tests.stores.postgres_lab import PostgresServers, namespace

SLOT = "SELECT pg_create_physical_replication_slot('{}', true)"


@pytest.fixture(autouse=True)
def as_before(members: PostgresServers) -> Iterator[None]:
    yield
    members.execute("SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots")
    members.configure("max_slot_wal_keep_size", "-1")
    members.configure("wal_keep_size", "8MB")


def claim(cluster: Any, name: str) -> None:
    size = {"storage": "1Gi"}
    spec, status = {"resources": {"requests": size}}, {"phase": "Bound", "capacity": size}
    cluster.put(
        "persistentvolumeclaims", {"metadata": {"name": name}, "spec": spec, "status": status}, STORES_NAMESPACE
    )


def mount(cluster: Any, path: Path | str) -> FakeStoreCluster:
    """The first member has a claim of 1Gi there, and an image without a shell."""
    spec = cluster.objects["pods", STORES_NAMESPACE, "db-0"]["spec"]
    spec["containers"][0]["volumeMounts"] = [{"name": "data", "mountPath": str(path)}]
    spec["volumes"] = [{"name": "data", "persistentVolumeClaim": {"claimName": "data-db-0"}}]
    claim(cluster, "data-db-0")
    return cluster


def complaints(members: PostgresServers, world: Any) -> list[str]:
    mount(world.installation.cluster, members.folder)
    return list(slots.cannot_fill_the_volume().complaints(slots.read_wal_retention(world.installation.database)))


@pytest.mark.parametrize(
    ("slot", "limit", "expected"),
    [
        (False, "-1", ""),
        (True, "-1", "the slot keeps WAL without limit: gone (inactive); max_slot_wal_keep_size is -1"),
        (True, "2GB", "the slot may keep 2048 MB of WAL, and the volume has 1024 MB: gone (inactive)"),
        (True, "512MB", ""),
    ],
)
def test_a_slot_needs_a_limit_below_the_size_of_the_volume(
    members: PostgresServers, tmp_path: Path, slot: bool, limit: str, expected: str
) -> None:
    members.execute(SLOT.format("gone") if slot else "SELECT 1")
    members.configure("max_slot_wal_keep_size", limit)
    assert complaints(members, members.scenario_in(namespace(), tmp_path)) == ([expected] if expected else [])


def test_wal_that_is_always_kept_counts_without_a_slot(members: PostgresServers, tmp_path: Path) -> None:
    members.configure("wal_keep_size", "1GB")
    expected = "wal_keep_size is 1024 MB, and the volume has 1024 MB"
    assert complaints(members, members.scenario_in(namespace(), tmp_path)) == [expected]


def test_patroni_drops_the_slot_of_a_member_but_no_other(members: PostgresServers, tmp_path: Path) -> None:
    members.execute(SLOT.format("db_1"))
    assert complaints(members, members.scenario(tmp_path)) == []
    assert "db_1 (inactive)" in complaints(members, members.scenario(tmp_path, patroni=None))[0]
    members.execute(SLOT.format("feed"))
    assert "without limit: feed (inactive);" in complaints(members, members.scenario(tmp_path))[0]


def test_the_claim_of_another_workload_is_not_blamed(members: PostgresServers, tmp_path: Path) -> None:
    cluster, volume = mount(namespace(1), members.folder), {"claim": "data", "size": "1Gi", "path": str(members.folder)}
    system = members.scenario_in(cluster, tmp_path, replicas=1, volume=volume).installation
    claim(cluster, "backups")
    assert volumes.persist_all_data().complaints(volumes.read_claims(system)) == []
    claim(cluster, "data-db-1")
    assert volumes.persist_all_data().complaints(volumes.read_claims(system)) == [
        "claim data-db-1 is mounted by no pod"
    ]


def test_a_shell_and_cat_find_the_mount_behind_a_link(members: PostgresServers, tmp_path: Path) -> None:
    def run(_: str, command: Any) -> ExecResult:
        done = subprocess.run(command, capture_output=True, text=True, check=False)
        return ExecResult(done.stdout, done.stderr, done.returncode)

    cluster = mount(namespace(1), tmp_path)
    cluster.answer = run
    (tmp_path / "pg_wal").symlink_to("/proc/self")
    database: Any = members.scenario_in(cluster, tmp_path, replicas=1).installation.database
    assert mount_point(database, database.leading_pod(), f"{tmp_path}/pg_wal") == "/proc"


def test_the_guards_know_the_data_directory_of_a_server_that_hides_it(members: PostgresServers, tmp_path: Path) -> None:
    cluster = namespace(1)
    database: Any = members.scenario_in(
        cluster, tmp_path, {"user": "app", "database": "app"}, replicas=1
    ).installation.database
    (container,), pod = (
        cluster.objects["pods", STORES_NAMESPACE, "db-0"]["spec"]["containers"],
        database.ready_pods()[0],
    )
    assert database.main_data_folder(pod) == ""
    container["env"] = [{"name": "PGDATA", "value": "/var/lib/pg"}]
    assert database.main_data_folder(pod) == "/var/lib/pg"
