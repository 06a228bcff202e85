"""Carries out the revert steps in one fault's record, which is called an intent."""

from __future__ import annotations

import json
import urllib.error
import urllib.request
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from functools import partial
from typing import Any

from . import removing
from .api import Api, Json, is_ready
from .restoring import MANAGER, is_defective, restore

# How long to keep the Lease of a run whose observer is unreachable, or the expired intent of an unreadable node.
GIVE_UP_AFTER_S = 60.0


def latest_first_key(name: str) -> int:
    """Return a sort key for the names of fault records that puts a run's latest fault first.

    Faults must be reverted in that order, because a later one records as original what an earlier one has set.
    """
    number = name.partition(".")[0].rpartition("-")[2]
    return -int(number) if number.isdecimal() else 0


def removals_of(intent: Json) -> list[Json]:
    """Return the steps in a fault's record that delete a restored copy. Other faults have none."""
    return [
        remedy["removal"] for remedy in json.loads(intent.get("data", {}).get("revert", "[]")) if "removal" in remedy
    ]


@dataclass(frozen=True)
class _NamespaceClient:
    """Adapts the janitor's API client to the interface that `removing.sweep` needs, for one namespace."""

    api: Api
    namespace: str

    def get(self, kind: str, name: str) -> Json | None:
        return self.api.get(f"{self._collection_path(kind)}/{name}")

    def list(self, kind: str) -> list[Json]:
        return self.api.list(self._collection_path(kind), "")[0]

    def delete(self, kind: str, name: str) -> None:
        grace = f"&gracePeriodSeconds={removing.GRACE_S}" if kind == removing.PODS else ""
        self.api.delete(f"{self._collection_path(kind)}/{name}?propagationPolicy=Background{grace}")

    def _collection_path(self, kind: str) -> str:
        version, _, plural = kind.rpartition("/")
        root = "apis" if "/" in version else "api"
        return f"/{root}/{version}/namespaces/{self.namespace}/{plural}"


@dataclass(frozen=True)
class Reverter:
    """Carries out the revert steps of recorded faults."""

    api: Api
    namespace: str
    log: Callable[[str], None]

    def revert(self, intent: Json, reason: str, seconds_left: float, node_status_current: bool) -> None:
        """Carry out the revert steps in a fault's record, and delete the record if all succeed.

        `reason` is for the log. `seconds_left` is the time until the fault expires. `node_status_current` says whether
        Kubernetes has had time to notice a failed node.
        """
        data, name = intent.get("data", {}), intent["metadata"]["name"]
        problems = []
        for remedy in json.loads(data.get("revert", "[]")):
            if "removal" in remedy:
                problems.append(self._remove_restored_copy(remedy["removal"]))
            elif remedy["by"] == "command":
                problems.append(self._run_revert_command(remedy))
            elif remedy["by"] == "platform" and not self._is_node_fault_over(
                remedy["machine"], seconds_left, node_status_current
            ):
                return  # the cluster provider has its own timer; the record stays until the node is back
            elif remedy["by"] == "patch":
                problems.append(self._restore_object(remedy))
            elif remedy["by"] == "deletion":
                problems.append(self._delete_defective_pods(remedy))
            elif remedy["by"] == "job":  # its pod ends the fault as it stops
                self.delete_job(remedy["name"])
                problems.append("")
        title = f"{name}: {data.get('kind')} at {data.get('target')}, {reason}"
        failed = [problem for problem in problems if problem]
        if failed:
            self.log(f"{title}: not reverted, will be tried again: {'; '.join(failed)}")
            return
        self.api.delete(f"/api/v1/namespaces/{self.namespace}/configmaps/{name}")
        for removal in removals_of(intent):
            _NamespaceClient(self.api, removal["namespace"]).delete("rbac.authorization.k8s.io/v1/roles", removing.ROLE)
        outcome = "reverted" if problems else "nothing to revert, record deleted"
        self.log(f"{title}: {outcome}")

    def _remove_restored_copy(self, removal: Mapping[str, Any]) -> str:
        """Request the deletion of a restored copy. Return a message naming what remains, or "" once it is gone."""
        remaining = removing.sweep(removal, _NamespaceClient(self.api, removal["namespace"]))
        return f"waiting for the deletion of {', '.join(remaining)}" if remaining else ""

    def _run_revert_command(self, remedy: Mapping[str, Any]) -> str:
        """Run the revert command in its container. Return an error message, or "" if the fault is over."""
        pod = self.api.get(f"/api/v1/namespaces/{remedy['namespace']}/pods/{remedy['pod']}")
        if remedy["uid"] and (pod is None or pod["metadata"]["uid"] != remedy["uid"]):
            return ""  # the fault ended with the pod
        if pod is None:
            return f"the pod {remedy['pod']} is missing"  # the fault outlives it, so wait for its replacement
        return self.api.command(remedy["namespace"], remedy["pod"], remedy["container"], remedy["command"])

    def _is_node_fault_over(self, node_name: str, seconds_left: float, node_status_current: bool) -> bool:
        """Return whether the node is Ready, and Kubernetes has had enough time to notice an outage.

        A node that stays down keeps its intent, for `holdfast halt` and the next run. If nodes cannot be read, only
        time decides.
        """
        ready = self._is_node_ready(node_name)
        if ready is None:
            return seconds_left <= -GIVE_UP_AFTER_S
        return ready and node_status_current

    def _is_node_ready(self, node_name: str) -> bool | None:
        """Return whether the node is Ready, or None if it is missing or cannot be read."""
        try:
            node = self.api.get(f"/api/v1/nodes/{node_name}")
        except urllib.error.HTTPError:  # RBAC forbids reading nodes
            return None
        return is_ready(node) if node else None

    def _restore_object(self, remedy: Mapping[str, Any]) -> str:
        """Restore a patched object. Return an error message, or "" on success."""
        path = remedy["path"]
        return restore(remedy, lambda: self.api.get(path), partial(self.api.patch, f"{path}?fieldManager={MANAGER}"))

    def _delete_defective_pods(self, remedy: Mapping[str, Any]) -> str:
        """Delete a rollout's defective pods. Return a message naming them, or "" if there were none.

        The revert is complete only when a later poll finds none, because a controller may create another before it sees
        the restored template.
        """
        path = f"/api/v1/namespaces/{remedy['namespace']}/pods"
        selected, _ = self.api.list(path, remedy.get("among") or remedy["labels"])
        pods = [pod["metadata"] for pod in selected if is_defective(pod, remedy)]
        for pod in pods:
            if "deletionTimestamp" not in pod:  # otherwise its replacement may have that name by now
                self.api.delete(f"{path}/{pod['name']}")
        names = [pod["name"] for pod in pods]
        return f"waiting for the deletion of {', '.join(names)}" if names else ""

    def delete_job(self, name: str) -> None:
        """Delete one of holdfast's Jobs with its pods."""
        self.api.delete(f"/apis/batch/v1/namespaces/{self.namespace}/jobs/{name}?propagationPolicy=Background")
