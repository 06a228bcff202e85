"""Steps that open one page of the website and check it. They need no action in the profile."""

from __future__ import annotations

from holdfast.checks.web import customers, opened_page
from holdfast.language.grammar import then, when
from holdfast.language.vocabulary import Duration
from holdfast.scenario.world import Context


@when("{who:Somebody} opens the website")
@when('{who:Somebody} opens the page "{path}"')
def somebody_opens_page(context: Context, who: str, path: str = "") -> None:
    """Request this path, or the profile's `page`, in the customer's session. Follow redirects within the website."""
    customers.visit_page(context.world, who, path)


@then("the page loads")
def page_loads(context: Context) -> None:
    """The response has a status from 200 to 299, and the customer was not redirected to a sign-in page."""
    opened_page.assert_loaded(opened_page.latest(context.world))


@then("the page loads within {limit:Duration}")
def page_loads_in_time(context: Context, limit: Duration) -> None:
    """The page loaded in this time, including redirects. Images and scripts are not fetched."""
    opened_page.assert_loaded_within(opened_page.latest(context.world), limit)


@then("the response status is {status:Count}")
def response_status_is(context: Context, status: int) -> None:
    """The last response to the page or journey action has this HTTP status."""
    opened_page.assert_status(opened_page.latest(context.world), status)


@then('the page contains "{text}"')
def page_contains(context: Context, text: str) -> None:
    """The response has this text. An error page counts only if an earlier step has expected its status."""
    opened_page.assert_contains(opened_page.latest(context.world), text)


@then('the page does not contain "{text}"')
def page_does_not_contain(context: Context, text: str) -> None:
    """The page has loaded, and does not have this text."""
    opened_page.assert_lacks(opened_page.latest(context.world), text)
