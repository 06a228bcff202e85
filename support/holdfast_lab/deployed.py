"""The workloads in a system's namespace: their sizes, and whether they are Ready."""

from __future__ import annotations

import json
from dataclasses import dataclass
from functools import cached_property
from typing import Any

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.limits import patiently
from holdfast.clusters.asleep import AWAKE_SIZE
from holdfast.programs.commands import CommandFailed
from holdfast_lab import kubectl, ownership
from holdfast_lab.freshness import lack_of, pod_ready
from holdfast_lab.outside import OutsideParts
from holdfast_lab.provider import LabProvider
from holdfast_lab.systems import ExampleSystem

# Timeout until a deployed system is Ready.
READY_WITHIN_S = 180.0
MISSING = "is missing"
BACKUPS = "backups.postgresql.cnpg.io"
Object = dict[str, Any]


@dataclass(frozen=True)
class Deployed:
    system: ExampleSystem
    platform: LabProvider

    @property
    def outside(self) -> OutsideParts:
        return OutsideParts(self.system, self.platform)

    def _kubectl(self, *arguments: str, stdin: str | None = None) -> str:
        try:
            return kubectl.run(self.platform, arguments, stdin=stdin, within=READY_WITHIN_S)
        except CommandFailed as failed:
            raise Refusal(
                f"{self.system.name} cannot be changed in the cluster: {failed}.",
                "Look at `holdfast status`, then run the same command again.",
                ExitCode.PLATFORM_FAILED,
            ) from failed

    def _in_namespace(self, *arguments: str, stdin: str | None = None) -> str:
        return self._kubectl("--namespace", self.system.namespace, *arguments, stdin=stdin)

    @cached_property
    def powered_since(self) -> dict[str, float]:
        """Unix time of each node's last power-on, where known."""
        return {node.name: node.since for node in self.platform.nodes() if node.since}

    def workloads(self) -> list[Object]:
        listed: list[Object] = json.loads(self._in_namespace("get", "deployments,statefulsets", "-o", "json"))["items"]
        return listed

    def workloads_of_cluster(self) -> list[Object]:
        """Those of all namespaces."""
        listed: list[Object] = json.loads(self._kubectl("get", "deployments,statefulsets", "-A", "-o", "json"))["items"]
        return listed

    def awake_among(self, workloads: list[Object]) -> list[Object]:
        here = [item for item in workloads if item["metadata"]["namespace"] == self.system.namespace]
        ours = [item for item in here if ownership.is_ours(item["metadata"], self.system)]
        return [item for item in ours if AWAKE_SIZE not in item["metadata"].get("annotations", {})]

    def resize(self, item: Object, size: int, awake: int | None) -> None:
        """Sets the replica count and the AWAKE_SIZE annotation in one patch."""
        annotation = {AWAKE_SIZE: None if awake is None else str(awake)}  # None takes it away
        patch = json.dumps({"metadata": {"annotations": annotation}, "spec": {"replicas": size}})
        self._in_namespace("patch", item["kind"].lower(), item["metadata"]["name"], "--type=merge", f"--patch={patch}")

    def sleeping(self) -> list[Object]:
        return [item for item in self.workloads() if AWAKE_SIZE in item["metadata"].get("annotations", {})]

    def _cronjobs(self) -> list[Object]:
        names = self.system.delivery.get("cronjobs")
        listed = json.loads(self._in_namespace("get", "cronjobs", "-o", "json"))["items"] if names else []
        return [item for item in listed if item["metadata"]["name"] in (names or ())]

    def suspend(self, *, asleep: bool) -> None:
        """The CronJobs sleep with their system."""
        annotation = {AWAKE_SIZE: "1" if asleep else None}
        patch = json.dumps({"metadata": {"annotations": annotation}, "spec": {"suspend": asleep}})
        for item in self._cronjobs():
            self._in_namespace("patch", "cronjob", item["metadata"]["name"], "--type=merge", f"--patch={patch}")

    def wait_until_empty(self, workloads: list[Object]) -> None:
        """Until no pod of these workloads is left; those that have ended take no room.

        What an operator has made is ended when the operator itself is gone: it would make others.
        """
        made = [name for kind, name in self._parts if kind == "Pod"]
        living = "--field-selector=status.phase!=Succeeded,status.phase!=Failed"
        pods = json.loads(self._in_namespace("get", "pods", living, "-o", "json"))["items"]
        if names := ownership.pods_of(workloads, pods):
            self._in_namespace("wait", "--for=delete", "pods", *names, f"--timeout={patiently(READY_WITHIN_S):.0f}s")
        if made:
            self._in_namespace("delete", "pods", "--ignore-not-found", *made)

    def not_ready(self, *, awake: bool = False) -> list[str]:
        """The workloads that are not Ready at their current revision, with their counts.

        A pod that has not started since its node's power-on does not count, whatever its status says. With `awake`,
        neither does a workload scaled to zero.
        """
        listed = json.loads(self._in_namespace("get", "deployments,statefulsets,jobs,pods", "-o", "json"))["items"]
        if any(kind == "Backup" for kind, _ in self._parts) and listed:  # else its CRD may be missing
            listed += json.loads(self._in_namespace("get", BACKUPS, "-o", "json"))["items"]
        found = {(item["kind"], item["metadata"]["name"]): item for item in listed}
        asleep = [name for (_, name), item in found.items() if AWAKE_SIZE in item["metadata"].get("annotations", {})]
        lacking = [f"{name} is asleep" for name in asleep if awake]
        for kind, name in self._parts:
            item = found.get((kind, name))
            if item is None:
                lacking.append(f"{name} {MISSING}")
            elif complaint := lack_of(item):
                lacking.append(f"{name} {complaint}")
        new = [item["metadata"]["name"] for item in self._cronjobs() if "lastSuccessfulTime" not in item["status"]]
        lacking += [f"{name} has not succeeded yet" for name in new]
        return lacking + self.outside.not_ready() + self._not_back([item for item in listed if item["kind"] == "Pod"])

    @property
    def _parts(self) -> list[list[str]]:
        """Kind and name of each part that is waited for."""
        return [self.system.called(part).split("/") for part in self.system.parts]

    def _not_back(self, pods: list[Object]) -> list[str]:
        parts = tuple(name if kind == "Pod" else f"{name}-" for kind, name in self._parts)
        lacking = []
        for pod in [pod for pod in pods if pod["metadata"]["name"].startswith(parts)]:
            since = self.powered_since.get(pod["spec"].get("nodeName", ""), 0.0)
            over = pod["metadata"].get("deletionTimestamp") or pod["status"].get("phase") == "Failed"
            if since and not over and not pod_ready(pod, since):
                lacking.append(f"{pod['metadata']['name']} is not back since its node was powered on")
        return lacking
