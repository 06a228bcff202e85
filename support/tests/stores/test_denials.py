"""Several denials of access are reported together, and a denial after a failover counts as downtime."""

from __future__ import annotations

from unittest.mock import MagicMock, Mock

import pytest

from holdfast.base.errors import AccessDenied
from holdfast.base.explanation import FIX, SEEN
from holdfast.stores.common.access import access_denied, collect_all_problems, merge_denials
from holdfast.stores.common.external.store import Identity, NoAnswer, OutsideStore

DENIAL = access_denied("orders", "no such role", "Create the role.")
PLAIN_DENIAL = AccessDenied("no such role", certain=True)


def test_merged_denials_give_each_remedy_once():
    first = access_denied("orders", "db-0 is closed", "Open the port.", certain=False)
    repeated = access_denied("orders", "db-1 is closed", "Open the port.")
    merged = merge_denials([first, merge_denials([repeated, DENIAL]), DENIAL])
    assert merged.explanation.texts(SEEN) == ["db-0 is closed", "no such role"]
    assert merged.explanation.texts(FIX) == ["Open the port.", "Create the role."]
    assert str(merged).count(first.explanation.headline) == 1
    assert (merged.certain, merged.store) == (False, "orders")


def test_a_denial_is_listed_after_other_problems():
    problem, denial = collect_all_problems(Mock(side_effect=DENIAL), lambda: ["two primaries"])
    assert problem == "two primaries"
    assert "Create the role." in denial
    assert DENIAL.explanation.headline not in denial


def test_a_denial_that_is_only_a_headline_is_listed_too():
    problems = collect_all_problems(Mock(side_effect=PLAIN_DENIAL), lambda: ["two primaries"])
    assert problems == ["two primaries", "no such role"]


@pytest.mark.parametrize("denial", [DENIAL, PLAIN_DENIAL], ids=["fields", "text"])
def test_a_denial_counts_as_downtime_once_the_store_has_responded(denial):
    class Managed(OutsideStore):
        identify = Mock(side_effect=[denial, Identity("db-0", primary=True), denial])
        risks = start_writers = read_back = remove_own_data = None

    store = Managed(MagicMock(), "orders")
    with pytest.raises(AccessDenied):
        store.identity()
    assert store.identity().server == "db-0"
    with pytest.raises(NoAnswer) as raised:
        store.identity()
    assert raised.value.explanation.headline == "no such role"
