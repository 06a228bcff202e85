"""The lab reads its clusters through the API server, over one connection."""

from unittest.mock import MagicMock

import pytest

from holdfast.base.errors import ExitCode, Refusal
from holdfast.kube.kubeconfig import KubeContext
from holdfast.kube.proxies import proxy_for
from holdfast_lab import api
from holdfast_lab.deployed import DeployedSystem
from holdfast_lab.embedded.cluster import EmbeddedCluster
from holdfast_lab.embedded.layout import EmbeddedNode
from holdfast_lab.systems import ExampleSystem
from support.tests.fakes.small_api import make_certificate, small_api


@pytest.fixture
def certificate(tmp_path):
    return make_certificate(tmp_path)


def write_kubeconfig(server, folder):
    return server.write_kubeconfig(folder, {"token": "good"}, **{"insecure-skip-tls-verify": True})


def test_each_object_gets_its_kind(certificate, tmp_path):
    with small_api(certificate) as server:
        server.body = {"items": [{"metadata": {"name": "web"}}]}
        objects = api.list_objects(write_kubeconfig(server, tmp_path), ["deployments", "pods"], "shop", within=30)
    assert [item["kind"] for item in objects] == ["Deployment", "Pod"]


def test_a_connection_is_reused_until_the_cluster_is_recreated(certificate, tmp_path):
    for name in ("first", "second"):
        with small_api(certificate) as server:
            server.body = {"items": [{"metadata": {"name": name}}]}
            kubeconfig = write_kubeconfig(server, tmp_path)
            for _ in range(3):
                (node,) = api.list_objects(kubeconfig, ["nodes"], within=30)
                assert node["metadata"]["name"] == name
            assert len(server.called) == 1


@pytest.fixture
def kubeconfig_of_stopped_cluster(certificate, tmp_path):
    with small_api(certificate) as server:
        return write_kubeconfig(server, tmp_path)


def test_reading_an_example_from_a_stopped_cluster_is_a_platform_failure(kubeconfig_of_stopped_cluster):
    system = DeployedSystem(ExampleSystem("jewelry-shop"), MagicMock(kubeconfig=kubeconfig_of_stopped_cluster))
    with pytest.raises(Refusal, match="holdfast status") as raised:
        system.workloads()
    assert raised.value.exit_code == ExitCode.PLATFORM_FAILED


def test_a_stopped_cluster_is_not_ready_and_the_cause_is_named(kubeconfig_of_stopped_cluster):
    containers = MagicMock()
    containers.folders.kubeconfig = kubeconfig_of_stopped_cluster
    assert not EmbeddedCluster(containers).api_is_ready()
    (problem,) = EmbeddedCluster(containers).not_ready()
    assert problem.startswith("the API server")
    assert "No cluster responds at https://127.0.0.1" in problem


def test_all_proxy_is_ignored_as_kubectl_ignores_it(monkeypatch):
    for name in ("https_proxy", "HTTPS_PROXY", "no_proxy", "NO_PROXY"):
        monkeypatch.delenv(name, raising=False)
    monkeypatch.setenv("ALL_PROXY", "socks5://127.0.0.1:1")
    assert proxy_for(KubeContext("holdfast", {"server": f"https://{EmbeddedNode(1).address}:6443"}, {})) is None
