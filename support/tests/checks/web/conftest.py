from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest

from holdfast.observer.agent.pace import Pace
from holdfast.report.folders import RUN_DIR_VARIABLE
from support.tests.journeys.closed_loop import closed_loop


@pytest.fixture(autouse=True)
def _a_run_of_its_own(
    request: pytest.FixtureRequest, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> Iterator[None]:
    """Its notes reach no other test, and its traffic overloads only a `site` that was given a single `worker`."""
    monkeypatch.setenv(RUN_DIR_VARIABLE, str(tmp_path / "run"))
    with closed_loop(unless=lambda: getattr(request.node.funcargs.get("site"), "worker", None)):
        yield


@pytest.fixture(autouse=True)
def _dense_on_any_host(monkeypatch: pytest.MonkeyPatch) -> None:
    """Dense traffic has extra attempts even where a slow host has kept the warm-up from speeding up."""
    allow = Pace.allow

    def at_least_twice(pace: Pace, most: float, now: float, *, dense: bool) -> None:
        pace._proven = max(pace._proven, 2.0 * dense)
        allow(pace, most, now, dense=dense)

    monkeypatch.setattr(Pace, "allow", at_least_twice)
