"""Partitions by NetworkPolicy: how the rules change, the order of the steps, and what the janitor restores."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any
from unittest.mock import MagicMock

import pytest

from holdfast.base.errors import Refusal
from holdfast.faults.base import FaultRunner
from holdfast.faults.intents import ByPatch
from holdfast.faults.policies import ConnectionKill, PolicyPartition, rule_excluding_pods
from holdfast.faults.processes import ContainerRef
from holdfast.kube.execution import ExecResult
from holdfast.kube.selectors import selects
from holdfast.observer.clients.reachability import ConnectionTarget
from support.tests.fakes.faults_fakes import FakeCluster

WEB = {"app": "shop", "part": "web"}
STORE = {"app": "store"}
IN_WORDS = {"matchLabels": {"app": "shop"}, "matchExpressions": [{"key": "part", "operator": "In", "values": ["web"]}]}
OTHERS = {"podSelector": {"matchLabels": {"app": "store"}}}
ELSEWHERE = {"namespaceSelector": {}, "podSelector": {"matchLabels": {"part": "web"}}}
ADDRESS = {"ipBlock": {"cidr": "10.0.0.0/8"}}
LABELS: tuple[dict[str, str], ...] = (
    WEB,
    {"app": "shop", "part": "worker"},
    {"app": "shop"},
    {"app": "other", "part": "web"},
    {"app": "store"},
    {},
)


def let_in(rule: dict[str, Any]) -> list[dict[str, str]]:
    """Which of the labels a rule's own peers mean."""
    peers = [peer["podSelector"] for peer in rule["from"] if set(peer) == {"podSelector"}]
    return [labels for labels in LABELS if any(selects(selector, labels) for selector in peers)]


@pytest.mark.parametrize(
    "selector", [IN_WORDS, {}, {"matchLabels": {"app": "shop"}}, {"matchLabels": WEB}, OTHERS["podSelector"]]
)
def test_all_but_the_partitioned_pods_are_still_admitted(selector: dict[str, Any]) -> None:
    rule = {"ports": [{"port": 5432}], "from": [{"podSelector": selector}, OTHERS]}
    cut = rule_excluding_pods(rule, WEB)
    assert let_in(cut) == [labels for labels in let_in(rule) if labels != WEB]
    assert cut["ports"] == rule["ports"]


def test_namespace_ip_block_and_allow_all_rules_are_unchanged() -> None:
    rules: list[dict[str, Any]] = [{"from": [ELSEWHERE, ADDRESS, OTHERS]}, {"ports": [{"port": 1}]}, {"from": []}]
    for rule in rules:
        assert rule_excluding_pods(rule, WEB) == rule


class Network:
    """A store behind a policy, and who gets in by it; sessions end by command only."""

    def __init__(self, rule: dict[str, Any]) -> None:
        self.fake = FakeCluster()
        self.fake.put("networkpolicies", policy("to-store", STORE, [rule]), "shop")
        self.fake.put("networkpolicies", policy("to-web", WEB, [rule]), "shop")
        self.fake.answer = self.answer
        self.ended: list[str] = []

    def answer(self, pod: str, command: Sequence[str]) -> ExecResult:
        if command[0] == "end":
            self.ended.append(pod)
            return ExecResult("", "", 0)
        rules = self.fake.get("networkpolicies", "to-store", "shop")["spec"]["ingress"]
        is_open = any(WEB in let_in(rule) for rule in rules)
        if command[0] == "curl":
            return ExecResult("0 0.001 0.002 52 Empty reply\n" if is_open else "0 0 2.0 28 Timeout\n", "", 0)
        return ExecResult("0 1000 0 S\n" if is_open else "0 2000000 124 \n", "", 0)


def policy(name: str, labels: dict[str, str], rules: list[Any]) -> dict[str, Any]:
    return {
        "metadata": {"name": name},
        "spec": {"podSelector": {"matchLabels": labels}, "policyTypes": ["Ingress"], "ingress": rules},
    }


def cut_off() -> PolicyPartition:
    store = ConnectionKill(ContainerRef("shop", "store-0", "store"), ["end"])
    way = ConnectionTarget("store-0", "10.0.0.1", 5432, "sql")
    return PolicyPartition([ContainerRef("shop", "web-0", "web")], WEB, [way], STORE, [store], 30.0)


def test_a_partition_kills_connections_and_restores_the_policy() -> None:
    rule = {"from": [{"podSelector": IN_WORDS}, OTHERS]}
    net, fault = Network(rule), cut_off()
    cluster = net.fake.as_cluster()
    assert fault.precheck(cluster) == "allowed by to-store"
    (remedy,) = fault.remedies()
    fault.inject(cluster)
    assert net.ended == ["store-0"]
    assert "all 1 connection paths" in fault.verify_injected(cluster, 1)
    assert net.fake.get("networkpolicies", "to-web", "shop")["spec"]["ingress"] == [rule]
    fault.revert(cluster)
    assert fault.verify_reverted(cluster, 1) == "app=shop,part=web can connect again"
    assert net.fake.get("networkpolicies", "to-store", "shop")["spec"]["ingress"] == [rule]
    mutations = len(net.fake.mutations)
    fault.revert(cluster)
    assert len(net.fake.mutations) == mutations
    assert isinstance(remedy, ByPatch)
    assert remedy.patch == [{"op": "replace", "path": "/spec/ingress", "value": [rule]}]


def test_a_policy_reverted_at_once_is_inconclusive(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("holdfast.faults.policies._ENFORCEMENT_TIMEOUT_S", 0.0)
    net = Network({"from": [{"podSelector": IN_WORDS}]})
    net.fake.synced = {"to-store"}
    with pytest.raises(Refusal, match=r"Inconclusive: another actor, .* reverted the fault in to-store"):
        FaultRunner(net.fake.as_cluster(), MagicMock(), "run").inject(cut_off())


def test_a_partition_is_refused_if_no_policy_admits_the_traffic() -> None:
    net = Network({"from": [OTHERS]})
    with pytest.raises(Refusal, match="No NetworkPolicy"):
        cut_off().precheck(net.fake.as_cluster())
    assert not net.fake.mutations
