"""Builds a scenario's Allure metadata: its name, labels, links, description and history id."""
# allure-python has no annotations.
# mypy: disable-error-code="no-untyped-call"

from __future__ import annotations

import html
import re
from collections.abc import Iterable
from typing import Any

from allure_commons.mapping import labels_set, parse_tag
from allure_commons.model2 import Label, Link, Parameter
from allure_commons.utils import md5, platform_label
from behave.model import ScenarioOutlineBuilder, Tag

from holdfast.base.catalogue import promises
from holdfast.base.paths import is_user_feature, path_in_workspace, system_of
from holdfast.report.scenario_ids import bare_name_of, id_of, rule_of, stable_names_of

# The id of a promise as tags carry it: AB-205, AB-1152, AB-H-09, AB-S-28.
REQUIREMENT = re.compile(r"[A-Z]{2,3}(?:-[A-Z])?-\d{2,4}")
REQUIREMENT_LABEL = "requirement"  # the result label that holds a promise id
# The group and the name of the result for an error outside any scenario. Both are part of its history id.
RUN_ERRORS_GROUP = "around the scenarios"
RUN_ERROR_NAME = "The run as a whole"
SUBJECT_LABEL = "subject"  # the result label that holds the id of the target under test
USER_SCENARIO_LABEL = "own"  # the result label that holds the file and line of a user-written scenario
# The result labels with a shipped scenario's stable names, and the parameter with the stable text of a When step.
AGREED_LIMIT_PREFIX = "agreed_limit."  # with a promise id, the label that says how the profile has changed its limits
STABLE_FEATURE_LABEL = "stable_feature"
STABLE_SCENARIO_LABEL = "stable_scenario"
STABLE_TEXT_PARAMETER = "stable_text"
# Tags for behave itself, not for readers.
_HIDDEN_TAG_PREFIXES = ("fixture.", "use.with_", "not.with_", "active.with_")
_BOLD = re.compile(r"\*\*(.+?)\*\*")


def promises_of(step: Any) -> tuple[str, ...]:
    """Return the ids of the promises that a Then step checks, or nothing if its scenario is judged as a whole."""
    return tuple(getattr(step, "promises", ()))


def stable_text_of(step: Any) -> str:
    """Return the text of a step that stays the same when a shipped feature is reworded."""
    return str(getattr(step, "stable_text", step.name))


def name_of(scenario: Any) -> str:
    """Return a scenario's display name. An outline's row gets its values appended if the name has no placeholder."""
    name, row = bare_name_of(scenario), scenario._row
    if row is None or "<" in str(scenario.parent.name):
        return name
    return f"{name} ({', '.join(row.cells)})"


def tags_of(scenario: Any) -> list[str]:
    """Return the tags of a scenario's feature, its rule and the scenario itself, in that order, without duplicates."""
    rule = rule_of(scenario)
    inherited = [*scenario.feature.tags, *(rule.tags if rule else ())]
    return list(dict.fromkeys(str(tag) for tag in [*inherited, *_tags_as_written(scenario)]))


def _tags_as_written(scenario: Any) -> list[str]:
    """Return a scenario's own tags as written in the file. For outline rows, behave strips the slashes from links."""
    if scenario._row is None:
        return list(scenario.tags)
    tags = []
    for holder in (scenario.parent, *scenario.parent.examples):
        for template in holder.tags:
            tag = ScenarioOutlineBuilder.render_template(str(template), scenario._row)
            if Tag.make_name(tag, unescape=True) in scenario.tags:
                tags.append(tag)
    return tags


def labels_of(scenario: Any) -> list[Label]:
    """Return a scenario's Allure labels: epic, feature, story, severity, promises, target and visible tags."""
    parsed = [parse_tag(tag) for tag in tags_of(scenario) if not tag.startswith(_HIDDEN_TAG_PREFIXES)]
    labels = [Label(name="severity", value="normal"), *(label for label in parsed if isinstance(label, Label))]
    labels += [Label(name=REQUIREMENT_LABEL, value=tag) for tag in tags_of(scenario) if REQUIREMENT.fullmatch(tag)]
    if subject := str(getattr(scenario.feature, "subject", "")):
        labels.append(Label(name=SUBJECT_LABEL, value=subject))
    if is_user_feature(scenario.filename):
        labels.append(Label(name=USER_SCENARIO_LABEL, value=str(scenario.location)))
    for limit in getattr(scenario, "agreed_limits", ()):
        labels.append(Label(name=AGREED_LIMIT_PREFIX + limit.promise, value=limit.changes))
    if id_of(scenario):
        names = stable_names_of(scenario)
        labels.append(Label(name=STABLE_FEATURE_LABEL, value=names.feature))
        labels.append(Label(name=STABLE_SCENARIO_LABEL, value=names.name))
    return with_grouping_labels(scenario.feature, rule_of(scenario), labels)


def with_grouping_labels(feature: Any, rule: Any | None, labels: list[Label]) -> list[Label]:
    """Return `labels` plus the Allure labels that group a result by system (epic), feature and rule (story)."""
    has_epic = any(label.name == "epic" for label in labels)
    grouping = [] if has_epic else [Label(name="epic", value=system_of(str(feature.filename)))]
    grouping.append(Label(name="feature", value=feature.name))
    if rule is not None:
        grouping.append(Label(name="story", value=rule.name))
    grouping += [Label(name="framework", value="behave"), Label(name="language", value=platform_label())]
    return [*grouping, *labels_set(labels)]


def links_of(scenario: Any, issue_pattern: str | None = None, link_pattern: str | None = None) -> list[Link]:
    """Return the links from `@allure.link...` and `@allure.issue...` tags. The patterns turn a bare id into a URL."""
    parsed = [parse_tag(tag, issue_pattern, link_pattern) for tag in tags_of(scenario)]
    return [link for link in parsed if isinstance(link, Link)]


def title_path_of(scenario: Any) -> list[str]:
    """Return a scenario's path in the report's tree: its system, its feature and, if it has one, its rule."""
    path = [system_of(str(scenario.filename)), scenario.feature.name]
    if rule := rule_of(scenario):
        path.append(rule.name)
    return path


def full_name_of(scenario: Any) -> str:
    """Return a scenario's qualified name, which is made of its stable names."""
    names = stable_names_of(scenario)
    rule = [] if names.rule is None else [names.rule]
    return " / ".join([system_of(str(scenario.filename)), names.feature, *rule, names.name])


def case_id_of(scenario: Any) -> str:
    """Return Allure's testCaseId. Allure 3 matches results across runs by this id and the parameters."""
    return str(md5(full_name_of(scenario), getattr(scenario, "history_suffix", "")))


def parameters_of(scenario: Any) -> list[Parameter]:
    """Return the cells of a scenario's Examples row as Allure parameters. A plain scenario has none.

    Of a reworded row, Allure shows today's cells, and identifies it by the stable ones.
    """
    cells = list(scenario._row.items()) if scenario._row else []
    stable_cells = list(stable_names_of(scenario).row.items())
    if cells == stable_cells:
        return [Parameter(name=name, value=value) for name, value in cells]
    shown = [Parameter(name=name, value=value, excluded=True) for name, value in cells]
    return [*shown, *(Parameter(name=name, value=value, mode="hidden") for name, value in stable_cells)]


def history_id_of(scenario: Any) -> str:
    """Return the id by which Allure and holdfast match a scenario's results across runs."""
    cells = [f"{heading}={cell}" for heading, cell in stable_names_of(scenario).row.items()]
    return str(md5(full_name_of(scenario), *cells, getattr(scenario, "history_suffix", "")))


def separate_duplicates(features: Iterable[Any]) -> None:
    """Give scenarios with the same names and row different history ids, so that one result cannot hide the other."""
    by_history_id: dict[str, list[Any]] = {}
    for feature in features:
        for scenario in feature.walk_scenarios():
            by_history_id.setdefault(history_id_of(scenario), []).append(scenario)
    for duplicates in by_history_id.values():
        if len(duplicates) > 1:
            for scenario in duplicates:
                scenario.history_suffix = f"{path_in_workspace(scenario.filename)}:{scenario.line}"


def description_of(scenario: Any) -> str:
    """Return a scenario's description as Markdown, followed by its promises and the texts of its rule and feature."""
    rule = rule_of(scenario)
    catalogue = promises()
    remarks = [
        f"**Agreed for this platform ({limit.promise}): {limit.changes}.** {limit.reason}"
        for limit in getattr(scenario, "agreed_limits", ())
    ]
    parts = [_join_lines([*(scenario.description or ()), *remarks])]
    for tag in tags_of(scenario):
        if tag in catalogue:
            parts.append(f"**Promised ({tag}):** {catalogue[tag].title}")
    if rule is not None:
        parts += [f"**Rule: {rule.name}**", _join_lines(rule.description)]
    parts += [f"**Capability: {scenario.feature.name}**", _join_lines(scenario.feature.description)]
    return "\n\n".join(part for part in parts if part)


def description_html(description: str) -> str:
    """Convert a Markdown description to HTML. Only paragraphs and bold text are supported."""
    paragraphs = [html.escape(paragraph) for paragraph in description.split("\n\n")]
    bold = [_BOLD.sub(r"<b>\1</b>", paragraph) for paragraph in paragraphs]
    return "".join(f"<p>{paragraph}</p>" for paragraph in bold)


def _join_lines(lines: list[str] | None) -> str:
    return "\n".join(str(line) for line in lines or ()).strip()
