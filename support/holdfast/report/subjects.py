"""Display names for the targets of a run, such as "the database orders". Results call a target a "subject"."""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace

from holdfast.profiles.stores import KINDS

_MAX_FEATURES = 3  # in the name of a target


@dataclass(frozen=True, slots=True)
class ReportTarget:
    """A target under test: a whole system, or one of its stores or websites."""

    id: str  # as stored in results and history, such as "orders of staging"; empty if the run named no target
    name: str  # for display; it includes the profile only if two targets would otherwise have the same name
    kind: str  # "system", "website", or the noun of a store, such as "database"
    entry: str  # its key in the profile; empty for a system
    profile: str
    images: Sequence[str] = ()  # its container images when the run began; empty if they were not recorded
    exported_name: str = ""  # the name in results.json, if it differs


def name_targets(
    folders: Mapping[str, str], own_features: Mapping[str, Sequence[str]] | None = None
) -> dict[str, ReportTarget]:
    """Return the targets by id, each with an unambiguous display name.

    `folders` maps each target's id to a feature folder that was run against it, which determines its kind.
    `own_features` has the names of the features of each target against which only a team's own were run.
    """
    targets = [_parse_target(target_id, folder) for target_id, folder in folders.items()]
    name_counts = Counter(target.name for target in targets)
    profiles_with_entries = {target.profile for target in targets if target.entry}
    has_several_profiles = len({target.profile for target in targets}) > 1
    by_id = {}
    for target in targets:
        name = target.name
        if name_counts[name] > 1:
            name += f" of {target.profile}"
        exported_name = ""
        if not target.entry and target.profile in profiles_with_entries:
            exported_name = f"{name} as a whole"
            if features := (own_features or {}).get(target.id):
                name = _list_features(features) + (f" ({name})" if has_several_profiles else "")
        by_id[target.id] = replace(target, name=name, exported_name=exported_name)
    return by_id


def _list_features(names: Sequence[str]) -> str:
    others = len(names) - _MAX_FEATURES
    return ", ".join(names[:_MAX_FEATURES]) + (f" and {others} more" if others > 0 else "")


def _parse_target(target_id: str, folder: str) -> ReportTarget:
    """Build a target from an id such as "orders of staging". The feature folder determines its kind."""
    entry, separator, profile = target_id.partition(" of ")  # as runner/feature_targets.py joins them
    if not separator:
        return ReportTarget(target_id, target_id or "the system", "system", "", target_id)
    if folder == "web":
        kind = "website"
    elif folder in KINDS:
        kind = KINDS[folder].section.noun
    else:
        kind = folder
    name = f"the {kind}" if entry == kind else f"the {kind} {entry}"
    return ReportTarget(target_id, name, kind, entry, profile)
