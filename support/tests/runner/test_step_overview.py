"""`holdfast steps` shows a short list of steps that the profile can run."""

import re
import shutil
import subprocess
import sys

import pytest

from holdfast.base.paths import shipped_dir
from holdfast.commands.init import init
from holdfast.commands.step_listing import TYPICAL_PROFILE
from holdfast.language import vocabulary
from holdfast.language.wording.table import read_table
from holdfast.runner import step_examples


@pytest.fixture
def listed(tmp_path, monkeypatch):
    """Return a function that gives the output for a search, in a new workspace with a website and two stores."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.delenv("HOLDFAST_PROFILE", raising=False)
    list(init(None))
    shutil.copy(TYPICAL_PROFILE, "holdfast.yaml")

    def run(search_text=""):
        command = [sys.executable, "-m", "holdfast.cli", "steps", *search_text.split()]
        return subprocess.run(command, capture_output=True, text=True, check=True).stdout

    return run


@pytest.mark.process
def test_the_list_is_short_and_fits_the_profile(listed):
    text = listed()
    assert len(text.splitlines()) < 180
    assert text.startswith("Your own steps\n    Then each of our workloads has a ready pod")
    assert "Traffic\n    Given customers are using the website\n" in text
    assert "    DNS\n        ... does not respond for 30 seconds\n" in text
    assert re.findall(r"[{}]|shop|messages|autoscaler|backup|new primary cache", text) == []


@pytest.mark.process
def test_a_search_finds_synonyms_and_explains_the_step(listed):
    lines = listed("master crashes").splitlines()
    assert lines[1].startswith("    # ")
    assert "    When the primary database crashes" in lines
    assert "    Then no data is lost" not in lines


@pytest.mark.process
def test_a_system_shows_its_own_steps_and_no_others(listed, monkeypatch):
    monkeypatch.chdir(shipped_dir())
    assert re.findall(r"^Steps of (.*)", listed("svetu"), re.MULTILINE) == ["svetu"]


def test_every_phrase_that_limits_an_offer_occurs_in_a_step(monkeypatch):
    monkeypatch.setattr(step_examples._Offers, "includes", lambda *_: True)
    with vocabulary.temporary_scope(vocabulary.scope_of([], [TYPICAL_PROFILE])):
        texts = "\n".join(f" {example.text} " for example in step_examples.unchecked_examples())
    table = read_table("offers")
    for phrases in (*table["needs"].values(), table["first"]):
        assert [phrase for phrase in phrases if f" {phrase} " not in texts] == []
