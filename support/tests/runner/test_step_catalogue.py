"""`holdfast steps --full`: every sentence of the vocabulary with an explanation, an example and the words that fit."""

from __future__ import annotations

import re
import subprocess
import sys

import pytest

from holdfast.base.paths import shipped_dir

pytestmark = pytest.mark.process


def told(*about: str) -> list[list[str]]:
    """The paragraphs of the answer, each with its lines; asked outside of the checkout."""
    command = [sys.executable, "-m", "holdfast.cli", "steps", "--full", *about]
    text = subprocess.run(command, cwd="/", capture_output=True, text=True, check=True).stdout
    return [entry.splitlines() for entry in text.strip().split("\n\n")]


def test_every_step_has_an_explanation_and_an_example() -> None:
    paragraphs = told()
    entries = [entry for entry in paragraphs if not entry[0].endswith(" is one of")]
    assert len(entries) > 100  # the list is whole; the fewer sentences say the same, the better
    for sentence, *about in entries:
        word = sentence.partition(" ")[0]
        assert word in ("Given", "When", "Then"), sentence
        assert len(about) >= 3, f"{sentence}: an explanation, its function and an example"
        if about[-1] == "    (no feature uses it)":  # test_tags.py lists the steps that are only for teams
            continue
        assert about[-1].startswith(f"    e.g. {word} "), sentence
        of_a_team = ":SiteAction}" in sentence or "that it uses" in sentence  # it names what a team's profile has
        assert of_a_team or ".feature:" in about[-1]
        assert "<" not in about[-1].partition("(")[0], "an example has values, not names of columns"
    words = {entry[0].removesuffix(" is one of"): entry[1:] for entry in paragraphs if entry not in entries}
    assert [word.partition(",")[0] for word in words["Readable"]] == ["    logs", "    settings"]
    victims = "\n".join(words["Victim"])
    assert "    the primary database\n        crashes, runs holdfast.stores.common.failures:lose_primary\n" in victims
    assert "is drained, runs holdfast.checks.maintenance:drain_primary_node, if allow.cordon is set" in victims
    assert "    a background worker\n        hangs, runs " in victims, "what only one system has"
    assert "<locals>" not in str(paragraphs), "nobody can look that up"
    assert "    runs steps.failure_steps:inject_one_off_fault" in [entry[-2] for entry in entries]
    assert all(re.fullmatch(r"    runs steps\.(examples\.)?\w+:\w+.*", entry[-2]) for entry in entries)


def test_a_search_lists_only_matching_steps() -> None:
    sentences = [entry[0] for entry in told("Rush", "of")]
    assert "When a rush of customers comes for {span:Duration}" in sentences
    assert len(sentences) < 10
    assert told("zeppelin") == [['No step matches "zeppelin".']]


def test_only_matching_fault_targets_are_listed() -> None:
    victims = next(entry[1:] for entry in told("cache") if entry[0] == "Victim is one of")
    names = [line.strip() for line in victims if not line.startswith(" " * 8)]
    assert "the primary cache server" in names
    assert "the primary database" not in names


def test_the_name_of_a_folder_shows_what_its_features_use() -> None:
    command = [sys.executable, "-m", "holdfast.cli", "steps", "--full", "--profile", "persys-cloud"]
    told = subprocess.run(command, cwd=shipped_dir(), capture_output=True, text=True, check=True).stdout
    assert "Then the request is refused because" in told  # which is said of every system
    assert "features/jewelry-shop/" not in told


@pytest.mark.parametrize(
    ("system", "own", "foreign"),
    [
        ("bud-stack", {"simulator", "the key is not valid"}, {"copier", "the shop is suspended"}),
        ("svetu", {"copier", "a forged sign-in"}, {"simulator", "an expired certificate"}),
    ],
)
def test_the_words_of_other_systems_are_left_out(system: str, own: set[str], foreign: set[str]) -> None:
    lines = {line.strip() for entry in told(system) for line in entry}
    assert lines & (own | foreign) == own
