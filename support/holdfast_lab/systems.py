"""Reference systems: the folders that describe them, and which of them live in a cluster.

A reference system is a folder below support/holdfast_examples/ that describes itself:

- images.yaml      its images: names, Containerfile, files of the build context, Python packages; `common` ones by name;
                   packages of `conda` (specs) or `maven` (group:artifact:version), fetched only when it is delivered;
- secrets.yaml     its Secrets: name -> key -> how the value is made; made once, never written to a file;
- delivery.yaml    namespace, kustomization to apply, Jobs to run anew, workloads to wait for, and for sabotages where
                   switches go (`switches`) and how its database is set (`database_config`); for an operator the
                   manifests that come with its program (`module`), and the pods that it makes among `wait_for`; a
                   variant may put a `prefix` before the names of all objects; `restores: true` adds the empty
                   namespace <namespace>-restore, for restore drills, with copies of the `restore_secrets`;
                   `outside` lists servers that are no pods; `cronjobs` must have succeeded once, and sleep with it;
                   `only_by_name: true` keeps it out of `up --with all` and `prove all`;
- manifests/       the kustomization;
- outside/         the files of those servers: see embedded/outside.py;
- without/         a folder for each optional program that it can do without: a kustomization.yaml (a Component) that
                   takes the program out, and a delivery.yaml if parts of `wait_for` are `absent` then;
- sabotages/       catalogue.yaml, harmless.yaml, and a folder for each variant that is delivered in another way: a
                   kustomization.yaml (a Component), a delivery.yaml and a profile.yaml, each with what differs only.

Set-ups of a kind that users have, such as a database and nothing else, are described in the same way below setups/.
Each brings its profile.yaml, and sleeps unless somebody asks for it by its name.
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
from holdfast_lab import optional

if TYPE_CHECKING:  # `up` does not need the client, whose import takes half a second
    from holdfast.kube import Cluster

# Label of a namespace, Deployment or StatefulSet: the reference system as part of which it was delivered.
LABEL = "holdfast.dev/system"
MADE_FOR = "holdfast.dev/made-for"  # label of the namespace for its restored copies
ALL = "all"
SHIPPED = examples_dir()
SETUPS = SHIPPED / "setups"
Object = dict[str, Any]


def read_yaml(file: Path) -> Any:
    """Parse a file of an example, with the much faster C parser if PyYAML has it."""
    return yaml.load(file.read_text(), getattr(yaml, "CSafeLoader", yaml.SafeLoader))  # noqa: S506


@dataclass(frozen=True)
class ExampleSystem:
    """A reference system as its folder below `home` describes it; `variants` are folders below its sabotages."""

    name: str
    home: Path = SHIPPED
    variants: tuple[str, ...] = ()

    @property
    def folder(self) -> Path:
        return self.home / self.name.replace("-", "_")

    def as_variant(self, *variants: str) -> ExampleSystem:
        """The same system, delivered in another way."""
        return replace(self, variants=variants)

    def _of_variants(self, file: str) -> list[Path]:
        found = [self.folder / "sabotages" / variant / file for variant in self.variants]
        return [path for path in found if path.exists()]

    @cached_property
    def delivery(self) -> Object:
        """The entries of delivery.yaml; those of a variant win."""
        entries: Object = {}
        for file in (self.folder / "delivery.yaml", *self._of_variants("delivery.yaml")):
            entries |= read_yaml(file)
        return entries

    @property
    def without(self) -> list[Path]:
        """The folders below without/ of the optional programs that have not been added."""
        return [one for one in sorted(self.folder.glob("without/*")) if not optional.is_added(one.name)]

    @property
    def consists_of(self) -> list[str]:
        """The optional programs that it cannot do without."""
        return [self.delivery["module"]["program"]] if "module" in self.delivery else []

    @property
    def parts(self) -> list[str]:
        """What a delivery waits for, each as Kind/name."""
        files = [file for folder in self.without for file in folder.glob("delivery.yaml")]
        absent = [part for file in files for part in yaml.safe_load(file.read_text())["absent"]]
        return [part for part in self.delivery["wait_for"] if part not in absent]

    @property
    def only_by_name(self) -> bool:
        """Whether `all` leaves it out, as for a server whose licence the user must choose to take."""
        return bool(self.delivery.get("only_by_name"))

    @property
    def namespace(self) -> str:
        return str(self.delivery["namespace"])

    def called(self, name: str) -> str:
        """What an object of the manifests is called in the cluster, with its kind before it where it is given."""
        kind, slash, own = name.rpartition("/")
        return f"{kind}{slash}{self.delivery.get('prefix', '')}{own}"

    @property
    def kustomization(self) -> Path:
        return self.folder / str(self.delivery["kustomization"])

    @contextmanager
    def with_variants(self, base: Path | None = None) -> Iterator[Path]:
        """The folder to apply: `base`, or that of the manifests, or one with components on top of it."""
        base = base or self.kustomization
        components = [*(one.parent for one in self._of_variants("kustomization.yaml")), *self.without]
        if not (self.variants or components):
            yield base
            return
        with TemporaryDirectory() as name:
            made = Path(name).resolve()  # kustomize takes relative paths only, and follows no link to find them
            body = {
                "namespace": self.namespace,
                "namePrefix": self.called(""),
                "resources": [os.path.relpath(base, made)],
                "components": [os.path.relpath(one, made) for one in components],
            }
            (made / "kustomization.yaml").write_text(yaml.safe_dump(body))
            yield made

    def profile(self, folder: Path) -> str:
        """What HOLDFAST_PROFILE says for it: its name, or a file that is made in `folder` where variants differ."""
        changes = [yaml.safe_load(file.read_text()) for file in self._of_variants("profile.yaml")]
        if not changes:
            return self.name
        file = f"{self.name}.yaml"
        whole = yaml.safe_load((self.folder / "profile.yaml").read_text())
        for change in changes:
            whole = _merged(whole, change)
        (folder / file).write_text(yaml.safe_dump(whole, sort_keys=False))
        return str(folder / file)

    @property
    def option(self) -> str:
        """With which `holdfast up` delivers or wakes it."""
        return f"{'--with' if self.home == SETUPS else '--system'} {self.name}"

    @cached_property
    def secrets(self) -> Object:
        """Name -> key -> how the value is made."""
        return yaml.safe_load((self.folder / "secrets.yaml").read_text()) or {}


def _merged(whole: Any, change: Any) -> Any:
    """What a change leaves alone stays as it is, at any depth."""
    if not (isinstance(whole, dict) and isinstance(change, dict)):
        return change
    return whole | {key: _merged(whole.get(key), value) for key, value in change.items()}


def known(home: Path = SHIPPED) -> list[str]:
    """Names of the reference systems in a folder; those that this checkout ships."""
    return sorted(path.parent.name.replace("_", "-") for path in home.glob("*/delivery.yaml"))


def named(name: str, home: Path = SHIPPED) -> list[ExampleSystem]:
    """The system or set-up of that name, or every one for `all`. Raises Refusal UNKNOWN_SYSTEM when there is none."""
    names = known(home)
    if name not in (ALL, *names):
        remedy = f"Choose one of: {', '.join(names)}, {ALL}."
        kind = "set-up" if home == SETUPS else "reference system"
        raise Refusal(f"There is no {kind} called {name!r}.", remedy, ExitCode.UNKNOWN_SYSTEM)
    return [ExampleSystem(one, home) for one in names if name in (ALL, one)]


def every(home: Path = SHIPPED) -> list[ExampleSystem]:
    """All reference systems in a folder; the set-ups, too, with those that this checkout ships."""
    return [*named(ALL, home), *(named(ALL, SETUPS) if home == SHIPPED else [])]


def among(names: Iterable[str]) -> list[ExampleSystem]:
    """The reference systems and set-ups among names; others are somebody's own and not ours to deliver."""
    ours = {one.name: one for one in every()}
    return [ours[name] for name in dict.fromkeys(names) if name in ours]


def living_in(namespace: str) -> ExampleSystem | None:
    """Who is delivered into a namespace; None when it is somebody else's."""
    return next((one for one in every() if one.namespace == namespace), None)


def delivered(cluster: Cluster) -> dict[str, str]:
    """The reference systems that live in a cluster, asleep or awake: name -> namespace."""
    found = [item["metadata"] for item in cluster.list("namespaces", labels=LABEL)]
    return {metadata["labels"][LABEL]: metadata["name"] for metadata in found}
