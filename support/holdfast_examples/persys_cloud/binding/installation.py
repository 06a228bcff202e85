"""The `Installation` that holdfast makes for each scenario of persys-cloud."""

from __future__ import annotations

from holdfast.plugin.traffic import Traffic
from holdfast_examples.persys_cloud.binding.cloud import Cloud
from holdfast_examples.persys_cloud.binding.operating import order_flow


class PersysCloud(Cloud):
    """Adds the hooks whose modules themselves use `Cloud`, so that imports run one way."""

    def customers(self, doing: str) -> Traffic:
        """Start the traffic of the step "customers are <doing>"."""
        return order_flow.DOING[doing](self)
