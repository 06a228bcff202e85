"""The `Installation` that holdfast makes for each scenario of bud-stack."""

from __future__ import annotations

from holdfast.plugin.traffic import Leftover, Traffic
from holdfast_examples.bud_stack.binding import customers, leftovers
from holdfast_examples.bud_stack.binding.platform import Platform


class BudStack(Platform):
    """Completes `Platform` with the hooks whose modules import it, which avoids import cycles."""

    def customers(self, doing: str) -> Traffic:
        """Start the traffic of the step "customers are <doing>"."""
        return customers.TRAFFIC_STARTERS[doing](self)

    def register_removal(self, mark: str) -> None:
        """Remove everything with this mark in its name when the scenario ends."""
        remedy = (
            "Delete them as an operator. A later run with `own.platform_tables` also removes them, "
            "once they are ten minutes old."
        )
        leftover = Leftover("the platform", leftovers.DATA_DESCRIPTION, mark, remedy)
        title = "remove what the scenario has made on the platform"
        self.left_data.register_removal(title, lambda: leftovers.remove(self), leftover)
