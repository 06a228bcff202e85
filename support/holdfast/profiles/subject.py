"""Narrows a profile to one store or website, because the general features test one at a time."""

from __future__ import annotations

from holdfast.profiles.model import Profile
from holdfast.profiles.stores import KINDS


def narrow_profile(profile: Profile, entry: str) -> Profile:
    """Return the profile narrowed to the store or website named `entry`, or unchanged for any other name.

    A store becomes the only entry, under its generic name, such as "database", and its namespace becomes
    `cluster.namespace`. A website becomes the only website, and keeps its name and all workloads and stores.
    """
    if store := profile.stores.get(entry):
        profile = profile.seen_from(profile.namespace_of(entry))
        empty_sections: dict[str, object] = {key: {} for key in ("workloads", *KINDS, "web")}
        narrowed = profile.model_copy(update=empty_sections | {profile.kind_of(entry): {store.noun: store}})
        narrowed._only_store = profile.name_in_file(entry)
        return narrowed
    return profile.model_copy(update={"web": {entry: profile.web[entry]}}) if entry in profile.web else profile
