"""The parameter types of the shop's steps that are parsed by pattern, and not chosen from a list of words."""

from __future__ import annotations

import parse

from holdfast_examples.common.binding import parameters
from holdfast_examples.jewelry_shop.binding.sales import prices


@parse.with_pattern(r"[A-Z][A-Za-z ]{1,40}")  # type: ignore[untyped-decorator]
def _parse_company(text: str) -> str:
    """A company name of your choice, such as Goldregen."""
    return text


@parse.with_pattern(prices.GOODS_PATTERN)  # type: ignore[untyped-decorator]
def _parse_goods(text: str) -> tuple[prices.SaleLine, ...]:
    """Quantities and prices with optional discounts, such as 2 x 120.00 less 5.55, 1 x 75.10."""
    return prices.parse_sale_lines(text)


@parse.with_pattern(prices.DISCOUNT_PATTERN)  # type: ignore[untyped-decorator]
def _parse_discount(text: str) -> prices.SaleDiscount:
    """A discount on the whole sale, such as no, 12.5 % or 8.53."""
    return prices.parse_discount(text)


TYPES = {**parameters.TYPES, "Company": _parse_company, "Goods": _parse_goods, "Reduction": _parse_discount}
