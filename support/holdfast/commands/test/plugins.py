"""The installed plugins and their dependencies, for the suite's pod."""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import dataclass
from importlib.metadata import EntryPoint
from importlib.util import find_spec
from pathlib import Path

from packaging.utils import canonicalize_name

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.plugins import installed_points
from holdfast.observer.bundle import requirements_of
from holdfast.observer.distributions import ANY_PYTHON, Installed, PodPython, closure
from holdfast.profiles import Profile


@dataclass(frozen=True, slots=True)
class PluginPackages:
    """Pure Python goes as it is installed here, so a private plugin needs no package index."""

    files: dict[str, Path | str]  # files, folders and texts, by their paths in site-packages
    to_fetch: list[str]  # requirements: what has native parts, and what only the pod's Python needs


def plugin_packages(profiles: Collection[Profile], python: PodPython) -> PluginPackages:
    """Every plugin with what it depends on, and what the observer needs for these profiles. Raises Refusal."""
    points = installed_points()
    requires = {point.dist.name for point in points if point.dist}.union(*requirements_of(profiles).values())
    present, missing = closure(sorted(requires), [python])
    _, uninstalled = closure(sorted(requires), ANY_PYTHON)  # lacking here too: no index is asked for those
    to_fetch = [str(requirement) for requirement in missing if requirement not in uninstalled]
    files: dict[str, Path | str] = {}
    for distribution in present:
        own = [point for point in points if point.dist and canonicalize_name(point.dist.name) == distribution.name]
        if own and not any(path.endswith(".dist-info/entry_points.txt") for path in distribution.paths):
            files |= _editable(distribution, own)
        elif distribution.paths and distribution.is_pure:
            files |= {path: distribution.root / path for path in distribution.paths if _is_sent(path)}
        elif distribution.is_from_index:
            to_fetch.append(f"{distribution.name}=={distribution.version}")
        else:
            sentence = (
                f"The package {distribution.name} cannot be sent to the suite's pod: it is from no package index, "
                "and is editable or has native parts."
            )
            remedy = "Install it from an index or as a pure-Python wheel, or run without --in-cluster."
            raise Refusal(sentence, remedy, ExitCode.USAGE)
    return PluginPackages(files, sorted(set(to_fetch)))


def _is_sent(path: str) -> bool:
    """Leaves out scripts, bytecode and the URL that it was installed from, which may hold a password."""
    return not (path.startswith(("../", "/")) or path.endswith((".pyc", "/direct_url.json")))


def _editable(distribution: Installed, points: Collection[EntryPoint]) -> dict[str, Path | str]:
    """The top-level packages that its entry points name, and the metadata by which the pod finds these."""
    files: dict[str, Path | str] = {}
    info = f"{distribution.name.replace('-', '_')}-{distribution.version}.dist-info"
    for point in points:
        top = point.module.partition(".")[0]
        if (spec := find_spec(top)) and (place := next(iter(spec.submodule_search_locations or ()), spec.origin)):
            files[top if spec.submodule_search_locations else Path(place).name] = Path(place)
        if dist := point.dist:  # an egg-info has another name for the first
            files[f"{info}/METADATA"] = dist.read_text("METADATA") or dist.read_text("PKG-INFO") or ""
            files[f"{info}/entry_points.txt"] = dist.read_text("entry_points.txt") or ""
    return files
