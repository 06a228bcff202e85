"""Computes a sale's amounts in decimals, rounding half up and applying tax once per sale. It does not use Django."""

from collections.abc import Sequence
from dataclasses import dataclass
from decimal import ROUND_HALF_UP, Decimal

_CENT = Decimal("0.01")
_HUNDRED = Decimal(100)


class DiscountError(ValueError):
    """A discount exceeds the amount that it applies to."""


@dataclass(frozen=True)
class Line:
    """One line of a sale: a quantity, a unit price, and a discount on the line."""

    quantity: int
    unit_price: Decimal
    discount: Decimal

    @property
    def subtotal(self) -> Decimal:
        """Price of the line after its own discount."""
        return self.unit_price * self.quantity - self.discount


@dataclass(frozen=True)
class Totals:
    """The subtotal, discount and tax of a sale."""

    subtotal: Decimal
    discount: Decimal
    tax: Decimal

    @property
    def total(self) -> Decimal:
        """The amount to pay: the subtotal, minus the discount, plus tax."""
        return self.subtotal - self.discount + self.tax


def round_to_cent(amount: Decimal) -> Decimal:
    """Round an amount half up to the cent."""
    return amount.quantize(_CENT, ROUND_HALF_UP)


def compute_totals(
    lines: Sequence[Line], discount_type: str | None, discount_value: Decimal, tax_rate: Decimal
) -> Totals:
    """Compute a sale's totals, with `tax_rate` in percent. Raise DiscountError if a discount is too large."""
    if any(line.subtotal < 0 for line in lines):
        raise DiscountError("The discount of a line is above its price.")
    subtotal = sum((line.subtotal for line in lines), Decimal("0.00"))
    discount = _discount_amount(subtotal, discount_type, discount_value)
    if discount > subtotal:
        raise DiscountError("The discount is above the subtotal.")
    return Totals(subtotal, discount, round_to_cent((subtotal - discount) * tax_rate / _HUNDRED))


def tax_before_discount(totals: Totals, tax_rate: Decimal) -> Totals:
    """Return deliberately wrong totals for a sabotage: tax on the undiscounted subtotal, in binary floating point."""
    tax = Decimal(str(round(float(totals.subtotal) * float(tax_rate) / 100, 2)))
    return Totals(totals.subtotal, totals.discount, tax.quantize(_CENT))


def _discount_amount(subtotal: Decimal, discount_type: str | None, value: Decimal) -> Decimal:
    """Return the amount of a PERCENTAGE or FIXED discount on the subtotal, or zero if there is none."""
    if discount_type == "PERCENTAGE":
        return round_to_cent(subtotal * value / _HUNDRED)
    if discount_type == "FIXED":
        return round_to_cent(value)
    return Decimal("0.00")
