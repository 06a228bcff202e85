"""Each table of mistakes, even an upgraded one, is understood by its binding; a dry run does not read tables."""

from __future__ import annotations

import shutil
from collections.abc import Callable, Iterator
from contextlib import suppress
from importlib import import_module
from pathlib import Path
from typing import Any
from unittest.mock import MagicMock

import pytest

from holdfast.base.errors import Unknown
from holdfast.base.feature_files import read
from holdfast.commands.upgrade import upgrade
from holdfast.language import vocabulary
from holdfast_examples.common.binding.mistake_tables import read_mistakes
from support.tests.releases.frozen import CHECKOUT, unpack

SYSTEMS = ("svetu", "persys-cloud", "bud-stack", "hello-dd")
ENDING = " for each of these mistakes:"


class Understood(Exception):
    """Ends a step once it has resolved its table, before it needs a cluster."""


def tables(home: Path, system: str) -> Iterator[tuple[Callable[..., object], Any]]:
    trials = vocabulary.words_by_owner(vocabulary.scope_of([system]))[system]["Trial"]
    for file in sorted((home / "features" / system).rglob("*.feature")):
        steps = (step for scenario in read(file).walk_scenarios() for step in scenario.all_steps)
        yield from (
            (trials[step.name.removesuffix(ENDING)], step.table) for step in steps if step.name.endswith(ENDING)
        )


def resolve(trial: Callable[..., object], table: Any) -> list[str]:
    """The mistakes that the real binding would make for this table."""
    found: list[str] = []

    def stop(*arguments: Any) -> None:
        found.extend(read_mistakes(*arguments))
        raise Understood

    module = import_module(trial.__module__)
    with pytest.MonkeyPatch.context() as patch, suppress(Understood):
        patch.setattr(module, "read_mistakes", stop)
        for name in {"platform_of", "cloud_of", "market_of", "store_of", "forms", "orders", "stored"} & {*vars(module)}:
            patch.setattr(module, name, MagicMock())
        trial(MagicMock(), table)
    return found


@pytest.fixture(scope="module", params=["today", "15a9604", "92e8eda2"])
def home(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> Path:
    if request.param == "today":
        return CHECKOUT
    release = unpack(request.param, tmp_path_factory.mktemp("release"))
    shutil.rmtree(release / "steps", ignore_errors=True)  # they would count as the team's own
    upgrade([release / "features"], print, dry_run=False)
    return release


@pytest.mark.parametrize("system", SYSTEMS)
def test_every_cell_names_a_mistake_of_its_own(home: Path, system: str) -> None:
    found = list(tables(home, system))
    assert found
    for trial, table in found:
        assert len(set(resolve(trial, table))) == len(table.rows), table.rows


@pytest.mark.parametrize("table", [None, [], [{"mistake": "a typo"}]])
@pytest.mark.parametrize("system", SYSTEMS)
def test_a_missing_table_and_an_unknown_cell_are_refused(system: str, table: Any) -> None:
    for trial, _ in tables(CHECKOUT, system):
        with pytest.raises(Unknown, match="needs a table of mistakes, with values from this list"):
            resolve(trial, table)
