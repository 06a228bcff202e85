"""A platform as general features speak of it: they know one database, cache or website, whatever its owner calls it."""

from __future__ import annotations

from holdfast.profiles.model import Profile

# What general features call the entry of a section that they speak of.
CALLED = {"postgres": "database", "redis": "cache"}


def about(profile: Profile, entry: str) -> Profile:
    """The platform with this entry alone, under the name that the features have for it; whole for any other name.

    A website is the only one then, and keeps its name and everything around it: somebody has to serve it.
    """
    for section, word in CALLED.items():
        found = getattr(profile, section)
        if entry in found:
            alone = {"workloads": {}, "postgres": {}, "redis": {}, "web": {}, section: {word: found[entry]}}
            return profile.model_copy(update=alone)
    return profile.model_copy(update={"web": {entry: profile.web[entry]}}) if entry in profile.web else profile
