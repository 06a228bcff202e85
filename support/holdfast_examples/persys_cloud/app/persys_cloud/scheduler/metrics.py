"""The scheduler's Prometheus metrics. No label holds an id, because the number of series would be unbounded."""

from prometheus_client import Counter, Gauge, Histogram
from ref_common.sabotage import sabotaged

from persys_cloud.scheduler.decisions import ACTIONS

ORDERS = Counter("prow_scheduler_orders_total", "Orders", ["outcome"])
CYCLES = Counter("prow_scheduler_reconciliation_cycles_total", "Rounds of repairs", ["result"])
REPAIRS = Counter("prow_scheduler_reconciliation_actions_total", "Repairs", ["action", "result"])
REPAIR_SECONDS = Histogram(
    "prow_scheduler_repair_seconds",
    "From a loss that was noticed until the workload runs",
    ["action"],
    buckets=(1, 2, 4, 8, 13, 26, 60),  # seconds; the last three are promises
)
NODES = Gauge("prow_scheduler_nodes", "Servers, told by the leader alone", ["status"])
WORKLOADS = Gauge("prow_scheduler_workloads", "Workloads, told by the leader alone", ["status"])


def initialise_series() -> None:
    """Initialise every counter's series, so that they are exported as zero before their first event."""
    for outcome in ("accepted", "repeated", "refused"):
        ORDERS.labels(outcome)
    for action in ACTIONS:
        REPAIR_SECONDS.labels(action)
        for result in ("done", "failed"):
            REPAIRS.labels(action, result)
            CYCLES.labels(result)


def increment(counter: Counter, workload_id: str, label: str, *other_labels: str) -> None:
    """Increment a counter with these labels. Only the sabotage ids-in-figures uses `workload_id`."""
    counter.labels(workload_id if sabotaged("ids-in-figures") else label, *other_labels).inc()
