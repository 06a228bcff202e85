"""Gives each claim that was scheduled to this node a PersistentVolume of its size, and removes released ones."""

from __future__ import annotations

import logging
import math
import re
import subprocess
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

NAME = "holdfast.dev/local"  # the `provisioner` of the StorageClass
CLAIMS, VOLUMES = "/api/v1/persistentvolumeclaims", "/api/v1/persistentvolumes"
_FOLDER = "/opt/local-path-provisioner"  # on the node's disk, see nodes.py
_SELECTED_NODE = "volume.kubernetes.io/selected-node"  # set by the scheduler on a claim, and by us on its volume
_REQUESTED_PROVISIONER = "volume.kubernetes.io/storage-provisioner"
_PROVISIONED_BY = "pv.kubernetes.io/provisioned-by"  # tells Kubernetes to leave the removal to us
_UNITS: dict[str, float] = {
    "": 1,
    "m": 0.001,
    **{letter: 1000**power for power, letter in enumerate("kMGTPE", 1)},
    **{f"{letter}i": 1024**power for power, letter in enumerate("KMGTPE", 1)},
}
Object = dict[str, Any]


def size_in_bytes(quantity: str) -> int:
    """Convert a Kubernetes quantity such as `1Gi`, `500M` or `1e9` to bytes."""
    number, unit = re.findall(r"^([\d.]+(?:[eE][-+]?\d+)?)(.*)$", quantity)[0]
    return math.ceil(float(number) * _UNITS[unit])


def run_volume_script(*arguments: str) -> None:
    """Run node/volume.sh in the node's mount namespace. The pod uses hostPID, so PID 1 is the node's init process."""
    script = ["nsenter", "--target", "1", "--mount", "--", "/opt/holdfast/volume.sh"]
    subprocess.run([*script, *arguments], check=True, capture_output=True, timeout=60)


@dataclass(frozen=True)
class Provisioner:
    """Creates and deletes the local PersistentVolumes of one node.

    Every step can be retried, because the disk is both created and removed before its PersistentVolume is.
    """

    node: str
    call: Callable[..., Any]  # sends an API request: (method, path, body) -> parsed response
    disk: Callable[..., None] = run_volume_script

    def reconcile(self) -> bool:
        """Create volumes for pending claims, and delete released volumes. Return whether everything succeeded.

        A disk operation that fails does not block the others.
        """
        volumes = {volume["metadata"]["name"]: volume for volume in self.call("GET", VOLUMES)["items"]}
        claims = self.call("GET", CLAIMS)["items"]
        tasks: list[tuple[Callable[[Object], None], Object]] = []
        for claim in claims:
            if self._is_pending(claim) and _volume_name(claim) not in volumes:
                tasks.append((self._create_volume, claim))
        for volume in volumes.values():
            if self._is_released(volume):
                tasks.append((self._delete_volume, volume))
        failed = 0
        for action, resource in tasks:
            try:
                action(resource)
            except subprocess.SubprocessError as error:
                logging.error("%s: %s %s", resource["metadata"]["name"], error, getattr(error, "stderr", ""))
                failed += 1
        return not failed

    def _is_responsible_for(self, resource: Object, key: str) -> bool:
        """Return whether a claim or volume is assigned to this node, and its annotation `key` names us."""
        annotations = resource["metadata"].get("annotations", {})
        return bool(annotations.get(key) == NAME and annotations.get(_SELECTED_NODE) == self.node)

    def _is_pending(self, claim: Object) -> bool:
        """Return whether a claim is waiting for this provisioner to create its volume."""
        unbound = not claim["spec"].get("volumeName") and "deletionTimestamp" not in claim["metadata"]
        return unbound and self._is_responsible_for(claim, _REQUESTED_PROVISIONER)

    def _is_released(self, volume: Object) -> bool:
        """Return whether a volume is this provisioner's, is Released, and has the reclaim policy Delete."""
        released = volume.get("status", {}).get("phase") == "Released"
        return (
            released
            and volume["spec"]["persistentVolumeReclaimPolicy"] == "Delete"
            and self._is_responsible_for(volume, _PROVISIONED_BY)
        )

    def _create_volume(self, claim: Object) -> None:
        metadata, size = claim["metadata"], claim["spec"]["resources"]["requests"]["storage"]
        folder = f"{_FOLDER}/{_volume_name(claim)}_{metadata['namespace']}_{metadata['name']}"
        self.disk("make", folder, str(size_in_bytes(size)))
        on_this_node = {"key": "kubernetes.io/hostname", "operator": "In", "values": [self.node]}
        spec = {
            "accessModes": claim["spec"]["accessModes"],
            "capacity": {"storage": size},
            "claimRef": {key: metadata[key] for key in ("namespace", "name", "uid")},
            "hostPath": {"path": folder, "type": "Directory"},
            "nodeAffinity": {"required": {"nodeSelectorTerms": [{"matchExpressions": [on_this_node]}]}},
            "persistentVolumeReclaimPolicy": "Delete",
            "storageClassName": claim["spec"]["storageClassName"],
        }
        volume_metadata = {
            "name": _volume_name(claim),
            "annotations": {_PROVISIONED_BY: NAME, _SELECTED_NODE: self.node},
        }
        self.call(
            "POST", VOLUMES, {"apiVersion": "v1", "kind": "PersistentVolume", "metadata": volume_metadata, "spec": spec}
        )
        logging.info("created volume %s", folder)

    def _delete_volume(self, volume: Object) -> None:
        self.disk("remove", volume["spec"]["hostPath"]["path"])
        self.call("DELETE", f"{VOLUMES}/{volume['metadata']['name']}")
        logging.info("removed volume %s", volume["spec"]["hostPath"]["path"])


def _volume_name(claim: Object) -> str:
    return f"pvc-{claim['metadata']['uid']}"
