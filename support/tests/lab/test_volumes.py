"""Which volumes a node's provisioner creates, removes and leaves alone."""

import subprocess

import pytest

from holdfast_lab.embedded.volumes.provisioner import CLAIMS, NAME, VOLUMES, Provisioner, size_in_bytes


def claim(uid, node="one", provisioner=NAME, size="64Mi"):
    notes = {"volume.kubernetes.io/selected-node": node, "volume.kubernetes.io/storage-provisioner": provisioner}
    spec = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": size}}, "storageClassName": "c"}
    return {"metadata": {"name": "data", "namespace": "shop", "uid": uid, "annotations": notes}, "spec": spec}


class Node:
    """An API server with claims, and the disks of a node."""

    def __init__(self, *claims):
        self.objects, self.disks = {CLAIMS: list(claims), VOLUMES: []}, {}

    def call(self, method, path, body=None):
        if method == "POST":
            self.objects[path].append(body)
        if method == "DELETE":
            self.objects[VOLUMES] = [
                volume for volume in self.objects[VOLUMES] if not path.endswith(volume["metadata"]["name"])
            ]
        return {"items": self.objects.get(path)}

    def disk(self, action, folder, size=""):
        if size == "1":
            raise subprocess.CalledProcessError(1, "mkfs.ext4")
        self.disks = self.disks | {folder: int(size)} if action == "make" else {}

    def reconcile(self, name="one"):
        return Provisioner(name, self.call, self.disk).reconcile()


@pytest.mark.parametrize(
    ("quantity", "size"), [("1Gi", 2**30), ("500M", 5 * 10**8), ("1e6", 10**6), ("1E", 10**18), ("1500m", 2), ("7", 7)]
)
def test_sizes_are_read_as_kubernetes_writes_them(quantity, size):
    assert size_in_bytes(quantity) == size


def test_only_a_claim_of_this_node_and_class_gets_a_volume_and_only_one():
    node = Node(claim("a"), claim("b", node="two"), claim("c", provisioner="somebody-else"))
    assert node.reconcile()
    assert node.reconcile()
    (volume,) = node.objects[VOLUMES]
    assert volume["spec"]["claimRef"]["uid"] == "a"
    assert node.disks == {volume["spec"]["hostPath"]["path"]: 64 * 2**20}


@pytest.mark.parametrize(
    ("phase", "policy", "asked", "left"),
    [
        ("Released", "Delete", "one", 0),
        ("Bound", "Delete", "one", 1),
        ("Released", "Retain", "one", 1),
        ("Released", "Delete", "two", 1),
    ],
)
def test_only_a_released_volume_is_removed_and_only_by_its_node(phase, policy, asked, left):
    node = Node(claim("a"))
    node.reconcile()
    node.objects[CLAIMS] = []
    node.objects[VOLUMES][0]["status"] = {"phase": phase}
    node.objects[VOLUMES][0]["spec"]["persistentVolumeReclaimPolicy"] = policy
    node.reconcile(asked)
    assert len(node.objects[VOLUMES]) == len(node.disks) == left


def test_a_failing_claim_does_not_block_the_others():
    node = Node(claim("a", size="1"), claim("b"))
    assert not node.reconcile()
    assert [volume["metadata"]["name"] for volume in node.objects[VOLUMES]] == ["pvc-b"]
