"""Open-loop load that ramps up: requests start on schedule, however slow the responses are."""

from __future__ import annotations

from math import inf
from statistics import fmean, median

from hamcrest import equal_to

from holdfast.base.errors import Unknown
from holdfast.base.progress import Steps
from holdfast.checks.served import Served
from holdfast.clusters import load_generator
from holdfast.faults.load import Rush
from holdfast.observer.load import LoadResult, LoadRun
from holdfast.report.attach import attach_table
from holdfast.scenario.injection.injector import injector
from holdfast.scenario.traffic.response_times import NORMAL, answers_of
from holdfast.scenario.world import World

_STARTING_S = 60.0  # seconds for the generator to start and to end beside the load itself


def ramp_up(world: World, number: int) -> Served:
    """Ramps the load up to `number` clients and returns when it has ended.

    Raises Unknown when the generator did not keep its schedule.
    """
    system, ready = world.installation, injector(world)
    generator = load_generator.provide(system.cluster, system.profile.observer, Steps())
    load = LoadRun(system.cluster, system.crowd(number), generator, system.run)
    rush = ready.inject(Rush(system.namespace, load), [], [])
    within = load.plan.seconds + _STARTING_S
    world.eventually(lambda _: load.over(), equal_to(True), within, "The crowd must go again", must_take_it=True)
    result = load.read()
    ready.end(rush)
    return served_under(result, load.plan.seconds, load.plan.grows)


def served_under(result: LoadResult, seconds: float, grows: float = 0.0) -> Served:
    """Latency and errors, timed from each request's scheduled start; also attached to the step.

    The peak, from `grows` seconds on, is judged separately too, so that the quiet start cannot hide it.
    """
    verdict = result.judge()
    if verdict.kind == "invalid":
        raise Unknown(f"the load generator did not keep its schedule: {verdict.reason}")
    answers_of("a growing crowd", NORMAL, result.attempts).attach()
    failed = [one.error for one in result.attempts if not one.ok]
    waited = sorted(one.end - one.planned for one in result.attempts if one.ok) or [inf]
    p95, p99 = (waited[int(len(waited) * share)] for share in (0.95, 0.99))
    grown = min(one.planned for one in result.attempts) + grows
    at_peak = sorted(one.end - one.planned for one in result.attempts if one.ok and one.planned >= grown) or [inf]
    peak = at_peak[int(len(at_peak) * 0.95)]
    figures = {"on average": fmean(waited), "95 % within": p95, "99 % within": p99, "95 % at the peak within": peak}
    rows = [(name, f"{value * 1000:.0f} ms") for name, value in figures.items()]
    rows += [
        ("failed", f"{len(failed) / result.planned:.1%}"),
        ("a second", f"{len(waited) / seconds:.0f} answers"),
    ]
    attach_table("Latency and errors under the load ramp", ["figure", "value"], rows)
    told = [f"{failed.count(text)} x {text}" for text in sorted(set(failed))]
    half = f"half of them took up to {median(waited):.2f} s"  # distinguishes a few slow pages from a slow website
    # needed=0: result.judge() has checked the sample size.
    return Served(len(result.attempts), len(failed), told, max(p95, peak), needed=0, causes=[half])
