"""Keeps a command that may have been written for a team's own features from injecting the shipped faults."""

from __future__ import annotations

import re
from collections.abc import Callable, Sequence
from typing import Any

from allure_commons.types import Severity

from holdfast.base.catalogue import document_items
from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.feature_files import team_tags_as_written
from holdfast.base.paths import is_user_feature, workspace_dir
from holdfast.base.topics import TOPICS
from holdfast.report.scenario_ids import ID_PREFIX
from holdfast.runner import on_request
from holdfast.runner.order import injects_faults, selected_scenarios
from holdfast.runner.reading import allure_plan
from holdfast.runner.reading.tag_syntax import expressions_of
from holdfast.runner.tags import declared_team_tags, parse_selection, tags_in
from holdfast.runner.workspace import display_location

FROM_HOLDFAST = "holdfast_command"  # for behave's -D: one of holdfast's commands has started behave
_EVERYDAY_TAGS = {"nightly", "slow", *(severity.value for severity in Severity)}


def deselect_under_plain_behave(features: Sequence[Any], config: Any, write: Callable[[str], object]) -> None:
    """In a run without paths, deselect the shipped faults unless a tag, a name or a test plan asks for them.

    A behave project has such commands in its pipeline before it adopts holdfast. A selection that only excludes, such
    as "not @slow", asks for nothing.
    """
    if config.name or allure_plan.plan_file() or not config.tag_expression.check([]):
        return
    faults = [
        scenario for scenario in _shipped_faults(features, config) if on_request.TAG not in scenario.effective_tags
    ]
    for scenario in faults:
        scenario.mark_skipped()
    if faults:
        write(
            "Left out: the shipped scenarios that inject faults. "
            "To run them, use `holdfast test`, or select them by tag, name or path.\n"
        )


def reject_selection_by_team_tags(
    features: Sequence[Any], config: Any, *, has_paths: bool, is_plain_behave: bool
) -> None:
    """Raise Refusal if a shipped fault is selected only by a tag that may have been meant for the team's scenarios.

    That is a shipped tag that the team uses too, such as @failover, or a topic or id that only a wildcard matches.
    For plain behave without paths, it is also an everyday tag such as @critical that the team uses too.
    `has_paths` means that the command line has paths. If such tags account for everything that is selected in those
    paths, the user must have meant the shipped scenarios, and nothing is raised.
    """
    expressions = expressions_of(config)
    named_tags = set(re.findall(r"[^\s()@]+", " ".join(expressions)))
    faults = _shipped_faults(features, config)
    if not (named_tags and faults):
        return
    topics_and_ids = set(TOPICS)
    for scenario in faults:
        topics_and_ids.update(tag for tag in scenario.effective_tags if tag.startswith(ID_PREFIX))
    shipped_tags = {*topics_and_ids, *(item.tag for item in document_items() if item.tag_is_fallback)}
    if is_plain_behave:
        shipped_tags |= _EVERYDAY_TAGS
    shared_tags = shipped_tags & named_tags & _team_tags(features)
    doubtful_tags = shared_tags | (topics_and_ids - named_tags)
    selection = parse_selection(expressions, unexpanded=shared_tags)

    def is_selected_anyway(scenario: Any) -> bool:
        return is_user_feature(scenario.filename) or selection.check(scenario.effective_tags - doubtful_tags)

    fault = next((scenario for scenario in faults if not is_selected_anyway(scenario)), None)
    if fault is None or (has_paths and not any(map(is_selected_anyway, selected_scenarios(features, config)))):
        return
    example = f"shipped scenarios that inject faults, such as {display_location(fault.location)}"
    if shared_tags:
        tags = " and ".join(f"@{tag}" for tag in sorted(shared_tags))
        problem = f"Your project uses {tags}, and that also selects {example}."
        remedy = (
            "Rename your tag, or pass a path. Your own features' folder runs only those, and a shipped folder runs "
            "only the shipped ones."
        )
        if shared_tags <= _EVERYDAY_TAGS:
            remedy += " To run both, use `holdfast test`."
    else:
        candidates = sorted(doubtful_tags & fault.effective_tags)
        matched = [tag for tag in candidates if not selection.check(fault.effective_tags - {tag})]
        topics = " or ".join(f"@{tag}" for tag in matched or candidates)
        problem = f"A wildcard in --tags also selects {example}."
        remedy = f"To run them, write {topics} in full. Otherwise narrow the pattern."
    raise Refusal(problem, remedy, ExitCode.USAGE)


def _shipped_faults(features: Sequence[Any], config: Any) -> list[Any]:
    shipped = [feature for feature in features if not is_user_feature(feature.filename)]
    return list(filter(injects_faults, selected_scenarios(shipped, config)))


def _team_tags(features: Sequence[Any]) -> set[str]:
    """Return the tags that the team has declared, or uses in features/ or in these features."""
    tags = {tag.name for tag in declared_team_tags(workspace_dir())} | team_tags_as_written()
    for feature in features:
        if is_user_feature(feature.filename):
            tags.update(tags_in(feature))
    return tags
