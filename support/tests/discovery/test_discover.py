"""`holdfast discover`: what is recognised, and that the profile of it can be read."""

from __future__ import annotations

import threading
from dataclasses import replace
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
import yaml

from holdfast import cli
from holdfast.base.errors import ExitCode, Refusal
from holdfast.clusters import choice
from holdfast.discovery.discover import Discovery, discover, save
from holdfast.discovery.namespace import call_concurrently
from holdfast.kube import ApiError, Forbidden, Unreachable
from holdfast.profiles import Profile, load_profile
from support.tests.discovery import arrangements as made
from support.tests.discovery.arrangements import NS
from support.tests.fakes.api_fake import FakeApi
from support.tests.patience import HUNG_S


def seen(api: FakeApi) -> Discovery:
    found = discover(api.cluster(), NS, "staging")
    assert api.mutating == []
    return found


def profile(api: FakeApi, folder: Path) -> Profile:
    """The profile that is written, as a run reads it."""
    save(seen(api).profile(), folder / "found.yaml")
    return load_profile(str(folder / "found.yaml"))


def put_all(*several: FakeApi) -> FakeApi:
    """One namespace with everything from these."""
    whole = FakeApi()
    for api in several:
        whole.objects |= api.objects
    return whole


def test_a_database_under_patroni(tmp_path: Path) -> None:
    found = profile(made.under_patroni(), tmp_path)
    database = found.postgres["orders-db"]
    assert (found.promises, found.cluster.context) == (["postgres"], "staging")
    assert (database.name, database.replicas, database.service) == ("orders-db", 3, "orders-db")
    assert (database.followers, database.account.secret) == ("orders-db-repl", "orders-db/superuser-password")
    assert database.patroni
    assert (database.patroni.role_label, database.patroni.leader) == ("role", "primary")
    assert database.volume
    assert database.volume.path == "/home/postgres/pgdata"


def test_patroni_before_version_4_with_endpoints_and_labels_of_its_own(tmp_path: Path) -> None:
    api = made.under_patroni()
    record = api.get("configmaps", "orders-db-config", NS)
    api.drop("configmaps", "orders-db-config", NS)
    api.put("endpoints", "orders-config", NS, metadata=record["metadata"] | {"name": "orders-config"})
    for number in range(3):
        labels = api.get("pods", f"orders-db-{number}", NS)["metadata"]["labels"]
        labels["spilo-role"] = {"primary": "master"}.get(labels.pop("role"), "replica")
    api.drop("services", "orders-db", NS)
    made.add_service(api, "orders", 5432)  # whose endpoints are the leader record
    database = profile(api, tmp_path).postgres["orders-db"]
    assert database.patroni
    assert (database.service, database.patroni.scope) == ("orders", "orders")
    assert (database.patroni.role_label, database.patroni.leader) == ("spilo-role", "master")


def test_the_primary_label_is_unknown_during_a_failover() -> None:
    api = made.under_patroni()
    api.get("pods", "orders-db-1", NS)["metadata"]["labels"]["role"] = "replica"
    api.drop("services", "orders-db", NS)
    assert any("there is no primary at the moment" in line for line in seen(api).lines())


def test_a_database_under_cloudnativepg(tmp_path: Path) -> None:
    api = made.under_cnpg()
    made.add_service(api, "orders-ro", 5432, **{"cnpg.io/cluster": "orders", "cnpg.io/instanceRole": "replica"})
    database = profile(api, tmp_path).postgres["orders"]
    assert (database.kind, database.name, database.replicas) == ("Cluster", "orders", 3)
    assert (database.service, database.followers) == ("orders-rw", "orders-ro")
    assert database.account.secret == "orders-app/password"
    assert "GRANT pg_monitor TO app" in seen(api).profile(), "its owner does not see how the members replicate"


def test_a_plain_database_without_a_discoverable_password(tmp_path: Path) -> None:
    api = FakeApi()
    made.add_workload(api, "Deployment", "postgres", {"envFrom": [{"secretRef": {"name": "credentials"}}]}, 1)
    found = profile(api, tmp_path).postgres["postgres"]
    assert (found.account.secret, found.patroni) == ("credentials/POSTGRES_PASSWORD", None)
    assert "  postgres: the Secret with an account's password" in seen(api).lines()


def test_a_sidecar_before_the_server_and_a_port_of_its_own(tmp_path: Path) -> None:
    api = made.under_patroni()
    containers = api.get("statefulsets", "orders-db", NS)["spec"]["template"]["spec"]["containers"]
    containers[0]["ports"] = [{"containerPort": 5433}]
    containers.insert(0, {"name": "metrics", "image": "postgres-exporter", "ports": [{"containerPort": 9187}]})
    database = profile(api, tmp_path).postgres["orders-db"]
    assert (database.container, database.port) == ("orders-db", 5433)


def test_a_password_in_a_file(tmp_path: Path) -> None:
    api = FakeApi()
    container = {
        "ports": [{"containerPort": 6379}],
        "env": [{"name": "REDIS_PASSWORD_FILE", "value": "/opt/secrets/redis-password"}],
        "volumeMounts": [{"name": "password", "mountPath": "/opt/secrets/"}],
    }
    items = [{"key": "key", "path": "redis-password"}]
    volumes = [{"name": "password", "secret": {"secretName": "redis", "items": items}}]
    made.add_workload(api, "StatefulSet", "redis-master", container, 1, volumes=volumes)
    assert profile(api, tmp_path).redis["redis-master"].password == "redis/key"


def test_a_redis_with_its_sentinels(tmp_path: Path) -> None:
    redis = profile(made.redis_with_sentinels(), tmp_path).redis["sessions"]
    assert (redis.name, redis.replicas, redis.password) == ("sessions", 3, "sessions/password")
    assert redis.sentinel
    assert (redis.sentinel.kind, redis.sentinel.name, redis.sentinel.replicas) == ("Deployment", "sessions-sentinel", 3)


def test_sentinels_in_the_pods_of_their_servers(tmp_path: Path) -> None:
    api = FakeApi()
    body = made.add_workload(api, "StatefulSet", "redis-node", {"name": "redis", "ports": [{"containerPort": 6379}]})
    sentinel = {"name": "sentinel", "image": "redis-sentinel:7", "ports": [{"containerPort": 26379}]}
    body["spec"]["template"]["spec"]["containers"].append(sentinel)
    redis = profile(api, tmp_path).redis["redis-node"]
    assert redis.sentinel
    assert (redis.name, redis.sentinel.name, redis.sentinel.container) == ("redis-node", "redis-node", "sentinel")


def test_a_server_that_queries_sentinels_at_startup_is_not_a_sentinel() -> None:
    api = made.redis_with_sentinels()
    containers = api.get("statefulsets", "sessions", NS)["spec"]["template"]["spec"]["containers"]
    containers[0]["command"] = ["sh", "-c", "redis-cli -h sentinel ping\nexec redis-server"]
    assert [component.name for component in seen(api).components] == ["sessions"]


def test_a_website_behind_an_ingress(tmp_path: Path) -> None:
    found = profile(made.website(), tmp_path)
    assert found.promises == ["web"]
    site = found.web["www.example.org"]
    assert (site.url, site.address, site.workloads) == ("https://www.example.org", "203.0.113.7", ["site"])
    server = found.workloads["site"]
    assert (server.port, server.health, server.replicas, server.service) == (8080, "/healthz", 2, "site:80")


def test_an_ingress_without_a_known_address(tmp_path: Path) -> None:
    api = made.website()
    api.get("ingresses", "site", NS)["status"] = {"loadBalancer": {}}
    assert next(iter(profile(api, tmp_path).web.values())).url == "http://site"
    api.put("pods", "envoy", "projectcontour", spec={"containers": [{"ports": [{"hostPort": 443}]}]})
    assert next(iter(profile(api, tmp_path / "..").web.values())).url == "https://www.example.org"


def test_two_ingresses_that_share_a_name(tmp_path: Path) -> None:
    api = made.website()
    made.add_workload(api, "Deployment", "api", {"ports": [{"containerPort": 9000}]}, 2)
    made.add_service(api, "api", 9000, app="api")
    path = {"path": "/api", "backend": {"service": {"name": "api", "port": {"number": 9000}}}}
    first = api.get("ingresses", "site", NS)
    rules = [{"host": "www.example.org", "http": {"paths": [path]}}]
    api.put("ingresses", "more", NS, spec={**first["spec"], "rules": rules}, status=first["status"])
    sites = profile(api, tmp_path).web.values()
    assert [(site.page, site.workloads) for site in sites] == [("/", ["site"]), ("/api", ["api"])]


def test_a_service_without_an_ingress(tmp_path: Path) -> None:
    api = made.website()
    api.drop("ingresses", "site", NS)
    assert profile(api, tmp_path).web["site pages"].url == "http://site"


@pytest.mark.parametrize(
    "memory", [[], [{"type": "Resource", "resource": {"name": "memory", "target": {"averageValue": "1Gi"}}}]]
)
def test_an_autoscaler(memory: list[Any], tmp_path: Path) -> None:
    api = made.website()
    cpu = {"type": "Resource", "resource": {"name": "cpu", "target": {"averageUtilization": 80}}}
    aim = {"kind": "Deployment", "name": "site"}
    spec = {"minReplicas": 2, "maxReplicas": 5, "scaleTargetRef": aim, "metrics": [cpu, *memory]}
    api.put("horizontalpodautoscalers", "site", NS, spec=spec)
    server = profile(api, tmp_path).workloads["site"]
    assert server.min_pods == 2
    assert server.autoscaler or not memory  # a profile may demand both figures


def test_a_whole_namespace_in_which_names_are_used_twice(tmp_path: Path) -> None:
    api = put_all(made.under_patroni(), made.under_cnpg(), made.redis_with_sentinels(), made.website())
    api.drop("ingresses", "site", NS)
    made.add_workload(api, "Deployment", "orders", {"image": "orders-app", "ports": [{"containerPort": 8000}]}, 1)
    made.add_service(api, "orders", 8000, app="orders")
    found = profile(api, tmp_path)
    assert found.promises == ["postgres", "redis", "web"]
    assert sorted(found.postgres) == ["orders database", "orders-db"]
    assert sorted(found.workloads) == ["orders", "site"]


def test_helpers_and_replicas_are_not_drafted_as_databases() -> None:
    api = made.under_patroni()
    made.add_workload(api, "Deployment", "pgbouncer", {"ports": [{"containerPort": 5432}]}, 1)
    made.add_workload(
        api, "Deployment", "metrics", {"image": "prom/redis_exporter", "ports": [{"containerPort": 9121}]}, 1
    )
    mode = {"name": "POSTGRES_REPLICATION_MODE", "value": "slave"}
    made.add_workload(api, "StatefulSet", "read", {"ports": [{"containerPort": 5432}], "env": [mode]}, 1)
    assert [(component.name, component.section) for component in seen(api).components] == [
        ("orders-db", "postgres"),
        ("read", ""),
    ]


def test_members_that_are_workloads_of_their_own_are_one_database(tmp_path: Path) -> None:
    api = made.under_patroni()
    second = made.add_workload(api, "StatefulSet", "orders-db-b", {"image": "postgres:17"}, 1)
    second["spec"]["template"]["metadata"]["labels"] = {"app": "orders-db"}
    (database,) = profile(api, tmp_path).postgres.values()
    assert (database.names, database.replicas) == (["orders-db", "orders-db-b"], 4)


def test_a_system_scaled_to_zero_is_described_with_its_original_size(tmp_path: Path) -> None:
    api = made.under_patroni()
    body = api.get("statefulsets", "orders-db", NS)
    body["metadata"]["annotations"], body["spec"]["replicas"] = {"holdfast.dev/awake-size": "3"}, 0
    for number in range(3):
        api.drop("pods", f"orders-db-{number}", NS)
    assert profile(api, tmp_path).postgres["orders-db"].replicas == 3
    assert "  which nodes the pods run on, because holdfast has scaled them to zero" in seen(api).lines()


def test_a_namespace_with_nothing_recognised_gets_a_short_error() -> None:
    api = FakeApi()
    api.put("namespaces", NS)
    with pytest.raises(Refusal) as refused:
        seen(api)
    assert str(refused.value).count(". ") == 0
    assert refused.value.exit_code == ExitCode.UNKNOWN_SYSTEM


def test_a_namespace_that_is_not_there() -> None:
    api = FakeApi()
    api.put("namespaces", "database")
    with pytest.raises(Refusal, match='Did you mean "database"') as refused:
        seen(api)
    assert refused.value.exit_code == ExitCode.USAGE


def test_forbidden_kinds_are_reported() -> None:
    api = made.under_patroni()
    api.failing = {"/ingresses": Forbidden(403, "Forbidden", ""), "/clusters": Forbidden(403, "Forbidden", "")}
    assert seen(api).unread == ["ingresses: Forbidden"]  # no pod speaks for a cluster of CloudNativePG
    api.failing = {"/databases/": Forbidden(403, "Forbidden", "")}
    with pytest.raises(Refusal) as refused:
        seen(api)
    assert refused.value.exit_code == ExitCode.MISSING_RIGHT


def test_a_list_that_is_forbidden_is_named_as_the_cause() -> None:
    api, error = made.website(), Forbidden(403, "No", "")
    api.failing = {"/poddisruptionbudgets": error}
    assert [risk for component in seen(api).components for risk in component.risks] == []
    api.failing = {"/services": error}
    with pytest.raises(Refusal, match=f"services: {error.reason}") as refused:
        seen(api)
    assert refused.value.exit_code == ExitCode.UNKNOWN_SYSTEM


@pytest.mark.parametrize("kind", ["deployments", "ingresses", "poddisruptionbudgets"])
@pytest.mark.parametrize("error", [Unreachable(0, "no answer", ""), ApiError(500, "InternalError", "etcd is down")])
def test_no_profile_is_drafted_from_a_namespace_that_was_read_in_part(kind: str, error: ApiError) -> None:
    api = made.website()
    api.failing = {f"/{kind}": error}
    with pytest.raises(ApiError) as raised:
        seen(api)
    assert raised.value is error


def test_slow_requests_are_abandoned_at_the_timeout() -> None:
    over = threading.Event()
    answers = call_concurrently({"quick": lambda: None, "slow": lambda: over.wait(HUNG_S)}, within=0.2)
    over.set()
    assert answers["quick"] is None
    assert "no response within 0.2 s" in str(answers["slow"])


def test_standard_output_is_the_profile_and_nothing_else(
    capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    where = SimpleNamespace(connect=made.under_patroni(pause=True).cluster, context="staging", reason="you say so")
    where.variables = {"HOLDFAST_PLATFORM": "existing", "HOLDFAST_KUBECONFIG": "/k", "HOLDFAST_CONTEXT": "staging"}
    for name in where.variables:
        monkeypatch.setenv(name, "")
    monkeypatch.setattr(choice, "choose_cluster", lambda: where)
    monkeypatch.setenv("HOLDFAST_PROFILE", "not-yet-written.yaml")
    assert cli.main(["discover", "--namespace", NS]) == ExitCode.OK
    told = capsys.readouterr()
    assert yaml.safe_load(told.out)["promises"] == ["postgres"]
    assert "automatic failover is paused" in told.err
    assert "kubectl --kubeconfig /k --context staging -n" in told.err


def test_an_existing_output_file_is_not_overwritten(tmp_path: Path) -> None:
    file = tmp_path / "mine.yaml"
    file.write_text("mine")
    with pytest.raises(Refusal) as refused:
        save("other", file)
    assert (refused.value.exit_code, file.read_text()) == (ExitCode.USAGE, "mine")


@pytest.mark.parametrize("length", [100, 142, 253])
def test_a_long_name_is_written_as_valid_yaml(tmp_path: Path, length: int) -> None:
    name = "a" * length
    found = seen(made.under_patroni())
    save(replace(found, components=[replace(found.components[0], name=name)]).profile(), tmp_path / "found.yaml")
    assert list(load_profile(str(tmp_path / "found.yaml")).postgres) == [name]
