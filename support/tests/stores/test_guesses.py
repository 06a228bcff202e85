"""A finding that discovery only guesses is marked as inferred, fails no check, and is replaced by live settings."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

from holdfast.base.waiting import Deadline
from holdfast.findings.finding import Stops
from holdfast.findings.guesses import as_guess, is_guess
from holdfast.stores.postgres import rules
from holdfast.stores.rabbitmq.rules import CHANGING_NAME, NO_CLUSTER, verify_guess
from holdfast.stores.redis.rules import detect_eviction, detect_slow_failover
from support.tests.discovery import arrangements
from support.tests.discovery.controllers import manifests
from support.tests.discovery.test_risks import risks, server
from support.tests.discovery.trial import DiscoveryRun
from support.tests.patience import HUNG_S
from support.tests.stores.lab import wait_until
from support.tests.stores.postgres_lab import PostgresServers, namespace
from support.tests.stores.redis_lab import running

MARK = "(inferred from the manifests, not measured)"


def test_asynchronous_replicas_are_a_guess_unless_the_setting_was_read(tmp_path: Path) -> None:
    assert f"lost in a failover {MARK}" in DiscoveryRun(manifests("postgres-repmgr-pgpool"), tmp_path).output
    (read,) = (risk for risk in risks(arrangements.under_patroni(synchronous_mode=False)) if "asynchronous" in risk)
    assert MARK not in read


@pytest.mark.parametrize(
    ("script", "guessed"),
    [
        ("redis-server --appendonly no", False),
        ("if [ $KEEP ]; then echo appendonly yes; else echo appendonly no; fi > conf; redis-server conf", True),
    ],
)
def test_a_redis_setting_that_a_script_chooses_is_a_guess(script: str, guessed: bool) -> None:
    api = arrangements.redis_with_sentinels(more=arrangements.QUICK)
    server(api, "statefulsets", "sessions").update(command=["sh", "-c", script])
    (risk,) = (risk for risk in risks(api) if risk.endswith("[redis-no-aof]"))
    assert (MARK in risk) == guessed


def test_only_a_setting_that_was_read_fails_a_check(members: PostgresServers, tmp_path: Path) -> None:
    database: Any = members.scenario_in(namespace(), tmp_path).installation.database
    database.manifest_findings = [rules.UNLOGGED.found("read"), as_guess(rules.UNLOGGED.found("guessed"))]
    assert [finding.text for finding in database.findings(Deadline(HUNG_S), Stops.PRIMARY)] == ["read"]


@pytest.mark.servers
@pytest.mark.parametrize(("maxmemory", "down_after_s"), [("0", 20), ("100mb", 45)])
def test_live_redis_settings_replace_guesses(tmp_path: Path, maxmemory: str, down_after_s: int) -> None:
    settings = f"maxmemory {maxmemory}\nmaxmemory-policy allkeys-lru"
    with running(tmp_path, settings, f"sentinel down-after-milliseconds mymaster {down_after_s}000") as servers:
        cache = servers.scenario().installation.cache
        wait_until(cache.leading_pod, "the master is known")
        cache.manifest_findings = [
            as_guess(risk) for risk in detect_eviction("allkeys-lru", "$MAX") + detect_slow_failover(30)
        ]
        expected = detect_eviction("allkeys-lru", maxmemory) + detect_slow_failover(down_after_s)
        assert cache.findings(Deadline(HUNG_S), Stops.NOTHING) == expected


def test_live_rabbitmq_nodes_confirm_or_refute_guesses() -> None:
    changing_name = as_guess(CHANGING_NAME.found("named after its pod"))
    assert verify_guess(changing_name, {"rabbit@localhost": "mq-5d9-x7"}, {}) == []
    (confirmed,) = verify_guess(changing_name, {"rabbit@mq-5d9-x7": "mq-5d9-x7"}, {})
    assert (confirmed.text, confirmed.rule, is_guess(confirmed)) == ("named after its pod", CHANGING_NAME, False)
    not_joined = as_guess(NO_CLUSTER.found("not joined"))
    assert verify_guess(not_joined, {}, {"mq-0": ["a", "b"]}) == []
    assert [finding.text for finding in verify_guess(not_joined, {}, {"mq-0": ["a"]})] == ["not joined"]
