"""Computes what a sale must cost, and compares that with the shop's quote, its confirmation and the database."""

from __future__ import annotations

import math
import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from decimal import Decimal
from fractions import Fraction

from holdfast import HttpResponse, Unknown
from holdfast_examples.common.binding.rows import Row, differences
from holdfast_examples.common.binding.sales import PricedSale
from holdfast_examples.jewelry_shop.binding.api import sale_body, with_field_aliases
from holdfast_examples.jewelry_shop.binding.shop import Shop
from holdfast_examples.jewelry_shop.binding.store import TenantShop

GOODS_PATTERN = r"\d+ x \d+\.\d\d(?: less \d+\.\d\d)?(?:, \d+ x \d+\.\d\d(?: less \d+\.\d\d)?)*"
DISCOUNT_PATTERN = r"no|\d+(?:\.\d+)? %|\d+\.\d\d"
_LINE = re.compile(r"(\d+) x (\d+\.\d\d)(?: less (\d+\.\d\d))?")
_STOCK_QUANTITY = 20  # of each item, which is more than any sale line needs
_PERCENT = 100


@dataclass(frozen=True, slots=True)
class SaleLine:
    """One line of a sale: a quantity, a unit price, and a discount on the line."""

    quantity: int
    price: Decimal
    discount: Decimal

    @property
    def amount(self) -> Decimal:
        """The price of the line after its discount."""
        return self.quantity * self.price - self.discount


@dataclass(frozen=True, slots=True)
class SaleDiscount:
    """A discount on a whole sale. `kind` is "PERCENTAGE", "FIXED", or None for no discount."""

    kind: str | None
    value: Decimal


def parse_sale_lines(text: str) -> tuple[SaleLine, ...]:
    """Parse sale lines such as "3 x 19.99, 1 x 10.05 less 0.50"."""
    matches = _LINE.findall(text)
    return tuple(SaleLine(int(number), Decimal(price), Decimal(less or "0.00")) for number, price, less in matches)


def parse_discount(text: str) -> SaleDiscount:
    """Parse a discount such as "no", "5 %" or "12.34"."""
    if text == "no":
        return SaleDiscount(None, Decimal("0.00"))
    if text.endswith("%"):
        return SaleDiscount("PERCENTAGE", Decimal(text.removesuffix(" %")))
    return SaleDiscount("FIXED", Decimal(text))


@dataclass(frozen=True, slots=True)
class SaleAmounts:
    """The subtotal, discount, tax and total of a sale."""

    subtotal: Decimal
    discount: Decimal
    tax: Decimal
    total: Decimal


def compute_amounts(goods: Sequence[SaleLine], reduction: SaleDiscount, rate: Decimal) -> SaleAmounts:
    """Compute a sale's expected amounts. Half a cent rounds up, and `rate` percent tax applies after the discount."""
    subtotal = sum(_to_cents(Fraction(line.amount)) for line in goods)
    discount_value = Fraction(reduction.value)
    if reduction.kind == "PERCENTAGE":
        discount = _to_cents(Fraction(subtotal, 100) * discount_value / _PERCENT)
    else:
        discount = _to_cents(discount_value)
    tax = _to_cents(Fraction(subtotal - discount, 100) * Fraction(rate) / _PERCENT)
    return SaleAmounts(*(Decimal(cents) / 100 for cents in (subtotal, discount, tax, subtotal - discount + tax)))


def _to_cents(amount: Fraction) -> int:
    """Convert an amount to whole cents, rounding half up."""
    return math.floor(amount * 100 + Fraction(1, 2))


@dataclass(frozen=True, slots=True)
class QuotedSale(PricedSale):
    """A sale's expected amounts, with the shop's quote, its confirmation and the stored rows."""

    goods: Sequence[SaleLine]
    rate: Decimal
    sums: SaleAmounts
    preview: HttpResponse
    confirmation: HttpResponse
    stored: Sequence[Row]
    lines: Sequence[Row]

    def amount_problems(self, total: Decimal) -> Sequence[str]:
        """Return a message for each wrong amount in the quote, the confirmation or the database.

        Raise Unknown if the feature's `total` differs from the one that holdfast computes.
        """
        if self.sums.total != total:
            raise Unknown(f"the feature expects a total of {total}, but the pricing rules give {self.sums.total}")
        problems = _check_response("in the quote", self, self.preview, 200, "tax_amount")
        problems += _check_response("in the confirmation", self, self.confirmation, 201, "tax")
        return problems or [
            *_check_lines("in the confirmation", self, self.confirmation.json_field("items")),
            *_check_stored_sale(self),
        ]


def quote_and_sell(
    system: Shop, store: TenantShop, goods: Sequence[SaleLine], reduction: SaleDiscount, rate: Decimal
) -> QuotedSale:
    """Stock the goods, request a quote, sell them with `rate` percent tax, and read the sale from the database."""
    pieces = [store.stock(f"RING{number}", str(line.price), _STOCK_QUANTITY) for number, line in enumerate(goods)]
    items = [
        {"inventory_item_id": piece.id, "quantity": line.quantity, "discount": f"{line.discount:.2f}"}
        for piece, line in zip(pieces, goods, strict=True)
    ]
    pricing = {"tax_rate": f"{rate:.2f}", "discount_type": reduction.kind, "discount_value": f"{reduction.value:.2f}"}
    body = sale_body(store.shop.terminal_id, items, **pricing)
    preview, confirmation = store.till.preview(body), store.till.submit_sale(body)
    sale = confirmation.json_field("id") if confirmation.status == 201 else None
    stored, lines = (system.stored_data.sale(sale), system.stored_data.lines(sale)) if sale else ([], [])
    return QuotedSale(goods, rate, compute_amounts(goods, reduction, rate), preview, confirmation, stored, lines)


def _check_response(source: str, sale: QuotedSale, response: HttpResponse, status: int, tax_field: str) -> list[str]:
    """Return messages, prefixed with `source`, if a quote or a confirmation has the wrong status or amounts."""
    if response.status != status or not isinstance(response.body, dict):
        return [f"{source}: the shop returned {response.status}: {response.describe_error()}"]
    return _check_amounts(source, sale, with_field_aliases(response.body, discount_amount="discount"), tax_field)


def _check_amounts(source: str, sale: QuotedSale, record: Mapping[str, object], tax_field: str) -> list[str]:
    """Return a message, prefixed with `source`, for each wrong amount in a response body or database row."""
    sums = sale.sums
    expected = {"subtotal": sums.subtotal, "discount_amount": sums.discount, tax_field: sums.tax, "total": sums.total}
    problems = differences(expected, record, list(expected))
    undiscounted_tax = sums.subtotal * sale.rate / _PERCENT
    actual = _parse_amount(record.get(tax_field))
    if actual is not None and actual != sums.tax and sums.discount and abs(actual - undiscounted_tax) < Decimal("0.01"):
        problems.insert(0, f"tax was computed before the discount: {actual} instead of {sums.tax}")
    return [f"{source}: {text}" for text in problems]


def _parse_amount(value: object) -> Decimal | None:
    """Convert a value to a Decimal, or return None if it is not a number."""
    try:
        return Decimal(str(value))
    except ArithmeticError:
        return None


def _check_stored_sale(sale: QuotedSale) -> list[str]:
    """Return messages unless the database has the sale exactly once, with the expected amounts and lines."""
    if len(sale.stored) != 1:
        return [f"in the database: the sale is stored {len(sale.stored)} times"]
    problems = _check_amounts("in the database", sale, sale.stored[0], "tax")
    return [*problems, *_check_lines("in the database", sale, sale.lines)]


def _check_lines(source: str, sale: QuotedSale, rows: Sequence[Mapping[str, object]] | None) -> list[str]:
    """Return a message, prefixed with `source`, unless the rows equal the sale's expected lines, in any order."""
    expected = sorted([line.quantity, line.price, line.discount, line.amount] for line in sale.goods)
    names = ("quantity", "unit_price", "discount", "subtotal")
    actual = []
    for row in rows or []:
        actual.append([Decimal(str(row.get(name) or 0)) for name in names])
    actual.sort()
    return (
        []
        if actual == expected
        else [f"{source}: the lines are {_format_lines(actual)}, not {_format_lines(expected)}"]
    )


def _format_lines(lines: Sequence[Sequence[object]]) -> str:
    """Format sale lines for a message, with spaces between values and semicolons between lines."""
    return "; ".join(" ".join(map(str, line)) for line in lines)
