"""Assesses whether an application keeps data in its pods. Discovery, advice and the fault guard all use this."""

from __future__ import annotations

import re
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from enum import Enum
from pathlib import PurePosixPath

from holdfast.findings.finding import Finding, Rule, Stops
from holdfast.kube import Cluster, Json
from holdfast.kube.data_mounts import (
    LOG_OR_CACHE_FOLDER,
    TEMPORARY_FOLDER,
    is_meant_for_data,
    is_scratch_folder,
    may_hold_data,
)
from holdfast.kube.meshes import containers_without_sidecars
from holdfast.kube.workloads import mount_containing
from holdfast.profiles import Profile
from holdfast.profiles.website import Web
from holdfast.scenario.guards.pod_data.data_folders import filled_folders_command, parse_filled_folders
from holdfast.scenario.guards.pod_data.scan import end_of_startup, exec_output, parse_scan, scan_command
from holdfast.scenario.guards.pod_data.settings import ContainerSettings, ReadData, names_object_storage, read_settings

_OPT_OUT = 'add `stateless: "<reason>"` to the workload in the profile.'
_MOVE_DATA = (
    "Copy the data out of the running pod first, because any change to the pod template erases it. Then move it to "
    f"a PersistentVolumeClaim or a database server. If it is only a cache or a copy, {_OPT_OUT}"
)
DATABASE_IN_POD = Rule(
    "database-in-pod",
    _MOVE_DATA,
    Stops.REPLACEMENT,
    summary="an application's database file is on an ephemeral volume",
    promises=("WB-107",),
)
DATABASE_IN_CONTAINER = Rule(
    "database-in-container",
    _MOVE_DATA,
    Stops.RESTART,
    summary="an application's database file is on no volume",
    promises=("WB-107",),
)
FILES_IN_POD = Rule(
    "files-in-pod",
    _MOVE_DATA,
    Stops.REPLACEMENT,
    summary="an application keeps files on an ephemeral volume",
    promises=("WB-107",),
)
UNSEARCHED_FOLDER = Rule(
    "unsearched-data-folder",
    "holdfast needs a shell in the container, and the permission to run it, to see whether the folder holds data. "
    f"If it does, copy the data out and move it to a PersistentVolumeClaim. If it does not, {_OPT_OUT}",
    Stops.REPLACEMENT,
    summary="an application's data folder is an ephemeral volume, and cannot be searched",
)
FILES_IN_CONTAINER = Rule(
    "files-in-container",
    "Copy the files out of the running pod first, because any change to the pod template erases them. Then keep "
    f"them on a PersistentVolumeClaim or in a bucket. If they are only a cache or a copy, {_OPT_OUT}",
    Stops.RESTART,
    summary="an application keeps files outside any volume",
    promises=("WB-107",),
)
WRITES_WITHOUT_STORE = Rule(
    "writes-without-store",
    "If the data is in the pod, export it, and then move it to a PersistentVolumeClaim or a database server. "
    f"If it is kept elsewhere, name that store under the website's `uses`, or {_OPT_OUT}",
    Stops.RESTART,
    summary="a journey writes to a website with no store and no persistent volume",
    promises=("WB-107",),
)
EPHEMERAL_VOLUME = Rule(
    "ephemeral-volume",
    f"Before you run a fault, check that the volume holds nothing that you need. Then {_OPT_OUT}",
    summary="an application has an ephemeral volume that may hold data",
)

_SCANNED_PODS = 3
_LISTED_FILES = 3
_SHOWN_LEVELS = 3  # of a folder's path: a deeper folder may be named after a customer
_CONFIGURATION = {"configMap", "secret", "projected", "downwardAPI", "image"}
_SAME_POD = re.compile(r"//(localhost|127\.0\.0\.1|unix)")
_TELEMETRY_IMAGE = re.compile(r"filebeat|fluent|vector|promtail|alloy|opentelemetry|otel|datadog")
_NODE_KEYS = ("kubernetes.io/hostname", "metadata.name")
# Caches, Celery's timetable, NSS certificate stores and Fluent Bit's offsets; and prometheus_client's counters.
REBUILT_FILE = re.compile(
    r"[/._-]cache[/._-]|/(celerybeat-schedule|cert\d|key\d|flb_\w+)\.db$|/(counter|gauge|histogram|summary)_\w*\d\.db$"
)


class Storage(Enum):
    """What holds a path of a container. The value is its wording in a finding."""

    CONTAINER = "the container's own file system"
    EMPTY_DIR = "an emptyDir"
    EPHEMERAL_CLAIM = "a generic ephemeral volume"
    HOST_PATH = "a hostPath volume"
    PERSISTENT = "a persistent volume"
    READ_ONLY = "a read-only file system"


POD_VOLUMES = (Storage.EMPTY_DIR, Storage.EPHEMERAL_CLAIM, Storage.HOST_PATH)


@dataclass(frozen=True, slots=True)
class Application:
    """A workload that is not a store: its pod spec, the container that does the work, and its pods."""

    spec: Json
    container: str
    pods: Sequence[Json]

    @property
    def main_container(self) -> Json:
        """The spec of the container that the profile names, or else of the first container."""
        containers: list[Json] = self.spec["containers"]
        return next((container for container in containers if container["name"] == self.container), containers[0])

    @property
    def containers_to_search(self) -> list[Json]:
        """The containers to search: all but sidecars that are a mesh's proxy, a log shipper or a container engine."""
        containers = []
        for container in containers_without_sidecars(self.spec):
            # Their files are only their own bookkeeping.
            is_engine = (container.get("securityContext") or {}).get("privileged")
            if container is self.main_container or not (is_engine or _TELEMETRY_IMAGE.match(_image_name(container))):
                containers.append(container)
        return containers

    @property
    def oldest_pods(self) -> list[Json]:
        """The pods to search. The oldest have had the most time to collect data."""
        return sorted(self.pods, key=lambda pod: pod["metadata"].get("creationTimestamp", ""))[:_SCANNED_PODS]

    def mounts(self, container: Json, *kinds: Storage) -> list[str]:
        """Return the paths at which a container mounts these kinds of storage."""
        paths = [mount["mountPath"] for mount in container.get("volumeMounts", [])]
        return [path for path in paths if storage_of(self.spec, container, path) in kinds]

    def data_mounts(self, container: Json) -> list[Json]:
        """Return a container's mounts that may hold data, and that a new pod would find empty."""
        paths = self.mounts(container, *POD_VOLUMES)
        return [
            mount for mount in container.get("volumeMounts", []) if mount["mountPath"] in paths and may_hold_data(mount)
        ]

    @property
    def has_persistent_volume(self) -> bool:
        """Whether any container mounts a persistent volume."""
        return any(self.mounts(container, Storage.PERSISTENT) for container in self.spec["containers"])

    @property
    def can_persist_data(self) -> bool:
        """Whether any container mounts a persistent volume, other than one for logs or a cache."""
        paths = (path for container in self.spec["containers"] for path in self.mounts(container, Storage.PERSISTENT))
        return any(not LOG_OR_CACHE_FOLDER.search(path) for path in paths)


@dataclass(slots=True)
class PodData:
    """What is known about the data in the pods of one application."""

    findings: list[Finding] = field(default_factory=list)
    has_persistent_volume: bool = False
    persistent_databases: list[str] = field(default_factory=list)
    unfinished_pods: set[str] = field(default_factory=set)

    @property
    def at_risk(self) -> list[Finding]:
        """The findings that show data which is lost with a pod."""
        return [finding for finding in self.findings if finding.rule.stops is not Stops.NOTHING]


def storage_of(pod_spec: Json, container: Json, path: str) -> Storage:
    """Return the kind of storage behind a path in a container, such as an emptyDir or a persistent volume."""
    mount = mount_containing({"spec": pod_spec}, container["name"], path)
    if mount is None:
        read_only = (container.get("securityContext") or {}).get("readOnlyRootFilesystem")
        return Storage.READ_ONLY if read_only else Storage.CONTAINER
    volumes = {volume["name"]: volume for volume in pod_spec.get("volumes") or []}
    volume = volumes.get(mount["name"], {})  # a StatefulSet's template does not list its claims
    if mount.get("readOnly") or not _CONFIGURATION.isdisjoint(volume):
        return Storage.READ_ONLY
    if "emptyDir" in volume:
        return Storage.EMPTY_DIR
    if "hostPath" in volume and not _is_pinned_to_node(pod_spec):
        return Storage.HOST_PATH
    return Storage.EPHEMERAL_CLAIM if "ephemeral" in volume else Storage.PERSISTENT


def _is_pinned_to_node(pod_spec: Json) -> bool:
    """Return whether a pod's replacement must run on the same node, as that of a DaemonSet's pod does."""
    if any(key in (pod_spec.get("nodeSelector") or {}) for key in _NODE_KEYS):
        return True
    affinity = (pod_spec.get("affinity") or {}).get("nodeAffinity") or {}
    terms = (affinity.get("requiredDuringSchedulingIgnoredDuringExecution") or {}).get("nodeSelectorTerms") or []
    if len(terms) != 1:
        return False
    rules = [*terms[0].get("matchExpressions", []), *terms[0].get("matchFields", [])]
    return any(rule["key"] in _NODE_KEYS and rule["operator"] == "In" and len(rule["values"]) == 1 for rule in rules)


def _image_name(container: Json) -> str:
    return str(container.get("image", "")).rpartition("/")[2]


def _how_lost(storage: Storage) -> str:
    return "left behind if the pod moves to another node" if storage is Storage.HOST_PATH else "erased with the pod"


@dataclass(frozen=True, slots=True)
class PodDataAssessor:
    """Assesses the applications of one namespace. Without a cluster, it runs no command in their pods."""

    namespace: str
    application: Callable[[str], Application | None]
    read_data: ReadData
    cluster: Cluster | None
    profile: Profile | None = None

    def assess(self, name: str) -> PodData:
        """Find the data inside the named workload's pods that a restart or a replacement would erase."""
        if self.profile and self.profile.workloads[name].stateless:
            return PodData()
        application = self.application(name)
        if application is None:
            return PodData()
        files: dict[str, Storage] = {}
        timed_out_pods: set[str] = set()
        for container in application.spec["containers"]:
            files |= self._data_paths(application, container, timed_out_pods)
        new_folders = {path: files.pop(path) for path in list(files) if path.endswith("/")}
        persistent = [path for path, storage in files.items() if storage is Storage.PERSISTENT]
        findings = _file_findings(files)
        if not findings:
            # Files in a folder do not prove that the journey writes there, so its finding still guards a restart.
            findings = [*self._folder_findings(application), *self._journey_findings(name, application)]
        for finding in [*_new_file_findings(new_folders), *self._upload_findings(name, application)]:
            stops_more = finding.rule.stops is Stops.RESTART and all(
                known.rule is not finding.rule for known in findings
            )
            if stops_more or not findings:
                findings.append(finding)
        findings = findings or _ephemeral_volume_warnings(application)
        return PodData(findings, application.has_persistent_volume, persistent, timed_out_pods)

    def _data_paths(self, application: Application, container: Json, timed_out_pods: set[str]) -> dict[str, Storage]:
        """Return a container's database files and folders with new files, each with its kind of storage.

        A search of the running pods takes precedence over the files that the settings name. A pod whose search does not
        finish is added to `timed_out_pods`.
        """
        settings = read_settings(application.spec, container, self.read_data)
        configured_files, configured_folders = settings.database_files(), settings.data_folders()
        if not configured_files and container not in application.containers_to_search:
            return {}
        # The likely places get a command of their own, so that a timeout in the long search does not hide them.
        scanned = self._scan(
            application, container, [*configured_files, *application.mounts(container, *POD_VOLUMES)], timed_out_pods
        )
        if scanned is not None and storage_of(application.spec, container, "/") is Storage.CONTAINER:
            scanned = (self._scan(application, container, [".", "/"], timed_out_pods) or {}) | scanned
        files = {}
        for path in [*configured_files, *(scanned or ())]:
            storage = storage_of(application.spec, container, path)
            if scanned is None:
                # A relative path may lie on any volume, depending on the image's working directory.
                holds_data = path.startswith("/") or not application.can_persist_data
            elif storage is Storage.CONTAINER:
                holds_data = scanned.get(path, False)  # an unchanged file comes back with the image
            else:
                holds_data = path in scanned
            if not path.endswith("/"):
                is_rebuilt = bool(REBUILT_FILE.search(f"/{path}"))
            elif folder := next(filter(path.startswith, configured_folders), ""):
                is_rebuilt = is_scratch_folder(path.replace(folder, "/", 1), None)
            else:
                is_rebuilt = is_scratch_folder(
                    path, mount_containing({"spec": application.spec}, container["name"], path)
                )
            if holds_data and not is_rebuilt:
                files[path] = storage
        return files

    def _scan(
        self, application: Application, container: Json, paths: Sequence[str], timed_out_pods: set[str]
    ) -> dict[str, bool] | None:
        """Search the oldest pods for database files, and map each path to whether it changed since the pod started.

        A pod whose search does not finish is added to `timed_out_pods`. Return None if no pod could be searched.
        """
        if self.cluster is None or (self.profile and self.profile.lacks.exec):
            return None
        if not paths:
            return {}
        skipped = application.mounts(container, Storage.PERSISTENT, Storage.READ_ONLY)
        files: dict[str, bool] = {}
        any_scanned = False
        for pod in application.oldest_pods:
            command = scan_command(paths, skipped, end_of_startup(pod, container["name"], on_volume="/" not in paths))
            output = exec_output(self.cluster, self.namespace, pod, container["name"], command)
            if output is None:
                timed_out_pods.add(pod["metadata"]["name"])
                break
            scanned = parse_scan(output)
            any_scanned |= scanned is not None
            for path, changed in (scanned or {}).items():
                files[path] = changed or files.get(path, False)
        return files if any_scanned else None

    def _folder_findings(self, application: Application) -> list[Finding]:
        """Return a finding for each data folder on an ephemeral volume that holds files, or cannot be searched."""
        may_exec = not (self.profile and self.profile.lacks.exec)
        if not application.pods or (self.cluster is None and may_exec):  # a run will search them
            return []
        filled: dict[str, Finding] = {}  # by volume, since several containers may mount the same
        unsearched: dict[str, Finding] = {}
        searched: set[str] = set()
        for container in application.containers_to_search:
            mounts = application.data_mounts(container)
            results = self._search_folders(application, container, mounts) if mounts and may_exec else {}
            for mount in mounts:
                path, volume = mount["mountPath"], f"{mount['name']}/{mount.get('subPath', '')}"
                storage = storage_of(application.spec, container, path)
                where = f"is {storage.value}, which is {_how_lost(storage)}"
                if path not in results:
                    unsearched[volume] = UNSEARCHED_FOLDER.found(
                        f"the data folder {path} cannot be searched and {where}"
                    )
                    continue
                searched.add(volume)
                if results[path] and is_meant_for_data(mount):
                    filled[volume] = FILES_IN_POD.found(f"the data folder {path} holds files and {where}")
        return [*filled.values(), *(finding for volume, finding in unsearched.items() if volume not in searched)]

    def _search_folders(self, application: Application, container: Json, mounts: Sequence[Json]) -> dict[str, bool]:
        """Return whether each mount path holds files in one of the oldest pods. Omit those that cannot be searched."""
        assert self.cluster is not None
        command = filled_folders_command([mount["mountPath"] for mount in mounts])
        folders: dict[str, bool] = {}
        for pod in application.oldest_pods:
            output = exec_output(self.cluster, self.namespace, pod, container["name"], command)
            if output is None:  # this pod may hold files where the others have none
                return {path: True for path, is_filled in folders.items() if is_filled}
            for path, is_filled in parse_filled_folders(output).items():
                folders[path] = is_filled or folders.get(path, False)
        return folders

    def _upload_findings(self, name: str, application: Application) -> list[Finding]:
        """Return a finding if a journey uploads files to an application that seems to have only its pod for them."""
        if self.profile is None or application.can_persist_data:
            return []
        for site_name, site in self.profile.web.items():
            if site.workloads[-1:] != [name] or not any(action.files for action in site.actions.values()):
                continue
            places = [*site.uses, *(settings.text for settings in self._settings(application))]
            if any(map(names_object_storage, places)) or self._is_proxy(application, self.profile, site):
                continue
            message = f"a journey uploads files to {site_name}, which has no persistent volume and names no bucket"
            for container in application.containers_to_search:
                if storage_of(application.spec, container, "/") is Storage.CONTAINER:
                    return [FILES_IN_CONTAINER.found(f"{message}, so its uploads are presumably erased by a restart")]
            if any(map(application.data_mounts, application.containers_to_search)):
                return [FILES_IN_POD.found(f"{message}, so its uploads are presumably erased with the pod")]
        return []

    def _journey_findings(self, name: str, application: Application) -> list[Finding]:
        """Return a finding if the workload serves a website that accepts writes but seems to have no
        durable storage.
        """
        if self.profile is None:
            return []
        for site_name, site in self.profile.web.items():
            writes = site.has_write or any(action.confirmed_by for action in site.actions.values())
            if name not in site.workloads or not writes or self._has_store(self.profile, site):
                continue
            if self._is_proxy(application, self.profile, site):
                return []
            message = (
                f"a journey writes to {site_name}, which uses no known store and has no persistent volume, "
                "so its data is presumably lost with the pod"
            )
            return [WRITES_WITHOUT_STORE.found(message)]
        return []

    def _is_proxy(self, application: Application, profile: Profile, site: Web) -> bool:
        """Return whether the application passes requests on to a backend outside its pod."""
        other_hosts = [address.host for address in profile.addresses_used_by(site)]
        return any(
            settings.names_backend(other_hosts) and not _SAME_POD.search(settings.text)
            for settings in self._settings(application)
        )

    def _has_store(self, profile: Profile, site: Web) -> bool:
        """Return whether the website seems to keep its data in a store or on a persistent volume."""
        if profile.stores_used_by(site):
            return True
        hosts: list[str] = []
        for store in profile.stores.values():
            hosts += [store.name, *store.services]
        for application in filter(None, map(self.application, site.workloads)):
            names_store = any(settings.names_store(hosts) for settings in self._settings(application))
            if names_store or application.can_persist_data:
                return True
        return False

    def _settings(self, application: Application) -> list[ContainerSettings]:
        """Read the command, environment and mounted configuration of each container."""
        spec = application.spec
        return [read_settings(spec, container, self.read_data) for container in spec["containers"]]


def _file_findings(files: dict[str, Storage]) -> list[Finding]:
    """Return findings for the database files that are on ephemeral storage."""
    findings = []
    for storage in (Storage.CONTAINER, *POD_VOLUMES):
        paths = sorted(path for path in files if files[path] is storage)[:_LISTED_FILES]
        if not paths:
            continue
        subject = f"files {', '.join(paths)} are" if len(paths) > 1 else f"file {paths[0]} is"
        message = f"the database {subject} on {storage.value}, which is"
        if storage is Storage.CONTAINER:
            findings.append(DATABASE_IN_CONTAINER.found(f"{message} erased by a restart"))
        else:
            findings.append(DATABASE_IN_POD.found(f"{message} {_how_lost(storage)}"))
    return findings


def _new_file_findings(folders: dict[str, Storage]) -> list[Finding]:
    """Return findings for the folders with new files that are on ephemeral storage."""
    findings = []
    for storage in (Storage.CONTAINER, *POD_VOLUMES):
        paths = {
            PurePosixPath(*PurePosixPath(path).parts[: _SHOWN_LEVELS + 1])
            for path in folders
            if folders[path] is storage
        }
        if not paths:
            continue
        shown = ", ".join(map(str, sorted(paths)[:_LISTED_FILES]))
        message = f"files under {shown} were written after start-up, and are on {storage.value}, which is"
        if storage is Storage.CONTAINER:
            findings.append(FILES_IN_CONTAINER.found(f"{message} erased by a restart"))
        else:
            findings.append(FILES_IN_POD.found(f"{message} {_how_lost(storage)}"))
    return findings


def _ephemeral_volume_warnings(application: Application) -> list[Finding]:
    """Warn about ephemeral volumes, except at paths such as /tmp where nobody expects files to last."""
    findings_by_text = {}  # several containers may mount the same volume
    for container in application.containers_to_search:
        for path in application.mounts(container, *POD_VOLUMES):
            storage = storage_of(application.spec, container, path)
            if not TEMPORARY_FOLDER.search(path):
                text = f"{path} is {storage.value}, which is {_how_lost(storage)}"
                findings_by_text[text] = EPHEMERAL_VOLUME.found(text)
    return list(findings_by_text.values())
