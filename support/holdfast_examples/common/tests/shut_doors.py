"""Which of a system's scenarios a profile lets run, as their tags say."""

from __future__ import annotations

from collections.abc import Collection, Iterator
from typing import Any

from holdfast.base.feature_files import features_of
from holdfast.base.paths import examples_dir, project_dir
from holdfast.profiles import Profile, load_profile
from holdfast.runner.tags import promise_ids


def published(system: str) -> Profile:
    """The system's profile with every example-only door shut."""
    return load_profile(str(examples_dir() / system.replace("-", "_") / "profiles" / "published.yaml"))


def scenarios(system: str) -> Iterator[tuple[Any, set[str]]]:
    """Each scenario and row of an outline, with its tags."""
    for _, feature in features_of(project_dir() / "features" / system):
        yield from ((one, set(map(str, one.effective_tags))) for one in feature.walk_scenarios())


def shut_for(profile: Profile, tags: Collection[str]) -> set[str]:
    """The needs among these tags that the profile does not meet, such as own.tables or fault_proxy."""
    needs = (tag.removeprefix("needs.") for tag in tags if tag.startswith("needs."))
    return {need for need in needs if profile.lacking(need)}


def promises_by_reach(profile: Profile) -> tuple[set[str], set[str], set[str]]:
    """The promises of which every scenario runs, of which some do, and of which none does."""
    (system,) = profile.promises
    running: set[str] = set()
    skipped: set[str] = set()
    for _, tags in scenarios(system):
        (skipped if shut_for(profile, tags) else running).update(promise_ids(tags))
    return running - skipped, running & skipped, skipped - running
