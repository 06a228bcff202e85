"""Keeps a --tags that was written for a team's own tags from selecting shipped faults with the same topic tag."""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence
from fnmatch import fnmatchcase
from typing import Any

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.feature_files import team_topic_tags
from holdfast.base.paths import is_user_feature, workspace_dir
from holdfast.base.topics import SHIPPED_TOPIC_PREFIX, TOPICS
from holdfast.runner.order import selected_scenarios
from holdfast.runner.reading.tag_syntax import expressions_of
from holdfast.runner.tags import declared_team_tags, taggable_elements, tags_in


def hide_conflicting_topics(features: Sequence[Any], config: Any) -> None:
    """Remove a topic tag from the shipped features if the team uses that tag too, or only a wildcard selects it.

    Raises Refusal if the team's features cannot be distinguished from the shipped ones: in a checkout, or in a plugin.
    """
    patterns = set(re.findall(r"[^\s()@]+", " ".join(expressions_of(config))))
    shipped = []
    team_tags: set[str] = set()
    for feature in features:
        if is_user_feature(feature.filename):
            team_tags.update(tags_in(feature))
        else:
            shipped.append(feature)
    only_declared = {tag.name for tag in declared_team_tags(workspace_dir())} - team_tags - team_topic_tags()
    for topic in TOPICS:
        if SHIPPED_TOPIC_PREFIX + topic in patterns:
            continue
        matched = {
            name
            for name in (topic, SHIPPED_TOPIC_PREFIX + topic)
            if any(fnmatchcase(name, pattern) for pattern in patterns)
        }
        hidden = matched if topic in team_tags else matched - patterns
        if matched and topic in only_declared:
            _reject_faults_selected_by(topic, shipped, config)
        elif hidden:
            for feature in shipped:
                for element in taggable_elements(feature):
                    element.tags = [tag for tag in element.tags if tag not in hidden]


def _reject_faults_selected_by(topic: str, features: Iterable[Any], config: Any) -> None:
    """Raise Refusal if a scenario that injects faults is selected only because of this topic tag."""
    for scenario in selected_scenarios(features, config):
        other_tags = set(scenario.effective_tags) - {topic}
        if other_tags & {"disruptive", "destructive"} and not config.tag_expression.check(other_tags):
            problem = f"pyproject.toml declares @{topic}, and shipped scenarios that inject faults have that tag, too."
            raise Refusal(
                problem, f"Rename yours, or write @{SHIPPED_TOPIC_PREFIX}{topic} to run both.", ExitCode.USAGE
            )
