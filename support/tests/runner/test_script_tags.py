"""A script's tag stands for the promises that replace the script."""

import json

import pytest

from holdfast.base import catalogue
from holdfast.base.errors import Refusal
from holdfast.runner.reading.selection import parse_behave_config
from support.tests.releases.frozen import unpack

TAG = "jewelry-shop.e2e"
SHIPPED_FAULT = {"JS-502", "disruptive"}
FEATURE = f"@{TAG}\nFeature: Ours\n  Scenario: Ours\n    Then it is so\n"


@pytest.fixture
def write(tmp_path, monkeypatch):
    """Enter a new workspace, and return a function that writes a file in it."""

    def forget_catalogues():
        catalogue.promises.cache_clear()
        catalogue._load_catalogues.cache_clear()

    def write_file(name, text):
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(text)
        if "requirements" in name:
            forget_catalogues()

    (tmp_path / "holdfast.yaml").touch()
    monkeypatch.chdir(tmp_path)
    yield write_file
    if (tmp_path / "features/requirements").exists():
        forget_catalogues()


def expression(tags):
    return parse_behave_config([f"--tags={tags}"]).tag_expression


def test_the_tag_selects_shipped_scenarios_where_the_team_does_not_use_it(write):
    write("features/a.feature", FEATURE.replace(TAG, f"{TAG}-ours # not @{TAG}"))
    assert expression(f"@{TAG}").check(SHIPPED_FAULT)
    assert not expression(f"@{TAG}").check({"JS-504", "disruptive"})


def test_the_tag_means_the_same_where_the_team_uses_it(write):
    write("features/a.feature", FEATURE)
    for tags in ({TAG}, SHIPPED_FAULT):
        assert expression(f"@{TAG}").check(tags)
        assert not expression(f"not @{TAG}").check(tags)


@pytest.mark.parametrize(
    ("text", "promise"),
    [
        (f"[{{id: X-1, title: x}}]\ndocument: {{a: {{b: {{ids: [X-1], tag: {TAG}}}}}}}", "X-1"),
        (f"[{{id: X-1, title: x, priority: {TAG}}}]", "X-1"),
        (f"[{{id: {TAG}, title: x}}]", TAG),
    ],
    ids=["tag", "priority", "id"],
)
def test_a_name_in_a_teams_own_catalogue_wins(write, text, promise):
    write("features/requirements/a.yaml", f"requirements: {text}")
    assert expression(f"@{TAG}").check({promise})
    assert not expression(f"@{TAG}").check(SHIPPED_FAULT)


@pytest.mark.parametrize("tags", ["@jewelry-shop.*", "@*e2e", f"@{TAG}*", "@jewelry-shop.e?e", "@e2e"])
def test_a_wildcard_or_a_part_of_the_name_selects_no_script(tags):
    assert not expression(tags).check(SHIPPED_FAULT)


def test_a_released_tag_keeps_its_meaning_beside_a_teams_own(write):
    write("features/a.feature", FEATURE.replace(TAG, "svetu.router"))
    assert expression("@svetu.router").check({"SV-301"})


def test_exactly_the_tags_added_after_92e8eda2_are_fallbacks(tmp_path):
    released = json.loads((unpack("92e8eda2", tmp_path) / "selections.json").read_text())["--tags"]
    for part in catalogue.document_items():
        if part.tag:
            assert part.tag_is_fallback == (f"@{part.tag}" not in released), part.tag


@pytest.mark.parametrize(
    ("part", "message"),
    [("{includes: c}", "not a heading"), ("{ids: [X-1], tag: x, fallback_tag: y}", "Remove one of them")],
)
def test_a_mistake_in_a_script_is_rejected(tmp_path, part, message):
    (tmp_path / "a.yaml").write_text(f"requirements: [{{id: X-1, title: x}}]\ndocument: {{a: {{b: {part}}}}}")
    with pytest.raises(Refusal, match=message):
        catalogue.document_items(tmp_path)
