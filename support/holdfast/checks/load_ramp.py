"""Open-loop load that ramps up: requests start on schedule, however slow the responses are."""

from __future__ import annotations

from math import inf
from statistics import fmean, median

from hamcrest import equal_to

from holdfast.base.errors import Unknown
from holdfast.checks.served import RequestStatistics
from holdfast.facts.attach import attach_table
from holdfast.facts.metrics import NORMAL
from holdfast.observer.load import LoadResult
from holdfast.scenario.injection.injector import injector
from holdfast.scenario.traffic.response_times import summarise_response_times
from holdfast.scenario.world import World

_GENERATOR_OVERHEAD_S = 60.0  # for the load generator to start and stop


def ramp_up(world: World, clients: int) -> RequestStatistics:
    """Ramp the load up to this many clients, wait until it ends, and return the request statistics.

    Raise Unknown if the load generator fell behind its schedule.
    """
    system, fault_injector = world.installation, injector(world)
    plan = system.load_plan(clients)
    fault, load = system.platform.faults.generate_load(system.profile, plan, system.run)
    injection = fault_injector.inject(fault, [], [])
    within = plan.seconds + _GENERATOR_OVERHEAD_S
    world.eventually(
        lambda _: load.has_finished(), equal_to(True), within, "The load test did not end in time", must_take_it=True
    )
    result = load.read()
    fault_injector.end(injection)
    return summarize_load(result, plan.seconds, plan.grows)


def summarize_load(result: LoadResult, seconds: float, grows: float = 0.0) -> RequestStatistics:
    """Compute the latency and errors of a load test that lasted `seconds`, and attach them to the report.

    Latency counts from each request's scheduled start. The peak, which begins after `grows` seconds, is also judged
    separately, so that the quiet start cannot hide it.
    """
    verdict = result.judge()
    if verdict.kind == "inconclusive":
        raise Unknown(f"the load generator did not keep its schedule: {verdict.reason}")
    summarise_response_times("a growing crowd", NORMAL, result.attempts).attach()
    failed = [attempt.error for attempt in result.attempts if not attempt.ok]
    latencies = sorted(attempt.end - attempt.planned for attempt in result.attempts if attempt.ok) or [inf]
    p95, p99 = (latencies[int(len(latencies) * share)] for share in (0.95, 0.99))
    peak_start = min(attempt.planned for attempt in result.attempts) + grows
    at_peak = sorted(
        attempt.end - attempt.planned for attempt in result.attempts if attempt.ok and attempt.planned >= peak_start
    ) or [inf]
    peak_p95 = at_peak[int(len(at_peak) * 0.95)]
    figures = {
        "on average": fmean(latencies),
        "95 % within": p95,
        "99 % within": p99,
        "95 % at the peak within": peak_p95,
    }
    rows = [(name, f"{value * 1000:.0f} ms") for name, value in figures.items()]
    rows += [
        ("failed", f"{len(failed) / result.planned:.1%}"),
        ("a second", f"{len(latencies) / seconds:.0f} answers"),
    ]
    attach_table("Latency and errors under the load ramp", ["figure", "value"], rows)
    errors = [f"{failed.count(text)} x {text}" for text in sorted(set(failed))]
    # The median distinguishes a few slow pages from a slow website.
    median_note = f"the median response time was {median(latencies):.2f} s"
    # needed=0: result.judge() has checked the sample size.
    return RequestStatistics(
        len(result.attempts), len(failed), errors, max(p95, peak_p95), needed=0, causes=[median_note]
    )
