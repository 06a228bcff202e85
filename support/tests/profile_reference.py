"""Generates the tables of profile keys in profile-reference.md and the examples' READMEs from the model.

To regenerate them, run `python -m support.tests.profile_reference`.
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


def with_regenerated_tables(text: str, system: str = "") -> str:
    """Return the page `text` with regenerated tables. With `system`, generate only the table of its `own` keys."""
    tables = _table("The keys of `own`", own_sections()[system], "##") if system else _tables()
    return text.partition(MARK)[0] + MARK + "\n" + "\n".join(tables)


def readme_of(system: str) -> Path:
    return SUPPORT / "holdfast_examples" / system.replace("-", "_") / "README.md"


def _tables() -> Iterator[str]:
    yield from _table("The profile itself", Profile)
    for key, section in _sections().items():
        yield from _table(f"`{key}`", section)


def _sections() -> dict[str, type[BaseModel]]:
    """Return the model of each profile section by key, in profile order.

    A repeated key gets its parent as a prefix.
    """
    keys: dict[type[BaseModel], str] = {}
    queue: list[type[BaseModel]] = [Profile]
    while queue:
        parent = queue.pop(0)
        children = {_section_in(field.annotation): name for name, field in parent.model_fields.items()}
        new = {section: name for section, name in children.items() if section and section not in keys}
        keys |= {model: f"{keys[parent]}.{name}" if name in keys.values() else name for model, name in new.items()}
        queue += new
    return {name: section for section, name in keys.items()}


def _section_in(annotation: Any) -> type[BaseModel] | None:
    """Return the section model of a field that holds a section or a dict of them, or None if it may be a
    plain value.
    """
    if isinstance(annotation, type):
        return section_of(annotation)
    forms = [argument for argument in get_args(annotation) if argument is not NoneType]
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
    yield f"{level} {title}\n\n{_escape_markdown(section.__doc__)}{more}\n"
    yield "| key | what stands there | when left out |\n|---|---|---|"
    for name, field in section.model_fields.items():
        if name not in shared or field.description != shared[name].description:
            yield f"| `{field.title or name}` | {_escape_markdown(field.description)} | {_describe_default(field)} |"
    yield ""


def _describe_default(field: FieldInfo) -> str:
    if field.is_required():
        return "needed"
    if not field.default or isinstance(field.default, Section):
        return ""
    return f"`{yaml.safe_dump(field.default).splitlines()[0]}`"


def _escape_markdown(text: str | None) -> str:
    """Return the text on one line, escaped for a Markdown table."""
    return " ".join((text or "").split()).replace("<", "\\<").replace("|", "\\|")


if __name__ == "__main__":
    for name, page in {"": README, **{name: readme_of(name) for name in own_sections()}}.items():
        page.write_text(with_regenerated_tables(page.read_text(encoding="utf-8"), name), encoding="utf-8")
