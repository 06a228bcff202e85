"""A team's step wins over a shipped sentence in the team's features, and nowhere else."""

from __future__ import annotations

from types import SimpleNamespace

import behave
import pytest
from behave.step_registry import AmbiguousStep, registry

from holdfast.base.paths import shipped_dir
from holdfast.runner import vocabulary
from holdfast.runner.fault_plan.listing import scope_of
from support.tests.runner.test_hits import PROFILE

SHIPPED = str(shipped_dir() / "features/database/failover.feature")


def of_team(*_: object, **__: object) -> None:
    """Stands for a team's step."""


def of_colleague(*_: object) -> None:
    """Stands for another one."""


def runs_own(sentence: str, file: str = "/shop/features/my.feature") -> bool:
    return registry.find_match(SimpleNamespace(step_type="when", name=sentence, filename=file)).func is of_team


def test_a_step_with_a_shipped_wording_wins_in_the_teams_features_and_is_still_defined_only_once() -> None:
    with vocabulary.only(scope_of(PROFILE)):
        for sentence in ("one database crashes", "a new version is released"):
            behave.when(sentence)(of_team)
            behave.when(sentence)(of_team)  # as when one step file imports another
            assert (runs_own(sentence), runs_own(sentence, SHIPPED)) == (True, False)
        assert not runs_own("one database is killed without warning")
        with pytest.raises(AmbiguousStep, match="test_own_steps"):
            behave.when("one database crashes")(of_colleague)


def test_a_pattern_keeps_the_sentences_that_it_had_before_a_release_added_a_victim() -> None:
    with vocabulary.only(scope_of(PROFILE)):
        behave.when("{somebody} crashes")(of_team)
        behave.step("one cache server is killed without warning")(of_team)
        assert runs_own("one database crashes")
        assert runs_own("one cache server is killed without warning")
        assert not runs_own("one database crashes", SHIPPED)
        assert not runs_own("the leading database crashes")
