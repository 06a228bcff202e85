"""An external Redis, simulated by local servers that reject CONFIG, behind a host name that the test redirects."""

from __future__ import annotations

import subprocess
from typing import Any

import pytest
import yaml

from holdfast.base.errors import AccessDenied, Refusal, Skipped, Unknown
from holdfast.base.waiting import Deadline
from holdfast.findings.finding import Stops
from holdfast.stores.common.base_store import begin_writing
from holdfast.stores.common.external.store import NoAnswer
from holdfast.stores.redis import memory, rules
from holdfast.verdicts.ledger import compare_writes
from support.tests.explained import raises_explained
from support.tests.profiles.test_settings import written
from support.tests.stores.lab import (
    ADDRESSES,
    PASSWORD,
    STORES_NAMESPACE,
    FakeStoreCluster,
    InProcessObserver,
    free_port,
    wait_until,
    write,
)
from support.tests.stores.redis_lab import AUTH_CONFIG, LocalRedis
from support.tests.stores.test_one_database import build_world

pytestmark = pytest.mark.servers

FIRST, SECOND = ADDRESSES[:2]
HOST = f"sessions.{STORES_NAMESPACE}"
MANAGED = 'rename-command CONFIG ""\nrename-command ROLE ""\nsave ""\n'


class Rented:
    """The store of a scenario. `names` says where its name leads."""

    def __init__(self, servers: LocalRedis, *, consent: bool = True, host: str = HOST, **entry: Any) -> None:
        self.names, self.cluster = {"sessions": FIRST}, FakeStoreCluster()
        whole = {"external": {"host": host, "port": servers.port}, "password": "passwords/right", "tls": False}
        whole |= entry
        profile = {"promises": ["redis"], "cluster": {"namespace": STORES_NAMESPACE}, "redis": {"sessions": whole}}
        profile |= {"allow": {"test_data": {host: "only tests use it"}}} if consent else {}
        file = written(servers.folder, yaml.safe_dump(profile))
        self.world = build_world(self.cluster, InProcessObserver(self.names), file)
        self.cache: Any = self.world.installation.cache


def alone(servers: LocalRedis, settings: str = "") -> None:
    servers.start(FIRST, servers.port, f"{AUTH_CONFIG}{MANAGED}{settings}")


def with_replica(servers: LocalRedis) -> None:
    servers.start_replicated(MANAGED, [FIRST, SECOND])
    wait_until(lambda: "state=online" in servers.execute(FIRST, "INFO", "replication"), "a replica in sync")


def test_identity_and_ledger_follow_the_name_through_a_failover(servers: LocalRedis) -> None:
    with_replica(servers)
    rented = Rented(servers)
    cache, before = rented.cache, rented.cache.identity()
    assert (before.primary, cache.try_out(), cache.findings(Deadline(5))) == (True, [], [])
    traffic = begin_writing(cache)
    assert write(traffic) == ("ok", before.server)
    wait_until(lambda: servers.execute(SECOND, "DBSIZE") == 1, "the write on the replica")
    servers.execute(SECOND, "REPLICAOF", "NO", "ONE")
    assert write(traffic) == ("ok", before.server), "which only the former primary has"
    servers.execute(FIRST, "REPLICAOF", SECOND, str(servers.port))

    assert write(traffic)[1].startswith("READONLY")
    assert cache.try_out() == [f"{HOST}:{servers.port} points to a server that is read-only: {before.server}"]
    with raises_explained(Unknown, headline="does not route to a primary"):
        cache.read_back(traffic)

    rented.names["sessions"] = SECOND
    after = cache.identity()
    assert after.primary
    assert after.server != before.server
    assert len(compare_writes(traffic.attempts(traffic.leading), cache.read_back(traffic), "there").lost) == 1


@pytest.mark.parametrize(("settings", "found"), [("", [rules.NO_SECOND_COPY]), ("appendonly yes", [])])
def test_a_single_server_needs_an_append_only_file(servers: LocalRedis, settings: str, found: list[Any]) -> None:
    alone(servers, settings)
    assert [finding.rule for finding in Rented(servers).cache.findings(Deadline(5), Stops.PRIMARY)] == found


def test_nothing_is_written_or_scanned_without_the_opt_in(servers: LocalRedis) -> None:
    alone(servers, "appendonly yes")
    cache = Rented(servers, consent=False).cache
    assert (cache.try_out(), cache.findings(Deadline(5)), cache.remove_own_data()) == ([], [], "")
    assert memory.evicts_no_keys().matches([memory.infer_write_error(cache.memory())])
    with pytest.raises(Skipped, match=r"allow\.test_data"):
        begin_writing(cache)
    asked = {line.partition(":")[0] for line in servers.execute(FIRST, "INFO", "commandstats").splitlines()[1:]}
    assert asked == {"cmdstat_auth", "cmdstat_info"}


@pytest.mark.parametrize("policy", ["noeviction", "allkeys-lru"])
def test_a_full_server_fails_the_check_and_gets_no_test_data(servers: LocalRedis, policy: str) -> None:
    alone(servers, f"maxmemory 1500kb\nmaxmemory-policy {policy}")
    cache = Rented(servers).cache
    assert not memory.evicts_no_keys().matches([memory.infer_write_error(cache.memory())])
    with pytest.raises(Refusal, match="too little free space"):
        begin_writing(cache)


def test_only_test_keys_are_removed(servers: LocalRedis) -> None:
    alone(servers)
    rented = Rented(servers)
    servers.execute(FIRST, "SET", "hf:a-team:of:theirs", "1")
    traffic = begin_writing(rented.cache)
    write(traffic)
    assert rented.cache.remove_own_data() == "1 keys hf:*"
    write(traffic)
    assert servers.execute(FIRST, "DBSIZE") == 2
    rented.world.clean_ups.run()
    assert servers.execute(FIRST, "KEYS", "*") == ["hf:a-team:of:theirs"]


@pytest.mark.parametrize(
    ("settings", "entry", "observation", "remedy"),
    [
        ("", {"password": "passwords/wrong"}, "not accept.*password", "`password`"),
        ("", {"password": ""}, "requires a password", "`password`"),
        ("cluster-enabled yes\ncluster-port {bus}", {}, "is in Cluster mode", ""),
        (f"user app on >{PASSWORD} ~* +@all -@dangerous", {"user": "app"}, "", r"ACL SETUSER app \+info"),
        (f"user app on >{PASSWORD} ~app:* +@all", {"user": "app"}, "", "`key_prefix`"),
    ],
)
def test_each_access_error_has_a_remedy(
    servers: LocalRedis, settings: str, entry: dict[str, Any], observation: str, remedy: str
) -> None:
    alone(servers, settings.format(bus=free_port()))
    with raises_explained(AccessDenied, observation=observation, remedy=remedy):
        Rented(servers, **entry).cache.try_out()


def test_no_response_counts_as_denied_access_until_the_server_has_responded_once(servers: LocalRedis) -> None:
    cache = Rented(servers).cache
    with raises_explained(AccessDenied, observation="does not respond"):
        cache.identity()
    alone(servers)
    cache.identity()
    servers.kill(0)
    with pytest.raises(NoAnswer):
        cache.identity()


@pytest.mark.parametrize(("certified", "trusted"), [(FIRST, True), (SECOND, False)], ids=["its own", "another"])
def test_tls_verifies_the_host_name(servers: LocalRedis, certified: str, trusted: bool) -> None:
    key, certificate = servers.folder / "key.pem", servers.folder / "certificate.pem"
    command = f"openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -subj /CN=a -keyout {key}"
    argv = [*command.split(), "-addext", f"subjectAltName=IP:{certified}", "-out", str(certificate)]
    subprocess.run(argv, check=True, capture_output=True)
    files = f"tls-cert-file {certificate}\ntls-key-file {key}\ntls-auth-clients no"
    alone(servers, f"port 0\ntls-port {servers.port}\n{files}")
    rented = Rented(servers, host=FIRST, tls={"authority": "ca/crt"})
    rented.cluster.secret("ca", crt=certificate.read_text())
    if trusted:
        assert write(begin_writing(rented.cache)) == ("ok", rented.cache.identity().server)
    else:
        with raises_explained(AccessDenied, remedy="name in its certificate"):
            rented.cache.identity()
