"""The `Installation` that holdfast makes for each scenario of hello-dd."""

from __future__ import annotations

from holdfast.plugin.traffic import Traffic
from holdfast_examples.hello_dd.binding import customers, load
from holdfast_examples.hello_dd.binding.store import OnlineStore


class HelloDD(OnlineStore):
    """`OnlineStore` with its traffic and load hooks. They are in a subclass to avoid an import cycle."""

    def customers(self, doing: str) -> Traffic:
        """Start background traffic for the activity `doing`, such as "buying", and return a handle to it."""
        return customers.start_customer_traffic(self, doing)

    load_plan = load.crowd
