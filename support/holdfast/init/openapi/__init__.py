"""`holdfast init --openapi FILE`: a profile whose website has an action for each operation of an OpenAPI document."""

from __future__ import annotations

import re
import sys
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any
from unicodedata import normalize

import yaml

from holdfast.base.errors import Refusal
from holdfast.init.openapi.drafts import Drafts
from holdfast.init.openapi.files import Document, mapping, refusal, text
from holdfast.init.openapi.operations import server
from holdfast.profiles import load_profile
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


def drafted(file: str) -> Drafted:
    """Reads only files. Raises Refusal when nothing can be drafted."""
    document = Document(file)
    drafts = Drafts(document)
    if not drafts.actions:
        why = f"none of its operations fits an action; {_line(drafts.left_out[0])}" if drafts.left_out else ""
        raise refusal(
            file, why or "it has no operations under `paths`", "Name the API's main document, or mend this one."
        )
    unaccented = normalize("NFKD", text(mapping(document.top.get("info")).get("title"))).encode("ascii", "ignore")
    title = re.findall("[a-z0-9]+", unaccented.decode().lower())
    site = "-".join(title[:2])[:40].strip("-") if title and title[0][0].isalpha() else "site"
    origin = server(document)[0]
    url = origin if origin and not _LOCAL.search(origin) else f"http://{site}"
    profile = "\n".join([*_profile(drafts, site, url, named=url == origin), ""])
    _demand_loadable(file, profile)
    return Drafted(profile, list(_told(drafts, url, named=url == origin)))


def _told(drafts: Drafts, url: str, *, named: bool) -> Iterator[str]:
    actions = [one.action for one in drafts.actions.values()]
    writes = sum("confirmed_by" in one for one in actions)
    yield f"Actions drafted: {len(actions)}; writes that are read back: {writes}. Delete those that you do not need."
    if drafts.left_out:
        yield f"Operations left out: {len(drafts.left_out)}; the end of the draft says why."
    if named:
        yield f"Its url is the document's, {url}: make sure that this is the installation to test."
    else:
        yield f"Put in the url: the document names none that the cluster could reach, and {url} is a guess."
    if variables := sorted({name[4:] for name in placeholders(actions) if name.startswith("env:")}):
        yield f"Set {', '.join(variables)}, or write {{secret:<secret>/<key>}} in the place of each {{env:...}}."


def _profile(drafts: Drafts, site: str, url: str, *, named: bool) -> Iterator[str]:
    yield "# Drafted from an OpenAPI document, and not yet tried. `holdfast steps action` lists the sentences."
    yield "promises: []   # [web] runs the shipped promises; `holdfast discover` finds the workloads that they need"
    yield "cluster: {namespace: my-namespace}   # put in yours"
    yield f"web:\n  {_flow(site)}:"
    yield f"    url: {_flow(url)}   # {'as the document says' if named else 'put in yours'}"
    yield f"    page: {_value(drafts.page or '/')}" + ("" if drafts.page else "   # put in one that needs no sign-in")
    if journey := drafts.journey():
        yield f"    # journey: {_flow(journey)}   # the traffic of the shipped promises"
    yield "    actions:"
    for name, draft in drafts.actions.items():
        yield f"      {_value(name)}:"
        yield from (f"        # {_line(note)}" for note in draft.notes)
        for key, value in draft.action.items():
            yield from _entry(key, value, " " * 8)
    yield from ["# Left out:", *(f"#   {_line(one)}" for one in drafts.left_out)] if drafts.left_out else ()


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
    style = '"' if isinstance(value, str) else None
    return yaml.safe_dump(value, default_style=style, allow_unicode=True, width=sys.maxsize).partition("\n")[0]


def _line(words: str) -> str:
    """Whatever the document has in it, it stays one line of a comment."""
    return "".join(one if one.isprintable() else " " for one in words[:300])


def _demand_loadable(file: str, profile: str) -> None:
    with TemporaryDirectory() as folder:
        (trial := Path(folder) / "draft.yaml").write_text(profile, encoding="utf-8")
        try:
            load_profile(str(trial))
        except Refusal as error:
            why = " ".join(str(error).split()).removeprefix("The profile").partition("draft.yaml")[2].rstrip(".")
            raise refusal(
                file, f"the draft{why}", "Try a copy of the document that has only the paths you need."
            ) from error
