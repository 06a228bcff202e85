"""The seam for systems: an application with features, steps and a profile section of its own."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from pkgutil import resolve_name
from typing import Any, TypeVar, cast

from holdfast.base.plugins import Plugins
from holdfast.profiles.section import Section

T = TypeVar("T")
# Parameter type -> its words, each with what the step receives; in a plain list a word stands for itself.
Words = Mapping[str, Mapping[str, object] | Iterable[str]]


@dataclass(frozen=True, slots=True)
class System:
    """What an entry point of the group `holdfast.systems` names. A profile selects it under `promises`.

    A field that allows `str` may be "module:name", imported on first use: loading a profile needs only `own`.
    """

    name: str  # that of the entry point, and of its folder of features
    own: type[Section] = Section  # the schema of the profile key `own`
    installation: Callable[..., Any] | str | None = None  # makes its Installation of a World; None: the generic one
    words: Words | str = field(default_factory=dict)
    former_words: Mapping[str, Mapping[str, str]] | str = field(default_factory=dict)  # type -> old word -> today's
    victims: Sequence[Any] | str = ()  # each a Victim
    types: Mapping[str, Callable[[str], object]] | str = field(default_factory=dict)  # for behave.register_type
    steps: Sequence[str | Path] = ()  # step files; a relative name is a glob in the shipped steps/ and steps/examples/
    features: Path | None = None  # of another package: the folder that holds `<name>/` and `requirements/`


SYSTEMS: Plugins[System] = Plugins("holdfast.systems", "holdfast_examples.*.binding.system:SYSTEM")


def resolved(value: T | str) -> T:
    """The value of a field of System, imported if it is a reference."""
    return cast(T, resolve_name(value)) if isinstance(value, str) else value


def systems_in(folders: Iterable[str]) -> list[System]:
    """The systems among these folders of features, such as the `promises` of a profile. Imports no other."""
    return [SYSTEMS[folder] for folder in dict.fromkeys(folders) if folder in SYSTEMS]
