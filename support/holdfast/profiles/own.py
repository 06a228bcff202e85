"""The schema of the profile key `own`, by system."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping

from holdfast.profiles.section import Section
from holdfast.profiles.systems import SYSTEMS, systems_in


class _Sections(Mapping[str, type[Section]]):
    def __getitem__(self, name: str) -> type[Section]:
        return SYSTEMS[name].own

    def __iter__(self) -> Iterator[str]:
        return iter(SYSTEMS)

    def __len__(self) -> int:
        return len(SYSTEMS)


def own_sections() -> Mapping[str, type[Section]]:
    """System -> its section `own`. Only reading a value imports a system."""
    return _Sections()


def why_shut(promises: Iterable[str], door: str) -> str:
    """The skip reason of @needs.own.<door>, from the key's docstring: "whether <clause>", or a noun phrase."""
    fields = (system.own.model_fields.get(door) for system in systems_in(promises))
    meaning = next((" ".join(field.description.split()) for field in fields if field and field.description), "")
    if not meaning:
        return f"the profile names no {door.replace('_', ' ')}"
    clause = meaning.removeprefix("whether ")
    return f"{'needs' if clause == meaning else 'runs only where'} {clause} (profile key own.{door})"
