"""Finds and reads the file of a profile."""

from __future__ import annotations

import codecs
import difflib
import os
import re
from pathlib import Path
from typing import Any

from holdfast.base import yaml_files
from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.paths import PROFILE_FILE, examples_dir, workspace_dir
from holdfast.base.releases import moved_profile
from holdfast.observer.agent.journeys import exact

NO_PROFILE = ","  # as HOLDFAST_PROFILE: an empty list, so that the workspace's is not read either

_CURLY = "\u201c\u201d\u201e\u2018\u2019\u201a\u00ab\u00bb"  # quotes of word processors and chats
_CURLY_QUOTED = re.compile(f"[{_CURLY}]([^{_CURLY}]*|.*[{_CURLY}])", re.DOTALL)
_HAVE_JSON = ("json", "variables", "values")  # keys of an action
_HAVE_TEXTS = ("query", "headers", "form", "files", "text", "then_send", "expect", "keep")
_INVISIBLE = "\u00a0\u202f\u200b\u2060\ufeff"


def known_profiles() -> list[str]:
    """Names of the profiles that come with the suite; those of set-ups are used only when they are named."""
    return list(_profiles_in(examples_dir()))


def profile_names() -> list[str]:
    """The profiles that HOLDFAST_PROFILE lists, else the workspace's, for `load_profile`; paths are absolute."""
    listed = os.environ.get("HOLDFAST_PROFILE")
    named = [name.strip() for name in listed.split(",")] if listed else _of_workspace()
    whole = [str(Path(os.path.expanduser(name)).absolute()) if _is_path(name) else name for name in named if name]
    return list(dict.fromkeys(whole))


def file_of(name: str) -> Path:
    """The file of a shipped profile, or that of this path. Raises Refusal UNKNOWN_SYSTEM when there is none."""
    named = _named()
    file = (moved_profile(name) or Path(name)) if _is_path(name) else named.get(name)
    if file is None or not os.path.exists(file):
        close = difflib.get_close_matches(name, named, n=1)
        hint = f'Did you mean "{close[0]}"? ' if close else ""
        remedy = f"{hint}Known: {', '.join(named)}; or give the path of a profile file."
        raise Refusal(f'There is no profile "{name}".', remedy, ExitCode.UNKNOWN_SYSTEM)
    return file


def read(file: Path) -> yaml_files.Document:
    """What stands in the file of a profile. Raises Unreadable."""
    return yaml_files.read(file, unquoted=_as_meant)


def _of_workspace() -> list[str]:
    """Its holdfast.yaml, unless that has only comments, as the template of `holdfast init`."""
    file = workspace_dir() / PROFILE_FILE
    lines = file.read_bytes().removeprefix(codecs.BOM_UTF8).splitlines() if file.is_file() else []
    return [str(file)] if any(line.strip()[:1] not in (b"", b"#") for line in lines) else []


def _named() -> dict[str, Path]:
    return _profiles_in(examples_dir()) | _profiles_in(examples_dir() / "setups")


def _profiles_in(home: Path) -> dict[str, Path]:
    return {file.parent.name.replace("_", "-"): file for file in sorted(home.glob("*/profile.yaml"))}


def _is_path(name: str) -> bool:
    if "/" in name or name.lower().endswith((".yaml", ".yml")):
        return True
    return os.path.isfile(name) and name not in _named()


def _as_meant(value: Any, text: str, place: yaml_files.Place) -> Any:
    """A key with nothing after it, such as `patroni:`, names a section; only in a request's body it is JSON's null."""
    if not text and place[2:3] == ("actions",) and place[5:] and (place[6:] or place[4] not in ("expect", "keep")):
        if place[4] in ("form", "query") and not place[6:]:
            return ""
        raise ValueError('has a key without a value: put a {name} in quotes, as in "{id}", or write null')
    if not text:
        inside = place[4:] if place[2:4] == ("write", "body") else ()
        if inside[1:] and inside[-1] == "id":
            raise ValueError('has {id} without quotes, which YAML reads as a key: write "{id}", or `id: null`')
        return value if inside else {}
    if _CURLY_QUOTED.fullmatch(text):
        raise ValueError('has curly quotes, which would be a part of the text: use straight ones (")')
    if text != text.strip(_INVISIBLE) or re.search(f":[{_INVISIBLE}]", text):
        raise ValueError("has a no-break or zero-width space: use an ordinary one")
    return _as_typed(value, text, place) if type(value) in (int, float) else value


def _as_typed(number: float, text: str, place: yaml_files.Place) -> Any:
    """A number that is sent or compared keeps its digits: 1.10 is not 1.1."""
    key = place[4:6] if place[2:3] == ("actions",) else ()
    if place[2:4] == ("write", "body") or key == ("expect", "json") or (key and key[0] in _HAVE_JSON):
        return exact.written(text) if exact.NUMBER.fullmatch(text) else number
    is_text = key and key[0] in _HAVE_TEXTS and key != ("expect", "status")
    return text if is_text or place[:1] == ("variables",) else number
