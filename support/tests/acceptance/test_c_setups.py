"""Set-ups as other people have them get true verdicts from the general features, with their profiles of ten lines."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest

from support.running.conclusion import verdict_of
from support.tests.acceptance.conftest import BEHAVE, HOLDFAST, Run

pytestmark = [pytest.mark.acceptance, pytest.mark.usefixtures("delivered")]


@pytest.fixture(scope="module")
def delivered(run: Run) -> Iterator[None]:
    try:
        up = run(HOLDFAST, "up", "--with", "patroni", "sentinel")
        assert up.code == 0, up.text
        yield
    finally:
        run(HOLDFAST, "down", "--with", "patroni", "sentinel")


@pytest.mark.parametrize(
    ("name", "tags", "kept", "broken"),
    [
        ("patroni", "@smoke or @PG-110", ["PG-101"], {"PG-104": "copies are asynchronous"}),
        ("sentinel", "@smoke or @RD-105 or @RD-107", ["RD-101", "RD-105", "RD-107"], {}),
    ],
)
def test_the_verdicts_are_true(
    run: Run, tmp_path: Path, name: str, tags: str, kept: list[str], broken: dict[str, str]
) -> None:
    ran = run(BEHAVE, "--tags", tags, env={"HOLDFAST_PROFILE": name, "HOLDFAST_RUN_DIR": str(tmp_path)})
    verdict = verdict_of(tmp_path / "results")
    assert sorted(one.id for one in verdict.judged if one.state == "kept") == kept, ran.text
    assert [one.id for one in verdict.judged if one.state in ("broken", "not known")] == list(broken), ran.text
    assert all(cause in verdict.of(promise).results[0].message for promise, cause in broken.items()), ran.text
    assert ran.code == bool(broken)
