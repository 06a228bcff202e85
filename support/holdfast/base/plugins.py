"""Finds stores, managers and systems by folder or entry point, and imports each one only when it is asked for."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from functools import cached_property
from importlib.metadata import EntryPoint, entry_points
from importlib.util import find_spec
from pathlib import Path
from typing import TypeVar, cast

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.paths import package_dir

T = TypeVar("T")
_GROUPS = "holdfast."  # how the names of all our entry point groups begin


class Plugins(Mapping[str, T]):
    """Name -> plugin. Listing the names imports nothing.

    `group` is the entry point group of other packages. `pattern` finds the shipped ones, such as
    "holdfast.stores.*.kind:KIND": the star is the name, with the `separator` for its underscores.
    """

    def __init__(self, group: str, pattern: str, separator: str = "-") -> None:
        self._group, self._pattern, self._separator = group, pattern, separator

    @cached_property
    def _points(self) -> Mapping[str, EntryPoint]:
        parts = self._pattern.partition(":")[0].split(".")
        root = package_dir().parent
        files = sorted(root.glob(f"{'/'.join(parts)}.py"))
        names = [file.relative_to(root).with_suffix("").parts[parts.index("*")] for file in files]
        shipped = [
            EntryPoint(name.replace("_", self._separator), self._pattern.replace("*", name), self._group)
            for name in names
            if name != "__init__"
        ]
        return {one.name: one for one in (*shipped, *entry_points(group=self._group))}

    def __getitem__(self, name: str) -> T:
        point = self._points[name]
        try:
            return cast(T, point.load())
        except (ImportError, AttributeError) as error:
            sentence = f'The plugin "{name}" ({self._group}: {point.value}) cannot be loaded: {error}.'
            raise Refusal(sentence, "Reinstall or uninstall the package that provides it.", ExitCode.USAGE) from error

    def package_of(self, name: str) -> str:
        """The package that holds a plugin's module; empty for a top-level module."""
        return self._points[name].module.rpartition(".")[0]

    def beside(self, file: str) -> dict[str, Path]:
        """Module name -> path of each plugin's file of this name, found without loading the plugin."""
        found = {}
        for package in map(self.package_of, self):
            spec = find_spec(package) if package else None
            if spec and spec.origin and (path := Path(spec.origin).with_name(file)).exists():
                found[f"{package}.{path.stem}"] = path
        return found

    def __contains__(self, name: object) -> bool:
        return name in self._points

    def __iter__(self) -> Iterator[str]:
        return iter(self._points)

    def __len__(self) -> int:
        return len(self._points)


def installed_points() -> list[EntryPoint]:
    """The entry points of every installed plugin, in all our groups."""
    points = entry_points()
    return [
        point for group in sorted(points.groups) if group.startswith(_GROUPS) for point in points.select(group=group)
    ]
