"""Checks that the stores' PersistentVolumeClaims match the profile, are bound, and really hold the data."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from holdfast.base.english import the
from holdfast.base.errors import Unknown, explanation_of
from holdfast.kube import Json
from holdfast.kube.quantities import amount
from holdfast.kube.references import reference_to, resolve
from holdfast.kube.workloads import claims_of, is_finished
from holdfast.observer.clients.sql import SqlError
from holdfast.observer.observer import ObserverError, RespError
from holdfast.profiles import Profile
from holdfast.profiles.stores import DATABASE, Server
from holdfast.profiles.workload import Volume, WorkloadSection
from holdfast.scenario.platform import workloads
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.platform.mounts import mount_point
from holdfast.scenario.platform.workloads import Pod, read_pod
lazy from holdfast.base.matchers import ComplaintMatcher, without_complaints
lazy from holdfast.stores.common.base_store import find_any_store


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
class ExpectedClaim:
    """A PersistentVolumeClaim that the profile expects, with its actual manifest and the pods that mount it."""

    part: str  # the store's name in the profile
    name: str
    size: str
    path: str
    body: Json | None
    users: Sequence[ClaimMount]

    def complaints(self) -> list[str]:
        """Return the problems with this claim. The list is empty if one ready pod keeps its data on it."""
        not_persistent = f"{self.part} data is not on a persistent volume"
        if self.body is None:
            return [f"{not_persistent}: claim {self.name} is missing"]
        problems = self._check_status_and_size(self.body)
        ready = [user for user in self.users if user.ready]
        if not ready:
            return [*problems, f"{not_persistent}: claim {self.name} is mounted by no ready pod"]
        if len(self.users) > 1:
            problems.append(f"claim {self.name} is shared by {', '.join(user.pod for user in self.users)}")
        for user in ready:
            if self.path not in user.mounts:
                problems.append(
                    f"{not_persistent}: {user.pod} has {self.name} at {', '.join(user.mounts) or 'no place'}"
                )
            wrong = [folder for folder in user.folders if folder.mount not in user.mounts]
            problems += [f"{not_persistent}: {folder.folder} of {user.pod} lies on {folder.mount}" for folder in wrong]
            if not user.folders:
                problems.append(f"it is unknown where {user.pod} keeps its data")
        return problems

    def _check_status_and_size(self, body: Json) -> list[str]:
        """Return a message for each way in which the claim is unbound, terminating or of the wrong size."""
        status, spec = body.get("status", {}), body["spec"]
        problems = []
        if status.get("phase") != "Bound":
            problems.append(f"claim {self.name} is {status.get('phase')}")
        if "deletionTimestamp" in body["metadata"]:
            problems.append(f"claim {self.name} is being removed")
        requested = str(spec.get("resources", {}).get("requests", {}).get("storage", "0"))
        capacity = str(status.get("capacity", {}).get("storage", "0"))
        if amount(requested) != amount(self.size) or amount(capacity) < amount(self.size):
            problems.append(
                f"claim {self.name} requests {requested} and has {capacity}, but the profile expects {self.size}"
            )
        return problems


@dataclass(frozen=True, slots=True)
class ClaimInventory:
    """The profile's claims, the unmounted claims of its stores, and stores for which the profile names none."""

    claims: Sequence[ExpectedClaim]
    unused: Sequence[str]
    stores_without_volume: Sequence[str] = ()  # names in the profile
    database_problems: Sequence[str] = ()  # risks to the data of a database for which the profile names no volume

    def __str__(self) -> str:
        return f"{len(self.claims)} claims"


def read_claims(system: Installation) -> ClaimInventory:
    """Read the PersistentVolumeClaims that the profile expects, and the pods that mount them.

    A database is checked even if the profile names no volume for it. Raise Unknown if there is nothing to check.
    """
    if not system.platform.is_kubernetes:
        return _read_mounts(system)
    undeclared_databases = [
        entry_name
        for entry_name, entry in system.profile.section(DATABASE).items()
        if entry.has_pods and not entry.volume
    ]
    none_declared = undeclared_databases and not any(entry.volume for entry in system.profile.entries.values())
    expected = [] if none_declared else expected_claims(system.profile)
    bodies: dict[str, Json] = {}
    running: dict[str, list[Json]] = {}
    mounted: set[str] = set()
    for namespace in system.profile.namespaces:
        for body in system.cluster.list("persistentvolumeclaims", namespace):
            bodies[reference_to(namespace, body["metadata"]["name"], system.namespace)] = body
        running[namespace] = [body for body in system.cluster.list("pods", namespace) if not is_finished(body)]
        for body in running[namespace]:
            mounted.update(reference_to(namespace, claim, system.namespace) for claim in claims_of(body).values())
    claims = []
    for entry_name, name, volume in expected:
        namespace, claim = resolve(name, system.namespace)
        mounts = _pods_mounting(system, entry_name, claim, running[namespace])
        claims.append(ExpectedClaim(entry_name, name, volume.size, volume.path, bodies.get(name), mounts))
    stores = [entry_name for entry_name, entry in system.profile.entries.items() if isinstance(entry, Server)]
    stores_without_volume = [
        entry_name
        for entry_name in stores
        if not system.profile.entry(entry_name).volume and entry_name not in undeclared_databases
    ]
    # The generic features ignore unused claims, because a scale-down leaves them behind.
    prefixes = set() if system.subject else {name.rpartition("-")[0] for _, name, _ in expected}
    unused = sorted(name for name in bodies.keys() - mounted if name.rpartition("-")[0] in prefixes)
    database_problems = _check_database_volumes(system, bodies) if undeclared_databases else []
    return ClaimInventory(claims, unused, stores_without_volume, database_problems)


def _read_mounts(system: Installation) -> ClaimInventory:
    """Check the stores' data folders against their containers' mounts, on a platform that has no claims."""
    stores = [name for name, entry in system.profile.stores.items() if entry.has_pods]
    if not stores:
        raise Unknown("the profile names no store whose containers holdfast can inspect")
    problems = []
    for name in stores:
        if not (pods := system.parts.ready_pods(name)):
            raise Unknown(f"no instance of {name} is ready, so its data directory cannot be determined")
        for pod in pods:
            spec = system.parts.spec(name, pod)
            for folder in _read_data_folders(system, name, pod):
                if not spec.outlasts(folder.mount):
                    problems.append(f"{name} data is not on a persistent volume: {folder.folder} of {pod.name}")
    return ClaimInventory([], [], database_problems=problems)


def _check_database_volumes(system: Installation, claims: Mapping[str, Json]) -> list[str]:
    """Return the database's storage problems: missing members, and data on no claim, a shared or a terminating one."""
    pods = system.parts.pod_objects(system.database.name)
    min_members = system.database.entry.min_pods
    names: list[str] = []
    for pod in pods:
        namespace = pod["metadata"].get("namespace", "")
        names.extend(reference_to(namespace, claim, system.namespace) for claim in claims_of(pod).values())
    problems = []
    if len(pods) < min_members:
        problems.append(f"{len(pods)} members instead of {min_members}")
    problems.extend(find_any_store(system, DATABASE).ephemeral_data_risks())
    problems.extend(f"claim {name} is used by several members" for name in sorted(set(names)) if names.count(name) > 1)
    for name, body in claims.items():
        if name in names and "deletionTimestamp" in body["metadata"]:
            problems.append(f"claim {name} is being removed")
    return problems


def expected_claims(profile: Profile) -> list[tuple[str, str, Volume]]:
    """Return (workload, claim name, volume) for each claim that the profile expects. Raise Unknown if there is none."""
    claims = []
    for entry_name, entry in profile.entries.items():
        if entry.volume:
            for ordinal in range(entry.min_pods):
                name = f"{entry.volume.claim}-{entry.name}-{ordinal}"
                reference = reference_to(profile.namespace_of(entry_name), name, profile.cluster.namespace)
                claims.append((entry_name, reference, entry.volume))
    if not claims:
        raise Unknown("the profile names no volume: set `volume` for a store or workload")
    return claims


def _pods_mounting(system: Installation, entry_name: str, claim: str, running: Sequence[Json]) -> list[ClaimMount]:
    """Return the running pods that mount the claim, each with its mount paths and data folders."""
    entry, mounts = system.profile.entry(entry_name), []
    for body in running:
        volumes = [volume for volume, name in claims_of(body).items() if name == claim]
        if volumes:
            pod = read_pod(body)
            folders = _read_data_folders(system, entry_name, pod) if pod.ready else []
            mounts.append(
                ClaimMount(pod.name, pod.ready and not pod.leaving, _mount_paths(body, entry, volumes), folders)
            )
    return mounts


def _mount_paths(body: Json, entry: WorkloadSection, volumes: Sequence[str]) -> list[str]:
    """Return the paths at which the pod's main container mounts these volumes."""
    mounts: list[Json] = []
    for container in body["spec"]["containers"]:
        if container["name"] == entry.container:
            mounts.extend(container.get("volumeMounts", []))
    return [mount["mountPath"].rstrip("/") for mount in mounts if mount["name"] in volumes]


def _read_data_folders(system: Installation, entry_name: str, pod: Pod) -> list[DataFolder]:
    """Query the store in this pod for its data directories, and find the mount point of each."""
    workload = system.the(workloads.Workload, entry_name)
    try:
        folders = workload.data_folders(pod)
    except (SqlError, ObserverError, RespError) as error:
        raise Unknown(explanation_of(error).prefixed(f"could not query {pod.name} for its data directory: ")) from error
    return [DataFolder(folder, mount_point(workload, pod, folder)) for folder in folders]


def persist_all_data() -> ComplaintMatcher[ClaimInventory]:
    """Match if every store member keeps its data on its own bound claim, of the size that the profile expects."""

    def complaints(inventory: ClaimInventory) -> list[str]:
        problems = list(inventory.database_problems)
        for claim in inventory.claims:
            problems.extend(claim.complaints())
        problems += [f"the profile names no volume for {the(name)}" for name in inventory.stores_without_volume]
        bound = [str(claim.body["spec"].get("volumeName", "")) for claim in inventory.claims if claim.body]
        shared = {name for name in bound if name and bound.count(name) > 1}
        problems += [f"several claims are bound to {name}" for name in sorted(shared)]
        return problems + [f"claim {name} is mounted by no pod" for name in inventory.unused]

    return without_complaints("every store on a bound volume of its own, of the expected size, in use", complaints)
