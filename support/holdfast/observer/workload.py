"""Installs one of holdfast's own workloads, with its code in a ConfigMap.

Its name ends in a digest of its code, manifest and image. So no installation changes another's pods: a new version
comes beside the old one, which goes when the new one works and nobody else uses it.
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
from holdfast.kube.admission import denial
from holdfast.kube.client import Cluster
from holdfast.kube.errors import ApiError, Conflict, Forbidden, NotFound
from holdfast.kube.owned import apply_owned, is_foreign, title
from holdfast.observer import distributions, parts, presence
from holdfast.observer.install import (
    INSTANCE,
    MANAGED,
    NAMESPACE,
    NotInstalled,
    denied,
    ensure_namespace,
    has_namespace,
)
from holdfast.observer.instances import DAEMONSETS, Instance, installed, stopped, users_of
from holdfast.observer.own_pods import LIVENESS, outside_mesh
from holdfast.profiles.observer import OWN_IMAGE, Source

_NAME = "THE-NAME"  # stands for the workload's name in its manifest
_ASKED = "holdfast.dev/asked-again"
_DIGEST_LENGTH = 10  # hexadecimal digits; enough to tell the versions in one cluster apart


@dataclass(frozen=True, slots=True)
class Installing:
    """A workload that exists, and that nobody removes meanwhile."""

    instance: Instance
    found: Json
    alone: bool  # whether no other process uses it


@dataclass(frozen=True, slots=True)
class OwnWorkload:
    """One workload of the suite: a manifest that holds it last, and the code that is mounted into it."""

    kind: str  # lower-case plural: "daemonsets" or "deployments"
    role: str
    manifest: Path
    code: Sequence[Path]  # Python files
    packages: Sequence[str] = ()  # that the code needs, by their names in the package index; they go with it
    variables: Mapping[str, str] = field(default_factory=dict)  # for its container, beside those in the manifest
    in_mesh: bool = False  # whether its pods may get a sidecar

    def name_for(self, source: Source) -> str:
        """It sorts before `observer`: of two agents on a node, the client of an earlier release takes the last."""
        digest = hashlib.sha256(json.dumps([self._manifest(source, _NAME), self._code()], sort_keys=True).encode())
        for path, content in sorted(self._package_files().items()):
            digest.update(path.encode() + content)
        return f"holdfast-{self.role}-{digest.hexdigest()[:_DIGEST_LENGTH]}"

    @contextlib.contextmanager
    def installing(
        self,
        cluster: Cluster,
        name: str,
        source: Source,
        namespaces: Collection[str],
        *,
        prepare: Callable[[Json], None] = lambda _: None,
        needed: Callable[[], bool] = lambda: False,
    ) -> Iterator[Installing]:
        """Makes the workload if need be, without pods; the block joins it and waits for them.

        After the block the profiles of these namespaces leave its other versions. If the block fails, they leave this
        one instead, unless it works or is `needed` all the same. `prepare` gets the workload before it is made.
        Raises ApiError, and CannotRun if admission control denies any of it.
        """
        instance = Instance(cluster, self.kind, name)
        with presence.installing(cluster, namespaces) as present:
            try:
                others: list[presence.Entry] = []
                with contextlib.suppress(NotFound, Forbidden):  # the namespace is missing, or being deleted
                    others = present.use(name)
                found = instance.read()
                if found and not owns_object(self.kind, found["metadata"]):
                    raise NotOwned(f"The {title(self.kind, name, NAMESPACE)}")
                if not found or not _has_ready_pods(found) or not parts.are_there(cluster, found):
                    ensure_namespace(cluster)
                    others = present.use(name)
                    found = self._make(instance, source, prepare)
                yield Installing(instance, found, not any(name in one.uses for one in others))
            except BaseException as error:
                _withdraw(instance, present, namespaces, needed, error)
                if isinstance(error, ApiError) and (words := denial(error)):
                    raise denied(self.role, words) from error
                raise
            with contextlib.suppress(ApiError):  # the next run tries again
                self._retire(instance, namespaces, is_new=not users_of(found).keys() >= {*namespaces})

    def rehearse(self, dry: Cluster, name: str, source: Source, prepare: Callable[[Json], None]) -> Json:
        """Makes its objects by dry runs, and returns the workload. Raises ApiError."""
        *before, workload = self._objects(source, name)
        for body in before:
            _apply(dry, body)
        prepare(workload)
        workload = _merged(workload, {"spec": stopped(self.kind)}) if self.kind == DAEMONSETS else workload
        with contextlib.suppress(Conflict):  # it has passed admission
            dry.create(self.kind, workload, NAMESPACE)
        return workload

    def _make(self, instance: Instance, source: Source, prepare: Callable[[Json], None]) -> Json:
        cluster = instance.cluster
        *before, workload = self._objects(source, instance.name)
        for body in before:
            _apply(cluster, body)
        prepare(workload)
        with contextlib.suppress(Conflict):
            return cluster.create(self.kind, _merged(workload, {"spec": stopped(self.kind)}), NAMESPACE)
        # The controller backs off after failed creations; a change makes it retry.
        asked = {"metadata": {"annotations": {_ASKED: cluster.now().isoformat()}}}
        return cluster.patch(self.kind, instance.name, asked, NAMESPACE)

    def _retire(self, current: Instance, namespaces: Collection[str], *, is_new: bool) -> None:
        """Accounts of one team may differ in where they keep the token: such twins do not supersede each other.

        A user that `is_new` also takes off those whose namespace is gone, as a pipeline's is after each run.
        """
        cluster = current.cluster
        for found in installed(cluster, self.kind, self.role) if namespaces else ():
            name, users = found["metadata"]["name"], users_of(found).keys()
            twin = name.startswith(current.name) or current.name.startswith(name)
            leaving = {one for one in users - namespaces if is_new and not has_namespace(cluster, one)}
            leaving |= set() if twin else users & namespaces
            if leaving and name == current.name:
                current.leave(leaving, shrink=False)
            elif leaving:
                with presence.removing(cluster) as runs:
                    if not any(name in one.uses for one in runs):  # else a later run retires it
                        _release(Instance(cluster, self.kind, name), leaving)

    def _manifest(self, source: Source, name: str) -> list[Json]:
        text = self.manifest.read_text(encoding="utf-8").replace(_NAME, name)
        bodies = list(yaml.safe_load_all(text))
        template = bodies[-1]["spec"]["template"]
        spec = template["spec"]
        for container in spec["containers"]:
            container |= {"image": source.image or OWN_IMAGE, **LIVENESS}
            container["env"] += [{"name": key, "value": value} for key, value in self.variables.items()]
        if not self.in_mesh:
            template["metadata"] = outside_mesh(template["metadata"])
        spec |= source.opening() | {"securityContext": source.security(volumes=True)}
        return bodies

    def _code(self) -> dict[str, str]:
        return {file.name: file.read_text(encoding="utf-8") for file in self.code}

    def _package_files(self) -> dict[str, bytes]:
        return distributions.pure_files(distributions.needed(self.packages))

    def _objects(self, source: Source, name: str = _NAME) -> list[Json]:
        *before, workload = self._manifest(source, name)
        config_map = {
            "apiVersion": "v1",
            "kind": "ConfigMap",
            "metadata": {"name": name, "namespace": NAMESPACE, "labels": {**MANAGED, INSTANCE: name}},
            "data": self._code(),
        }
        if files := self._package_files():
            config_map["binaryData"] = {"packages.zip": base64.b64encode(distributions.zipped(files)).decode()}
        return [*before, config_map, workload]


def _apply(cluster: Cluster, body: Json) -> None:
    """Apply an object that a workload needs. Raises NotOwned and ApiError."""
    try:
        apply_owned(cluster, body)
    except NotOwned:
        # Earlier releases left the janitor's ServiceAccount without a mark. It works as it is.
        if body["kind"] != "ServiceAccount":
            raise


def _withdraw(
    instance: Instance,
    present: presence.Presence,
    namespaces: Collection[str],
    needed: Callable[[], bool],
    error: BaseException,
) -> None:
    """Remove a failed installation. Raises Refusal if it has to stay."""
    try:
        if instance.works() or needed() or is_foreign(instance.cluster, instance.kind, instance.name, NAMESPACE):
            return
        present.drop(instance.name)
        with presence.removing(instance.cluster) as runs:
            if not any(instance.name in run.uses for run in runs):  # otherwise the last run to give up removes it
                _release(instance, namespaces)
    except ApiError as trouble:
        if isinstance(error, NotInstalled) and not isinstance(trouble, NotFound):
            sentence = f"{error.explanation.headline.rstrip('.')}. It could not be removed again ({trouble})."
            raise Refusal(sentence, "Remove it: holdfast uninstall", ExitCode.PLATFORM_FAILED) from error


def _release(instance: Instance, namespaces: Collection[str]) -> None:
    """Of a workload that no run uses."""
    with contextlib.suppress(NotFound):
        instance.leave(namespaces, shrink=True)
    if not (found := instance.read()) or not users_of(found):  # read afterwards: the last two may leave at once
        instance.remove()


def _has_ready_pods(workload: Json) -> bool:
    status = workload.get("status", {})
    return bool(status.get("numberReady") or status.get("readyReplicas"))


def _merged(body: Json, change: Json) -> Json:
    inner = {key: _merged(body[key], one) for key, one in change.items() if isinstance(body.get(key), dict)}
    return body | change | inner
