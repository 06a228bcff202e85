"""The `Installation` that holdfast makes for each scenario of jewelry-shop."""

from __future__ import annotations

from holdfast.plugin.traffic import Traffic
from holdfast_examples.jewelry_shop.binding import customers
from holdfast_examples.jewelry_shop.binding.shop import Shop


class JewelryShop(Shop):
    """Extends `Shop` with the hooks whose modules import `Shop`, which avoids an import cycle."""

    def customers(self, doing: str) -> Traffic:
        """Start the traffic of the step "customers are <doing>"."""
        return customers.start_customers(self, doing)
