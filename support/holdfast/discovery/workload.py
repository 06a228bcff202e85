"""A workload with its related objects in the namespace, and the record of what was discovered."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property
from typing import Any

from holdfast.base.explanation import Complaint
from holdfast.clusters.asleep import FORMER_REPLICAS_ANNOTATION
from holdfast.discovery.hints import is_role_label, pattern
from holdfast.discovery.namespace import Namespace
from holdfast.discovery.sources import Sources
from holdfast.findings import rules
from holdfast.findings.change import Change
from holdfast.findings.finding import Finding, Rule, as_findings
from holdfast.findings.scope import DetectionTarget, PromisesAtRisk
from holdfast.kube import Json, policies
from holdfast.kube.meshes import containers_without_sidecars
from holdfast.kube.workloads import is_finished

_KINDS = {"deployments": "Deployment", "statefulsets": "StatefulSet", "daemonsets": "DaemonSet"}
_BUILT_IN_OWNERS = {*_KINDS.values(), "ReplicaSet", "Job", "Node"}  # as owners of pods
_PERSISTENT_VOLUME_KINDS = ("persistentVolumeClaim", "hostPath", "nfs")  # kinds of volumes that outlive a pod


@dataclass(frozen=True, slots=True)
class StoreData:
    """Whether a store's data is persistent, and how to back it up before a fix replaces its pod.

    `save` and `restore` are shell scripts for its container, which write to stdout and read from stdin. They are empty
    if no such script is known.
    """

    lasts: bool  # whether it outlives a pod
    container: str
    suffix: str  # of the backup file
    save: str
    restore: str
    remark: str = ""  # what else the restore does
    need_volume: Sequence[Rule] = ()  # the rules whose fix adds a volume


@dataclass(frozen=True, slots=True)
class DiscoveredComponent:
    """A discovered store, website or workload, with its description, its proposed profile entry and its findings."""

    section: str  # of the profile; empty if it cannot be put into a profile
    name: str
    what: str  # completes "<name> is ..."
    entry: Mapping[str, Any]
    risks: Sequence[Complaint] = ()  # findings, or plain texts
    unseen: Sequence[str] = ()  # what cannot be checked without a run or a password
    comments: Mapping[str, str] = field(default_factory=dict)  # entry key -> YAML comment
    covers: Sequence[DeclaredWorkload] = ()  # the workloads that it accounts for, its poolers among them
    shut_out: Sequence[str] = ()  # NetworkPolicies that keep the observer out, each with the remedy
    write_endpoints: Sequence[str] = ()  # a store's endpoints, in the notation of `writes_to`
    clients: Sequence[DeclaredWorkload] = ()  # the workloads that refer to an external store
    # Builders of the technology-specific fixes for this installation. They return no changes if no fix is known.
    changes: Mapping[Rule, Callable[[Finding], Sequence[Change]]] = field(default_factory=dict, compare=False)
    data: StoreData | None = field(default=None, compare=False)
    proxies: Sequence[DeclaredWorkload] = ()  # a store's poolers and proxies, which get entries under `workloads`
    # Entry key -> a value that is drafted commented out because it is a guess, and the comment above it.
    guesses: Mapping[str, tuple[Any, str]] = field(default_factory=dict)

    @property
    def findings(self) -> list[Finding]:
        """The `risks` as Finding objects. Plain texts get a generic rule."""
        return as_findings(self.risks, rules.OTHER)


@dataclass(frozen=True, eq=False)
class DeclaredWorkload:
    """A Deployment, StatefulSet or DaemonSet, or what an operator runs in their place."""

    around: Namespace
    kind: str
    body: Json
    others: Sequence[DeclaredWorkload] = ()  # workloads of the same kind merged into it: further members, or versions

    @property
    def parts(self) -> list[DeclaredWorkload]:
        """This workload and those that were merged into it."""
        return [self, *self.others]

    @property
    def names(self) -> list[str]:
        """The Kubernetes names of this workload and of those that were merged into it."""
        return [part.name for part in self.parts]

    @property
    def owner(self) -> str:
        """`<Kind>/<name>` of the resource that owns the workload, or "" if it has no owner."""
        owners = _owners(self.body)
        return "/".join(owners[0]) if owners else ""

    @property
    def is_stateful(self) -> bool:
        """Whether the workload has volumeClaimTemplates."""
        return bool(self.body["spec"].get("volumeClaimTemplates"))

    @property
    def name(self) -> str:
        return str(self.body["metadata"]["name"])

    @property
    def asleep(self) -> bool:
        """Whether holdfast has scaled it to zero, and will scale it up for a run."""
        return FORMER_REPLICAS_ANNOTATION in (self.body["metadata"].get("annotations") or {})

    @property
    def size(self) -> int:
        """The desired number of replicas, or the original number if holdfast has scaled the workload to zero."""
        original = (self.body["metadata"].get("annotations") or {}).get(FORMER_REPLICAS_ANNOTATION)
        scheduled = self.body.get("status", {}).get("desiredNumberScheduled", 1)  # of a DaemonSet
        return int(original or self.body["spec"].get("replicas", scheduled)) + sum(other.size for other in self.others)

    @property
    def template(self) -> Json:
        """The pod spec in the workload's template."""
        spec: Json = self.body["spec"]["template"]["spec"]
        return spec

    @property
    def containers(self) -> Sequence[Json]:
        """The containers of the pod template, without those of a service mesh."""
        return containers_without_sidecars(self.template)

    @property
    def labels(self) -> Mapping[str, str]:
        """The labels of the pod template."""
        labels: Mapping[str, str] = self.body["spec"]["template"].get("metadata", {}).get("labels") or {}
        return labels

    @cached_property
    def pods(self) -> Sequence[Json]:
        """The workload's pods, except finished and terminating ones."""
        replica_sets = self.around.index("replicasets").by_name

        def owns(body: Json) -> bool:
            """Return whether this workload owns the pod or ReplicaSet. If a ReplicaSet is unreadable, assume so.

            The selector is not enough, because that of a stable Deployment may match its canary too.
            """
            parents = (name for kind, name in _owners(body) if kind == "ReplicaSet")
            return (self.kind, self.name) in _owners(body) or any(
                name not in replica_sets or owns(replica_sets[name]) for name in parents
            )

        selected = self.around.index("pods").selected(self.body["spec"]["selector"])
        pods = [pod for pod in selected if owns(pod) and _is_live(pod)]
        for other in self.others:
            pods.extend(other.pods)
        return pods

    @cached_property
    def services(self) -> Sequence[Json]:
        """The Services that select the workload's pods, including those for a role that no pod has right now."""
        pod_names, pods = {pod["metadata"]["name"] for pod in self.pods}, self.around.index("pods")

        def selects_workload(selector: Mapping[str, str]) -> bool:
            """Return whether a selector matches this workload's template or pods, or matches no pod at all."""
            if any(selector.items() <= part.labels.items() for part in self.parts):
                return True
            selected = {pod["metadata"]["name"] for pod in pods.selected({"matchLabels": selector})}
            return not selected or not pod_names.isdisjoint(selected)

        candidates = self.around.selecting("services", [part.labels for part in self.parts])
        return [service for service in candidates if selects_workload(service["spec"]["selector"])]

    @cached_property
    def active_services(self) -> Sequence[Json]:
        """The Services that send requests to the workload's pods as they are labelled now."""
        label_sets = [part.labels for part in self.parts] + [pod["metadata"].get("labels") or {} for pod in self.pods]
        active: list[Json] = []
        for service in self.services:
            selector, ports = service["spec"]["selector"], service["spec"].get("ports")
            is_selected = any(selector.items() <= labels.items() for labels in label_sets)
            if is_selected and (not ports or any(map(self.receives, ports))):
                active.append(service)
        return active

    def receives(self, port: Json) -> bool:
        """Return False if a Service port names a target port that the pods lack, so that Kubernetes skips them."""
        specs = [self.template, *(pod["spec"] for pod in self.pods[:1])]  # a pod may have injected containers
        return any(_has_target_port(spec, port) for spec in specs)

    def container_with_port(self, port: int) -> Json | None:
        """Return the container that declares this port, or None."""
        for container in self.containers:
            if any(declared["containerPort"] == port for declared in container.get("ports", [])):
                return container
        return None

    def services_for(self, role: str) -> list[Json]:
        """Return the Services that select only the primary (`role` "primary") or only replicas ("replica")."""
        matches_role = pattern(f"any.{role}").fullmatch
        services: list[Json] = []
        for service in self.services:
            if any(is_role_label(key) and matches_role(value) for key, value in service["spec"]["selector"].items()):
                services.append(service)
        return services

    def primary_label(self) -> tuple[str, str] | None:
        """Return the key and value of the label that marks the primary, on a pod or in a Service's selector."""
        label_sets = [pod["metadata"].get("labels") or {} for pod in self.pods]
        label_sets += [service["spec"]["selector"] for service in self.services]
        for labels in label_sets:
            for key, value in labels.items():
                if pattern("any.primary").fullmatch(value) and is_role_label(key):
                    return key, value
        return None

    @property
    def release_names(self) -> list[str]:
        """The names of the Helm release or the operator's cluster that the pods' labels give."""
        return [value for key, value in self.labels.items() if pattern("any.release_labels").fullmatch(key)]

    def target(self, port: Json) -> int:
        """Return the number of the container port that a Service port forwards to."""
        by_name: dict[str, int] = {}
        for container in self.containers:
            for declared in container.get("ports", []):
                by_name[declared.get("name", "")] = declared["containerPort"]
        target = port.get("targetPort") or port["port"]
        return int(by_name.get(target) or port["port"]) if isinstance(target, str) else int(target)

    def services_to_port(self, port: int) -> list[Json]:
        """Return the Services with a cluster IP that forward to this container port, or else the first headless one."""
        services: list[Json] = []
        for service in self.services:
            if port in map(self.target, service["spec"].get("ports", [])):
                services.append(service)
        return [service for service in services if service["spec"].get("clusterIP") != "None"] or services[:1]

    @property
    def cluster_ip_services(self) -> Sequence[Json]:
        """The workload's Services that have a cluster IP, or else its first headless one."""
        return [service for service in self.services if service["spec"].get("clusterIP") != "None"] or self.services[:1]

    def entry(self, container: Json, usual_port: int = 0) -> dict[str, Any]:
        """Return the profile keys that identify the workload and this container.

        The key `port` is omitted if it equals `usual_port`.
        """
        keys: dict[str, Any] = {self.kind.lower(): self.names if self.others else self.name}
        if self.kind not in _KINDS.values():
            keys = {"owner": f"{self.kind}/{self.name}"}
        if self.kind == "DaemonSet":  # nodes come and go
            keys["replicas"] = {"at_least": 1}
        elif self.size != 1:
            keys["replicas"] = self.size
        if container["name"] != self.containers[0]["name"]:
            keys["container"] = container["name"]
        if usual_port and (port := port_of(container, usual_port)) != usual_port:
            keys["port"] = port
        return keys

    def service_entry(self, port: int, services: Sequence[Json] | None = None) -> dict[str, Any]:
        """Return the profile's `service` key for these Services, by default those that forward to `port`.

        A Service's port numbers are appended to its name if they differ from `port`.
        """
        if services is None:
            services = self.services_to_port(port)
        names: list[str] = []
        for service in services:
            ports = service["spec"].get("ports", [])
            matching = [service_port for service_port in ports if self.target(service_port) == port]
            numbers = [int(service_port["port"]) for service_port in matching or ports]
            suffix = f":{','.join(map(str, numbers))}" if numbers and numbers != [port] else ""
            names.append(f"{service['metadata']['name']}{suffix}")
        if not names:
            return {}
        return {"service": names if len(names) > 1 else names[0]}

    def server(self, port: int, names: re.Pattern[str], other: int = 0) -> Json | None:
        """Return the container that runs a store's server, or None if there is none.

        It either listens on `port`, or its image, name or command matches `names` and it does not listen on the port
        `other`. Exporters, idle clients and an application's private sidecars are ignored.
        """
        for container in self.containers:
            signature = f"{program_of(container)} {self.sources(container).command}"
            ports = [declared["containerPort"] for declared in container.get("ports", [])]
            matches = port in ports or (names.search(signature.replace("\n", " ")) and other not in ports)
            is_idle_client = not ports and not self.services and pattern("any.clients").search(signature)
            is_helper = is_idle_client or pattern("any.helpers").search(program_of(container))
            if matches and not is_helper and not self._is_private_sidecar(container):
                return dict(container)
        return None

    def _is_private_sidecar(self, container: Json) -> bool:
        """Return whether this is a sidecar of a Deployment whose Services lead only to its first container."""
        if self.kind != "Deployment" or container["name"] == self.containers[0]["name"]:
            return False
        exposed: set[int] = set()
        for service in self.services:
            exposed.update(map(self.target, service["spec"].get("ports", [])))
        return bool(exposed) and exposed <= {port["containerPort"] for port in self.containers[0].get("ports", [])}

    def is_replica_only(self, container: Json) -> bool:
        """Return whether the container is configured as a replica of another workload, as in some Helm charts."""
        settings = self.settings(container)
        modes = [settings[name] for name in filter(pattern("any.replication_mode").fullmatch, settings)]
        return any(map(pattern("any.replica").fullmatch, modes))

    def sources(self, container: Json) -> Sources:
        """Return a reader for a container's environment variables, mounted files and Secret references."""
        return Sources(self.around, self.template, container)

    def settings(self, container: Json) -> Mapping[str, str]:
        """Return a container's environment variables. Values from a Secret are empty."""
        return self.sources(container).settings

    def text(self, container: Json, but: re.Pattern[str] | None = None) -> str:
        """Return a container's whole configuration as one text, for pattern matching.

        It has the image, the files that the container or an init container mounts, the variables as NAME=value, and the
        command, so later parts override earlier ones. Files whose names match `but` are left out.
        """
        main, init_sources = self.sources(container), map(self.sources, self.template.get("initContainers", []))
        variables = (f"{name}={value}" for name, value in main.settings.items())
        files = dict.fromkeys(sources.files(but) for sources in (*init_sources, main))
        return "\n".join([program_of(container), *files, *variables, main.command])

    def password(self, container: Json, names: Sequence[str]) -> tuple[str, str]:
        """Find the password variable that matches one of the patterns `names`.

        Return its reference (`<secret>/<key>` or `env:NAME`) and its name, or two empty strings. An init container's
        Secret counts too, because it may write the password to a file for the server.
        """
        reference, variable = self.sources(container).credential(names)
        if reference:
            return reference, variable
        for init_container in self.template.get("initContainers", []):
            reference, variable = self.sources(init_container).credential(names)
            if "/" in reference:
                return reference, variable
        return "", ""

    def relatedness(self, other: DeclaredWorkload) -> int:
        """Return a score for how likely both workloads belong to one installation, or 0 if nothing suggests it.

        It counts a shared owner, shared release labels, and a mention of `other` in this workload's configuration.
        """
        shared = [
            key for key, _ in self.labels.items() & other.labels.items() if pattern("any.release_labels").fullmatch(key)
        ]
        names = "|".join(re.escape(body["metadata"]["name"]) for body in (other.body, *other.services))
        mentions_other = re.search(rf"(?<![\w-])({names})(-\d+)?(?![\w-])", "\n".join(map(self.text, self.containers)))
        score = len(shared)
        if mentions_other:
            score += 4
        if self.owner and self.owner == other.owner:
            score += 4
        return score

    def policy_warnings(self, *ports: int) -> list[str]:
        """Return warnings, each with a fix, about NetworkPolicies that block the observer from these ports."""
        network_policies = self.around.all("networkpolicies")
        if not network_policies:
            return []
        label_sets = [pod["metadata"].get("labels") or {} for pod in self.pods] or [self.labels]
        warnings = (
            policies.why_observer_blocked(self.around.name, network_policies, labels, ports) for labels in label_sets
        )
        return list(dict.fromkeys(filter(None, warnings)))

    def risks(self, container: Json, endangered: PromisesAtRisk) -> Iterator[Finding]:
        """Yield the findings that any workload can have. They are defined in findings/rules.py."""
        return rules.ANY_WORKLOAD.findings(DetectionTarget(self, container, endangered))

    def separately(self) -> list[DeclaredWorkload]:
        """Return this workload and each of the `others`, each with only its own pods."""
        return [replace(part, others=()) for part in self.parts]

    def foreign_pod_names(self, service: Json) -> list[str]:
        """Return the names of the running Job pods and ownerless pods to which the Service also sends requests."""
        ports = service["spec"].get("ports") or [{}]
        return [
            pod["metadata"]["name"]
            for pod in self.around.index("pods").selected({"matchLabels": service["spec"]["selector"]})
            if {kind for kind, _ in _owners(pod)} <= {"Job"}
            and not is_finished(pod)
            and any(_has_target_port(pod["spec"], port) for port in ports)
        ]

    def volume(self, container: Json) -> dict[str, Any]:
        """Return the profile's `volume` key for the first claim template that the container mounts, or {}."""
        paths = {mount["name"]: mount["mountPath"] for mount in container.get("volumeMounts", [])}
        for claim in () if self.others else self.body["spec"].get("volumeClaimTemplates", []):
            name, size = claim["metadata"]["name"], claim["spec"]["resources"]["requests"]["storage"]
            if name in paths:
                return {"volume": {"claim": name, "size": size, "path": paths[name]}}
        return {}

    def has_lasting_volume(self, container: Json) -> bool:
        """Return whether the container mounts any persistent storage."""
        return bool(self.lasting_paths(container))

    def lasting_paths(self, container: Json) -> list[str]:
        """Return the paths at which the container mounts persistent storage."""
        claimed = {claim["metadata"]["name"] for claim in self.body["spec"].get("volumeClaimTemplates", [])}
        persistent = {
            volume["name"]
            for volume in self.template.get("volumes", [])
            if any(kind in volume for kind in _PERSISTENT_VOLUME_KINDS)
        }
        return [
            mount["mountPath"] for mount in container.get("volumeMounts", []) if mount["name"] in claimed | persistent
        ]


def workloads(namespace: Namespace) -> list[DeclaredWorkload]:
    """Return every workload in the namespace that has at least one replica."""
    candidates: list[DeclaredWorkload] = []
    for plural, kind in _KINDS.items():
        candidates.extend(DeclaredWorkload(namespace, kind, body) for body in namespace.all(plural))
    candidates.extend(_custom_resource_workloads(namespace))
    return [workload for workload in candidates if workload.size]


def _custom_resource_workloads(namespace: Namespace) -> Iterator[DeclaredWorkload]:
    """Yield the custom resources that own ReplicaSets or pods, each modelled as if it were a Deployment."""
    owned: dict[tuple[str, str], list[Json]] = {}
    for body in (*namespace.all("replicasets"), *filter(_is_live, namespace.all("pods"))):
        for kind, name in _owners(body):
            if kind not in _BUILT_IN_OWNERS:
                owned.setdefault((kind, name), []).append(body)
    for (kind, name), bodies in owned.items():
        replica_sets = [body["spec"] for body in bodies if "template" in body["spec"]]
        if replica_sets:
            largest = max(replica_sets, key=lambda replica_set: replica_set["replicas"])
            pods = [largest["template"]]
            size = sum(replica_set["replicas"] for replica_set in replica_sets)
        else:
            pods = bodies
            size = len(bodies)
        label_sets = [pod["metadata"].get("labels") or {} for pod in pods]
        labels = {
            key: value for key, value in label_sets[0].items() if all(other.get(key) == value for other in label_sets)
        }
        selector = {"matchLabels": {key: value for key, value in labels.items() if "hash" not in key}}
        template = {"metadata": {"labels": labels}, "spec": pods[0]["spec"]}
        spec = {"replicas": size, "selector": selector, "template": template}
        yield DeclaredWorkload(namespace, kind, {"metadata": {"name": name}, "spec": spec})


def merge_workloads(several: Sequence[DeclaredWorkload]) -> DeclaredWorkload:
    """Combine several Deployments or several StatefulSets into one workload.

    Those of another kind than the first are left out, because one profile entry cannot mix kinds.
    """
    first = several[0]
    if first.kind not in ("Deployment", "StatefulSet"):
        return first
    others = [workload for workload in several[1:] if workload.kind == first.kind]
    return replace(first, others=others) if others else first


def most_related(one: DeclaredWorkload, candidates: Sequence[DeclaredWorkload]) -> DeclaredWorkload | None:
    """Return the candidate that is most closely related to the workload `one`, or the only candidate, or None."""
    best = max(candidates, key=one.relatedness, default=None)
    return best if best and (len(candidates) == 1 or one.relatedness(best)) else None


def program_of(container: Json) -> str:
    """Return "<image name> <container name>", without the image's registry and tag."""
    image = str(container.get("image", "")).rpartition("/")[2].partition("@")[0].partition(":")[0]
    return f"{image} {container['name']}"


def _owners(body: Json) -> list[tuple[str, str]]:
    """Return the kind and name of each of an object's owners."""
    return [(owner["kind"], owner["name"]) for owner in body["metadata"].get("ownerReferences", [])]


def _has_target_port(pod_spec: Json, port: Json) -> bool:
    """Return whether a Service port's target is a number, or the name of one of the pod's ports."""
    target = port.get("targetPort")
    if not target or not isinstance(target, str) or target.isdigit():
        return True
    for container in (*pod_spec.get("containers", []), *pod_spec.get("initContainers", [])):
        if any(declared.get("name") == target for declared in container.get("ports", [])):
            return True
    return False


def _is_live(pod: Json) -> bool:
    """Return whether a pod is neither finished nor terminating."""
    return not is_finished(pod) and "deletionTimestamp" not in pod["metadata"]


def port_of(container: Json, usual: int) -> int:
    """Return the default port `usual`, or the container's first port if it declares only other ports."""
    declared = [int(port["containerPort"]) for port in container.get("ports", [])]
    return usual if usual in declared or not declared else declared[0]
