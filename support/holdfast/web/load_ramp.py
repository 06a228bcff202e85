"""A crowd of customers that grows: each comes when he comes, whatever the others get."""

from __future__ import annotations

from math import inf
from statistics import fmean, median

from hamcrest import equal_to

from holdfast.base.progress import Steps
from holdfast.base.waiting import Unknown
from holdfast.checks.served import Served
from holdfast.clusters import load_generator
from holdfast.faults.load import Rush
from holdfast.observer.load import LoadResult, LoadRun
from holdfast.report.attach import attach_table
from holdfast.scenario.fault_injection import injector
from holdfast.scenario.traffic import NORMAL, answers_of
from holdfast.scenario.world import World

_STARTING_S = 60.0  # seconds for the generator to start and to end beside the load itself


def come(world: World, number: int) -> Served:
    """More and more customers until there are so many; returns when they have gone.

    Raises Unknown when they did not come as planned: then nothing is known of so many.
    """
    system, ready = world.installation, injector(world)
    generator = load_generator.provide(system.cluster, system.profile.observer, Steps())
    load = LoadRun(system.cluster, system.crowd(number), generator, system.run)
    rush = ready.inject(Rush(system.namespace, load), [], [])
    within = load.plan.seconds + _STARTING_S
    world.eventually(lambda _: load.over(), equal_to(True), within, "The crowd must go again", must_take_it=True)
    result = load.read()
    ready.end(rush)
    return what_they_got(result, load.plan.seconds, load.plan.grows)


def what_they_got(result: LoadResult, seconds: float, grows: float = 0.0) -> Served:
    """Their figures, counted from the moment at which each was to come; attached to the step, too.

    The peak, after the crowd has grown for so many seconds, is also judged alone: a quiet beginning must not hide it.
    """
    verdict = result.judge()
    if verdict.kind == "invalid":
        raise Unknown(f"the crowd did not come as planned: {verdict.reason}")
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
        ("turned away", f"{len(failed) / result.planned:.1%}"),
        ("a second", f"{len(waited) / seconds:.0f} answers"),
    ]
    attach_table("What the crowd got", ["figure", "value"], rows)
    told = [f"{failed.count(text)} x {text}" for text in sorted(set(failed))]
    half = f"half of them took up to {median(waited):.2f} s"  # tells a few slow pages from a slow website
    # That they were enough is known by now.
    return Served(len(result.attempts), len(failed), told, max(p95, peak), needed=0, causes=[half])
