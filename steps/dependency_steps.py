"""Steps about a workload, a Service or an outside host that a website `uses`. Only the website's pods are touched."""

from __future__ import annotations

from holdfast.checks.web.dependency import outage, rest_of_website
from holdfast.language.grammar import then, when
from holdfast.language.vocabulary import Duration
from holdfast.scenario.durations import inject_timed_fault
from holdfast.scenario.injection.hits import Hits
from holdfast.scenario.world import Context, World


def _hits(_: World, span: Duration, dependency: str = "", **__: object) -> Hits:
    """Describe the fault of these steps, so that holdfast can reject any that goes beyond it."""
    return [outage.declare(dependency, span)]


@when('the dependency "{dependency}" does not respond for {span:Duration}', hits=_hits)
def dependency_is_down(context: Context, dependency: str, span: Duration) -> None:
    """Drop the website's calls to a workload or an address in its `uses`. Traffic continues."""
    inject_timed_fault(context.world, lambda: outage.disturb(context.world, dependency, span))


@when('the dependency "{dependency}" answers {delay:Duration} late for {span:Duration}', hits=_hits)
def dependency_is_slow(context: Context, dependency: str, delay: Duration, span: Duration) -> None:
    """Delay the answers that the website gets from a workload or an address in its `uses`. Traffic continues."""
    inject_timed_fault(context.world, lambda: outage.disturb(context.world, dependency, span, delay))


@when("a dependency of the website does not respond for {span:Duration}", hits=_hits)
def any_dependency_is_down(context: Context, span: Duration) -> None:
    """Drop the calls to the only dependency. A feature with @needs.web.dependency runs once for each."""
    inject_timed_fault(context.world, lambda: outage.disturb(context.world, "", span))


@when("a dependency of the website answers {delay:Duration} late for {span:Duration}", hits=_hits)
def any_dependency_is_slow(context: Context, delay: Duration, span: Duration) -> None:
    """Delay the answers of the only dependency. A feature with @needs.web.dependency runs once for each."""
    inject_timed_fault(context.world, lambda: outage.disturb(context.world, "", span, delay))


@then("pages that do not need the dependency keep working")
def other_pages_keep_working(context: Context) -> None:
    """During the fault, every request for `independent_page`, or else `page`, succeeded, and a pod stayed ready."""
    rest_of_website.assert_kept_working(rest_of_website.observe(context.world))
