"""Every key of a profile as tables, made from the model, for profile-reference.md and the READMEs of the examples.

python -m support.tests.profile_reference    writes them anew
"""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path
from types import NoneType
from typing import Annotated, Any, get_args, get_origin

import yaml
from pydantic import BaseModel
from pydantic.fields import FieldInfo

from holdfast.profiles.model import Profile, Section
from holdfast.profiles.own import own_sections
from holdfast.profiles.section import section_of
from holdfast.profiles.workload import WorkloadSection

SUPPORT = Path(__file__).parents[1]
README = SUPPORT / "docs" / "profile-reference.md"
MARK = "<!-- Everything below is made by `python -m support.tests.profile_reference`. -->\n"


def renewed(text: str, system: str = "") -> str:
    """The page with its tables as the model has them now; for a system, with the table of its key `own`."""
    tables = _table("The keys of `own`", own_sections()[system], "##") if system else _tables()
    return text.partition(MARK)[0] + MARK + "\n" + "\n".join(tables)


def readme_of(system: str) -> Path:
    return SUPPORT / "holdfast_examples" / system.replace("-", "_") / "README.md"


def _tables() -> Iterator[str]:
    yield from _table("The profile itself", Profile)
    for key, section in _sections().items():
        yield from _table(f"`{key}`", section)


def _sections() -> dict[str, type[BaseModel]]:
    """Each section by the key under which it stands, in the order of the profile; a key that is taken, by its path."""
    found: dict[type[BaseModel], str] = {}
    waiting: list[type[BaseModel]] = [Profile]
    while waiting:
        above = waiting.pop(0)
        below = {_section_in(field.annotation): name for name, field in above.model_fields.items()}
        new = {section: name for section, name in below.items() if section and section not in found}
        found |= {one: f"{found[above]}.{name}" if name in found.values() else name for one, name in new.items()}
        waiting += new
    return {name: section for section, name in found.items()}


def _section_in(annotation: Any) -> type[BaseModel] | None:
    """The section that a key holds, alone or by names; None for a value, also where a section may stand instead."""
    if isinstance(annotation, type):
        return section_of(annotation)
    forms = [one for one in get_args(annotation) if one is not NoneType]
    if get_origin(annotation) is Annotated:
        return _section_in(forms[0])
    if get_origin(annotation) is dict:
        return _section_in(forms[-1])
    return _section_in(forms[0]) if len(forms) == 1 else None


def _table(title: str, section: type[BaseModel], level: str = "###") -> Iterator[str]:
    shared = (
        WorkloadSection.model_fields if issubclass(section, WorkloadSection) and section is not WorkloadSection else {}
    )
    more = " It may have every key of `workloads`, too." if shared else ""
    yield f"{level} {title}\n\n{_plain(section.__doc__)}{more}\n"
    yield "| key | what stands there | when left out |\n|---|---|---|"
    for name, field in section.model_fields.items():
        if name not in shared or field.description != shared[name].description:
            yield f"| `{field.title or name}` | {_plain(field.description)} | {_when_left_out(field)} |"
    yield ""


def _when_left_out(field: FieldInfo) -> str:
    if field.is_required():
        return "needed"
    if not field.default or isinstance(field.default, Section):
        return ""
    return f"`{yaml.safe_dump(field.default).splitlines()[0]}`"


def _plain(text: str | None) -> str:
    """A docstring on one line, in which Markdown finds nothing to interpret."""
    return " ".join((text or "").split()).replace("<", "\\<").replace("|", "\\|")


if __name__ == "__main__":
    for name, page in {"": README, **{name: readme_of(name) for name in own_sections()}}.items():
        page.write_text(renewed(page.read_text(encoding="utf-8"), name), encoding="utf-8")
