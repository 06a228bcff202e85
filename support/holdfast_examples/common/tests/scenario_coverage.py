"""Works out from their @needs tags which of an example's scenarios run with a profile."""

from __future__ import annotations

from collections.abc import Collection, Iterator
from typing import Any

from holdfast.base.catalogue import document_items
from holdfast.base.feature_files import features_of
from holdfast.base.paths import examples_dir, shipped_dir
from holdfast.profiles import Profile, load_profile
from holdfast.runner.tags import promise_ids


def published(system: str) -> Profile:
    """Load the system's published.yaml, the profile that disables every capability that only the example has."""
    return load_profile(str(examples_dir() / system.replace("-", "_") / "profiles" / "published.yaml"))


def scenarios(system: str) -> Iterator[tuple[Any, set[str]]]:
    """Yield each of the system's scenarios and outline rows, with its tags."""
    for _, feature in features_of(shipped_dir() / "features" / system):
        for scenario in feature.walk_scenarios():
            yield scenario, set(map(str, scenario.effective_tags))


def unmet_needs(profile: Profile, tags: Collection[str]) -> set[str]:
    """Return the needs among these tags that the profile does not meet, such as own.tables or fault_proxy."""
    needs = (tag.removeprefix("needs.") for tag in tags if tag.startswith("needs."))
    return {need for need in needs if profile.unmet_need(need)}


def promises_by_coverage(profile: Profile) -> tuple[set[str], set[str], set[str]]:
    """Return three sets of promise IDs: those for which all, some and none of the scenarios run with this profile."""
    (system,) = profile.promises
    running: set[str] = set()
    skipped: set[str] = set()
    for _, tags in scenarios(system):
        if unmet_needs(profile, tags):
            skipped.update(promise_ids(tags))
        else:
            running.update(promise_ids(tags))
    return running - skipped, running & skipped, skipped - running


def document_checks(profile: Profile) -> tuple[list[str], list[str]]:
    """Return the checks of the team's document that can run with this profile, and those that cannot.

    A check cannot run if every scenario of its promises is skipped.
    """
    (system,) = profile.promises
    *_, skipped = promises_by_coverage(profile)
    running: list[str] = []
    blocked: list[str] = []
    for item in document_items():
        if item.system == system and item.group != "scripts" and not item.includes:  # those only group checks
            (blocked if item.promises and skipped.issuperset(item.promises) else running).append(item.name)
    return running, blocked
