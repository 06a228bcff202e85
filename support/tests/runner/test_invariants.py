"""When the invariants, which are checked after every scenario, are recorded as kept or broken."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from unittest.mock import MagicMock

import pytest

from holdfast.base.errors import Unknown
from holdfast.runner import lifecycle
from holdfast.scenario.injection.injector import Injector, require_fault_injected
from holdfast.scenario.world import World
from support.tests.explained import raises_explained


def broken() -> None:
    raise AssertionError("The shop has not returned to full strength")


def unable() -> None:
    raise OSError("the namespace cannot be removed")


@pytest.mark.parametrize(
    ("kept", "clean_up", "failed", "filed"),
    [
        (True, lambda: None, False, ["JS-1152"]),
        (True, lambda: None, True, []),
        (True, unable, False, []),
        (False, broken, False, ["JS-1152"]),
        (False, broken, True, ["JS-1152"]),
    ],
    ids=[
        "kept in a green scenario",
        "kept in a red one",
        "kept before something else went wrong",
        "broken after a green scenario",
        "broken after a red one",
    ],
)
def test_an_invariant_is_recorded_only_if_the_scenario_is_evidence_for_it(
    monkeypatch: pytest.MonkeyPatch, kept: bool, clean_up: Callable[[], None], failed: bool, filed: list[str]
) -> None:
    seen: list[str] = []

    def note(promises: Iterable[str]) -> None:
        seen.extend(promises)

    monkeypatch.setattr(lifecycle, "add_checked_promises", note)
    monkeypatch.setattr(lifecycle, "_collect_diagnostics", lambda _: None)
    monkeypatch.setattr(lifecycle, "attach_text", lambda *_: None)
    suite = MagicMock()
    suite.cluster.mutations, suite.settings.keep = [], "none"
    world = World(suite, "js101")
    world.invariants["JS-1152"] = kept
    world.clean_ups.add("look", clean_up)
    outcome: BaseException | None = None
    try:
        lifecycle.finish_scenario(world, failed=failed, abort=MagicMock())
    except Exception as error:
        outcome = error
    assert (outcome is None) == (clean_up not in (broken, unable))
    assert seen == filed


def test_recovery_is_not_recorded_if_nothing_was_lost() -> None:
    world = World(MagicMock(), "js1152")
    with raises_explained(Unknown, headline="needs the injector from an earlier step"):
        require_fault_injected(world)
    made = Injector(world, MagicMock(), MagicMock(), {}, {})
    world.things.put(made)
    with raises_explained(Unknown, headline="no earlier step has injected a fault"):
        require_fault_injected(world)
    made.has_injected = True
    assert require_fault_injected(world) is made
