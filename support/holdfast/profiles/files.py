"""Finds and reads the file of a profile."""

from __future__ import annotations

import difflib
import os
import re
import sys
from pathlib import Path
from typing import Any

from holdfast.base import yaml_files
from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.paths import PROFILE_FILE, examples_dir, workspace_dir
from holdfast.migrations.profiles import moved_profile
from holdfast.observer.agent.journeys import exact

NO_PROFILE = ","  # as HOLDFAST_PROFILE: an empty list, so that the workspace's is not read either

_WARNED_VARIABLE = "HOLDFAST_FORMAT_NOTED"  # lists the files that this process or its parent has already warned about
_MISNAMED_PROFILE = "holdfast.yml"
_CURLY = "\u201c\u201d\u201e\u2018\u2019\u201a\u00ab\u00bb"  # quotes of word processors and chats
_CURLY_QUOTED = re.compile(f"[{_CURLY}]([^{_CURLY}]*|.*[{_CURLY}])", re.DOTALL)
_JSON_KEYS = ("json", "variables", "values")  # keys of an action
_TEXT_KEYS = ("query", "headers", "form", "files", "text", "then_send", "expect", "keep")
_INVISIBLE = "\u00a0\u202f\u200b\u2060\ufeff"


def known_profiles() -> list[str]:
    """Return the names of the example systems' profiles. The small fixtures in `setups/` are not included."""
    return list(_profiles_in(examples_dir()))


def profile_names() -> list[str]:
    """Return the names or absolute paths of the selected profiles: from HOLDFAST_PROFILE, or else holdfast.yaml."""
    listed = os.environ.get("HOLDFAST_PROFILE")
    names = [name.strip() for name in listed.split(",")] if listed else _workspace_profile()
    resolved = [str(Path(os.path.expanduser(name)).absolute()) if _is_path(name) else name for name in names if name]
    return list(dict.fromkeys(resolved))


def file_of(name: str) -> Path:
    """Return the file for a shipped profile's name or for a path. Raises Refusal if it does not exist."""
    shipped = _shipped_profiles()
    file = (moved_profile(name) or Path(name)) if _is_path(name) else shipped.get(name)
    if file is None or not os.path.exists(file):
        close = difflib.get_close_matches(name, shipped, n=1)
        hint = f'Did you mean "{close[0]}"? ' if close else ""
        remedy = f"{hint}Known: {', '.join(shipped)}; or give the path of a profile file."
        raise Refusal(f'There is no profile "{name}".', remedy, ExitCode.UNKNOWN_SYSTEM)
    return file


def read(file: Path) -> yaml_files.YamlDocument:
    """Parse a profile's YAML file without validating it. Raises UnreadableYaml."""
    return yaml_files.read(file, unquoted=_interpret_unquoted)


def warn_once(file: Path, message: str) -> None:
    """Print a warning about a profile, unless this command has already printed one about that file."""
    noted = os.environ.get(_WARNED_VARIABLE, "")
    if str(file.absolute()) not in noted.splitlines():
        os.environ[_WARNED_VARIABLE] = f"{noted}\n{file.absolute()}"
        sys.stderr.write(f"{message}\n")


def _workspace_profile() -> list[str]:
    """Return the path of the workspace's holdfast.yaml in a list, which is empty if it is missing or only comments.

    Raises Refusal if the profile seems to have been saved as holdfast.yml.
    """
    file = workspace_dir() / PROFILE_FILE
    is_filled_in = _has_settings(file)
    for folder in (Path.cwd(), *Path.cwd().parents):
        if is_filled_in and folder == file.parent:
            break
        if os.path.isfile(misnamed := folder / _MISNAMED_PROFILE):
            remedy = f"Rename it to {PROFILE_FILE}, or select a profile with --profile or HOLDFAST_PROFILE."
            raise Refusal(f"{misnamed} is not read: the default profile is {PROFILE_FILE}.", remedy, ExitCode.USAGE)
    return [str(file)] if is_filled_in else []


def _has_settings(file: Path) -> bool:
    """Return whether a file exists and has more than comments. An invalid one does, so that loading reports it."""
    if not os.path.isfile(file):
        return False
    try:
        data = yaml_files.read_first_bytes(file, yaml_files.MEGABYTE + 1)
        lines = yaml_files.decode_text(data).splitlines()
    except yaml_files.UnreadableYaml:
        return True
    return len(data) > yaml_files.MEGABYTE or any(line.strip()[:1] not in ("", "#") for line in lines)


def _shipped_profiles() -> dict[str, Path]:
    """Return the files of all profiles that ship with holdfast, by name."""
    return _profiles_in(examples_dir()) | _profiles_in(examples_dir() / "setups")


def _profiles_in(folder: Path) -> dict[str, Path]:
    """Return each `*/profile.yaml` in a folder, by the name of its subfolder with hyphens."""
    return {file.parent.name.replace("_", "-"): file for file in sorted(folder.glob("*/profile.yaml"))}


def _is_path(name: str) -> bool:
    """Return whether a profile argument is a file path rather than the name of a shipped profile."""
    if "/" in name or name.lower().endswith((".yaml", ".yml")):
        return True
    return os.path.isfile(name) and name not in _shipped_profiles()


def _interpret_unquoted(value: Any, text: str, key_path: yaml_files.YamlKeyPath) -> Any:
    """Return the value of an unquoted YAML scalar, given its parsed `value` and its source `text`.

    A key with nothing after it, such as `patroni:`, is an empty section, except in a request body, where it is null.
    Raises ValueError for likely typos, such as curly quotes or a placeholder without quotes.
    """
    inside_action_key = key_path[2:3] == ("actions",) and len(key_path) > 5  # web.<site>.actions.<name>.<key>.<...>
    if not text and inside_action_key and (len(key_path) > 6 or key_path[4] not in ("expect", "keep")):
        if key_path[4] in ("form", "query") and not key_path[6:]:
            return ""
        raise ValueError('has a key without a value: put a placeholder in quotes, as in "{id}", or write null')
    if not text:
        body_path = key_path[4:] if key_path[2:4] == ("write", "body") else ()
        if body_path[1:] and body_path[-1] == "id":
            raise ValueError('has {id} without quotes, which YAML reads as a key: write "{id}", or `id: null`')
        return value if body_path else {}
    if _CURLY_QUOTED.fullmatch(text):
        raise ValueError('has curly quotes, which would be a part of the text: use straight ones (")')
    if text != text.strip(_INVISIBLE) or re.search(f":[{_INVISIBLE}]", text):
        raise ValueError("has a no-break or zero-width space: use an ordinary one")
    if key_path[:1] == ("commands",) and len(key_path) > 1:
        return text
    return _preserve_digits(value, text, key_path) if type(value) in (int, float) else value


def _preserve_digits(number: float, text: str, key_path: yaml_files.YamlKeyPath) -> Any:
    """Return a YAML number with its original digits if it is part of a request, an expected response or a variable.

    Otherwise 1.10 would be sent as 1.1. Numbers elsewhere in the profile are returned unchanged.
    """
    key = key_path[4:6] if key_path[2:3] == ("actions",) else ()  # what follows web.<site>.actions.<name>
    if key_path[2:4] == ("write", "body") or key == ("expect", "json") or (key and key[0] in _JSON_KEYS):
        return exact.number_to_wire(text) if exact.NUMBER.fullmatch(text) else number
    is_text = key and key[0] in _TEXT_KEYS and key != ("expect", "status")
    return text if is_text or key_path[:1] == ("variables",) else number
