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
_GROUP_PREFIX = "holdfast."  # of all of holdfast's entry point groups


class Plugins(Mapping[str, T]):
    """A mapping from names to lazily imported plugins. Listing the names imports nothing.

    `group` is the entry point group for plugins from other packages. `pattern` locates the shipped plugins, as in
    "holdfast.stores.*.kind:KIND". The star matches a plugin's name, whose underscores are replaced by `separator`.
    """

    def __init__(self, group: str, pattern: str, separator: str = "-") -> None:
        self._group, self._pattern, self._separator = group, pattern, separator

    @cached_property
    def _points(self) -> Mapping[str, EntryPoint]:
        """The entry points of the shipped and installed plugins by name. An installed one overrides a shipped one."""
        parts = self._pattern.partition(":")[0].split(".")
        root = package_dir().parent
        files = sorted(root.glob(f"{'/'.join(parts)}.py"))
        names = [file.relative_to(root).with_suffix("").parts[parts.index("*")] for file in files]
        shipped = [
            EntryPoint(name.replace("_", self._separator), self._pattern.replace("*", name), self._group)
            for name in names
            if name != "__init__"
        ]
        return {point.name: point for point in (*shipped, *entry_points(group=self._group))}

    def __getitem__(self, name: str) -> T:
        point = self._points[name]
        try:
            return cast(T, point.load())
        except (ImportError, AttributeError) as error:
            message = f'The plugin "{name}" ({self._group}: {point.value}) cannot be loaded: {error}.'
            raise Refusal(message, "Reinstall or uninstall the package that provides it.", ExitCode.USAGE) from error

    def package_of(self, name: str) -> str:
        """Return the package that contains a plugin's module, or "" for a top-level module."""
        return self._points[name].module.rpartition(".")[0]

    def find_files(self, file: str) -> dict[str, Path]:
        """Find the file of this name in each plugin's package, without loading it. Return paths by module name."""
        paths = {}
        for package in map(self.package_of, self):
            spec = find_spec(package) if package else None
            if spec and spec.origin and (path := Path(spec.origin).with_name(file)).exists():
                paths[f"{package}.{path.stem}"] = path
        return paths

    def __contains__(self, name: object) -> bool:
        return name in self._points

    def __iter__(self) -> Iterator[str]:
        return iter(self._points)

    def __len__(self) -> int:
        return len(self._points)


def installed_entry_points() -> list[EntryPoint]:
    """Return the entry points of all installed holdfast plugins."""
    all_points = entry_points()
    plugin_points: list[EntryPoint] = []
    for group in sorted(all_points.groups):
        if group.startswith(_GROUP_PREFIX):
            plugin_points.extend(all_points.select(group=group))
    return plugin_points
