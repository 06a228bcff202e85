"""What a red result says to change is run by a shell as it stands, and then its proving command is green."""

from __future__ import annotations

import os
from pathlib import Path

import pytest

from holdfast.base.errors import ExitCode
from holdfast.base.paths import shipped_dir
from holdfast.base.progress import ProgressReporter
from holdfast.report import report
from holdfast.report.stored_explanation import explanation_in
from holdfast.report.verdict import read_raw_results
from holdfast_lab import delivery, prove
from holdfast_lab.embedded.platform import EmbeddedProvider
from holdfast_lab.sabotage import Saboteur
from support.tests.acceptance.conftest import HOLDFAST

pytestmark = [pytest.mark.acceptance, pytest.mark.usefixtures("_examples_asleep")]

# A sabotage, or a set-up that is red as it is delivered; what is run; the findings that the red result must name.
CASES = [
    ("PG-S-10", ["--tags", "@PG-112"], ["postgres-unbounded-slot"]),
    ("PG-S-12", ["--tags", "@PG-111 and @smoke"], ["postgres-early-commit"]),
    ("RD-S-07", ["--tags", "@RD-108 and @smoke"], ["redis-no-aof"]),
    ("RD-S-04.single", ["--tags", "@RD-108 and @smoke"], ["redis-no-aof"]),
    ("WB-S-17", ["--tags", "@WB-108"], ["no-disruption-budget"]),
    ("WB-S-18", ["--tags", "@WB-102"], ["no-prestop-pause"]),
    ("WB-S-19", ["--tags", "@WB-105"], ["slow-readiness-probe", "no-restart-after-hang"]),
    ("WB-S-20", ["--name", "the website is redeployed"], ["rollout-gap"]),
    ("WB-S-190", ["--tags", "@WB-119"], ["single-replica"]),
    # No printed fix removes the slow start, so the sabotages of notes that have one come last.
    ("WB-S-08.notes", ["--tags", "@WB-113"], ["single-replica"]),
    ("WB-S-200", ["--tags", "@WB-120"], ["no-readiness-probe"]),
    ("WB-S-181", ["--tags", "@WB-118", "--name", "is down"], ["probe-names-dependency"]),
    ("PG-S-01", ["--tags", "@PG-101"], ["postgres-writes-reach-replicas"]),
    ("patroni", ["--tags", "@PG-104 and @smoke"], ["postgres-async-replicas"]),
    ("patroni", ["--tags", "@PG-118"], ["patroni-no-failsafe"]),
    ("WB-S-117", ["--tags", "@WB-117"], ["single-replica"]),
    ("sentinel", ["--tags", "@RD-110"], ["redis-writes-without-replica"]),
]
SETUPS = ("single", "notes", "patroni", "sentinel", "storefront")
EMBEDDED = {"HOLDFAST_PLATFORM": "embedded", "PATH": f"{Path(HOLDFAST).parent}{os.pathsep}{os.environ['PATH']}"}


@pytest.fixture(scope="module", autouse=True)
def _removed_afterwards(run):
    yield
    run(HOLDFAST, "down", "--with", *SETUPS)


def broken(run, name: str) -> str:
    """Returns the profile. Without its mark a sabotage is not repaired by `holdfast test`, but only by the fix."""
    system, sabotage = (
        (None, None)
        if name in SETUPS
        else next(variant for variant in prove.select_variants([name]) if variant[0].name in SETUPS)
    )
    up = run(HOLDFAST, "up", "--with", system.name if system else name)
    assert up.code == ExitCode.OK, up.problem
    if not sabotage:
        return name
    # A printed fix leaves the annotation with the original replica count, and the next sabotage cannot overwrite it.
    delivery.restore_replica_counts(EmbeddedProvider())
    Saboteur(system, EmbeddedProvider(), ProgressReporter()).apply(sabotage)
    delivery.unmark_sabotaged(system, EmbeddedProvider())
    return str(shipped_dir() / sabotage.profile) if sabotage.profile else system.name


@pytest.mark.changes("notes/*", "single/*", "databases/*", "caches/*", "storefront/*", "inventory/*")
@pytest.mark.parametrize(("name", "selection", "codes"), CASES, ids=[name for name, *_ in CASES])
def test_the_printed_fix_turns_it_green(run, name, selection, codes):
    red = run(HOLDFAST, "--profile", broken(run, name), "test", *selection, env=EMBEDDED)
    assert red.code == ExitCode.PROMISE_BROKEN, red.problem
    (advice,) = (
        explanation_in(result).advice
        for result in read_raw_results(report.newest_results())
        if result["status"] == "failed"
    )
    changes = [
        change for change in advice.changes if "unless that has `at_least`" not in change.text
    ]  # which the profile has
    assert [change.text.split()[0] for change in changes] == [f"[{code}]" for code in codes], advice
    assert all(change.copy for change in changes), "a fix that does not last"
    for command in (*(change.copy for change in changes), advice.prove):
        ran = run("sh", "-c", command, env={"PATH": EMBEDDED["PATH"]})
        assert ran.code == ExitCode.OK, f"{command}\n{ran.problem}"
    ran = [result["status"] for result in read_raw_results(report.newest_results()) if result["status"] != "skipped"]
    assert ran == ["passed"]
