"""A workload with its related objects in the namespace, and the record of what was discovered."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property
from typing import Any

from holdfast.clusters.asleep import AWAKE_SIZE
from holdfast.discovery.hints import is_role, pattern
from holdfast.discovery.namespace import Namespace
from holdfast.discovery.sources import Sources
from holdfast.findings import rules
from holdfast.findings.change import Change
from holdfast.findings.finding import Finding, PromiseIds, Rule, as_findings
from holdfast.findings.scope import PromisesAtRisk, Subject
from holdfast.kube import Json, policies
from holdfast.kube.meshes import own_containers
from holdfast.kube.workloads import is_finished

_KINDS = {"deployments": "Deployment", "statefulsets": "StatefulSet", "daemonsets": "DaemonSet"}
_NO_WORKLOADS = {*_KINDS.values(), "ReplicaSet", "Job", "Node"}  # as owners of pods
_PERSISTENT = ("persistentVolumeClaim", "hostPath", "nfs")  # kinds of volumes that outlive a pod


@dataclass(frozen=True, slots=True)
class Data:
    """Of a store. `save` and `restore` are scripts for its container, to stdout and from stdin; empty: not known."""

    lasts: bool  # whether it outlives a pod
    container: str
    suffix: str  # of the file
    save: str
    restore: str
    remark: str = ""  # what else the restore does
    need_volume: Sequence[Rule] = ()  # whose change brings one with it


@dataclass(frozen=True, slots=True)
class Found:
    """Something that a profile can describe, in words and as the profile says it."""

    section: str  # of the profile; empty: it cannot be described there
    name: str
    what: str  # completes "<name> is ..."
    entry: Mapping[str, Any]
    risks: Sequence[str] = ()  # findings, or plain texts
    unseen: Sequence[str] = ()  # what cannot be checked without a run or a password
    comments: Mapping[str, str] = field(default_factory=dict)  # entry key -> YAML comment
    covers: Sequence[DeclaredWorkload] = ()  # the workloads that it accounts for, its poolers among them
    shut_out: Sequence[str] = ()  # NetworkPolicies that keep the observer out, each with the remedy
    ways: Sequence[str] = ()  # of a store: every way in, as `writes_to` names it
    clients: Sequence[DeclaredWorkload] = ()  # of a store outside the cluster: the workloads that name it
    # What mends a finding of its own technology in this installation; nothing where that is not known.
    changes: Mapping[Rule, Callable[[Finding], Sequence[Change]]] = field(default_factory=dict, compare=False)
    data: Data | None = field(default=None, compare=False)

    @property
    def findings(self) -> list[Finding]:
        return as_findings(self.risks, rules.OTHER)


@dataclass(frozen=True, eq=False)
class DeclaredWorkload:
    """A Deployment, StatefulSet or DaemonSet, or what an operator runs in their place."""

    around: Namespace
    kind: str
    body: Json
    others: Sequence[DeclaredWorkload] = ()  # of its kind, which are one with it: further members, or versions

    @property
    def parts(self) -> list[DeclaredWorkload]:
        return [self, *self.others]

    @property
    def names(self) -> list[str]:
        return [one.name for one in self.parts]

    @property
    def owner(self) -> str:
        """<Kind>/<name> of the custom resource that owns it; empty when none does."""
        return "".join(f"{one['kind']}/{one['name']}" for one in self.body["metadata"].get("ownerReferences", [])[:1])

    @property
    def is_stateful(self) -> bool:
        return bool(self.body["spec"].get("volumeClaimTemplates"))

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
        return int(awake or self.body["spec"].get("replicas", everywhere)) + sum(one.size for one in self.others)

    @property
    def template(self) -> Json:
        spec: Json = self.body["spec"]["template"]["spec"]
        return spec

    @property
    def containers(self) -> Sequence[Json]:
        return own_containers(self.template)

    @property
    def labels(self) -> Mapping[str, str]:
        found: Mapping[str, str] = self.body["spec"]["template"].get("metadata", {}).get("labels") or {}
        return found

    @cached_property
    def pods(self) -> Sequence[Json]:
        """Its pods, except finished and terminating ones."""
        sets = self.around.index("replicasets").by_name

        def owns(body: Json) -> bool:
            """The selector of a stable Deployment may match its canary, too. An unread ReplicaSet counts as own."""
            between = (name for kind, name in _owners(body) if kind == "ReplicaSet")
            return (self.kind, self.name) in _owners(body) or any(one not in sets or owns(sets[one]) for one in between)

        selected = self.around.index("pods").selected(self.body["spec"]["selector"])
        own = [pod for pod in selected if owns(pod) and _lives(pod)]
        return [*own, *(pod for one in self.others for pod in one.pods)]

    @cached_property
    def services(self) -> Sequence[Json]:
        """The Services that select its pods, or would as soon as one has the role that no pod has just now."""
        own, pods = {pod["metadata"]["name"] for pod in self.pods}, self.around.index("pods")

        def is_own(selector: Mapping[str, str]) -> bool:
            if any(selector.items() <= one.labels.items() for one in self.parts):
                return True
            behind = {pod["metadata"]["name"] for pod in pods.selected({"matchLabels": selector})}
            return not behind or not own.isdisjoint(behind)

        found = self.around.selecting("services", [one.labels for one in self.parts])
        return [service for service in found if is_own(service["spec"]["selector"])]

    def services_for(self, role: str) -> list[Json]:
        """Those that select only the pods that are "leading", or only those that are "copying"."""
        fits = pattern(f"any.{role}").fullmatch
        return [one for one in self.services if any(is_role(k) and fits(v) for k, v in one["spec"]["selector"].items())]

    def target(self, port: Json) -> int:
        """The container port behind a port of a Service."""
        named = {one.get("name", ""): one["containerPort"] for part in self.containers for one in part.get("ports", [])}
        target = port.get("targetPort") or port["port"]
        return int(named.get(target) or port["port"]) if isinstance(target, str) else int(target)

    def leading_to(self, port: int) -> list[Json]:
        """Its Services with a cluster IP that lead to this port; the first headless one if there is none."""
        found = [one for one in self.services if any(self.target(its) == port for its in one["spec"].get("ports", []))]
        return [one for one in found if one["spec"].get("clusterIP") != "None"] or found[:1]

    @property
    def balanced(self) -> Sequence[Json]:
        """Its Services with a cluster IP; the first headless one if there is none."""
        return [one for one in self.services if one["spec"].get("clusterIP") != "None"] or self.services[:1]

    def entry(self, container: Json, usual_port: int = 0) -> dict[str, Any]:
        """The profile keys that identify it and this container; the port only if it is not the usual one."""
        found: dict[str, Any] = {self.kind.lower(): self.names if self.others else self.name}
        if self.kind not in _KINDS.values():
            found = {"owner": f"{self.kind}/{self.name}"}
        if self.size != 1 or self.kind == "DaemonSet":  # nodes come and go
            found["replicas"] = {"at_least": 1} if self.kind == "DaemonSet" else self.size
        if container["name"] != self.containers[0]["name"]:
            found["container"] = container["name"]
        if usual_port and (port := port_of(container, usual_port)) != usual_port:
            found["port"] = port
        return found

    def reached(self, port: int, services: Sequence[Json] | None = None) -> dict[str, Any]:
        """The profile's `service` key for these Services (default: those to `port`), with ports that differ from it."""
        told = []
        for service in self.leading_to(port) if services is None else services:
            ports = service["spec"].get("ports", [])
            numbers = [int(one["port"]) for one in [one for one in ports if self.target(one) == port] or ports]
            more = f":{','.join(map(str, numbers))}" if numbers and numbers != [port] else ""
            told.append(f"{service['metadata']['name']}{more}")
        return {"service": told if len(told) > 1 else told[0]} if told else {}

    def server(self, port: int, names: re.Pattern[str], other: int = 0) -> Json | None:
        """The container that listens on this port, or runs a program of such a name; None when there is none.

        What is looked at is the name of the image, that of the container, and its command. One that listens on the
        `other` port is something else, whatever it is called.
        """
        for container in self.containers:
            words = f"{program_of(container)} {self.sources(container).command}"
            ports = [one["containerPort"] for one in container.get("ports", [])]
            known = port in ports or (names.search(words.replace("\n", " ")) and other not in ports)
            idles = not ports and not self.services and pattern("any.clients").search(words)
            helps = idles or pattern("any.helpers").search(program_of(container))
            if known and not helps and not self._is_private(container):
                return dict(container)
        return None

    def _is_private(self, container: Json) -> bool:
        """Whether it is a sidecar of an application: Services lead to the Deployment, but none to this container."""
        if self.kind != "Deployment" or container["name"] == self.containers[0]["name"]:
            return False
        public = {self.target(port) for service in self.services for port in service["spec"].get("ports", [])}
        return bool(public) and public <= {one["containerPort"] for one in self.containers[0].get("ports", [])}

    def is_replica_only(self, container: Json) -> bool:
        """Whether it is configured as a replica of another workload, as in some Helm charts."""
        settings = self.settings(container)
        modes = [settings[name] for name in filter(pattern("any.replication_mode").fullmatch, settings)]
        return any(map(pattern("any.copying").fullmatch, modes))

    def sources(self, container: Json) -> Sources:
        return Sources(self.around, self.template, container)

    def settings(self, container: Json) -> Mapping[str, str]:
        """The variables of a container whose values are no secret."""
        return self.sources(container).settings

    def text(self, container: Json, but: re.Pattern[str] | None = None) -> str:
        """Its image, the files that it or an init container reads, its variables as NAME=value, and its command.

        That is the order in which they override each other. `but`: names of files to leave out.
        """
        own, early = self.sources(container), map(self.sources, self.template.get("initContainers", []))
        variables = (f"{name}={value}" for name, value in own.settings.items())
        files = dict.fromkeys(one.files(but) for one in (*early, own))
        return "\n".join([program_of(container), *files, *variables, own.command])

    def password(self, container: Json, names: Sequence[str]) -> tuple[str, str]:
        """See `Sources.credential`. An init container may get it in its place, and write a file."""
        early = [self.sources(one).credential(names) for one in self.template.get("initContainers", [])]
        found = [self.sources(container).credential(names), *(one for one in early if "/" in one[0])]
        return next((one for one in found if one[0]), ("", ""))

    def kinship(self, other: DeclaredWorkload) -> int:
        """How much speaks for both belonging to one installation: owner, name, labels, or that it names the other."""
        shared = [
            key for key, _ in self.labels.items() & other.labels.items() if pattern("any.release_labels").fullmatch(key)
        ]
        names = "|".join(re.escape(one["metadata"]["name"]) for one in (other.body, *other.services))
        said = re.search(rf"(?<![\w-])({names})(-\d+)?(?![\w-])", "\n".join(map(self.text, self.containers)))
        return 4 * bool(said) + 4 * bool(self.owner and self.owner == other.owner) + len(shared)

    def shut_out(self, *ports: int) -> list[str]:
        """The NetworkPolicies that keep the observer from these ports, with the remedy."""
        there = self.around.all("networkpolicies")
        labels = [pod["metadata"].get("labels") or {} for pod in self.pods] or [self.labels] if there else []
        return list(
            dict.fromkeys(filter(None, (policies.shut_out(self.around.name, there, one, ports) for one in labels)))
        )

    def risks(self, container: Json, endangered: PromisesAtRisk) -> Iterator[Finding]:
        """Yield the findings that any workload can have. They are defined in findings/rules.py."""
        return rules.ANY_WORKLOAD.findings(Subject(self, container, endangered))

    def crowded(self, bearable: int, endangered: PromiseIds) -> Iterator[Finding]:
        """Yield a finding if one node has more than `bearable` of the workload's pods."""
        return rules.detect_crowded_node(self, bearable, endangered)

    def separately(self) -> list[DeclaredWorkload]:
        """Return this workload and each of the `others`, each with only its own pods."""
        return [replace(part, others=()) for part in self.parts]

    def strangers(self, service: Json) -> list[str]:
        """Running pods outside any workload, such as a Job's, that the Service also selects."""
        return [
            pod["metadata"]["name"]
            for pod in self.around.index("pods").selected({"matchLabels": service["spec"]["selector"]})
            if {kind for kind, _ in _owners(pod)} <= {"Job"} and not is_finished(pod)
        ]

    def volume(self, container: Json) -> dict[str, Any]:
        """The volume of each pod, as a profile says it; empty when the workload makes none for them."""
        paths = {one["name"]: one["mountPath"] for one in container.get("volumeMounts", [])}
        for claim in () if self.others else self.body["spec"].get("volumeClaimTemplates", []):
            name, size = claim["metadata"]["name"], claim["spec"]["resources"]["requests"]["storage"]
            if name in paths:
                return {"volume": {"claim": name, "size": size, "path": paths[name]}}
        return {}

    def has_lasting_volume(self, container: Json) -> bool:
        """Whether anything that the container mounts outlives its pod."""
        return bool(self.lasting_paths(container))

    def lasting_paths(self, container: Json) -> list[str]:
        """Where the container mounts something that outlives its pod."""
        claimed = {one["metadata"]["name"] for one in self.body["spec"].get("volumeClaimTemplates", [])}
        lasting = {one["name"] for one in self.template.get("volumes", []) if any(kind in one for kind in _PERSISTENT)}
        return [one["mountPath"] for one in container.get("volumeMounts", []) if one["name"] in claimed | lasting]


def workloads(around: Namespace) -> list[DeclaredWorkload]:
    """Every workload in the namespace with at least one replica."""
    found = [DeclaredWorkload(around, kind, body) for plural, kind in _KINDS.items() for body in around.all(plural)]
    return [one for one in (*found, *_of_other_owners(around)) if one.size]


def _of_other_owners(around: Namespace) -> Iterator[DeclaredWorkload]:
    """Custom resources that own ReplicaSets or pods, each as if it were a Deployment."""
    owned: dict[tuple[str, str], list[Json]] = {}
    for body in (*around.all("replicasets"), *filter(_lives, around.all("pods"))):
        for owner in (one for one in _owners(body) if one[0] not in _NO_WORKLOADS):
            owned.setdefault(owner, []).append(body)
    for (kind, name), bodies in owned.items():
        sets = sorted((one["spec"] for one in bodies if "template" in one["spec"]), key=lambda one: -one["replicas"])
        first = sets[0]["template"] if sets else bodies[0]
        every = [one["metadata"].get("labels") or {} for one in ([first] if sets else bodies)]
        labels = {key: value for key, value in every[0].items() if all(one.get(key) == value for one in every)}
        selector = {"matchLabels": {key: value for key, value in labels.items() if "hash" not in key}}
        template = {"metadata": {"labels": labels}, "spec": first["spec"]}
        size = sum(one["replicas"] for one in sets) if sets else len(bodies)
        spec = {"replicas": size, "selector": selector, "template": template}
        yield DeclaredWorkload(around, kind, {"metadata": {"name": name}, "spec": spec})


def merged(several: Sequence[DeclaredWorkload]) -> DeclaredWorkload:
    """As one; those of another kind than the first, which a profile cannot name beside it, are left out."""
    first = several[0]
    others = [one for one in several[1:] if one.kind == first.kind in ("Deployment", "StatefulSet")]
    return replace(first, others=others) if others else first


def nearest(one: DeclaredWorkload, candidates: Sequence[DeclaredWorkload]) -> DeclaredWorkload | None:
    """The one to which it belongs, if anything says so or there is no other."""
    best = max(candidates, key=one.kinship, default=None)
    return best if best and (len(candidates) == 1 or one.kinship(best)) else None


def program_of(container: Json) -> str:
    """The name of its image, then its own."""
    image = str(container.get("image", "")).rpartition("/")[2].partition("@")[0].partition(":")[0]
    return f"{image} {container['name']}"


def _owners(body: Json) -> list[tuple[str, str]]:
    return [(one["kind"], one["name"]) for one in body["metadata"].get("ownerReferences", [])]


def _lives(pod: Json) -> bool:
    return not is_finished(pod) and "deletionTimestamp" not in pod["metadata"]


def port_of(container: Json, usual: int) -> int:
    """The port on which a container listens: the usual one, unless it names only others."""
    named = [int(one["containerPort"]) for one in container.get("ports", [])]
    return usual if usual in named or not named else named[0]
