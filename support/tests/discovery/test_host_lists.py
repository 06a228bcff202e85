"""Drafting and validating a host list for a PostgreSQL whose primary no Service follows."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest
from pydantic import ValidationError

from holdfast.commands.profile_check.endpoints import find_endpoint_problems
from holdfast.stores.postgres import rules
from holdfast.stores.postgres.section import PostgresSection
from holdfast.stores.redis.section import RedisSection
from support.tests.discovery.arrangements import NS
from support.tests.discovery.controllers import manifests
from support.tests.discovery.trial import DiscoveryRun

HOSTS = "node-0.node,node-1.node"


def auto_failover() -> list[Any]:
    return list(manifests("postgres-auto-failover"))


def service(name: str, **selector: str) -> dict[str, Any]:
    spec = {"selector": {"app": "node", **selector}, "ports": [{"port": 5432}]}
    return {"apiVersion": "v1", "kind": "Service", "metadata": {"name": name}, "spec": spec}


def section(writes_to: str, **keys: Any) -> PostgresSection:
    account = {"secret": "", "user": "postgres", "database": "postgres"}
    entry = {"statefulset": "node", "replicas": 2, "account": account, "writes_to": writes_to}
    return PostgresSection.model_validate(entry | keys)


def test_pg_auto_failover_is_one_database_with_a_host_list(tmp_path: Path) -> None:
    trial = DiscoveryRun(auto_failover(), tmp_path)
    assert list(trial.profile.entries) == ["node"]
    assert trial.profile.postgres["node"].writes_to == HOSTS
    assert "the monitor of pg_auto_failover" in trial.output
    for wrong in ("asynchronous", "synchronous_mode", "leads to replicas", "no automatic failover"):
        assert wrong not in trial.output


def test_the_monitor_is_recognised_in_a_script_that_all_pods_share(tmp_path: Path) -> None:
    documents = auto_failover()
    script = "if [ $MONITOR ]; then pg_autoctl create monitor; else pg_autoctl create postgres; fi"
    for statefulset in documents[-2:]:
        statefulset["spec"]["template"]["spec"]["containers"][0]["command"] = ["sh", "-c", script]
    assert list(DiscoveryRun(documents, tmp_path).profile.postgres) == ["node"]


def test_no_host_list_is_drafted_if_a_service_follows_the_primary(tmp_path: Path) -> None:
    trial = DiscoveryRun([*auto_failover(), service("primary", role="primary")], tmp_path)
    assert trial.profile.postgres["node"].primary_endpoint.name == "primary"


def test_a_service_for_all_members_is_a_finding_only_if_an_application_names_it(tmp_path: Path) -> None:
    documents = [*auto_failover(), service("everyone")]
    assert DiscoveryRun(documents, tmp_path).profile.postgres["node"].writes_to == HOSTS
    container = {"name": "shop", "image": "shop", "env": [{"name": "PGHOST", "value": "everyone"}]}
    template = {"metadata": {"labels": {"app": "shop"}}, "spec": {"containers": [container]}}
    spec = {"replicas": 1, "selector": {"matchLabels": {"app": "shop"}}, "template": template}
    shop = {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "shop"}, "spec": spec}
    assert rules.WRITES_REACH_REPLICAS.code in DiscoveryRun([*documents, shop], tmp_path).output


def test_profile_check_names_a_host_that_does_not_exist(tmp_path: Path) -> None:
    cluster = DiscoveryRun(auto_failover(), tmp_path).api.cluster()
    (problem,) = find_endpoint_problems(cluster, NS, section("node-7.node,node-1.node"), asleep=False)
    assert "there is no pod node-7;" in problem


def test_a_host_list_may_have_spaces_and_a_port_and_needs_no_service() -> None:
    entry = section("node-0.node:6432, node-1.node:6432")
    assert (entry.primary_endpoint.name, entry.primary_endpoint.port, entry.services) == (HOSTS, 6432, {})


def test_the_service_that_names_the_hosts_need_not_select_the_primary() -> None:
    assert section(HOSTS, service="node", patroni={}).labels_behind("node") == {}


@pytest.mark.parametrize(
    ("host_list", "message"),
    [("a,", "write each host"), ("postgres://a,b", "write each host"), ("a,a", "once"), ("a,b:6432", "the same port")],
)
def test_a_malformed_host_list_is_rejected(host_list: str, message: str) -> None:
    with pytest.raises(ValidationError, match=message):
        section(host_list)


def test_redis_accepts_no_host_list() -> None:
    with pytest.raises(ValidationError, match="is not a valid endpoint"):
        RedisSection.model_validate({"statefulset": "node", "writes_to": HOSTS})
