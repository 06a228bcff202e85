"""Over a live platform: a run agrees with itself, and a diagnosis says how each area is (HF-01, HF-04)."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path
from types import SimpleNamespace

import pytest

from holdfast.base.matchers.base import mismatch
from holdfast.base.paths import shipped_dir
from holdfast.checks import diagnosis
from holdfast.runner import lifecycle
from holdfast.scenario.world import World
from support.tests import diagnoses
from support.tests.runner import own_run

pytestmark = pytest.mark.acceptance


def test_the_readiness_of_the_platform_is_judged_alike_in_report_summary_and_exit_code(tmp_path: Path) -> None:
    run = own_run.run(tmp_path, shipped_dir(), ["--tags", "@JS-101"], {"JS-101": "jewelry-shop"})
    assert run.disagreements() == []
    assert run.verdict.green, run.verdict.failure_reasons


@pytest.fixture(scope="module")
def world() -> Iterator[World]:
    with pytest.MonkeyPatch.context() as patched:  # another system may be there, too, and asleep
        patched.setenv("HOLDFAST_PROFILE", "jewelry-shop")
        suites = lifecycle.start_run([], SimpleNamespace(reporters=[]))
    made = lifecycle.begin_scenario(next(iter(suites.values())), set())
    yield made
    lifecycle.finish_scenario(made, failed=False, abort=str)
    lifecycle.end_run(suites)


@pytest.mark.parametrize("area", ["parts", "database", "growth", "failover", "fences"])
def test_a_diagnosis_says_how_it_is_in_ten_lines_and_names_no_cause_on_a_healthy_platform(
    world: World, area: str
) -> None:
    finding = diagnosis.diagnose(world.installation, area)
    assert mismatch(diagnoses.has_observations_and_causes_first(), finding) == ""

    def look(_):  # what has just been delivered has a moment to settle
        return diagnosis.diagnose(world.installation, area)

    world.eventually(look, diagnoses.names_no_cause(), world.suite.limits.at_rest, f"The {area} is in trouble")
