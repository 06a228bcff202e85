"""Of whom a scenario speaks: a feature runs for every platform that promises its folder.

Where the folder is named like a section of the profile, it runs for every entry of that section. A user's own feature
needs no promise: it runs for every profile, unless its folder is a shipped system's, or some profile names it.
"""

from __future__ import annotations

import copy
from collections import Counter
from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

from behave.model import Tag

from holdfast.base.paths import PROFILE_FILE, is_own
from holdfast.profiles import GENERAL, Profile
from holdfast.profiles.stores import KINDS, QUEUE
from holdfast.profiles.systems import SYSTEMS
from holdfast.report.labels import OUTSIDE, system_of
from holdfast.runner.agreed_limits import apply_limits

_OF_EACH_STORE = "needs.web.uses"  # the tag of a feature that runs for each store of its website
ANY_STORE = "the database or cache that it uses"

# behave's tags are strings with a line number, which `copy` cannot make anew; like all strings they never change.
Tag.__deepcopy__ = lambda tag, _: tag


@dataclass(frozen=True, slots=True)
class Subject:
    """A platform, or one database, cache or website of it."""

    profile: str = ""  # the name under which it was chosen; empty: the first of the run
    entry: str = ""
    title: str = ""
    named: bool = False  # whether the names of features must tell it from others
    missing: str = ""  # why there is none
    store: str = ""  # the one that a website uses, in a feature that runs for each of them
    unpromised_folder: str = ""  # the feature's folder, if there is no subject because no profile has one for it

    def __str__(self) -> str:
        return self.title


def subject_of(feature: Any) -> Subject:
    """Of whom a feature speaks; one that belongs to no system speaks of the first platform of the run."""
    return getattr(feature, "subject", None) or Subject()


def for_every_subject(features: Iterable[Any], profiles: Mapping[str, Profile]) -> list[Any]:
    """Each feature once for every subject, platform by platform, with the limits that were agreed there.

    One that nobody promises stays, with the reason for which it is to be skipped. The name says of whom a feature
    speaks, unless only one platform can be meant: names join the results of several runs.
    """
    found: list[Any] = []
    for feature in features:
        subjects = subjects_of(str(feature.filename), profiles, feature.tags)
        found += [_made_for(feature, subject, profiles) for subject in subjects]
    places = [*profiles, ""]
    return sorted(found, key=lambda feature: places.index(subject_of(feature).profile))


def _with_each_store(subject: Subject, profiles: Mapping[str, Profile]) -> list[Subject]:
    """A website once with each store that it uses; any other subject as it is."""
    site = profiles[subject.profile].web.get(subject.entry)
    return [replace(subject, store=one) for one in dict.fromkeys(site.uses if site else ())] or [subject]


def runs_for(file: str | Path, profile: Profile) -> bool:
    """Whether the feature in this file is run for a profile."""
    folder = system_of(str(file))
    return folder in profile.promises or (is_own(file) and folder not in SYSTEMS)


def may_run(file: str, profiles: Iterable[Profile]) -> bool:
    """False only for a feature that a run with these profiles is sure to skip."""
    return system_of(file) == OUTSIDE or any(runs_for(file, profile) for profile in profiles)


def subjects_of(file: str, profiles: Mapping[str, Profile], tags: Collection[str] = ()) -> list[Subject]:
    """Of whom the feature with these tags in this file speaks."""
    folder = system_of(file)
    if folder == OUTSIDE and not is_own(file):
        return [Subject()]
    titles = _titles(profiles)
    promising = {name: profile for name, profile in profiles.items() if runs_for(file, profile)}
    of_each = folder in GENERAL or _is_noun_of(profiles.values(), folder)
    if not of_each or (is_own(file) and _only_shares_the_name(profiles.values(), folder)):
        promising = {name: one for name, one in promising.items() if folder in one.promises} or promising
        found = [Subject(name, title=titles[name], named=len(promising) > 1) for name in promising]
    else:
        found = [
            Subject(name, entry, f"{entry} of {titles[name]}", named=True)
            for name, profile in promising.items()
            for entry in profile.section(folder)
        ]
    if _OF_EACH_STORE in tags:
        found = [one for subject in found for one in _with_each_store(subject, profiles)]
    who = "names an entry for it" if promising else "promises it"
    return found or [
        Subject(missing=f"{folder} is not delivered: no profile of this run {who}", unpromised_folder=folder)
    ]


def _is_noun_of(profiles: Iterable[Profile], folder: str) -> bool:
    """Whether the folder is promised of each store that features call so, as features/queue is of each queue."""
    return any(folder in profile.promises and profile.promises_of_each(folder) for profile in profiles)


def _only_shares_the_name(profiles: Iterable[Profile], folder: str) -> bool:
    """Whether a team's folder may be older than the kind of store that is called so. It must not be skipped now."""
    later = folder == QUEUE or (folder in KINDS and KINDS[folder].section.all_promises)
    return later and not any(profile.section(folder) for profile in profiles)


def _titles(profiles: Mapping[str, Profile]) -> dict[str, str]:
    """The title of each profile: its file's stem (for holdfast.yaml its namespace), unless two would share it."""
    short = {name: Path(name).stem if "/" in name else name for name in profiles}
    short |= {name: one.cluster.namespace for name, one in profiles.items() if Path(name).name == PROFILE_FILE}
    number = Counter(short.values())
    return {name: title if number[title] == 1 else name for name, title in short.items()}


def worded_for(subject: Subject, profile: Profile, sentence: str) -> str:
    """A step with the name of the store, in a feature that runs for each store of a website."""
    if not subject.store:
        return sentence
    store = profile.stores[subject.store]
    if not store.has_pods:  # nobody can crash it
        sentence = sentence.replace(f"{ANY_STORE} crashes", f"{ANY_STORE} is failed over by its provider")
    return sentence.replace(ANY_STORE, f'the {store.noun} "{subject.store}" that it uses')


def _made_for(feature: Any, subject: Subject, profiles: Mapping[str, Profile]) -> Any:
    made = copy.deepcopy(feature) if subject.named else feature
    made.subject = subject
    if subject.named:
        made.name = f"{feature.name} ({subject}{f', with {subject.store}' if subject.store else ''})"
    for step in (step for one in made.walk_scenarios() for step in one.all_steps) if subject.store else ():
        step.name = worded_for(subject, profiles[subject.profile], step.name)
    if subject.profile:
        apply_limits(made, profiles[subject.profile].limits)
    return made
