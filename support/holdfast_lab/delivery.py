"""Deploys example systems, waits until they are ready, and scales them to zero and back.

See `holdfast_lab.systems` for the files that describe a system.
"""

from __future__ import annotations

import base64
import hashlib
import json
import time
from collections.abc import Collection, Iterable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from dataclasses import dataclass
from functools import partial

import yaml

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.limits import scale_timeout
from holdfast.base.progress import ProgressReporter
from holdfast.base.waiting import SYSTEM_CLOCK
from holdfast.clusters.asleep import FORMER_REPLICAS_ANNOTATION
from holdfast_lab import kubectl, manifests, ownership, secret_values
from holdfast_lab.deployed import BACKUPS, MISSING, READY_WITHIN_S, DeployedSystem, Object
from holdfast_lab.embedded import system_images
from holdfast_lab.provider import LabProvider
from holdfast_lab.recipes import ImageSet
from holdfast_lab.systems import ALL, SETUPS, SHIPPED, ExampleSystem, named

# Typical durations, for progress messages.
TYPICAL_DEPLOY_S = 50.0
TYPICAL_RESTART_S = 15.0  # until a system is ready again after all nodes lost power
TYPICAL_SCALE_DOWN_S = 15.0  # until the last pod has shut down gracefully
# Namespace annotations: the digests of the manifests and images last applied, and the id of the active sabotage.
MANIFESTS_ANNOTATION = "holdfast.dev/delivered"
IMAGES_ANNOTATION = "holdfast.dev/images"
SABOTAGE_ANNOTATION = "holdfast.dev/sabotage"
# Annotation of a workload outside the system that a sabotage has scaled: its former replica count.
ORIGINAL_REPLICAS_ANNOTATION = "holdfast.dev/size-before"
DIGEST_LENGTH = 12  # 48 bits are enough to distinguish versions


def images(systems: Iterable[ExampleSystem], steps: ProgressReporter) -> list[ImageSet]:
    """Return the images of these systems and of holdfast's observer."""
    return system_images.with_observer([system.folder for system in systems], steps)


def deploy(system: ExampleSystem, platform: LabProvider, steps: ProgressReporter, sabotage_id: str = "") -> None:
    """Deploy a system and wait until it is ready. Idempotent; a system that is scaled to zero is scaled up.

    `sabotage_id` is the id of the sabotage that is being deployed, if any. A system that still has a sabotage from an
    interrupted `holdfast prove` is removed first.
    """
    _Deployer(system, platform, sabotage_id).run(steps)


def deploy_all(systems: Collection[ExampleSystem], platform: LabProvider, steps: ProgressReporter) -> None:
    """Deploy these example systems and set-ups one at a time, and scale all other set-ups to zero."""
    scale_to_zero([setup for setup in named(ALL, SETUPS) if setup not in systems], platform, steps)
    # Check in parallel: usually everything is up to date, and each check waits for kustomize.
    with ThreadPoolExecutor() as pool:
        checks = [
            (deployer.system, pool.submit(deployer.is_up_to_date)) for deployer in _create_deployers(systems, platform)
        ]
    for system, up_to_date in checks:
        if up_to_date.result():
            steps.say(f" ok {system.name} is running")
        else:
            deploy(system, platform, steps)


def running_systems(systems: Iterable[ExampleSystem], platform: LabProvider) -> list[ExampleSystem]:
    """Return the systems that are deployed and have at least one workload that holdfast has not scaled to zero."""
    return [deployer.system for deployer, _ in _find_running_workloads(systems, platform)]


def _find_running_workloads(
    systems: Iterable[ExampleSystem], platform: LabProvider
) -> list[tuple[_Deployer, list[Object]]]:
    """Return the deployer and the running workloads of each system that has any."""
    deployers = _create_deployers(systems, platform)
    all_workloads = deployers[0].workloads_of_cluster() if deployers else []
    return [(deployer, workloads) for deployer in deployers if (workloads := deployer.filter_running(all_workloads))]


def scale_to_zero(systems: Iterable[ExampleSystem], platform: LabProvider, steps: ProgressReporter) -> None:
    """Scale systems to zero, keeping their data and recording their replica counts.

    Systems that are not deployed are skipped. HPAs need no change, because they are inactive at zero replicas.
    """
    if not (running := _find_running_workloads(systems, platform)):
        return
    names = ", ".join(deployer.system.name for deployer, _ in running)
    with steps.step(f"scaling {names} to zero", usually_s=TYPICAL_SCALE_DOWN_S):
        for deployer, workloads in running:
            deployer.suspend_cronjobs(suspended=True)
            for workload in workloads:
                deployer.scale_workload(workload, 0, saved_replicas=workload["spec"]["replicas"])
        for deployer, workloads in running:
            deployer.wait_until_pods_gone(workloads)
            deployer.outside.stop()


def scale_up(systems: Iterable[ExampleSystem], platform: LabProvider, steps: ProgressReporter) -> None:
    """Restore the replica counts of systems that were scaled to zero, and wait until they are ready."""
    for deployer in _scale_up(_create_deployers(systems, platform)):
        with steps.step(f"scaling up {deployer.system.name}", usually_s=TYPICAL_RESTART_S):
            deployer.wait()


def _scale_up(deployers: Iterable[_Deployer]) -> list[_Deployer]:
    """Restore the replica counts of workloads that were scaled to zero, and return the deployers that had any.

    All StatefulSets come first: a local volume ties their pods to one node, which Deployments could fill.
    """
    scaled_down: list[_Deployer] = []
    to_restore: list[tuple[_Deployer, Object]] = []
    for deployer in deployers:
        if workloads := deployer.scaled_down_workloads():
            scaled_down.append(deployer)
            to_restore.extend((deployer, workload) for workload in workloads)
    for deployer, workload in sorted(to_restore, key=lambda pair: pair[1]["kind"] != "StatefulSet"):
        deployer.scale_workload(
            workload, int(workload["metadata"]["annotations"][FORMER_REPLICAS_ANNOTATION]), saved_replicas=None
        )
    for deployer in scaled_down:
        deployer.suspend_cronjobs(suspended=False)
    return scaled_down


@contextmanager
def run_exclusively(system: ExampleSystem, platform: LabProvider, steps: ProgressReporter) -> Iterator[None]:
    """Scale every other system to zero for the duration of the block.

    Afterwards, scale up the example applications that were running before. The set-ups, which are the small test
    fixtures that `holdfast up --with` deploys, are all scaled to zero.
    """
    examples_folder = SHIPPED if system.home == SETUPS else system.home
    examples = named(ALL, examples_folder)
    setups = named(ALL, SETUPS)
    previously_running = running_systems(examples, platform)
    try:
        scale_to_zero([other for other in (*examples, *setups) if other != system], platform, steps)
        yield
    finally:
        scale_to_zero(setups, platform, steps)
        scale_up(previously_running, platform, steps)


def _create_deployers(systems: Iterable[ExampleSystem], platform: LabProvider) -> list[_Deployer]:
    return [_Deployer(system, platform) for system in systems]


def mark_sabotaged(system: ExampleSystem, platform: LabProvider, sabotage: str) -> None:
    """Record a sabotage's id in an annotation on the system's namespace. Call this before applying the sabotage."""
    _Deployer(system, platform).annotate(SABOTAGE_ANNOTATION, sabotage)


def unmark_sabotaged(system: ExampleSystem, platform: LabProvider) -> None:
    """Remove the sabotage annotation from the system's namespace. Call this after reverting the sabotage."""
    _Deployer(system, platform).annotate(SABOTAGE_ANNOTATION, None)


def remove(system: ExampleSystem, platform: LabProvider) -> None:
    """Delete a system's namespace with everything in it, including any variant deployed to another namespace."""
    _Deployer(system, platform).remove()


def restore_replica_counts(platform: LabProvider) -> None:
    """Restore the replica count of every Deployment in the cluster that a sabotage has scaled."""
    deployments = json.loads(kubectl.run(platform, ["get", "deployments", "-A", "-o", "json"]))["items"]
    for deployment in deployments:
        replicas = deployment["metadata"].get("annotations", {}).get(ORIGINAL_REPLICAS_ANNOTATION)
        if replicas is not None:
            namespace_flags = ["--namespace", deployment["metadata"]["namespace"]]
            workload = f"deployment/{deployment['metadata']['name']}"
            kubectl.run(platform, [*namespace_flags, "scale", workload, f"--replicas={replicas}"])
            kubectl.run(platform, [*namespace_flags, "annotate", workload, f"{ORIGINAL_REPLICAS_ANNOTATION}-"])
            kubectl.run(platform, [*namespace_flags, "rollout", "status", workload, "--timeout=60s"], within=65)


@dataclass(frozen=True)
class _Deployer(DeployedSystem):
    """Deploys, updates and removes one example system."""

    sabotage_id: str = ""

    def run(self, steps: ProgressReporter) -> None:
        """Deploy the system unless it is already up to date, and wait until it is ready."""
        ownership.require_no_foreign_namespace(self._all_namespaces(), self.system)
        if reason := self._reason_to_recreate():
            steps.say(f"{self.system.name} {reason}; removing and redeploying it")
            restore_replica_counts(self.platform)
            self.remove()
        scaled_up = _scale_up([self])  # before checking readiness, because 0 of 0 replicas would count as ready
        if self.manifests_unchanged():
            if scaled_up or self.is_recovering_from_power_cut():
                with steps.step(f"waiting until {self.system.name} is ready again", usually_s=TYPICAL_RESTART_S):
                    self.wait()
            if not self.readiness_problems():
                steps.say(f" ok {self.system.name} is running")
                return
        with steps.step(f"deploying {self.system.name}", usually_s=TYPICAL_DEPLOY_S):
            self.apply()
            self.wait()

    def is_up_to_date(self) -> bool:
        """Return whether the system is deployed, up to date and ready. Does not change the cluster."""
        annotations = self._namespace_annotations()
        if (
            MANIFESTS_ANNOTATION not in annotations
            or self._reason_to_recreate(annotations)
            or self.readiness_problems(require_scaled_up=True)
        ):
            return False
        return bool(annotations[MANIFESTS_ANNOTATION] == self._manifests_digest(self.rendered()))

    def _reason_to_recreate(self, annotations: Object | None = None) -> str:
        """Return why the system must be removed before it is deployed, or "" if reapplying its manifests is enough.

        `annotations` are those of its namespace, and are fetched if not given.
        """
        annotations = annotations or self._namespace_annotations()
        if MANIFESTS_ANNOTATION in annotations and annotations.get(IMAGES_ANNOTATION) != self._images_digest():
            return "is running images from a different build"
        needs_certificates = partial(secret_values.certificates_need_renewal, self.system.secrets)
        # Most systems have no certificates. The call with {} detects that without reading their Secrets.
        if MANIFESTS_ANNOTATION in annotations and needs_certificates({}) and needs_certificates(self._read_secrets()):
            return "has a missing or expiring certificate"
        if not self.sabotage_id and SABOTAGE_ANNOTATION in annotations:
            return f"still has the sabotage {annotations[SABOTAGE_ANNOTATION]} from an interrupted `holdfast prove`"
        return ""

    def _images_digest(self) -> str:
        """Return a digest of the system's images and external servers, as built from this checkout."""
        image_sets = system_images.of_system(self.system.folder, ProgressReporter())
        return "".join(image_set.key() for image_set in image_sets) + self.outside.digest()

    def remove(self) -> None:
        """Delete the system's namespaces, its cluster-scoped objects and its servers outside the cluster."""
        namespaces = self._all_namespaces()
        names = sorted(namespace["name"] for namespace in namespaces if ownership.belongs_to(namespace, self.system))
        if names:
            ownership.require_no_foreign_workloads(self.workloads(), self.system)
            names += [
                namespace["name"] for namespace in namespaces if ownership.is_restore_namespace(namespace, self.system)
            ]
            # Only a system with its own operator has cluster-scoped objects.
            shared = manifests.find_cluster_scoped(self.rendered()) if "module" in self.system.delivery else []
            ownership.require_no_foreign_resources(self._custom_resources(shared), names, self.system)
            self._kubectl("delete", "namespace", *names, "--ignore-not-found", "--wait=true")
            if shared:
                self._kubectl(
                    "delete", "--ignore-not-found", "--wait=true", "-f", "-", stdin=yaml.safe_dump_all(shared)
                )
        self.outside.remove()

    def _custom_resources(self, documents: list[Object]) -> list[Object]:
        """Return the objects in the cluster whose kinds the CustomResourceDefinitions among these manifests define."""
        names = [item["metadata"]["name"] for item in documents if item["kind"] == "CustomResourceDefinition"]
        if not names:
            return []
        installed = self._kubectl("get", "customresourcedefinitions", *names, "--ignore-not-found", "-o", "name")
        kinds = [name.rpartition("/")[2] for name in installed.split()]
        return json.loads(self._kubectl("get", ",".join(kinds), "-A", "-o", "json"))["items"] if kinds else []

    def annotate(self, name: str, value: str | None) -> None:
        """Set an annotation on the system's namespace, or remove it if `value` is None."""
        annotation = f"{name}-" if value is None else f"{name}={value}"
        self._kubectl("annotate", "--overwrite", "namespace", self.system.namespace, annotation)

    def rendered(self) -> list[Object]:
        """Render the system's kustomization and return the Kubernetes objects."""
        return manifests.render_system(self.system, self._kubectl)

    def manifests_unchanged(self) -> bool:
        """Return whether the manifests are unchanged since they were last applied."""
        applied_digest = self._namespace_annotations().get(MANIFESTS_ANNOTATION)
        return applied_digest is not None and applied_digest == self._manifests_digest(self.rendered())

    def is_recovering_from_power_cut(self) -> bool:
        """Return whether the system is probably still restarting after a node was recently powered on.

        That is the case if all its workloads exist, but some are not ready.
        """
        recently_powered_on = max(self.node_start_times.values(), default=0.0) > time.time() - READY_WITHIN_S
        problems = self.readiness_problems()
        return recently_powered_on and bool(problems) and not any(problem.endswith(MISSING) for problem in problems)

    def _system_namespaces(self) -> list[Object]:
        """Return the metadata of the system's namespaces, including any left by an interrupted `holdfast prove`."""
        return [namespace for namespace in self._all_namespaces() if ownership.belongs_to(namespace, self.system)]

    def _all_namespaces(self) -> list[Object]:
        """Return the metadata of every namespace in the cluster."""
        return [item["metadata"] for item in self._list("namespaces")]

    def _namespace_annotations(self) -> Object:
        """Return the merged annotations of the system's namespaces."""
        annotations: Object = {}
        for namespace in self._system_namespaces():
            annotations.update(namespace.get("annotations", {}))
        return annotations

    @staticmethod
    def _manifests_digest(documents: list[Object]) -> str:
        return hashlib.sha256(json.dumps(documents, sort_keys=True).encode()).hexdigest()[:DIGEST_LENGTH]

    def apply(self) -> None:
        """Create the system's Secrets, apply its manifests, and record their digest on the namespace."""
        documents = self.rendered()
        digest = self._manifests_digest(documents)
        self.outside.prepare(is_new=lambda: MANIFESTS_ANNOTATION not in self._namespace_annotations())
        self._apply([document for document in documents if document["kind"] == "Namespace"])
        if self.sabotage_id:
            self.annotate(SABOTAGE_ANNOTATION, self.sabotage_id)
        self._create_secrets()
        for job in self.system.delivery.get("jobs", []):
            self._kubectl_in_namespace(
                "delete", "job", self.system.prefixed_name(job), "--ignore-not-found", "--wait=true"
            )
        custom_resources = manifests.find_custom_resources(documents)
        self._apply(
            [document for document in self._keep_autoscaled_replicas(documents) if document not in custom_resources]
        )
        if custom_resources:
            self._kubectl("wait", "--for=condition=Established", "customresourcedefinitions", "--all")
            # Delete old Backups, because the operator never retries a failed one.
            for kind, name in self._awaited_objects:
                if kind == "Backup":
                    self._kubectl_in_namespace("delete", BACKUPS, name, "--ignore-not-found")
            self._apply(custom_resources)
        self.annotate(IMAGES_ANNOTATION, self._images_digest())
        self.annotate(MANIFESTS_ANNOTATION, digest)

    def _apply(self, documents: list[Object]) -> None:
        self._kubectl("apply", "--server-side", "--force-conflicts", "-f", "-", stdin=yaml.safe_dump_all(documents))

    def _keep_autoscaled_replicas(self, documents: list[Object]) -> list[Object]:
        """Copy the current replica count into the manifest of each Deployment that an HPA controls.

        The count cannot be omitted: server-side apply resets an omitted field that it owns to 1.
        """
        deployments = self._list_in_namespace("deployments")
        replicas = {item["metadata"]["name"]: item["spec"]["replicas"] for item in deployments}
        autoscaled = {
            document["spec"]["scaleTargetRef"]["name"]
            for document in documents
            if document["kind"] == "HorizontalPodAutoscaler"
        }
        for document in documents:
            name = document["metadata"]["name"]
            if document["kind"] == "Deployment" and name in autoscaled & set(replicas):
                document["spec"]["replicas"] = replicas[name]
        return documents

    def _read_secrets(self) -> secret_values.Values:
        """Return the decoded values of the Secrets in the system's namespace, by Secret name and key."""
        values: secret_values.Values = {}
        for secret in self._list_in_namespace("secrets"):
            values[secret["metadata"]["name"]] = {
                key: base64.b64decode(value).decode(errors="replace") for key, value in secret.get("data", {}).items()
            }
        return values

    def _create_secrets(self) -> None:
        """Generate missing Secret values, and copy the Secrets that restore tests need to the restore namespace."""
        existing = self._read_secrets()
        generated = secret_values.generate_missing(self.system.secrets, existing, self.system.namespace)
        for name, values in generated.items():
            body = {
                "apiVersion": "v1",
                "kind": "Secret",
                "metadata": {"name": name, "labels": {"app.kubernetes.io/part-of": self.system.name}},
                "stringData": values,
            }
            command = (
                ["patch", "secret", name, "--patch-file", "/dev/stdin"] if name in existing else ["create", "-f", "-"]
            )
            self._kubectl_in_namespace(*command, stdin=json.dumps(body))
        for name in self.system.delivery.get("restore_secrets", []):
            metadata = {"name": name, "namespace": f"{self.system.namespace}-restore"}
            values = self._read_secrets()[name]
            self._apply([{"apiVersion": "v1", "kind": "Secret", "metadata": metadata, "stringData": values}])

    def wait(self) -> None:
        """Start any servers outside the cluster, and wait until the system is ready. Raises Refusal on timeout."""
        self.outside.start(self._read_secrets)
        timeout = scale_timeout(READY_WITHIN_S)
        deadline = time.monotonic() + timeout
        while problems := self.readiness_problems():
            if time.monotonic() > deadline:
                raise Refusal(
                    f"{self.system.name} was not ready within {timeout:.0f} s: {', '.join(problems[:6])}.",
                    f"Check `holdfast kubectl -n {self.system.namespace} get pods,events`.",
                    ExitCode.PLATFORM_FAILED,
                )
            SYSTEM_CLOCK.sleep(0.5)  # poll interval
