"""Fills a persistent volume, so that writes fail with ENOSPC."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field

lazy from hamcrest import equal_to, greater_than

from holdfast.base.errors import Refusal, unsafe_target
from holdfast.base.waiting import Deadline
from holdfast.faults import effects
from holdfast.faults.processes import ContainerRef, ExecFault, container_state
from holdfast.faults.spec import EXEC_IN_PODS, FaultSpec
from holdfast.kube import Json
from holdfast.kube.client import Cluster
from holdfast.kube.errors import ApiError
from holdfast.kube.execution import ExecResult
from holdfast.kube.quantities import amount
from holdfast.kube.workloads import claims_of
lazy from holdfast.faults.intents import InContainer, Remedy
lazy from holdfast.faults.node_agent.program import mounts
lazy from holdfast.faults.proof import FaultFailed, wait_for_evidence

_FILLER = ".holdfast-full"  # the filler file in the volume's root; a second file takes the last blocks
_COMMAND_TIMEOUT_S = 30.0  # allocating a gibibyte takes milliseconds, but the last blocks are really written
_REVERT_TIMEOUT_S = 60.0  # until a container that crashed on the full volume accepts exec again
_NEGLIGIBLE_BYTES = 64 * 1024  # a block or two may be freed at any time, which is too little for any store

# Sets the timer for the revert, allocates the space with fallocate, and fills the rest block by block.
_FILL = f"""
set -eu
command -v setsid > /dev/null
command -v fallocate > /dev/null
setsid sh -c 'sleep "$1"; rm -f "$2" "$2.rest"' end "$2" "$1/{_FILLER}" < /dev/null > /dev/null 2>&1 &
left=$(df --output=avail --block-size=1 "$1" | tail -n 1)
until fallocate --length "$left" "$1/{_FILLER}" 2> /dev/null; do
    left=$((left - 1048576))
    [ "$left" -gt 0 ] || break
done
dd if=/dev/zero of="$1/{_FILLER}.rest" bs=4096 2> /dev/null || true
"""
_DELETE_FILLERS = f'rm -f "$1/{_FILLER}" "$1/{_FILLER}.rest"'
_PRINT_MOUNTS = 'cd "$1" && pwd -P && cat /proc/self/mountinfo'
_PRINT_USAGE = f'df --output=size,avail --block-size=1 "$1" | tail -n 1; ls -A "$1" | grep -c -F {_FILLER} || true'


@dataclass(frozen=True, slots=True)
class _DiskUsage:
    """A volume's total and free bytes, and the number of filler files on it."""

    size: int
    free: int
    fillers: int


@dataclass(slots=True)
class VolumeFull(ExecFault):
    """Fills the PVC that a container mounts at `folder`, for `seconds`.

    The PVC must have a file system of its own, or this could fill the node's disk or other volumes.
    """

    spec = FaultSpec(
        kind="volume-full",
        mechanism="exec (fills the volume)",
        effects=effects.MAY_CRASH_CONTAINER,
        permissions=(EXEC_IN_PODS,),
    )

    place: ContainerRef
    folder: str  # the volume's mount path
    seconds: float
    _claim: str = field(default="", init=False)
    _usage_after_fill: _DiskUsage | None = field(default=None, init=False)

    @property
    def target(self) -> str:
        return f"the volume at {self.folder} of {self.place}"

    def precheck(self, cluster: Cluster) -> str:
        """Check that the pod is Ready, and that its PVC has a file system of its own and no old filler files."""
        container_state(cluster, self.place, must_be_ready=True)
        pod = cluster.get("pods", self.place.pod, self.place.namespace)
        self._claim = claim_at(pod, self.place, self.folder)
        space = self._read_disk_usage(cluster)
        mount_point, _, mountinfo = self._script_output(cluster, _PRINT_MOUNTS, self.folder).partition("\n")
        all_mounts = mounts.parse_mountinfo(mountinfo)
        mount = next((entry for entry in reversed(all_mounts) if entry.point == mount_point), None)
        claim_mount = describe_claim_mount(cluster, pod, self.place, self.folder)
        if reason := mounts.why_shared(mount, space.size, claim_mount, all_mounts):
            raise unsafe_target(
                f"The volume {self._claim} {reason}: filling it could also fill the node's disk or other volumes.",
                "Use a storage class that gives each volume a disk of its own.",
            )
        if space.fillers:
            raise FaultFailed(f"{self.target} still has filler files from an earlier fault: delete {_FILLER}* there")
        return f"{space.free} of {space.size} bytes free"

    def remedies(self) -> Sequence[Remedy]:
        """Return the revert step that deletes the filler files, which also works in a replacement of the pod."""
        command = ["sh", "-c", _DELETE_FILLERS, "give-back", self.folder]
        return [InContainer(self.place.namespace, self.place.pod, "", self.place.container, command)]

    def inject(self, cluster: Cluster) -> None:
        self._usage_after_fill = _parse_disk_usage(
            self._script_output(cluster, _FILL + _PRINT_USAGE, self.folder, f"{self.seconds:g}")
        )

    def verify_injected(self, cluster: Cluster, within: float) -> str:
        """Check that the volume was full right after `inject`. The container may have crashed since then."""
        del cluster, within
        space = self._usage_after_fill
        if space is None or space.free > _NEGLIGIBLE_BYTES or not space.fillers:
            raise FaultFailed(f"{self.target} was not filled: {space}")
        return f"{space.free} of {space.size} bytes of {self._claim} are free"

    def revert(self, cluster: Cluster) -> None:
        """Delete the filler files, retrying until the container accepts exec."""

        def delete_fillers(_: Deadline) -> int:
            return self._exec_script(cluster, _DELETE_FILLERS, self.folder).code

        wait_for_evidence(
            delete_fillers, equal_to(0), _REVERT_TIMEOUT_S, f"{self.target}: the filler files must be deleted"
        )

    def verify_reverted(self, cluster: Cluster, within: float) -> str:
        """Wait until the filler files are gone and the volume has free space again."""

        def read_free_bytes(_: Deadline) -> int:
            space = self._read_disk_usage(cluster)
            return 0 if space.fillers else space.free

        free = wait_for_evidence(
            read_free_bytes, greater_than(_NEGLIGIBLE_BYTES), within, f"{self.target}: there must be space again"
        )
        return f"{free} bytes are free"

    def _read_disk_usage(self, cluster: Cluster) -> _DiskUsage:
        return _parse_disk_usage(self._script_output(cluster, _PRINT_USAGE, self.folder))

    def _script_output(self, cluster: Cluster, script: str, *arguments: str) -> str:
        """Run a shell script in the container and return its stdout. Raise FaultFailed if it fails."""
        result = self._exec_script(cluster, script, *arguments)
        if result.code:
            raise FaultFailed(f"a command in {self.place} exited with code {result.code}: {result.stderr.strip()}")
        return result.stdout

    def _exec_script(self, cluster: Cluster, script: str, *arguments: str) -> ExecResult:
        place = self.place
        command = ["sh", "-c", script, self.kind, *arguments]
        return cluster.exec(place.namespace, place.pod, command, container=place.container, within=_COMMAND_TIMEOUT_S)


def why_cannot_fill(cluster: Cluster, place: ContainerRef, folder: str) -> str:
    """Return why the volume mounted at `folder` cannot be filled, or "" if it can or if that is unknown."""
    try:
        VolumeFull(place, folder, 0.0).precheck(cluster)
    except Refusal as error:
        return str(error)
    except FaultFailed, ApiError:  # no reason to skip the scenario: the fault itself will report it
        return ""
    return ""


def claim_capacity(cluster: Cluster, namespace: str, claim: str) -> int:
    """Return the capacity of a PVC in bytes."""
    capacity = cluster.get("persistentvolumeclaims", claim, namespace).get("status", {}).get("capacity", {})
    return int(amount(capacity.get("storage", "0")))


def describe_claim_mount(cluster: Cluster, pod: Json, place: ContainerRef, folder: str) -> Json:
    """Return the capacity, subPath and mount paths of the PVC at `folder`, for `mounts.why_shared`.

    Raise Refusal if no PVC is mounted there.
    """
    claim = claim_at(pod, place, folder)
    claims = claims_of(pod)
    container = next(entry for entry in pod["spec"]["containers"] if entry["name"] == place.container)
    mounts_by_path = {
        mount["mountPath"].rstrip("/"): mount
        for mount in container["volumeMounts"]
        if claims.get(mount["name"]) == claim
    }
    mount = mounts_by_path[folder.rstrip("/")]
    sub_path = mount.get("subPath") or mount.get("subPathExpr") or ""
    size = claim_capacity(cluster, place.namespace, claim)
    return {"folder": folder, "claimed": size, "sub_path": sub_path, "folders": list(mounts_by_path)}


def _parse_disk_usage(script_output: str) -> _DiskUsage:
    size, free, fillers = script_output.split()
    return _DiskUsage(int(size), int(free), int(fillers))


def claim_at(pod: Json, place: ContainerRef, folder: str) -> str:
    """Return the name of the PVC that a container mounts at `folder`. Raise Refusal if there is none."""
    claims = claims_of(pod)
    for container in pod["spec"]["containers"]:
        if container["name"] != place.container:
            continue
        for mount in container.get("volumeMounts", []):
            if mount["mountPath"].rstrip("/") == folder.rstrip("/") and mount["name"] in claims:
                return claims[mount["name"]]
    raise unsafe_target(
        f"{place} mounts no PersistentVolumeClaim at {folder}.",
        "Only a PersistentVolumeClaim can be filled: the node's disk is shared.",
    )
