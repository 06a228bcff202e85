"""Selectors as text and back, reads from one list per kind, and the policies that keep the observer out."""

from __future__ import annotations

import json

import pytest

from holdfast.kube import Json, NotFound
from holdfast.kube.policies import closed_ports, why_observer_blocked
from holdfast.kube.selectors import covering_selector, format_selector, selects
from holdfast.kube.snapshot import Snapshot
from support.tests.fakes.api_fake import FakeApi, matches_label_selector

LABELS = [{"app": "db", "member": "a"}, {"app": "db", "member": "b"}, {"app": "db"}, {"app": "web", "member": "a"}, {}]
SENDER = {"namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": "holdfast"}}}


@pytest.mark.parametrize(
    "text",
    [
        "",
        "app=db",
        "app==db,member=a",
        "member in (a,b),app=db",
        "member notin (a)",
        "!member",
        "app!=db",
        "app=db,app=web",
    ],
)
def test_a_snapshot_finds_what_the_api_server_would(text: str) -> None:
    api = FakeApi()
    for number, labels in enumerate(LABELS):
        api.put("pods", f"pod-{number}", "shop", metadata={"labels": labels})
    live = api.cluster()
    snapshot = Snapshot(live, "shop", {"pods": live.list("pods", "shop")})
    assert snapshot.list("pods", "shop", text) == live.list("pods", "shop", text)


def test_a_snapshot_serves_only_the_kinds_that_it_has_listed() -> None:
    api = FakeApi()
    for namespace in ("shop", "other"):
        api.put("pods", "late", namespace)
    snapshot = Snapshot(api.cluster(), "shop", {"pods": []})
    assert snapshot.get("pods", "late", "other")["metadata"]["name"] == "late"
    with pytest.raises(NotFound):
        snapshot.get("pods", "late", "shop")


def test_a_combined_selector_matches_the_pods_of_each() -> None:
    both = covering_selector([{"matchLabels": labels} for labels in LABELS[:2]])
    assert [labels for labels in LABELS if selects(both, labels)] == LABELS[:2]
    assert [labels for labels in LABELS if matches_label_selector(labels, format_selector(both))] == LABELS[:2]


def policy(*rules: Json, **spec: object) -> Json:
    return {"metadata": {"name": "deny"}, "spec": {"podSelector": {}, "ingress": list(rules), **spec}}


@pytest.mark.parametrize(
    ("body", "closed"),
    [
        (policy(), [5432, 8008]),
        (policy(podSelector={"matchLabels": {"app": "web"}}), []),
        (policy(policyTypes=["Egress"]), []),
        (policy({}), []),
        (policy({"from": [{"podSelector": {}}]}), [5432, 8008]),
        (policy({"from": [SENDER | {"podSelector": {"matchLabels": {"app": "other"}}}]}), [5432, 8008]),
        (policy({"from": [SENDER], "ports": [{"port": 5432}]}), [8008]),
        (policy({"from": [SENDER], "ports": [{"port": 5000, "endPort": 9000}]}), []),
        (policy({"ports": [{"port": "postgresql"}]}), []),
    ],
)
def test_a_port_is_closed_only_where_no_rule_can_admit_the_observer(body: Json, closed: list[int]) -> None:
    assert closed_ports([body], LABELS[0], [8008, 5432]) == closed


def test_the_printed_policy_lets_the_observer_in_and_isolates_nobody_new() -> None:
    deny = policy(podSelector={"matchLabels": {"member": "a"}})
    remedy = json.loads(
        why_observer_blocked("shop", [deny], LABELS[0], [5432]).partition("echo '")[2].rpartition("'")[0]
    )
    assert (remedy["metadata"]["namespace"], remedy["spec"]["podSelector"]) == ("shop", deny["spec"]["podSelector"])
    assert why_observer_blocked("shop", [deny, remedy], LABELS[0], [5432]) == ""
    assert closed_ports([deny, remedy], LABELS[0], [5432, 22]) == [22]
