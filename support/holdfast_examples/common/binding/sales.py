"""Checks for any example that sells goods: totals, remaining stock, and concurrent sales of the last pieces."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from decimal import Decimal

from holdfast import ComplaintMatcher, ScenarioFaults, World, without_complaints
from holdfast.plugin.checks import Comparison


class Sale:
    """An attempted sale, which can be compared with the database."""

    def beside_stored(self, world: World) -> Comparison:
        """Compare the sale as it was confirmed to the customer with the sale as it is stored."""
        raise NotImplementedError


class PricedSale:
    """A sale whose correct amounts are known in advance."""

    def amount_problems(self, total: Decimal) -> Sequence[str]:
        """Describe each reported or stored amount that is wrong. Raises Unknown if the sale cannot cost `total`."""
        raise NotImplementedError


def costs(total: Decimal) -> ComplaintMatcher[PricedSale]:
    """Match a sale with this total, whose reported and stored amounts are all correct to the cent."""
    return without_complaints(f"a sale for {total}, with every amount exact", lambda sale: sale.amount_problems(total))


@dataclass(frozen=True, slots=True)
class RemainingStock:
    """A product's stock level: before the sale, as the API shows it now, and as the database stores it now."""

    before: int
    shown: int
    stored: int
    causes: Sequence[str] = ()  # inconsistencies in the stock records, if the binding can detect them

    def __str__(self) -> str:
        return f"{self.shown} shown, {self.stored} stored ({self.before} before)"


CountStock = Callable[[World], RemainingStock]  # reads the stock of the scenario's product


def has_stock_of(number: int) -> ComplaintMatcher[RemainingStock]:
    """Match if both the API and the database report that `number` pieces are in stock."""

    def complaints(stock: RemainingStock) -> list[str]:
        if stock.shown == stock.stored == number:
            return []
        if stock.shown == stock.stored == stock.before and number < stock.before:
            return [f"stock unchanged after a confirmed sale: {stock}"]
        return [*stock.causes, str(stock)]

    return without_complaints(f"{number} left in stock, in both the API and the database", complaints)


def require_stock_restored(world: World, read_stock: CountStock, number: int, limit: float) -> None:
    """Wait for the faults to end. Raise Broken unless the stock then returns to `number` within `limit` seconds."""
    ScenarioFaults(world).wait_for_end()
    world.eventually(lambda _: read_stock(world), has_stock_of(number), limit, f"The stock did not return to {number}")


class ConcurrentSales:
    """The responses to customers who all tried to buy the same product at the same moment."""

    @property
    def stock(self) -> int:
        """The number of pieces that were in stock before the sales."""
        raise NotImplementedError

    @property
    def confirmed_ids(self) -> Sequence[str]:
        """The IDs of the confirmed sales."""
        raise NotImplementedError

    @property
    def causes(self) -> Sequence[str]:
        """The error message of each sale that was not confirmed."""
        raise NotImplementedError

    def rejection_problems(self, world: World) -> Sequence[str]:
        """Describe the rejections that did not state the remaining stock, and any data that rejected sales left."""
        raise NotImplementedError


def confirms_exactly(number: int) -> ComplaintMatcher[ConcurrentSales]:
    """Match if exactly `number` sales were confirmed, each with a unique ID."""

    def complaints(sales: ConcurrentSales) -> list[str]:
        problems: list[str] = []
        confirmed = len(sales.confirmed_ids)
        if confirmed > sales.stock:
            problems.append(f"more pieces sold than were in stock: {confirmed} of {sales.stock}")
        elif confirmed != number:
            errors = "; ".join(sorted(set(sales.causes)))
            problems.append(f"{confirmed} sales were confirmed, and the others failed with: {errors}")
        unique_ids = len(set(sales.confirmed_ids))
        if unique_ids != confirmed:
            problems.append(f"{confirmed} confirmed sales share {unique_ids} IDs")
        return problems

    return without_complaints(f"exactly {number} confirmed sales, each with a unique ID", complaints)


def report_insufficient_stock(world: World) -> ComplaintMatcher[ConcurrentSales]:
    """Match if each rejection states the available and requested quantities, and only confirmed sales are stored."""
    return without_complaints(
        "rejections that state the remaining stock and store no sale", lambda sales: sales.rejection_problems(world)
    )
