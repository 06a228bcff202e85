"""holdfast never scales, overwrites or removes what it did not deploy, even in a namespace named like a set-up."""

import json
from unittest.mock import MagicMock

import pytest

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.progress import ProgressReporter
from holdfast.profiles import load_profile
from holdfast_lab import delivery, hooks, kubectl, systems
from holdfast_lab.embedded.platform import EmbeddedProvider
from holdfast_lab.systems import LABEL, SETUPS, ExampleSystem
from support.tests.lab.cluster_access import fake_cluster_access
from support.tests.lab.test_delivery import FakeKubectl

PATRONI = ExampleSystem("patroni", SETUPS)
THEIRS = {
    "kind": "StatefulSet",
    "metadata": {"name": "orders", "namespace": PATRONI.namespace},
    "spec": {"replicas": 3},
}


@pytest.fixture
def fake_kubectl(monkeypatch):
    fake = FakeKubectl()
    fake.namespace, fake.workloads = {"name": PATRONI.namespace}, [THEIRS]
    fake_cluster_access(monkeypatch, fake)
    yield fake
    assert [command_line for command_line in fake.calls if "get " not in command_line] == []


def test_a_users_database_is_neither_scaled_down_nor_removed(fake_kubectl):
    delivery.scale_to_zero([PATRONI], EmbeddedProvider(), ProgressReporter())
    delivery.remove(PATRONI, EmbeddedProvider())
    assert fake_kubectl.calls


def test_nothing_is_deployed_into_a_users_namespace(fake_kubectl):
    with pytest.raises(Refusal, match="was not created by holdfast") as refused:
        delivery.deploy(PATRONI, EmbeddedProvider(), ProgressReporter())
    assert refused.value.exit_code == ExitCode.CONFLICT


@pytest.mark.parametrize("ours", [[], [{"metadata": {"name": "ours", "labels": {LABEL: PATRONI.name}}}]])
def test_a_namespace_with_a_foreign_workload_is_not_removed(fake_kubectl, ours):
    fake_kubectl.namespace["labels"] = {LABEL: PATRONI.name}
    fake_kubectl.workloads += ours
    with pytest.raises(Refusal, match=r"did not deploy: orders\."):
        delivery.remove(PATRONI, EmbeddedProvider())


def test_an_operator_that_runs_a_users_database_is_not_removed(fake_kubectl, monkeypatch):
    cnpg, kind = ExampleSystem("cnpg", SETUPS), "clusters.postgresql.cnpg.io"
    fake_kubectl.namespace, fake_kubectl.workloads = {"name": cnpg.namespace, "labels": {LABEL: cnpg.name}}, []
    definition = {"kind": "CustomResourceDefinition", "metadata": {"name": kind}}
    monkeypatch.setattr(delivery._Deployer, "rendered", lambda _: [definition])
    databases = [
        {"kind": "Cluster", "metadata": {"name": "orders", "namespace": namespace}}
        for namespace in (cnpg.namespace, "billing")
    ]
    outputs = {
        "customresourcedefinitions": f"customresourcedefinition.apiextensions.k8s.io/{kind}\n",
        kind: json.dumps({"items": databases}),
    }
    monkeypatch.setattr(
        kubectl, "run", lambda platform, words, **more: outputs.get(words[1]) or fake_kubectl(platform, words, **more)
    )
    with pytest.raises(Refusal, match="would delete the Cluster billing/orders, which"):
        delivery.remove(cnpg, EmbeddedProvider())


@pytest.mark.parametrize(("delivered", "awake"), [({"patroni": "databases"}, [PATRONI]), ({}, [])])
def test_a_setup_keeps_running_if_a_profile_uses_its_namespace(monkeypatch, delivered, awake):
    monkeypatch.setattr(hooks, "_load_profiles", lambda _: {"orders.yaml": load_profile("patroni")})
    monkeypatch.setattr(systems, "deployed_namespaces", lambda _: delivered)
    assert hooks._required_systems(MagicMock(), {"postgres"}) == awake


@pytest.mark.parametrize(("labels", "deployed"), [({}, []), ({systems.LABEL: "svetu"}, ["svetu"])])
def test_no_example_is_deployed_for_a_teams_real_system(monkeypatch, labels, deployed):
    profile = MagicMock(promises=["svetu"], cluster=MagicMock(namespace="svetu"))
    monkeypatch.setattr(hooks, "_load_profiles", lambda _: {"mine": profile})
    cluster = MagicMock()
    cluster.connect().get.return_value = {"metadata": {"labels": labels}}
    assert [system.name for system in hooks._required_systems(cluster, {"svetu"})] == deployed
