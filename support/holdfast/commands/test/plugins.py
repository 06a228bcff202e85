"""Collects the installed plugins and their dependencies for the runner pod of `holdfast test --in-cluster`."""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import dataclass
from importlib.metadata import EntryPoint, metadata
from importlib.util import find_spec
from pathlib import Path

from packaging.specifiers import SpecifierSet
from packaging.utils import canonicalize_name

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.plugins import installed_entry_points
from holdfast.observer.bundle import requirements_of
from holdfast.observer.distributions import ANY_PYTHON, InstalledDistribution, PodPython, resolve_dependencies
from holdfast.profiles import Profile


@dataclass(frozen=True, slots=True)
class PluginPackages:
    """The plugin packages for the runner pod. Pure Python is copied, so a private plugin needs no package index."""

    files: dict[str, Path | str]  # files, folders and texts, by their paths in site-packages
    to_fetch: list[str]  # requirements: what has native parts, and what only the pod's Python needs


def require_supported_python(version: str) -> None:
    """Raise Refusal unless holdfast itself runs on this version of Python. The observer also runs on older ones."""
    supported = metadata("holdfast")["Requires-Python"]
    if not SpecifierSet(supported).contains(version, prereleases=True):
        problem = f"--in-cluster needs Python {supported} in the observer's image, which has {version}."
        raise Refusal(problem, "Set `observer.image` to a newer image, or run without --in-cluster.", ExitCode.USAGE)


def plugin_packages(profiles: Collection[Profile], python: PodPython) -> PluginPackages:
    """Collect all plugins, their dependencies, and the libraries that the observer needs for these profiles.

    Raises Refusal if a package can be neither copied nor downloaded.
    """
    points = installed_entry_points()
    requires = {point.dist.name for point in points if point.dist}.union(*requirements_of(profiles).values())
    present, missing = resolve_dependencies(sorted(requires), [python])
    _, uninstalled = resolve_dependencies(sorted(requires), ANY_PYTHON)  # lacking here too: no index is asked for those
    to_fetch = [str(requirement) for requirement in missing if requirement not in uninstalled]
    files: dict[str, Path | str] = {}
    for distribution in present:
        entry_points = [
            point for point in points if point.dist and canonicalize_name(point.dist.name) == distribution.name
        ]
        if entry_points and not any(path.endswith(".dist-info/entry_points.txt") for path in distribution.paths):
            files |= _editable_install_files(distribution, entry_points)
        elif distribution.paths and distribution.is_pure:
            files |= {path: distribution.root / path for path in distribution.paths if _should_send(path)}
        elif distribution.is_from_index:
            to_fetch.append(f"{distribution.name}=={distribution.version}")
        else:
            message = (
                f"The package {distribution.name} cannot be sent to the runner pod: it is editable or has native "
                "code, and was not installed from a package index."
            )
            remedy = "Install it from an index or as a pure-Python wheel, or run without --in-cluster."
            raise Refusal(message, remedy, ExitCode.USAGE)
    return PluginPackages(files, sorted(set(to_fetch)))


def _should_send(path: str) -> bool:
    """Return whether a package's file is sent to the pod.

    Scripts and bytecode are not, nor is direct_url.json, whose URL may hold a password.
    """
    return not (path.startswith(("../", "/")) or path.endswith((".pyc", "/direct_url.json")))


def _editable_install_files(
    distribution: InstalledDistribution, points: Collection[EntryPoint]
) -> dict[str, Path | str]:
    """Return the files to send for an editable install: the packages of its entry points, and its metadata."""
    files: dict[str, Path | str] = {}
    info = f"{distribution.name.replace('-', '_')}-{distribution.version}.dist-info"
    for point in points:
        top = point.module.partition(".")[0]
        if spec := find_spec(top):
            location = next(iter(spec.submodule_search_locations or ()), spec.origin)
            if location:
                files[top if spec.submodule_search_locations else Path(location).name] = Path(location)
        if dist := point.dist:  # in an egg-info, METADATA is called PKG-INFO
            files[f"{info}/METADATA"] = dist.read_text("METADATA") or dist.read_text("PKG-INFO") or ""
            files[f"{info}/entry_points.txt"] = dist.read_text("entry_points.txt") or ""
    return files
