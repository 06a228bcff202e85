"""Finds installed distributions and their dependencies for a pod, whose Python and machine may differ from ours."""

from __future__ import annotations

import csv
import importlib.metadata
import io
import re
import zipfile
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from email.parser import HeaderParser
from functools import cache
from pathlib import Path

lazy from packaging.markers import Marker
lazy from packaging.requirements import InvalidRequirement, Requirement
lazy from packaging.specifiers import SpecifierSet
lazy from packaging.utils import canonicalize_name

from holdfast.base.errors import ExitCode, Refusal
lazy from holdfast.programs.installer import install_instructions

_NATIVE = re.compile(r"\.(so(\.\d+)*|pyd|dylib|dll)$")
# Outside site-packages, or of no use at run time. Scripts lie in bin/ after an installation with --target.
_UNUSED = re.compile(r"^(\.\.|bin|)/|(^|/)(tests|__pycache__)/|\.(pyc|pyi|pth|pyx|pxd|c|h|cpp)$")
_METADATA = ("/METADATA", "/entry_points.txt")  # of a dist-info; its other files differ from one installer to the next


@dataclass(frozen=True, slots=True)
class PodPython:
    """The interpreter in a pod."""

    version: str  # such as 3.11.2
    machine: str  # such as aarch64

    def matches(self, marker: Marker, extra: str) -> bool:
        """Return whether a requirement with this environment marker applies in the pod."""
        environment = {
            "python_version": ".".join(self.version.split(".")[:2]),
            "python_full_version": self.version,
            "implementation_version": self.version,
            "implementation_name": "cpython",
            "platform_python_implementation": "CPython",
            "platform_machine": self.machine,
            "platform_system": "Linux",
            "sys_platform": "linux",
            "os_name": "posix",
            "extra": extra,
        }
        return marker.evaluate(environment)


# The interpreters that a pod may have, for use before any pod exists.
ANY_PYTHON = tuple(PodPython(f"3.{minor}.0", machine) for minor in range(11, 17) for machine in ("x86_64", "aarch64"))


@dataclass(frozen=True, slots=True)
class InstalledDistribution:
    """A distribution in the environment that runs holdfast."""

    name: str
    version: str
    python: str  # its Requires-Python
    requires: Sequence[str]
    root: Path
    paths: Sequence[str]  # below the root; none if it is editable, or they cannot be found
    is_from_index: bool  # else from a folder or URL, and an index may have a stranger's package of its name

    @property
    def is_pure(self) -> bool:
        """Whether the package has no compiled extension modules."""
        return not any(map(_NATIVE.search, self.paths))

    def pure_files(self) -> dict[str, bytes]:
        """Return the package's Python, data and version metadata files by path, without native code.

        Raises `Refusal`.
        """
        if not self.paths:
            problem = f"The package {self.name} cannot be sent to a pod: it is editable, or has no list of its files."
            raise Refusal(problem, "Install it from a wheel, with pip or uv.", ExitCode.USAGE)
        files = {}
        for path in self.paths:
            if ".dist-info/" in path:
                is_needed = path.endswith(_METADATA)
            else:
                is_needed = not (_NATIVE.search(path) or _UNUSED.search(path))
            if is_needed:
                try:
                    with open(f"{self.root}/{path}", "rb", buffering=0) as file:  # quicker than pathlib
                        files[path] = file.readall()
                except FileNotFoundError:  # slim images remove some; an import in the pod tells if one matters
                    continue
        return files


@cache
def find_distribution(name: str) -> InstalledDistribution | None:
    """Return the locally installed distribution with this name, or None."""
    try:
        distribution = importlib.metadata.distribution(name)
    except importlib.metadata.PackageNotFoundError:
        return None
    text = distribution.read_text("METADATA") or distribution.read_text("PKG-INFO") or ""
    metadata = HeaderParser().parsestr(text.partition("\n\n")[0])  # the README that follows is slow to parse
    origin = distribution.read_text("direct_url.json") or ""
    root = Path(str(distribution.locate_file("")))
    return InstalledDistribution(
        canonicalize_name(name),
        metadata.get("Version", "0"),
        ",".join(metadata.get_all("Requires-Python") or ()),
        metadata.get_all("Requires-Dist") or (),
        root,
        [] if re.search(r'"editable":\s*true', origin) else _list_files(distribution, root),
        not origin,
    )


def _list_files(distribution: importlib.metadata.Distribution, root: Path) -> list[str]:
    """Return the paths of a distribution's files, relative to `root`.

    Debian, Fedora and Homebrew remove RECORD, so that pip leaves their packages alone. The files are then found by
    name.
    """
    if record := distribution.read_text("RECORD"):
        return [row[0] for row in csv.reader(record.splitlines()) if row]
    name = distribution.name.replace("-", "_")
    modules = (distribution.read_text("top_level.txt") or name.lower()).split()
    code: list[Path] = []
    for module in modules:
        for suffix in (".py", ".*so", "/**/*"):
            code.extend(root.glob(module + suffix))
    files = [*code, *root.glob(f"{name}-*.dist-info/*")] if code else []
    return [file.relative_to(root).as_posix() for file in files if file.is_file()]


def resolve_dependencies(
    requires: Iterable[str], pythons: Sequence[PodPython]
) -> tuple[list[InstalledDistribution], list[Requirement]]:
    """Find the locally installed packages for these pip requirements, including indirect dependencies.

    Return (installed packages, missing requirements). `pythons` are the interpreters that the pod might have. A package
    is included if any of them needs it, but reported missing only if all do. holdfast itself is left out. Raises
    `Refusal` for an invalid requirement.
    """
    present: dict[str, InstalledDistribution] = {}
    missing: list[Requirement] = []
    visited: set[tuple[str, str, tuple[PodPython, ...]]] = set()

    def visit(line: str, extra: str, targets: tuple[PodPython, ...]) -> None:
        """Record one requirement as present or missing if it applies to a target, then visit its dependencies."""
        requirement = _parse_requirement(line)
        targets = tuple(
            python for python in targets if not requirement.marker or python.matches(requirement.marker, extra)
        )
        if not targets or (name := canonicalize_name(requirement.name)) == "holdfast":
            return
        distribution = find_distribution(name)
        if not distribution or not requirement.specifier.contains(distribution.version, prereleases=True):
            requirement.marker = None
            if len(targets) == len(pythons):
                missing.append(requirement)
            return
        present[name] = distribution
        for chosen_extra in ("", *sorted(requirement.extras)):
            if (name, chosen_extra, targets) not in visited:
                visited.add((name, chosen_extra, targets))
                for dependency in distribution.requires:
                    if chosen_extra or not _is_optional(dependency):
                        visit(dependency, chosen_extra, targets)

    for line in requires:
        visit(line, "", tuple(pythons))
    return list(present.values()), missing


def _parse_requirement(line: str) -> Requirement:
    """Parse a pip requirement such as "pymongo>=4". Raises `Refusal` if its syntax is invalid."""
    try:
        return Requirement(line)
    except InvalidRequirement as error:
        remedy = 'Use pip\'s syntax, such as "pymongo>=4".'
        raise Refusal(f"{line!r} is not a valid package requirement.", remedy, ExitCode.USAGE) from error


def _is_optional(dependency: str) -> bool:
    """Return whether a Requires-Dist line applies only to an extra. Most do, and parsing them all would be slow."""
    return re.search(r"(;|\band) *extra *== *\S+$", dependency) is not None and " or " not in dependency


def require_distributions(
    requires: Iterable[str], pythons: Sequence[PodPython] = ANY_PYTHON
) -> list[InstalledDistribution]:
    """Return the installed distributions for these requirements, including their dependencies.

    Raises `Refusal` if one is missing, or supports none of the interpreters.
    """
    present, missing = resolve_dependencies(requires, pythons)
    if missing := [*dict.fromkeys(missing)]:
        if len(missing) > 1:
            noun, lack = "packages", "lacks them"
        elif other := find_distribution(canonicalize_name(missing[0].name)):
            noun, lack = "package", f"has version {other.version}"
        else:
            noun, lack = "package", "lacks it"
        names = ", ".join(map(str, missing))
        problem = f"The observer needs the {noun} {names}, and the environment that runs holdfast {lack}."
        raise Refusal(problem, install_instructions(missing), ExitCode.USAGE)
    for distribution in present:
        if not any(SpecifierSet(distribution.python).contains(python.version, prereleases=True) for python in pythons):
            problem = (
                f"The package {distribution.name} {distribution.version} needs Python {distribution.python}, "
                f"and the observer's image has {pythons[0].version}."
            )
            remedy = "Set observer.image in the profile to another image, or install a version for that Python."
            raise Refusal(problem, remedy, ExitCode.USAGE)
    return present


def pure_files(distributions: Iterable[InstalledDistribution]) -> dict[str, bytes]:
    """Return the non-native files of all these distributions, by path in site-packages. Raises `Refusal`."""
    files: dict[str, bytes] = {}
    for distribution in distributions:
        files.update(distribution.pure_files())
    return files


def zip_files(files: Mapping[str, bytes]) -> bytes:
    """Return a reproducible zip archive of the files. zipimport can read it, except for namespace packages."""
    buffer = io.BytesIO()
    with zipfile.ZipFile(buffer, "w") as archive:
        for path in sorted(files):
            archive.writestr(zipfile.ZipInfo(path), files[path], zipfile.ZIP_DEFLATED)
    return buffer.getvalue()
