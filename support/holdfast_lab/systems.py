"""Loads the descriptions of the example systems, and finds out which of them are deployed in a cluster.

An example system is a folder under support/holdfast_examples/ with these files:

- images.yaml      Its images: names, Containerfile, build context files and Python packages. `common` lists shared
                   images. `conda` (specs) and `maven` (group:artifact:version) list packages, which are downloaded
                   only when the system is deployed.
- secrets.yaml     Its Secrets: name -> key -> how to generate the value. Values are generated once, at deployment.
- delivery.yaml    How to deploy it; see below.
- manifests/       The kustomization.
- compose.yaml     The same system on Docker Compose, if it runs there; see compose/files.py. The folders under without/
                   and sabotages/ then have a compose.yaml too, unless they are about Kubernetes itself.
- outside/         The files of its external servers; see embedded/outside.py.
- without/         A folder for each optional program that it can run without. Each has a kustomize Component that
                   removes the program, and may have a delivery.yaml that lists entries of `wait_for` as `absent`.
- sabotages/       catalogue.yaml, harmless.yaml, and a folder for each variant that is deployed differently. Such a
                   folder holds only the differences: a kustomize Component, a delivery.yaml and a profile.yaml.

The keys of delivery.yaml are:

- namespace, kustomization    Where to deploy, and what to apply.
- other_namespaces            Further namespaces in the manifests. Their names must sort before `namespace`, and their
                              Deployments are never scaled to zero.
- jobs                        Jobs to rerun whenever the manifests are applied.
- wait_for                    Objects that must become ready, including pods that an operator creates.
- cronjobs                    CronJobs that must succeed once. They are suspended while the system is scaled to zero.
- switches, database_config   Where sabotages change the settings of the application and of the database.
- module                      The Go module that provides an operator's manifests.
- prefix                      A prefix for all object names, used by variants.
- restores, restore_secrets   Whether to create <namespace>-restore for restore tests, and the Secrets to copy there.
- outside                     Servers that run outside Kubernetes.
- needs_spare_cores           By promise id, the CPU that the load of its scenarios takes. On an embedded cluster whose
                              host has less to spare, they are skipped; see spare_cpu.py.
- only_by_name                Whether to exclude the system from `up --with all` and `prove all`.

A set-up is a small example of what users run, such as a database on its own. Set-ups have the same layout, under
setups/. Each has its own profile.yaml, and is scaled to zero unless it is requested.
"""

from __future__ import annotations

import os
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, replace
from functools import cached_property
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import TYPE_CHECKING, Any

import yaml

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.paths import examples_dir
from holdfast.base.yaml_files import read_shipped
from holdfast.profiles.examples import for_wanted_platform
from holdfast_lab import optional

if TYPE_CHECKING:  # `up` does not need the client, whose import takes half a second
    from holdfast.kube import Cluster

# Label on a namespace, Deployment or StatefulSet: the name of the example system that it belongs to.
LABEL = "holdfast.dev/system"
RESTORE_LABEL = "holdfast.dev/made-for"  # label on the namespace into which a system's backups are restored
ALL = "all"
SHIPPED = examples_dir()
SETUPS = SHIPPED / "setups"
Object = dict[str, Any]


@dataclass(frozen=True)
class ExampleSystem:
    """An example system, described by its folder under `home`. `variants` names overlay folders in its sabotages/."""

    name: str
    home: Path = SHIPPED
    variants: tuple[str, ...] = ()

    @property
    def folder(self) -> Path:
        return self.home / self.name.replace("-", "_")

    def as_variant(self, *variants: str) -> ExampleSystem:
        """Return a copy of this system that is deployed with these overlay folders from its sabotages/."""
        return replace(self, variants=variants)

    def _variant_files(self, file: str) -> list[Path]:
        """Return the path of the named file in each active variant's folder that has it."""
        paths = [self.folder / "sabotages" / variant / file for variant in self.variants]
        return [path for path in paths if path.exists()]

    @cached_property
    def delivery(self) -> Object:
        """The settings in delivery.yaml, with the variants' overrides applied."""
        entries: Object = {}
        for file in (self.folder / "delivery.yaml", *self._variant_files("delivery.yaml")):
            entries |= read_shipped(file)
        return entries

    @property
    def omitted_components(self) -> list[Path]:
        """The kustomize Components (folders under without/) that remove the optional programs that are not added."""
        return [folder for folder in sorted(self.folder.glob("without/*")) if not optional.is_added(folder.name)]

    @property
    def compose_overlays(self) -> list[Path]:
        """The files that Docker Compose merges into compose.yaml: for the omitted programs, and for the variants."""
        omissions = [folder / "compose.yaml" for folder in self.omitted_components]
        return [*filter(Path.exists, omissions), *self._variant_files("compose.yaml")]

    @property
    def required_programs(self) -> list[str]:
        """The names of the programs that must be built before this system can be deployed, such as its operator."""
        return [self.delivery["module"]["program"]] if "module" in self.delivery else []

    @property
    def awaited_objects(self) -> list[str]:
        """The objects that must be ready before the system counts as deployed, each as Kind/name."""
        absent: list[str] = []
        for folder in self.omitted_components:
            for file in folder.glob("delivery.yaml"):
                absent.extend(read_shipped(file)["absent"])
        return [part for part in self.delivery["wait_for"] if part not in absent]

    @property
    def only_by_name(self) -> bool:
        """Whether `all` excludes this system, for example because users must choose to accept its server's licence."""
        return bool(self.delivery.get("only_by_name"))

    @property
    def namespace(self) -> str:
        return str(self.delivery["namespace"])

    def prefixed_name(self, name: str) -> str:
        """Return an object's name in the cluster, by adding the variant's prefix. Accepts `name` or `Kind/name`."""
        kind, slash, bare_name = name.rpartition("/")
        return f"{kind}{slash}{self.delivery.get('prefix', '')}{bare_name}"

    @property
    def kustomization(self) -> Path:
        return self.folder / str(self.delivery["kustomization"])

    @contextmanager
    def with_variants(self, base: Path | None = None) -> Iterator[Path]:
        """Yield the kustomization folder to apply. `base` defaults to the system's manifests.

        If the system has variants or omits optional programs, this is a temporary overlay on top of `base`.
        """
        base = base or self.kustomization
        components = [*(path.parent for path in self._variant_files("kustomization.yaml")), *self.omitted_components]
        if not (self.variants or components):
            yield base
            return
        with TemporaryDirectory() as name:
            overlay = Path(name).resolve()  # kustomize needs relative paths, and does not follow symlinks in them
            body = {
                "namespace": self.namespace,
                "namePrefix": self.prefixed_name(""),
                "resources": [os.path.relpath(base, overlay)],
                "components": [os.path.relpath(path, overlay) for path in components],
            }
            (overlay / "kustomization.yaml").write_text(yaml.safe_dump(body))
            yield overlay

    def profile(self, folder: Path) -> str:
        """Return the value of HOLDFAST_PROFILE for this system, which is normally its name.

        If variants change the profile, write the merged profile into `folder` and return its path instead.
        """
        changes = [read_shipped(file) for file in self._variant_files("profile.yaml")]
        if not changes:
            return self.name
        file = f"{self.name}.yaml"
        merged = read_shipped(self.folder / "profile.yaml")
        for change in changes:
            merged = _deep_merge(merged, change)
        merged = for_wanted_platform(merged, self.folder / "profile.yaml")
        (folder / file).write_text(yaml.safe_dump(merged, sort_keys=False))
        return str(folder / file)

    @property
    def up_option(self) -> str:
        """The `holdfast up` option that deploys this system, such as `--with patroni`."""
        flag = "--with" if self.home == SETUPS else "--system"
        return f"{flag} {self.name}"

    @cached_property
    def secrets(self) -> Object:
        """The contents of secrets.yaml: Secret name -> key -> how to generate the value."""
        return read_shipped(self.folder / "secrets.yaml") or {}


def _deep_merge(base: Any, override: Any) -> Any:
    """Return `base` with `override` merged into it recursively. Values other than dicts are replaced."""
    if not (isinstance(base, dict) and isinstance(override, dict)):
        return override
    return base | {key: _deep_merge(base.get(key), value) for key, value in override.items()}


def system_names(home: Path = SHIPPED) -> list[str]:
    """Return the names of the example systems in a folder, by default those that ship with holdfast."""
    return sorted(path.parent.name.replace("_", "-") for path in home.glob("*/delivery.yaml"))


def named(name: str, home: Path = SHIPPED) -> list[ExampleSystem]:
    """Return a list with the named system or set-up, or with every one in `home` if the name is "all".

    Raises Refusal for an unknown name.
    """
    names = system_names(home)
    if name not in (ALL, *names):
        remedy = f"Choose one of: {', '.join(names)}, {ALL}."
        kind = "set-up" if home == SETUPS else "example system"
        raise Refusal(f"There is no {kind} called {name!r}.", remedy, ExitCode.UNKNOWN_SYSTEM)
    return [ExampleSystem(candidate, home) for candidate in names if name in (ALL, candidate)]


def all_systems(home: Path = SHIPPED) -> list[ExampleSystem]:
    """Return all example systems in a folder. For the default folder, this includes the set-ups."""
    examples = named(ALL, home)
    if home == SHIPPED:
        return examples + named(ALL, SETUPS)
    return examples


def find_by_names(names: Iterable[str]) -> list[ExampleSystem]:
    """Return the example systems and set-ups with these names, ignoring other names, such as users' profiles."""
    by_name = {system.name: system for system in all_systems()}
    return [by_name[name] for name in dict.fromkeys(names) if name in by_name]


def find_by_namespace(namespace: str) -> ExampleSystem | None:
    """Return the example system or set-up that uses this namespace, or None."""
    return next((system for system in all_systems() if system.namespace == namespace), None)


def deployed_namespaces(cluster: Cluster) -> dict[str, str]:
    """Return the namespace of each deployed example system by its name, including those that are scaled to zero."""
    namespaces = [item["metadata"] for item in cluster.list("namespaces", labels=LABEL)]
    return {metadata["labels"][LABEL]: metadata["name"] for metadata in namespaces}
