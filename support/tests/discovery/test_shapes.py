"""Variations that charts have: where passwords come from, what only looks like a setting, who is behind a Service."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

from support.tests.discovery.arrangements import Json, secret
from support.tests.discovery.controllers import manifests, named
from support.tests.discovery.trial import DiscoveryRun

_APIS = {"Service": "v1", "Secret": "v1", "ConfigMap": "v1", "PodDisruptionBudget": "policy/v1"}
WEB: Json = {"name": "web", "image": "site", "ports": [{"containerPort": 8080}]}
REDIS: Json = {"name": "redis", "image": "redis:7", "ports": [{"containerPort": 6379}]}
POSTGRES: Json = {"name": "postgres", "image": "postgres:17", "ports": [{"containerPort": 5432}]}


def make_object(kind: str, name: str, **body: Any) -> Json:
    api = _APIS.get(kind, "networking.k8s.io/v1" if kind == "Ingress" else "apps/v1")
    return {"apiVersion": api, "kind": kind, "metadata": {"name": name}, **body}


def served(
    kind: str, name: str, *containers: Json, size: int = 1, labels: Json | None = None, **pod: Any
) -> list[Json]:
    """A workload, and a Service for the first port of its first container."""
    labels, port = labels or {"app": name}, containers[0]["ports"][0]["containerPort"]
    template = {"metadata": {"labels": labels}, "spec": {"containers": list(containers), **pod}}
    spec = {"selector": {"matchLabels": labels}, "template": template}
    return [
        make_object(kind, name, spec=spec | ({} if kind == "DaemonSet" else {"replicas": size})),
        make_object("Service", name, spec={"selector": labels, "ports": [{"port": port}]}),
    ]


def ingress(paths: dict[str, str]) -> Json:
    """Path -> Service."""
    rules = [{"path": path, "backend": {"service": {"name": name}}} for path, name in paths.items()]
    return make_object("Ingress", "public", spec={"rules": [{"host": "www.example.org", "http": {"paths": rules}}]})


def variables(**values: str) -> list[Json]:
    return [{"name": name, "value": value} for name, value in values.items()]


def configured(container: Json, files: Json) -> list[Json]:
    mounted = container | {"volumeMounts": [{"name": "conf", "mountPath": "/conf"}]}
    volumes = [{"name": "conf", "configMap": {"name": "conf"}}]
    return [*served("StatefulSet", "store", mounted, volumes=volumes), make_object("ConfigMap", "conf", data=files)]


def server_of(documents: list[Json], kind: str, name: str, number: int = 0) -> Json:
    container: Json = named(documents, kind, name)["spec"]["template"]["spec"]["containers"][number]
    return container


@pytest.mark.parametrize(("server", "variable"), [(REDIS, "REDIS_PASSWORD"), (POSTGRES, "POSTGRES_PASSWORD")])
@pytest.mark.parametrize("way", ["envFrom", "prefix", "subPath", "plain", "passed on"])
def test_a_password_is_found_wherever_the_pod_gets_it(tmp_path: Path, server: Json, variable: str, way: str) -> None:
    source, mount = {"secretRef": {"name": "login"}}, {"name": "login", "mountPath": "/run/word", "subPath": "word"}
    passed_on = [{"name": "WORD", **secret("login", "word")}, *variables(**{variable: "$(WORD)"})]
    settings, place = {
        "envFrom": ({"envFrom": [source]}, f"login/{variable}"),
        "prefix": ({"envFrom": [source | {"prefix": variable.removesuffix("PASSWORD")}]}, "login/PASSWORD"),
        "subPath": ({"env": variables(**{f"{variable}_FILE": "/run/word"}), "volumeMounts": [mount]}, "login/word"),
        "plain": ({"env": variables(**{variable: "open-sesame"})}, f"env:{variable}"),
        "passed on": ({"env": passed_on}, "login/word"),
    }[way]
    login = make_object("Secret", "login", stringData={"other": "x", place.partition("/")[2] or "word": "open-sesame"})
    volumes = [{"name": "login", "secret": {"secretName": "login"}}]
    found = DiscoveryRun([login, *served("StatefulSet", "store", server | settings, volumes=volumes)], tmp_path)
    profile = found.profile
    assert (profile.redis["store"].password if profile.redis else profile.postgres["store"].account.secret) == place
    assert found.checked.differences == []
    assert "open-sesame" not in found.output + found.discovery.profile()


@pytest.mark.parametrize(
    ("container", "files", "tls"),
    [
        ({}, {"ping.sh": '[ "$PORT" -eq 0 ] && redis-cli --tls --cacert /ca.crt ping'}, False),
        ({"command": ["sh", "-c", "redis-cli \\\n --tls ping; redis-server"]}, {}, False),
        ({}, {"redis.conf": "port 6379\n", "sentinel.conf": "port 0\n"}, False),
        ({}, {"redis.conf": "port 0\ntls-port 6379\n"}, True),
        ({"args": ["--port", "0", "--tls-port", "6379"]}, {}, True),
        ({"env": variables(REDIS_TLS_ENABLED="yes")}, {}, True),
    ],
)
def test_tls_follows_the_servers_settings(tmp_path: Path, container: Json, files: Json, tls: bool) -> None:
    assert bool(DiscoveryRun(configured(REDIS | container, files), tmp_path).profile.redis["store"].tls) is tls


def test_a_variable_overrides_a_file(tmp_path: Path) -> None:
    files = {"default.conf": "appendonly no\n"}
    assert "no append-only file" in DiscoveryRun(configured(REDIS, files), tmp_path).output
    appending = REDIS | {"env": variables(REDIS_AOF_ENABLED="yes")}
    assert "append-only" not in DiscoveryRun(configured(appending, files), tmp_path).output


def test_a_cluster_without_replicas_promises_no_failover(tmp_path: Path) -> None:
    documents = manifests("redis-cluster-mode")
    server_of(documents, "StatefulSet", "cache")["args"] = ['export REDIS_CLUSTER_REPLICAS="0"']
    assert not DiscoveryRun(documents, tmp_path).profile.redis["cache"].failover


def test_sentinels_that_have_the_password_only_to_sign_in_at_the_servers(tmp_path: Path) -> None:
    documents = manifests("redis-sentinel-sidecar")
    server_of(documents, "StatefulSet", "cache", 1)["args"] = ["sentinel auth-pass mymaster $REDIS_PASSWORD"]
    sentinel = DiscoveryRun(documents, tmp_path).profile.redis["cache"].sentinel
    assert sentinel
    assert sentinel.password == ""


def test_a_witness_is_not_a_database(tmp_path: Path) -> None:
    witness = served("StatefulSet", "witness", POSTGRES | {"env": variables(REPMGR_NODE_TYPE="witness")})
    found = DiscoveryRun([*manifests("postgres-repmgr-pgpool"), *witness], tmp_path)
    assert list(found.profile.postgres) == ["store-postgresql"]
    assert "witness: a witness" in found.output


def test_the_account_is_one_that_the_pooler_knows(tmp_path: Path) -> None:
    documents = manifests("postgres-repmgr-pgpool")
    server_of(documents, "StatefulSet", "store-postgresql")["env"] += variables(
        POSTGRES_POSTGRES_PASSWORD="mighty", POSTGRES_USER="app", POSTGRES_DB="shop", BITNAMI_DEBUG="false"
    )
    assert DiscoveryRun(documents, tmp_path).profile.postgres["store-postgresql"].account.user == "postgres"
    server_of(documents, "Deployment", "store-pgpool")["env"] = variables(PGPOOL_POSTGRES_USERNAME="app")
    account = DiscoveryRun(documents, tmp_path).profile.postgres["store-postgresql"].account
    assert (account.user, account.database, account.secret) == ("app", "shop", "store/password")


def test_a_service_for_reads_with_another_port_than_its_members(tmp_path: Path) -> None:
    documents = manifests("postgres-primary-and-read")
    named(documents, "Service", "store-read")["spec"]["ports"] = [{"port": 6432, "targetPort": 5432}]
    assert DiscoveryRun(documents, tmp_path).checked.differences == []


def test_a_load_balancer(tmp_path: Path) -> None:
    documents = [*served("Deployment", "site", WEB), *served("Deployment", "inner", WEB)]
    named(documents, "Service", "site")["status"] = {"loadBalancer": {"ingress": [{"ip": "2001:db8::7"}]}}
    found = DiscoveryRun(documents, tmp_path)
    assert [(site.url, site.workloads) for site in found.profile.web.values()] == [
        ("http://[2001:db8::7]:8080", ["site"])
    ]
    assert (found.discovery.unrecognised, found.checked.exit_code) == (["inner"], 0)
    (unseen,) = [text for component in found.discovery.components for text in component.unseen]
    assert "skip the load balancer 2001:db8::7 of the Service site; set `from_outside`" in unseen


def test_a_daemonset_may_have_any_number_of_pods(tmp_path: Path) -> None:
    found = DiscoveryRun(served("DaemonSet", "site", WEB), tmp_path)
    site = found.profile.workloads["site"]
    assert (site.daemonset, site.min_pods, found.checked.exit_code) == ("site", 1, 0)
    assert "only one" not in found.output


def test_a_role_that_a_template_has_tells_workloads_apart(tmp_path: Path) -> None:
    front, back = (served("Deployment", role, WEB, labels={"app": "shop", "role": role}) for role in ("front", "back"))
    found = DiscoveryRun([*front, *back, ingress({"/": "front"})], tmp_path)
    assert (found.profile.workloads["front"].names, found.discovery.unrecognised) == (["front"], ["back"])


def test_an_application_with_a_redis_of_its_own_in_the_pod_is_a_website(tmp_path: Path) -> None:
    profile = DiscoveryRun(served("Deployment", "site", WEB, REDIS), tmp_path).profile
    assert (list(profile.workloads), profile.redis) == (["site"], {})


def test_a_metrics_port_with_the_number_of_a_broker(tmp_path: Path) -> None:
    site = WEB | {"ports": [*WEB["ports"], {"name": "metrics", "containerPort": 9092}]}
    assert list(DiscoveryRun(served("Deployment", "site", site), tmp_path).profile.workloads) == ["site"]


def test_the_path_with_a_known_page_is_preferred(tmp_path: Path) -> None:
    api = WEB | {"readinessProbe": {"httpGet": {"path": "/api/ping", "port": 8080}}}
    found = DiscoveryRun([*served("Deployment", "api", api), ingress({"/v2": "api", "/api/": "api"})], tmp_path)
    assert [site.page for site in found.profile.web.values()] == ["/api/ping"]


def test_a_route_to_an_unknown_workload_is_reported(tmp_path: Path) -> None:
    found = DiscoveryRun([*served("Deployment", "site", WEB), ingress({"/": "site", "/old": "elsewhere"})], tmp_path)
    assert "which workload is behind the Service elsewhere of the Ingress public" in found.output


@pytest.mark.parametrize("public", [True, False])
def test_the_number_of_calls_does_not_grow_with_the_workloads(tmp_path: Path, public: bool) -> None:
    def calls(number: int) -> tuple[int, int]:
        documents = [ingress({"/": "site-0"})] if public else []
        for name in (f"site-{index}" for index in range(number)):
            budget = make_object("PodDisruptionBudget", name, spec={"selector": {"matchLabels": {"app": name}}})
            documents += [*served("Deployment", name, WEB, size=2), budget]
        found = DiscoveryRun(documents, tmp_path)
        of_discover = len(found.api.calls)
        assert (len(found.profile.web), found.checked.exit_code) == (1 if public else number, 0)
        return of_discover, len(found.api.calls) - of_discover

    assert calls(40) == calls(10)


def test_a_pod_with_only_client_programs_is_not_a_database(tmp_path: Path) -> None:
    toolbox = served("Deployment", "toolbox", POSTGRES | {"command": ["sleep", "infinity"]})[:1]
    del server_of(toolbox, "Deployment", "toolbox")["ports"]
    found = DiscoveryRun([*toolbox, *served("Deployment", "site", WEB)], tmp_path)
    assert (found.profile.postgres, found.discovery.unrecognised) == ({}, ["toolbox"])


def test_a_canary_that_the_stable_selector_matches_is_counted_once(tmp_path: Path) -> None:
    canary = served("Deployment", "canary", WEB, labels={"app": "site", "track": "canary"})[:1]
    found = DiscoveryRun([*served("Deployment", "site", WEB), *canary], tmp_path)
    assert (found.profile.workloads["site"].replicas, found.checked.differences) == (2, [])
    assert "WB-106" not in found.output


def test_an_http_route_takes_scheme_port_and_address_from_its_gateway(tmp_path: Path) -> None:
    documents = manifests("httproute")
    route = named(documents, "HTTPRoute", "shop")
    route["spec"]["rules"].append({"backendRefs": [{"name": "internal", "namespace": "another", "port": 80}]})
    listeners = [{"name": "plain", "protocol": "HTTP", "port": 80}, {"name": "tls", "protocol": "HTTPS", "port": 8443}]
    gateway = make_object(
        "Gateway", "gateway", spec={"listeners": listeners}, status={"addresses": [{"value": "192.0.2.7"}]}
    )
    (site,) = DiscoveryRun([*documents, gateway | {"apiVersion": route["apiVersion"]}], tmp_path).profile.web.values()
    assert (site.url, site.address, site.workloads) == ("https://shop.example.org:8443", "192.0.2.7:8443", ["shop"])
