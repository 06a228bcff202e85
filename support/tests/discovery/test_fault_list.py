"""`holdfast profile check` lists each fault with its targets, mechanism and longest duration."""

from __future__ import annotations

import copy
import re
from dataclasses import replace
from typing import Any
from unittest import mock

import pytest
from behave.parser import parse_feature

from holdfast.base.paths import workspace_dir
from holdfast.clusters.existing import ExistingProvider
from holdfast.commands.profile_check import check as profile_check
from holdfast.commands.profile_check.fault_plan import listing
from holdfast.commands.profile_check.fault_plan.listing import add_fault_list
from holdfast.faults import scripts
from holdfast.findings import rules
from holdfast.findings.finding import Rule
from holdfast.kube import Cluster, Unreachable
from holdfast.kube.execution import ExecResult
from holdfast.kube.workloads import ZONE
from holdfast.profiles import Profile
from holdfast.runner import feature_targets
from support.tests.discovery import arrangements as made
from support.tests.discovery.arrangements import NS
from support.tests.discovery.test_check import DATABASE, databases
from support.tests.fakes.api_fake import FakeApi

ORDERS = {"promises": ["postgres"], "postgres": {"orders": DATABASE}}
CRASH, PRIMARY = "the primary database crashes", {"orders": "orders-db-1"}
COPY = "the first replica of the database hangs for up to 40 seconds"
MOVED = "the primary database runs on a node that may be switched off"
OWN = """
Feature: Prices
  @disruptive
  Scenario: Shipped words, as people type them
    When every instance of the site is stopped for 20s.
  @disruptive
  Scenario: A step in Python
    When the price list is torn up
    Then the prices are right
  @disruptive
  Scenario: Only its tag tells
    Then the prices are right
  Scenario: Harmless
    When the price list is read
"""


def answer(monkeypatch: pytest.MonkeyPatch, code: int) -> list[str]:
    """Every command in a container ends with this code; gives the pods that were asked."""
    asked: list[str] = []

    def execute(_: Cluster, __: str, pod: str, *___: object, **____: object) -> ExecResult:
        asked.append(pod)
        return ExecResult(code=code, stdout="", stderr="")

    monkeypatch.setattr(Cluster, "exec", execute)
    return asked


@pytest.fixture(autouse=True)
def _with_a_shell(monkeypatch: pytest.MonkeyPatch) -> None:
    answer(monkeypatch, 0)


def listed(
    api: FakeApi, body: dict[str, Any], *, powered: bool = False, full: bool = False, uncut: str = "", **known: Any
) -> list[str]:
    api.put("namespaces", NS, metadata={"labels": {"holdfast.dev/faults": "allowed"}})
    for number in range(3):
        labels = {} if number else {"node-role.kubernetes.io/control-plane": ""}
        labels[ZONE] = "aab"[number]
        api.put("nodes", f"machine-{number}", metadata={"labels": labels}, spec={}, status=made.RUNNING)
    platform: Any = (
        mock.Mock(**{"node_faults.why_cannot_cut_off.return_value": uncut}) if powered else ExistingProvider([], "")
    )
    profile = Profile.model_validate({"cluster": {"namespace": NS}, **body})
    checked = replace(profile_check.check(api.cluster(), platform, "mine.yaml", profile), **known)
    found = add_fault_list(checked, platform, "no observer", full=full)
    assert api.mutating == []
    assert set(found.faults) <= set(found.lines())
    return [line.strip() for line in found.faults]


def row(lines: list[str], sentence: str) -> list[str]:
    """Duration, mechanism and targets of the first line below a sentence, which is listed once."""
    (place,) = [number for number, line in enumerate(lines) if line.rpartition(": ")[2] == sentence]
    return re.split(r"\s{2,}", lines[place + 1])


def test_a_fault_has_its_promises_duration_mechanism_and_pods() -> None:
    lines = listed(databases(), ORDERS, primaries=PRIMARY)
    assert "pods of orders-db: orders-db-0 on machine-0, orders-db-1 on machine-1, orders-db-2 on machine-2" in lines
    assert f"PG-102 PG-104: {CRASH}" in lines
    primary = "the primary, now orders-db-1 on machine-1; else one of orders-db-0, orders-db-2"
    assert row(lines, CRASH) == ["once", "exec (SIGKILL)", primary]
    replica = row(lines, "the first replica of the database hangs for up to 40 seconds")
    assert replica == ["40 s", "exec (SIGSTOP)", "one replica of orders-db, now orders-db-0, orders-db-2"]
    assert not any("No declared targets" in line or "loses its power" in line for line in lines)


def test_an_unknown_primary_is_not_guessed() -> None:
    assert (
        row(listed(databases(), ORDERS), CRASH)[2] == "the primary of orders-db: orders-db-0, orders-db-1, orders-db-2"
    )


def test_the_mechanism_depends_on_the_image_and_the_account(monkeypatch: pytest.MonkeyPatch) -> None:
    answer(monkeypatch, scripts.PROCESS_1)
    api = databases()
    assert row(listed(api, ORDERS), CRASH)[1] == "ephemeral container (SIGKILL)"
    api.forbidden.add(("patch", "pods/ephemeralcontainers"))
    assert row(listed(api, ORDERS), CRASH)[1] == "skipped: this account may not add an ephemeral container"


@pytest.mark.parametrize(
    ("rule", "stopped", "injected"),
    [
        (rules.UNSAFE_SETTING, [CRASH, COPY], [MOVED]),
        (rules.NO_VOLUME, ["every database server is killed without warning"], [CRASH, COPY]),
        (rules.NO_BUDGET, [], [CRASH, COPY]),
    ],
    ids=["primary", "outage", "nothing"],
)
def test_a_finding_marks_only_the_faults_that_it_stops(rule: Rule, stopped: list[str], injected: list[str]) -> None:
    lines = listed(databases(), ORDERS, powered=True, findings={"orders": [rule.found("it is unsafe")]})
    marked = [lines[at - 2].partition(": ")[2] for at, line in enumerate(lines) if line.endswith(f"of [{rule.code}]")]
    assert {*stopped} <= {*marked}
    assert all(row(lines, step_text) and step_text not in marked for step_text in injected)


def test_no_command_is_run_where_the_profile_lacks_exec(monkeypatch: pytest.MonkeyPatch) -> None:
    asked = answer(monkeypatch, 0)
    lines = listed(databases(), ORDERS | {"lacks": {"exec": "not wanted here"}})
    assert (row(lines, CRASH)[1], asked) == ("exec or ephemeral container (SIGKILL)", [])


def test_nodes_are_listed_with_their_pods_and_the_switchover_before_is_a_fault_too() -> None:
    api = databases()
    api.put("pods", "ledger", metadata={"namespace": "billing"}, spec={"nodeName": "machine-1"}, status=made.RUNNING)
    lines = listed(api, ORDERS, powered=True, primaries=PRIMARY)
    power = row(lines, "the node of the primary database loses its power")
    assert power == [
        "300 s",
        "platform (power off)",
        "all pods on the node of the primary, now machine-1; else machine-2",
    ]
    assert "all pods on machine-1: orders-db-1, billing/ledger" in lines
    assert not any(line.startswith("all pods on machine-0") for line in lines)  # the control plane
    moved = row(lines, "the primary database runs on a node that may be switched off")
    assert moved[1] == "exec (switchover by the manager)"
    assert moved[2].startswith("only if it is on a control plane node: the primary")


POWER = "the node of the primary database loses its power"


@pytest.mark.parametrize(
    "node", [{"spec": {"unschedulable": True}, "status": made.RUNNING}, {"spec": {}, "status": {}}]
)
def test_a_node_fault_that_a_run_would_refuse_is_listed_as_refused(node):
    api = databases()
    api.put("nodes", "spare", **node)
    assert row(listed(api, ORDERS, powered=True, primaries=PRIMARY), POWER)[1] == "refused: not safe now"


def test_a_network_cut_that_the_provider_cannot_make_is_listed_as_skipped():
    lines = listed(databases(), ORDERS, powered=True, uncut="the daemon is remote", primaries=PRIMARY)
    assert row(lines, POWER)[1] == "platform (power off)"
    assert any("skipped: no suitable node" in line for line in lines)
    assert not any("platform (network cut)" in line for line in lines)


def test_a_node_fault_is_listed_as_skipped_if_the_primary_cannot_leave_the_control_plane(monkeypatch):
    on_control_plane = {"powered": True, "primaries": {"orders": "orders-db-0"}}
    assert row(listed(databases(), ORDERS, **on_control_plane), POWER)[1] == "platform (power off)"
    entry = Profile.model_validate({"cluster": {"namespace": NS}, **ORDERS}).stores["orders"]
    monkeypatch.setattr(type(entry), "switchover", property(lambda _: False), raising=False)
    assert row(listed(databases(), ORDERS, **on_control_plane), POWER)[1] == "skipped: no suitable node"


def test_the_time_for_the_list_follows_the_patience(monkeypatch):
    monkeypatch.setenv("HOLDFAST_PATIENCE", "3")

    def time_out(calls, within):
        return dict.fromkeys(calls, Unreachable(0, f"no response within {within:g} s", ""))

    monkeypatch.setattr(listing, "call_concurrently", time_out)
    assert "could not be listed (no response within 180 s). On a slow cluster" in listed(databases(), ORDERS)[1]


@pytest.mark.parametrize(
    ("allow", "line"),
    [
        ({"cordon": "a test cluster"}, "the profile's pods on machine-1: orders-db-1"),
        ({"drain": "a test cluster"}, "any team's evictable pods on machine-1: orders-db-1, billing/ledger"),
    ],
)
def test_a_drain_names_the_pods_that_it_would_evict(allow: dict[str, str], line: str) -> None:
    api = databases()
    for name, owner in (("ledger", "ReplicaSet"), ("logs", "DaemonSet")):
        metadata = {"namespace": "billing", "ownerReferences": [{"kind": owner, "controller": True}]}
        api.put("pods", name, metadata=metadata, spec={"nodeName": "machine-1"}, status=made.RUNNING)
    api.put("pods", "orders-db-1", **copy.deepcopy(api.get("pods", "orders-db-1", NS)))["metadata"]["namespace"] = NS
    lines = listed(api, ORDERS | {"allow": allow}, primaries=PRIMARY)
    assert line in lines
    drain = row(lines, "the node of the primary database is drained")
    assert drain[:2] == ["480 s", "API (cordon, eviction)"]
    assert drain[2].endswith("on the node of the primary, now machine-1; else one of machine-0, machine-2")


@pytest.mark.parametrize("allowed", [True, False])
def test_a_cordon_needs_an_opt_in_and_lists_other_teams_primaries(allowed: bool) -> None:
    api = databases()
    roles = {"ledger-1": {"cnpg.io/instanceRole": "primary"}, "ledger-2": {"role": "replica"}}
    for name, labels in (roles | {"stock-0": {"spilo-role": "master"}}).items():
        metadata = {"namespace": "billing", "labels": labels}
        api.put("pods", name, metadata=metadata, spec={"nodeName": "machine-1"}, status=made.RUNNING)
    lines = listed(api, ORDERS | {"allow": {"cordon": "a test cluster"} if allowed else {}}, primaries=PRIMARY)
    assert ("other teams' primaries on machine-1: billing/ledger-1, billing/stock-0" in lines) is allowed
    for words in ("API (cordon, eviction)", "may react to a cordon"):
        assert any(words in line for line in lines) is allowed


def test_what_the_node_agent_does_to_a_website(monkeypatch: pytest.MonkeyPatch) -> None:
    answer(monkeypatch, scripts.PROCESS_1)
    api = made.website()
    made.add_workload(api, "Deployment", "mailer", {}, 1)
    workloads = {"site": {"deployment": "site", "replicas": 2}, "mailer": {"deployment": "mailer"}}
    web = {"notes": {"url": "http://site", "workloads": ["site"]}}
    profile = {"promises": ["web"], "workloads": workloads, "web": web, "allow": {"node_agent": "tests"}}
    lines = listed(api, profile)
    assert row(lines, "a pod of the website hangs") == [
        "150 s",
        "node agent (ptrace)",
        "one pod of site: site-0, site-1",
    ]
    node = "the profile's pods on a node of the website, now machine-0; else machine-1"
    assert row(lines, "this node loses its power") == ["400 s", "node agent (nftables)", node]
    zone = row(lines, "a zone with a pod of the website is cut off from the network for up to 3 minutes")
    assert zone == ["180 s", "node agent (nftables)", "the profile's pods in a zone of the website, now a"]
    assert "the profile's pods in the zone a (machine-0, machine-1): mailer-0, site-0, site-1" in lines
    # Pods are moved before a real power cut, but not before a simulated one.
    moving_step = "WB-106: a pod of the website runs on a node that may be switched off"
    assert moving_step in listed(api, profile, powered=True)
    assert moving_step not in lines


def test_a_teams_own_steps_are_never_left_out(monkeypatch: pytest.MonkeyPatch) -> None:
    file = workspace_dir() / "features" / "prices" / "prices.feature"
    monkeypatch.setattr(
        profile_check, "features_that_may_run", lambda: [(file, parse_feature(OWN, filename=str(file)))]
    )
    monkeypatch.setattr(feature_targets, "is_user_feature", lambda _: True)
    lines = listed(made.website(), {"promises": [], "workloads": {"site": {"deployment": "site", "replicas": 2}}})
    stopped = row(lines, "every instance of the site is stopped for 20s.")
    assert stopped == ["20 s", "API (scale down)", "all pods of site: site-0, site-1"]
    assert lines[1] == f"scenarios about the whole profile, in the namespace {NS}"
    assert lines[-3] == "No declared targets; these may hit any pod of the profile, for up to 600 s:"
    assert lines[-2].endswith("prices/prices.feature:7: the price list is torn up")
    assert lines[-1].endswith("prices/prices.feature:11: Scenario: Only its tag tells")


def test_a_teams_command_is_listed_without_its_arguments(monkeypatch: pytest.MonkeyPatch) -> None:
    file = workspace_dir() / "features" / "release.feature"
    step = 'the command "deploy" is run'
    feature = parse_feature(f"Feature: A\n@disruptive\nScenario: B\nWhen {step}\n", filename=str(file))
    monkeypatch.setattr(profile_check, "features_that_may_run", lambda: [(file, feature)])
    monkeypatch.setattr(feature_targets, "is_user_feature", lambda _: True)
    workloads = {"site": {"deployment": "site", "replicas": 2}}
    lines = listed(made.website(), {"promises": [], "workloads": workloads, "commands": {"deploy": ["true", "sesame"]}})
    assert row(lines, step) == ["once", "the profile's command (not reverted)", 'whatever "deploy" changes']
    assert "sesame" not in "".join(lines)


def test_pods_that_two_entries_share_are_listed_once() -> None:
    cache = {"statefulset": "sessions", "replicas": 3}
    body = {"promises": ["redis"], "redis": {"sessions": cache | {"sentinel": cache}}}
    lines = listed(made.redis_with_sentinels(), body)
    assert sum(line.startswith("pods of sessions:") for line in lines) == 1
    assert sum("all pods of sessions:" in line for line in lines) == 1


def test_a_large_profile_is_listed_in_part_and_says_so(monkeypatch: pytest.MonkeyPatch) -> None:
    api, asked = FakeApi(), answer(monkeypatch, 0)
    for number in range(12):
        made.add_workload(api, "StatefulSet", f"cache{number}", {}, 30)
    caches = {f"cache{number}": {"statefulset": f"cache{number}", "replicas": 30} for number in range(12)}
    body = {"promises": ["redis"], "redis": caches}
    short = listed(api, body)
    assert short[-1] == "4 more stores and websites are not shown. Use `holdfast profile check --full`."
    assert "cache0-0 on machine-0" in short[2]
    assert "and 6 more (--full names them)" in " ".join(short)
    assert len(set(asked)) == 8  # one pod of each
    whole = listed(api, body, full=True)
    assert "cache11-9 on machine-9" in " ".join(whole)
    assert not any("--full" in line for line in whole)
