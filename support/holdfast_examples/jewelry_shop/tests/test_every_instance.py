"""Asking every instance while an autoscaler takes one away."""

from __future__ import annotations

from dataclasses import replace
from types import SimpleNamespace
from typing import cast

import pytest

from holdfast.base.errors import Unknown
from holdfast.scenario.platform.workloads import Pod
from holdfast_examples.jewelry_shop.binding.installation import JewelryShop

STAYS = Pod("django-1", "1", "10.0.0.1", "node-1", True, "a", {}, 0, False, "")
GOES = replace(STAYS, name="django-2", uid="2")


def answers(before: list[Pod], after: list[Pod]) -> dict[str, str]:
    parts = SimpleNamespace(ready_pods=lambda _: before, pods=lambda _: after)
    shop = cast("JewelryShop", SimpleNamespace(parts=parts))
    return JewelryShop.every_instance(shop, lambda pod: f"from {pod.name}")


@pytest.mark.parametrize("after", [[STAYS], [STAYS, replace(GOES, leaving=True)]], ids=["gone", "leaving"])
def test_an_instance_that_is_taken_away_meanwhile_need_not_answer(after: list[Pod]) -> None:
    assert answers([STAYS, GOES], after) == {"django-1": "from django-1"}


def test_an_instance_that_breaks_while_it_is_asked_is_no_way_out() -> None:
    assert set(answers([STAYS, GOES], [STAYS, replace(GOES, ready=False, restarts=1)])) == {"django-1", "django-2"}


def test_nobody_to_ask_proves_nothing() -> None:
    with pytest.raises(Unknown, match="no instance of the application is ready"):
        answers([GOES], [STAYS])
