"""The examples' Compose projects come from the same sources as their manifests and profiles."""

import re

import pytest
import yaml

from holdfast.base.errors import Refusal
from holdfast.profiles import load_profile
from holdfast.profiles.examples import examples_with_compose
from holdfast.runner.platform_choice import choose_platform
from holdfast_lab.compose.files import Changes, ProjectFolder
from holdfast_lab.compose.sabotage import changes_of
from holdfast_lab.sabotage import catalogue
from holdfast_lab.systems import ExampleSystem

EXAMPLES = ["bud-stack", "hello-dd", "persys-cloud", "svetu"]


@pytest.fixture(autouse=True)
def _on_compose(monkeypatch, tmp_path):
    monkeypatch.setenv("HOLDFAST_PLATFORM", "compose")
    monkeypatch.setenv("HOLDFAST_STATE", str(tmp_path))
    monkeypatch.setenv("HOLDFAST_PROFILE", ",")


def written(name, changes=None):
    folder = ProjectFolder(ExampleSystem(name))
    folder.write(changes or Changes(), spoils_data=False)
    return folder


def test_four_examples_run_on_compose():
    assert examples_with_compose() == EXAMPLES
    with pytest.raises(Refusal, match="jewelry-shop does not run on Docker Compose"):
        load_profile("jewelry-shop")


@pytest.mark.parametrize("name", EXAMPLES)
def test_the_profile_names_services_of_the_compose_file(name):
    profile = load_profile(name)
    services = yaml.safe_load((ExampleSystem(name).folder / "compose.yaml").read_text())["services"]
    assert profile.compose.project == f"examples-{name}"
    for entry in profile.entries.values():
        assert set(entry.names) <= set(services)


@pytest.mark.parametrize("name", EXAMPLES)
def test_the_folder_has_every_file_and_variable_that_the_compose_file_names(name):
    path = written(name).path
    text = (path / "compose.yaml").read_text()
    files = re.findall(r"[\w-]+\.env\b", text) + re.findall(r"\./([\w./-]+):", text)
    assert files
    assert [file for file in files if not (path / file).exists()] == []
    defined = re.findall(r"^(\w+)=", (path / ".env").read_text(), re.MULTILINE)
    assert set(re.findall(r"\$\{(\w+)\}", text)) <= set(defined)
    assert path.stat().st_mode & 0o077 == 0


def test_a_sabotage_changes_a_setting_until_the_next_start_and_keeps_the_credentials():
    system = ExampleSystem("svetu")
    folder = written("svetu")
    credentials, settings = (folder.path / ".env").read_text(), (folder.path / "svetu-rollout.env").read_text()
    assert not folder.write(Changes(), spoils_data=False)

    assert folder.write(changes_of(catalogue(system)["SV-S-02"], system), spoils_data=False)
    misspelt = (folder.path / "svetu-rollout.env").read_text()
    assert 'MARKETPLACE_CANARY_USERIDS="1,2,3"' in misspelt
    assert "MARKETPLACE_CANARY_USER_IDS" not in misspelt

    assert folder.write(Changes(), spoils_data=False)
    assert (folder.path / "svetu-rollout.env").read_text() == settings
    assert (folder.path / ".env").read_text() == credentials


@pytest.mark.parametrize(
    ("name", "expected"),
    [
        ("hello-dd", ["HD-S-36", "WB-S-01", "WB-S-03", "WB-S-04", "WB-S-06"]),
        ("svetu", ["SV-S-41", "SV-S-45"]),
    ],
)
def test_only_sabotages_of_kubernetes_objects_are_left_out(name, expected):
    system = ExampleSystem(name)
    sabotages = [sabotage for sabotage in catalogue(system).values() if sabotage.must_fail]
    assert [sabotage.id for sabotage in sabotages if changes_of(sabotage, system) is None] == expected


def test_without_a_profile_the_started_example_is_tested():
    assert list(choose_platform().profiles) == ["hello-dd"]
    written("svetu")
    assert list(choose_platform().profiles) == ["svetu"]


def test_without_the_variable_the_profile_is_for_kubernetes(monkeypatch):
    monkeypatch.delenv("HOLDFAST_PLATFORM")
    assert load_profile("hello-dd").platform == "kubernetes"
