"""Valuations that were accepted while the cache, which has their queue, changed its master."""

from __future__ import annotations

from dataclasses import dataclass, replace

from holdfast import Broken, ComplaintMatcher, Unknown, World, attach_table, without_complaints
from holdfast.plugin.store import Failover, RecoveryBudget, budget
from holdfast.plugin.traffic import Traffic, start_traffic
from holdfast_examples.jewelry_shop.binding.background import stored_jobs
from holdfast_examples.jewelry_shop.binding.background.jobs import AcceptedJobs, is_finished_once
from holdfast_examples.jewelry_shop.binding.background.valuations import WORKER
from holdfast_examples.jewelry_shop.binding.customers import JOBS, order_valuations, store_of
from holdfast_examples.jewelry_shop.binding.shop import Shop, shop_of
from holdfast_examples.jewelry_shop.binding.sign_in.web_session import cache_causes

_FINISHED_BEFORE = 5  # jobs that must be finished before the fault: the background works at all


@dataclass(frozen=True, slots=True)
class MomentBefore:
    """The moment before the fault on the database's clock."""

    text: str


def keep_ordering(world: World, company: str) -> None:
    """The owner of a new shop orders valuations again and again, from now on until somebody ends it.

    Raises Broken unless the accepted ones are finished, some by each worker, before anything is broken.
    """
    system = shop_of(world)
    start_traffic(world, order_valuations(system, company))
    traffic, workers = world.traffic, [pod.name for pod in system.parts.ready_pods(WORKER)]

    def complaints(seen: AcceptedJobs) -> list[str]:
        done = [job.worker for job in seen.stored if job.done]
        idle = [f"{name} has finished nothing" for name in workers if name not in done]
        return [f"no accepted job is finished: {seen}"] if len(done) < _FINISHED_BEFORE else idle

    working: ComplaintMatcher[AcceptedJobs] = without_complaints("finished jobs of every worker", complaints)
    within = world.suite.limits.warm_up
    reason = "Work that was handed to the background is not done"
    try:
        world.eventually(lambda _: _read(system, traffic, stored_jobs.ALWAYS), working, within, reason)
    except Broken as broken:
        raise Broken(replace(broken.explanation, causes=cache_causes(system)), broken.timeline) from broken
    world.things.put(MomentBefore(stored_jobs.now(system)))


def demand_finished(world: World, limit: float) -> None:
    """Raises Broken unless every accepted job ends exactly once in time, and no other is found."""
    story, system, traffic = Failover.of(world), shop_of(world), world.traffic
    if story.store.name != system.cache.name:
        raise Unknown(f"what was broken tells nothing of this: {story.injection.fault.target}")
    moment = world.things.get(MomentBefore).text
    story.await_end()
    journal = traffic.stop()
    if journal.interrupted:
        raise Unknown(f"the customer was interrupted: {journal.end_reason}")

    def look(_: object) -> AcceptedJobs:
        work = _read(system, traffic, moment)
        causes = [] if all(job.done for job in work.stored) else cache_causes(system)
        return replace(work, fault=story.fault, causes=causes)

    reason = f"Accepted work was not finished exactly once within {limit:g} s"
    work = world.eventually(look, is_finished_once(limit), limit, reason)
    demand_other_master(story, system)
    slowest = max((job.seconds or 0.0 for job in work.stored), default=0.0)
    rows = [("bar", str(_bar(system))), ("work", str(work)), ("slowest", f"{slowest:.1f} s")]
    attach_table("Accepted work", ["figure", "value"], rows)


def demand_other_master(story: Failover, system: Shop) -> None:
    """Raises Unknown when the cache did not change its master: then nothing was tried."""
    view = system.cache.view()
    if view.master is None or view.master.pod.name == story.leader.name:
        raise Unknown(f"the cache did not change its master while work was accepted: {view}")


def _bar(system: Shop) -> RecoveryBudget:
    """What the live settings allow."""
    settings = system.cluster.get("configmaps", system.own.settings, system.namespace).get("data", {})
    after, every = float(settings.get("JOB_RESEND_AFTER_S", 10)), float(settings.get("JOB_RESEND_EVERY_S", 5))
    resend = [("broker reconnect", 5.0), ("JOB_RESEND_AFTER_S", after), ("JOB_RESEND_EVERY_S", every)]
    takeover = ("cache takeover", system.cache.takeover().seconds)
    return budget("queue after cache failover", takeover, *resend, ("backlog", 15))


def _read(system: Shop, traffic: Traffic, moment: str) -> AcceptedJobs:
    return AcceptedJobs(traffic.run.attempts(JOBS), stored_jobs.read(system, store_of(traffic), moment), 0.0)
