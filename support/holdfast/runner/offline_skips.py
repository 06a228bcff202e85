"""For a dry run: deselects the scenarios that a run would skip on any cluster, because of their tags or the profile."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from datetime import UTC, datetime
from typing import Any

from holdfast.profiles import Profile
from holdfast.profiles.subject import narrow_profile
from holdfast.runner.feature_targets import target_of_feature
from holdfast.runner.needs import effective_needs, why_subject_is_protected
from holdfast.runner.order import selected_scenarios
from holdfast.runner.tags import is_requested_wip, needs, promise_ids, why_disabled
from holdfast.stores.common.store_kind import KINDS


def deselect(
    features: Sequence[Any], profiles: Mapping[str, Profile], config: Any, write: Callable[[str], object]
) -> None:
    """Deselect what a run would skip, and write the reasons. Each feature must already be bound to its target."""
    names_by_reason: dict[str, list[str]] = {}
    for feature in features:
        target = target_of_feature(feature)
        for scenario in selected_scenarios([feature], config):
            if target.skip_reason:
                names_by_reason[target.skip_reason] = []
                scenario.mark_skipped()
            elif reason := _reason_to_skip(scenario, profiles.get(target.profile), target.entry, config):
                names = promise_ids(map(str, scenario.effective_tags)) or [scenario.name]
                names_by_reason.setdefault(reason, []).extend(names)
                scenario.mark_skipped()
        if not any(selected_scenarios([feature], config)):
            feature.mark_skipped()
    for reason, names in names_by_reason.items():
        write(f"Skipped {', '.join(dict.fromkeys(names))}: {reason}\n" if names else f"Skipped: {reason}.\n")


def _reason_to_skip(scenario: Any, profile: Profile | None, subject: str, config: Any) -> str:
    tags = set(map(str, scenario.effective_tags))
    if is_requested_wip(scenario, config):
        tags.remove("wip")
    reason = why_disabled(tags, datetime.now(UTC).date())
    if reason or profile is None:
        return reason
    narrowed = narrow_profile(profile, subject)
    for tag in effective_needs(needs(tags)):
        need = tag.name.removeprefix("needs.")
        key, _, ability = need.partition(".")
        cluster_decides = key in KINDS and ability in KINDS[key].asks
        if not cluster_decides and (reason := narrowed.unmet_need(need)):
            return reason
    return why_subject_is_protected(profile, subject, tags)
