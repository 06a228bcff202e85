"""Controls for the autoscaler, from the start of a load spike until it has scaled back to minReplicas."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from types import SimpleNamespace
from typing import Any

from holdfast.checks.autoscaler.autoscaler import HpaRules
from holdfast.checks.autoscaler.load_peak import LoadPeak
from holdfast.checks.autoscaler.manual_scaling import ManualScale
from holdfast.checks.autoscaler.samples import ScalingSample
from holdfast.faults.base import Injection
from holdfast_examples.jewelry_shop.binding.customers import ITEM_READS
from holdfast_examples.jewelry_shop.binding.settings import JewelryShopSettings
from support.tests.checks.test_autoscaler import (
    FRESH,
    GROWN,
    HPA,
    LOAD_PEAK,
    PLAN,
    POD,
    SAMPLE,
    SETTINGS,
    VIEW,
    attempt,
)
from support.tests.controls.control import Control, looked_at, thing
from support.tests.fakes.shop_profile import SHOP

_NEVER: Any = None  # what no step of these sentences looks at
_INJECTION = Injection(_NEVER, "", "", "", "before", "after", "ended")
_LOAD: Any = SimpleNamespace(plan=PLAN)


def _system(pods: str = "30") -> Any:
    """Return a fake system with a quota of `pods` pods, of which 19 are in use."""
    figures = {"spec": {"hard": {"pods": pods}}, "status": {"used": {"pods": "19"}}}
    cluster = SimpleNamespace(list=lambda kind, _: [figures] if kind == "resourcequotas" else [])
    return SimpleNamespace(
        profile=SHOP, own=JewelryShopSettings(**SHOP.own), cluster=cluster, namespace="shop", responses_name_pod=True
    )


_SYSTEM = _system()
_BUSY = replace(SAMPLE, use=GROWN.use, required=5)  # as much to do as for five
_CROWDED = replace(GROWN, living=list("abcdef"))
_ROOMY = replace(GROWN, desired=6, living=list("abcdef"), ready=list("abcdef"))


def sampler(samples: Sequence[ScalingSample], now: ScalingSample = SAMPLE) -> Any:
    """Return a fake sampler with this history, whose every new sample is `now`."""
    later = replace(now, at=float("inf"))
    return SimpleNamespace(samples=samples, take_sample=lambda: later, answered=frozenset())


def every_second(since: int, until: int, sample: ScalingSample) -> list[ScalingSample]:
    """Return a copy of the sample for each second from `since` to `until`."""
    return [replace(sample, at=float(at)) for at in range(since, until)]


def customers(*, good: int = 1200, late: float = 0.0) -> list[Any]:
    """Return 1200 requests at ten per second, of which the first `good` succeeded."""
    return [attempt(at / 10, good=at < good, by="de"[at % 2], late=late) for at in range(1200)]


def story(
    samples: Sequence[ScalingSample],
    now: ScalingSample = SAMPLE,
    looks: Sequence[Any] = (),
    reached: float | None = None,
) -> LoadPeak:
    """A rush from 10 s to 80 s in which so much was seen."""
    found = list(looks) or customers()
    journal = SimpleNamespace(
        marks={"before": 0.0},
        rates={ITEM_READS: 10.0},
        planned_rates={ITEM_READS: 10.0},
        attempts=lambda _: found,
        interrupted=False,
        end_reason="over",
    )
    run = SimpleNamespace(attempts=lambda: found, to_suite_time=lambda moment: moment)
    traffic: Any = SimpleNamespace(run=run, stop=lambda: journal, leading=ITEM_READS)
    before, loads = frozenset("abc"), [_LOAD]
    rush = LoadPeak(_SYSTEM, traffic, SETTINGS, 0.05, sampler(samples, now), before, loads, 10.0, 80.0)
    rush.result, rush.injection, rush.scaled_down_at = LOAD_PEAK.result, _INJECTION, reached
    return rush


def _in(system: Any, rush: LoadPeak) -> LoadPeak:
    return replace(rush, system=system)


def grown(largest: ScalingSample = GROWN, since: int = 40) -> list[ScalingSample]:
    """Return samples of three overloaded pods that scale up to `largest` at second `since`."""
    return [*every_second(5, since, _BUSY), *every_second(since, 80, largest)]


def shrunk(*between: ScalingSample, last: ScalingSample = SAMPLE) -> list[ScalingSample]:
    """Return samples that scale up, pass through `between` after the load spike, and are `last` from 100 s on."""
    falling = [*every_second(80, 95, replace(GROWN, desired=4)), *between]
    return [*grown(), *falling, *every_second(100, 140, SAMPLE), replace(last, at=140.0)]


_REST = story(shrunk(), reached=100.0)
_UP_AGAIN = story(shrunk(replace(GROWN, at=95.0)), reached=100.0)
_TOO_SMALL = story(shrunk(last=replace(SAMPLE, living=["a", "b"], ready=["a", "b"])), reached=100.0)
_OLD = replace(FRESH, ages={"a": 8.0, "b": 61.0})

CONTROLS: dict[str, Control] = {
    "sight of the autoscaler": looked_at(
        "autoscaler.read_pod_metrics",
        FRESH,
        _OLD,
        HpaRules(VIEW, SHOP),
        **{"installation.cluster.get": HPA, "installation.parts.ready_pods": [POD, replace(POD, name="b")]},
    ),
    "size set by hand": thing(ManualScale(6, 0.0, sampler([])), ManualScale(6, 0.0, sampler([], _ROOMY))),
    "growth": thing(story(grown()), story(grown(_BUSY))),
    "speed of growth": thing(story(grown()), story(grown(since=71))),
    "largest size": thing(story(grown()), story(grown(_CROWDED))),
    "room for the largest size": thing(story(grown()), _in(_system("19"), story(grown(replace(GROWN, living=["a"]))))),
    "new instances": thing(story(grown()), story(grown(), looks=[replace(look, instance="d") for look in customers()])),
    "extra instances": thing(story(shrunk()), story(shrunk(), now=GROWN)),
    "smallest size": thing(_REST, _TOO_SMALL),
    "direction of the size": thing(_REST, _UP_AGAIN),
    "requests during growth": thing(_REST, story(shrunk(), looks=customers(good=1198))),
    "answers during growth": thing(_REST, story(shrunk(), looks=customers(late=2.0))),
}
