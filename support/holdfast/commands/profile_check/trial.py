"""`holdfast profile check` tries a profile from where the observer stands: it signs in and asks, and writes nothing."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field, replace
from functools import partial
from itertools import takewhile

from holdfast.base.errors import AccessDenied, Refusal, Unknown, explanation_of
from holdfast.base.explanation import complaint_text
from holdfast.base.limits import Limits
from holdfast.base.settings import settings_from
from holdfast.base.waiting import Deadline
from holdfast.checks.web import outside
from holdfast.checks.web.generic_system import GenericSystem
from holdfast.checks.web.observer_blocked import refuse_if_blocked
from holdfast.checks.web.pages import open_page, wrong_with
from holdfast.clients.sql import SqlError
from holdfast.clusters.base import ClusterProvider
from holdfast.commands.profile_check.check import Checked
from holdfast.discovery.namespace import Namespace
from holdfast.failover.base_store import any_store_of
from holdfast.failover.led_store import LedStore
from holdfast.findings import rules
from holdfast.findings.finding import Finding
from holdfast.journeys import script
from holdfast.journeys.customer import Customer, explain_wrong_answer
from holdfast.journeys.destination import uploaded, uploads_of
from holdfast.kube import ApiError, Cluster
from holdfast.observer import agents
from holdfast.observer.install import NAMESPACE, NotInstalled
from holdfast.observer.observer import Observer, ObserverError, RespError
from holdfast.profiles import Profile, sentences
from holdfast.profiles.actions import placeholders
from holdfast.profiles.live import completed
from holdfast.profiles.website import Web
from holdfast.report.redaction import redact
from holdfast.runner.equipment import source_of_pods
from holdfast.scenario.guards.safety import LOOK_S
from holdfast.scenario.guards.stop_conditions import StopConditions
from holdfast.scenario.suite import FaultSession, Lazy, Suite
from holdfast.scenario.world import World

_AT_ONCE = 16  # subjects
_BEGIN_S = 4.0  # after which no further subject is tried: the whole check is to take ten
_NAMED = 5  # actions that were not tried
_NO_PAGE = (401, 403, 404)  # discover cannot know which paths are pages
_OF_PODS = (rules.INCOMPLETE, rules.OUTDATED_PODS)
TROUBLE = (ApiError, ObserverError, SqlError, Refusal, RespError, Unknown)


def about_observer(cluster: Cluster, platform: ClusterProvider, profile: Profile) -> list[str]:
    """What installing the observer costs, and a warning of an open one; nothing if the account cannot see that."""
    try:
        source = source_of_pods([profile], platform, cluster)
        return [agents.forecast(cluster, source, [completed(profile, cluster)]), *agents.open_observer(cluster)]
    except ApiError:
        return []


@dataclass(slots=True)
class _Asked:
    """What the stores have told, beside what was known without asking them."""

    around: Namespace | None
    findings: dict[str, Sequence[Finding]]
    primaries: dict[str, str] = field(default_factory=dict)


def observer_for(cluster: Cluster, platform: ClusterProvider, profile: Profile) -> Observer | str:
    """Installs the observer if need be; or why there is none. It is waited for only while a node is starting it."""
    try:
        observer = Observer(cluster, "check", [completed(profile, cluster)])
        source = source_of_pods([profile], platform, cluster)
        observer.ensure(source, Limits().scaled(settings_from().patience).observer_ready, hasty=True)
        observer.ask_dns("localhost")
    except (ApiError, NotInstalled, ObserverError) as error:
        return explanation_of(error).headline.rstrip(".")
    return observer


def tried(checked: Checked, cluster: Cluster, platform: ClusterProvider, observer: Observer | str) -> Checked:
    """With what each store, website and stop condition of the profile has answered."""
    return _with_stop_conditions(_with_subjects(checked, cluster, platform, observer), cluster, observer)


def _with_stop_conditions(checked: Checked, cluster: Cluster, observer: Observer | str) -> Checked:
    if checked.profile is None or not checked.profile.stop_when:
        return checked
    if isinstance(observer, str) or checked.asleep:
        why = "it is asleep" if checked.asleep else observer
        return replace(checked, tried=[*checked.tried, f"The stop conditions were not tried: {why}."])
    readings = StopConditions(checked.profile, cluster, lambda: observer).tried()
    wrong = [
        redact(f"stop_when: {one}, so a run would break nothing\n    {one.detail}") for one in readings if one.trips
    ]
    well = [f"  {one}" for one in readings if not one.trips]
    lines = [f"Stop conditions that would let a run go on, read from the namespace {NAMESPACE}:", *well] if well else []
    return replace(checked, differences=[*checked.differences, *wrong], tried=[*checked.tried, *lines])


def _with_subjects(checked: Checked, cluster: Cluster, platform: ClusterProvider, observer: Observer | str) -> Checked:
    profile = checked.profile
    web = profile.web.items() if profile else ()
    sites = [name for name, site in web if site.actions or (profile and "web" in profile.promises)]
    if profile is None or not (subjects := [*profile.stores, *sites]):
        return checked
    if why := "it is asleep" if checked.asleep else observer if isinstance(observer, str) else "":
        return replace(checked, tried=[f"Not tried, so nothing is known of passwords, ports and pages: {why}."])
    assert isinstance(observer, Observer)
    suite = Suite(settings_from(), profile, cluster, platform, Limits(), Lazy(lambda: observer), Lazy(no_faults))
    asked = _Asked(checked.around, dict(checked.findings))
    reachable = [name for name in subjects if name not in checked.unreachable]
    with ThreadPoolExecutor(_AT_ONCE) as pool:
        answers = pool.map(partial(_try, suite, Deadline(_BEGIN_S), asked), reachable)
        results = dict(zip(reachable, answers, strict=True))
    done = {name: result for name, result in results.items() if result is not None}
    wrong = []
    for name, (complaints, _) in done.items():
        for text in map(complaint_text, complaints):
            if text not in checked.differences:
                wrong.append(f"{name}: {text}")
    lines = [f"Signed in and asked, from the namespace {NAMESPACE}:"]
    lines += [f"  {name}: {told}" for name, (texts, told) in done.items() if not texts]
    lines += [f"  {len(results) - len(done)} more were not tried, for want of time"] if results != done else []
    lines += [f"  {name}: not tried until its `writes_to` is corrected" for name in checked.unreachable]
    answered = {name for name, (texts, _) in done.items() if not texts}
    warnings = [] if answered == set(subjects) else checked.warnings
    differences, lines = [*checked.differences, *wrong], lines if lines[1:] else []
    checked = replace(checked, primaries=asked.primaries, findings=asked.findings)
    return replace(checked, differences=differences, tried=lines, warnings=warnings)


def no_faults() -> FaultSession:
    """For a Suite that only asks."""
    raise Unknown("a check of the profile breaks nothing")


def _try(suite: Suite, deadline: Deadline, asked: _Asked, subject: str) -> tuple[Sequence[str], str] | None:
    """What is wrong, and else what was found; None when its turn came too late."""
    if deadline.over:
        return None
    world = World(suite, "check", subject)
    system = world.installation = GenericSystem(world)
    try:
        if subject in suite.profile.web:
            return _try_site(system)
        store = any_store_of(system, suite.profile.stores[subject].noun)
        if wrong := store.try_out():
            return wrong, ""
        if isinstance(store, LedStore):
            asked.primaries[subject] = store.leading()
        if asked.around:
            store.around = asked.around
        incomplete = (one for one in asked.findings.get(subject, ()) if one.rule in _OF_PODS)
        asked.findings[subject] = [*incomplete, *store.findings(Deadline(LOOK_S))]
    except TROUBLE as error:
        return [_without_title(error)], ""
    return [], f"{asked.primaries[subject]} leads" if subject in asked.primaries else "every member answers"


def _without_title(error: Exception) -> str:
    """Return an error as an item of the list. The headline of a store's rejected login would only repeat its name."""
    if isinstance(error, AccessDenied) and error.store:
        return _as_list_item("\n".join(str(entry) for entry in error.explanation.entries()))
    return _as_list_item(str(error))


def _as_list_item(text: str) -> str:
    return "\n    ".join(text.splitlines())


def _try_site(system: GenericSystem) -> tuple[Sequence[str], str]:
    """Its page, the secrets and files of its actions, and the sign-in of its journey if that creates nothing."""
    site = system.profile.site
    wrong = list(_pages(system)) if "web" in system.profile.promises else []
    places = placeholders([one.model_dump() for one in site.actions.values()])
    try:
        secrets = script.secrets_of([f"{{{one}}}" for one in places if "{" not in one], system.secret)
        for path in uploads_of(site.actions):
            uploaded(path)
    except TROUBLE as error:
        return [*wrong, _without_title(error)], ""
    if wrong:
        return wrong, ""
    told = [f"{site.url}{site.page} answers"] if "web" in system.profile.promises else []
    told += outside.try_out(system) if told or site.from_outside else []
    if secrets:
        told.append(f"{', '.join(secrets)} can be read")
    customer = Customer(system, site.actions)
    made = customer.script()
    for sentence in site.journey.first if site.journey else ():
        made.add(script.said_in(site.actions, sentence), [("customer", customer.name)])
    if steps := list(
        takewhile(lambda step: not step["writes"] and (step["signs_in"] or step["method"] == "GET"), made.steps)
    ):
        refuse_if_blocked(system, [open_page(system.website, site)])
        if (done := customer.perform(steps)).step >= 0:
            return [_as_list_item(str(explain_wrong_answer("its journey cannot begin", done, steps)))], ""
        told.append(f"a customer {' and '.join(step['sentence'] for step in steps)}")
    return [], "; ".join([*told, *_untried(site, steps)])


def _untried(site: Web, steps: Sequence[script.Step]) -> Iterator[str]:
    """An action with `steps` counts as tried only if all of them were."""
    done = {script.said_in(site.actions, step["sentence"]).name for step in steps}
    tried = [site.actions[name] for name in done]
    requests = {name: [one for one in sentences.within(site.actions, name) if not one.steps] for name in site.actions}
    left = [name for name, some in requests.items() if not {*map(id, some)} <= {*map(id, tried)}]
    named = [*(f'"{name}"' for name in left), *["its `write`"] * bool(site.write)]
    if named:
        more = f" and {len(named) - _NAMED} more" if named[_NAMED:] else ""
        yield f"not tried: {', '.join(named[:_NAMED])}{more}"


def _pages(system: GenericSystem) -> Iterator[str]:
    site = system.profile.site
    pages = {name: open_page(way, site) for name, way in system.ways.items()}
    refuse_if_blocked(system, pages.values())
    for name, page in pages.items():
        if wrong := wrong_with(page, site):
            remedy = "; name a `page` that anybody may see, or this one's `status`" if page.status in _NO_PAGE else ""
            yield f"through {name}: {wrong}{remedy}"
