"""A lock and an emptied cache count only when the store itself shows them."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any
from unittest.mock import MagicMock

import pytest

from holdfast.faults.proof import FaultFailed
from holdfast_examples.bud_stack.binding.flush import CacheFlushed
from holdfast_examples.bud_stack.binding.lock import LockHeld

CLUSTER: Any = None  # neither asks it


def test_a_lock_that_nobody_holds_is_no_fault() -> None:
    sql = MagicMock()
    fault = LockHeld("shop", "the table", sql, "database", "LOCK TABLE orders", 15)
    sql.value.return_value = 1
    assert fault.verify_injected(CLUSTER, 0) == "the table is locked"
    with pytest.raises(FaultFailed):
        fault.verify_reverted(CLUSTER, 0)
    sql.value.return_value = 0
    with pytest.raises(FaultFailed):
        fault.verify_injected(CLUSTER, 0)


@pytest.mark.parametrize("forgets", [True, False])
def test_an_emptied_cache_must_have_lost_its_data(*, forgets: bool) -> None:
    keys: set[str] = set()

    def tell(*commands: Sequence[str]) -> list[object]:
        for word, *rest in commands:
            keys.update(rest[:1] if word == "SET" else ())
            if word == "FLUSHALL" and forgets:
                keys.clear()
        return [len(keys)]

    fault = CacheFlushed("shop", "redis-0", tell)
    fault.inject(CLUSTER)
    if forgets:
        assert "has been emptied" in fault.verify_injected(CLUSTER, 0)
    else:
        with pytest.raises(FaultFailed):
            fault.verify_injected(CLUSTER, 0)
