"""Renders drafted actions as a YAML profile, with messages on what the user still has to do."""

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

from holdfast.journeys.drafting.draft import Draft, Object, drafting_error
from holdfast.profiles import InvalidProfile, load_profile
from holdfast.profiles.actions import placeholders

_UNQUOTED_IN_FLOW = re.compile(r"[A-Za-z_/$][\w/$.'-]*( [\w/$.'-]+)*", re.ASCII)
_UNQUOTED_IN_BLOCK = re.compile(r"[A-Za-z_/][\w/.'{}-]*( [\w/.'{}-]+)*", re.ASCII)
_YAML_KEYWORDS = ("true", "false", "null", "yes", "no", "on", "off")
_LOOPBACK_URL = re.compile(r"://(localhost|127\.[\d.]+|0\.0\.0\.0|\[::1\])(:|$)")
_ENABLING_HINT = "Record how you create, find and delete a record. Or point this at test data, and uncomment it."
_WIDTH = 120


@dataclass(frozen=True, slots=True)
class DraftedProfile:
    """The YAML text of a drafted profile, and the messages to print with it."""

    profile: str
    messages: list[str]
    site: DraftedWebsite
    standalone_messages: Sequence[str] = ()  # further messages, unless the actions are merged into a discovered profile


@dataclass(frozen=True, slots=True)
class DraftSource:
    """The input file of a draft, and how messages describe it."""

    file: str
    kind: str  # as in "Drafted from ..."
    remedy: str  # the advice to give if the draft is not a valid profile


@dataclass(frozen=True, slots=True)
class DraftedWebsite:
    """Everything that was drafted for one website."""

    name: str
    url: str
    url_comment: str
    page: str  # a path that needs no sign-in, or "" if none is known
    actions: Mapping[str, Draft]
    journey: Object
    left_out: Sequence[str]
    scenario: Sequence[str] = ()  # the lines of a sample feature; without them, the journey is commented out
    page_comment: str = ""


def is_reachable(origin: str) -> bool:
    """Return whether a pod could reach this origin, which is assumed unless it is localhost or a loopback address."""
    return not _LOOPBACK_URL.search(origin)


def render_draft(site: DraftedWebsite, source: DraftSource, messages: Sequence[str]) -> DraftedProfile:
    """Render a drafted website as a profile, and add a summary to the messages. Raises Refusal if it is invalid."""
    profile = "\n".join([*_render_profile(site, source), ""])
    _require_valid_profile(profile, source)
    actions = [draft.action for draft in site.actions.values() if not draft.disabled_because]
    writes = sum("confirmed_by" in action for action in actions)
    summary = [
        f"Actions drafted: {len(actions)}; writes that are read back: {writes}. Delete those that you do not need.",
        *messages,
    ]
    if variables := sorted({name.removeprefix("env:") for name in placeholders(actions) if name.startswith("env:")}):
        summary.append(f"Set {', '.join(variables)}, or replace each {{env:...}} with {{secret:<secret>/<key>}}.")
    return DraftedProfile(profile, summary, site)


def _render_profile(site: DraftedWebsite, source: DraftSource) -> Iterator[str]:
    """Yield the YAML lines of a complete profile for the drafted website."""
    yield f"# Drafted from {source.kind}, and not yet tested. `holdfast steps action` lists the available steps."
    yield "promises: []   # [web] runs the shipped promises; `holdfast discover` finds the workloads that they need"
    yield "cluster: {namespace: my-namespace}   # replace with yours"
    yield f"web:\n  {_render_flow_value(site.name)}:"
    yield f"    url: {_render_flow_value(site.url)}   # {site.url_comment}"
    page_comment = site.page_comment if site.page else "replace with a page that needs no sign-in"
    page_line = f"    page: {_render_block_value(site.page or '/')}"
    yield f"{page_line}   # {page_comment}" if page_comment else page_line
    yield from render_actions(site)
    yield from _render_comment("For a file in features/", site.scenario)
    yield from render_left_out(site)


def render_actions(site: DraftedWebsite) -> Iterator[str]:
    """Yield the YAML lines of `journey` and `actions`, indented to go under a website in a profile."""
    if site.journey:
        comment_prefix = "" if site.scenario else "# "
        yield f"    {comment_prefix}journey: {_render_flow_value(site.journey)}   # the traffic of the shipped promises"
    has_enabled_action = not all(draft.disabled_because for draft in site.actions.values())
    yield "    actions:" if has_enabled_action else "    # actions:"
    for name, draft in site.actions.items():
        lines = [f"      {_render_block_value(name)}:", *(f"        # {one_line(note)}" for note in draft.notes)]
        for key, value in draft.action.items():
            lines += _render_entry(key, value, " " * 8)
        if draft.disabled_because:
            yield f"      ## Not safe to run: {one_line(draft.disabled_because)}."
            yield f"      ## {_ENABLING_HINT}"
            lines = [f"      # {line.removeprefix(' ' * 6)}" for line in lines]
        yield from lines


def render_left_out(site: DraftedWebsite) -> list[str]:
    """Return YAML comment lines that list the requests for which no action was drafted."""
    return _render_comment("Left out", site.left_out)


def _render_comment(heading: str, lines: Sequence[str]) -> list[str]:
    """Return the lines as a YAML comment under a heading, or [] if there are none."""
    return [f"# {heading}:", *(f"#   {one_line(line)}" for line in lines)] if lines else []


def _render_entry(key: str, value: Any, indent: str) -> Iterator[str]:
    """Yield a YAML key and its value on one line, or as a nested block if it is a mapping that is too long for that."""
    line = f"{indent}{_render_flow_value(key)}: {_render_block_value(value)}"
    if len(line) <= _WIDTH or not (isinstance(value, dict) and value):
        yield line
        return
    yield f"{indent}{_render_flow_value(key)}:"
    for child_key, child in value.items():
        yield from _render_entry(child_key, child, f"{indent}  ")


def _render_block_value(value: Any) -> str:
    """Format a value for YAML's block style, in which a path or name with {placeholders} needs no quotes."""
    bare = isinstance(value, str) and _UNQUOTED_IN_BLOCK.fullmatch(value) and value.lower() not in _YAML_KEYWORDS
    return value if bare else _render_flow_value(value)


def _render_flow_value(value: Any) -> str:
    """Format a value on one line in YAML's flow style, quoting strings only where needed."""
    if isinstance(value, dict):
        pairs = (f"{_render_flow_value(key)}: {_render_flow_value(item)}" for key, item in value.items())
        return "{" + ", ".join(pairs) + "}"
    if isinstance(value, list):
        return f"[{', '.join(map(_render_flow_value, value))}]"
    if isinstance(value, str) and _UNQUOTED_IN_FLOW.fullmatch(value) and value.lower() not in _YAML_KEYWORDS:
        return value
    if isinstance(value, Decimal):  # with all its digits
        return str(value) if re.fullmatch(r"-?\d+\.\d+", str(value)) else _render_flow_value(float(value))
    style = '"' if isinstance(value, str) else None
    return yaml.safe_dump(value, default_style=style, allow_unicode=True, width=sys.maxsize).partition("\n")[0]


def one_line(text: str) -> str:
    """Make untrusted text safe for a one-line comment: cut it to 300 characters, and blank out unprintable ones."""
    return "".join(character if character.isprintable() else " " for character in text[:300])


def _require_valid_profile(profile: str, source: DraftSource) -> None:
    """Raise Refusal if the drafted YAML does not load as a profile."""
    with TemporaryDirectory() as folder:
        file = Path(folder) / "draft.yaml"
        file.write_text(profile, encoding="utf-8")
        try:
            load_profile(str(file))
        except InvalidProfile as error:
            mistakes = " ".join(error.mistakes.split()).rstrip(".")
            raise drafting_error(source.file, f"the draft has {mistakes}", source.remedy) from error
