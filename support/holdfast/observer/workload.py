"""Installs one of holdfast's own workloads, with its code in a ConfigMap.

Its name ends in a digest of its code, manifest and image, so no installation changes another's pods. A new version is
installed next to the old one, which is removed once the new one works and nobody else uses the old one.
"""

from __future__ import annotations

import base64
import contextlib
import hashlib
import json
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path

import yaml

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.ownership import NotOwned, owns_object
from holdfast.kube import Json
from holdfast.kube.admission import denial_message
from holdfast.kube.client import Cluster
from holdfast.kube.errors import ApiError, Conflict, Forbidden, NotFound
from holdfast.kube.owned import apply_owned, is_foreign, title
from holdfast.observer import distributions, prerequisites, presence
from holdfast.observer.install import (
    INSTANCE,
    MANAGED,
    NAMESPACE,
    NotInstalled,
    admission_denied_error,
    ensure_namespace,
    has_namespace,
)
from holdfast.observer.instances import DAEMONSETS, SharedWorkload, installed_versions, no_pods_patch, users_of
from holdfast.observer.own_pods import LIVENESS, outside_mesh
from holdfast.profiles.observer import ObserverSection

_NAME_PLACEHOLDER = "THE-NAME"  # stands for the workload's name in its manifest
_RETRY_ANNOTATION = "holdfast.dev/asked-again"
_DIGEST_LENGTH = 10  # hexadecimal digits; enough to tell the versions in one cluster apart


@dataclass(frozen=True, slots=True)
class PendingInstall:
    """A workload that is being installed: it exists, and is protected from removal."""

    instance: SharedWorkload
    workload_object: Json
    is_only_user: bool  # whether no other process uses it


@dataclass(frozen=True, slots=True)
class OwnWorkload:
    """The observer or the janitor: a manifest whose last document is the workload, and the code mounted into it."""

    kind: str  # lower-case plural: "daemonsets" or "deployments"
    role: str
    manifest: Path
    code: Sequence[Path]  # Python files
    packages: Sequence[str] = ()  # the distributions that the code needs, which are mounted with it
    variables: Mapping[str, str] = field(default_factory=dict)  # for its container, beside those in the manifest
    in_mesh: bool = False  # whether its pods may get a sidecar

    def name_for(self, source: ObserverSection) -> str:
        """Return the workload's name, `holdfast-<role>-<hash>`. The hash covers its code, manifest and image."""
        digest = hashlib.sha256(
            json.dumps([self._render_manifest(source, _NAME_PLACEHOLDER), self._code()], sort_keys=True).encode()
        )
        for path, content in sorted(self._package_files().items()):
            digest.update(path.encode() + content)
        return f"holdfast-{self.role}-{digest.hexdigest()[:_DIGEST_LENGTH]}"

    @contextlib.contextmanager
    def installing(
        self,
        cluster: Cluster,
        name: str,
        source: ObserverSection,
        namespaces: Collection[str],
        *,
        prepare: Callable[[Json], None] = lambda _: None,
        needed: Callable[[], bool] = lambda: False,
    ) -> Iterator[PendingInstall]:
        """Create the observer's or janitor's workload with no pods, unless it exists. The `with` block starts them.

        `namespaces` are the namespaces under test that will use it. `prepare` may edit the manifest before creation.

        If the block succeeds, their previous versions of the workload are removed, unless others still use them. If it
        fails, this installation is rolled back, unless it has a Ready pod or `needed()` is True. Raises `ApiError`, and
        `CannotRun` if admission control denies an object.
        """
        instance = SharedWorkload(cluster, self.kind, name)
        with presence.installing(cluster, namespaces) as heartbeat:
            try:
                others: list[presence.HeartbeatEntry] = []
                with contextlib.suppress(NotFound, Forbidden):  # the namespace is missing, or being deleted
                    others = heartbeat.use(name)
                existing = instance.read()
                if existing and not owns_object(self.kind, existing["metadata"]):
                    raise NotOwned(f"The {title(self.kind, name, NAMESPACE)}")
                if (
                    not existing
                    or not _has_ready_pods(existing)
                    or not prerequisites.code_and_token_exist(cluster, existing)
                ):
                    ensure_namespace(cluster)
                    others = heartbeat.use(name)
                    existing = self._create_without_pods(instance, source, prepare)
                yield PendingInstall(instance, existing, not any(name in run.uses for run in others))
            except BaseException as error:
                _roll_back_install(instance, heartbeat, namespaces, needed, error)
                if isinstance(error, ApiError) and (message := denial_message(error)):
                    raise admission_denied_error(self.role, message) from error
                raise
            with contextlib.suppress(ApiError):  # the next run tries again
                self._leave_old_versions(instance, namespaces, is_new=not users_of(existing).keys() >= {*namespaces})

    def rehearse(
        self, dry_run_cluster: Cluster, name: str, source: ObserverSection, prepare: Callable[[Json], None]
    ) -> Json:
        """Create the workload's objects as server-side dry runs, and return its manifest. Raises `ApiError`."""
        *supporting_objects, workload = self._objects(source, name)
        for body in supporting_objects:
            _apply(dry_run_cluster, body)
        prepare(workload)
        workload = _deep_merge(workload, {"spec": no_pods_patch(self.kind)}) if self.kind == DAEMONSETS else workload
        with contextlib.suppress(Conflict):  # it has passed admission
            dry_run_cluster.create(self.kind, workload, NAMESPACE)
        return workload

    def _create_without_pods(
        self, instance: SharedWorkload, source: ObserverSection, prepare: Callable[[Json], None]
    ) -> Json:
        """Create the workload, scaled to zero, and what it needs. If it exists, prompt its controller to retry."""
        cluster = instance.cluster
        *supporting_objects, workload = self._objects(source, instance.name)
        for body in supporting_objects:
            _apply(cluster, body)
        prepare(workload)
        with contextlib.suppress(Conflict):
            return cluster.create(self.kind, _deep_merge(workload, {"spec": no_pods_patch(self.kind)}), NAMESPACE)
        # The controller backs off after failed creations; a change makes it retry.
        retry_patch = {"metadata": {"annotations": {_RETRY_ANNOTATION: cluster.now().isoformat()}}}
        return cluster.patch(self.kind, instance.name, retry_patch, NAMESPACE)

    def _leave_old_versions(self, current: SharedWorkload, namespaces: Collection[str], *, is_new: bool) -> None:
        """After an upgrade, record that these namespaces no longer need other versions of the observer or janitor.

        A version that no namespace needs any more is deleted. Variants of `current` that only store their token
        elsewhere are kept, since a team's accounts may need both.

        `is_new` means that a namespace uses `current` for the first time. In that case, also drop the entries of
        namespaces that no longer exist, which CI pipelines leave behind.
        """
        if not namespaces:
            return
        cluster = current.cluster
        for existing in installed_versions(cluster, self.kind, self.role):
            name, users = existing["metadata"]["name"], users_of(existing).keys()
            is_same_version = name.startswith(current.name) or current.name.startswith(name)
            leaving = {user for user in users - namespaces if is_new and not has_namespace(cluster, user)}
            if not is_same_version:
                leaving |= users & namespaces
            if leaving and name == current.name:
                current.remove_users(leaving, shrink=False)
            elif leaving:
                with presence.removing(cluster) as runs:
                    if not any(name in run.uses for run in runs):  # else a later run retires it
                        _release(SharedWorkload(cluster, self.kind, name), leaving)

    def _render_manifest(self, source: ObserverSection, name: str) -> list[Json]:
        """Return the manifest's objects, with the name, image, variables and security settings filled in."""
        text = self.manifest.read_text(encoding="utf-8").replace(_NAME_PLACEHOLDER, name)
        bodies = list(yaml.safe_load_all(text))
        template = bodies[-1]["spec"]["template"]
        spec = template["spec"]
        for container in spec["containers"]:
            container |= {"image": source.image_or_default, **LIVENESS}
            container["env"] += [{"name": key, "value": value} for key, value in self.variables.items()]
        if not self.in_mesh:
            template["metadata"] = outside_mesh(template["metadata"])
        spec |= source.image_pull_secrets() | {"securityContext": source.security_context(volumes=True)}
        return bodies

    def _code(self) -> dict[str, str]:
        """Return the source of each Python file to mount, by file name."""
        return {file.name: file.read_text(encoding="utf-8") for file in self.code}

    def _package_files(self) -> dict[str, bytes]:
        """Return the files of the Python packages that the workload needs, by path."""
        return distributions.pure_files(distributions.require_distributions(self.packages))

    def _objects(self, source: ObserverSection, name: str = _NAME_PLACEHOLDER) -> list[Json]:
        """Return all objects to create, in order: the prerequisites, the ConfigMap with the code, and the workload."""
        *supporting_objects, workload = self._render_manifest(source, name)
        config_map = {
            "apiVersion": "v1",
            "kind": "ConfigMap",
            "metadata": {"name": name, "namespace": NAMESPACE, "labels": {**MANAGED, INSTANCE: name}},
            "data": self._code(),
        }
        if files := self._package_files():
            config_map["binaryData"] = {"packages.zip": base64.b64encode(distributions.zip_files(files)).decode()}
        return [*supporting_objects, config_map, workload]


def _apply(cluster: Cluster, body: Json) -> None:
    """Create or update a Kubernetes object that the observer or janitor needs, such as a ConfigMap or Role.

    Raises `NotOwned` if it exists but is not holdfast's, except for a ServiceAccount. Raises `ApiError`.
    """
    try:
        apply_owned(cluster, body)
    except NotOwned:
        # A ServiceAccount without holdfast's mark works as it is.
        if body["kind"] != "ServiceAccount":
            raise


def _roll_back_install(
    instance: SharedWorkload,
    heartbeat: presence.Presence,
    namespaces: Collection[str],
    needed: Callable[[], bool],
    error: BaseException,
) -> None:
    """Remove a failed installation, unless it works or is still needed. Raises `Refusal` if the removal fails."""
    try:
        if (
            instance.has_ready_pod()
            or needed()
            or is_foreign(instance.cluster, instance.kind, instance.name, NAMESPACE)
        ):
            return
        heartbeat.drop(instance.name)
        with presence.removing(instance.cluster) as runs:
            if not any(instance.name in run.uses for run in runs):  # otherwise the last run to give up removes it
                _release(instance, namespaces)
    except ApiError as removal_error:
        if isinstance(error, NotInstalled) and not isinstance(removal_error, NotFound):
            problem = f"{error.explanation.headline.rstrip('.')}. It could not be removed again ({removal_error})."
            raise Refusal(problem, "Remove it: holdfast uninstall", ExitCode.PLATFORM_FAILED) from error


def _release(instance: SharedWorkload, namespaces: Collection[str]) -> None:
    """Record that these namespaces no longer need the shared workload, and delete it if no other namespace does.

    The caller must have checked that no test run is using it.
    """
    with contextlib.suppress(NotFound):
        instance.remove_users(namespaces, shrink=True)
    if not (existing := instance.read()) or not users_of(existing):  # read afterwards: the last two may leave at once
        instance.remove()


def _has_ready_pods(workload: Json) -> bool:
    """Return whether the status of this DaemonSet or Deployment reports at least one Ready pod."""
    status = workload.get("status", {})
    return bool(status.get("numberReady") or status.get("readyReplicas"))


def _deep_merge(body: Json, change: Json) -> Json:
    """Return `body` with `change` merged into it recursively. Values in `change` win; neither input is modified."""
    inner = {key: _deep_merge(body[key], value) for key, value in change.items() if isinstance(body.get(key), dict)}
    return body | change | inner
