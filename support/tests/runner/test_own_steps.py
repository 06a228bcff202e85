"""A team's step overrides a shipped step in the team's features, and nowhere else."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path
from types import SimpleNamespace

import behave
import pytest
from behave.step_registry import AmbiguousStep, StepRegistry, registry

from holdfast.base.paths import shipped_dir
from holdfast.commands.profile_check.fault_plan.listing import scope_of
from holdfast.language import vocabulary
from holdfast.language.own_steps import _TeamStepsFirst
from support.tests.runner.test_hits import PROFILE

SHIPPED = str(shipped_dir() / "features/database/failover.feature")


def of_team(*_: object, **__: object) -> None:
    """Stands for a team's step."""


def of_colleague(*_: object) -> None:
    """Stands for another one."""


def runs_own(sentence: str, file: str = "/shop/features/my.feature") -> bool:
    return registry.find_match(SimpleNamespace(step_type="when", name=sentence, filename=file)).func is of_team


def test_a_step_with_a_shipped_wording_wins_in_the_teams_features_and_is_still_defined_only_once() -> None:
    with vocabulary.temporary_scope(scope_of(PROFILE)):
        for sentence in ("one database crashes", "a new version is deployed"):
            behave.when(sentence)(of_team)
            behave.when(sentence)(of_team)  # as when one step file imports another
            assert (runs_own(sentence), runs_own(sentence, SHIPPED)) == (True, False)
        assert not runs_own("one database is killed without warning")
        with pytest.raises(AmbiguousStep, match="test_own_steps"):
            behave.when("one database crashes")(of_colleague)


def test_a_teams_pattern_wins_over_every_shipped_step_in_the_teams_features() -> None:
    with vocabulary.temporary_scope(scope_of(PROFILE)):
        behave.when("{somebody} crashes")(of_team)
        behave.step("one cache server is killed without warning")(of_team)
        assert runs_own("one database crashes")
        assert runs_own("one cache server is killed without warning")
        assert not runs_own("one database crashes", SHIPPED)
        assert runs_own("the leading database crashes")
        assert runs_own("the primary database crashes")


TEAM_STEPS = """
from types import SimpleNamespace
from holdfast import when
from holdfast.language import step_faults

@when("one database crashes")
def crashes(context): ...

drain = SimpleNamespace(step_type="when", name="the machine of the leading database is emptied for maintenance")
print("described:", [hit.whom.value for hit in step_faults.faults_named_in([drain], None)])
"""
TEAM_PROFILE = """
promises: [database]
cluster: {namespace: shop}
observer: {image: "localhost/holdfast/observer:1"}
postgres: {orders: {statefulset: db, replicas: 3, account: {secret: db/password, user: shop, database: shop}}}
"""


@pytest.mark.process
def test_a_run_knows_the_records_of_faults_and_the_teams_steps(tmp_path: Path) -> None:
    """In a new interpreter: behave replaces its module's registry as it starts, which modules loaded earlier miss."""
    files = {
        "holdfast.yaml": TEAM_PROFILE,
        "environment.py": "from holdfast.runner.hooks import *",
        "steps/our_steps.py": TEAM_STEPS,
        "features/our.feature": "Feature: Shop\n  Scenario: It needs no tag\n    When one database crashes\n",
    }
    for name, text in files.items():
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / name).write_text(text)
    command = [Path(sys.executable).with_name("holdfast"), "test", "--dry-run", "features/our.feature"]
    variables = {name: value for name, value in os.environ.items() if not name.startswith("HOLDFAST_")}
    run = subprocess.run(command, cwd=tmp_path, env=variables, capture_output=True, text=True, check=False)
    assert "described: ['the node of the primary']" in run.stdout
    assert run.returncode == 0, run.stderr


def test_a_step_lookup_is_cached_while_the_definitions_stay_the_same(monkeypatch: pytest.MonkeyPatch) -> None:
    known, searched, search = _TeamStepsFirst(), [], StepRegistry.find_step_definition
    monkeypatch.setattr(StepRegistry, "find_step_definition", lambda *both: searched.append(both) or search(*both))
    step = SimpleNamespace(step_type="when", name="it rains")
    assert ([known.find_step_definition(step) for _ in range(2)], len(searched)) == ([None, None], 1)
    known.add_step_definition("when", "it rains", of_team)
    assert known.find_step_definition(step).func is of_team
    assert known.find_step_definition(SimpleNamespace(step_type="then", name="it rains")) is None
    known.clear()
    assert known.find_step_definition(step) is None
