"""The health pages: what each instance of the application says of itself and of what it works with."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from functools import partial
from typing import Any, ClassVar

from holdfast import (
    ComplaintMatcher,
    Deadline,
    HttpResponse,
    Pod,
    ScenarioFaults,
    World,
    expect,
    format_value,
    without_complaints,
)
from holdfast.plugin.checks import TimedResponses
from holdfast_examples.jewelry_shop.binding.shop import Shop, shop_of, workers_in

_ANSWER_S = 3.0  # seconds for one page, as promised
_ASKED_S = 5.0  # seconds until a question is given up: a page that is late shall be seen to be late
_PAGES = ("/health/", "/health/live/", "/health/startup/", "/health/ready/", "/health/detailed/")
# By the profile's words: the application's own for what it works with, and ours.
_CHECKS = {"database": "database", "cache": "cache", "background worker": "celery"}
NAMES = {"database": "database", "cache": "cache", "background worker": "workers"}
_WELL = ("ok", "healthy")
# The queue lives in the cache: without it nobody can know whether the workers answer.
_WITH = {"cache": {"cache", "background worker"}}


@dataclass(frozen=True, slots=True)
class Pages:
    """All health pages of one instance, asked at one moment."""

    pod: str
    answers: Mapping[str, HttpResponse]

    def __str__(self) -> str:
        return f"{self.pod} {'/'.join(str(answer.status) for answer in self.answers.values())}"


@dataclass(frozen=True, slots=True)
class HealthPages(TimedResponses):
    """What all ready instances say, and what is true beside it."""

    late_headline: ClassVar[str] = "A status page is missing or late"
    pages: Sequence[Pages]
    version: str  # empty: none is configured
    workers: Sequence[str]  # instances that are ready
    detailed: bool = True  # the door health_details

    def __str__(self) -> str:
        return ", ".join(map(str, self.pages)) or "nobody"

    def late_or_failed(self, limit: float) -> Sequence[str]:
        """See Answers: what a page says is another question."""
        pages = [(one.pod, path, answer) for one in self.pages for path, answer in one.answers.items()]
        silent = [f"{pod}: {path} {answer.error}" for pod, path, answer in pages if answer.error]
        slow = [f"{pod}: {path} took {one.seconds:.1f} s" for pod, path, one in pages if one.seconds > limit]
        return [*silent, *slow] if pages else ["no instance of the application is ready to be asked"]


def ask_all(system: Shop, instances: Sequence[Pod] = ()) -> HealthPages:
    """Every ready instance (or each of those given) is asked for each of its pages."""
    pods = instances or system.parts.ready_pods("application")
    with ThreadPoolExecutor(max_workers=max(1, len(pods))) as pool:  # a page with a missing part takes its time
        pages = list(pool.map(lambda pod: _pages_of(system, pod), pods))
    workers = [pod.name for pod in system.parts.ready_pods("background worker")]
    version = system.configured(system.own.version) if system.own.version else ""
    return HealthPages(pages, version, workers, system.own.health_details)


def look_up(world: World) -> HealthPages:
    """All pages of all instances, now."""
    return ask_all(shop_of(world))


def _pages_of(system: Shop, pod: Pod) -> Pages:
    way = system.instance(pod)
    return Pages(pod.name, {path: way.send("GET", path, within=_ASKED_S) for path in _PAGES})


def tells_the_truth(seconds: float = _ANSWER_S, missing: str = "") -> ComplaintMatcher[HealthPages]:
    """Matches pages with the agreed status and fields that call nothing missing but `missing`, each in time."""

    def complaints(health: HealthPages) -> list[str]:
        found = [] if health.pages else ["no instance of the application is ready to be asked"]
        for pages in health.pages:
            found += [f"{pages.pod}: {text}" for text in _of_instance(pages, health, seconds, missing)]
        return found

    promise = f"the {NAMES[missing]} called missing, and nothing else" if missing else "everything called well"
    return without_complaints(f"every health page with {promise}, within {seconds:g} s", complaints)


def _of_instance(pages: Pages, health: HealthPages, seconds: float, missing: str) -> list[str]:
    slow = [f"{path} took {answer.seconds:.1f} s" for path, answer in pages.answers.items() if answer.seconds > seconds]
    own, live, startup, ready, detailed = (pages.answers[path] for path in _PAGES)
    if not health.detailed:
        return [*slow, *_plain_pages(pages, health, missing)]
    wanted = {"status": "ok", "version": health.version or own.json_field("version"), "pod": pages.pod}
    found = _page(own, 200, wanted, ["environment"])
    found += _page(live, 200, {"status": "alive"}) + _page(startup, 200, {"status": "started"})
    return [*slow, *found, *_ready_page(ready, missing), *_detailed_page(detailed, missing, health.workers)]


def _plain_pages(pages: Pages, health: HealthPages, missing: str) -> list[str]:
    """Statuses, and what the detailed page calls well. The start-up page may fail while something is away."""
    own, live, startup, ready, detailed = (pages.answers[path] for path in _PAGES)
    wanted = [(own, 200), (live, 200), (ready, 503 if missing == "database" else 200)]
    wanted += [(detailed, 503)] if missing else [(detailed, 200), (startup, 200)]
    found = [
        f"{one.path} was answered {one.status or one.error} instead of {status}"
        for one, status in wanted
        if one.status != status
    ]
    if health.version and own.json_field("version") != health.version:
        found.append(f"{own.path}: version is {own.json_field('version')!r} instead of {health.version!r}")
    for part, name in _CHECKS.items():
        told = detailed.json_field(f"checks.{name}.status")
        if part == missing and told in (*_WELL, None):
            found.append(f"the {NAMES[part]} {_be(part, 'is', 'are')} away and called {format_value(told)}")
        elif part not in _WITH.get(missing, {missing}) and told not in _WELL:
            found.append(f"the {NAMES[part]} {_be(part, 'is', 'are')} called {format_value(told)}")
    named = workers_in(detailed.json_field("checks.celery") or {})
    if not missing and sorted(named) != sorted(health.workers):
        found.append(
            f"{detailed.path} names the workers {format_value(named)}, ready are {format_value(sorted(health.workers))}"
        )
    return found


def _page(answer: HttpResponse, status: int, wanted: Mapping[str, Any], others: Sequence[str] = ()) -> list[str]:
    """What differs from a status and exactly these fields, beside those whose value is not agreed."""
    if answer.error or answer.status != status:
        return [f"{answer.path} was answered {answer.status or answer.error} instead of {status}{_named(answer)}"]
    body = answer.body if isinstance(answer.body, dict) else {}
    found = [
        f"{answer.path}: {name} is {body.get(name)!r} instead of {value!r}"
        for name, value in wanted.items()
        if body.get(name) != value
    ]
    names = {*wanted, *others}
    return found + ([] if set(body) == names else [f"{answer.path} has the fields {format_value(sorted(body))}"])


def _named(answer: HttpResponse) -> str:
    """What a page calls missing, and why."""
    told = answer.json_field("checks") or answer.body
    parts = told.items() if isinstance(told, dict) else []
    bad = [
        f"{name} {part.get('status')} ({part.get('message') or part.get('reason')})"
        for name, part in parts
        if isinstance(part, dict) and part.get("status") != "ok"
    ]
    return f": {', '.join(bad)}" if bad else ""


def _ready_page(answer: HttpResponse, missing: str) -> list[str]:
    """Only the database decides whether an instance is ready; the cache is told of."""
    away = missing == "database"
    if away and answer.status == 200:
        return ["health page said ok while the database was away (readiness)"]
    status, word = (503, "not_ready") if away else (200, "ready")
    found = _page(answer, status, {"status": word}, ["database", "cache"])
    if found:
        return found
    database, cache = answer.json_field("database"), answer.json_field("cache")
    if away:
        return _unavailable(database, "database", "reason") + _well(cache, "cache")
    found = _well(database, "database")
    if database.get("writable") is not True or not isinstance(database.get("age_ms"), (int, float)):
        found.append(f"{answer.path} says of the database {database}")
    return found + (_unavailable(cache, "cache", "reason") if missing == "cache" else _well(cache, "cache"))


def _detailed_page(answer: HttpResponse, missing: str, workers: Sequence[str]) -> list[str]:
    if missing and answer.status == 200:
        return [f"health page said ok while the {NAMES[missing]} {_be(missing, 'was', 'were')} away"]
    status, word = (503, "unhealthy") if missing else (200, "healthy")
    found = _page(answer, status, {"status": word}, ["checks"])
    checks = answer.json_field("checks")
    if found or not isinstance(checks, dict) or set(checks) != set(_CHECKS.values()):
        return found or [f"{answer.path} tells of {checks} only"]
    for part, name in _CHECKS.items():
        if part == missing:
            found += _unavailable(checks[name], NAMES[part], "message")
        elif part not in _WITH.get(missing, ()):
            found += _well(checks[name], NAMES[part])
    named = checks["celery"].get("workers")
    if not missing and sorted(named or []) != sorted(workers):
        found.append(
            f"{answer.path} names the workers {format_value(named)}, ready are {format_value(sorted(workers))}"
        )
    return found


def _be(part: str, one: str, many: str) -> str:
    return many if part == "background worker" else one


def _well(told: Any, name: str) -> list[str]:
    status = told.get("status") if isinstance(told, dict) else None
    return [] if status == "ok" else [f"the {name} is called {format_value(told)}"]


def _unavailable(told: Any, name: str, why: str) -> list[str]:
    if not isinstance(told, dict) or told.get("status") != "unavailable":
        return [f"the {name} is away and is called {format_value(told)}"]
    return [] if told.get(why) else [f"it is not said why the {name} is away"]


def demand_truth(part: str, world: World, limit: float) -> None:
    """Raises Broken unless every instance calls exactly this part missing, in time, while it is away.

    All instances are asked, also those that are not ready. Raises Unknown when the part came back meanwhile.
    A look that is older than 3 s counts as failed, and the page may take 3 s: six are the least that can be promised.
    """
    system, faults = shop_of(world), ScenarioFaults(world)
    faults.prepare()
    pods = [pod for pod in system.parts.pods("application") if not pod.leaving]
    matcher = tells_the_truth(missing=part)

    def look(_: Deadline) -> HealthPages:
        return ask_all(system, pods)

    reason = f"The health pages do not tell that the {NAMES[part]} {_be(part, 'is', 'are')} away"
    world.eventually(look, matcher, limit, reason)
    for injection in faults.active():
        injection.fault.verify_injected(system.cluster, _ASKED_S)  # still away: the truth was told of the fault


def demand_well(world: World, within: float) -> None:
    """Ends the silence; raises Broken unless every page says that all is well `within` s after that."""
    ScenarioFaults(world).end_all()
    reason = "The health pages do not tell that everything is back"
    world.eventually(lambda _: ask_all(shop_of(world)), tells_the_truth(), within, reason)


def _demand_all_well(world: World, limit: float) -> None:
    """Of the pages that were looked up."""
    expect(world.things.get(HealthPages), tells_the_truth(limit), "A status page does not say that everything works")


_DEMANDS: Mapping[str, Callable[[World, float], None]] = {
    "everything works": _demand_all_well,
    "everything works again": demand_well,
    **{f"the {part} is missing": partial(demand_truth, part) for part in NAMES},
}
NEWS = tuple(_DEMANDS)  # what the pages may have to say, by the words of the features


def demand_news(world: World, news: str, limit: float) -> None:
    """Raises Broken unless every page of every instance says so in time, and nothing else."""
    _DEMANDS[news](world, limit)
