"""The others while one background worker hangs: do they finish what is ordered meanwhile?"""

from __future__ import annotations

import time
from datetime import datetime, timedelta

from holdfast import Deadline, Unknown, World
from holdfast_examples.common.binding import shared_faults
from holdfast_examples.jewelry_shop.binding.background import stored_jobs
from holdfast_examples.jewelry_shop.binding.background.jobs import JobsMeanwhile, go_on
from holdfast_examples.jewelry_shop.binding.customers import store_of
from holdfast_examples.jewelry_shop.binding.shop import shop_of

_LONGEST_PAUSE_S = 15.0  # seconds in which the others must have finished something: the promise for one valuation
_FINISHED_S = 50.0  # seconds until also the work that the hanging worker had taken is finished (bar B9)
_SHARE = 0.5  # of the orders that were planned: fewer accepted ones say nothing of the others' work


def demand_others_went_on(world: World) -> None:
    """Raises Broken unless the other workers went on until now; ends the orders and waits for all that was ordered."""
    hung, system, store = shared_faults.latest_hang(world), shop_of(world), store_of(world.traffic)
    until = datetime.fromisoformat(stored_jobs.now(system))  # the database's clock, as in what is stored of each job
    since = until - timedelta(seconds=time.monotonic() - hung.at)
    attempts = world.traffic.stop().attempts(world.traffic.leading)
    accepted = sum(one.ok for one in attempts)
    if accepted < _SHARE * len(attempts) or not attempts:
        raise Unknown(f"only {accepted} of {len(attempts)} valuations were accepted")

    def look(_: Deadline) -> JobsMeanwhile:
        return JobsMeanwhile(hung.pod.name, since, until, accepted, stored_jobs.read(system, store))

    reason = "Background work did not go on while one worker was hanging"
    seen = world.eventually(look, go_on(_LONGEST_PAUSE_S), _FINISHED_S, reason)
    world.remarks.append(f"while {hung.pod.name} was hanging: {seen}")
