"""A platform as general features speak of it: they know one database, cache or website, whatever its owner calls it."""

from __future__ import annotations

from holdfast.profiles.model import Profile
from holdfast.profiles.stores import KINDS


def about(profile: Profile, entry: str) -> Profile:
    """The platform with this entry alone, under the name that the features have for it; whole for any other name.

    A website is the only one then, and keeps its name and everything around it, which serves it.
    """
    if store := profile.stores.get(entry):
        nothing: dict[str, object] = {key: {} for key in ("workloads", *KINDS, "web")}
        return profile.model_copy(update=nothing | {profile.kind_of(entry): {store.noun: store}})
    return profile.model_copy(update={"web": {entry: profile.web[entry]}}) if entry in profile.web else profile
