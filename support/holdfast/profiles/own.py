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
    """Return the schema of the profile key `own` for each system, by name. A system is imported on first access."""
    return _Sections()


def own_key_skip_reason(promises: Iterable[str], key: str) -> str:
    """Return the skip reason for a scenario tagged `@needs.own.<key>` when the profile does not set that key.

    It is built from the key's description, which is either "whether <clause>" or a noun phrase.
    """
    fields = (system.own.model_fields.get(key) for system in systems_in(promises))
    description = next((" ".join(field.description.split()) for field in fields if field and field.description), "")
    if not description:
        return f"the profile names no {key.replace('_', ' ')}"
    if description.startswith("whether "):
        return f"runs only where {description.removeprefix('whether ')} (profile key own.{key})"
    return f"needs {description} (profile key own.{key})"
