"""Deploys example systems and waits until they are Ready; scales them to zero ("asleep") and back.

How a system describes itself: support/holdfast_lab/systems.py.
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
from holdfast.base.limits import patiently
from holdfast.base.progress import Steps
from holdfast.base.waiting import SYSTEM_CLOCK
from holdfast.clusters.asleep import AWAKE_SIZE
from holdfast.clusters.base import ImageArchive
from holdfast_lab import kubectl, manifests, ownership, secret_values
from holdfast_lab.deployed import BACKUPS, MISSING, READY_WITHIN_S, Deployed, Object
from holdfast_lab.embedded import system_images
from holdfast_lab.provider import LabProvider
from holdfast_lab.systems import ALL, SETUPS, SHIPPED, ExampleSystem, named

USUALLY_S = 50.0
RETURN_S = 15.0  # usually, after all nodes had lost their power
ASLEEP_S = 15.0  # usually, until the last program has ended in good order
# Annotations of the namespace: digests of the manifests and images last applied, and the sabotage that it carries.
STAMP = "holdfast.dev/delivered"
IMAGES = "holdfast.dev/images"
MARK = "holdfast.dev/sabotage"
# Annotation of a workload outside the system that a sabotage has scaled: its former replica count.
SIZE_BEFORE = "holdfast.dev/size-before"
STAMP_DIGITS = 12  # 48 bits tell versions apart


def archives(systems: Iterable[ExampleSystem], steps: Steps) -> list[ImageArchive]:
    """The images of systems and of the suite's own pods, built if need be."""
    return system_images.with_observer([system.folder for system in systems], steps)


def deliver(system: ExampleSystem, platform: LabProvider, steps: Steps, broken: str = "") -> None:
    """Applies a system and waits until it is Ready. Idempotent; scales up a system that is asleep.

    `broken` is the ID of the sabotage whose variant is deployed. A system still marked by an interrupted sabotage is
    removed first.
    """
    _Delivery(system, platform, broken).run(steps)


def deliver_all(wanted: Collection[ExampleSystem], platform: LabProvider, steps: Steps) -> None:
    """Deliver systems and set-ups one after the other. Set-ups that are not among them sleep from now on."""
    put_to_sleep([one for one in named(ALL, SETUPS) if one not in wanted], platform, steps)
    with ThreadPoolExecutor() as threads:  # mostly all is well, and each look waits for kubectl several times
        looks = [(one.system, threads.submit(one.is_well)) for one in _deliveries(wanted, platform)]
    for system, well in looks:
        if well.result():
            steps.say(f" ok {system.name} runs")
        else:
            deliver(system, platform, steps)


def awake(systems: Iterable[ExampleSystem], platform: LabProvider) -> list[ExampleSystem]:
    """Those that are deployed, and not wholly asleep."""
    return [each.system for each, _ in _running(systems, platform)]


def _running(systems: Iterable[ExampleSystem], platform: LabProvider) -> list[tuple[_Delivery, list[Object]]]:
    deliveries = _deliveries(systems, platform)
    present = deliveries[0].workloads_of_cluster() if deliveries else []
    return [(each, workloads) for each in deliveries if (workloads := each.awake_among(present))]


def put_to_sleep(systems: Iterable[ExampleSystem], platform: LabProvider, steps: Steps) -> None:
    """Scales systems to zero, keeping their data and remembering their replica counts.

    An HPA is inactive at zero replicas. Skips systems that are not deployed.
    """
    if not (running := _running(systems, platform)):
        return
    with steps.step(f"putting {', '.join(each.system.name for each, _ in running)} to sleep", usually_s=ASLEEP_S):
        for delivery, workloads in running:
            delivery.suspend(asleep=True)
            for workload in workloads:
                delivery.resize(workload, 0, awake=workload["spec"]["replicas"])
        for delivery, workloads in running:
            delivery.wait_until_empty(workloads)
            delivery.outside.stop()


def wake(systems: Iterable[ExampleSystem], platform: LabProvider, steps: Steps) -> None:
    """Restores the replica counts of sleeping systems, and waits until they are Ready."""
    for one in _scale_up(_deliveries(systems, platform)):
        with steps.step(f"waking {one.system.name}", usually_s=RETURN_S):
            one.wait()


def _scale_up(deliveries: Iterable[_Delivery]) -> list[_Delivery]:
    """Restores the replica counts of sleeping workloads, and returns the systems that had any.

    All StatefulSets come first: a local volume ties their pods to one node, which Deployments could fill.
    """
    asleep = [(each, workloads) for each in deliveries if (workloads := each.sleeping())]
    pairs = [(each, item) for each, workloads in asleep for item in workloads]
    for each, item in sorted(pairs, key=lambda pair: pair[1]["kind"] != "StatefulSet"):
        each.resize(item, int(item["metadata"]["annotations"][AWAKE_SIZE]), awake=None)
    for each, _ in asleep:
        each.suspend(asleep=False)
    return [each for each, _ in asleep]


@contextmanager
def only_awake(system: ExampleSystem, platform: LabProvider, steps: Steps) -> Iterator[None]:
    """Every other system sleeps during the block. Then the examples that were awake are woken, and set-ups sleep."""
    references, setups = named(ALL, SHIPPED if system.home == SETUPS else system.home), named(ALL, SETUPS)
    found = awake(references, platform)
    try:
        put_to_sleep([one for one in (*references, *setups) if one != system], platform, steps)
        yield
    finally:
        put_to_sleep(setups, platform, steps)
        wake(found, platform, steps)


def _deliveries(systems: Iterable[ExampleSystem], platform: LabProvider) -> list[_Delivery]:
    return [_Delivery(system, platform) for system in systems]


def mark(system: ExampleSystem, platform: LabProvider, sabotage: str) -> None:
    """Annotates the system's namespace with a sabotage, before it is applied."""
    _Delivery(system, platform).annotate(MARK, sabotage)


def unmark(system: ExampleSystem, platform: LabProvider) -> None:
    """Removes that annotation, after the sabotage is reverted."""
    _Delivery(system, platform).annotate(MARK, None)


def remove(system: ExampleSystem, platform: LabProvider) -> None:
    """Remove a system with everything in its namespace; a variant that lives in another one, too."""
    _Delivery(system, platform).remove()


def restore_sizes(platform: LabProvider) -> None:
    """Restores the replica counts of workloads outside the system that a sabotage has scaled."""
    listed = json.loads(kubectl.run(platform, ["get", "deployments", "-A", "-o", "json"]))["items"]
    for item in listed:
        before = item["metadata"].get("annotations", {}).get(SIZE_BEFORE)
        if before is not None:
            place = ["--namespace", item["metadata"]["namespace"]]
            workload = f"deployment/{item['metadata']['name']}"
            kubectl.run(platform, [*place, "scale", workload, f"--replicas={before}"])
            kubectl.run(platform, [*place, "annotate", workload, f"{SIZE_BEFORE}-"])
            kubectl.run(platform, [*place, "rollout", "status", workload, "--timeout=60s"], within=65)


@dataclass(frozen=True)
class _Delivery(Deployed):
    broken: str = ""

    def run(self, steps: Steps) -> None:
        ownership.refuse_foreign_namespace(self._all_namespaces(), self.system)
        if reason := self._reason_to_start_anew():
            steps.say(f"{self.system.name} {reason}; delivering it anew")
            restore_sizes(self.platform)
            self.remove()
        woken = _scale_up([self])  # before anything is looked at: 0 of 0 instances would count as ready
        if self.as_delivered():
            if woken or self.comes_back_by_itself():
                with steps.step(f"waiting until {self.system.name} is back", usually_s=RETURN_S):
                    self.wait()
            if not self.not_ready():
                steps.say(f" ok {self.system.name} runs")
                return
        with steps.step(f"delivering {self.system.name}", usually_s=USUALLY_S):
            self.apply()
            self.wait()

    def is_well(self) -> bool:
        """Whether a delivery would have nothing to do. Changes nothing."""
        present = self._namespace_annotations()
        if STAMP not in present or self._reason_to_start_anew(present) or self.not_ready(awake=True):
            return False
        return bool(present[STAMP] == self._stamp(self.rendered()))

    def _reason_to_start_anew(self, present: Object | None = None) -> str:
        """Why what is there cannot be reverted by applying the manifests again; empty when it can."""
        present = present or self._namespace_annotations()
        if STAMP in present and present.get(IMAGES) != self._images():
            return "runs images of another build"
        due = partial(secret_values.certificates_due, self.system.secrets)
        if STAMP in present and due({}) and due(self._present_secrets()):  # most systems have none
            return "lacks a certificate that is valid for long enough"
        if not self.broken and MARK in present:
            return f"carries the sabotage {present[MARK]}, whose proof was interrupted"
        return ""

    def _images(self) -> str:
        """Digest of the images that belong to this checkout."""
        built = system_images.archives(self.system.folder, Steps())
        return "".join(archive.digest for archive in built) + self.outside.digest()

    def remove(self) -> None:
        found = self._all_namespaces()
        if names := sorted(one["name"] for one in found if ownership.is_ours(one, self.system)):
            ownership.refuse_guests(self.workloads(), self.system)
            names += [one["name"] for one in found if ownership.is_made_for(one, self.system)]
            self._kubectl("delete", "namespace", *names, "--ignore-not-found", "--wait=true")
            if "module" in self.system.delivery:  # only a system with its own operator has cluster-scoped objects
                left = yaml.safe_dump_all(manifests.outside_of_namespaces(self.rendered()))
                self._kubectl("delete", "--ignore-not-found", "--wait=true", "-f", "-", stdin=left)
        self.outside.remove()

    def annotate(self, name: str, value: str | None) -> None:
        annotation = f"{name}-" if value is None else f"{name}={value}"  # a minus takes it away
        self._kubectl("annotate", "--overwrite", "namespace", self.system.namespace, annotation)

    def rendered(self) -> list[Object]:
        return manifests.rendered(self.system, self._kubectl)

    def as_delivered(self) -> bool:
        """Whether the last delivery was of these very manifests."""
        stamp = self._namespace_annotations().get(STAMP)
        return stamp is not None and stamp == self._stamp(self.rendered())

    def comes_back_by_itself(self) -> bool:
        """Whether the system only lacks pods whose nodes were just powered on."""
        lately = max(self.powered_since.values(), default=0.0) > time.time() - READY_WITHIN_S
        lacking = self.not_ready()
        return lately and bool(lacking) and not any(complaint.endswith(MISSING) for complaint in lacking)

    def _namespaces(self) -> list[Object]:
        """Where the system lives: its own namespace, and that of a variant whose proof was interrupted."""
        return [found for found in self._all_namespaces() if ownership.is_ours(found, self.system)]

    def _all_namespaces(self) -> list[Object]:
        return [item["metadata"] for item in json.loads(self._kubectl("get", "namespaces", "-o", "json"))["items"]]

    def _namespace_annotations(self) -> Object:
        return {key: value for found in self._namespaces() for key, value in found.get("annotations", {}).items()}

    @staticmethod
    def _stamp(documents: list[Object]) -> str:
        return hashlib.sha256(json.dumps(documents, sort_keys=True).encode()).hexdigest()[:STAMP_DIGITS]

    def apply(self) -> None:
        documents = self.rendered()
        stamp = self._stamp(documents)
        self.outside.prepare(is_new=lambda: STAMP not in self._namespace_annotations())
        self._apply([document for document in documents if document["kind"] == "Namespace"])
        if self.broken:
            self.annotate(MARK, self.broken)
        self._make_secrets()
        for job in self.system.delivery.get("jobs", []):
            self._in_namespace("delete", "job", self.system.called(job), "--ignore-not-found", "--wait=true")
        later = manifests.of_kinds_of_its_own(documents)
        self._apply([document for document in self._with_present_sizes(documents) if document not in later])
        if later:
            self._kubectl("wait", "--for=condition=Established", "customresourcedefinitions", "--all")
            for kind, name in self._parts:  # one that has failed is never tried again
                if kind == "Backup":
                    self._in_namespace("delete", BACKUPS, name, "--ignore-not-found")
            self._apply(later)
        self.annotate(IMAGES, self._images())
        self.annotate(STAMP, stamp)

    def _apply(self, documents: list[Object]) -> None:
        self._kubectl("apply", "--server-side", "--force-conflicts", "-f", "-", stdin=yaml.safe_dump_all(documents))

    def _with_present_sizes(self, documents: list[Object]) -> list[Object]:
        """Keeps the current replica count of workloads under an HPA.

        The count is repeated, not omitted: server-side apply resets an omitted field that it owns to 1.
        """
        present = json.loads(self._in_namespace("get", "deployments", "-o", "json"))["items"]
        sizes = {item["metadata"]["name"]: item["spec"]["replicas"] for item in present}
        steered = {d["spec"]["scaleTargetRef"]["name"] for d in documents if d["kind"] == "HorizontalPodAutoscaler"}
        for document in documents:
            name = document["metadata"]["name"]
            if document["kind"] == "Deployment" and name in steered & set(sizes):
                document["spec"]["replicas"] = sizes[name]
        return documents

    def _present_secrets(self) -> secret_values.Values:
        items = json.loads(self._in_namespace("get", "secrets", "-o", "json"))["items"]
        return {
            item["metadata"]["name"]: {
                key: base64.b64decode(value).decode(errors="replace") for key, value in item.get("data", {}).items()
            }
            for item in items
        }

    def _make_secrets(self) -> None:
        present = self._present_secrets()
        for name, values in secret_values.missing(self.system.secrets, present, self.system.namespace).items():
            body = {
                "apiVersion": "v1",
                "kind": "Secret",
                "metadata": {"name": name, "labels": {"app.kubernetes.io/part-of": self.system.name}},
                "stringData": values,
            }
            verb = ["patch", "secret", name, "--patch-file", "/dev/stdin"] if name in present else ["create", "-f", "-"]
            self._in_namespace(*verb, stdin=json.dumps(body))
        for name in self.system.delivery.get("restore_secrets", []):
            place, made = {"name": name, "namespace": f"{self.system.namespace}-restore"}, self._present_secrets()
            self._apply([{"apiVersion": "v1", "kind": "Secret", "metadata": place, "stringData": made[name]}])

    def wait(self) -> None:
        self.outside.start(self._present_secrets)
        within = patiently(READY_WITHIN_S)
        deadline = time.monotonic() + within
        while missing := self.not_ready():
            if time.monotonic() > deadline:
                raise Refusal(
                    f"{self.system.name} was not ready within {within:.0f} s: {', '.join(missing[:6])}.",
                    f"Look at `holdfast kubectl -n {self.system.namespace} get pods,events`.",
                    ExitCode.PLATFORM_FAILED,
                )
            SYSTEM_CLOCK.sleep(1.0)  # poll interval
