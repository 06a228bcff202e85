"""How a scenario is filed in the report: system, capability, business rule, promises, and the words around them."""
# allure-python has no annotations.
# mypy: disable-error-code="no-untyped-call"

from __future__ import annotations

import html
import re
from collections.abc import Iterable
from pathlib import Path
from typing import Any

from allure_commons.mapping import labels_set, parse_tag
from allure_commons.model2 import Label, Link
from allure_commons.utils import md5, platform_label
from behave.model import ScenarioOutlineBuilder, Tag

from holdfast.base.catalogue import promises
from holdfast.base.paths import is_own, path_in_workspace

# The id of a promise as tags carry it: AB-205, AB-1152, AB-H-09, AB-S-28.
REQUIREMENT = re.compile(r"[A-Z]{2,3}(?:-[A-Z])?-\d{2,4}")
REQUIREMENT_LABEL = "requirement"  # under which a result carries it
OUTSIDE = "suite"  # what a feature belongs to that lies in no folder of a system
AROUND, WHOLE = "around the scenarios", "The run as a whole"  # where trouble of no scenario is filed, and its name
SUBJECT_LABEL = "subject"  # under which a result says of whom it speaks
OWN_LABEL = "own"  # file and line of a scenario that is not shipped
# Tags for behave itself, not for readers.
_HIDDEN = ("fixture.", "use.with_", "not.with_", "active.with_")
_BOLD = re.compile(r"\*\*(.+?)\*\*")
_ROW_MARK = " -- @"  # what behave puts between the name of an outline and the number of the row


def system_of(filename: str) -> str:
    """The system that a feature file belongs to: the folder under `features`, else the folder it lies in."""
    parts = Path(filename).parts[:-1]
    if "features" not in parts and not Path(filename).is_absolute():  # behave may have started inside features/
        parts = path_in_workspace(filename).parts[:-1]
    if "features" in parts:
        below = parts[len(parts) - parts[::-1].index("features") :]
        return below[0] if below else OUTSIDE
    return parts[-1] if parts else OUTSIDE


def rule_of(scenario: Any) -> Any:
    """The rule around a scenario, also around the outline that made it; None outside of rules."""
    above = scenario.parent
    while above is not None and above.type != "rule":
        above = above.parent
    return above


def promise_of(step: Any) -> str:
    """The one promise that a Then judges; empty when it speaks for all those of its scenario."""
    return str(getattr(step, "promise", ""))


def bare_name_of(scenario: Any) -> str:
    """The scenario's name without what behave appends to that of a row."""
    name = str(scenario.name or scenario.keyword)
    return name.split(_ROW_MARK, 1)[0].rstrip() if scenario._row is not None else name


def name_of(scenario: Any) -> str:
    """The scenario's name; rows of an outline that would look alike get their values behind it."""
    name, row = bare_name_of(scenario), scenario._row
    if row is None or "<" in str(scenario.parent.name):
        return name
    return f"{name} ({', '.join(row.cells)})"


def tags_of(scenario: Any) -> list[str]:
    """All tags that hold for the scenario, outermost first, each once."""
    rule = rule_of(scenario)
    inherited = [*scenario.feature.tags, *(rule.tags if rule else ())]
    return list(dict.fromkeys(str(tag) for tag in [*inherited, *_own_tags(scenario)]))


def _own_tags(scenario: Any) -> list[str]:
    """As they are written: behave takes the slashes of links out of the tags of an outline's rows."""
    if scenario._row is None:
        return list(scenario.tags)
    written = [tag for holder in (scenario.parent, *scenario.parent.examples) for tag in holder.tags]
    filled = [ScenarioOutlineBuilder.render_template(str(tag), scenario._row) for tag in written]
    return [tag for tag in filled if Tag.make_name(tag, unescape=True) in scenario.tags]


def labels_of(scenario: Any) -> list[Label]:
    """Epic, feature, story, severity, the promises and the tags a reader cares about."""
    parsed = [parse_tag(tag) for tag in tags_of(scenario) if not tag.startswith(_HIDDEN)]
    labels = [Label(name="severity", value="normal"), *(label for label in parsed if isinstance(label, Label))]
    labels += [Label(name=REQUIREMENT_LABEL, value=tag) for tag in tags_of(scenario) if REQUIREMENT.fullmatch(tag)]
    if subject := str(getattr(scenario.feature, "subject", "")):
        labels.append(Label(name=SUBJECT_LABEL, value=subject))
    if is_own(scenario.filename):
        labels.append(Label(name=OWN_LABEL, value=str(scenario.location)))
    return filed_under(scenario.feature, rule_of(scenario), labels)


def filed_under(feature: Any, rule: Any | None, labels: list[Label]) -> list[Label]:
    """These labels, and those that file a result under its system, capability and rule."""
    own_epic = any(label.name == "epic" for label in labels)
    filing = [] if own_epic else [Label(name="epic", value=system_of(str(feature.filename)))]
    filing.append(Label(name="feature", value=feature.name))
    if rule is not None:
        filing.append(Label(name="story", value=rule.name))
    filing += [Label(name="framework", value="behave"), Label(name="language", value=platform_label())]
    return [*filing, *labels_set(labels)]


def links_of(scenario: Any, issue_pattern: str | None = None, link_pattern: str | None = None) -> list[Link]:
    """Links given by `@allure.link...` and `@allure.issue...` tags; a pattern makes an address of a bare number."""
    parsed = [parse_tag(tag, issue_pattern, link_pattern) for tag in tags_of(scenario)]
    return [link for link in parsed if isinstance(link, Link)]


def title_path_of(scenario: Any) -> list[str]:
    """Where the scenario stands, for trees without labels."""
    rule = rule_of(scenario)
    return [system_of(str(scenario.filename)), scenario.feature.name, *([rule.name] if rule else [])]


def full_name_of(scenario: Any) -> str:
    """A name that stays the same from run to run and is unique in the suite, for rows of an outline together."""
    return " / ".join([*title_path_of(scenario), bare_name_of(scenario)])


def history_id_of(scenario: Any) -> str:
    """What joins the results of one scenario over several runs."""
    row = scenario._row
    cells = [f"{heading}={cell}" for heading, cell in zip(row.headings, row.cells, strict=True)] if row else []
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
    """Markdown: why this scenario, what was promised, then its rule and capability, in their authors' words."""
    rule, known = rule_of(scenario), promises()
    kept = [tag for tag in tags_of(scenario) if tag in known]
    parts = [_paragraphs(scenario.description), *(f"**Promised ({one}):** {known[one].title}" for one in kept)]
    if rule is not None:
        parts += [f"**Rule: {rule.name}**", _paragraphs(rule.description)]
    parts += [f"**Capability: {scenario.feature.name}**", _paragraphs(scenario.feature.description)]
    return "\n\n".join(part for part in parts if part)


def description_html(description: str) -> str:
    """The same description for a page that shows more than text."""
    paragraphs = [html.escape(paragraph) for paragraph in description.split("\n\n")]
    bold = [_BOLD.sub(r"<b>\1</b>", paragraph) for paragraph in paragraphs]
    return "".join(f"<p>{paragraph}</p>" for paragraph in bold)


def _paragraphs(lines: list[str] | None) -> str:
    return "\n".join(str(line) for line in lines or ()).strip()
