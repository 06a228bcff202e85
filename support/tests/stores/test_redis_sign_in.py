"""Logging in to a real Redis with ACL users, TLS, client certificates, and passwords from environment variables."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

from holdfast.base.errors import AccessDenied, Unknown
from holdfast.base.explanation import FIX
from holdfast.stores.redis.memory import read_memory
from support.tests.explained import raises_explained
from support.tests.stores.lab import (
    ADDRESSES,
    PASSWORD,
    STORES_NAMESPACE,
    FakeStoreCluster,
    certificate,
    leadership_problems,
    wait_until,
    write,
)
from support.tests.stores.redis_lab import LocalRedis, namespace, read_back
from support.tests.verdicts.ledgers import verdict_of

pytestmark = pytest.mark.servers

ALONE = ADDRESSES[:1]
ACL = f"user default off\nuser app on >{PASSWORD} ~app:* +@all -@dangerous +info"
SHOWN = {"certificate": "client/pem", "key": "client/pem"}


def tls_only(file: str, clients: str) -> str:
    files = "".join(f"tls-{which}-file {file}\n" for which in ("cert", "key", "ca-cert"))
    return f"port 0\ntls-port {{port}}\n{files}tls-replication yes\ntls-auth-clients {clients}\n"


def with_client(cluster: FakeStoreCluster, file: str) -> FakeStoreCluster:
    cluster.secret("client", pem=Path(file).read_text())
    return cluster


def test_an_acl_user_writes_under_its_own_prefix(servers: LocalRedis) -> None:
    servers.start_replicated(ACL, ALONE)
    cache = servers.cache(namespace(ALONE), user="app", key_prefix="app:hf:")
    assert cache.try_out() == []
    traffic = cache.write()
    assert write(traffic) == ("ok", "redis-0")
    assert verdict_of(read_back(cache, traffic, "redis-0"), 1, 0).kept
    assert cache.scan_keys(cache.leading_pod(), "*") == [f"app:hf:{traffic.ledger}:copied:000000"]


def test_a_forbidden_key_prefix_is_inconclusive_and_not_an_outage(servers: LocalRedis) -> None:
    servers.start_replicated(ACL, ALONE)
    cache = servers.cache(namespace(ALONE), user="app")
    assert leadership_problems(cache) == []
    for step in (cache.try_out, lambda: read_memory(cache), cache.write):
        with raises_explained(
            AccessDenied, observation="denies access to holdfast's test keys", remedy="`key_prefix`.*prefix.* app "
        ):
            step()


@pytest.mark.parametrize("command", ["set", "mget", "wait"])
def test_a_forbidden_probe_command_is_reported(servers: LocalRedis, command: str) -> None:
    servers.start_replicated(f"{ACL} -{command}", ALONE)
    cluster = namespace(ALONE)
    cluster.add_endpoints("master", "redis-0")
    cache = servers.cache(cluster, user="app", key_prefix="app:", failover_by="an operator", service="master")
    for step in (cache.try_out, cache.write):
        with raises_explained(AccessDenied, observation=f"forbids.*'{command}'", remedy="ACL SETUSER app"):
            step()


@pytest.mark.parametrize(("clients", "tls"), [("no", True), ("yes", SHOWN)], ids=["TLS", "client certificate"])
def test_servers_and_sentinels_that_speak_tls_only(servers: LocalRedis, tmp_path: Path, clients: str, tls: Any) -> None:
    file = certificate(tmp_path)
    servers.start_replicated(tls_only(file, clients), ALONE)
    servers.start_sentinels(tls_only(file, clients), at=ALONE)
    cluster, watching = with_client(namespace(ALONE), file), {"statefulset": "redis", "port": servers.sentinel_port}
    cache = servers.cache(cluster, tls=tls, sentinel=watching | {"tls": tls})
    wait_until(lambda: cache.try_out() == [], "the Sentinel names the master")
    assert write(cache.write()) == ("uncopied", "redis-0")
    with raises_explained(AccessDenied, observation="closes the connection", remedy="`sentinel.tls: true`"):
        servers.cache(cluster, tls=tls, sentinel=watching).try_out()
    with raises_explained(AccessDenied, observation="closes the connection", remedy="`tls: true`"):
        servers.cache(cluster, sentinel=watching | {"tls": tls}).try_out()


@pytest.mark.parametrize("tls", [True, SHOWN], ids=["none", "a stranger's"])
def test_a_rejected_client_certificate_is_reported(servers: LocalRedis, tmp_path: Path, tls: Any) -> None:
    servers.start_replicated(tls_only(certificate(tmp_path), "yes"), ALONE)
    (other := tmp_path / "other").mkdir()
    with raises_explained(AccessDenied, remedy="`certificate` and `key`"):
        servers.cache(with_client(namespace(ALONE), certificate(other)), tls=tls).try_out()


def test_tls_to_a_plaintext_server_is_reported(servers: LocalRedis) -> None:
    servers.start_replicated(addresses=ALONE)
    with raises_explained(AccessDenied, observation="does not use TLS", remedy="Remove `tls`"):
        servers.cache(namespace(ALONE), tls=True).health_check_error(ALONE[0], 0.3)


def test_the_password_is_read_from_the_pods_environment(servers: LocalRedis) -> None:
    servers.start_replicated(addresses=ALONE)
    cluster = namespace(ALONE)
    cluster.objects["pods", STORES_NAMESPACE, "redis-0"]["spec"]["containers"][0]["env"] = [
        {"name": "WORD", "value": PASSWORD}
    ]
    assert servers.cache(cluster, password="env:WORD").try_out() == []
    with raises_explained(Unknown, headline="env:OTHER was not found"):
        servers.cache(cluster, password="env:OTHER").try_out()


def test_all_missing_acl_permissions_are_reported_together(servers: LocalRedis) -> None:
    servers.start_replicated(f"{ACL} -info -mget", ALONE)
    with pytest.raises(AccessDenied) as denied:
        servers.cache(namespace(ALONE), user="app").try_out()
    for_info, for_keys, for_mget = denied.value.explanation.texts(FIX)
    assert for_info.endswith("ACL SETUSER app +info")
    assert " app " in for_keys
    assert "`key_prefix`" in for_keys
    assert for_mget.endswith("ACL SETUSER app +mget")
    with raises_explained(AccessDenied, observation="requires a password", remedy="INFO.*`key_prefix`"):
        servers.cache(namespace(ALONE), password="").try_out()
