"""Controls of the steps that judge any traffic."""

from __future__ import annotations

from dataclasses import replace

from holdfast.checks.existing_data.comparison import DataSnapshot
from holdfast.checks.existing_data.sources import Fingerprint
from holdfast.profiles.existing_data import ExistingData
from holdfast_examples.jewelry_shop.tests.test_shop_matchers import LEDGER, LOST, SERVED
from support.tests.controls.control import Control, looked_at, thing
from support.tests.controls.table_customers import interrupted

CONTROLS: dict[str, Control] = {
    "data of any traffic": looked_at("read_back.read", LEDGER, LOST),
    "existing data": looked_at(
        "existing_data/comparison.read_fingerprint",
        Fingerprint(100, "17"),
        Fingerprint(100, "18"),
        DataSnapshot({"orders": ExistingData(query="SELECT id FROM orders")}, {"orders": Fingerprint(100, "17")}),
        **{"early.clean_up_early": None},
    ),
    "downtime of any traffic": interrupted(),
    "longest allowed downtime": interrupted(),
    "error rate of any traffic": thing(replace(SERVED, failed=29), replace(SERVED, failed=30)),  # 30 are exactly 1 %
}
