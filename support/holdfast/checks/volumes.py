"""Checks the stores' PersistentVolumeClaims: as in the profile, bound, and really holding a ready pod's data."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from holdfast.base.english import the
from holdfast.base.errors import Unknown
from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.clients.sql import SqlError
from holdfast.failover.base_store import any_store_of
from holdfast.kube import Json
from holdfast.kube.quantities import amount
from holdfast.kube.workloads import claims_of, is_finished
from holdfast.observer.observer import ObserverError, RespError
from holdfast.profiles import Profile
from holdfast.profiles.stores import DATABASE, Server
from holdfast.profiles.workload import Volume, WorkloadSection
from holdfast.scenario.platform import workloads
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.platform.mounts import mount_point
from holdfast.scenario.platform.workloads import Pod, read_pod


@dataclass(frozen=True, slots=True)
class DataFolder:
    """Where a running store keeps its data, and the mount that this folder really lies on."""

    folder: str
    mount: str


@dataclass(frozen=True, slots=True)
class ClaimMount:
    """One pod of a store that mounts a claim."""

    pod: str
    ready: bool
    mounts: Sequence[str]  # where its container has the claim
    folders: Sequence[DataFolder]


@dataclass(frozen=True, slots=True)
class Claim:
    """One agreed claim beside what is there."""

    part: str  # the profile's word
    name: str
    size: str
    path: str
    body: Json | None
    users: Sequence[ClaimMount]

    def complaints(self) -> list[str]:
        """What is wrong; empty when a ready pod has its data on this claim."""
        lost = f"{self.part} data is not on a persistent volume"
        if self.body is None:
            return [f"{lost}: claim {self.name} is missing"]
        found = self._of_the_claim(self.body)
        ready = [one for one in self.users if one.ready]
        if not ready:
            return [*found, f"{lost}: claim {self.name} is mounted by no ready pod"]
        if len(self.users) > 1:
            found.append(f"claim {self.name} is shared by {', '.join(one.pod for one in self.users)}")
        for one in ready:
            if self.path not in one.mounts:
                found.append(f"{lost}: {one.pod} has {self.name} at {', '.join(one.mounts) or 'no place'}")
            wrong = [folder for folder in one.folders if folder.mount not in one.mounts]
            found += [f"{lost}: {folder.folder} of {one.pod} lies on {folder.mount}" for folder in wrong]
            found += [] if one.folders else [f"it is unknown where {one.pod} keeps its data"]
        return found

    def _of_the_claim(self, body: Json) -> list[str]:
        status, spec = body.get("status", {}), body["spec"]
        found = [] if status.get("phase") == "Bound" else [f"claim {self.name} is {status.get('phase')}"]
        found += [f"claim {self.name} is being removed"] if "deletionTimestamp" in body["metadata"] else []
        asked = str(spec.get("resources", {}).get("requests", {}).get("storage", "0"))
        given = str(status.get("capacity", {}).get("storage", "0"))
        if amount(asked) != amount(self.size) or amount(given) < amount(self.size):
            found.append(f"claim {self.name} has {given} of {asked}, agreed are {self.size}")
        return found


@dataclass(frozen=True, slots=True)
class Claims:
    """The profile's claims, the unmounted claims of its stores, and stores for which the profile names none."""

    claims: Sequence[Claim]
    unused: Sequence[str]
    without: Sequence[str] = ()  # names in the profile
    lost: Sequence[str] = ()  # database data that would be lost with its pods, where the profile names no volume

    def __str__(self) -> str:
        return f"{len(self.claims)} claims"


def read_claims(system: Installation) -> Claims:
    """Every agreed claim with its users; a database needs one all the same where none was agreed.

    Raises Unknown when the profile has no such database, and does not say which claims are agreed.
    """
    unsaid = [word for word, part in system.profile.section(DATABASE).items() if part.has_pods and not part.volume]
    silent = unsaid and not any(part.volume for part in system.profile.entries.values())
    agreed = [] if silent else agreed_claims(system.profile)
    bodies = {
        body["metadata"]["name"]: body for body in system.cluster.list("persistentvolumeclaims", system.namespace)
    }
    pods = system.cluster.list("pods", system.namespace)
    running = [body for body in pods if not is_finished(body)]
    claims = [
        Claim(word, name, volume.size, volume.path, bodies.get(name), _users(system, word, name, running))
        for word, name, volume in agreed
    ]
    mounted = {name for body in running for name in claims_of(body).values()}
    stores = [word for word, part in system.profile.entries.items() if isinstance(part, Server)]
    without = [word for word in stores if not system.profile.entry(word).volume and word not in unsaid]
    own = set() if system.subject else {name.rpartition("-")[0] for _, name, _ in agreed}  # a scale-down leaves claims
    unused = sorted(name for name in bodies.keys() - mounted if name.rpartition("-")[0] in own)
    return Claims(claims, unused, without, _lost(system, bodies) if unsaid else [])


def _lost(system: Installation, claims: Mapping[str, Json]) -> list[str]:
    """What is wrong with the volumes of the only database: its data lies on none, a shared one, or one that goes."""
    bodies, least = system.parts.bodies(system.database.name), system.database.entry.least
    names = [name for body in bodies for name in claims_of(body).values()]
    shared = [f"claim {name} is used by several members" for name in sorted(set(names)) if names.count(name) > 1]
    few = [] if len(bodies) >= least else [f"{len(bodies)} members instead of {least}"]
    going = [name for name, body in claims.items() if name in names and "deletionTimestamp" in body["metadata"]]
    return [
        *few,
        *any_store_of(system, DATABASE).not_persistent(),
        *shared,
        *(f"claim {name} is being removed" for name in going),
    ]


def agreed_claims(profile: Profile) -> list[tuple[str, str, Volume]]:
    """Workload, name and volume of each agreed claim; Unknown when there is none."""
    found = [
        (word, f"{part.volume.claim}-{part.name}-{number}", part.volume)
        for word, part in profile.entries.items()
        if part.volume
        for number in range(part.least)
    ]
    if not found:
        raise Unknown("the profile names no volume (key `volume` of an entry)")
    return found


def _users(system: Installation, word: str, claim: str, running: Sequence[Json]) -> list[ClaimMount]:
    part, found = system.profile.entry(word), []
    for body in running:
        volumes = [volume for volume, name in claims_of(body).items() if name == claim]
        if volumes:
            pod = read_pod(body)
            folders = _folders(system, word, pod) if pod.ready else []
            found.append(ClaimMount(pod.name, pod.ready and not pod.leaving, _mounts(body, part, volumes), folders))
    return found


def _mounts(body: Json, part: WorkloadSection, volumes: Sequence[str]) -> list[str]:
    containers = [one for one in body["spec"]["containers"] if one["name"] == part.container]
    mounts = [mount for one in containers for mount in one.get("volumeMounts", [])]
    return [mount["mountPath"].rstrip("/") for mount in mounts if mount["name"] in volumes]


def _folders(system: Installation, word: str, pod: Pod) -> list[DataFolder]:
    workload = system.the(workloads.Workload, word)
    try:
        folders = workload.data_folders(pod)
    except (SqlError, ObserverError, RespError) as error:
        raise Unknown(f"{pod.name} does not tell where it keeps its data: {error}") from error
    return [DataFolder(folder, mount_point(workload, pod, folder)) for folder in folders]


def hold_the_data() -> ComplaintMatcher[Claims]:
    """Matches when each store has claims: bound, of the agreed size, each a volume of its own under one's data."""

    def complaints(seen: Claims) -> list[str]:
        found = [*seen.lost, *(text for claim in seen.claims for text in claim.complaints())]
        found += [f"no volume was agreed for {the(word)}" for word in seen.without]
        bound = [str(claim.body["spec"].get("volumeName", "")) for claim in seen.claims if claim.body]
        twice = {name for name in bound if name and bound.count(name) > 1}
        found += [f"several claims are bound to {name}" for name in sorted(twice)]
        return found + [f"claim {name} is mounted by no pod" for name in seen.unused]

    return without_complaints("every store on a bound volume of its own, of the agreed size, in use", complaints)
