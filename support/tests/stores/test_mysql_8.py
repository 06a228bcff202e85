"""Real MySQL 8.4: its passwords with and without TLS, its names for replication, and Group Replication."""

from __future__ import annotations

import json
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat

from holdfast.base.errors import AccessDenied
from support.tests.explained import raises_explained
from support.tests.fakes.certificates import Issued, issue
from support.tests.observer.pod import output_in_pod
from support.tests.stores.lab import PASSWORD, free_port, leadership_problems, wait_until, write
from support.tests.stores.mysql_lab import HOSTS, TEST_TABLE_GRANT, MysqlLab, servers
from support.tests.stores.test_mysql_replication import OPERATED, codes, end

pytestmark = pytest.mark.stores
_WATCH = "REPLICATION CLIENT ON *.*"
_LOGIN = f"SOURCE_USER = 'copier', SOURCE_PASSWORD = '{PASSWORD}'"


def key_of(issued: Issued) -> str:
    return issued.key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption()).decode()


def caught_up(lab: MysqlLab) -> None:
    wait_until(
        lambda: lab.do("SELECT @@gtid_executed") == lab.do("SELECT @@gtid_executed", member=1), "it has caught up"
    )


@pytest.fixture(scope="module")
def lab() -> Iterator[MysqlLab]:
    """The first has TLS, and the second, its replica, has none."""
    with servers(2, mysql=True) as lab:
        authority = issue("provider")
        server, client = issue("orders", authority, [HOSTS[0]]), issue("client", authority, ["client"])
        lab.cluster.secret("tls", ca=authority.pem, other=issue("other").pem, crt=client.pem, key=key_of(client))
        files = {"ca": authority.pem, "cert": server.pem, "key": key_of(server)}
        for name, text in files.items():
            (lab.folder / name).write_text(text)
        both = ["--gtid-mode=ON", "--enforce-gtid-consistency", "--plugin-load=group_replication.so;semisync_source.so"]
        lab.start(0, *both, f"--report-host={HOSTS[0]}", *(f"--ssl-{name}={lab.folder / name}" for name in files))
        lab.start(1, *both, f"--report-host={HOSTS[1]}", "--tls-version=", "--read-only")
        lab.account("copier", "REPLICATION SLAVE ON *.*")
        lab.account("holdfast", TEST_TABLE_GRANT, _WATCH)
        source = f"SOURCE_HOST = '{HOSTS[0]}', SOURCE_PORT = {lab.port}, SOURCE_AUTO_POSITION = 1"
        lab.do(f"CHANGE REPLICATION SOURCE TO {source}, {_LOGIN}, GET_SOURCE_PUBLIC_KEY = 1", "START REPLICA", member=1)
        caught_up(lab)
        yield lab


@pytest.mark.parametrize("member", [0, 1], ids=["TLS", "RSA"])
def test_a_password_that_is_not_cached_is_sent_without_native_packages(
    lab: MysqlLab, tmp_path: Path, member: int
) -> None:
    store = lab.store()
    lab.do("FLUSH LOCAL PRIVILEGES", member=member)  # empties the cache, as a restart does
    request = json.dumps(store.client.build_request(HOSTS[member]))
    code = "import json, sys; from holdfast.stores.mysql.queries import QUERIES as Q; "
    code += "print(Q['who'](json.loads(sys.argv[1]), 60))"
    output = output_in_pod(tmp_path, "-c", code, request, profiles=[store.system.profile])
    assert output == str({"server": f"orders-{member}:{lab.port}", "primary": not member})


def test_rows_are_replicated_and_semi_sync_settings_have_their_new_names(lab: MysqlLab) -> None:
    world = lab.scenario(**OPERATED)
    store: Any = world.installation.database
    assert "rpl_semi_sync_source_enabled = OFF" in str(store.risks(None)[0])
    with lab.set(rpl_semi_sync_source_enabled=1, rpl_semi_sync_source_wait_no_replica=0):
        assert any("rpl_semi_sync_source_wait_no_replica = OFF" in str(risk) for risk in store.risks(None))
    traffic = store.write()
    assert write(traffic) == ("ok", "orders-0")
    assert [len(store.stored(pod, traffic)) for pod in store.caught_up_members(world)] == [1, 1]
    end(world)
    assert lab.leftovers() == []


def test_a_role_that_bypasses_read_only_is_rejected(lab: MysqlLab) -> None:
    lab.do("CREATE ROLE mighty", "GRANT CONNECTION_ADMIN, BACKUP_ADMIN ON *.* TO mighty")
    lab.account("acting", TEST_TABLE_GRANT, "mighty")
    lab.do("SET DEFAULT ROLE mighty TO acting")
    with raises_explained(AccessDenied, observation="has CONNECTION_ADMIN"):
        lab.store({"user": "acting"}, external={"host": HOSTS[0], "port": lab.port}).try_out()


def test_an_account_with_a_quota_is_refused(lab: MysqlLab) -> None:
    lab.account("metered", TEST_TABLE_GRANT)
    lab.do("ALTER USER metered WITH MAX_QUERIES_PER_HOUR 1000")
    with raises_explained(AccessDenied, observation="MAX_QUERIES_PER_HOUR 1000"):
        lab.store({"user": "metered"}, external={"host": HOSTS[0], "port": lab.port}).try_out()


def test_client_and_server_certificates_are_verified(lab: MysqlLab) -> None:
    lab.account("certified", TEST_TABLE_GRANT)
    lab.do("ALTER USER certified REQUIRE X509")

    def outside(**tls: str) -> Any:
        return lab.store({"user": "certified"}, external={"host": HOSTS[0], "port": lab.port}, tls=tls)

    client_certificate = {"certificate": "tls/crt", "key": "tls/key"}
    assert outside(authority="tls/ca", **client_certificate).try_out() == []
    with raises_explained(AccessDenied, remedy="`tls`.*account requires"):
        outside(authority="tls/ca").try_out()
    with raises_explained(AccessDenied, remedy="to the server's CA"):
        outside(authority="tls/other", **client_certificate).try_out()


def test_the_primary_of_a_group_is_recognised(lab: MysqlLab) -> None:
    """This must run last, because the servers remain a group."""
    grouped = {"failover_by": "Group Replication"}
    places = [f"'127.0.0.1:{free_port('127.0.0.1')}'" for _ in lab.hosts]  # it takes only an interface's own address
    caught_up(lab)
    lab.do("STOP REPLICA", "RESET REPLICA ALL", member=1)
    for member, place in enumerate(places):
        values = {
            "group_name": "'aaaaaaaa-aaaa-aaaa-aaaa-aaaaaaaaaaaa'",
            "local_address": place,
            "group_seeds": places[0],
            "ip_allowlist": "'127.0.0.0/8'",
            "recovery_get_public_key": 1,
            "bootstrap_group": int(not member),
        }
        settings = (f"SET GLOBAL group_replication_{name} = {value}" for name, value in values.items())
        lab.do(*settings, f"START GROUP_REPLICATION USER = 'copier', PASSWORD = '{PASSWORD}'", member=member)
    with raises_explained(AccessDenied, remedy=r"GRANT SELECT ON performance_schema\.replication_group_members"):
        lab.store(**grouped).try_out()
    lab.do("GRANT SELECT ON performance_schema.replication_group_members TO holdfast")
    caught_up(lab)
    wait_until(lambda: not leadership_problems(lab.store(**grouped)), "both are online")
    with raises_explained(AccessDenied, remedy="Set `failover_by: Group Replication`"):
        lab.store().try_out()
    assert "bootstraps the group" in lab.store(failover_by="an operator").why_bootstrap_is_needed()
    world = lab.scenario(**grouped)
    store: Any = world.installation.database
    traffic = store.write()
    assert (store.primary_name(), codes(store), write(traffic)) == ("orders-0", [], ("ok", "orders-0"))
    lab.do("STOP GROUP_REPLICATION")
    wait_until(lambda: store.primary_name() == "orders-1", "the other is elected")
    assert (leadership_problems(store), write(traffic)[0]) == (["orders-0 is OFFLINE in its group"], "fail")
    end(world)
    assert lab.leftovers(1) == []
