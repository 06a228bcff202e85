"""`discover` recognises an operator's store without optional Services, and drafts no auxiliary workload."""

from __future__ import annotations

from pathlib import Path
from unittest import mock

import pytest

from holdfast.stores.kafka.kind import KIND as KAFKA
from support.tests.discovery.arrangements import Json
from support.tests.discovery.brokers import strimzi
from support.tests.discovery.parts import container, service, workload
from support.tests.discovery.trial import DiscoveryRun


def http_server(name: str, owner: str = "", *, exposed: bool = False) -> list[Json]:
    endpoint = service(name, name, 8080)
    if exposed:
        endpoint["spec"]["type"] = "LoadBalancer"
        endpoint["status"] = {"loadBalancer": {"ingress": [{"hostname": f"{name}.invalid"}]}}
    documents = workload(name, 2, container(name, name, [8080]), kind="Deployment", keeper=owner)
    documents[0]["spec"]["template"]["spec"]["serviceAccountName"] = name
    return [*documents, endpoint]


def mysql(owner: str, config: str = "", **env: str) -> list[Json]:
    return [
        *workload("db", 3, container("mysql", "percona-server", [3306], (), **env), keeper=owner, config=config),
        *workload("proxy", 2, container("haproxy", "haproxy", [3306], BACKEND="db"), keeper=owner),
        service("db-headless", "db", 3306, headless=True),
        service("proxy", "proxy", 3306),
    ]


PERCONA = "PerconaServerMySQL/db"


@pytest.mark.parametrize(
    ("documents", "manager"),
    [
        ([*mysql(PERCONA, CLUSTER_TYPE="async"), *http_server("orchestrator", PERCONA)], "Orchestrator"),
        (mysql(PERCONA, CLUSTER_TYPE="async"), None),
        (mysql(PERCONA, CLUSTER_TYPE="group-replication"), "Group Replication"),
        (mysql("", "loose-group_replication_group_name = abc"), "Group Replication"),
        (mysql("Unheard/db"), "an operator"),
    ],
)
def test_the_failover_is_found_without_a_primary_service(
    tmp_path: Path, documents: list[Json], manager: str | None
) -> None:
    trial = DiscoveryRun(documents, tmp_path)
    assert trial.discovery.components[0].entry.get("failover_by") == manager
    assert ("db-0" in trial.discovery.profile()) == (manager is None)
    assert not trial.profile.web


@pytest.mark.parametrize(
    "documents",
    [
        [*mysql("Unheard/db"), *http_server("manager", "Unheard/db")],
        [*mysql(PERCONA), *http_server("console", PERCONA, exposed=True)],
        [*strimzi({"pool": "broker,controller"}), *http_server("entity", "Kafka/ev")],
        [
            *workload("search", 3, container("solr", "solr"), keeper="SolrCloud/a"),
            *http_server("ui", "SolrCloud/a", exposed=True),
        ],
        http_server("bridge", "KafkaBridge/bridge"),
        http_server("unheard-operator"),
        http_server("mysqld-exporter"),
    ],
)
def test_only_the_application_is_a_website(tmp_path: Path, documents: list[Json]) -> None:
    trial = DiscoveryRun([*documents, *http_server("shop")], tmp_path)
    assert [site.workloads for site in trial.profile.web.values()] == [["shop"]]
    assert trial.profile.workloads.keys() <= {"shop", "proxy"}
    assert "so not tested" in trial.output


@pytest.mark.parametrize(
    ("name", "owner", "exposed"),
    [("wiki", "Wiki/a", True), ("shop", "Shop/a", False), ("tour-operator", "", True), ("orchestrator", "", False)],
)
def test_an_application_stays_a_website(tmp_path: Path, name: str, owner: str, exposed: bool) -> None:
    trial = DiscoveryRun([*mysql("Wiki/a"), *http_server(name, owner, exposed=exposed)], tmp_path)
    assert (list(trial.profile.workloads), trial.profile.site.workloads) == (["proxy", name], [name])


@pytest.mark.parametrize("outside", ["broker-0.example.org", "198.51.100.7", "${STRIMZI_NODEPORT_DEFAULT_ADDRESS}"])
def test_the_listener_that_advertises_the_pods_is_drafted(tmp_path: Path, outside: str) -> None:
    inside = "ev-pool-0.ev-kafka-brokers.databases.svc"
    settings = {
        "listeners": "REPLICATION-9091://:9091,OUT-9092://:9092,APPS-9095://:9095",
        "advertised.listeners": f"REPLICATION-9091://{inside}:9091,OUT-9092://{outside}:443,APPS-9095://{inside}:9095",
    }
    documents = strimzi({"pool": "broker,controller"}, **settings)
    documents[0]["spec"]["ports"].append({"name": "out", "port": 9092})
    assert DiscoveryRun(documents, tmp_path).discovery.components[0].entry["port"] == 9095


@pytest.mark.parametrize("named", [[], ["strimzi.cruisecontrol.metrics"]])
def test_cruise_control_topics_are_checked_only_if_named(named: list[str]) -> None:
    store = mock.Mock()
    store.entry.topics = named
    store._brokers.fetch_view.return_value.topics = ["orders", "strimzi.cruisecontrol.metrics"]
    _, judged = KAFKA.store._fetch_view_and_topics(store)
    assert judged == (named or ["orders"])
