"""features/README.md tells the truth about the features."""

from __future__ import annotations

import re

from holdfast.base.feature_files import features_of
from holdfast.base.paths import project_dir
from holdfast.base.topics import TOPICS
from holdfast.profiles.systems import SYSTEMS

HOME = project_dir() / "features"
OPENING, INDEX = (HOME / "README.md").read_text(encoding="utf-8").split("\n## ")[:2]
LINK = r"\[([^]]+)\]\(([^)]+\.feature)\)"


def test_the_index_has_every_feature_once_under_its_name_and_its_system() -> None:
    assert sorted(re.findall(LINK, INDEX)) == sorted(
        (feature.name, str(file.relative_to(HOME))) for file, feature in features_of(HOME)
    )
    for section in INDEX.split("\n### ")[1:]:
        systems = {path.split("/")[0] for _, path in re.findall(LINK, section)} & {*SYSTEMS}
        assert systems == {section.split()[0]} & {*SYSTEMS}


def test_the_table_has_every_feature_with_a_topic_and_marks_those_that_break_things() -> None:
    head, _, *rows = [line.split("|")[2:-1] for line in OPENING.splitlines() if line.startswith("|")]
    told, there = {}, {}
    for row in rows:
        assert len({path.split("/")[0] for _, path in re.findall(LINK, "".join(row))}) == 1
        for topic, cell in zip(head, row, strict=True):
            told |= {(topic.strip(" `@"), path): bool(mark) for _, path, mark in re.findall(f"{LINK}(†?)", cell)}
    for file, feature in features_of(HOME):
        for topic in TOPICS:
            if tags := [
                scenario.effective_tags for scenario in feature.walk_scenarios() if topic in scenario.effective_tags
            ]:
                there[topic, str(file.relative_to(HOME))] = any(
                    tag_set & {"disruptive", "destructive"} for tag_set in tags
                )
    assert told == there
    assert {(topic, path.split("/")[0]) for topic, path in there} >= {(name, s) for name in TOPICS for s in SYSTEMS}
