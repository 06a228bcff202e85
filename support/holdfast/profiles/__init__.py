"""A profile describes one platform under test. Pointing the suite at another one means writing another profile."""

from __future__ import annotations

from collections.abc import Iterable
from itertools import chain, islice
from pathlib import Path
from typing import Any

from pydantic import ValidationError

from holdfast.base.catalogue import promises
from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.paths import default_example
from holdfast.base.yaml_files import Unreadable
from holdfast.profiles import format1
from holdfast.profiles.files import file_of, known_profiles, profile_names, read
from holdfast.profiles.mistakes import MOST_TOLD, tell
from holdfast.profiles.model import Profile
from holdfast.profiles.names import GENERAL, mistakes_in_names, nouns_in, unknown
from holdfast.profiles.own import own_sections
from holdfast.profiles.promised import idle_limits, misfitting_limits
from holdfast.profiles.variables import substituted

__all__ = ["GENERAL", "USUAL", "Profile", "known_profiles", "load_profile", "profile_names"]

USUAL = default_example()

_LONGEST = 2000  # letters of one mistake, which may quote a key of any length


class InvalidProfile(Refusal):
    """A profile has mistakes. `mistakes` counts and lists them."""

    def __init__(self, file: Path, mistakes: str) -> None:
        super().__init__(f"The profile {file.name} has {mistakes}", "", ExitCode.USAGE)
        self.mistakes = mistakes


def load_profile(name: str) -> Profile:
    """The shipped profile of that name, or the one in the file of that path.

    Raises Refusal UNKNOWN_SYSTEM when there is none (naming the known ones), USAGE with every mistake of the file.
    """
    file = file_of(name)
    try:
        document = read(file)
    except Unreadable as error:
        raise _refusal(file, [f"{error}."]) from error
    body, unset = substituted(document.body)
    if format1.is_format1(body):
        body = format1.loaded(body, file)
    if unset:  # whatever else seems wrong may follow from these
        raise _refusal(file, unset)
    own, of_own = _own(body)
    others = chain(
        document.mistakes("the profile"),
        _mistakes_in_promises(body),
        idle_limits(body),
        mistakes_in_names(body),
        of_own,
    )
    try:
        profile = Profile.model_validate(body)
    except ValidationError as error:
        raise _refusal(file, chain(tell(error, Profile), others)) from error
    if found := list(islice(chain(others, misfitting_limits(profile.limits)), MOST_TOLD + 1)):
        raise _refusal(file, found)
    return profile.model_copy(update={"own": profile.own | own})


def _mistakes_in_promises(body: Any) -> Iterable[str]:
    """Folders of features and ids of promises that do not exist."""
    catalogued = sorted({one.system for one in promises().values()} - {"suite"})
    folders = [*GENERAL, *nouns_in(body), *own_sections(), *catalogued]
    known = {"promises": folders, "limits": list(promises()), "expected": list(promises())}
    return (told for key, there in known.items() for told in unknown(body, (key,), there))


def _own(body: Any) -> tuple[dict[str, bool], list[str]]:
    """The booleans under `own`, defaults included, and what is wrong there. The schema is that of `promises`."""
    if not isinstance(body, dict) or not isinstance(body.get("promises"), list):
        return {}, []
    models = own_sections()
    wanted = [models[folder] for folder in map(str, body["promises"]) if folder in models]
    own = body.get("own") or {}
    if not isinstance(own, dict):  # the model says so
        return {}, []
    if not wanted:
        return {}, [f"own: nothing of this platform's promises reads {key!r}." for key in own]
    try:
        section = wanted[0].model_validate(own)
    except ValidationError as error:
        return {}, tell(error, wanted[0], "own")
    return {key: value for key, value in section if isinstance(value, bool)}, []


def _refusal(file: Path, mistakes: Iterable[str]) -> Refusal:
    found = [one[:_LONGEST] for one in islice(mistakes, MOST_TOLD + 1)]
    number = f"more than {MOST_TOLD}" if len(found) > MOST_TOLD else len(found)
    told = f"a mistake: {found[0]}" if number == 1 else "\n  ".join([f"{number} mistakes:", *found[:MOST_TOLD]])
    return InvalidProfile(file, told)
