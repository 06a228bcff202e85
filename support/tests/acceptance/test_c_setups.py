"""Set-ups as other people have them get true verdicts from the general features, with their profiles of ten lines."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from functools import cache
from pathlib import Path

import pytest

from holdfast.base.errors import ExitCode
from holdfast.base.settings import new_run_id
from holdfast.facts import folders
from holdfast.report.verdict import RunVerdict
from holdfast.runner.conclusion import read_run_verdict
from support.tests.acceptance import accounts
from support.tests.acceptance.conftest import BEHAVE, HOLDFAST, CommandOutcome, Run

pytestmark = [pytest.mark.acceptance, pytest.mark.usefixtures("_examples_asleep", "delivered")]

TAGS = {"patroni": "@smoke or @PG-110", "sentinel": "@smoke or @RD-105 or @RD-107"}
ASYNCHRONOUS = "replicas are asynchronous"
Outside = Callable[[str], tuple[CommandOutcome, RunVerdict]]


@pytest.fixture(scope="module")
def delivered(run: Run) -> Iterator[None]:
    try:
        up = run(HOLDFAST, "up", "--with", "patroni", "sentinel")
        assert up.code == 0, up.problem
        yield
    finally:
        run(HOLDFAST, "down", "--with", "patroni", "sentinel")


@pytest.fixture(scope="module")
def outside(run: Run, tmp_path_factory: pytest.TempPathFactory) -> Outside:
    """The run of a set-up from this machine; made once, since a red verdict takes its whole time."""

    @cache
    def judged(name: str) -> tuple[CommandOutcome, RunVerdict]:
        folder = tmp_path_factory.mktemp(name)
        ran = run(BEHAVE, "--tags", TAGS[name], env={"HOLDFAST_PROFILE": name, "HOLDFAST_RUN_DIR": str(folder)})
        return ran, read_run_verdict(folder / "results")

    return judged


@pytest.mark.parametrize(
    ("name", "kept", "broken"),
    [("patroni", ["PG-101"], {"PG-104": ASYNCHRONOUS}), ("sentinel", ["RD-101", "RD-105", "RD-107"], {})],
)
def test_the_verdicts_are_true(outside: Outside, name: str, kept: list[str], broken: dict[str, str]) -> None:
    ran, verdict = outside(name)
    assert sorted(judged.id for judged in verdict.judged if judged.state == "kept") == kept, ran.text
    assert [judged.id for judged in verdict.judged if judged.state in ("broken", "not known")] == list(broken), ran.text
    assert all(cause in verdict.for_promise(promise).results[0].message for promise, cause in broken.items()), ran.text
    assert ran.code == bool(broken)


@pytest.mark.parametrize(
    ("name", "kept", "broken"),
    [
        ("patroni", ["PG-114"], {"PG-113": "no synchronous replica"}),
        ("sentinel", [], {"RD-110": "the master confirms writes without any replica"}),
    ],
)
def test_the_verdicts_on_partitions_and_drains_are_true(
    run: Run, tmp_path: Path, name: str, kept: list[str], broken: dict[str, str]
) -> None:
    tags = " or ".join(f"@{promise}" for promise in (*kept, *broken))
    ran = run(BEHAVE, "--tags", tags, env={"HOLDFAST_PROFILE": name, "HOLDFAST_RUN_DIR": str(tmp_path)})
    verdict = read_run_verdict(tmp_path / "results")
    assert [judged.id for judged in verdict.judged if judged.state == "kept"] == kept, ran.text
    assert [judged.id for judged in verdict.judged if judged.state == "broken"] == list(broken), ran.text
    assert all(cause in verdict.for_promise(promise).results[0].message for promise, cause in broken.items()), ran.text


def test_the_quick_verdicts_are_the_same_inside_the_cluster(run: Run, outside: Outside, runner_image: str) -> None:
    def states(verdict: RunVerdict) -> dict[str, str]:
        return {judged.id: judged.state for judged in verdict.judged if judged.id != "PG-110"}  # it is no quick one

    before, expected = outside("patroni")
    name, profile = new_run_id(), {"HOLDFAST_PROFILE": "patroni", "HOLDFAST_CHOSEN_IMAGE": runner_image}
    roles = run(HOLDFAST, "rights", env=profile).text
    accounts.grant(roles)
    try:
        ran = run(HOLDFAST, "test", "--in-cluster", "--tags", "@smoke", env={**profile, "HOLDFAST_RUN": name})
    finally:
        accounts.withdraw(roles)
    assert "sending holdfast to the runner pod" in ran.text
    (results,) = (folders.reports_dir() / "runs").glob(f"*-{name}/results")
    inside = read_run_verdict(results)
    assert states(inside) == states(expected), ran.text
    assert ASYNCHRONOUS in inside.for_promise("PG-104").results[0].message
    assert ran.code == before.code == ExitCode.PROMISE_BROKEN


def test_a_crash_finds_the_writes_that_asynchronous_commits_lose(run: Run) -> None:
    def change(setting: str) -> None:
        psql = ["psql", "--host=/run/postgresql", "--username=postgres", "-c", f"ALTER DATABASE postgres {setting}"]
        result = run(HOLDFAST, "kubectl", "-n", "databases", "exec", "service/orders-db", "--", *psql)
        assert result.code == 0, result.problem

    assert run(HOLDFAST, "up", "--with", "patroni").code == 0
    change("SET synchronous_commit = off")
    try:
        # Lost is the WAL page that is being filled, and a crash may come when it has no commit yet.
        words = (BEHAVE, "--name", "when the primary database crashes and later")
        runs = (run(*words, env={"HOLDFAST_PROFILE": "patroni"}) for _ in range(4))
        ran = next((attempt for attempt in runs if attempt.code), None)
    finally:
        change("RESET synchronous_commit")
    assert ran, "four crashes have lost nothing"
    assert ran.code == ExitCode.PROMISE_BROKEN, ran.text
    assert "confirmed writes missing after failover" in ran.text, ran.text
