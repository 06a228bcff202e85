"""Generates python-api.md from the `__all__` and the docstrings of the public modules."""

from __future__ import annotations

import inspect
import pkgutil
import re
from collections.abc import Iterator
from importlib import import_module
from pathlib import Path
from types import ModuleType

from holdfast import plugin
from support.tests.reference import markdown

PUBLIC_MODULES = ["holdfast", *(module.name for module in pkgutil.iter_modules(plugin.__path__, "holdfast.plugin."))]

_INTRODUCTION = """
This page lists the names that your steps and plugins may import. [Extending holdfast](../extending.md) shows how to use
them, and `help()` says more about each module and name. These names stay the same from release to release, as do the
members and keywords that the manual shows. Everything else is internal.
"""
_END_OF_SENTENCE = re.compile(r"(?<=\.) (?=[A-Z`])")


def render() -> str:
    """Return the page."""
    blocks = [markdown.paragraph(_INTRODUCTION)]
    for name in PUBLIC_MODULES:
        blocks.extend(_describe(import_module(name)))
    return markdown.page("Python API", "the docstrings of the public modules", blocks)


def _describe(module: ModuleType) -> Iterator[str]:
    yield f"## `{module.__name__}`"
    source = markdown.link_to_file("Source", Path(inspect.getfile(module)))
    yield markdown.paragraph(f"{_first_sentence(module)} {source}.")

    rows, undocumented = [], []
    for name in sorted(module.__all__, key=str.lower):
        value = getattr(module, name)
        if inspect.isclass(value) or inspect.isfunction(value) or inspect.ismodule(value):
            rows.append([f"`{name}`", markdown.escape(_first_sentence(value))])
        else:
            undocumented.append(f"`{name}`")
    yield markdown.table(["name", "description"], rows)
    if undocumented:
        yield markdown.paragraph(f"Constants and type aliases: {', '.join(undocumented)}.")


def _first_sentence(documented: object) -> str:
    first_paragraph = inspect.cleandoc(documented.__doc__ or "").partition("\n\n")[0]
    return _END_OF_SENTENCE.split(" ".join(first_paragraph.split()))[0]
