"""The command lines, tags, paths and variables that pipelines have stored still work."""

from __future__ import annotations

import os
from pathlib import Path

from holdfast import cli
from holdfast.clusters import choice
from holdfast.migrations.format1 import upgrade_table
from holdfast.runner import tags
from holdfast_lab.commands import local_platform
from support.tests.releases.frozen import CHECKOUT, known


def test_every_command_with_every_option_parses(release: Path) -> None:
    for words in known(release)["commands"]:
        if words[0] == "watch":  # as the manual shows it: durations have a unit, and the command follows --
            values = {} if "--max-failed" in words else {"1": "1s"}
            words = ["watch", *(values.get(word, word) for word in words[2:]), "--", words[1]]
        options = cli._parse(words)
        assert (options.command, options.behave) == (words[0], []), words


def test_every_tag_is_known(old: Path) -> None:
    words = [*known(old)["tags"], *known(old)["selections"]]
    of_format_1 = {*upgrade_table("tags"), *upgrade_table("retired_tags")}  # test_upgrade.py covers these
    current = [word for word in words if word not in of_format_1 and not word.startswith("all.")]
    tags.validate_tags([" or ".join(f"@{word}" for word in current)])


def test_no_feature_has_moved_unless_the_changelog_names_it(old: Path) -> None:
    changelog = (CHECKOUT / "support/docs/changelog.md").read_text(encoding="utf-8")
    moved = [file for file in old.glob("features/**/*.feature") if not (CHECKOUT / file.relative_to(old)).exists()]
    assert [file.name for file in moved if file.name not in changelog] == []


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
