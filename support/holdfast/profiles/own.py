"""The schema of the profile key `own`, by system."""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from holdfast.profiles.model import Section
from holdfast.profiles.systems import SYSTEMS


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
