"""All controls by name. Each fakes the system twice: once keeping a promise, and once breaking exactly that promise.

`where` names what is replaced: a recorded object ("thing"), a method of the system ("installation.cache.view"), or a
module's function that queries the system ("baskets.find_on_primary"). The step, its matcher and its messages are real.
"""

from __future__ import annotations

from holdfast_examples.bud_stack.tests import controls as table_bud_stack
from holdfast_examples.persys_cloud.tests import controls as persys_cloud
from support.tests.controls import (
    table_actions,
    table_attempts,
    table_background,
    table_basics,
    table_baskets,
    table_calls,
    table_configuration,
    table_customers,
    table_disturbances,
    table_growth,
    table_health,
    table_hello_dd,
    table_isolation,
    table_journey,
    table_leadership,
    table_lookups,
    table_outcomes,
    table_platform,
    table_pressure,
    table_provider,
    table_queues,
    table_recovery,
    table_refusals,
    table_releases,
    table_restore,
    table_sign_in,
    table_svetu,
)
from support.tests.controls.control import Control, case

CONTROLS: dict[str, Control] = {
    **table_baskets.CONTROLS,
    **table_bud_stack.CONTROLS,
    **table_calls.CONTROLS,
    **table_configuration.CONTROLS,
    **table_customers.CONTROLS,
    **table_disturbances.CONTROLS,
    **table_pressure.CONTROLS,
    **table_growth.CONTROLS,
    **table_health.CONTROLS,
    **table_hello_dd.CONTROLS,
    **table_isolation.CONTROLS,
    **table_leadership.CONTROLS,
    **table_lookups.CONTROLS,
    **table_outcomes.CONTROLS,
    **table_basics.CONTROLS,
    **table_platform.CONTROLS,
    **table_queues.CONTROLS,
    **persys_cloud.CONTROLS,
    **table_svetu.CONTROLS,
    "parked basket": case("basket", "baskets.find_on_primary", index=1),
    "copies of a sale": case("copies", "selling.find_sale_on_replicas"),
    "followers": case("read-only followers", "replica_checks.try_to_write_to_replicas"),
    "instances that follow": case("following", "reconnection.measure_reconnections"),
    "service of the instances": case("taken out", "served.find_pods_out_of_service"),
}

for _table in (
    table_actions,
    table_attempts,
    table_background,
    table_journey,
    table_provider,
    table_recovery,
    table_refusals,
    table_releases,
    table_restore,
    table_sign_in,
):
    CONTROLS |= _table.CONTROLS
