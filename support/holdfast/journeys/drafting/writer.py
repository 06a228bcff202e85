"""Writes drafted actions as a profile, and says what is left to do."""

from __future__ import annotations

import re
import sys
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from decimal import Decimal
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

import yaml

from holdfast.journeys.drafting.draft import Draft, Object, refusal
from holdfast.profiles import InvalidProfile, load_profile
from holdfast.profiles.actions import placeholders

_BARE = re.compile(r"[A-Za-z_/$][\w/$.'-]*( [\w/$.'-]+)*", re.ASCII)
_BARE_IN_A_BLOCK = re.compile(r"[A-Za-z_/][\w/.'{}-]*( [\w/.'{}-]+)*", re.ASCII)
_NO_TEXT = ("true", "false", "null", "yes", "no", "on", "off")
_LOCAL = re.compile(r"://(localhost|127\.[\d.]+|0\.0\.0\.0|\[::1\])(:|$)")
_WIDTH = 120


@dataclass(frozen=True, slots=True)
class Drafted:
    profile: str
    lines: list[str]  # what its reader should know
    site: Website
    unjoined: Sequence[str] = ()  # more lines, unless its actions go into a discovered profile


@dataclass(frozen=True, slots=True)
class Source:
    file: str
    kind: str  # as in "Drafted from ..."
    remedy: str  # for a draft that is no valid profile


@dataclass(frozen=True, slots=True)
class Website:
    name: str
    url: str
    about_url: str
    page: str  # empty: none is known
    actions: Mapping[str, Draft]
    journey: Object
    left_out: Sequence[str]
    scenario: Sequence[str] = ()  # the lines of one for the journey; without them the journey is only proposed


def is_reachable(origin: str) -> bool:
    """Whether a pod could mean the same server by it."""
    return not _LOCAL.search(origin)


def written(site: Website, source: Source, lines: Sequence[str]) -> Drafted:
    """Raises Refusal unless the draft is a valid profile."""
    profile = "\n".join([*_profile(site, source), ""])
    _demand_loadable(profile, source)
    actions = [one.action for one in site.actions.values()]
    writes = sum("confirmed_by" in one for one in actions)
    told = [
        f"Actions drafted: {len(actions)}; writes that are read back: {writes}. Delete those that you do not need.",
        *lines,
    ]
    if variables := sorted({name[4:] for name in placeholders(actions) if name.startswith("env:")}):
        told.append(f"Set {', '.join(variables)}, or write {{secret:<secret>/<key>}} in the place of each {{env:...}}.")
    return Drafted(profile, told, site)


def _profile(site: Website, source: Source) -> Iterator[str]:
    yield f"# Drafted from {source.kind}, and not yet tried. `holdfast steps action` lists the sentences."
    yield "promises: []   # [web] runs the shipped promises; `holdfast discover` finds the workloads that they need"
    yield "cluster: {namespace: my-namespace}   # put in yours"
    yield f"web:\n  {_flow(site.name)}:"
    yield f"    url: {_flow(site.url)}   # {site.about_url}"
    yield f"    page: {_value(site.page or '/')}" + ("" if site.page else "   # put in one that needs no sign-in")
    yield from actions_of(site)
    yield from _comment("For a file in features/", site.scenario)
    yield from left_out_of(site)


def actions_of(site: Website) -> Iterator[str]:
    """The lines of `journey` and `actions`, indented to stand below a website."""
    if site.journey:
        start = "" if site.scenario else "# "
        yield f"    {start}journey: {_flow(site.journey)}   # the traffic of the shipped promises"
    yield "    actions:"
    for name, draft in site.actions.items():
        yield f"      {_value(name)}:"
        yield from (f"        # {one_line(note)}" for note in draft.notes)
        for key, value in draft.action.items():
            yield from _entry(key, value, " " * 8)


def left_out_of(site: Website) -> list[str]:
    return _comment("Left out", site.left_out)


def _comment(heading: str, lines: Sequence[str]) -> list[str]:
    return [f"# {heading}:", *(f"#   {one_line(one)}" for one in lines)] if lines else []


def _entry(key: str, value: Any, indent: str) -> Iterator[str]:
    whole = f"{indent}{_flow(key)}: {_value(value)}"
    if len(whole) <= _WIDTH or not (isinstance(value, dict) and value):
        yield whole
        return
    yield f"{indent}{_flow(key)}:"
    for inner, one in value.items():
        yield from _entry(inner, one, f"{indent}  ")


def _value(value: Any) -> str:
    """Outside of brackets, a path or a sentence needs no quotes for its placeholders."""
    bare = isinstance(value, str) and _BARE_IN_A_BLOCK.fullmatch(value) and value.lower() not in _NO_TEXT
    return value if bare else _flow(value)


def _flow(value: Any) -> str:
    if isinstance(value, dict):
        return "{" + ", ".join(f"{_flow(key)}: {_flow(one)}" for key, one in value.items()) + "}"
    if isinstance(value, list):
        return f"[{', '.join(map(_flow, value))}]"
    if isinstance(value, str) and _BARE.fullmatch(value) and value.lower() not in _NO_TEXT:
        return value
    if isinstance(value, Decimal):  # with all its digits
        return str(value) if re.fullmatch(r"-?\d+\.\d+", str(value)) else _flow(float(value))
    style = '"' if isinstance(value, str) else None
    return yaml.safe_dump(value, default_style=style, allow_unicode=True, width=sys.maxsize).partition("\n")[0]


def one_line(words: str) -> str:
    """Whatever the source has in it, it stays one line of a comment."""
    return "".join(one if one.isprintable() else " " for one in words[:300])


def _demand_loadable(profile: str, source: Source) -> None:
    with TemporaryDirectory() as folder:
        (trial := Path(folder) / "draft.yaml").write_text(profile, encoding="utf-8")
        try:
            load_profile(str(trial))
        except InvalidProfile as error:
            mistakes = " ".join(error.mistakes.split()).rstrip(".")
            raise refusal(source.file, f"the draft has {mistakes}", source.remedy) from error
