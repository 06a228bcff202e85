"""Checks the page that a customer has opened last: its status, its text and its loading time."""

from __future__ import annotations

from dataclasses import dataclass
from typing import TYPE_CHECKING

from holdfast.base.errors import Broken, Unknown
from holdfast.base.explanation import Detail, Explanation
from holdfast.facts.redaction import redact
from holdfast.journeys.customer import EXPECTED
from holdfast.observer.agent.reading import text_contains
from holdfast.profiles import Profile
from holdfast.scenario.world import World

if TYPE_CHECKING:  # a dataclass would resolve a lazy import for its field
    from holdfast.observer.agent.journeys.performer import PageSnapshot

NEEDS_A_PAGE = 'needs an open page. Add this step before it: When a customer opens the page "/"'


class PagesAreChecked:
    """Marks a scenario that checks a page. Only then does the observer return the responses to journey actions."""


@dataclass(slots=True)
class OpenedPage:
    """The response that the page steps check."""

    title: str  # begins a sentence, as in 'The page "/cart"'
    response: PageSnapshot
    is_status_expected: bool = False  # by an earlier step, or by the action's `expect`


def why_cannot_open(profile: Profile, path: str) -> str:
    """Return why a step cannot open this path, worded to follow the step's text, or an empty string."""
    if not profile.web:
        return "needs a website. Add one to the profile, under `web`."
    if path and (not path.startswith("/") or path.startswith("//") or '"' in path):
        return 'needs one path on the website, such as "/cart". The host comes from the profile.'
    return ""


def latest(world: World) -> OpenedPage:
    """Return the page that was opened last. Raise Unknown if there is none."""
    page = world.things.find(OpenedPage)
    if page is None:
        raise Unknown(f"this step {NEEDS_A_PAGE}")
    return page


def assert_loaded(page: OpenedPage) -> None:
    """Raise Broken unless the website has served the page, and not an error or its sign-in page."""
    _assert_success(page)
    if page.response.led_to_sign_in:
        raise _failure(page, "redirected to a sign-in page", "the page itself")


def assert_loaded_within(page: OpenedPage, limit: float) -> None:
    """Raise Broken unless the page loaded in `limit` seconds, and Unknown if the request was given less time."""
    seconds = page.response.seconds
    if page.response.timed_out and seconds < limit:
        raise Unknown(f"{page.title} timed out after {seconds:.0f} s, so a limit of {limit:g} s cannot be checked.")
    assert_loaded(page)
    if seconds > limit:
        raise _failure(page, f"took {seconds:.3f} s to load", f"at most {limit:g} s")


def assert_status(page: OpenedPage, status: int) -> None:
    """Raise Broken unless the response has this status. If it has, later steps may search it even if it is an error."""
    actual = page.response.status
    if not actual:
        raise _failure(page, "did not load", f"status {status}")
    if actual != status:
        raise _failure(page, f"has the status {actual}", f"status {status}")
    if 200 <= status < 300:
        assert_loaded(page)
    page.is_status_expected = True


def assert_contains(page: OpenedPage, text: str) -> None:
    """Raise Broken if the page lacks the text, or is an unexpected error page."""
    if not page.is_status_expected:
        _assert_success(page)
    if not _contains(page, text):
        raise _failure(page, f'does not contain "{text}"', f'a page with "{text}"')


def assert_lacks(page: OpenedPage, text: str) -> None:
    """Raise Broken if the page has the text, or has not loaded."""
    assert_loaded(page)
    if _contains(page, text):
        raise _failure(page, f'contains "{text}"', f'a page without "{text}"')


def _assert_success(page: OpenedPage) -> None:
    if not 200 <= page.response.status < 300:
        raise _failure(page, "did not load", "a status from 200 to 299")


def _contains(page: OpenedPage, text: str) -> bool:
    if page.response.why_unreadable:
        raise Unknown(f"{page.title} cannot be searched: {page.response.why_unreadable}")
    return text_contains(page.response.text, text)


def _failure(page: OpenedPage, problem: str, expected: str) -> Broken:
    actual = redact(page.response.summary)
    return Broken(Explanation(f"{page.title} {problem}.", context=[Detail(EXPECTED, expected)], observations=[actual]))
