"""Querying every pod while the autoscaler removes one."""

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
    return JewelryShop.query_every_pod(shop, lambda pod: f"from {pod.name}")


@pytest.mark.parametrize("after", [[STAYS], [STAYS, replace(GOES, leaving=True)]], ids=["gone", "leaving"])
def test_a_pod_that_is_terminated_during_the_query_is_left_out(after: list[Pod]) -> None:
    assert answers([STAYS, GOES], after) == {"django-1": "from django-1"}


def test_a_pod_that_crashes_during_the_query_still_counts() -> None:
    assert set(answers([STAYS, GOES], [STAYS, replace(GOES, ready=False, restarts=1)])) == {"django-1", "django-2"}


def test_it_is_inconclusive_if_no_queried_pod_remains() -> None:
    with pytest.raises(Unknown, match="no pod of the application is ready"):
        answers([GOES], [STAYS])
