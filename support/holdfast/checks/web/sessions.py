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
from holdfast.checks.outage_causes import diagnose_sign_outs
from holdfast.checks.web.generic_system import GenericSystem
from holdfast.checks.web.observer_blocked import require_observer_not_blocked
from holdfast.checks.web.pages import open_page
from holdfast.checks.workloads import fault_window
from holdfast.facts.attach import attach_text
from holdfast.facts.caveats import attach_caveat
from holdfast.journeys import script
from holdfast.journeys.customer import Customer, describe_request, explain_wrong_answer
from holdfast.journeys.repeated import JourneyTraffic
from holdfast.journeys.script import Script, Step
from holdfast.observer.agent.journeys.performer import ActionResult
from holdfast.profiles.actions import Action
from holdfast.scenario.incident import Incident
from holdfast.scenario.traffic.traffic_guard import guard_of
from holdfast.scenario.world import World

CUSTOMERS = 10  # so that each of a few pods has one, where sessions are sticky
_REQUESTS_PER_SESSION = 3  # without sticky sessions, each request may reach another pod
_UNAUTHORIZED = 401
_PLACEHOLDER_ID = "1999999999"  # stands in for a value that an earlier write would have returned
_SIGN_OUT = re.compile(r"(?<![a-z])(?:log|sign)s?[-_ ]?(?:out|off)\b|abmeld|deconnex", re.IGNORECASE)
REMEDY = (
    "Keep sessions in a store that all pods share and that outlives them, and sign cookies and tokens with "
    "a key from a Secret."
)


@dataclass(frozen=True, slots=True)
class ProtectedPage:
    """A request that needs a session, and the status that an anonymous visitor gets for it."""

    step: Step
    anonymous_status: int

    def is_rejection(self, result: ActionResult) -> bool:
        """Return whether the response treats the customer as not signed in."""
        return result.status == _UNAUTHORIZED or (
            result.status == self.anonymous_status and (result.step >= 0 or result.signed_out)
        )


@dataclass(slots=True)
class CustomerSession:
    """The session of one signed-in customer."""

    customer: Customer
    expires_at: float  # the expiry time that the website has announced, on holdfast's clock
    status: int = 0  # of the page while it is signed in

    def request_page(self, page: ProtectedPage) -> list[ActionResult]:
        """Request the page several times in this session, so that different pods may respond."""
        return [_send_step(self.customer, page.step) for _ in range(_REQUESTS_PER_SESSION)]


@dataclass(frozen=True, slots=True)
class SignedIn:
    """The scenario's valid sessions, and the page that tests them."""

    page: ProtectedPage
    sessions: Sequence[CustomerSession]


@dataclass(frozen=True, slots=True)
class SignedOut:
    """How many of the sessions have ended, and the response that shows it."""

    ended: int
    total: int
    evidence: str


def sign_in(world: World) -> None:
    """Sign in several customers, and find a page that shows whether they are still signed in.

    Raise Unknown if signing in fails, Skipped if there is no such page, and Broken if only some pods know a session.
    """
    system = world.installation
    if not isinstance(system, GenericSystem):
        raise Unknown("this step needs a website of the profile, with a `journey`")
    site = system.profile.site
    journey = Customer(system, site.actions).script()
    if site.journey:
        for phrase in (*site.journey.first, *site.journey.again):
            journey.add(script.parse_action_call(site.actions, phrase), [("customer", "customer")])
    if not journey.sign_in:
        raise Skipped("the `journey` of the website does not sign in")
    require_observer_not_blocked(system, [open_page(system.website, site)])

    sign_in_steps, later_steps = _split_after_sign_in(journey)
    sessions = [_open_session(Customer(system, site.actions), sign_in_steps) for _ in range(CUSTOMERS)]
    for step in _read_only_requests(later_steps):
        anonymous = _send_step(Customer(system, site.actions), step)
        if not 0 < anonymous.status < 500:
            raise Unknown(explain_wrong_answer("the website fails before any fault is injected", anonymous, [step]))
        page = ProtectedPage(step, anonymous.status)
        if page.is_rejection(anonymous) and (valid_sessions := _valid_sessions(sessions, page)):
            world.things.put(SignedIn(page, valid_sessions))
            return
    raise Skipped("no page of the `journey` requires a session: add a `get` that needs the sign-in")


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


def _open_session(customer: Customer, steps: list[Step]) -> CustomerSession:
    """Perform the sign-in steps as this customer, and return the session. Raise Unknown if a step fails."""
    started_at = SYSTEM_CLOCK.now()
    result = customer.perform(steps)
    if result.step >= 0:
        headline = f"holdfast could not sign in {CUSTOMERS} times, so sessions were not tested."
        raise Unknown(explain_wrong_answer(headline, result, steps))
    # This script has no `sign_in`, so the customer never signs in again.
    customer.update_session(result, Script(customer.actions, steps=steps))
    return CustomerSession(customer, started_at + (result.grant.get("lasts") or inf))


def _read_only_requests(steps: Sequence[Step]) -> Iterator[Step]:
    """Yield a plain GET for each step that only reads, and for the page of each form. Skip any that signs out.

    These requests store no values and are not retried.
    """
    bare = {"looks": Action(get="/")}
    (get,) = Script(bare).add(script.parse_action_call(bare, "looks")).steps
    for step in steps:
        if step["verb"] != "submit" and (step["method"] != "GET" or step["writes"]):
            continue
        if _SIGN_OUT.search(f"{step['sentence']} {step['target']} {step['query']}"):
            continue
        keys = ["sentence", "target", "query", "headers", "values", "id", "timeout_s", "sign_in_pages"]
        if step["verb"] != "submit":
            keys += ["expect", "follow"]
        yield get | {key: step[key] for key in keys}


def _send_step(customer: Customer, step: Step) -> ActionResult:
    """Send one request as the customer, with placeholders for unknown values, and keep the returned cookies."""
    customer.values |= {
        name: _PLACEHOLDER_ID for name in script.required_placeholders([step]) if name not in customer.available_values
    }
    result = customer.perform([step])
    customer.cookies = result.cookies
    return result


def _valid_sessions(sessions: Sequence[CustomerSession], page: ProtectedPage) -> list[CustomerSession]:
    """Return the sessions that the page accepts. A website may limit how many an account has at a time.

    Raise Broken if it accepts a session only for some of its requests.
    """
    valid: list[CustomerSession] = []
    sporadic_rejections: list[ActionResult] = []
    for session in sessions:
        results = session.request_page(page)
        rejected = [result for result in results if page.is_rejection(result)]
        served = [result for result in results if not page.is_rejection(result) and 0 < result.status < 500]
        if served:
            session.status = served[-1].status
            valid.append(session)
            if rejected and SYSTEM_CLOCK.now() < session.expires_at:
                sporadic_rejections.append(rejected[0])
    if sporadic_rejections:
        headline = (
            f"{len(sporadic_rejections)} of {len(sessions)} customers were signed out from one page to the next, "
            "although no fault was injected."
        )
        observation = f"{_describe_response(page, sporadic_rejections[0])}, but not every time"
        raise Broken(Explanation(headline, observations=[observation], remedies=[REMEDY]))
    if 0 < len(valid) < len(sessions):
        attach_caveat(
            f"Only {len(valid)} of {len(sessions)} sessions of one account were valid at once and are judged."
        )
    return valid


def _describe_response(page: ProtectedPage, result: ActionResult) -> str:
    return f"{describe_request(page.step)} is answered with {result.came or 'the page for signing in'}"


def assert_still_signed_in(world: World) -> None:
    """Raise Broken if a session has ended before its announced time."""
    sessions = count_ended_sessions(world)
    if sessions.ended:
        who = f"{sessions.ended} of {sessions.total} customers" if sessions.total > 1 else "Customers"
        headline = f"{who} were signed out, and would have had to sign in again."
        causes = diagnose_sign_outs(world)
        raise Broken(Explanation(headline, causes=causes, observations=[sessions.evidence], remedies=[REMEDY]))
    attach_text("Sessions", f"{sessions.total} of {sessions.total} are still valid")


def count_ended_sessions(world: World) -> SignedOut:
    """Wait for the end of the fault, and count the sessions that have ended.

    They are the sessions from `sign_in`, or else the one of the traffic. Raise Unknown without either.
    """
    traffic = world.find_traffic()
    if incident := world.find_incident(Incident):
        incident.await_end()
    elif traffic and not traffic.running_probes.stopped and guard_of(world).has_injected:
        fault_window.await_end(world)
    if signed_in := world.things.find(SignedIn):
        return _recheck_sessions(world, signed_in)
    if not (isinstance(traffic, JourneyTraffic) and traffic.customer and traffic.customer.sign_in):
        raise Unknown('no customer has stayed signed in: begin with "Given several customers have signed in"')
    if not traffic.running_probes.stopped:
        traffic.run.wait_confirmed(
            _REQUESTS_PER_SESSION, traffic.leading, world.suite.limits.settle, traffic.run.mark("signed-in")
        )
    sign_ins = len(traffic.customer.forced_sign_ins())
    if not sign_ins and traffic.running_probes.stopped:
        last_attempts = traffic.attempts(traffic.leading)[-_REQUESTS_PER_SESSION:]
        if not any(attempt.ok for attempt in last_attempts):
            raise Unknown(
                "the last attempts of the traffic failed, so it is not known whether its session is still valid"
            )
    return SignedOut(min(sign_ins, 1), 1, f"customers were signed out; new sign-ins of the traffic: {sign_ins}")


def _recheck_sessions(world: World, signed_in: SignedIn) -> SignedOut:
    """Request the page in each session, until the website has clearly served or rejected it."""
    page = signed_in.page
    undecided = list(signed_in.sessions)
    rejections: list[ActionResult] = []
    expired: list[CustomerSession] = []

    def check_sessions(_: object) -> list[str]:
        while undecided:
            session = undecided[0]
            results = session.request_page(page)
            rejected = [result for result in results if page.is_rejection(result)]
            unexpected = [result for result in results if result.status != session.status]
            if unexpected and not rejected:
                return [_describe_response(page, unexpected[0])]
            undecided.pop(0)
            if rejected and SYSTEM_CLOCK.now() >= session.expires_at:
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
        headline = "the sessions expired normally before the fault was over, so its effect on them is not known"
        raise Unknown(Explanation(headline, remedies=["Give the test account tokens that last longer."]))
    evidence = _describe_response(page, rejections[0]) if rejections else ""
    return SignedOut(len(rejections), len(signed_in.sessions), evidence)
