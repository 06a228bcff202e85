"""The Job that uncordons a node runs on a healthy node that has its image."""

import pytest

from holdfast.faults.drain import NodeDrained
from holdfast.faults.node_agent.fault import JobSettings
from holdfast.profiles.observer import ObserverSection
from support.tests.fakes.faults_fakes import FakeCluster, node_object, ready_pod

IMAGE = "mirror.example/python:3.12"


def add_node(cluster, name, *, ready=True, image=IMAGE, taint="", os="linux", **spec):
    node = node_object(name, ready=ready)
    node["metadata"]["labels"]["kubernetes.io/os"] = os
    node["spec"] = spec | {"taints": [{"key": taint, "effect": "NoSchedule"}] if taint else []}
    cluster.put("nodes", node)
    if image:
        observer = ready_pod(f"observer-{name}")
        observer["metadata"]["labels"] = {"holdfast.dev/role": "observer"}
        observer["spec"] = {"nodeName": name, "containers": [{"name": "observer", "image": image}]}
        cluster.put("pods", observer, "holdfast")


def placement(**others):
    """Return the nodes that the Job may run on, and its tolerations, in a cluster with these other nodes."""
    cluster = FakeCluster()
    for name, settings in {"drained": {}, **others}.items():
        add_node(cluster, name, **settings)
    fault = NodeDrained(JobSettings("run", ObserverSection(image=IMAGE)), "drained", "shop", ["site-0"], 60)
    pod = fault.job(cluster)["spec"]["template"]["spec"]
    terms = pod["affinity"]["nodeAffinity"]["requiredDuringSchedulingIgnoredDuringExecution"]["nodeSelectorTerms"]
    return sorted(term["matchFields"][0]["values"][0] for term in terms), pod["tolerations"]


UNUSABLE = [
    {"ready": False, "taint": "node.kubernetes.io/unreachable"},
    {"unschedulable": True},
    {"taint": "ToBeDeletedByClusterAutoscaler"},
    {"taint": "node.kubernetes.io/disk-pressure"},
    {"os": "windows", "image": ""},
]


@pytest.mark.parametrize("worse", [*UNUSABLE, {"image": ""}, {"image": "another:1"}, {"taint": "gpu"}], ids=str)
def test_only_the_best_nodes_are_allowed(worse):
    assert placement(one={}, two={}, worse=worse) == (["one", "two"], [])


@pytest.mark.parametrize("unusable", UNUSABLE, ids=str)
def test_the_drained_node_is_the_last_resort(unusable):
    assert placement(other=unusable) == (["drained"], [])


def test_a_node_without_the_image_is_better_than_the_drained_one():
    assert placement(other={"image": ""}) == (["other"], [])


def test_only_the_chosen_nodes_own_taints_are_tolerated():
    tolerations = [{"key": "dedicated", "operator": "Exists", "effect": "NoSchedule"}]
    assert placement(one={"taint": "dedicated"}, two={"taint": "dedicated"}) == (["one", "two"], tolerations)
