"""System plugins: what is imported, which system defines a word, and which steps apply to a target."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path

import pytest

from holdfast.base.paths import shipped_dir

pytestmark = pytest.mark.process

# Loads the steps as the runner does, and prints why a feature's steps do not fit; else what they would receive.
CHECK = """
import sys
from pathlib import Path
from behave.step_registry import registry
from holdfast.base.feature_files import read
from holdfast.language import vocabulary
from holdfast.runner.inapplicable_steps import find_inapplicable_steps

vocabulary.load(sys.argv[1:])
print("imported", sorted({name.split(".")[1] for name in sys.modules if name.startswith("holdfast_examples.")}))
scenarios = [scenario for file in sys.argv[1:] for scenario in read(Path(file)).walk_scenarios()]
print(*find_inapplicable_steps(scenarios, registry), sep="\\n")
"""
# As a real run without paths: every shipped feature is chosen, and only those that the profile promises are in play.
ALL_FEATURES = """
from pathlib import Path
from behave.step_registry import registry
from holdfast.base.feature_files import read
from holdfast.profiles import load_profile, profile_names
from holdfast.language import vocabulary
from holdfast.runner.inapplicable_steps import find_inapplicable_steps
from holdfast.runner.feature_targets import runs_for

files, profile = list(Path("features").rglob("*.feature")), load_profile(*profile_names())
vocabulary.load([file for file in files if runs_for(str(file), profile)])
scenarios = [scenario for file in files for scenario in read(file).walk_scenarios()]
print(find_inapplicable_steps(scenarios, registry))
"""
BAKERY = """
from pathlib import Path
from holdfast.profiles.model import Section
from holdfast.profiles.systems import System

class Own(Section):
    ovens: int

SYSTEM = System(
    "bakery",
    own=Own,
    words={"Loaf": {"rye": 1}, "Subjects": {"the sidecars": "the bakery's"}},
    steps=[Path(__file__).with_name("bakery_steps.py")],
    features=Path(__file__).with_name("features"),
)
"""
BAKERY_PROFILE = """
promises: [bakery]
cluster: {namespace: bakery}
own: {ovens: 2}
"""
BAKERY_STEPS = """
from holdfast.language.grammar import then

@then("the shelf has {loaf:Loaf}", formerly="there is {loaf:Loaf}")
def shelf_has(context, loaf):
    "The loaf is on the shelf."
    assert loaf == 1
"""


def python(*words: str, profile: str = "", path: Path | None = None) -> subprocess.CompletedProcess[str]:
    variables = {**os.environ, "HOLDFAST_PROFILE": profile, "PYTHONPATH": str(path or "")}
    command = [sys.executable, *words]
    return subprocess.run(command, cwd=shipped_dir(), env=variables, capture_output=True, text=True, check=False)


def feature(folder: Path, *steps: str) -> str:
    folder.mkdir(parents=True, exist_ok=True)
    scenarios = (f"  @disruptive\n  Scenario: Number {number}\n    {step}\n" for number, step in enumerate(steps))
    (folder / "my.feature").write_text("".join(["Feature: Mine\n", *scenarios]))
    return str(folder / "my.feature")


@pytest.mark.parametrize(
    ("folder", "profile", "imported", "steps"),
    [
        (
            "postgres",
            "patroni",
            [],
            {
                "When the primary database crashes": "",
                "Then the database is healthy again within 30 seconds": "",
                "Then every database and cache server keeps its data on a disk of its own": "",
                "When the primary cache server crashes": "refers to the cache, which orders of the profile patroni",
                "Then the cache refuses writes within 5 seconds": "is a step of Redis",
                "When the application is cut off from the database for 9 seconds": "refers to the application",
                "When every node hands over to a replica": "cannot be done",
                "When the primary database loses 5 % of its packets for 10 minutes": "",
                "When the primary database loses 0 % of its packets for 9 seconds": "has no effect",
                "When the primary database sends its packets 6 seconds late for 9 seconds": "at most 5 seconds",
                "When the primary database is cut off from the others for 11 minutes": "at most 10 minutes",
                "When every node loses 5 % of its packets for 9 seconds": "cannot be done",
                "When a pod of the stock service hangs": 'refers to "a pod of the stock service"',
                "When the salesperson parks a basket": "is a step of jewelry-shop",
                "When the sidecars are looked up": "defined for bud-stack",
            },
        ),
        (
            "checkout",  # a team's own folder
            "patroni",
            [],
            {
                "When the primary database crashes": "",
                "Then the orders is healthy again within 30 seconds": "",
                "Then the database is healthy again within 30 seconds": "",
                "Given customers are looking at pages": "refers to the customers",
                "Given data is being saved in the cache all the time": "refers to the cache, which the profile patroni",
                "When the salesperson parks a basket": "is a step of jewelry-shop, not of the profile patroni",
            },
        ),
        (
            "hello-dd",
            "",
            ["common", "hello_dd"],
            {
                "When a pod of the stock service hangs": "",
                "Then the sale costs 12.00": "",
                "When a pod of the cache sentinel hangs": "which the profile hello-dd does not have",
                "When a background worker hangs": "defined for jewelry-shop",
            },
        ),
        (
            "checkout",
            "",  # so that any system may be meant, but not two in one sentence
            None,
            {
                "When the salesperson parks a basket": "",
                "When the operator asks which clusters are suitable for stops": "for persys-cloud, not for bud-stack",
            },
        ),
    ],
)
def test_a_step_must_apply_to_its_target(
    tmp_path: Path, folder: str, profile: str, imported: list[str] | None, steps: dict[str, str]
) -> None:
    ended = python("-c", CHECK, feature(tmp_path / "features" / folder, *steps), profile=profile)
    assert ended.returncode == 0, ended.stderr
    first, *lines = ended.stdout.splitlines()
    assert imported is None or first == f"imported {imported}"
    for step, why in steps.items():
        told = [line for line in lines if f'"{step.partition(" ")[2]}" ' in line]
        assert [why in line for line in told] == ([True] if why else []), (step, lines)


def test_a_profile_without_parts_is_not_told_to_name_one(tmp_path: Path) -> None:
    (profile := tmp_path / "site.yaml").write_text(
        "promises: [web]\ncluster: {namespace: site}\nweb: {site: {url: 'http://site'}}\n"
    )
    mine = feature(tmp_path / "features" / "checkout", "Given data is being saved in the cache all the time")
    ended = python("-c", CHECK, mine, profile=str(profile))
    assert "does not have. Add what is missing to the profile; `holdfast" in ended.stdout, ended.stdout + ended.stderr


@pytest.fixture
def bakery(tmp_path: Path) -> Path:
    """A folder with an installed package that brings a system."""
    (tmp_path / "bakery.py").write_text(BAKERY)
    (tmp_path / "bakery_steps.py").write_text(BAKERY_STEPS)
    (info := tmp_path / "bakery-1.dist-info").mkdir()
    (info / "METADATA").write_text("Metadata-Version: 2.1\nName: bakery\nVersion: 1\n")
    (info / "entry_points.txt").write_text("[holdfast.systems]\nbakery = bakery:SYSTEM\n")
    feature(tmp_path / "features" / "bakery", "Then the shelf has rye", "Then there is rye")
    return tmp_path


def test_two_systems_keep_their_meanings_of_one_word(bakery: Path) -> None:
    program = """
from behave.matchers import ParseMatcher
from holdfast.profiles.systems import systems_in
from holdfast.language import vocabulary
vocabulary.register()
for name in ("bakery", "bud-stack"):
    vocabulary.prefer_systems(systems_in([name]))
    print(ParseMatcher.TYPE_REGISTRY["Subjects"]("the sidecars"))
"""
    ended = python("-c", program, path=bakery)
    assert ended.stdout.startswith("the bakery's\n<function inspect_sidecars"), ended.stderr


def test_a_package_brings_a_system_with_its_steps_and_features(bakery: Path) -> None:
    (profile := bakery / "profile.yaml").write_text(BAKERY_PROFILE)
    ended = python("-m", "behave", "--dry-run", "-f", "plain", "features/bakery", profile=str(profile), path=bakery)
    assert ended.returncode == 0, ended.stdout + ended.stderr
    assert "Then there is rye" in ended.stdout
    assert ended.stdout.endswith("All steps are defined.\n")


def test_a_run_for_postgres_alone_imports_no_example(tmp_path: Path) -> None:
    """In a team's workspace. In the checkout the check of all features' tags reads each system's section `own`."""
    (tmp_path / "holdfast.yaml").touch()
    program = """
import os, sys
os.chdir(sys.argv[1])
from behave.__main__ import main
code = main(["--runner=holdfast.runner.runner:HoldfastRunner", "--dry-run", "-f", "null"])
print(code, [name for name in sys.modules if name.startswith("holdfast_examples")])
"""
    ended = python("-c", program, str(tmp_path), profile="patroni")
    assert ended.stdout.endswith("All steps are defined.\n0 []\n"), ended.stdout + ended.stderr


@pytest.mark.parametrize("profile", ["sentinel", "notes"])
def test_a_run_is_not_refused_for_the_features_that_it_skips(profile: str) -> None:
    ran = python("-c", ALL_FEATURES, profile=profile)
    assert ran.stdout == "[]\n", ran.stdout + ran.stderr


def test_the_runner_starts_without_the_scenarios_and_their_clients() -> None:
    """They take half a second, which every early refusal would wait for."""
    ran = python("-c", "import sys, holdfast.runner.runner; print({'holdfast.scenario', 'httpx'} & sys.modules.keys())")
    assert ran.stdout == "set()\n", ran.stdout + ran.stderr
