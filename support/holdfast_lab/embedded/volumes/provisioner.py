"""Gives each claim that was scheduled to this node a PersistentVolume of its size, and removes released ones."""

from __future__ import annotations

import logging
import math
import re
import subprocess
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

NAME = "holdfast.dev/local"  # as the StorageClass calls its provisioner
CLAIMS, VOLUMES = "/api/v1/persistentvolumeclaims", "/api/v1/persistentvolumes"
_FOLDER = "/opt/local-path-provisioner"  # on the node's disk, see nodes.py
_NODE = "volume.kubernetes.io/selected-node"  # set by the scheduler on a claim, and by us on its volume
_ASKED_OF = "volume.kubernetes.io/storage-provisioner"
_MADE_BY = "pv.kubernetes.io/provisioned-by"  # tells Kubernetes to leave the removal to us
_UNITS: dict[str, float] = {
    "": 1,
    "m": 0.001,
    **{letter: 1000**power for power, letter in enumerate("kMGTPE", 1)},
    **{f"{letter}i": 1024**power for power, letter in enumerate("KMGTPE", 1)},
}
Object = dict[str, Any]


def size_in_bytes(quantity: str) -> int:
    """A Kubernetes quantity such as `1Gi`, `500M` or `1e9`."""
    number, unit = re.findall(r"^([\d.]+(?:[eE][-+]?\d+)?)(.*)$", quantity)[0]
    return math.ceil(float(number) * _UNITS[unit])


def on_node(*words: str) -> None:
    """Run node/volume.sh among the mounts of the node, whose first process is that of this pod, too."""
    script = ["nsenter", "--target", "1", "--mount", "--", "/opt/holdfast/volume.sh"]
    subprocess.run([*script, *words], check=True, capture_output=True, timeout=60)


@dataclass(frozen=True)
class Provisioner:
    """Every step can be repeated: the disk is made before its object, and removed before it."""

    node: str
    call: Callable[..., Any]  # method, path and body of a request to the API server -> its answer
    disk: Callable[..., None] = on_node

    def reconcile(self) -> bool:
        """Do what is due; whether all of it succeeded. One claim that fails holds up no other."""
        volumes = {one["metadata"]["name"]: one for one in self.call("GET", VOLUMES)["items"]}
        claims = self.call("GET", CLAIMS)["items"]
        due: list[tuple[Callable[[Object], None], Object]] = []
        due += [(self._make, one) for one in claims if self._waits(one) and _volume_name(one) not in volumes]
        due += [(self._remove, one) for one in volumes.values() if self._is_released(one)]
        failed = 0
        for action, subject in due:
            try:
                action(subject)
            except subprocess.SubprocessError as error:
                logging.error("%s: %s %s", subject["metadata"]["name"], error, getattr(error, "stderr", ""))
                failed += 1
        return not failed

    def _is_ours(self, one: Object, key: str) -> bool:
        notes = one["metadata"].get("annotations", {})
        return bool(notes.get(key) == NAME and notes.get(_NODE) == self.node)

    def _waits(self, claim: Object) -> bool:
        wanted = not claim["spec"].get("volumeName") and "deletionTimestamp" not in claim["metadata"]
        return wanted and self._is_ours(claim, _ASKED_OF)

    def _is_released(self, volume: Object) -> bool:
        released = volume.get("status", {}).get("phase") == "Released"
        return (
            released and volume["spec"]["persistentVolumeReclaimPolicy"] == "Delete" and self._is_ours(volume, _MADE_BY)
        )

    def _make(self, claim: Object) -> None:
        metadata, size = claim["metadata"], claim["spec"]["resources"]["requests"]["storage"]
        folder = f"{_FOLDER}/{_volume_name(claim)}_{metadata['namespace']}_{metadata['name']}"
        self.disk("make", folder, str(size_in_bytes(size)))
        here = {"key": "kubernetes.io/hostname", "operator": "In", "values": [self.node]}
        spec = {
            "accessModes": claim["spec"]["accessModes"],
            "capacity": {"storage": size},
            "claimRef": {key: metadata[key] for key in ("namespace", "name", "uid")},
            "hostPath": {"path": folder, "type": "Directory"},
            "nodeAffinity": {"required": {"nodeSelectorTerms": [{"matchExpressions": [here]}]}},
            "persistentVolumeReclaimPolicy": "Delete",
            "storageClassName": claim["spec"]["storageClassName"],
        }
        own = {"name": _volume_name(claim), "annotations": {_MADE_BY: NAME, _NODE: self.node}}
        self.call("POST", VOLUMES, {"apiVersion": "v1", "kind": "PersistentVolume", "metadata": own, "spec": spec})
        logging.info("made %s", folder)

    def _remove(self, volume: Object) -> None:
        self.disk("remove", volume["spec"]["hostPath"]["path"])
        self.call("DELETE", f"{VOLUMES}/{volume['metadata']['name']}")
        logging.info("removed %s", volume["spec"]["hostPath"]["path"])


def _volume_name(claim: Object) -> str:
    return f"pvc-{claim['metadata']['uid']}"
