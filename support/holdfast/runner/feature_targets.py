"""Finds the targets of each feature. A feature runs for every profile that lists its folder under `promises`.

If the folder is named after a section of the profile, the feature runs for every entry in that section, or only for
the website after which its subfolder is named. A user's own feature runs for every profile, unless its folder
belongs to a shipped system or some profile lists it.
"""

from __future__ import annotations

import copy
from collections import Counter
from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass, replace
from itertools import chain
from pathlib import Path
from typing import Any

from behave.model import Step, Tag

from holdfast.base.paths import NO_SYSTEM, PROFILE_FILE, is_user_feature, system_of
from holdfast.language.own_steps import meaning_of
from holdfast.profiles import GENERAL_FOLDERS, Profile
from holdfast.profiles.stores import KINDS, QUEUE
from holdfast.profiles.systems import SYSTEMS
from holdfast.report.scenario_ids import id_of, stable_names_of, when_steps
lazy from holdfast.runner.agreed_limits import apply_limits

_PER_STORE_TAG = "needs.web.uses"  # the tag of a feature that runs for each store of its website
ANY_STORE = "the database or cache that it uses"
_PER_DEPENDENCY_TAG = "needs.web.dependency"  # a feature with it runs for each workload and address in `uses`
_ANY_DEPENDENCY = "a dependency of the website"

# behave's tags are strings with a line number, which `copy` cannot reconstruct. They are immutable, so share them.
Tag.__deepcopy__ = lambda tag, _: tag


@dataclass(frozen=True, slots=True)
class FeatureTarget:
    """The target that a feature tests: a whole platform, or one of its stores or websites."""

    profile: str = ""  # the name by which the profile was selected; empty for the run's first profile
    entry: str = ""  # the store or website in the profile; empty for the whole platform
    title: str = ""
    # Whether the title is added to the feature's name, to distinguish it from other targets.
    shown_in_name: bool = False
    skip_reason: str = ""  # why the feature has no target, and is skipped
    store: str = ""  # in a feature that runs for each store that a website uses: that store
    unpromised_folder: str = ""  # the feature's folder, if no profile has a target for it
    dependency: str = ""  # in a feature that runs for each workload and address that a website uses: that one

    def __str__(self) -> str:
        return self.title


def target_of_feature(feature: Any) -> FeatureTarget:
    """Return the target that a feature tests. The default is the platform of the run's first profile."""
    return getattr(feature, "subject", None) or FeatureTarget()


def expand_for_targets(features: Iterable[Any], profiles: Mapping[str, Profile]) -> list[Any]:
    """Return each feature once for each of its targets, sorted by profile, with that profile's custom limits.

    A feature without a target is kept, with a skip reason. A feature's name includes its target unless only one is
    possible, because the history matches the results of different runs by name.
    """
    expanded: list[Any] = []
    for feature in features:
        targets = targets_of_file(str(feature.filename), profiles, feature.tags)
        expanded += [_bind_to_target(feature, target, profiles) for target in targets]
    profile_order = [*profiles, ""]
    return sorted(expanded, key=lambda feature: profile_order.index(target_of_feature(feature).profile))


def _with_each_store(target: FeatureTarget, profiles: Mapping[str, Profile]) -> list[FeatureTarget]:
    """Return a website's target once for each store that it uses. Return any other target unchanged."""
    profile = profiles[target.profile]
    site = profile.web.get(target.entry)
    stores = profile.stores_used_by(site) if site else []
    return [replace(target, store=store) for store in stores] or [target]


def _with_each_dependency(target: FeatureTarget, profiles: Mapping[str, Profile]) -> list[FeatureTarget]:
    """Return a target once for each workload and address that its website uses, or unchanged if there is none."""
    profile = profiles[target.profile]
    site = profile.web.get(target.entry or next(iter(profile.web), ""))
    names = profile.dependencies_of(site) if site else []
    return [replace(target, dependency=name, shown_in_name=True) for name in names] or [target]


def runs_for(file: str | Path, profile: Profile) -> bool:
    """Return whether the feature in this file applies to a profile."""
    folder = system_of(str(file))
    return folder in profile.promises or (is_user_feature(file) and folder not in SYSTEMS)


def may_run(file: str, profiles: Iterable[Profile]) -> bool:
    """Return False if a run with these profiles is certain to skip the feature file."""
    return system_of(file) == NO_SYSTEM or any(runs_for(file, profile) for profile in profiles)


def targets_of_file(file: str, profiles: Mapping[str, Profile], tags: Collection[str] = ()) -> list[FeatureTarget]:
    """Return the targets of a feature file with these tags.

    If it has none, return a placeholder with the skip reason.
    """
    folder = system_of(file)
    if folder == NO_SYSTEM and not is_user_feature(file):
        return [FeatureTarget()]
    titles = _profile_titles(profiles)
    applicable = {name: profile for name, profile in profiles.items() if runs_for(file, profile)}
    runs_per_entry = folder in GENERAL_FOLDERS or _runs_per_store(profiles.values(), folder)
    if not runs_per_entry or (is_user_feature(file) and _only_shares_the_name(profiles.values(), folder)):
        applicable = {name: profile for name, profile in applicable.items() if folder in profile.promises} or applicable
        targets = [
            FeatureTarget(name, title=titles[name] or Path(name).stem, shown_in_name=len(applicable) > 1)
            for name in applicable
        ]
    else:
        targets = []
        for name, profile in applicable.items():
            for entry in entries_tested_by(file, profile, profiles.values()):
                targets.append(target_of_entry(profiles, name, entry))
    if _PER_STORE_TAG in tags:
        targets = list(chain.from_iterable(_with_each_store(target, profiles) for target in targets))
    if _PER_DEPENDENCY_TAG in tags:
        targets = list(chain.from_iterable(_with_each_dependency(target, profiles) for target in targets))
    if targets:
        return targets
    requirement = "has an entry for it" if applicable else "lists it under `promises`"
    return [
        FeatureTarget(
            skip_reason=f"{folder} is not tested: no profile of this run {requirement}", unpromised_folder=folder
        )
    ]


def entries_tested_by(file: str, profile: Profile, all_profiles: Iterable[Profile]) -> list[str]:
    """Return the stores or websites for which a file runs, if its folder is named after a section of the profile."""
    folder = system_of(file)
    entries = list(profile.section(folder))
    if folder != "web" or not is_user_feature(file):
        return entries
    subfolder = Path(Path(file).absolute().parent.as_posix().rpartition("/features/web/")[2])
    websites = chain.from_iterable(other.web for other in all_profiles)
    named = [name for name in websites if subfolder.is_relative_to(name)]
    return [name for name in entries if name in named] if named else entries


def target_of_entry(profiles: Mapping[str, Profile], profile: str, entry: str) -> FeatureTarget:
    """Return the target that is one store or website of the named profile."""
    owner = _profile_titles(profiles)[profile]
    return FeatureTarget(profile, entry, f"{entry} of {owner}" if owner else entry, shown_in_name=True)


def _runs_per_store(profiles: Iterable[Profile], folder: str) -> bool:
    """Return whether a profile runs this folder once for each matching store, as features/queue is for each queue."""
    return any(folder in profile.promises and profile.runs_per_entry(folder) for profile in profiles)


def _only_shares_the_name(profiles: Iterable[Profile], folder: str) -> bool:
    """Return whether a team's folder merely has the name of a newer kind of store, which no profile uses.

    The folder may be older than holdfast's support for that store, and its features must still run.
    """
    is_newer_kind = folder == QUEUE or (folder in KINDS and KINDS[folder].section.all_promises)
    return is_newer_kind and not any(profile.section(folder) for profile in profiles)


def _profile_titles(profiles: Mapping[str, Profile]) -> dict[str, str]:
    """Return a title for each profile: its file's stem, or for holdfast.yaml the namespace or project, if any.

    Profiles that would share a title keep their full names.
    """
    short = {name: Path(name).stem if "/" in name else name for name in profiles}
    short |= {name: profile.cluster.namespace for name, profile in profiles.items() if Path(name).name == PROFILE_FILE}
    counts = Counter(short.values())
    return {name: title if counts[title] == 1 else name for name, title in short.items()}


def substitute_store(target: FeatureTarget, profile: Profile, step_name: str) -> str:
    """Return a step's text with the target's store or dependency, if it has one, in place of the general words."""
    if target.dependency:
        step_name = step_name.replace(_ANY_DEPENDENCY, f'the dependency "{target.dependency}"')
    if not target.store:
        return step_name
    if ANY_STORE not in step_name and ANY_STORE in (meaning := meaning_of(Step("", 0, "When", "when", step_name))):
        step_name = meaning
    store = profile.stores[target.store]
    if not store.has_pods:  # nobody can crash it
        step_name = step_name.replace(f"{ANY_STORE} crashes", f"{ANY_STORE} is failed over by its provider")
    return step_name.replace(ANY_STORE, f'the {store.noun} "{target.store}" that it uses')


def _bind_to_target(feature: Any, target: FeatureTarget, profiles: Mapping[str, Profile]) -> Any:
    """Return the feature for one target, with the target's name, store and limits. It is a copy if it is renamed."""
    bound = copy.deepcopy(feature) if target.shown_in_name else feature
    bound.subject = target
    if target.shown_in_name:
        suffix = "".join(f", with {used}" for used in (target.store, target.dependency) if used)
        bound.name = f"{feature.name} ({target}{suffix})"
    for scenario in bound.walk_scenarios():
        if id_of(scenario):
            for step, text in zip(when_steps(scenario), stable_names_of(scenario).when, strict=False):
                step.stable_text = text
        if target.store or target.dependency:
            for step in scenario.all_steps:
                step.name = substitute_store(target, profiles[target.profile], step.name)
                if hasattr(step, "stable_text"):
                    step.stable_text = substitute_store(target, profiles[target.profile], step.stable_text)
    if target.profile:
        apply_limits(bound, profiles[target.profile].limits)
    return bound
