"""Stops one container in each of some pods, and keeps it down for a time. The pods stay, with their volumes.

Scaling down cannot choose a pod, and the kubelet restarts a killed container at once. But a pod's image may be
changed. The kubelet then stops the container gracefully, and with an invalid name it neither pulls nor starts another.
"""

from __future__ import annotations

import contextlib
from collections.abc import Sequence
from dataclasses import dataclass, field

lazy from hamcrest import equal_to

from holdfast.base.errors import Skipped
from holdfast.base.waiting import Deadline
from holdfast.faults import effects
from holdfast.faults.changes import SpecChange, reverted_object_names
from holdfast.faults.processes import ContainerRef, container_state, require_pod_ready
from holdfast.faults.spec import BaseFault, DryRunner, DryRunTarget, FaultSpec
from holdfast.kube import Cluster, Json, NotFound
from holdfast.kube.rbac import Permission
lazy from holdfast.faults.intents import Remedy
lazy from holdfast.faults.proof import FaultFailed, wait_for_evidence

INVALID_IMAGE = "holdfast.invalid/STOPPED"  # a repository's name must be in lower case
_PATCH_PODS = Permission("patch", "pods")


def _dry_run(runner: DryRunner, target: DryRunTarget) -> None:
    def send(dry: Cluster) -> None:
        pod = dry.get("pods", target.pod, target.namespace)
        _image_change(target.namespace, pod, pod["spec"]["containers"][0]["name"]).inject(dry, "strategic")

    runner.request(f"a change of the image of {target.pod}", _PATCH_PODS, send)


def _image_change(namespace: str, pod: Json, container: str) -> SpecChange:
    return SpecChange(namespace, "pods", pod, "containers", [{"name": container, "image": INVALID_IMAGE}])


@dataclass(slots=True)
class PodsHeldDown(BaseFault):
    """Gives these containers an invalid image until it is reverted."""

    spec = FaultSpec(
        kind="pods-held-down",
        mechanism="API (invalid image in the pod)",
        effects=effects.STOPS_CONTAINER,
        permissions=(),  # an account without the optional group `stops` of rbac.yaml skips this fault
        dry_run=_dry_run,
    )

    places: Sequence[ContainerRef]
    seconds: float
    _changes: Sequence[SpecChange] = field(default=(), init=False, repr=False, compare=False)

    @property
    def namespace(self) -> str:
        return self.places[0].namespace

    @property
    def target(self) -> str:
        return ", ".join(f"the container {place.container} of {place}" for place in self.places)

    def precheck(self, cluster: Cluster) -> str:
        """Raise Refusal unless the pods are Ready, and Skipped if they could not be stopped or would not come back."""
        if not cluster.allowed("patch", "pods", self.namespace):
            raise Skipped(
                f"to keep a pod stopped, this account must be allowed to patch pods in {self.namespace}: "
                "`holdfast rights` prints the roles to grant"
            )
        changes = []
        for place in self.places:
            pod = cluster.get("pods", place.pod, place.namespace)
            require_pod_ready(place.pod, pod)
            if pod["spec"].get("restartPolicy", "Always") != "Always":
                raise Skipped(f"the restartPolicy of {place.pod} is not Always, so it might not start again")
            if all(container["name"] != place.container for container in pod["spec"]["containers"]):
                raise Skipped(f"{place.pod} has no container {place.container}: correct `container` in the profile")
            changes.append(_image_change(place.namespace, pod, place.container))
        self._changes = changes
        return "running"

    def remedies(self) -> Sequence[Remedy]:
        """Return the revert steps that restore the images."""
        return [change.remedy for change in self._changes]

    def undone(self, cluster: Cluster) -> list[str]:
        """Return the pods that an operator has repaired or replaced."""
        return reverted_object_names(self._changes, cluster)

    def rehearse(self, dry: Cluster) -> None:
        for change in self._changes:
            change.rehearse(dry, "strategic")

    def inject(self, cluster: Cluster) -> None:
        for change in self._changes:
            change.inject(cluster, "strategic")

    def verify_injected(self, cluster: Cluster, within: float) -> str:
        """Wait until the kubelet reports that none of the containers runs."""

        def still_running(_: Deadline) -> list[str]:
            return [place.pod for place in self.places if container_state(cluster, place).container_id]

        reason = f"The kubelet must stop {self.target}; a server may first wait for its clients, up to its grace period"
        wait_for_evidence(still_running, equal_to([]), min(within, self.seconds), reason)
        return f"the kubelet has stopped {self.target}, and cannot start it with the image {INVALID_IMAGE}"

    def revert(self, cluster: Cluster) -> None:
        """Restore the images, so that the kubelet starts the containers."""
        for change in self._changes:
            change.revert(cluster)

    def verify_reverted(self, cluster: Cluster, within: float) -> str:
        """Check that no pod has the invalid image. The scenario itself checks that they become ready."""
        del within
        for change in self._changes:
            with contextlib.suppress(NotFound):
                containers = change.read(cluster)["spec"]["containers"]
                if any(container["image"] == INVALID_IMAGE for container in containers):
                    raise FaultFailed(f"{change.name} still has the image {INVALID_IMAGE}")
        return f"{self.target} has its own image again"
