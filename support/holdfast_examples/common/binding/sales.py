"""Sales in any system: whether their sums are right, what is left, and who got the last pieces."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from decimal import Decimal

from holdfast import ComplaintMatcher, ScenarioFaults, World, without_complaints
from holdfast.plugin.checks import Comparison


class Sale:
    """A sale that somebody tried to make."""

    def beside_stored(self, world: World) -> Comparison:
        """See Confirmed."""
        raise NotImplementedError


class PricedSale:
    """A sale whose sums are known before it is made."""

    def wrong_sums(self, total: Decimal) -> Sequence[str]:
        """Where the system says or has stored another sum. Raises Unknown when the sale cannot cost this total."""
        raise NotImplementedError


def costs(total: Decimal) -> ComplaintMatcher[PricedSale]:
    """Matches a sale whose sums are right to the cent wherever they stand."""
    return without_complaints(f"a sale for {total}, right to the cent everywhere", lambda sale: sale.wrong_sums(total))


@dataclass(frozen=True, slots=True)
class Remaining:
    """How many pieces are left, as the system shows it and as it is stored."""

    before: int
    shown: int
    stored: int
    causes: Sequence[str] = ()  # what does not add up, where the system can tell

    def __str__(self) -> str:
        return f"{self.shown} shown, {self.stored} stored ({self.before} before)"


CountStock = Callable[[World], Remaining]  # of the goods that the scenario is about


def leaves(number: int) -> ComplaintMatcher[Remaining]:
    """Matches when so many pieces are left, by both accounts."""

    def complaints(left: Remaining) -> list[str]:
        if left.shown == left.stored == number:
            return []
        if left.shown == left.stored == left.before and number < left.before:
            return [f"stock unchanged after a confirmed sale: {left}"]
        return [*left.causes, str(left)]

    return without_complaints(f"{number} left, in the system and in its database", complaints)


def demand_back(world: World, count: CountStock, number: int, limit: float) -> None:
    """Ends what was broken; raises Broken unless so many pieces are left `limit` s after that."""
    ScenarioFaults(world).wait_for_end()
    world.eventually(lambda _: count(world), leaves(number), limit, f"There should be {number} left again")


class ConcurrentSales:
    """What customers were told who all wanted the same goods at the same moment."""

    @property
    def stock(self) -> int:
        """How many pieces there were."""
        raise NotImplementedError

    @property
    def numbers(self) -> Sequence[str]:
        """The numbers of the confirmed sales."""
        raise NotImplementedError

    @property
    def causes(self) -> Sequence[str]:
        """Why the others were not confirmed."""
        raise NotImplementedError

    def misled(self, world: World) -> Sequence[str]:
        """Who got nothing and was not told how many are left, and what such a sale has left behind."""
        raise NotImplementedError


def confirms_exactly(number: int) -> ComplaintMatcher[ConcurrentSales]:
    """Matches when so many sales were confirmed, each under a number of its own."""

    def complaints(seen: ConcurrentSales) -> list[str]:
        confirmed, found = len(seen.numbers), []
        if confirmed > seen.stock:
            found.append(f"more pieces sold than were in stock: {confirmed} of {seen.stock}")
        elif confirmed != number:
            found.append(f"{confirmed} sales were confirmed, the others: {'; '.join(sorted(set(seen.causes)))}")
        if (different := len(set(seen.numbers))) != confirmed:
            found.append(f"{confirmed} confirmed sales share {different} numbers")
        return found

    return without_complaints(f"exactly {number} confirmed sales under different numbers", complaints)


def tell_that_too_few_are_left(world: World) -> ComplaintMatcher[ConcurrentSales]:
    """Matches when each refusal names what is left and what was asked for, and only confirmed sales are stored."""
    return without_complaints("refusals that name what is left, and leave no trace", lambda seen: seen.misled(world))
