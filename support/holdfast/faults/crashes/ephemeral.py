"""An ephemeral container that shares a container's PID namespace and user, and runs the crash agent."""

from __future__ import annotations

import json
import re
import secrets
from dataclasses import dataclass
from pathlib import Path

lazy from hamcrest import equal_to

from holdfast.base.errors import Skipped
from holdfast.base.waiting import Deadline
from holdfast.faults.processes import ContainerRef
from holdfast.kube.admission import skip_if_denied
from holdfast.kube.client import Cluster
from holdfast.kube.errors import ApiError
from holdfast.kube.execution import ExecResult
from holdfast.kube.kinds import Json
from holdfast.kube.rbac import Permission
from holdfast.profiles.observer import ObserverSection
lazy from holdfast.faults.proof import FaultFailed, wait_for_evidence

_AGENT_SOURCE = Path(__file__).with_name("agent.py").read_text(encoding="utf-8")
_NAME = "holdfast-crash"
_LIFETIME_S = 180  # the container ends with its target, or after this time if the run dies first
_START_S = 60.0  # the observer has already pulled the image on every node
_COMMAND_S = 20.0
_FALLBACK_UID = 10001  # used until the target's user is known, because the `restricted` level rejects root
_VERIFIES_PULLS_SINCE = (1, 35)  # from this version on, KubeletEnsureSecretPulledImages is the default
_PULL_ERRORS = ("ErrImagePull", "ImagePullBackOff", "ErrImageNeverPull")
_PULL_FIX = "add a Secret for that registry to the pod's imagePullSecrets, or name a public image in `observer.image`"
_SHELL_FIX = "start the server with an init process, in an image that has a shell"
_COPIED_FROM_TARGET = ("capabilities", "seLinuxOptions", "appArmorProfile")


def ephemeral_container_permission(namespace: str) -> Permission:
    """Return the RBAC permission to add an ephemeral container."""
    return Permission("patch", "pods", namespace, "ephemeralcontainers")


@dataclass(frozen=True, slots=True)
class CrashAgent:
    """A running ephemeral container from which `agent.py` can kill the container `place`."""

    place: ContainerRef
    name: str
    target_id: str  # the target container's runtime id if the PID namespace is shared, or else empty

    def run(self, cluster: Cluster, *arguments: str) -> ExecResult:
        """Run `agent.py` in the container with these arguments."""
        command = ["python3", "-I", "-S", "-c", _AGENT_SOURCE, *arguments, self.target_id]
        return cluster.exec(self.place.namespace, self.place.pod, command, container=self.name, within=_COMMAND_S)


def attach(cluster: Cluster, place: ContainerRef, image: str, why_needed: str) -> CrashAgent:
    """Start an ephemeral container that can kill the target container.

    Raise Skipped without the RBAC permission. Its message includes `why_needed`.
    """
    permission = ephemeral_container_permission(place.namespace)
    if not cluster.allowed(permission.verb, permission.kind, permission.namespace, permission.subresource):
        raise Skipped(
            f"a real crash needs an ephemeral container, because {why_needed}, and this account may not {permission}: "
            "`holdfast rights` prints the roles to grant"
        )
    pod = cluster.get("pods", place.pod, place.namespace)
    declared_owner = _declared_owner(pod, place.container)
    agent = _start(cluster, pod, place, image, declared_owner)

    result = agent.run(cluster, "look")
    if result.code:
        raise FaultFailed(f"{place} cannot be crashed: {(result.stderr or result.stdout).strip()}")
    ids = json.loads(result.stdout)
    actual_owner = (ids["user"], ids["group"])
    if actual_owner == declared_owner:
        return agent
    # The image's USER or its entrypoint has chosen another user, and the agent must run as that one.
    return _start(cluster, pod, place, image, actual_owner)


def _start(cluster: Cluster, pod: Json, place: ContainerRef, image: str, owner: tuple[int, int]) -> CrashAgent:
    """Add an ephemeral container with this uid and gid, and wait until it runs."""
    try:
        name = add(cluster, pod, place, image, owner)
    except ApiError as error:
        raise FaultFailed(f"could not add the ephemeral container for a crash to {place}: {error}") from error

    def read_state(_: Deadline) -> str:
        state = status_of(cluster.get("pods", place.pod, place.namespace), name).get("state", {})
        _raise_if_start_failed(state, place, image)
        return next(iter(state), "not started")

    wait_for_evidence(read_state, equal_to("running"), _START_S, f"The ephemeral container {name} must run in {place}")
    target_id = ""
    if pod["spec"].get("shareProcessNamespace") or pod["spec"].get("hostPID"):
        target_id = status_of(pod, place.container)["containerID"].rpartition("/")[2]
    return CrashAgent(place, name, target_id)


def _raise_if_start_failed(state: Json, place: ContainerRef, image: str) -> None:
    details = state.get("terminated") or state.get("waiting") or {}
    reason = details.get("reason", "")
    if reason in _PULL_ERRORS:
        message = details.get("message") or reason
        raise Skipped(
            f"a crash needs an ephemeral container, and {place.pod} cannot pull {image} ({message}): {_PULL_FIX}"
        )
    if "terminated" in state or "Err" in reason or "BackOff" in reason:
        raise FaultFailed(
            f"The ephemeral container for the crash of {place} failed to start: {details.get('reason')}, "
            f"{details.get('message', 'no message')}. Set observer.image to an image that has Python."
        )


def add(cluster: Cluster, pod: Json, place: ContainerRef, image: str, owner: tuple[int, int] | None = None) -> str:
    """Add the ephemeral container to the pod's spec, and return its name. Raise ApiError or NotAdmitted."""
    owner = owner or _declared_owner(pod, place.container)
    name = f"{_NAME}-{secrets.token_hex(3)}"
    change = {"spec": {"ephemeralContainers": [ephemeral_container_spec(pod, place.container, name, image, owner)]}}
    with skip_if_denied("the ephemeral container for a crash", instead=_SHELL_FIX):
        cluster.patch("pods", place.pod, change, place.namespace, how="strategic", subresource="ephemeralcontainers")
    return name


def ephemeral_container_spec(pod: Json, container: str, name: str, image: str, owner: tuple[int, int]) -> Json:
    """Return the spec of the ephemeral container.

    It has no more privileges than its target, so Pod Security admits it wherever it has admitted the pod.
    """
    uid, gid = owner
    target_context = container_spec_of(pod, container).get("securityContext", {})
    context = {key: target_context[key] for key in _COPIED_FROM_TARGET if key in target_context}
    if "seccompProfile" in target_context:
        context["seccompProfile"] = {"type": "RuntimeDefault"}
    context |= {
        "runAsUser": uid,
        "runAsGroup": gid,
        "runAsNonRoot": uid != 0,
        "allowPrivilegeEscalation": False,
        "readOnlyRootFilesystem": True,
    }
    return {
        "name": name,
        "image": image,
        "imagePullPolicy": "IfNotPresent",
        "targetContainerName": container,
        "command": ["python3", "-I", "-S", "-c", f"import time; time.sleep({_LIFETIME_S})  # {_NAME}"],
        "securityContext": context,
    }


def pull_warning(cluster: Cluster, pod: Json, source: ObserverSection) -> str:
    """Return why this pod probably cannot use the image that the observer has pulled, or an empty string."""
    pull_secrets = {secret.get("name") for secret in pod["spec"].get("imagePullSecrets") or []}
    if not source.pull_secret or source.pull_secret in pull_secrets:
        return ""
    version = tuple(int(number) for number in re.findall(r"\d+", cluster.version())[:2])
    if version < _VERIFIES_PULLS_SINCE:
        return ""
    return f"the kubelet gives {source.image} only to pods that can pull it themselves: {_PULL_FIX}"


def container_spec_of(pod: Json, container: str) -> Json:
    """Return the spec of a pod's container or native sidecar."""
    specs: list[Json] = [*pod["spec"]["containers"], *pod["spec"].get("initContainers", [])]
    return next(spec for spec in specs if spec["name"] == container)


def status_of(pod: Json, container: str) -> Json:
    """Return the status of a container of any kind, or an empty dictionary if it has none yet."""
    for key in ("containerStatuses", "initContainerStatuses", "ephemeralContainerStatuses"):
        statuses: list[Json] = pod.get("status", {}).get(key, [])
        for status in statuses:
            if status["name"] == container:
                return status
    return {}


def _declared_owner(pod: Json, container: str) -> tuple[int, int]:
    """Return the container's uid and gid, as far as the pod's status and spec show them."""
    context = pod["spec"].get("securityContext", {}) | container_spec_of(pod, container).get("securityContext", {})
    reported = status_of(pod, container).get("user", {}).get("linux", {})  # from Kubernetes 1.33 and containerd 2
    uid = reported.get("uid", context.get("runAsUser", _FALLBACK_UID))
    gid = reported.get("gid", context.get("runAsGroup", uid))
    return uid, gid
