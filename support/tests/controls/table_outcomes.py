"""Controls of the steps that judge any traffic."""

from __future__ import annotations

from dataclasses import replace

from holdfast_examples.jewelry_shop.tests.test_shop_matchers import LEDGER, LOST, SERVED
from support.tests.controls.control import Control, looked_at, thing
from support.tests.controls.table_customers import interrupted

CONTROLS: dict[str, Control] = {
    "data of any traffic": looked_at("read_back.read", LEDGER, LOST),
    "downtime of any traffic": interrupted(),
    "longest allowed downtime": interrupted(),
    "error rate of any traffic": thing(replace(SERVED, failed=29), replace(SERVED, failed=30)),  # 30 are exactly 1 %
}
