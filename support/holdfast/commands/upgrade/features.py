"""Rewrites a feature's outdated steps and tags, and reports those that have no exact replacement."""

from __future__ import annotations

import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from behave.parser import parse_feature

from holdfast.base.feature_files import UnreadableFeature, read
from holdfast.base.feature_settings import configured_language
from holdfast.commands.upgrade.steps import StepRewriter
from holdfast.language import vocabulary
from holdfast.language.traffic_plan import plan_of
from holdfast.migrations.format1 import upgrade_table
from holdfast.migrations.steps import store_looked_up_in


def rewrite(file: Path, lines: list[str]) -> Iterator[tuple[int, str, bool]]:
    """Update a feature's outdated steps, tags and examples in `lines`, in place.

    Yield remarks as (line number, message, whether the user must act). Today's steps must be loaded.
    """
    try:
        feature = read(file, configured_language())
    except UnreadableFeature as error:
        yield error.line, f"not upgraded: {error.why}.", True
        return
    if feature is None:
        return
    containers = [feature, *feature.rules]
    holders = list(containers)
    for container in containers:
        holders.extend(item for item in (container.background, *container.scenarios) if item)
    for holder in sorted(holders, key=lambda item: item.line):
        tags = list(getattr(holder, "tags", ()))
        rows: list[Any] = []
        for examples in getattr(holder, "examples", []):
            tags.extend(getattr(examples, "tags", ()))
            rows.extend(examples.table or ())
        for tag in tags:
            for old in set(re.findall(r"@([^\s@]+)", lines[tag.line - 1])) & set(upgrade_table("tags")):
                pattern = rf"@{re.escape(old)}(?![^\s@])"
                lines[tag.line - 1] = re.sub(pattern, f"@{upgrade_table('tags')[old]}", lines[tag.line - 1])
            if reason := upgrade_table("retired_tags").get(tag):
                lines[tag.line - 1] = re.sub(rf"@{re.escape(tag)}(?![^\s@]) ?", "", lines[tag.line - 1])
                yield tag.line, f"@{tag} is removed: {reason}.", False
        steps = getattr(holder, "steps", ())
        rewriter = StepRewriter(lines, steps, rows, "And" if feature.language == "en" else "")
        earlier = [step.name for step in getattr(holder, "background_steps", ())]
        for step in steps:
            yield from rewriter.rewrite(step, store_looked_up_in(earlier))
            earlier.append(step.name)
    yield from _find_added_writes(file, feature, lines)


def _find_added_writes(file: Path, feature: Any, lines: list[str]) -> Iterator[tuple[int, str, bool]]:
    """Yield a remark for each scenario in which holdfast writes to a store although no Given says so."""
    rewritten = parse_feature("".join(lines), configured_language(), str(file))
    for original, scenario in zip(feature.walk_scenarios(), rewritten.walk_scenarios(), strict=True):
        stores: list[str] = []
        for profile in vocabulary.registered_scope().chosen_profiles:
            stores += plan_of(scenario, profile).added_streams
        if stores:
            remark = (
                f"holdfast writes test data to the {' and the '.join(dict.fromkeys(stores))} in this scenario, because "
                "a step needs writes to judge. Earlier releases did not if every step had an old wording."
            )
            yield original.line, remark, False
