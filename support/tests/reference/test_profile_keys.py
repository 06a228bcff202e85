"""The reference, the JSON Schema and the error messages offer exactly the keys that a section accepts."""

from __future__ import annotations

import copy
from collections.abc import Iterator
from functools import cache
from pathlib import Path
from typing import Any

import pytest
import yaml
from jsonschema import Draft7Validator
from pydantic import ValidationError

from holdfast.profiles.json_schema import profile_schema
from holdfast.profiles.mistakes import describe_errors
from holdfast.profiles.model import Profile
from support.tests.reference.profile_keys import TOP_LEVEL, Place

PLACES = [TOP_LEVEL, *TOP_LEVEL.descendants()]
# For every key, one of these values is valid.
VALUES: tuple[Any, ...] = (
    *("a", "a/b", "/a", "a:b", "Rollout/a", "1Gi", "5s", "HEAD", "1", "https://a.example", "2 users"),
    *(2, 204, 700, True, False, ["a"], {"a": "b"}),
    {"at_least": 2},
    {"name": "a", "min": 1, "max": 2, "cpu_percent": 50},
    {"claim": "a", "size": "1Gi", "path": "/a"},
    {"host": "db.example"},
)


@cache
def fixture() -> dict[str, Any]:
    """Return every_section.yaml, in which no two sections share an object."""
    loaded = yaml.safe_load(Path(__file__).with_name("every_section.yaml").read_text(encoding="utf-8"))
    return dict(_without_aliases(loaded))


def _without_aliases(value: Any) -> Any:
    if isinstance(value, dict):
        return {key: _without_aliases(item) for key, item in value.items()}
    return [_without_aliases(item) for item in value] if isinstance(value, list) else value


def sections_at(value: Any, path: tuple[str, ...]) -> Iterator[dict[str, Any]]:
    """Yield the mappings at a path, in which a placeholder such as <name> stands for every key."""
    if isinstance(value, list):
        for item in value:
            yield from sections_at(item, path)
    elif isinstance(value, dict) and not path:
        yield value
    elif isinstance(value, dict):
        for key in value:
            if path[0] == key or path[0].startswith("<"):
                yield from sections_at(value[key], path[1:])


def profile_for(place: Place) -> dict[str, Any]:
    """Return a copy of the part of the fixture that has a section. A small profile is quicker to validate."""
    if place.path[:1] == ("compose",):  # it excludes `cluster`, which the fixture has
        return {"promises": [], "compose": {"project": "a"}}
    is_self_contained = place.path and place.path[0] not in ("allow", "watch", "existing_data")
    keys = ("promises", "cluster", "clients", place.path[0]) if is_self_contained else fixture()
    return copy.deepcopy({key: fixture()[key] for key in keys})


def is_valid(profile: dict[str, Any]) -> bool:
    try:
        Profile.model_validate(profile)
    except ValidationError:
        return False
    return True


def is_accepted(place: Place, key: str) -> bool:
    """Return whether a profile can give this key a value other than its default, if necessary in place of another."""
    profile = profile_for(place)
    sections = list(sections_at(profile, place.path))
    if any(key in section for section in sections):
        return is_valid(profile)
    if key == "compose":
        return is_valid({"promises": [], key: {"project": "a"}})
    values = [value for value in VALUES if value != place.model.model_fields[key].default]
    for section in sections:
        original = dict(section)
        for replaced in (None, *original):
            for value in values:
                section.pop(replaced or "", None)
                section[key] = value
                if is_valid(profile):
                    return True
                section.clear()
                section.update(original)
    return False


@pytest.mark.parametrize("place", PLACES, ids=lambda place: place.name or "top")
def test_no_listed_key_is_rejected(place: Place) -> None:
    Profile.model_validate(profile_for(place))
    assert [key for key in place.keys if not is_accepted(place, key)] == []


@pytest.mark.parametrize("place", [place for place in PLACES if place.rejected], ids=lambda place: place.name)
def test_no_accepted_key_is_left_out(place: Place) -> None:
    assert [key for key in place.rejected if "." not in key and is_accepted(place, key)] == []


def test_the_schema_for_editors_rejects_the_keys_that_are_left_out() -> None:
    validator = Draft7Validator(profile_schema())
    for place in PLACES:
        for key in place.rejected & place.model.model_fields.keys():
            profile = profile_for(place)
            assert validator.is_valid(profile)
            next(sections_at(profile, place.path))[key] = place.model.model_fields[key].default
            assert not validator.is_valid(profile), f"{place.name}.{key}"


def test_the_schema_keeps_a_key_where_another_store_accepts_it() -> None:
    profile = copy.deepcopy({key: fixture()[key] for key in ("promises", "cluster", "redis")})
    profile["redis"]["outside"]["tls"] = {"authority": "public"}
    assert is_valid(profile)
    assert Draft7Validator(profile_schema()).is_valid(profile)


@pytest.mark.parametrize("typo", ["externel", "xyz"])
def test_the_hint_for_an_unknown_key_offers_no_rejected_one(typo: str) -> None:
    profile = {"promises": [], "cluster": {"namespace": "a"}, "kafka": {"log": {"statefulset": "a", typo: 1}}}
    with pytest.raises(ValidationError) as error:
        Profile.model_validate(profile)
    (message,) = describe_errors(error.value, Profile)
    assert "external" not in message
    assert "stateless" not in message
