"""The nftables rules that the agent generates for each form of NetworkPolicy."""

from __future__ import annotations

import shutil
import subprocess
from typing import Any

import pytest

from holdfast_lab.embedded.netpol import table
from holdfast_lab.embedded.netpol.model import ClusterState, Json, Labels, NetworkedPod, Port, selects
from holdfast_lab.embedded.netpol.rules import PolicyTranslator

HTTP = Port("http", "TCP", 8080)


def pod(
    name: str, last: int, node: str = "n1", namespace: str = "a", ports: tuple[Port, ...] = (HTTP,)
) -> NetworkedPod:
    return NetworkedPod(namespace, name, f"uid-{name}", node, f"10.1.0.{last}", {"app": name}, ports)


SERVER, FRIEND = pod("server", 2), pod("friend", 3)
FAR, OTHER = pod("far", 4, node="n2"), pod("other", 5, node="n2", namespace="b", ports=(Port("http", "TCP", 9000),))
PODS = (SERVER, FRIEND, FAR, OTHER)
TEAM_B = {"namespaceSelector": {"matchLabels": {"team": "b"}}}
HERE = {"10.1.0.2": "uid-server", "10.1.0.3": "uid-friend"}


def cluster(*specs: dict[str, Any], pods: tuple[NetworkedPod, ...] = PODS) -> ClusterState:
    policies: dict[tuple[str, str], Json] = {
        ("a", f"p{number}"): {"metadata": {"namespace": "a", "name": f"p{number}"}, "spec": spec}
        for number, spec in enumerate(specs)
    }
    namespaces: dict[str, Labels] = {"a": {"team": "a"}, "b": {"team": "b"}}
    return ClusterState({known_pod.uid: known_pod for known_pod in pods}, namespaces, policies)


def received(*rules: Any, pods: tuple[NetworkedPod, ...] = PODS) -> list[str] | None:
    """What the server may receive when one policy selects it with these ingress rules."""
    spec = {"podSelector": {"matchLabels": {"app": "server"}}, "policyTypes": ["Ingress"], "ingress": list(rules)}
    return rules_of(cluster(spec, pods=pods)).allowed_matches(SERVER, "Ingress")


def sent(*rules: Any) -> list[str] | None:
    spec = {"podSelector": {"matchLabels": {"app": "server"}}, "policyTypes": ["Egress"], "egress": list(rules)}
    return rules_of(cluster(spec)).allowed_matches(SERVER, "Egress")


def rules_of(known: ClusterState) -> PolicyTranslator:
    return PolicyTranslator(known, {uid: known_pod.address for uid, known_pod in known.pods.items()})


def from_pods(name: str, **more: Any) -> dict[str, Any]:
    return {"from": [{"podSelector": {"matchLabels": {"app": name}}}], **more}


def test_a_pod_that_no_policy_selects_is_unrestricted() -> None:
    assert rules_of(cluster()).allowed_matches(SERVER, "Ingress") is None
    elsewhere = {"podSelector": {"matchLabels": {"app": "friend"}}}
    assert rules_of(cluster(elsewhere)).allowed_matches(SERVER, "Ingress") is None
    foreign = ClusterState(
        {SERVER.uid: SERVER}, {}, {("b", "p"): {"metadata": {"namespace": "b"}, "spec": {"podSelector": {}}}}
    )
    assert rules_of(foreign).allowed_matches(SERVER, "Ingress") is None


def test_a_selected_pod_without_rules_is_fully_blocked() -> None:
    assert received() == []
    assert sent() == []
    assert rules_of(cluster({"podSelector": {}, "policyTypes": ["Ingress"]})).allowed_matches(SERVER, "Egress") is None


@pytest.mark.parametrize(
    ("spec", "ingress", "egress"),
    [
        ({"podSelector": {}}, [], None),
        ({"podSelector": {}, "egress": []}, [], []),
        ({"podSelector": {}, "policyTypes": ["Egress"]}, None, []),
    ],
)
def test_default_policy_types(spec: Any, ingress: Any, egress: Any) -> None:
    rules = rules_of(cluster(spec))
    assert (rules.allowed_matches(SERVER, "Ingress"), rules.allowed_matches(SERVER, "Egress")) == (ingress, egress)


@pytest.mark.parametrize(
    ("rule", "matches"),
    [
        ({}, [""]),
        ({"from": [], "ports": []}, [""]),
        (from_pods("friend"), ["ip saddr { 10.1.0.3 }"]),
        (from_pods("other"), []),  # of another namespace
        (from_pods("nobody"), []),
        ({"from": [{}]}, []),  # a peer that names nothing is nobody
        ({"from": [{"podSelector": {}}]}, ["ip saddr { 10.1.0.2/31, 10.1.0.4 }"]),
        ({"from": [TEAM_B]}, ["ip saddr { 10.1.0.5 }"]),
        ({"from": [{"namespaceSelector": {}}]}, ["ip saddr { 10.1.0.2/31, 10.1.0.4/31 }"]),
        ({"from": [TEAM_B | {"podSelector": {"matchLabels": {"app": "far"}}}]}, []),
        ({"from": [TEAM_B | {"podSelector": {"matchLabels": {"app": "other"}}}]}, ["ip saddr { 10.1.0.5 }"]),
        (
            {"from": [TEAM_B, {"podSelector": {"matchLabels": {"app": "far"}}}]},
            ["ip saddr { 10.1.0.4/31 }"],
        ),
        ({"from": [{"ipBlock": {"cidr": "10.2.0.0/16"}}]}, ["ip saddr { 10.2.0.0/16 }"]),
        ({"from": [{"ipBlock": {"cidr": "10.2.0.9/16", "except": ["10.2.0.0/17"]}}]}, ["ip saddr { 10.2.128.0/17 }"]),
        ({"from": [{"ipBlock": {"cidr": "10.2.0.0/16", "except": ["10.0.0.0/8"]}}]}, []),
        ({"from": [{"ipBlock": {"cidr": "10.2.0.0/16", "except": ["10.3.0.0/16"]}}]}, ["ip saddr { 10.2.0.0/16 }"]),
        ({"from": [{"ipBlock": {"cidr": "0.0.0.0/0"}}]}, [""]),
        ({"from": [{"ipBlock": {"cidr": "::/0"}}]}, []),  # must not become everybody
        ({"ports": [{"port": 80}]}, ["tcp dport { 80 }"]),
        ({"ports": [{"port": 8, "endPort": 9}, {"port": 9, "endPort": 99}, {"port": 2}]}, ["tcp dport { 2, 8-99 }"]),
        ({"ports": [{"port": 53, "protocol": "UDP"}, {"port": 53}]}, ["tcp dport { 53 }", "udp dport { 53 }"]),
        ({"ports": [{"protocol": "SCTP"}]}, ["meta l4proto sctp"]),
        ({"ports": [{}]}, ["meta l4proto tcp"]),
        ({"ports": [{"port": "http"}]}, ["tcp dport { 8080 }"]),
        ({"ports": [{"port": "http", "protocol": "UDP"}]}, []),  # nobody has such a port
        (from_pods("friend", ports=[{"port": 80}]), ["ip saddr { 10.1.0.3 } tcp dport { 80 }"]),
    ],
)  # fmt: skip
def test_forms_of_an_ingress_rule(rule: Any, matches: list[str]) -> None:
    assert received(rule) == matches


def test_forms_of_an_egress_rule() -> None:
    friend = {"podSelector": {"matchLabels": {"app": "friend"}}}
    assert sent({"to": [friend], "ports": [{"port": 1}]}) == ["ip daddr { 10.1.0.3 } tcp dport { 1 }"]
    # A name means another number with everybody who has it.
    assert sent({"to": [{"namespaceSelector": {}}], "ports": [{"port": "http"}]}) == [
        "ip daddr { 10.1.0.2/31, 10.1.0.4 } tcp dport { 8080 }",
        "ip daddr { 10.1.0.5 } tcp dport { 9000 }",
    ]
    assert sent({"ports": [{"port": "http"}, {"port": 53}]}) == [
        "tcp dport { 53 }",
        "ip daddr { 10.1.0.2/31, 10.1.0.4 } tcp dport { 8080 }",
        "ip daddr { 10.1.0.5 } tcp dport { 9000 }",
    ]


def test_policies_add_up() -> None:
    first = {"podSelector": {}, "ingress": [from_pods("friend")]}
    second = {
        "podSelector": {"matchLabels": {"app": "server"}},
        "ingress": [{"ports": [{"port": 80}]}, from_pods("friend")],
    }
    assert rules_of(cluster(first, second)).allowed_matches(SERVER, "Ingress") == [
        "ip saddr { 10.1.0.3 }",
        "tcp dport { 80 }",
    ]


def test_an_unknown_namespace_matches_no_selector() -> None:
    known = cluster({"podSelector": {}, "ingress": [{"from": [{"namespaceSelector": {}}]}]})
    del known.namespaces["b"]
    assert rules_of(known).allowed_matches(SERVER, "Ingress") == ["ip saddr { 10.1.0.2/31, 10.1.0.4 }"]


@pytest.mark.parametrize(
    ("expression", "matches"),
    [
        ({"key": "app", "operator": "In", "values": ["x", "server"]}, True),
        ({"key": "app", "operator": "In", "values": ["x"]}, False),
        ({"key": "app", "operator": "NotIn", "values": ["server"]}, False),
        ({"key": "gone", "operator": "NotIn", "values": ["server"]}, True),
        ({"key": "app", "operator": "Exists"}, True),
        ({"key": "gone", "operator": "Exists"}, False),
        ({"key": "gone", "operator": "DoesNotExist"}, True),
        ({"key": "app", "operator": "DoesNotExist"}, False),
    ],
)
def test_label_match_expressions(expression: Any, matches: bool) -> None:
    assert selects({"matchExpressions": [expression]}, {"app": "server"}) is matches


def test_an_unknown_selector_operator_is_rejected() -> None:
    with pytest.raises(ValueError, match="Like"):
        selects({"matchExpressions": [{"key": "app", "operator": "Like"}]}, {})


DENY: dict[str, Any] = {"podSelector": {}, "policyTypes": ["Ingress", "Egress"]}


def test_verdicts_of_unrestricted_and_selected_pods() -> None:
    fences = table.render(cluster(DENY | {"podSelector": {"matchLabels": {"app": "server"}}}), "n1", HERE)
    assert fences.sending["10.1.0.3"] == "goto landed"
    assert fences.receiving["10.1.0.3"] == "accept"
    assert fences.sending["10.1.0.2"].startswith("jump from_")
    assert fences.receiving["10.1.0.2"].startswith("jump to_")
    assert set(fences.chains.values()) == {()}


def test_pods_with_the_same_permissions_share_a_chain() -> None:
    assert len(table.render(cluster(DENY), "n1", HERE).chains) == 2


def test_an_unknown_pod_stays_blocked() -> None:
    fences = table.render(cluster(), "n1", HERE | {"10.1.0.9": "uid-of-nobody"})
    assert set(fences.sending) == set(fences.receiving) == {"10.1.0.2", "10.1.0.3"}


def test_an_address_that_the_api_still_lists_for_another_pod_stays_blocked() -> None:
    """After a restart of the machine the API remembers the addresses of before for a while."""
    fences = table.render(cluster(), "n1", {"10.1.0.3": "uid-server", "10.1.0.7": "uid-friend"})
    assert set(fences.sending) == {"10.1.0.7"}
    # The same address on another machine is nobody's business here.
    assert set(table.render(cluster(), "n1", {"10.1.0.5": "uid-server"}).sending) == {"10.1.0.5"}


def test_local_peer_addresses_come_from_the_node_and_remote_ones_from_the_api() -> None:
    admits = {"podSelector": {"matchLabels": {"app": "server"}}, "ingress": [{"from": [{"podSelector": {}}]}]}
    fences = table.render(cluster(admits), "n1", {"10.1.0.2": "uid-server", "10.1.0.8": "uid-friend"})
    (chain,) = fences.chains.values()
    assert chain == ("ip saddr { 10.1.0.2, 10.1.0.4, 10.1.0.8 } accept",)


def test_a_change_of_policies_prepares_chains_first_and_then_touches_no_set_and_no_map() -> None:
    """Linux changes what is in them in more than one step: a packet on its way would be dropped."""
    fences = table.render(cluster(DENY | {"ingress": [from_pods("friend")]}), "n1", HERE)
    led = [f"{way}_{address}" for way in ("sends", "receives") for address in HERE]
    assert "ip saddr { 10.1.0.3 }" in fences.add_chain_commands([*led, "to_old"])
    second = fences.switch_commands([*led, "to_old"]).splitlines()
    assert not [line for line in second if "{" in line]
    assert second[-1] == "delete chain inet holdfast_fences to_old"


@pytest.mark.servers
@pytest.mark.skipif(not shutil.which("nft"), reason="needs nft")
def test_the_kernel_accepts_the_generated_rules() -> None:
    """In a network of its own, which ends with the command; skipped where nobody may make one."""
    rules = [{"ports": [{"port": 1, "endPort": 9}, {"protocol": "UDP"}]}, from_pods("friend"), {}]
    policy = DENY | {"ingress": rules, "egress": [{"ports": [{"port": "http"}]}]}
    steps, present = [table.base_table_commands()], list[str]()
    for known, here in ((cluster(policy), HERE), (cluster(DENY), HERE), (cluster(DENY), {"10.1.0.2": "uid-server"})):
        fences = table.render(known, "n1", here)
        steps += [fences.add_chain_commands(present), fences.switch_commands(present)]
        present = [*fences.chains, *(f"{way}_{address}" for way in ("sends", "receives") for address in here)]
    script = "".join(f"nft -f - <<'END' || exit\n{step}END\n" for step in steps)
    done = subprocess.run(["unshare", "-n", "sh", "-c", script], capture_output=True, text=True, check=False)
    if "Operation not permitted" in done.stderr:
        pytest.skip("no rights to make a network")
    assert done.returncode == 0, done.stderr
