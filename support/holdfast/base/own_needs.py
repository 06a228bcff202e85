"""Reads own_needs.yaml, which assigns @needs.own.* tags to scenarios so that the feature files stay free of them."""

from __future__ import annotations

from functools import cache
from pathlib import Path
from typing import Any

from behave.model import Tag

from holdfast.base import yaml_files

FILE = "own_needs.yaml"
_EVERY_SCENARIO = "every scenario"


class NeedsFileError(Exception):
    """own_needs.yaml is invalid or does not match a feature. The message is a clause for use in a longer one."""


def add_needs_tags(feature: Any, file: Path) -> None:
    """Add tags to a feature, its scenarios and their Examples, from own_needs.yaml in its folder or the one above.

    Raises NeedsFileError if that file is invalid or names an unknown scenario, so that a renamed scenario cannot
    silently lose its tags.
    """
    folder = next((parent for parent in file.absolute().parents[:2] if (parent / FILE).is_file()), None)
    if folder is None:
        return
    elements = {_EVERY_SCENARIO: feature}
    for container in (feature, *feature.rules):
        for scenario in container.scenarios:
            elements[scenario.name] = scenario
            for examples in getattr(scenario, "examples", ()):
                elements[f"{scenario.name} / {examples.name}"] = examples
    relative_path = file.absolute().relative_to(folder).as_posix()
    for name, keys in read_needs_file(folder).get(relative_path, {}).items():
        if name not in elements:
            raise NeedsFileError(f'it has no scenario "{name}". Rename or remove that in {folder / FILE}, too')
        element = elements[name]
        element.tags = [*element.tags, *(Tag(f"needs.own.{key}", element.line) for key in keys)]


@cache
def read_needs_file(folder: Path) -> dict[str, dict[str, list[str]]]:
    """Read a folder's own_needs.yaml as {feature file: {scenario: keys of the profile's `own`}}.

    Raises NeedsFileError if it is invalid.
    """
    try:
        document = yaml_files.read(folder / FILE)
    except yaml_files.UnreadableYaml as error:
        raise NeedsFileError(f"in {folder / FILE}, {error}") from error
    if mistake := next(document.mistakes("it"), ""):
        raise NeedsFileError(f"in {folder / FILE}, {mistake.removesuffix('.')}")
    table: Any = document.body or {}
    if not isinstance(table, dict) or not all(_is_dict_of_lists(scenarios) for scenarios in table.values()):
        raise NeedsFileError(f"{folder / FILE} needs the form `x.feature: {{Name of a scenario: [key, ...]}}`")
    return dict(table)


def _is_dict_of_lists(value: object) -> bool:
    return isinstance(value, dict) and all(isinstance(item, list) for item in value.values())
