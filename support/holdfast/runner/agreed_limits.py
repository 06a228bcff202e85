"""What the owner of a platform has agreed to: other limits than the usual ones, and defects that are known."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from datetime import date
from typing import Any

from holdfast.profiles import Profile
from holdfast.profiles.differences import ChangedLimit
from holdfast.profiles.promised import promising, whole_words
from holdfast.runner.reading.spelling import amounts


def apply_limits(feature: Any, limits: Mapping[str, ChangedLimit]) -> None:
    """Puts the agreed words into the sentences that promise; the description of the scenario says why."""
    for scenario in feature.walk_scenarios() if limits else ():
        for promise in sorted(limits.keys() & set(map(str, scenario.effective_tags))):
            if told := _changed(scenario, limits[promise].words):
                remark = f"**Agreed for this platform ({promise}): {', '.join(told)}.** {limits[promise].reason}"
                scenario.description = [*scenario.description, remark]


def _changed(scenario: Any, words: Mapping[str, str]) -> list[str]:
    """What was changed in the sentences of a scenario that promise something, in words."""
    found: list[str] = []
    words = {spelt: amounts(new) for old, new in words.items() for spelt in (old, amounts(old))}  # as steps are respelt
    for step in promising(scenario):
        found += whole_words(words).findall(step.name)
        step.name = whole_words(words).sub(lambda match: words[match[0]], step.name)
    return [f"{words[one]} instead of {one}" for one in dict.fromkeys(found)]


def known_defects(profile: Profile, tags: Collection[str], today: date) -> list[str]:
    """What the owner knows to be broken of the promises with these tags, as long as the day for it has not passed."""
    found = {promise: defect for promise, defect in profile.expected.items() if promise in tags}
    return [
        f"{promise} is known to be broken, until {defect.until}: {defect.reason}"
        for promise, defect in found.items()
        if today <= defect.until
    ]
