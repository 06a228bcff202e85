"""The `Installation` that holdfast makes for each scenario of persys-cloud."""

from __future__ import annotations

from holdfast.plugin.traffic import Traffic
from holdfast_examples.persys_cloud.binding.cloud import Cloud
from holdfast_examples.persys_cloud.binding.operating import order_traffic


class PersysCloud(Cloud):
    """Extends `Cloud` with the hooks whose modules import `Cloud`, to avoid a circular import."""

    def customers(self, doing: str) -> Traffic:
        """Start the background traffic for the step "customers are <doing>", such as "ordering workloads"."""
        return order_traffic.TRAFFIC_BY_ACTIVITY[doing](self)
