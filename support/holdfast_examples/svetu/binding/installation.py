"""The `Installation` that holdfast makes for each scenario of svetu."""

from __future__ import annotations

from holdfast.plugin.traffic import Traffic
from holdfast_examples.svetu.binding import customers
from holdfast_examples.svetu.binding.market import Marketplace


class Svetu(Marketplace):
    """Adds the hooks whose modules themselves use `Marketplace`, so that imports run one way."""

    def customers(self, doing: str) -> Traffic:
        """Start the traffic of the step "customers are <doing>"."""
        return customers.come(self, doing)
