"""`holdfast profile check`: what differs, what would run, and whom it would hit; nothing is changed."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

import pytest
from behave.parser import parse_feature

from holdfast.base.errors import ExitCode, Refusal
from holdfast.clusters.existing import ExistingProvider
from holdfast.commands.profile_check import check as checking
from holdfast.commands.profile_check.check import ProfileCheckResult, check
from holdfast.profiles import Profile
from support.tests.discovery import arrangements as made
from support.tests.discovery.arrangements import NS
from support.tests.fakes.api_fake import FakeApi

FEATURE = """
Feature: Failover
  @PG-101
  Scenario: One leads
    Then all is well
  @PG-102 @disruptive
  Scenario: It is killed
    Then all is well
  @PG-108 @destructive @needs.node_power
  Scenario: Its machine is lost
    Then all is well
"""
DATABASE = {
    "statefulset": "orders-db",
    "replicas": 3,
    "service": "orders-db",
    "account": {"secret": "orders-db/superuser-password", "user": "postgres"},
    "patroni": {},
}


@pytest.fixture(autouse=True)
def one_feature(monkeypatch: pytest.MonkeyPatch) -> None:
    """Whatever scenarios the project has."""
    file = "features/postgres/failover.feature"
    monkeypatch.setattr(checking, "features_that_may_run", lambda: [(file, parse_feature(FEATURE, filename=file))])


def databases() -> FakeApi:
    api = made.under_patroni()
    api.put("namespaces", NS, metadata={"labels": {"holdfast.dev/faults": "allowed"}})
    api.put("secrets", "orders-db", NS, data={"superuser-password": "c2VjcmV0"})
    address = {"addresses": ["10.0.0.9"], "targetRef": {"name": "orders-db-1"}}
    labels = {"kubernetes.io/service-name": "orders-db"}
    ports = [{"port": 5432}]
    api.put("endpointslices", "orders-db", NS, metadata={"labels": labels}, endpoints=[address], ports=ports)
    api.get("pods", "orders-db-1", NS)["status"] = made.RUNNING | {"podIP": "10.0.0.9"}
    return api


def checked(api: FakeApi, **database: Any) -> ProfileCheckResult:
    body: Mapping[str, Any] = {"orders": DATABASE | database}
    profile = Profile.model_validate({"promises": ["postgres"], "cluster": {"namespace": NS}, "postgres": body})
    found = check(api.cluster(), ExistingProvider([], ""), "orders.yaml", profile)
    assert api.mutating == []
    return found


def test_a_profile_that_matches_the_cluster() -> None:
    found = checked(databases())
    assert (found.matching_entries, found.differences, found.refusals) == (["orders"], [], [])
    assert [tags & {"PG-101", "PG-102"} for _, tags in found.runnable] == [{"PG-101"}, {"PG-102"}]
    assert list(found.skipped) == ["the platform existing cannot make nodes fail"]
    assert found.disruption_lines == ["orders: pods of orders-db"]
    assert found.exit_code == ExitCode.OK
    assert "2 scenarios would run:" in found.lines()


def test_all_differences_are_reported_together() -> None:
    account = {"secret": "orders-db/password", "user": "postgres"}
    found = checked(databases(), replicas=2, service="orders", account=account)
    assert next(found.lines()) == "Different from the profile:"
    assert len(found.differences) == 3
    assert "orders-db has 3 replicas instead of 2" in found.differences
    assert "the Service orders does not exist" in found.differences
    assert "the Secret orders-db has no key password; it has superuser-password" in found.differences
    assert found.exit_code == ExitCode.USAGE


def test_a_workload_that_is_not_there() -> None:
    found = checked(databases(), statefulset="order-db")
    assert "orders order-db is missing" in found.differences
    assert found.disruption_lines == []


def test_a_database_under_cloudnativepg() -> None:
    api = made.under_cnpg()
    api.put("namespaces", NS)
    found = checked(api, statefulset="", cnpg={"cluster": "orders"}, patroni=None, service="")
    assert found.matching_entries == ["orders"]


def test_a_cache_that_no_scenario_disrupts_is_not_listed_as_a_target() -> None:
    api = databases()
    made.add_workload(api, "StatefulSet", "sessions", {}, 1)
    stores = {"postgres": {"orders": DATABASE}, "redis": {"sessions": {"statefulset": "sessions"}}}
    profile = Profile.model_validate({"promises": ["postgres", "redis"], "cluster": {"namespace": NS}, **stores})
    found = check(api.cluster(), ExistingProvider([], ""), "orders.yaml", profile)
    assert (found.matching_entries, found.disruption_lines) == (["orders", "sessions"], ["orders: pods of orders-db"])


def test_a_system_scaled_to_zero_has_no_differences() -> None:
    api = databases()
    body = api.get("statefulsets", "orders-db", NS)
    body["metadata"]["annotations"], body["spec"]["replicas"] = {"holdfast.dev/awake-size": "3"}, 0
    for number in range(3):
        api.drop("pods", f"orders-db-{number}", NS)
    found = checked(api)
    assert (found.wake_command, found.differences) == ("holdfast up --with patroni", [])


def test_a_namespace_without_the_fault_label() -> None:
    api = databases()
    api.get("namespaces", NS)["metadata"]["labels"] = {}
    found = checked(api)
    assert "has not opted in to faults" in str(found.refusals[0])
    assert found.exit_code == ExitCode.OK  # what breaks nothing can be run


def test_missing_rbac_permissions_are_reported() -> None:
    api = databases()
    api.trusted = False
    found = checked(api)
    assert any("This account may not" in str(refusal) for refusal in found.refusals)
    assert found.exit_code == ExitCode.MISSING_RIGHT
    assert any("may not patch pods/ephemeralcontainers" in line and "skipped" in line for line in found.lines())


def test_partitioning_a_nodes_pods_needs_no_janitor_permission(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(checking.rbac, "require_permissions", lambda _, __, uses: asked.extend(uses))
    asked: list[str] = []
    profile = Profile.model_validate({"promises": ["postgres"], "cluster": {"namespace": NS}})
    chosen = [("Outages", {"destructive", "needs.node_power", "needs.node_loss"})]
    checking._run_preflight_checks(databases().cluster(), ExistingProvider([], ""), profile, chosen)
    assert asked == ["look", "faults"]


def test_an_account_with_all_permissions_gets_no_caveats() -> None:
    assert checked(databases()).caveats == []


def test_a_profile_of_which_nothing_would_run() -> None:
    api = databases()
    made.add_workload(api, "StatefulSet", "sessions", {}, 1)
    body = {"promises": ["redis"], "cluster": {"namespace": NS}, "redis": {"sessions": {"statefulset": "sessions"}}}
    found = check(api.cluster(), ExistingProvider([], ""), "sessions.yaml", Profile.model_validate(body))
    assert (found.differences, found.exit_code) == ([], 19)
    assert any(line.startswith("Nothing would run") for line in found.lines())


def test_a_system_that_is_not_there_at_all() -> None:
    with pytest.raises(Refusal, match="does not run postgres"):
        checked(FakeApi())


@pytest.mark.parametrize(("cordoned", "code"), [(1, ExitCode.OK), (3, ExitCode.UNSAFE_TARGET)])
def test_cordoned_nodes(cordoned: int, code: ExitCode) -> None:
    api = databases()
    for number in range(3):
        api.put("nodes", f"machine-{number}", None, spec={"unschedulable": number < cordoned})
    found = checked(api)
    assert "kubectl uncordon machine-0" in str(found.refusals[0])
    assert found.exit_code == code


def test_the_restore_namespace_must_opt_in() -> None:
    api, restore = databases(), {"namespace": "copies", "rto_s": 60, "rpo_s": 60, "pg_dump": {"cronjob": "dump"}}
    assert "there is no namespace copies" in checked(api, restore=restore).differences[0]
    api.put("namespaces", "copies")
    assert "has not opted in to restores" in checked(api, restore=restore).differences[0]
    api.put("namespaces", "copies", metadata={"labels": {"holdfast.dev/restores": NS}})
    assert checked(api, restore=restore).differences == []
