"""`discover` on MySQL and MariaDB as charts and the operators of MariaDB, Percona and Oracle lay them out."""

from __future__ import annotations

from pathlib import Path

import pytest
import yaml

from support.tests.discovery.arrangements import Json
from support.tests.discovery.parts import container, service, workload
from support.tests.discovery.trial import DiscoveryRun

APP = {"MARIADB_USER": "app", "MARIADB_PASSWORD": "secret:db/mariadb-password", "MARIADB_DATABASE": "shop"}
FLUSH = "innodb_flush_log_at_trx_commit"
NOT_FLUSHED = "mysql-commits-not-flushed"


def _entry(found: DiscoveryRun) -> Json:
    (entry,) = yaml.safe_load(found.discovery.profile())["mysql"].values()
    return dict(entry)


def _fixes(found: DiscoveryRun) -> Json:
    """The values that mend each finding, by its code."""
    findings = (
        risk for component in found.discovery.components if component.section == "mysql" for risk in component.findings
    )
    return {risk.rule.code: yaml.safe_load(risk.changes[0].copy) for risk in findings}


def _galera(
    config: str, image: str = "bitnami/mariadb-galera", chart: str = "mariadb-galera-16.0.2", **env: str
) -> list[Json]:
    server = container("mariadb", image, [3306, 4567], (), **APP, **env)
    return [*workload("db", 3, server, keeper=chart, config=config), service("db", "db", 3306)]


def test_bitnamis_galera_overrides_its_own_safe_setting(tmp_path: Path) -> None:
    found = DiscoveryRun(_galera(f"[mysqld]\n{FLUSH}=1\n[galera]\nwsrep_on=ON\n{FLUSH}=2\n"), tmp_path)
    entry = _entry(found)
    assert (entry["galera"], entry["service"], "writes_to" in entry) == (True, "db", False)
    assert "recovered_by" not in entry
    assert entry["account"] == {"secret": "db/mariadb-password", "user": "app", "database": "shop"}
    assert "a node crash loses the latest ones" in found.output
    mended = _galera(f"{FLUSH}=2\n", MARIADB_EXTRA_FLAGS=_fixes(found)[NOT_FLUSHED]["extraFlags"])
    assert _fixes(DiscoveryRun(mended, tmp_path)) == {}


def test_the_galera_of_cloudpirates(tmp_path: Path) -> None:
    config = f"source galera-entrypoint.sh\n{FLUSH}=0\n"
    found = DiscoveryRun(_galera(config, "mariadb:12", "mariadb-0.16.11"), tmp_path)
    assert _fixes(found) == {NOT_FLUSHED: {"galera": {"innodb": {"flushLogAtTrxCommit": 1}}}}


@pytest.mark.parametrize(
    ("config", "codes"),
    [
        ('wsrep_provider_options="gcache.size=1G; pc.ignore_sb = TRUE"', ["mysql-ignores-quorum"]),
        ('wsrep_provider_options="pc.ignore_sb=false"', []),
        (f"# {FLUSH}=0\n{FLUSH}=1  # not {FLUSH}=2", []),
    ],
    ids=["ignores", "heeds", "comments"],
)
def test_findings_from_the_server_configuration(tmp_path: Path, config: str, codes: list[str]) -> None:
    assert list(_fixes(DiscoveryRun(_galera(config), tmp_path))) == codes


def test_a_fixed_primary_and_its_secondaries(tmp_path: Path) -> None:
    def part(name: str, size: int, **env: str) -> list[Json]:
        server = container("mysql", "bitnami/mysql", [3306], (), MYSQL_ROOT_PASSWORD="secret:db/root", **env)
        return [*workload(name, size, server, keeper="mysql-14.0.5"), service(name, name, 3306)]

    copies = part("db-secondary", 2, MYSQL_REPLICATION_MODE="slave", MYSQL_MASTER_HOST="db-primary")
    found = DiscoveryRun([*copies, *part("db-primary", 1, MYSQL_REPLICATION_MODE="master")], tmp_path)
    (entry,) = found.profile.stores.values()
    assert (entry.names, entry.min_pods, entry.client_service) == (["db-primary", "db-secondary"], 3, "db-primary")
    assert not entry.failover
    assert "db/root" not in found.discovery.profile()
    assert "holdfast rejects root" in found.output


@pytest.mark.parametrize(
    ("env", "replication"),
    [
        ({}, [{"semiSyncEnabled": True}]),
        ({"MARIADB_REPL_SEMI_SYNC_ENABLED": "true"}, [None]),
        ({"MARIADB_REPL_SEMI_SYNC_ENABLED": "true", "MARIADB_REPL_SEMI_SYNC_MASTER_TIMEOUT": "3600000"}, []),
    ],
)
def test_replication_under_mariadb_operator(tmp_path: Path, env: dict[str, str], replication: list[Json]) -> None:
    server = container("mariadb", "mariadb:11", [3306], (), MARIADB_REPL_ENABLED="true", **env)
    services = [service("db", "db", 3306), service("db-primary", "db", 3306, pod="db-1")]
    found = DiscoveryRun([*workload("db", 3, server, keeper="MariaDB/db"), *services], tmp_path)
    (entry,) = found.profile.stores.values()
    assert (entry.failover, _entry(found)["writes_to"]) == ("mariadb-operator", "db-primary")
    assert [values and values["spec"]["replication"] for values in _fixes(found).values()] == replication


def test_percona_xtradb_behind_haproxy(tmp_path: Path) -> None:
    image, owner = "percona/percona-xtradb-cluster", "PerconaXtraDBCluster/db"
    documents = [
        *workload("db-pxc", 3, container("pxc", image, [3306, 4567]), keeper=owner),
        *workload("db-haproxy", 2, container("haproxy", f"{image}-operator:haproxy", [3306, 3307]), keeper=owner),
        service("db-pxc", "db-pxc", 3306, headless=True),
        service("db-haproxy", "db-haproxy", 3306),
        service("db-haproxy-replicas", "db-haproxy", 3306, 3307),
    ]
    found = DiscoveryRun(documents, tmp_path)
    assert (_entry(found)["galera"], _entry(found)["writes_to"]) == (True, "db-haproxy")
    assert "recovered_by" not in _entry(found)
    assert [component.name for component in found.discovery.components] == ["db-pxc", "db-haproxy"]


def test_an_innodb_cluster_behind_its_router(tmp_path: Path) -> None:
    pod = container("sidecar", "mysql/community-operator"), container("mysql", "mysql/community-server", [3306])
    router, owner = container("router", "mysql/community-router", [6446]), "InnoDBCluster/db"
    documents = [
        *workload("db", 3, *pod, keeper=owner, labels={"mysql.oracle.com/cluster": "db"}),
        *workload("db-router", 2, router, kind="Deployment", keeper=owner),
        service("db-instances", "db", 3306, headless=True),
        service("db", "db-router", 3306, 6446),
    ]
    entry = _entry(DiscoveryRun(documents, tmp_path))
    assert (entry["container"], entry["failover_by"], entry["writes_to"]) == ("mysql", "Group Replication", "db")


def test_a_mysql_compatible_server_is_not_taken_for_mysql(tmp_path: Path) -> None:
    others = [workload(name, 1, container(name, name, [3306])) for name in ("vtgate", "maxscale")]
    found = DiscoveryRun([*_galera(""), *others[0], *others[1]], tmp_path)
    assert list(found.profile.stores) == ["db"]


@pytest.mark.parametrize(("user", "secret"), [("shop", "login/password"), ("root", "holdfast-mysql/password")])
def test_an_external_mysql(tmp_path: Path, user: str, secret: str) -> None:
    url = f"mysql://{user}:$(DB_PASSWORD)@orders.example.org:3306/orders"
    client = container("shop", "shop", DB_PASSWORD="secret:login/password", DATABASE_URL=url)
    found = DiscoveryRun(workload("shop", 1, client, kind="Deployment"), tmp_path)
    entry = _entry(found)
    assert (entry["external"], entry["account"]["secret"]) == ({"host": "orders.example.org", "port": 3306}, secret)
    assert not found.profile.postgres
