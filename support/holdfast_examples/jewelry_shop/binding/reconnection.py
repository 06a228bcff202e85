"""Checks that every application and worker pod writes to the new primary after a failover, without a restart.

Uses holdfast's internal modules to read the record of a PostgreSQL failover.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from holdfast import ComplaintMatcher, Unknown, World, without_complaints
from holdfast.stores.postgres.failover import PostgresFailover
from holdfast_examples.jewelry_shop.binding.customers import INSTANCES, store_of
from holdfast_examples.jewelry_shop.binding.shop import Shop, shop_of

_FIRST_WRITE_SQL = "SELECT min(at) AS at FROM {table} WHERE ledger_id = %s AND timeline > %s"
_FIRST_JOBS_SQL = """
SELECT worker, min(extract(epoch FROM finished_at - %s::timestamptz))::float AS seconds FROM jobs
WHERE tenant_id = %s AND finished_at >= %s::timestamptz GROUP BY worker
"""


@dataclass(frozen=True, slots=True)
class PodReconnection:
    """When a pod from before the failover first wrote to the new primary, and whether it was restarted."""

    name: str
    not_restarted: bool
    seconds: float | None  # after the new primary's first confirmed write; None if the pod never wrote
    failure_reason: str = ""  # the reason to report if it never wrote


@dataclass(frozen=True, slots=True)
class PodReconnections:
    """The time that each pod took to write to the new primary."""

    reconnections: Sequence[PodReconnection]

    def __str__(self) -> str:
        delays = []
        for pod in self.reconnections:
            delay = "never" if pod.seconds is None else f"{pod.seconds:.1f} s"
            delays.append(f"{pod.name} {delay}")
        return ", ".join(delays)


def failover_of(world: World) -> PostgresFailover:
    """Return the scenario's database failover. Raise Unknown if the scenario injected another kind of fault."""
    return PostgresFailover.of(world)


def measure_reconnections(world: World, failover: PostgresFailover) -> PodReconnections:
    """Measure how soon each application pod made a sale, and each worker finished a job, on the new primary.

    Raise Unknown if no new primary has confirmed a write.
    """
    system = shop_of(world)
    new_writes = failover.writes_after_takeover()
    if not new_writes:
        raise Unknown("there is no new primary to switch to: no member has confirmed a write on a later timeline")
    current_pods = {pod.name: pod for pod in system.parts.pods("application")}
    current_pods |= {pod.name: pod for pod in system.parts.pods("background worker")}
    original_pods = {pod.name: pod for pod in failover.ready_pods_before["application"]}
    worker_delays: dict[str, float] = {}
    if system.own.jobs:
        worker_delays = _measure_worker_delays(system, failover)
        original_pods |= {pod.name: pod for pod in failover.ready_pods_before["background worker"]}
    else:
        world.remarks.append(f"The background workers were not checked: that {system.profile.unmet_need('own.jobs')}.")

    results = []
    for name, pod in original_pods.items():
        current = current_pods.get(name)
        unchanged = current is not None and (current.uid, current.restarts) == (pod.uid, pod.restarts)
        if name in failover.traffic.running_probes.addressed_pods:
            has_timeline = system.own.confirmed_by_header
            results.append(
                _measure_application_pod(failover, name, unchanged, new_writes[0].end, has_timeline=has_timeline)
            )
        else:
            results.append(PodReconnection(name, unchanged, worker_delays.get(name), "finished no job"))
    return PodReconnections(results)


def all_reconnect_within(limit: float) -> ComplaintMatcher[PodReconnections]:
    """Match if every pod wrote to the new primary within `limit` seconds of its first write, without a restart."""

    def complaints(results: PodReconnections) -> list[str]:
        if not results.reconnections:
            return ["there were no pods before the fault"]
        problems = []
        never_wrote = [f"{pod.name} ({pod.failure_reason})" for pod in results.reconnections if pod.seconds is None]
        if never_wrote:
            problems.append(f"these pods confirm no write although the new primary does: {', '.join(never_wrote)}")
        for pod in results.reconnections:
            if pod.seconds is not None and pod.seconds > limit:
                problems.append(f"{pod.name} first wrote {pod.seconds:.1f} s after the new primary took over")
        problems += [f"{pod.name} was restarted" for pod in results.reconnections if not pod.not_restarted]
        return problems

    return without_complaints(f"a write by every pod within {limit:g} s, without a restart", complaints)


def _measure_application_pod(
    failover: PostgresFailover, pod_name: str, not_restarted: bool, takeover_time: float, *, has_timeline: bool = True
) -> PodReconnection:
    """Measure how long after the takeover an application pod made its first sale on the new primary.

    `has_timeline` says whether responses name the PostgreSQL timeline that stored the sale. If they do not, a sale
    counts if it began after the fault and ended after the takeover.
    """
    traffic = failover.traffic
    pod_names = traffic.running_probes.addressed_pods
    position = pod_names.index(pod_name)
    sales = [sale for sale in traffic.attempts(INSTANCES) if sale.seq % len(pod_names) == position]
    sales += [sale for sale in traffic.attempts(traffic.leading) if sale.instance == pod_name]
    confirmed = [sale for sale in sales if sale.ok]
    old_timeline = failover.before.timeline
    if has_timeline:
        write_times = [sale.end for sale in confirmed if int(sale.timeline or "0", 16) > old_timeline]
    else:
        write_times = [
            sale.end for sale in confirmed if sale.start >= failover.injected_at and sale.end >= takeover_time
        ]
    delay = max(0.0, min(write_times) - takeover_time) if write_times else None
    errors = [sale.error for sale in sales if not sale.ok and sale.end >= takeover_time]
    return PodReconnection(pod_name, not_restarted, delay, errors[-1] if errors else "no response")


def _measure_worker_delays(system: Shop, failover: PostgresFailover) -> dict[str, float]:
    """Return, by worker pod, the seconds from the new primary's first write to the next job that the pod finished."""
    traffic = failover.traffic
    rows = system.stored_data.query(
        _FIRST_WRITE_SQL.format(table=system.database.table), [traffic.ledger, f"{failover.before.timeline:08X}"]
    )
    if not rows or rows[0]["at"] is None:
        raise Unknown(
            "the time of the failover is unknown: the new primary has stored none of holdfast's direct writes"
        )
    first_write = str(rows[0]["at"])
    jobs = system.stored_data.query(_FIRST_JOBS_SQL, [first_write, store_of(traffic).shop.tenant_id, first_write])
    return {str(row["worker"]): float(row["seconds"]) for row in jobs}
