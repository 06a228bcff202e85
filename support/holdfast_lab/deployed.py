"""Reads and scales the workloads of a deployed example system, and checks whether they are ready."""

from __future__ import annotations

import json
from dataclasses import dataclass
from functools import cached_property
from typing import Any

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.limits import scale_timeout
from holdfast.clusters.asleep import FORMER_REPLICAS_ANNOTATION
from holdfast.kube import ApiError
from holdfast.programs.commands import CommandFailed
from holdfast_lab import api, kubectl, ownership
from holdfast_lab.freshness import pod_ready, unready_reason
from holdfast_lab.outside import SystemExternalServers
from holdfast_lab.provider import LabProvider
from holdfast_lab.systems import ExampleSystem

# Timeout until a deployed system is Ready.
READY_WITHIN_S = 180.0
MISSING = "is missing"
BACKUPS = "backups.postgresql.cnpg.io"  # for kubectl
_BACKUPS_API_RESOURCE = "postgresql.cnpg.io/v1/backups"
Object = dict[str, Any]


@dataclass(frozen=True)
class DeployedSystem:
    """An example system in a cluster. It is read through the API, and changed with kubectl."""

    system: ExampleSystem
    platform: LabProvider

    @property
    def outside(self) -> SystemExternalServers:
        """The system's servers that run outside the cluster."""
        return SystemExternalServers(self.system, self.platform)

    def _kubectl(self, *arguments: str, stdin: str | None = None) -> str:
        """Run kubectl and return its output. Raises Refusal if it fails."""
        try:
            return kubectl.run(self.platform, arguments, stdin=stdin, within=READY_WITHIN_S)
        except CommandFailed as failed:
            raise Refusal(
                f"A kubectl command for {self.system.name} failed: {failed}.",
                "Check `holdfast status`, then run the same command again.",
                ExitCode.PLATFORM_FAILED,
            ) from failed

    def _kubectl_in_namespace(self, *arguments: str, stdin: str | None = None) -> str:
        return self._kubectl("--namespace", self.system.namespace, *arguments, stdin=stdin)

    def _list(self, *kinds: str, namespace: str | None = None, fields: str = "") -> list[Object]:
        """Return the objects of these kinds in a namespace, or in all. Raises Refusal if they cannot be read."""
        try:
            return api.list_objects(self.platform.kubeconfig, kinds, namespace, fields, within=READY_WITHIN_S)
        except ApiError as error:
            raise Refusal(
                f"The state of {self.system.name} could not be read: {error}.",
                "Check `holdfast status`, then run the same command again.",
                ExitCode.PLATFORM_FAILED,
            ) from error

    def _list_in_namespace(self, *kinds: str, fields: str = "") -> list[Object]:
        return self._list(*kinds, namespace=self.system.namespace, fields=fields)

    @cached_property
    def node_start_times(self) -> dict[str, float]:
        """Unix time of each node's last power-on, where known."""
        return {node.name: node.since for node in self.platform.nodes() if node.since}

    def workloads(self) -> list[Object]:
        """Return the Deployments and StatefulSets in the system's namespace."""
        return self._list_in_namespace("deployments", "statefulsets")

    def workloads_of_cluster(self) -> list[Object]:
        """Return the Deployments and StatefulSets in all namespaces."""
        return self._list("deployments", "statefulsets")

    def filter_running(self, workloads: list[Object]) -> list[Object]:
        """Return the given workloads that belong to this system and that holdfast has not scaled to zero."""
        in_namespace = [item for item in workloads if item["metadata"]["namespace"] == self.system.namespace]
        owned = [item for item in in_namespace if ownership.belongs_to(item["metadata"], self.system)]
        return [item for item in owned if FORMER_REPLICAS_ANNOTATION not in item["metadata"].get("annotations", {})]

    def scale_workload(self, workload: Object, replicas: int, saved_replicas: int | None) -> None:
        """Scale a workload and, in the same patch, annotate it with the replica count to restore later.

        If `saved_replicas` is None, the annotation is removed.
        """
        annotation = {FORMER_REPLICAS_ANNOTATION: None if saved_replicas is None else str(saved_replicas)}
        patch = json.dumps({"metadata": {"annotations": annotation}, "spec": {"replicas": replicas}})
        self._kubectl_in_namespace(
            "patch", workload["kind"].lower(), workload["metadata"]["name"], "--type=merge", f"--patch={patch}"
        )

    def scaled_down_workloads(self) -> list[Object]:
        """Return the system's workloads that holdfast has scaled to zero."""
        return [
            item for item in self.workloads() if FORMER_REPLICAS_ANNOTATION in item["metadata"].get("annotations", {})
        ]

    def _cronjobs(self) -> list[Object]:
        """Fetch the CronJobs that the system lists in its delivery.yaml."""
        names = self.system.delivery.get("cronjobs")
        if not names:
            return []
        cronjobs = self._list_in_namespace("cronjobs")
        return [cronjob for cronjob in cronjobs if cronjob["metadata"]["name"] in names]

    def suspend_cronjobs(self, *, suspended: bool) -> None:
        """Suspend or resume the system's CronJobs, so that they do not run while it is scaled to zero."""
        annotation = {FORMER_REPLICAS_ANNOTATION: "1" if suspended else None}
        patch = json.dumps({"metadata": {"annotations": annotation}, "spec": {"suspend": suspended}})
        for cronjob in self._cronjobs():
            self._kubectl_in_namespace(
                "patch", "cronjob", cronjob["metadata"]["name"], "--type=merge", f"--patch={patch}"
            )

    def wait_until_pods_gone(self, workloads: list[Object]) -> None:
        """Wait until the pods of these workloads are gone. Finished pods are ignored, since they use no resources.

        Then delete the pods that an operator created. While the operator was running, it would have replaced them.
        """
        operator_pods = [name for kind, name in self._awaited_objects if kind == "Pod"]
        pods = self._list_in_namespace("pods", fields="status.phase!=Succeeded,status.phase!=Failed")
        if names := ownership.pods_of(workloads, pods):
            self._kubectl_in_namespace(
                "wait", "--for=delete", "pods", *names, f"--timeout={scale_timeout(READY_WITHIN_S):.0f}s"
            )
        if operator_pods:
            self._kubectl_in_namespace("delete", "pods", "--ignore-not-found", *operator_pods)

    def readiness_problems(self, *, require_scaled_up: bool = False) -> list[str]:
        """Return a message for each part of the system that is not ready at its current revision.

        A pod that has not started since its node was powered on is not ready, whatever its status says. With
        `require_scaled_up`, neither is a workload that holdfast has scaled to zero.
        """
        items = self._list_in_namespace("deployments", "statefulsets", "jobs", "pods")
        for namespace in self.system.delivery.get("other_namespaces", []):
            items += self._list("deployments", namespace=namespace)
        if any(kind == "Backup" for kind, _ in self._awaited_objects) and items:  # otherwise the CRD may be missing
            items += self._list_in_namespace(_BACKUPS_API_RESOURCE)
        objects = {(item["kind"], item["metadata"]["name"]): item for item in items}
        problems: list[str] = []
        if require_scaled_up:
            for (_, name), workload in objects.items():
                if FORMER_REPLICAS_ANNOTATION in workload["metadata"].get("annotations", {}):
                    problems.append(f"{name} is scaled to zero")
        for kind, name in self._awaited_objects:
            item = objects.get((kind, name))
            if item is None:
                problems.append(f"{name} {MISSING}")
            elif reason := unready_reason(item):
                problems.append(f"{name} {reason}")
        for cronjob in self._cronjobs():
            if "lastSuccessfulTime" not in cronjob["status"]:
                problems.append(f"{cronjob['metadata']['name']} has not succeeded yet")
        pods = [item for item in items if item["kind"] == "Pod"]
        return problems + self.outside.not_ready() + self._describe_unrecovered_pods(pods)

    @property
    def _awaited_objects(self) -> list[list[str]]:
        """The [kind, name] of each object that must be ready before the system counts as deployed."""
        return [self.system.prefixed_name(part).split("/") for part in self.system.awaited_objects]

    def _describe_unrecovered_pods(self, pods: list[Object]) -> list[str]:
        """Return a message for each of the system's pods that has not become ready since its node was powered on."""
        prefixes = tuple(name if kind == "Pod" else f"{name}-" for kind, name in self._awaited_objects)
        problems = []
        for pod in pods:
            if not pod["metadata"]["name"].startswith(prefixes):
                continue
            powered_on_at = self.node_start_times.get(pod["spec"].get("nodeName", ""), 0.0)
            terminated = pod["metadata"].get("deletionTimestamp") or pod["status"].get("phase") == "Failed"
            if powered_on_at and not terminated and not pod_ready(pod, powered_on_at):
                problems.append(f"{pod['metadata']['name']} has not become ready since its node was powered on")
        return problems
