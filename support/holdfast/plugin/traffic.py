"""The API for sending a system's own traffic, from which the shared steps measure downtime and lost writes.

    class Bakery(Installation):
        def customers(self, doing: str) -> Traffic:
            probe = HttpProbe("shelf", 20, [self.website.base + "/shelf"], {"Host": self.website.host})
            run = self.observer.start(ProbePlan([probe], MAX_PROBE_RUN_S))
            return Traffic(run, "", probe.name, specification=TrafficSpec(titles={"shelf": "looks at the shelf"}))

The shared step "customers are ..." calls that hook. A `Given` of your own passes its traffic to `start_traffic`.
Each request becomes an `Attempt`, and a fault under traffic becomes the scenario's `Incident`.

To check writes, give a `WriteProbe` a ledger from `new_ledger`, and override `stored` or `listed` of `Traffic`.
They return a `StoredRow` for each record that they find, made by `row_of_write`.

Shared steps give three probe names a meaning: `DIRECT` writes to the primary of a store, "instances" addresses each
pod in turn, and "through-<node>" passes the ingress controller on that node.
"""

from holdfast.observer.agent.ledger_ids import read_note
from holdfast.observer.leftovers import Leftover
from holdfast.observer.plan import MAX_PROBE_RUN_S, HttpProbe, ProbePlan, ResponsePattern, WriteProbe
from holdfast.scenario.incident import Incident
from holdfast.scenario.traffic import DIRECT, Traffic, new_ledger
from holdfast.scenario.traffic.spec import TrafficSpec
from holdfast.scenario.traffic.traffic_guard import guard_of, start_traffic
from holdfast.verdicts.attempts import Attempt
from holdfast.verdicts.ledger import StoredRow, row_of_table, row_of_write

__all__ = [
    "DIRECT",
    "MAX_PROBE_RUN_S",
    "Attempt",
    "HttpProbe",
    "Incident",
    "Leftover",
    "ProbePlan",
    "ResponsePattern",
    "StoredRow",
    "Traffic",
    "TrafficSpec",
    "WriteProbe",
    "guard_of",
    "new_ledger",
    "read_note",
    "row_of_table",
    "row_of_write",
    "start_traffic",
]
