"""The plugin interface for systems: applications that bring their own features, steps and profile section."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from pkgutil import resolve_name
from typing import Any, cast

from holdfast.base.plugins import Plugins
from holdfast.profiles.section import Section

# Parameter type -> its words, each with what the step receives; in a plain list a word stands for itself.
Words = Mapping[str, Mapping[str, object] | Iterable[str]]


@dataclass(frozen=True, slots=True)
class System:
    """A system plugin, as registered in the entry point group `holdfast.systems`. A profile selects it in `promises`.

    A field that allows `str` may be "module:name", imported on first use: loading a profile needs only `own`.
    """

    name: str  # that of the entry point, and of its folder of features
    own: type[Section] = Section  # the schema of the profile key `own`
    installation: Callable[..., Any] | str | None = None  # builds its Installation from a World; None: the generic one
    words: Words | str = field(default_factory=dict)
    victims: Sequence[Any] | str = ()  # each a Victim
    types: Mapping[str, Callable[[str], object]] | str = field(default_factory=dict)  # for behave.register_type
    steps: Sequence[str | Path] = ()  # step files; a relative name is a glob in the shipped steps/ and steps/examples/
    features: Path | None = None  # of another package: the folder that holds `<name>/` and `requirements/`


SYSTEMS: Plugins[System] = Plugins("holdfast.systems", "holdfast_examples.*.binding.system:SYSTEM")


def resolved[T](value: T | str) -> T:
    """Return the value, or import and return the object if the value is a "module:name" string."""
    return cast(T, resolve_name(value)) if isinstance(value, str) else value


def systems_in(folders: Iterable[str]) -> list[System]:
    """Return the system plugins that these feature folders are named after. Other plugins are not imported."""
    return [SYSTEMS[folder] for folder in dict.fromkeys(folders) if folder in SYSTEMS]
