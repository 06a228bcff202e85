"""A profile describes one platform under test. Pointing the suite at another one means writing another profile."""

from __future__ import annotations

import difflib
import os
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import yaml
from pydantic import ValidationError

from support.catalogue import promises
from support.errors import ExitCode, Refusal
from support.paths import project_dir
from support.profiles.mistakes import tell
from support.profiles.model import Profile
from support.profiles.names import GENERAL, mistakes_in_names, unknown
from support.profiles.own import own_sections
from support.profiles.promised import idle_limits

__all__ = ["GENERAL", "USUAL", "Profile", "known_profiles", "load_profile", "profile_names"]

USUAL = "jewelry-shop"

_SHIPPED = Path(__file__).parent
_SETUPS = project_dir() / "support" / "reference" / "setups"  # each brings a profile of its own
_FILES = (".yaml", ".yml")


def known_profiles() -> list[str]:
    """Names of the profiles that come with the suite; those of set-ups are used only when somebody names them."""
    return sorted(file.stem for file in _SHIPPED.glob("*.yaml"))


def profile_names() -> list[str]:
    """The profiles that HOLDFAST_PROFILE lists, for `load_profile`; a path means the same in every folder."""
    named = [name.strip() for name in os.environ.get("HOLDFAST_PROFILE", "").split(",")]
    whole = [str(Path(name).expanduser().absolute()) if name.endswith(_FILES) else name for name in named if name]
    return list(dict.fromkeys(whole))


def load_profile(name: str) -> Profile:
    """The shipped profile of that name, or the one in the file of that path.

    Raises Refusal UNKNOWN_SYSTEM when there is none (naming the known ones), USAGE with every mistake of the file.
    """
    named = {one: _SHIPPED / f"{one}.yaml" for one in known_profiles()}
    named |= {file.parent.name: file for file in sorted(_SETUPS.glob("*/profile.yaml"))}
    file = Path(name) if name.endswith(_FILES) else named.get(name)
    if file is None or not file.is_file():
        close = difflib.get_close_matches(name, named, n=1)
        hint = f'Did you mean "{close[0]}"? ' if close else ""
        remedy = f"{hint}Known: {', '.join(named)}; or give the path of a profile file."
        raise Refusal(f'There is no profile "{name}".', remedy, ExitCode.UNKNOWN_SYSTEM)
    found: list[str] = []
    try:
        body, found = _read(file)
        found += [*_mistakes_in_promises(body), *idle_limits(body), *mistakes_in_names(body), *_mistakes_in_own(body)]
        profile = Profile.model_validate(body)
    except ValidationError as error:
        found = [*tell(error, Profile), *found]
    except (yaml.YAMLError, OSError, UnicodeDecodeError) as error:
        found = [" ".join(str(error).replace('"<unicode string>", ', "").split())]
    if found:
        raise Refusal(f"The profile {file.name} {_counted(found)}", "", ExitCode.USAGE)
    return profile


def _read(file: Path) -> tuple[Any, list[str]]:
    """What stands in the file, and which keys stand there twice: YAML takes the last of them without a word."""
    # The C loader: the other one takes longer than all the rest of a refusal.
    loader: Any = getattr(yaml, "CSafeLoader", yaml.SafeLoader)(file.read_text(encoding="utf-8"))
    try:
        whole = loader.get_single_node()
        return (loader.construct_document(whole), list(_doubled(whole, []))) if whole else (None, [])
    finally:
        loader.dispose()


def _doubled(node: Any, path: list[str]) -> Iterator[str]:
    """One sentence for each key that stands twice in one place."""
    lines: dict[str, int] = {}
    for key, value in node.value if isinstance(node, yaml.MappingNode) else ():
        name, line = str(key.value), key.start_mark.line + 1
        if name in lines:
            where = ".".join(path) or "the profile"
            yield f"{where} has the key {name!r} twice, in lines {lines[name]} and {line}."
        lines[name] = line
        yield from _doubled(value, [*path, name])


def _mistakes_in_promises(body: Any) -> list[str]:
    """Folders of features and ids of promises that do not exist."""
    folders = [*GENERAL, *own_sections(), *{one.system for one in promises().values()} - {"suite"}]
    known = {"promises": folders, "limits": list(promises()), "expected": list(promises())}
    return [told for key, there in known.items() for told in unknown(body, (key,), there)]


def _mistakes_in_own(body: Any) -> list[str]:
    """What is wrong under `own`, in which only the systems named under `promises` know what belongs there."""
    if not isinstance(body, dict) or not isinstance(body.get("promises"), list):
        return []
    models = own_sections()
    wanted = [models[folder] for folder in map(str, body["promises"]) if folder in models]
    own = body.get("own") or {}
    if not wanted:
        return [f"own: nothing of this platform's promises reads {key!r}." for key in own]
    try:
        wanted[0].model_validate(own)
    except ValidationError as error:
        return tell(error, wanted[0], "own")
    return []


def _counted(found: list[str]) -> str:
    if len(found) == 1:
        return f"has a mistake: {found[0]}"
    return "\n  ".join([f"has {len(found)} mistakes:", *found])
