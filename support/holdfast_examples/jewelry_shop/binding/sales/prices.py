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
from holdfast_examples.jewelry_shop.binding.api import order, spelt_alike
from holdfast_examples.jewelry_shop.binding.shop import Shop
from holdfast_examples.jewelry_shop.binding.store import Store

GOODS = r"\d+ x \d+\.\d\d(?: less \d+\.\d\d)?(?:, \d+ x \d+\.\d\d(?: less \d+\.\d\d)?)*"
REDUCTION = r"no|\d+(?:\.\d+)? %|\d+\.\d\d"
_LINE = re.compile(r"(\d+) x (\d+\.\d\d)(?: less (\d+\.\d\d))?")
_STOCK_QUANTITY = 20  # of each item, which is more than any sale line needs
_PERCENT = 100


@dataclass(frozen=True, slots=True)
class Line:
    """One line of a sale: a quantity, a unit price, and a discount on the line."""

    quantity: int
    price: Decimal
    less: Decimal

    @property
    def amount(self) -> Decimal:
        """The price of the line after its discount."""
        return self.quantity * self.price - self.less


@dataclass(frozen=True, slots=True)
class Reduction:
    """A discount on a whole sale. `kind` is "PERCENTAGE", "FIXED", or None for no discount."""

    kind: str | None
    value: Decimal


def read_goods(text: str) -> tuple[Line, ...]:
    """Parse sale lines such as "3 x 19.99, 1 x 10.05 less 0.50"."""
    matches = _LINE.findall(text)
    return tuple(Line(int(number), Decimal(price), Decimal(less or "0.00")) for number, price, less in matches)


def read_reduction(text: str) -> Reduction:
    """Parse a discount such as "no", "5 %" or "12.34"."""
    if text == "no":
        return Reduction(None, Decimal("0.00"))
    if text.endswith("%"):
        return Reduction("PERCENTAGE", Decimal(text.removesuffix(" %")))
    return Reduction("FIXED", Decimal(text))


@dataclass(frozen=True, slots=True)
class Sums:
    """The subtotal, discount, tax and total of a sale."""

    subtotal: Decimal
    discount: Decimal
    tax: Decimal
    total: Decimal


def compute(goods: Sequence[Line], reduction: Reduction, rate: Decimal) -> Sums:
    """Compute a sale's expected amounts. Half a cent rounds up, and `rate` percent tax applies after the discount."""
    subtotal = sum(_to_cents(Fraction(line.amount)) for line in goods)
    discount_value = Fraction(reduction.value)
    if reduction.kind == "PERCENTAGE":
        discount = _to_cents(Fraction(subtotal, 100) * discount_value / _PERCENT)
    else:
        discount = _to_cents(discount_value)
    tax = _to_cents(Fraction(subtotal - discount, 100) * Fraction(rate) / _PERCENT)
    return Sums(*(Decimal(cents) / 100 for cents in (subtotal, discount, tax, subtotal - discount + tax)))


def _to_cents(amount: Fraction) -> int:
    """Convert an amount to whole cents, rounding half up."""
    return math.floor(amount * 100 + Fraction(1, 2))


@dataclass(frozen=True, slots=True)
class Priced(PricedSale):
    """A sale's expected amounts, with the shop's quote, its confirmation and the stored rows."""

    goods: Sequence[Line]
    rate: Decimal
    sums: Sums
    preview: HttpResponse
    confirmation: HttpResponse
    stored: Sequence[Row]
    lines: Sequence[Row]

    def wrong_sums(self, total: Decimal) -> Sequence[str]:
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


def price_and_sell(system: Shop, store: Store, goods: Sequence[Line], reduction: Reduction, rate: Decimal) -> Priced:
    """Stock the goods, request a quote, sell them with `rate` percent tax, and read the sale from the database."""
    pieces = [store.stock(f"RING{number}", str(line.price), _STOCK_QUANTITY) for number, line in enumerate(goods)]
    items = [
        {"inventory_item_id": piece.id, "quantity": line.quantity, "discount": f"{line.less:.2f}"}
        for piece, line in zip(pieces, goods, strict=True)
    ]
    pricing = {"tax_rate": f"{rate:.2f}", "discount_type": reduction.kind, "discount_value": f"{reduction.value:.2f}"}
    body = order(store.shop.terminal_id, items, **pricing)
    preview, confirmation = store.till.preview(body), store.till.place(body)
    sale = confirmation.json_field("id") if confirmation.status == 201 else None
    stored, lines = (system.truth.sale(sale), system.truth.lines(sale)) if sale else ([], [])
    return Priced(goods, rate, compute(goods, reduction, rate), preview, confirmation, stored, lines)


def _check_response(source: str, sale: Priced, response: HttpResponse, status: int, tax_field: str) -> list[str]:
    """Return messages, prefixed with `source`, if a quote or a confirmation has the wrong status or amounts."""
    if response.status != status or not isinstance(response.body, dict):
        return [f"{source}: the shop returned {response.status}: {response.describe_error()}"]
    return _check_amounts(source, sale, spelt_alike(response.body, discount_amount="discount"), tax_field)


def _check_amounts(source: str, sale: Priced, record: Mapping[str, object], tax_field: str) -> list[str]:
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


def _check_stored_sale(sale: Priced) -> list[str]:
    """Return messages unless the database has the sale exactly once, with the expected amounts and lines."""
    if len(sale.stored) != 1:
        return [f"in the database: the sale is stored {len(sale.stored)} times"]
    problems = _check_amounts("in the database", sale, sale.stored[0], "tax")
    return [*problems, *_check_lines("in the database", sale, sale.lines)]


def _check_lines(source: str, sale: Priced, rows: Sequence[Mapping[str, object]] | None) -> list[str]:
    """Return a message, prefixed with `source`, unless the rows equal the sale's expected lines, in any order."""
    expected = sorted([line.quantity, line.price, line.less, line.amount] for line in sale.goods)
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
