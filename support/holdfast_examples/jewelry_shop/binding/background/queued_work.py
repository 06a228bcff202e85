"""Checks that stock valuation jobs survive a failover of the cache (Redis), which holds their queue."""

from __future__ import annotations

from dataclasses import dataclass, replace

from holdfast import Broken, ComplaintMatcher, Unknown, World, attach_table, without_complaints
from holdfast.plugin.store import Failover, RecoveryBudget, budget
from holdfast.plugin.traffic import Traffic, start_traffic
from holdfast_examples.jewelry_shop.binding.background import stored_jobs
from holdfast_examples.jewelry_shop.binding.background.jobs import AcceptedJobs, is_finished_once
from holdfast_examples.jewelry_shop.binding.background.valuations import WORKER
from holdfast_examples.jewelry_shop.binding.customers import JOBS, start_valuation_requests, store_of
from holdfast_examples.jewelry_shop.binding.shop import Shop, shop_of
from holdfast_examples.jewelry_shop.binding.sign_in.web_session import cache_connection_problems

_MIN_JOBS_BEFORE_FAULT = 5  # finished jobs, to show that the workers function at all
_CONNECT_S = 10.0  # for a worker that has just started


@dataclass(frozen=True, slots=True)
class TimeBeforeFault:
    """A timestamp from just before the fault, on the database's clock."""

    text: str


def start_valuation_traffic(world: World, company: str) -> None:
    """Create a shop, and start traffic that keeps requesting stock valuation jobs for it.

    Raise Broken unless every worker finishes some of them during the warm-up, before any fault.
    """
    system = shop_of(world)
    start_traffic(world, start_valuation_requests(system, company))
    traffic, workers = world.traffic, [pod.name for pod in system.parts.ready_pods(WORKER)]

    def complaints(work: AcceptedJobs) -> list[str]:
        finished_by = [job.worker for job in work.stored if job.done]
        idle = [f"{name} has not finished any job" for name in workers if name not in finished_by]
        return [f"too few jobs have finished: {work}"] if len(finished_by) < _MIN_JOBS_BEFORE_FAULT else idle

    working: ComplaintMatcher[AcceptedJobs] = without_complaints("every worker has finished a job", complaints)
    within = world.suite.limits.warm_up
    reason = "Background jobs do not get finished, even before any fault"
    try:
        world.eventually(lambda _: _read_jobs(system, traffic, stored_jobs.BEFORE_ALL_JOBS), working, within, reason)
    except Broken as broken:
        raise Broken(replace(broken.explanation, causes=cache_connection_problems(system)), broken.timeline) from broken
    world.things.put(TimeBeforeFault(stored_jobs.database_time(system)))


def require_workers_connected(world: World) -> None:
    """Raise Broken unless every worker pod has a connection to the cache's primary, which holds the queue."""
    connected: ComplaintMatcher[list[str]] = without_complaints("a connection from every background worker", list)
    reason = "A background worker is not connected to its queue"
    world.eventually(lambda _: cache_connection_problems(shop_of(world), [WORKER]), connected, _CONNECT_S, reason)


def assert_accepted_jobs_finished(world: World, limit: float) -> None:
    """Raise Broken unless every job accepted around a cache failover finishes exactly once within `limit` seconds.

    The database must not have any other job of the shop.
    """
    failover, system, traffic = Failover.of(world), shop_of(world), world.traffic
    if failover.store.name != system.cache.name:
        raise Unknown(f"this step needs a fault in the cache, but the fault hit {failover.injection.fault.target}")
    fault_time = world.things.get(TimeBeforeFault).text
    failover.await_end()
    journal = traffic.stop()
    if journal.interrupted:
        raise Unknown(f"the probe that submits jobs was interrupted: {journal.end_reason}")

    def poll(_: object) -> AcceptedJobs:
        work = _read_jobs(system, traffic, fault_time)
        causes = [] if all(job.done for job in work.stored) else cache_connection_problems(system)
        return replace(work, fault_time=failover.fault_started_at, causes=causes)

    reason = f"Accepted background jobs did not all finish exactly once within {limit:g} s"
    work = world.eventually(poll, is_finished_once(limit), limit, reason)
    require_cache_failover(failover, system)
    slowest = max((job.seconds or 0.0 for job in work.stored), default=0.0)
    rows = [
        ("recovery budget", str(_queue_recovery_budget(system))),
        ("jobs", str(work)),
        ("slowest", f"{slowest:.1f} s"),
    ]
    attach_table("Accepted work", ["figure", "value"], rows)


def require_cache_failover(failover: Failover, system: Shop) -> None:
    """Raise Unknown unless the cache has a new primary, because otherwise no failover was tested."""
    view = system.cache.view()
    if view.master is None or view.master.pod.name == failover.primary.name:
        raise Unknown(f"the cache did not fail over to a new primary while jobs were being submitted: {view}")


def _queue_recovery_budget(system: Shop) -> RecoveryBudget:
    """Return how long the job queue may take to recover from a cache failover, given the live settings."""
    settings = system.cluster.get("configmaps", system.own.settings, system.namespace).get("data", {})
    after, every = float(settings.get("JOB_RESEND_AFTER_S", 10)), float(settings.get("JOB_RESEND_EVERY_S", 5))
    resend = [("broker reconnect", 5.0), ("JOB_RESEND_AFTER_S", after), ("JOB_RESEND_EVERY_S", every)]
    failover = ("cache failover", system.cache.takeover().seconds)
    return budget("queue after cache failover", failover, *resend, ("backlog", 15))


def _read_jobs(system: Shop, traffic: Traffic, fault_time: str) -> AcceptedJobs:
    """Return the job requests sent so far and the stored jobs, whose durations exclude time before `fault_time`."""
    return AcceptedJobs(traffic.run.attempts(JOBS), stored_jobs.read_jobs(system, store_of(traffic), fault_time), 0.0)
