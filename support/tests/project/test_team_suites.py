"""Each system's README, catalogue, features and template profile agree."""

import re
import shlex

import pytest
import yaml

from holdfast.base.catalogue import document_items
from holdfast.base.paths import examples_dir
from holdfast.runner.reading.selection import parse_behave_config
from holdfast_examples.common.tests.scenario_coverage import (
    document_checks,
    promises_by_coverage,
    published,
    scenarios,
    unmet_needs,
)
from support.tests.reference.profile_keys import readme_of

SYSTEMS = ["bud-stack", "hello-dd", "jewelry-shop", "persys-cloud", "svetu"]
FAULT_TAGS = {"disruptive", "destructive"}


def selected(system, *arguments):
    expression = parse_behave_config(arguments).tag_expression
    return [tags for _, tags in scenarios(system) if expression.check(tags)]


def table_rows(system):
    """Return the cells of each script's row. The table is in the README's first section."""
    first_section = readme_of(system).read_text().split("\n## ")[1]
    _header, _rule, *rows = (line for line in first_section.splitlines() if line.startswith("|"))
    return [row.strip("| ").split(" | ") for row in rows]


@pytest.mark.parametrize("system", SYSTEMS)
def test_the_readme_starts_with_the_scripts_and_tags_of_the_catalogue(system):
    in_readme = {}
    for script, command, *_ in table_rows(system):
        if tag := re.search(rf"@({system}\.[\w-]+)", command):
            in_readme[tag[1]] = script.partition(",")[0].strip("`")
    scripts = [part for part in document_items() if part.system == system and part.tag]
    assert scripts
    assert in_readme == {script.tag: re.split("[,;]", script.name)[0] for script in scripts}


@pytest.mark.parametrize("system", SYSTEMS)
def test_each_command_selects_as_many_scenarios_and_faults_as_the_readme_says(system):
    for _, command, count, faults in table_rows(system):
        found = selected(system, *shlex.split(command.strip("`"))[2:])
        assert len(found) == int(count) > 0, command
        assert sum(bool(tags & FAULT_TAGS) for tags in found) == int(faults), command


@pytest.mark.parametrize("system", SYSTEMS)
def test_the_readme_counts_the_checks_that_can_run_on_the_real_system(system):
    running, blocked = map(len, document_checks(published(system)))
    promises = [len(ids) for ids in promises_by_coverage(published(system))]
    cells = [system, running + blocked, running, sum(promises), *promises]
    assert f"| {' | '.join(map(str, cells))} |" in (examples_dir() / "README.md").read_text()


@pytest.mark.parametrize("system", SYSTEMS)
def test_every_test_script_in_the_catalogue_has_a_tag(system):
    named, tagged = set(), set()
    for part in document_items():
        if part.system == system:
            scripts = re.findall(r"make [\w-]+|[\w-]+\.(?:sh|js)\b|\btest_\w+\.py", part.name)
            (tagged if part.tag else named).update(scripts)
    untagged = {script for script in named - tagged if not script.startswith(("setup", "teardown"))}
    assert untagged <= {"make test-microservice-coverage"}  # it has no scenario


@pytest.mark.parametrize("tag", ["svetu.integration", "persys-cloud.all"])
def test_the_script_for_a_whole_suite_selects_every_scenario(tag):
    system = tag.partition(".")[0]
    assert selected(system, f"--tags=@{tag}") == selected(system)


def test_the_shops_smoke_has_every_scenario_of_its_eight_steps_and_no_fault():
    steps = [part for part in document_items() if part.group == "Smoke steps"]
    assert len(steps) == 8
    for step in steps:
        found = [tags for _, tags in scenarios("jewelry-shop") if tags.intersection(step.promises)]
        assert found, step.name
        assert all("smoke" in tags and not tags & {*FAULT_TAGS, "slow"} for tags in found), step.name


@pytest.mark.parametrize("key", ["exec", "instance_access"])
def test_the_smoke_step_that_enters_pods_is_skipped_where_the_profile_forbids_it(key):
    profile = published("jewelry-shop")
    strict = profile.model_copy(update={"lacks": profile.lacks.model_copy(update={key: "company policy"})})
    (tags,) = selected("jewelry-shop", "--tags=@JS-201")
    assert unmet_needs(profile, tags) == set()
    assert unmet_needs(strict, tags) == {key}


def test_no_template_for_a_real_deployment_switches_a_guard_off():
    templates = list(examples_dir().rglob("published.yaml"))
    assert len(templates) == len(SYSTEMS)
    for template in templates:
        profile = yaml.safe_load(template.read_text())
        assert not profile.keys() & {"allow", "limits", "shares_nothing", "most_journeys"}, template
        assert "fault_label" not in profile["cluster"], template
        assert not profile["own"].keys() & {"clusters", "empty_cache"}, template
