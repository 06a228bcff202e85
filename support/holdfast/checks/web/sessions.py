"""Checks that customers stay signed in. Each has a session of its own, only reads, and never signs in again."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from math import inf

from holdfast.base.errors import Broken, Skipped, Unknown, explanation_of
from holdfast.base.explanation import Explanation
from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import SYSTEM_CLOCK
from holdfast.checks.web.generic_system import GenericSystem
from holdfast.checks.web.observer_blocked import refuse_if_blocked
from holdfast.checks.web.pages import open_page
from holdfast.checks.workloads import fault_window
from holdfast.journeys import script
from holdfast.journeys.customer import Customer, explain_wrong_answer, request_of
from holdfast.journeys.repeated import Journeys
from holdfast.journeys.script import Script, Step
from holdfast.observer.agent.journeys.performer import ActionResult
from holdfast.profiles.actions import Action
from holdfast.report.attach import attach_text
from holdfast.report.caveats import attach_caveat
from holdfast.scenario.incident import Incident
from holdfast.scenario.traffic.traffic_guard import guard_of
from holdfast.scenario.world import World

CUSTOMERS = 10  # so that each of a few pods has one, where sessions are sticky
_LOOKS = 3  # of each customer: without sticky sessions, each may reach another pod
_UNAUTHORIZED = 401
_NO_RECORD = "1999999999"  # in the place of a value that a write would keep
_SIGN_OUT = re.compile(r"(?<![a-z])(?:log|sign)s?[-_ ]?(?:out|off)\b|abmeld|deconnex", re.IGNORECASE)
_REMEDY = (
    "Keep sessions in a store that all pods share and that outlives them, and sign cookies and tokens with "
    "a key from a Secret."
)


@dataclass(frozen=True, slots=True)
class Page:
    """A request that the website refuses a stranger, with this status."""

    step: Step
    refusal: int

    def refuses(self, done: ActionResult) -> bool:
        return done.status == _UNAUTHORIZED or (done.status == self.refusal and (done.step >= 0 or done.signed_out))


@dataclass(slots=True)
class Session:
    customer: Customer
    ends: float  # as the website has announced, on the suite's clock
    status: int = 0  # of the page while it is signed in

    def look(self, page: Page) -> list[ActionResult]:
        return [_ask(self.customer, page.step) for _ in range(_LOOKS)]


@dataclass(frozen=True, slots=True)
class SignedIn:
    page: Page
    sessions: Sequence[Session]


@dataclass(frozen=True, slots=True)
class SignedOut:
    """How many of so many sessions have ended, and the evidence."""

    ended: int
    of: int
    seen: str


def sign_in(world: World) -> None:
    """Sign in several customers, and find a page that shows whether they are still signed in.

    Raises Unknown if signing in fails, Skipped if there is no such page, and Broken if only some pods know a session.
    """
    system = world.installation
    if not isinstance(system, GenericSystem):
        raise Unknown("this step needs a website of the profile, with a `journey`")
    site = system.profile.site
    journey = Customer(system, site.actions).script()
    if site.journey:
        for sentence in (*site.journey.first, *site.journey.again):
            journey.add(script.said_in(site.actions, sentence), [("customer", "customer")])
    if not journey.sign_in:
        raise Skipped("the `journey` of the website does not sign in")
    refuse_if_blocked(system, [open_page(system.website, site)])

    sign_in_steps, later_steps = _split_after_sign_in(journey)
    sessions = [_signed_in(Customer(system, site.actions), sign_in_steps) for _ in range(CUSTOMERS)]
    for step in _pages(later_steps):
        as_stranger = _ask(Customer(system, site.actions), step)
        if not 0 < as_stranger.status < 500:
            raise Unknown(explain_wrong_answer("the website fails before any fault is injected", as_stranger, [step]))
        page = Page(step, as_stranger.status)
        if page.refuses(as_stranger) and (valid_sessions := _recognised(sessions, page)):
            world.things.put(SignedIn(page, valid_sessions))
            return
    raise Skipped("no page of the `journey` tells a customer from a stranger: add a `get` that needs the sign-in")


def _split_after_sign_in(journey: Script) -> tuple[list[Step], list[Step]]:
    """Return the steps that sign in without changing anything else, and those that a signed-in customer sends."""
    end = max(number for number, step in enumerate(journey.steps) if step.get("grants")) + 1
    sign_in_steps = []
    for step in journey.steps[:end]:
        if step.get("grants") or (step["method"] == "GET" and not step["writes"]):
            sign_in_steps.append(step)
    later_steps = list(journey.steps[end:])
    for write in journey.writes:
        later_steps.extend(write.read)
    return sign_in_steps, later_steps


def _signed_in(customer: Customer, steps: list[Step]) -> Session:
    started_at = SYSTEM_CLOCK.now()
    result = customer.perform(steps)
    if result.step >= 0:
        headline = f"The tests could not sign in {CUSTOMERS} times, so nothing is known."
        raise Unknown(explain_wrong_answer(headline, result, steps))
    # This script has no `sign_in`, so the customer never signs in again.
    customer.go_on(result, Script(customer.actions, steps=steps))
    return Session(customer, started_at + (result.grant.get("lasts") or inf))


def _pages(steps: Sequence[Step]) -> Iterator[Step]:
    """The GET requests that only read, also for the page of a form; they keep nothing and wait for nothing."""
    bare = {"looks": Action(get="/")}
    (get,) = Script(bare).add(script.said_in(bare, "looks")).steps
    for step in (one for one in steps if one["verb"] == "submit" or (one["method"] == "GET" and not one["writes"])):
        if _SIGN_OUT.search(f"{step['sentence']} {step['target']} {step['query']}"):
            continue
        keys = ["sentence", "target", "query", "headers", "values", "id", "timeout_s", "sign_in_pages"]
        yield get | {key: step[key] for key in keys + ["expect", "follow"] * (step["verb"] != "submit")}


def _ask(customer: Customer, step: Step) -> ActionResult:
    customer.values |= {name: _NO_RECORD for name in script.needed([step]) if name not in customer.known}
    customer.cookies = (done := customer.perform([step])).cookies
    return done


def _recognised(sessions: Sequence[Session], page: Page) -> list[Session]:
    """Return the sessions that the page serves: an account may have only so many at a time.

    Raises Broken if it serves a session only now and then.
    """
    valid: list[Session] = []
    sporadic_rejections: list[ActionResult] = []
    for session in sessions:
        results = session.look(page)
        rejected = [result for result in results if page.refuses(result)]
        served = [result for result in results if not page.refuses(result) and 0 < result.status < 500]
        if served:
            session.status = served[-1].status
            valid.append(session)
            if rejected and SYSTEM_CLOCK.now() < session.ends:
                sporadic_rejections.append(rejected[0])
    if sporadic_rejections:
        headline = (
            f"{len(sporadic_rejections)} of {len(sessions)} customers were signed out from one page to the next, "
            "although nothing was broken."
        )
        observation = f"{_describe(page, sporadic_rejections[0])}, but not every time"
        raise Broken(Explanation(headline, observations=[observation], remedies=[_REMEDY]))
    if 0 < len(valid) < len(sessions):
        attach_caveat(
            f"Only {len(valid)} of {len(sessions)} sessions of one account were valid at once and are judged."
        )
    return valid


def _describe(page: Page, done: ActionResult) -> str:
    return f"{request_of(page.step)} is answered with {done.came or 'the page for signing in'}"


def demand_signed_in(world: World) -> None:
    """Raise Broken if a session has ended before its announced time."""
    sessions = signed_out(world)
    if sessions.ended:
        who = f"{sessions.ended} of {sessions.of} customers" if sessions.of > 1 else "Customers"
        headline = f"{who} were signed out, and would have had to sign in again."
        raise Broken(Explanation(headline, observations=[sessions.seen], remedies=[_REMEDY]))
    attach_text("Sessions", f"{sessions.of} of {sessions.of} are still valid")


def signed_out(world: World) -> SignedOut:
    """Wait for the end of the fault, and count the sessions that have ended.

    They are the sessions from `sign_in`, or else the one of the traffic. Raises Unknown without either.
    """
    traffic = world.find_traffic()
    if incident := world.find_incident(Incident):
        incident.await_end()
    elif traffic and not traffic.running_probes.stopped and guard_of(world).struck:
        fault_window.await_end(world)
    if signed_in := world.things.find(SignedIn):
        return _of_sessions(world, signed_in)
    if not (isinstance(traffic, Journeys) and traffic.customer and traffic.customer.sign_in):
        raise Unknown('no customer has stayed signed in: begin with "Given several customers have signed in"')
    if not traffic.running_probes.stopped:
        traffic.run.wait_confirmed(_LOOKS, traffic.leading, world.suite.limits.settle, traffic.run.mark("signed-in"))
    sign_ins = len(traffic.customer.signed_out())
    if not sign_ins and traffic.running_probes.stopped:
        last_attempts = traffic.attempts(traffic.leading)[-_LOOKS:]
        if not any(attempt.ok for attempt in last_attempts):
            raise Unknown(
                "the last attempts of the traffic failed, so it is not known whether its session is still valid"
            )
    return SignedOut(min(sign_ins, 1), 1, f"customers were signed out; new sign-ins of the traffic: {sign_ins}")


def _of_sessions(world: World, signed_in: SignedIn) -> SignedOut:
    """Request the page in each session, until the website has clearly served or rejected it."""
    page = signed_in.page
    undecided = list(signed_in.sessions)
    rejections: list[ActionResult] = []
    expired: list[Session] = []

    def check_sessions(_: object) -> list[str]:
        while undecided:
            session = undecided[0]
            results = session.look(page)
            rejected = [result for result in results if page.refuses(result)]
            unexpected = [result for result in results if result.status != session.status]
            if unexpected and not rejected:
                return [_describe(page, unexpected[0])]
            undecided.pop(0)
            if rejected and SYSTEM_CLOCK.now() >= session.ends:
                expired.append(session)
            elif rejected:
                rejections.append(rejected[0])
        return []

    decided: ComplaintMatcher[list[str]] = without_complaints("every customer served or refused", list)
    try:
        world.eventually(check_sessions, decided, world.suite.limits.settle, "It is not known who is still signed in")
    except Broken as broken:
        if not rejections:
            raise Unknown(explanation_of(broken)) from broken
    if expired and not rejections:
        headline = "the sessions ended as announced before the fault was over, so nothing is known"
        raise Unknown(Explanation(headline, remedies=["Give the test account tokens that last longer."]))
    evidence = _describe(page, rejections[0]) if rejections else ""
    return SignedOut(len(rejections), len(signed_in.sessions), evidence)
