"""The checks of a sale's amounts, and of the rows that a rejected request leaves behind."""

from __future__ import annotations

from dataclasses import replace
from decimal import Decimal
from typing import Any

import pytest

from holdfast.base.errors import Unknown
from holdfast.base.matchers.base import mismatch
from holdfast.observer.clients.http import HttpResponse
from holdfast_examples.common.binding import sales
from holdfast_examples.jewelry_shop.binding.sales import prices
from holdfast_examples.jewelry_shop.binding.tenants import row_snapshot
from holdfast_examples.jewelry_shop.binding.tenants.row_snapshot import RowSnapshot, describe_row_changes


@pytest.mark.parametrize(
    ("goods", "reduction", "rate", "wanted"),
    [
        ("1 x 750.00", "no", "10", "750.00 0.00 75.00 825.00"),
        ("1 x 33.35", "no", "10", "33.35 0.00 3.34 36.69"),  # 3.335
        ("1 x 33.25", "no", "10", "33.25 0.00 3.33 36.58"),  # 3.325: the even neighbour is 3.32
        ("3 x 19.99", "5 %", "8.25", "59.97 3.00 4.70 61.67"),
        ("1 x 10.05", "50 %", "20", "10.05 5.03 1.00 6.02"),
        ("2 x 199.99, 1 x 0.05", "8.53", "19", "400.03 8.53 74.39 465.89"),
        ("2 x 120.00 less 5.55, 1 x 75.10", "12.5 %", "7.7", "309.55 38.69 20.86 291.72"),
    ],
)
def test_expected_amounts_round_half_up_and_tax_the_discounted_subtotal(
    goods: str, reduction: str, rate: str, wanted: str
) -> None:
    amounts = prices.compute_amounts(prices.parse_sale_lines(goods), prices.parse_discount(reduction), Decimal(rate))
    assert [amounts.subtotal, amounts.discount, amounts.tax, amounts.total] == [
        Decimal(text) for text in wanted.split()
    ]


GOODS = prices.parse_sale_lines("2 x 10.00 less 1.00")
BODY = '{"subtotal": "19.00", "discount_amount": "9.00", "tax_amount": "1.00", "tax": "1.00", "total": "11.00",'
BODY += '"items": [{"quantity": 2, "unit_price": "10.00", "discount": "1.00", "subtotal": "19.00"}]}'
PREVIEW, SOLD = HttpResponse("POST", "/t", 200, BODY), HttpResponse("POST", "/s", 201, BODY)
ROW = {"subtotal": "19.00", "discount_amount": "9.00", "tax": "1.00", "total": "11.00"}
LINE = {"quantity": 2, "unit_price": "10.00", "discount": "1.00", "subtotal": "19.00"}
RATE = Decimal(10)
WANTED = prices.compute_amounts(GOODS, prices.parse_discount("9.00"), RATE)
PRICED = prices.QuotedSale(GOODS, RATE, WANTED, PREVIEW, SOLD, [ROW], [LINE])


def with_amounts(answer: HttpResponse, **figures: str) -> HttpResponse:
    text = answer.text
    for name, figure in figures.items():
        old = {"tax": "1.00", "tax_amount": "1.00", "total": "11.00"}[name]
        text = text.replace(f'"{name}": "{old}"', f'"{name}": "{figure}"')
    return replace(answer, text=text)


@pytest.mark.parametrize(
    ("change", "words"),
    [
        ({"preview": with_amounts(PREVIEW, tax_amount="1.01")}, "in the quote: tax_amount is 1.01"),
        ({"preview": replace(PREVIEW, status=500)}, "in the quote: the shop returned 500"),
        (
            {"confirmation": with_amounts(SOLD, tax="1.90")},
            "in the confirmation: tax was computed before the discount: 1.90 instead of",
        ),
        ({"confirmation": with_amounts(SOLD, total="11.01")}, "in the confirmation: total is 11.01"),
        (
            {"confirmation": replace(SOLD, text=BODY.replace('"quantity": 2', '"quantity": 1'))},
            "in the confirmation: the lines are 1 10.00 1.00 19.00, not 2 10.00 1.00 19.00",
        ),
        ({"confirmation": replace(SOLD, text="[]")}, "in the confirmation: the shop returned 201"),
        ({"stored": []}, "stored 0 times"),
        ({"stored": [{**ROW, "total": "10.99"}]}, "in the database: total is 10.99"),
        ({"lines": [{**LINE, "discount": "0.00"}]}, "the lines are 2 10.00 0.00 19.00, not 2 10.00 1.00 19.00"),
    ],
)
def test_a_wrong_amount_is_reported_with_its_source(change: dict[str, Any], words: str) -> None:
    matcher = sales.costs(Decimal("11.00"))
    assert matcher.matches(PRICED), mismatch(matcher, PRICED)
    assert words in mismatch(matcher, replace(PRICED, **change))


def test_a_feature_with_a_wrong_total_is_inconclusive() -> None:
    with pytest.raises(Unknown, match=r"expects a total of 12\.00"):
        sales.costs(Decimal("12.00")).matches(PRICED)


RING = {"id": "r", "sku": "RING-1", "quantity": 10}
BEFORE = RowSnapshot({"inventory_items": {"r": RING}, "sales": {}, "receipts": {}})


def with_tables(**tables: Any) -> RowSnapshot:
    return RowSnapshot({**BEFORE.tables, **tables})


@pytest.mark.parametrize(
    ("after", "words"),
    [
        (with_tables(inventory_items={"r": {**RING, "quantity": 9}}), "stock lowered by a refused sale: RING-1 had 10"),
        (with_tables(inventory_items={"r": {**RING, "quantity": 11}}), "a refused sale changed 1 rows of inventory"),
        (with_tables(inventory_items={}), "a refused sale removed 1 rows of inventory_items"),
        (with_tables(sales={"s": {"id": "s"}}), "a refused sale added 1 rows of sales"),
        (with_tables(later={"x": {"id": "x"}}), "a refused sale added 1 rows of later"),
    ],
)
def test_added_removed_and_changed_rows_are_reported(after: RowSnapshot, words: str) -> None:
    assert describe_row_changes(BEFORE, BEFORE, "a refused sale") == []
    assert any(words in text for text in describe_row_changes(BEFORE, after, "a refused sale"))


class FakeDatabase:
    """A database that has two tables with rows of shops, a counter, and an audit trail."""

    ignored_tables = ("audit_logs",)

    def query(self, statement: str, params: Any = ()) -> list[dict[str, Any]]:
        if not params:
            return [{"name": name} for name in ("audit_logs", "inventory_items", "sale_counters", "sales")]
        assert "sale_counters" not in statement
        assert list(params) == ["t"] * 4
        return [
            {"name": "inventory_items", "row": '{"id": "r", "quantity": 3}'},
            {"name": "sales", "row": '{"day": 1}'},
        ]


def test_a_snapshot_skips_sale_counters_and_audit_tables() -> None:
    snapshot = row_snapshot.read_snapshot(FakeDatabase(), "t")  # type: ignore[arg-type]
    assert set(snapshot.tables) == {"inventory_items", "sale_items", "sales", "sales_terminals"}
    assert snapshot.tables["inventory_items"]["r"]["quantity"] == 3
    assert set(snapshot.only(["sales"]).tables) == {"sales"}
    assert str(snapshot) == "inventory_items 1, sales 1"
