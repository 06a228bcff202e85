"""The index in features/README.md agrees with the feature files."""

from __future__ import annotations

import re
from dataclasses import dataclass

from holdfast.base.feature_files import features_of
from holdfast.base.paths import shipped_dir
from holdfast.base.topics import TOPICS
from holdfast.profiles.systems import SYSTEMS

HOME = shipped_dir() / "features"
FEATURE_LINK = re.compile(r"\[([^]]+)\]\(([^)]+\.feature)\)")
FAULT_TAGS = {"disruptive", "destructive"}


@dataclass(frozen=True)
class Row:
    """One feature, as the index describes it."""

    heading: str
    name: str
    path: str
    topics: set[str]
    faults: str  # "none", "some" or "all" of its scenarios inject one

    @property
    def folder(self) -> str:
        return self.path.split("/")[0]


def index_rows() -> list[Row]:
    """Return a row for each link to a feature in the page's tables."""
    rows, heading = [], ""
    for line in (HOME / "README.md").read_text(encoding="utf-8").splitlines():
        if line.startswith("#"):
            heading = line.lstrip("# ")
        elif line.startswith("|"):
            *_, tags, faults = line.strip("|").split("|")
            for name, path in FEATURE_LINK.findall(line):
                rows.append(Row(heading, name, path, set(re.findall(r"`@([^`]+)`", tags)), faults.strip()))
    return rows


def scenario_tags() -> dict[str, list[set[str]]]:
    """Return the tags of every scenario, by the path of its feature."""
    return {
        str(file.relative_to(HOME)): [set(scenario.effective_tags) for scenario in feature.walk_scenarios()]
        for file, feature in features_of(HOME)
    }


def share_with_faults(scenarios: list[set[str]]) -> str:
    """Return whether "none", "some" or "all" of the scenarios inject a fault."""
    has_fault = [bool(tags & FAULT_TAGS) for tags in scenarios]
    if all(has_fault):
        return "all"
    return "some" if any(has_fault) else "none"


def test_the_index_lists_every_feature_once_under_its_name() -> None:
    listed = sorted((row.name, row.path) for row in index_rows())
    assert listed == sorted((feature.name, str(file.relative_to(HOME))) for file, feature in features_of(HOME))


def test_each_folder_has_one_section_and_a_system_is_under_its_own_name() -> None:
    sections = {(row.heading, row.folder) for row in index_rows()}
    assert len(sections) == len({heading for heading, _ in sections}) == len({folder for _, folder in sections})
    assert sections >= {(system, system) for system in SYSTEMS}


def test_each_row_shows_the_topics_and_faults_of_its_feature() -> None:
    tags_by_path = scenario_tags()
    for row in index_rows():
        scenarios = tags_by_path[row.path]
        assert row.topics == set().union(*scenarios) & set(TOPICS), row.path
        assert row.faults == share_with_faults(scenarios), row.path


def test_each_topic_injects_faults_where_the_legend_says_so() -> None:
    tags_by_path = scenario_tags()
    for row in index_rows():
        legend = {"journey": False, "failover": row.faults != "none", "self-healing": True}
        for topic in row.topics:
            injects_faults = any(topic in tags and tags & FAULT_TAGS for tags in tags_by_path[row.path])
            assert injects_faults == legend[topic], (row.path, topic)


def test_every_system_has_features_of_every_topic() -> None:
    covered = {(row.folder, topic) for row in index_rows() for topic in row.topics}
    assert covered >= {(system, topic) for system in SYSTEMS for topic in TOPICS}
