"""The connection tests of `holdfast profile check`. They sign in and read through the observer, and write nothing."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field, replace
from functools import partial
from itertools import takewhile

from holdfast.base.errors import AccessDenied, Refusal, Unknown, explanation_of
from holdfast.base.explanation import Complaint
from holdfast.base.limits import Limits, extend_timeout
from holdfast.base.settings import settings_from
from holdfast.base.waiting import Deadline
from holdfast.checks.web import outside
from holdfast.checks.web.generic_system import GenericSystem
from holdfast.checks.web.observer_blocked import require_observer_not_blocked
from holdfast.checks.web.pages import NOT_PUBLIC_STATUSES, open_page, page_problem
from holdfast.clusters.base import ClusterProvider
from holdfast.commands.profile_check.check import ProfileCheckResult
from holdfast.discovery.namespace import Namespace
from holdfast.facts.redaction import redact
from holdfast.findings import rules
from holdfast.findings.finding import Finding
from holdfast.journeys import script
from holdfast.journeys.customer import Customer, explain_wrong_answer
from holdfast.journeys.site_settings import list_upload_paths, read_upload_as_base64
from holdfast.kube import ApiError, Cluster
from holdfast.observer import agents
from holdfast.observer.clients.sql import SqlError
from holdfast.observer.in_cluster import ClusterObserver
from holdfast.observer.install import NotInstalled
from holdfast.observer.observer import Observer, ObserverError, RespError
from holdfast.platforms.base import Platform
from holdfast.profiles import Profile, sentences
from holdfast.profiles.actions import placeholders
from holdfast.profiles.live import complete_from_cluster
from holdfast.profiles.model import Account
from holdfast.profiles.website import Web
from holdfast.runner.cluster_setup import resolve_pod_source
from holdfast.runner.installations import installation_for
from holdfast.runner.kubernetes_platform import KubernetesPlatform
from holdfast.scenario.guards.safety import MEMBER_QUERY_TIMEOUT_S
from holdfast.scenario.guards.stop_conditions import StopConditions
from holdfast.scenario.suite import FaultSession, Lazy, Suite
from holdfast.scenario.world import World
from holdfast.stores.common.base_store import find_any_store
from holdfast.stores.common.store import Store

_MAX_THREADS = 16
_START_DEADLINE_S = 4.0  # no further test starts after this, so that the whole check takes about ten seconds
_MAX_LISTED_ACTIONS = 5
_POD_HEALTH_RULES = (rules.INCOMPLETE, rules.OUTDATED_PODS)
CONNECTION_ERRORS = (ApiError, ObserverError, SqlError, Refusal, RespError, Unknown)


def observer_notices(cluster: Cluster, platform: ClusterProvider, profile: Profile) -> list[str]:
    """Return lines about the resources that the observer will use, and a warning if an installed one is unprotected.

    The list is empty if the account cannot read that information.
    """
    try:
        source = resolve_pod_source([profile], platform, cluster)
        return [
            agents.describe_footprint(cluster, source, [complete_from_cluster(profile, cluster)]),
            *agents.unversioned_observer_warnings(cluster),
        ]
    except ApiError:
        return []


@dataclass(slots=True)
class _StoreFacts:
    """The stores' findings and primaries, which the connection tests update."""

    namespace: Namespace | None
    findings: dict[str, Sequence[Finding]]
    primaries: dict[str, str] = field(default_factory=dict)


def try_install_observer(cluster: Cluster, platform: ClusterProvider, profile: Profile) -> Observer | str:
    """Install the observer if necessary and return its client, or return a message that says why that failed.

    This waits only while a node is actually starting the observer's pod.
    """
    try:
        observer = ClusterObserver(cluster, "check", [complete_from_cluster(profile, cluster)])
        source = resolve_pod_source([profile], platform, cluster)
        observer.ensure(source, Limits().scaled(settings_from().patience).observer_ready, hasty=True)
        observer.ask_dns("localhost")
    except (ApiError, NotInstalled, ObserverError) as error:
        return explanation_of(error).headline.rstrip(".")
    return observer


def add_connection_results(
    checked: ProfileCheckResult, cluster: Cluster, platform: ClusterProvider, observer: Observer | str
) -> ProfileCheckResult:
    """Test the connection to each store, website and stop condition, and return `checked` with the results.

    If there is no observer, `observer` is the reason.
    """
    return with_connection_results(checked, KubernetesPlatform(cluster, platform), observer)


def with_connection_results(
    checked: ProfileCheckResult, platform: Platform, observer: Observer | str
) -> ProfileCheckResult:
    """Run the connection tests on any platform, and return `checked` with the results."""
    return _with_stop_conditions(_with_stores_and_websites(checked, platform, observer), platform, observer)


def _with_stop_conditions(
    checked: ProfileCheckResult, platform: Platform, observer: Observer | str
) -> ProfileCheckResult:
    """Evaluate each `stop_when` condition once, and return `checked` with the results."""
    if checked.profile is None or not checked.profile.stop_when:
        return checked
    if isinstance(observer, str) or checked.wake_command:
        reason = "the system is scaled to zero" if checked.wake_command else observer
        return replace(
            checked, connection_lines=[*checked.connection_lines, f"The stop conditions were not tested: {reason}."]
        )
    problems: list[str] = []
    lines: list[str] = []
    for reading in StopConditions(checked.profile, platform, lambda: observer).check_all_once():
        if reading.stops_run:
            problems.append(redact(f"stop_when: {reading}, so a run would inject no faults\n    {reading.detail}"))
        else:
            lines.append(f"  {reading}")
    if lines:
        lines.insert(0, f"Stop conditions that are not triggered, as read from {platform.observer_location}:")
    return replace(
        checked, differences=[*checked.differences, *problems], connection_lines=[*checked.connection_lines, *lines]
    )


def _with_stores_and_websites(
    checked: ProfileCheckResult, platform: Platform, observer: Observer | str
) -> ProfileCheckResult:
    """Test the connections to all stores and websites concurrently, and return `checked` with the results."""
    profile = checked.profile
    if profile is None:
        return checked
    sites = [name for name, site in profile.web.items() if site.actions or "web" in profile.promises]
    entry_names = [*profile.stores, *sites]
    if not entry_names:
        return checked
    reason = observer if isinstance(observer, str) else ""
    if checked.wake_command:
        reason = "the system is scaled to zero"
    if reason:
        return replace(checked, connection_lines=[f"Passwords, ports and pages were not tested: {reason}."])
    assert isinstance(observer, Observer)
    suite = Suite(
        settings_from(),
        profile,
        platform,
        Limits(),
        Lazy(lambda: observer),
        Lazy(reject_faults),
    )
    facts = _StoreFacts(checked.namespace_objects, dict(checked.findings))
    reachable = [name for name in entry_names if name not in checked.unreachable]
    with ThreadPoolExecutor(_MAX_THREADS) as pool:
        outcomes = pool.map(partial(_test_entry, suite, Deadline(extend_timeout(_START_DEADLINE_S)), facts), reachable)
        results = dict(zip(reachable, outcomes, strict=True))
    finished = {name: result for name, result in results.items() if result is not None}
    problems = []
    for name, (entry_problems, _) in finished.items():
        for text in map(str, entry_problems):
            if text not in checked.differences:
                problems.append(f"{name}: {text}")
    lines = [f"  {name}: {summary}" for name, (texts, summary) in finished.items() if not texts]
    if results != finished:
        lines.append(f"  {len(results) - len(finished)} more were not tested, because the check ran out of time")
    lines += [f"  {name}: not tested until you correct its `writes_to`" for name in checked.unreachable]
    if lines:
        lines.insert(0, f"Connection tests, from {platform.observer_location}:")
    passed = {name for name, (texts, _) in finished.items() if not texts}
    warnings = [] if passed == set(entry_names) else checked.warnings
    differences = [*checked.differences, *problems]
    checked = replace(checked, primaries=facts.primaries, findings=facts.findings)
    return replace(checked, differences=differences, connection_lines=lines, warnings=warnings)


def reject_faults() -> FaultSession:
    """Raise Unknown. This replaces the fault session in commands that must not inject faults."""
    raise Unknown("this command cannot inject faults")


class _CheckedEntry(GenericSystem):
    """One store or website of the profile, which is read with the same account as in a run."""

    def __init__(self, world: World) -> None:
        super().__init__(world)
        self._suite = world.suite

    @property
    def reader_account(self) -> Account | None:
        """The read-only account of the profile's system, unless the store has scenarios of its own."""
        if self.profile.kind_of(self.subject) in self.profile.promises:
            return None
        return installation_for(World(self._suite, "check", "")).reader_account


def _test_entry(
    suite: Suite, deadline: Deadline, facts: _StoreFacts, name: str
) -> tuple[Sequence[Complaint], str] | None:
    """Connect to the store or website `name`, and return its problems and a summary, or None after the deadline.

    The summary is empty if there are problems. A store's primary and findings are recorded in `facts`.
    """
    if deadline.over:
        return None
    world = World(suite, "check", name)
    system = world.installation = _CheckedEntry(world)
    try:
        if name in suite.profile.web:
            return _test_website(system)
        store = find_any_store(system, suite.profile.stores[name].noun)
        if problems := store.try_out():
            return problems, ""
        if isinstance(store, Store):
            facts.primaries[name] = store.primary_name()
        if facts.namespace and not suite.profile.shared_name(name):
            store.namespace_objects = facts.namespace
        pod_findings = (finding for finding in facts.findings.get(name, ()) if finding.rule in _POD_HEALTH_RULES)
        facts.findings[name] = [*pod_findings, *store.findings(Deadline(MEMBER_QUERY_TIMEOUT_S))]
    except CONNECTION_ERRORS as error:
        return [_format_error(error)], ""
    return [], f"{facts.primaries[name]} is the primary" if name in facts.primaries else "every member responds"


def _format_error(error: Exception) -> str:
    """Format an error as a list item. For a rejected store login, omit the headline, which only repeats the name."""
    if isinstance(error, AccessDenied) and error.store:
        return _as_list_item("\n".join(str(entry) for entry in error.explanation.entries()))
    return _as_list_item(str(error))


def _as_list_item(text: str) -> str:
    """Indent every line but the first, so that the text can be printed as one item of a list."""
    return "\n    ".join(text.splitlines())


def _test_website(system: GenericSystem) -> tuple[Sequence[str], str]:
    """Test a website, and return its problems and, if there are none, a summary.

    This opens its page, reads the secrets and files that its actions use, and signs in if that creates no data.
    """
    site = system.profile.site
    problems = list(_page_problems(system)) if "web" in system.profile.promises else []
    names = placeholders([action.model_dump() for action in site.actions.values()])
    try:
        secrets = script.resolve_secrets([f"{{{name}}}" for name in names if "{" not in name], system.secret)
        for path in list_upload_paths(site.actions):
            read_upload_as_base64(path)
    except CONNECTION_ERRORS as error:
        return [*problems, _format_error(error)], ""
    if problems:
        return problems, ""
    summary = [f"{site.url}{site.page} responds"] if "web" in system.profile.promises else []
    if summary or site.from_outside:
        summary += outside.check_outside_access(system)
    if secrets:
        summary.append(f"{', '.join(secrets)} can be read")
    customer = Customer(system, site.actions)
    journey_script = customer.script()
    for phrase in site.journey.first if site.journey else ():
        journey_script.add(script.parse_action_call(site.actions, phrase), [("customer", customer.name)])
    steps = list(takewhile(_is_read_only, journey_script.steps))
    if steps:
        require_observer_not_blocked(system, [open_page(system.website, site)])
        if (result := customer.perform(steps)).step >= 0:
            return [_as_list_item(str(explain_wrong_answer("its journey cannot begin", result, steps)))], ""
        summary.append(f"a customer {' and '.join(step['sentence'] for step in steps)}")
    return [], "; ".join([*summary, *_describe_untested_actions(site, steps)])


def _is_read_only(step: script.Step) -> bool:
    """Return whether a journey's request is a sign-in or a GET that writes no data."""
    return bool(not step["writes"] and (step["signs_in"] or step["method"] == "GET"))


def _describe_untested_actions(site: Web, steps: Sequence[script.Step]) -> Iterator[str]:
    """Yield a note that lists the website's actions that the performed `steps` did not cover, if there are any.

    An action that consists of other actions counts as tested only if all of them were.
    """
    tested_names = {script.parse_action_call(site.actions, step["sentence"]).name for step in steps}
    tested_ids = {id(site.actions[name]) for name in tested_names}
    untested: list[str] = []
    for name in site.actions:
        request_ids = {id(action) for action in sentences.walk_action(site.actions, name) if not action.steps}
        if not request_ids <= tested_ids:
            untested.append(f'"{name}"')
    if site.write:
        untested.append("its `write`")
    if untested:
        more = f" and {len(untested) - _MAX_LISTED_ACTIONS} more" if len(untested) > _MAX_LISTED_ACTIONS else ""
        yield f"not tested: {', '.join(untested[:_MAX_LISTED_ACTIONS])}{more}"


def _page_problems(system: GenericSystem) -> Iterator[str]:
    """Open the website's page through each endpoint, and yield a message for each unexpected response."""
    site = system.profile.site
    pages = {name: open_page(endpoint, site) for name, endpoint in system.clients_by_address.items()}
    require_observer_not_blocked(system, pages.values())
    for name, page in pages.items():
        if problem := page_problem(page, site):
            remedy = (
                "; set `page` to a public page, or `status` to this code" if page.status in NOT_PUBLIC_STATUSES else ""
            )
            yield f"through {name}: {problem}{remedy}"
