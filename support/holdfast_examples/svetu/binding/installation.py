"""The `Installation` that holdfast makes for each scenario of svetu."""

from __future__ import annotations

from holdfast.plugin.traffic import Traffic
from holdfast_examples.svetu.binding import customers
from holdfast_examples.svetu.binding.market import Marketplace


class Svetu(Marketplace):
    """The marketplace with its customer traffic. It is a subclass to avoid an import cycle with `customers`."""

    def customers(self, doing: str) -> Traffic:
        """Start the traffic of the step "customers are <doing>"."""
        return customers.start_traffic(self, doing)
