"""Recovery limits follow the cluster's own settings, wherever those can be read."""

import json

import pytest

from holdfast.kube import control_plane
from support.tests.fakes.faults_fakes import FakeCluster, node_object

UNREACHABLE = {"key": "node.kubernetes.io/unreachable", "operator": "Exists", "effect": "NoExecute"}
GRACE, TOLERATION = "node-monitor-grace-period", "default-unreachable-toleration-seconds"


def pod_tolerating(seconds):
    toleration = UNREACHABLE if seconds is None else UNREACHABLE | {"tolerationSeconds": seconds}
    return {"spec": {"tolerations": [{"key": "gpu", "operator": "Exists"}, toleration]}}


def k3s(*arguments):
    cluster = FakeCluster()
    for name, words in {"server": ["server", *arguments], "agent": ["agent", "--token", "********"]}.items():
        node = node_object(name)
        node["metadata"]["annotations"] = {"k3s.io/node-args": json.dumps(words)}
        cluster.put("nodes", node)
    return cluster


@pytest.mark.parametrize(("text", "seconds"), [("16s", 16), ("1m30s", 90), ("500ms", 0.5)])
def test_durations_are_parsed(text, seconds):
    assert control_plane.parse_go_duration(text) == seconds


@pytest.mark.parametrize("flags", [[f"--{GRACE}=16s"], [f"--{GRACE}", "16s"], [f"--{GRACE}=1m", f"--{GRACE}=16s"]])
def test_settings_are_read_from_the_control_planes_pods(flags):
    cluster = FakeCluster()
    metadata = {"name": "manager", "labels": {"component": "kube-controller-manager"}}
    spec = {"containers": [{"command": ["kube-controller-manager", *flags]}]}
    cluster.put("pods", {"metadata": metadata, "spec": spec}, "kube-system")
    assert control_plane.not_ready_after(cluster) == 16
    assert control_plane.evicted_after(cluster, []) == 300
    assert control_plane.metrics_resolution(cluster, 15) == 15


@pytest.mark.parametrize("dashes", ["", "--"])
def test_settings_are_read_from_the_nodes_of_k3s(dashes):
    cluster = k3s(
        *("--kube-controller-manager-arg", f"{dashes}{GRACE}=16s"),
        *("--kube-controller-manager-arg", f"{dashes}horizontal-pod-autoscaler-sync-period=5s"),
        *("--kube-apiserver-arg", f"{dashes}{TOLERATION}=30"),
    )
    assert control_plane.not_ready_after(cluster) == 16
    assert control_plane.autoscaler_period(cluster, 15) == 5
    assert control_plane.evicted_after(cluster, [pod_tolerating(3600)]) == 30


@pytest.mark.parametrize(("version", "seconds"), [("v1.31.9-eks-5d4a308", 40), ("v1.32.0", 50), ("v1.35.0+k3s1", 50)])
def test_the_default_grace_period_depends_on_the_version(version, seconds):
    cluster = k3s()
    cluster.version = lambda: version
    assert control_plane.not_ready_after(cluster) == seconds


@pytest.mark.parametrize(("tolerated", "limit"), [([30, 30], 30), ([0, 20], 20), ([30, 3600], 300), ([30, None], 300)])
def test_the_pods_tolerations_shorten_the_limit_but_never_extend_it(tolerated, limit):
    assert control_plane.evicted_after(FakeCluster(), map(pod_tolerating, tolerated)) == limit
