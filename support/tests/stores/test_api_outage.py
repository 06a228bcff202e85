"""Cutting a PostgreSQL off from the Kubernetes API: the addresses, the proof of the effect, and the finding."""

from contextlib import nullcontext
from math import inf
from unittest import mock

import pytest

from holdfast.base.errors import Skipped, Unknown
from holdfast.kube import ApiError
from holdfast.scenario.guards.pod_data.on_kubernetes import restarts_container
from holdfast.stores.common import api_outage
from holdfast.stores.postgres.managers.patroni.rules import check_configuration
from support.tests.fakes.faults_fakes import FakeCluster


def test_the_service_and_every_api_server_are_blocked():
    cluster, metadata = FakeCluster(), {"metadata": {"name": "kubernetes"}}
    cluster.put("services", metadata | {"spec": {"clusterIPs": ["10.96.0.1"], "ports": [{"port": 443}]}}, "default")
    servers = [{"addresses": ["10.0.0.1"]}, {"addresses": ["10.0.0.2"]}]
    cluster.put("endpointslices", metadata | {"endpoints": servers, "ports": [{"port": 6443}]}, "default")
    assert api_outage.api_endpoints(cluster) == [("10.96.0.1", 443), ("10.0.0.1", 6443), ("10.0.0.2", 6443)]


def test_an_account_with_older_roles_skips_the_scenario():
    cluster = mock.Mock(**{"get.side_effect": ApiError(403, "Forbidden", "services is forbidden")})
    with pytest.raises(Skipped, match="holdfast rights"):
        api_outage.api_endpoints(cluster)


@pytest.mark.parametrize("later", ["10:00:00", "10:00:50"])
def test_a_lease_that_is_renewed_shows_that_the_fault_has_missed(monkeypatch, later):
    monkeypatch.setattr(api_outage, "wait_until", lambda *_: None)
    read_renewal = mock.Mock(side_effect=["10:00:00", later])
    with nullcontext() if later == "10:00:00" else pytest.raises(Unknown, match="still reached"):
        api_outage.require_lease_not_renewed(None, read_renewal, inf)
    assert read_renewal.call_count == 2


@pytest.mark.parametrize("size", [1, 3])
@pytest.mark.parametrize(("value", "found"), [(None, True), (False, True), ("off", True), (True, False), ("on", False)])
def test_patroni_without_failsafe_mode_is_a_finding(size, value, found):
    codes = [finding.code for finding in check_configuration(size, {"failsafe_mode": value})]
    assert ("patroni-no-failsafe" in codes) is found


def fault_for(monkeypatch, container, renewal=""):
    """Return the fault that the step injects into a database with this container, and the pod."""
    pod = {"spec": {"containers": [{"name": "postgres", **container}]}}
    database = mock.MagicMock(**{"entry.container": "postgres"})
    database.system.parts.pod_objects.return_value = [pod]
    monkeypatch.setattr(api_outage, "store_of", lambda *_: database)
    monkeypatch.setattr(api_outage, "api_endpoints", lambda _: [("10.96.0.1", 443)])
    for name in ("disturbances", "replace", "prepare_failover", "wait_until"):
        monkeypatch.setattr(api_outage, name, mock.MagicMock())
    return api_outage.cut_off_from_api(mock.Mock(), "database", 60.0, lambda: renewal, list).inject.call_args.args[
        0
    ], pod


@pytest.mark.parametrize(
    ("host", "renewal", "is_skipped"),
    [
        ("api.example.org", "", True),
        ("api.example.org", "10:00:00", False),
        ("10.96.0.1", "", False),
        ("kubernetes.default.svc", "", False),
    ],
)
def test_another_address_of_the_api_needs_a_lease_as_proof(monkeypatch, host, renewal, is_skipped):
    with pytest.raises(Skipped, match="KUBERNETES_SERVICE_HOST") if is_skipped else nullcontext():
        fault_for(monkeypatch, {"env": [{"name": "KUBERNETES_SERVICE_HOST", "value": host}]}, renewal)


def test_the_data_guard_expects_a_liveness_probe_to_fail_without_the_api(monkeypatch):
    fault, pod = fault_for(monkeypatch, {"livenessProbe": {"httpGet": {"port": 8000}}})
    assert restarts_container(fault, pod, "postgres")
