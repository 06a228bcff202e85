"""Fills a persistent volume, so that writes fail with ENOSPC."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field

from hamcrest import equal_to, greater_than

from holdfast.base.errors import Refusal, unsafe_target
from holdfast.base.waiting import Deadline
from holdfast.faults.intents import InContainer, Remedy
from holdfast.faults.node_agent.program import mounts
from holdfast.faults.processes import ExecFault, Place, container_state
from holdfast.faults.proof import FaultFailed, seen
from holdfast.kube import Json
from holdfast.kube.client import Cluster
from holdfast.kube.errors import ApiError
from holdfast.kube.execution import ExecResult
from holdfast.kube.quantities import amount
from holdfast.kube.workloads import claims_of

_FILLER = ".holdfast-full"  # in the volume's own folder; what does not fit into it as a whole goes into a second one
_COMMAND_S = 30.0  # seconds for one command; a gibibyte is reserved in milliseconds, the last blocks are written
_BACK_S = 60.0  # timeout until a container that crashed on the full volume accepts exec again
_NEXT_TO_NOTHING = 64 * 1024  # bytes: a block or two may be freed at any time, too little for any store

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
_GIVE_BACK = f'rm -f "$1/{_FILLER}" "$1/{_FILLER}.rest"'
_MOUNTS = 'cd "$1" && pwd -P && cat /proc/self/mountinfo'
_LOOK = f'df --output=size,avail --block-size=1 "$1" | tail -n 1; ls -A "$1" | grep -c -F {_FILLER} || true'


@dataclass(frozen=True, slots=True)
class _Space:
    """Bytes of a volume, and how many files of the fault lie in it."""

    size: int
    free: int
    fillers: int


@dataclass(slots=True)
class VolumeFull(ExecFault):
    """Fills the PVC that a container mounts at `folder`, for `seconds`.

    Refused unless the file system is the claim's alone: it could be the node's disk, or that of other volumes.
    """

    place: Place
    folder: str  # where the container has the volume
    seconds: float
    kind: str = field(default="volume-full", init=False)
    _claim: str = field(default="", init=False)
    _full: _Space | None = field(default=None, init=False)

    @property
    def target(self) -> str:
        return f"the volume at {self.folder} of {self.place}"

    def precheck(self, cluster: Cluster) -> str:
        """The pod is ready, its volume is a claimed one with a file system of its own, and space is left."""
        container_state(cluster, self.place, must_be_ready=True)
        pod = cluster.get("pods", self.place.pod, self.place.namespace)
        self._claim = claim_at(pod, self.place, self.folder)
        space = self._space(cluster)
        point, _, mountinfo = self._run(cluster, _MOUNTS, self.folder).partition("\n")
        found = mounts.parsed(mountinfo)
        mount = next((one for one in reversed(found) if one.point == point), None)
        if why := mounts.why_shared(mount, space.size, described(cluster, pod, self.place, self.folder), found):
            raise unsafe_target(
                f"The volume {self._claim} {why}: filling it could fill the disk of its node or of others.",
                "Use a storage class that gives each volume a disk of its own.",
            )
        if space.fillers:
            raise FaultFailed(f"{self.target} has files of an earlier fault")
        return f"{space.free} of {space.size} bytes free"

    def remedies(self) -> Sequence[Remedy]:
        """Any pod that mounts the volume by then can delete the filler files."""
        command = ["sh", "-c", _GIVE_BACK, "give-back", self.folder]
        return [InContainer(self.place.namespace, self.place.pod, "", self.place.container, command)]

    def inject(self, cluster: Cluster) -> None:
        self._full = _read(self._run(cluster, _FILL + _LOOK, self.folder, f"{self.seconds:g}"))

    def verify_injected(self, cluster: Cluster, within: float) -> str:
        """Uses the figures from `inject`: the container may have crashed since."""
        del cluster, within
        space = self._full
        if space is None or space.free > _NEXT_TO_NOTHING or not space.fillers:
            raise FaultFailed(f"{self.target} was not filled: {space}")
        return f"{space.free} of {space.size} bytes of {self._claim} are free"

    def revert(self, cluster: Cluster) -> None:
        """Deletes the filler files, retrying until a container accepts exec."""

        def give_back(_: Deadline) -> int:
            return self._exec(cluster, _GIVE_BACK, self.folder).code

        seen(give_back, equal_to(0), _BACK_S, f"{self.target}: the space must be given back")

    def verify_reverted(self, cluster: Cluster, within: float) -> str:
        """Nothing of the fault lies in the volume, and there is space again."""

        def look(_: Deadline) -> int:
            space = self._space(cluster)
            return 0 if space.fillers else space.free

        free = seen(look, greater_than(_NEXT_TO_NOTHING), within, f"{self.target}: there must be space again")
        return f"{free} bytes are free"

    def _space(self, cluster: Cluster) -> _Space:
        return _read(self._run(cluster, _LOOK, self.folder))

    def _run(self, cluster: Cluster, script: str, *words: str) -> str:
        done = self._exec(cluster, script, *words)
        if done.code:
            raise FaultFailed(f"a command in {self.place} ended with {done.code}: {done.stderr.strip()}")
        return done.stdout

    def _exec(self, cluster: Cluster, script: str, *words: str) -> ExecResult:
        place, command = self.place, ["sh", "-c", script, self.kind, *words]
        return cluster.exec(place.namespace, place.pod, command, container=place.container, within=_COMMAND_S)


def lacking(cluster: Cluster, place: Place, folder: str) -> str:
    """Why the volume at `folder` cannot be filled; empty if it can, or if that is unknown."""
    try:
        VolumeFull(place, folder, 0.0).precheck(cluster)
    except Refusal as error:
        return str(error)
    except (FaultFailed, ApiError):  # no reason to skip the scenario: the fault itself will report it
        return ""
    return ""


def claimed(cluster: Cluster, namespace: str, claim: str) -> int:
    """The capacity of a PVC in bytes."""
    capacity = cluster.get("persistentvolumeclaims", claim, namespace).get("status", {}).get("capacity", {})
    return int(amount(capacity.get("storage", "0")))


def described(cluster: Cluster, pod: Json, place: Place, folder: str) -> Json:
    """The claim at a folder, as `mounts.why_shared` wants it. Raises Refusal if there is none."""
    claim, claims = claim_at(pod, place, folder), claims_of(pod)
    container = next(one for one in pod["spec"]["containers"] if one["name"] == place.container)
    own = {one["mountPath"].rstrip("/"): one for one in container["volumeMounts"] if claims.get(one["name"]) == claim}
    mount = own[folder.rstrip("/")]
    sub_path = mount.get("subPath") or mount.get("subPathExpr") or ""
    size = claimed(cluster, place.namespace, claim)
    return {"folder": folder, "claimed": size, "sub_path": sub_path, "folders": list(own)}


def _read(told: str) -> _Space:
    size, free, fillers = told.split()
    return _Space(int(size), int(free), int(fillers))


def claim_at(pod: Json, place: Place, folder: str) -> str:
    """The PVC that a container mounts at a folder. Raises Refusal if there is none."""
    claims = claims_of(pod)
    for container in pod["spec"]["containers"]:
        for mount in container.get("volumeMounts", []) if container["name"] == place.container else []:
            if mount["mountPath"].rstrip("/") == folder.rstrip("/") and mount["name"] in claims:
                return claims[mount["name"]]
    raise unsafe_target(
        f"{place} has no claimed volume at {folder}.",
        "Only a PersistentVolumeClaim can be filled: the node's disk is shared.",
    )
