"""Command lines, tags, paths and variables of earlier releases still work, or say what replaced them."""

from __future__ import annotations

import os
from pathlib import Path

import pytest

from holdfast import cli
from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.feature_files import read
from holdfast.base.releases import upgrade_table
from holdfast.clusters import choice
from holdfast.runner import formatter_setup, tags
from holdfast.runner.reading import selection
from holdfast_lab.commands import local_platform
from support.tests.releases.frozen import CHECKOUT, known, python


def test_every_command_with_every_option_parses(release: Path) -> None:
    for words in known(release)["commands"]:
        if words[0] == "watch":  # as the manual shows it: durations have a unit, and the command follows --
            values = {} if "--max-failed" in words else {"1": "1s"}
            words = ["watch", *(values.get(word, word) for word in words[2:]), "--", words[1]]
        options = cli._parse(words)
        assert (options.command, options.behave) == (words[0], []), words


def test_every_tag_is_known(release: Path) -> None:
    words = [*known(release)["tags"], *known(release)["selections"]]
    tags.validate_tags([" or ".join(f"@{word}" for word in words if not word.startswith("all."))])


def test_an_old_tag_is_todays_need_and_selects_both_spellings(tmp_path: Path) -> None:
    (file := tmp_path / "a.feature").write_text("@needs.fences\nFeature: A\n  @needs.jobs\n  Scenario: B\n")
    written = read(file).scenarios[0].effective_tags
    assert [tag.name for tag in tags.needs(written)] == ["needs.network_policies", "needs.own.jobs"]
    chosen = selection.parse_behave_config(["--tags", "@needs.fences"]).tag_expression
    assert [chosen.check(tag_set) for tag_set in (written, {"needs.network_policies"}, {"smoke"})] == [
        True,
        True,
        False,
    ]


def test_a_retired_promise_says_why_it_selects_nothing() -> None:
    with pytest.raises(Refusal, match="@JS-1202 selects nothing any more: a diagnosis"):
        tags.validate_tags(["@JS-1202"])


@pytest.mark.parametrize("line", ["", ":12"])
def test_a_moved_feature_is_reported_with_its_new_path(line: str) -> None:
    with pytest.raises(Refusal, match=r"moved to features/jewelry-shop/selling/sign_in\.feature"):
        selection.validate_arguments([f"features/jewelry-shop/sign_in.feature{line}"])


def test_the_new_places_exist(first: Path) -> None:
    old = {str(file.relative_to(first)) for file in first.glob("features/*/*.feature")}
    assert old - set(upgrade_table("features")) == {"features/jewelry-shop/verdict_and_diagnosis.feature"}  # retired
    assert all((CHECKOUT / path).is_file() for new in upgrade_table("features").values() for path in new.split(" and "))


def test_no_feature_has_moved_since_15a9604(old: Path) -> None:
    assert [file for file in old.glob("features/**/*.feature") if not (CHECKOUT / file.relative_to(old)).exists()] == []


def test_auto_is_the_own_cluster_unless_a_kubeconfig_is_named_for_holdfast(tmp_path: Path) -> None:
    (tmp_path / "kubeconfig").write_text(
        "current-context: a\ncontexts: [{name: a, context: {cluster: a, user: a}}]\n"
        "clusters: [{name: a, cluster: {server: 'https://cluster.invalid'}}]\nusers: [{name: a, user: {token: t}}]\n"
    )
    assert choice.choose_cluster().platform.name == "existing"  # without variables, as in 15a9604
    os.environ["HOLDFAST_PLATFORM"] = "auto"
    assert choice.choose_cluster().platform.name == local_platform().name == "embedded"
    os.environ["HOLDFAST_KUBECONFIG"] = str(tmp_path / "kubeconfig")
    assert choice.choose_cluster().platform.name == "existing"


def test_the_old_name_of_the_formatter_may_write_from_several_processes() -> None:
    config = selection.parse_behave_config(
        ["-f", "support.evidence.formatter:HoldfastFormatter", "-o", "a", "-f", "json"]
    )
    assert formatter_setup.single_process_formatters(config) == ["json"]


@pytest.mark.process
def test_the_old_module_of_the_command_runs(tmp_path: Path) -> None:
    assert "catalogue" in python(tmp_path, "-m", "support.cli", "--help").stdout
    assert python(tmp_path, "-m", "support.cli", "nothing").returncode == ExitCode.USAGE
