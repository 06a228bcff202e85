"""A workload with its related objects in the namespace, and the risks common to all workloads."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from functools import cached_property
from typing import Any

from holdfast.clusters.delivery import AWAKE_SIZE
from holdfast.discovery.namespace import Namespace
from holdfast.kube import Json
from holdfast.kube.selectors import selects
from holdfast.kube.workloads import is_finished

_KINDS = {"deployments": "Deployment", "statefulsets": "StatefulSet", "daemonsets": "DaemonSet"}
_OWNERS = {"Deployment": "ReplicaSet"}  # of the pods, where it is not the workload itself
_CONTROLLERS = {_OWNERS.get(kind, kind) for kind in _KINDS.values()}
# Companion programs that may be named after a store or listen on its port, but are not one.
_HELPERS = re.compile(r"exporter|bouncer|pgpool|proxy|admin|operator|backup|insight|commander|postgrest")
COPYING = ("replica", "slave")  # label and variable values that mark a replica
_PERSISTENT = ("persistentVolumeClaim", "hostPath", "nfs")  # kinds of volumes that outlive a pod


@dataclass(frozen=True, slots=True)
class Found:
    """Something that a profile can describe, in words and as the profile says it."""

    section: str  # of the profile; empty: it cannot be described there
    name: str
    what: str  # completes "<name> is ..."
    entry: Mapping[str, Any]
    risks: Sequence[str] = ()  # each with the promises that it endangers
    unseen: Sequence[str] = ()  # what cannot be checked without a run or a password
    comments: Mapping[str, str] = field(default_factory=dict)  # entry key -> YAML comment


@dataclass(frozen=True, slots=True)
class PromisesAtRisk:
    """The promises that are at risk, by what a workload lacks."""

    spare: str
    readiness: str
    budget: str
    machines: str
    volume: str = ""  # empty: it keeps nothing


@dataclass(frozen=True, eq=False)
class Workload:
    """A Deployment, StatefulSet or DaemonSet, or what an operator runs in their place."""

    around: Namespace
    kind: str
    body: Json

    @property
    def name(self) -> str:
        return str(self.body["metadata"]["name"])

    @property
    def asleep(self) -> bool:
        """Whether holdfast has scaled it to zero, and will scale it up for a run."""
        return AWAKE_SIZE in (self.body["metadata"].get("annotations") or {})

    @property
    def size(self) -> int:
        """Its desired replicas; the original count if holdfast has scaled it to zero."""
        awake = (self.body["metadata"].get("annotations") or {}).get(AWAKE_SIZE)
        everywhere = self.body.get("status", {}).get("desiredNumberScheduled", 1)  # of a DaemonSet
        return int(awake or self.body["spec"].get("replicas", everywhere))

    @property
    def template(self) -> Json:
        spec: Json = self.body["spec"]["template"]["spec"]
        return spec

    @property
    def containers(self) -> Sequence[Json]:
        return list(self.template["containers"])

    @property
    def labels(self) -> Mapping[str, str]:
        found: Mapping[str, str] = self.body["spec"]["template"].get("metadata", {}).get("labels") or {}
        return found

    @cached_property
    def pods(self) -> Sequence[Json]:
        """Its pods, except finished and terminating ones."""
        owner, selector = _OWNERS.get(self.kind, self.kind), self.body["spec"]["selector"]
        return [
            pod
            for pod in self.around.all("pods")
            if selects(selector, pod["metadata"].get("labels") or {})
            and any(one["kind"] == owner for one in pod["metadata"].get("ownerReferences", []))
            and not is_finished(pod)
            and "deletionTimestamp" not in pod["metadata"]
        ]

    @cached_property
    def services(self) -> Sequence[Json]:
        """The Services that select its pods, ignoring role labels, which are set at run time."""
        found = []
        for service in self.around.all("services"):
            selector = service["spec"].get("selector") or {}
            lasting = {key: value for key, value in selector.items() if not is_role(key)}
            if lasting and lasting.items() <= self.labels.items():
                found.append(service)
        return found

    @property
    def balanced(self) -> Sequence[Json]:
        """Its Services with a cluster IP; the first headless one if there is none."""
        return [one for one in self.services if one["spec"].get("clusterIP") != "None"] or self.services[:1]

    def entry(self, container: Json, usual_port: int = 0) -> dict[str, Any]:
        """The profile keys that identify it and this container; the port only if it is not the usual one."""
        found: dict[str, Any] = {self.kind.lower(): self.name}
        if self.size != 1:
            found["replicas"] = self.size
        if container["name"] != self.containers[0]["name"]:
            found["container"] = container["name"]
        if usual_port and (port := port_of(container, usual_port)) != usual_port:
            found["port"] = port
        return found

    def reached(self, port: int, services: Sequence[Json] | None = None) -> dict[str, Any]:
        """The profile's `service` key for these Services (default: `balanced`), with ports that differ from `port`."""
        told = []
        for service in self.balanced if services is None else services:
            ports = [int(one["port"]) for one in service["spec"].get("ports", [])]
            more = f":{','.join(map(str, ports))}" if ports and ports != [port] else ""
            told.append(f"{service['metadata']['name']}{more}")
        return {"service": told if len(told) > 1 else told[0]} if told else {}

    def server(self, port: int, names: re.Pattern[str], other: int = 0) -> Json | None:
        """The container that listens on this port, or runs a program of such a name; None when there is none.

        What is looked at is the name of the image, that of the container, and its command. One that listens on the
        `other` port is something else, whatever it is called.
        """
        for container in self.containers:
            image = str(container.get("image", "")).rpartition("/")[2].partition("@")[0].partition(":")[0]
            words = " ".join([image, container["name"], *container.get("command", []), *container.get("args", [])])
            ports = [one["containerPort"] for one in container.get("ports", [])]
            known = port in ports or (names.search(words) and other not in ports)
            if known and not _HELPERS.search(f"{image} {container['name']}"):
                return dict(container)
        return None

    def is_replica_only(self, container: Json) -> bool:
        """Whether it is configured as a replica of another workload, as in some Helm charts."""
        modes = [value for name, value in self.settings(container).items() if name.endswith("REPLICATION_MODE")]
        return any(mode in COPYING for mode in modes)

    def settings(self, container: Json) -> Mapping[str, str]:
        """The variables of a container whose values are no secret."""
        found: dict[str, str] = {}
        for source in container.get("envFrom", []):
            found |= self._config_map(source.get("configMapRef", {}).get("name", ""))
        for variable in container.get("env", []):
            reference = variable.get("valueFrom", {}).get("configMapKeyRef", {})
            kept = self._config_map(reference.get("name", "")).get(reference.get("key", ""), "")
            found[variable["name"]] = str(variable.get("value") or kept)
        return found

    def text(self, container: Json) -> str:
        """Its command, and the files that it reads from ConfigMaps."""
        mounted = {one["name"] for one in container.get("volumeMounts", [])}
        kept = [one for one in self.template.get("volumes", []) if one["name"] in mounted and "configMap" in one]
        files = [text for one in kept for text in self._config_map(one["configMap"].get("name", "")).values()]
        return "\n".join([" ".join([*container.get("command", []), *container.get("args", [])]), *files])

    def password(self, container: Json, names: re.Pattern[str]) -> tuple[str, str]:
        """<secret>/<key> behind the first variable of such a name, and that name; both empty when there is none."""
        for variable in sorted(container.get("env", []), key=lambda one: "SUPER" not in one["name"]):
            name, reference = variable["name"].removesuffix("_FILE"), variable.get("valueFrom", {}).get("secretKeyRef")
            if names.fullmatch(name) and reference:
                return f"{reference['name']}/{reference['key']}", name
            if names.fullmatch(name) and (place := self._behind(container, str(variable.get("value", "")))):
                return place, name
        return "", ""

    def risks(self, container: Json, endangered: PromisesAtRisk) -> Iterator[str]:
        """What it lacks to stay available through pod loss, node loss and rollouts."""
        if self.size == 1:
            yield f"there is only one replica, so nothing can take over ({endangered.spare})"
        if "readinessProbe" not in container:
            yield f"no readiness probe: pods get requests before they can answer ({endangered.readiness})"
        if self.size > 1:
            yield from (f"{text} ({endangered.budget})" for text in self._budget_risks())
            yield from self.crowded(self.size - 1, endangered.machines)
        if endangered.volume and not self._has_lasting_volume(container):
            yield f"the data is not on a volume: it is gone with the pod ({endangered.volume})"

    def crowded(self, bearable: int, endangered: str) -> Iterator[str]:
        """Whether one node carries more pods than may be lost at once."""
        for machine, number in Counter(pod["spec"].get("nodeName", "") for pod in self.pods).most_common(1):
            if machine and number > bearable:
                all_of = "all" if number == self.size else f"{number} of"
                yield f"{all_of} {self.size} pods are on the node {machine}, and go with it ({endangered})"

    def strangers(self, service: Json) -> list[str]:
        """Running pods outside any workload, such as a Job's, that the Service also selects."""
        return [
            pod["metadata"]["name"]
            for pod in self.around.all("pods")
            if service["spec"]["selector"].items() <= (pod["metadata"].get("labels") or {}).items()
            and not any(one["kind"] in _CONTROLLERS for one in pod["metadata"].get("ownerReferences", []))
            and not is_finished(pod)
        ]

    def volume(self, container: Json) -> dict[str, Any]:
        """The volume of each pod, as a profile says it; empty when the workload makes none for them."""
        paths = {one["name"]: one["mountPath"] for one in container.get("volumeMounts", [])}
        for claim in self.body["spec"].get("volumeClaimTemplates", []):
            name, size = claim["metadata"]["name"], claim["spec"]["resources"]["requests"]["storage"]
            if name in paths:
                return {"volume": {"claim": name, "size": size, "path": paths[name]}}
        return {}

    def _config_map(self, name: str) -> Mapping[str, str]:
        maps = self.around.all("configmaps") if name else ()
        return next((one.get("data") or {} for one in maps if one["metadata"]["name"] == name), {})

    def _behind(self, container: Json, file: str) -> str:
        """<secret>/<key> of a file in a mounted Secret."""
        secrets = {one["name"]: one["secret"] for one in self.template.get("volumes", []) if "secret" in one}
        for mount in container.get("volumeMounts", []):
            if mount["name"] in secrets and file.startswith(f"{mount['mountPath'].rstrip('/')}/"):
                secret, path = secrets[mount["name"]], file.removeprefix(mount["mountPath"].rstrip("/")).strip("/")
                keys = {one["path"]: one["key"] for one in secret.get("items", [])}
                return f"{secret['secretName']}/{keys.get(path, path)}"
        return ""

    def _budget_risks(self) -> Iterator[str]:
        """Whether PodDisruptionBudgets allow a drain to evict all pods at once, or none ever."""
        known = [pod["metadata"].get("labels") or {} for pod in self.pods] or [self.labels]
        budgets = {
            one["metadata"]["name"]: one["spec"]
            for one in self.around.all("poddisruptionbudgets")
            if any(selects(one["spec"].get("selector") or {}, labels) for labels in known)
        }
        if not budgets:
            yield "no PodDisruptionBudget: a drain may evict all pods at once"
        for name, spec in budgets.items():
            least = spec.get("minAvailable", 0)
            keeps_all = least == "100%" or (isinstance(least, int) and least >= self.size)
            if keeps_all or spec.get("maxUnavailable") in (0, "0%"):
                yield f"the PodDisruptionBudget {name} allows no eviction: no node with one of its pods can be drained"

    def _has_lasting_volume(self, container: Json) -> bool:
        """Whether anything that the container mounts outlives its pod."""
        mounted = {one["name"] for one in container.get("volumeMounts", [])}
        claimed = {one["metadata"]["name"] for one in self.body["spec"].get("volumeClaimTemplates", [])}
        lasting = {one["name"] for one in self.template.get("volumes", []) if any(kind in one for kind in _PERSISTENT)}
        return bool(mounted & (claimed | lasting))


def workloads(around: Namespace) -> list[Workload]:
    """Every workload in the namespace with at least one replica."""
    found = [Workload(around, kind, body) for plural, kind in _KINDS.items() for body in around.all(plural)]
    return [one for one in found if one.size]


def port_of(container: Json, usual: int) -> int:
    """The port on which a container listens: the usual one, unless it names only others."""
    named = [int(one["containerPort"]) for one in container.get("ports", [])]
    return usual if usual in named or not named else named[0]


def is_role(label: str) -> bool:
    """Whether it is a role label, which a store's manager sets at run time."""
    return label.lower().endswith("role")
