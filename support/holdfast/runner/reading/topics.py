"""A selection that was written for a team's own tags must not choose shipped faults by their topics."""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence
from fnmatch import fnmatchcase
from typing import Any

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.feature_files import teams_topics
from holdfast.base.paths import is_own, workspace_dir
from holdfast.base.topics import ALL, TOPICS
from holdfast.runner.order import is_chosen
from holdfast.runner.reading.tag_syntax import expressions_of
from holdfast.runner.tags import holders_in, own_tags, tags_in


def make_way(features: Sequence[Any], config: Any) -> None:
    """Takes a topic off shipped features if --tags has it only by a pattern, or an own feature of this run has it.

    Raises Refusal where the team's cannot be told from the shipped ones: in a checkout, or in a plugin's features.
    """
    chosen = expressions_of(config)
    words = set(re.findall(r"[^\s()@]+", " ".join(chosen)))
    shipped = [one for one in features if not is_own(one.filename)]
    theirs = {tag for one in features if is_own(one.filename) for tag in tags_in(one)}
    declared = {one.name for one in own_tags(workspace_dir())} - theirs - teams_topics()
    for topic in (one for one in TOPICS if ALL + one not in words):
        met = {name for name in (topic, ALL + topic) if any(fnmatchcase(name, word) for word in words)}
        if met and topic in declared:
            _refuse_faults_by(topic, shipped, config)
        elif hidden := met if topic in theirs else met - words:
            for holder in (one for feature in shipped for one in holders_in(feature)):
                holder.tags = [tag for tag in holder.tags if tag not in hidden]


def _refuse_faults_by(topic: str, features: Iterable[Any], config: Any) -> None:
    for scenario in (one for feature in features for one in feature.walk_scenarios() if is_chosen(one, config)):
        others = set(scenario.effective_tags) - {topic}
        if others & {"disruptive", "destructive"} and not config.tag_expression.check(others):
            sentence = f"pyproject.toml declares @{topic}, and shipped scenarios that inject faults have that tag, too."
            raise Refusal(sentence, f"Rename yours, or write @{ALL}{topic} to run both.", ExitCode.USAGE)
