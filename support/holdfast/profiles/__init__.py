"""Loads and validates profiles. A profile is the YAML description of one platform under test."""

from __future__ import annotations

import pickle
from collections.abc import Iterable
from functools import lru_cache
from itertools import chain, islice
from pathlib import Path
from typing import Any

from pydantic import ValidationError

from holdfast.base.catalogue import promises
from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.paths import default_example
from holdfast.base.yaml_files import UnreadableYaml
from holdfast.migrations.profiles import convert_profile
from holdfast.profiles.examples import for_wanted_platform
from holdfast.profiles.files import file_of, known_profiles, profile_names, read, warn_once
from holdfast.profiles.limit_checks import limit_type_errors, unmatched_limit_errors
from holdfast.profiles.mistakes import MAX_REPORTED_ERRORS, describe_errors
from holdfast.profiles.model import Profile
from holdfast.profiles.names import GENERAL_FOLDERS, mistakes_in_names, names_at, nouns_in, unknown_name_errors
from holdfast.profiles.own import own_sections
from holdfast.profiles.unnamed_opt_in import convert_data_loss
from holdfast.profiles.variables import substitute_variables

__all__ = ["DEFAULT_PROFILE", "GENERAL_FOLDERS", "Profile", "known_profiles", "load_profile", "profile_names"]

DEFAULT_PROFILE = default_example()

_MAX_MESSAGE_LENGTH = 2000  # a message may quote a key of any length


class InvalidProfile(Refusal):
    """The error for an invalid profile. `mistakes` is the part of the message that counts and lists the problems."""

    def __init__(self, file: Path, mistakes: str) -> None:
        super().__init__(f"The profile {file.name} has {mistakes}", "", ExitCode.USAGE)
        self.mistakes = mistakes


def load_profile(name: str) -> Profile:
    """Load and validate a profile, given the name of a shipped one or the path of a file.

    Raises Refusal if there is no such profile, and InvalidProfile with all mistakes if it is invalid.
    """
    file = file_of(name)
    try:
        document = read(file)
    except UnreadableYaml as error:
        raise _invalid_profile_error(file, [f"{error}."]) from error
    body, variable_errors = substitute_variables(for_wanted_platform(document.body, file))
    body, warning = convert_profile(body, file)
    if warning:
        warn_once(file, warning)
    if variable_errors:  # whatever else seems wrong may follow from these
        raise _invalid_profile_error(file, variable_errors)
    body = convert_data_loss(body, file)
    own_flags, own_errors = _validate_own_section(body)
    other_errors = chain(
        document.mistakes("the profile"),
        _mistakes_in_promises(body),
        unmatched_limit_errors(body),
        mistakes_in_names(body),
        own_errors,
    )
    try:
        profile = _validate(pickle.dumps(body))
    except ValidationError as error:
        raise _invalid_profile_error(file, chain(describe_errors(error, Profile), other_errors)) from error
    if errors := list(islice(chain(other_errors, limit_type_errors(profile.limits)), MAX_REPORTED_ERRORS + 1)):
        raise _invalid_profile_error(file, errors)
    # A watch replaces entries, so each caller gets its own sections.
    sections = {name: dict(section) for name, section in profile if section and isinstance(section, dict)}
    return profile.model_copy(update={**sections, "own": profile.own | own_flags})


@lru_cache(maxsize=16)
def _validate(pickled_body: bytes) -> Profile:
    """Validate a raw profile, which is pickled to make it hashable. One command loads its profiles about ten times."""
    return Profile.model_validate(pickle.loads(pickled_body))  # noqa: S301 (this process has pickled it)


def _mistakes_in_promises(body: Any) -> Iterable[str]:
    """Return a message for each feature folder or promise id in the raw profile that does not exist."""
    catalogued = sorted({promise.system for promise in promises().values()} - {"suite"})
    folders = [*GENERAL_FOLDERS, *nouns_in(body), *own_sections(), *catalogued]
    errors = list(unknown_name_errors(body, ("promises",), folders))
    for key in ("also_promises", "limits", "expected"):
        errors.extend(unknown_name_errors(body, (key,), list(promises())))
    for promise in filter(None, map(promises().get, names_at(body, "also_promises"))):
        if promise.system not in names_at(body, "promises"):
            errors.append(f"also_promises: {promise.id} would never run. Add {promise.system!r} to `promises`.")
    return errors


def _validate_own_section(body: Any) -> tuple[dict[str, bool], list[str]]:
    """Validate the raw profile's key `own` against the schema of the system that `promises` names.

    Return its boolean values, including defaults, and the error messages.
    """
    if not isinstance(body, dict) or not isinstance(body.get("promises"), list):
        return {}, []
    models = own_sections()
    schemas = [models[folder] for folder in map(str, body["promises"]) if folder in models]
    settings = body.get("own") or {}
    if not isinstance(settings, dict):  # validating the Profile reports that
        return {}, []
    if not schemas:
        return {}, [f"own: no system under `promises` uses the key {key!r}." for key in settings]
    try:
        section = schemas[0].model_validate(settings)
    except ValidationError as error:
        return {}, describe_errors(error, schemas[0], "own")
    return {key: value for key, value in section if isinstance(value, bool)}, []


def _invalid_profile_error(file: Path, mistakes: Iterable[str]) -> Refusal:
    """Return the error that lists a profile's mistakes, limited in number and length."""
    messages = [mistake[:_MAX_MESSAGE_LENGTH] for mistake in islice(mistakes, MAX_REPORTED_ERRORS + 1)]
    if len(messages) == 1:
        return InvalidProfile(file, f"a mistake: {messages[0]}")
    number = f"more than {MAX_REPORTED_ERRORS}" if len(messages) > MAX_REPORTED_ERRORS else len(messages)
    return InvalidProfile(file, "\n  ".join([f"{number} mistakes:", *messages[:MAX_REPORTED_ERRORS]]))
