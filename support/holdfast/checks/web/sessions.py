"""Checks that customers stay signed in. Each has a session of its own, only reads, and never signs in again."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from math import inf

from holdfast.base.errors import Skipped
from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import SYSTEM_CLOCK, Broken, Unknown
from holdfast.checks.web.generic_system import GenericSystem
from holdfast.checks.web.observer_blocked import refuse_if_blocked
from holdfast.checks.web.pages import open_page
from holdfast.checks.workloads import fault_window
from holdfast.journeys import script
from holdfast.journeys.customer import Customer, request_of, wrong_answer
from holdfast.journeys.repeated import Journeys
from holdfast.journeys.script import Script, Step
from holdfast.observer.agent.journeys.performer import Done
from holdfast.profiles.actions import Action
from holdfast.report.attach import attach_text
from holdfast.report.caveats import attach_caveat
from holdfast.scenario.incident import Incident
from holdfast.scenario.traffic.guard import guard_of
from holdfast.scenario.world import World

CUSTOMERS = 10  # so that each of a few pods has one, where sessions are sticky
_LOOKS = 3  # of each customer: without sticky sessions, each may reach another pod
_UNAUTHORIZED = 401
_NO_RECORD = "1999999999"  # in the place of a value that a write would keep
_SIGN_OUT = re.compile(r"(?<![a-z])(?:log|sign)s?[-_ ]?(?:out|off)\b|abmeld|deconnex", re.IGNORECASE)
_REMEDY = (
    "Remedy:    Keep sessions in a store that all pods share and that outlives them, and sign cookies and tokens with "
    "a key from a Secret."
)


@dataclass(frozen=True, slots=True)
class Page:
    """A request that the website refuses a stranger, with this status."""

    step: Step
    refusal: int

    def refuses(self, done: Done) -> bool:
        return done.status == _UNAUTHORIZED or (done.status == self.refusal and (done.step >= 0 or done.signed_out))


@dataclass(slots=True)
class Session:
    customer: Customer
    ends: float  # as the website has announced, on the suite's clock
    status: int = 0  # of the page while it is signed in

    def look(self, page: Page) -> list[Done]:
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
    """Raises Unknown when that fails, Skipped when no page tells who is signed in, Broken when only some pods do."""
    if not isinstance(system := world.installation, GenericSystem):
        raise Unknown("this step needs a website of the profile, with a `journey`")
    site, made = system.profile.site, Customer(system, system.profile.site.actions).script()
    for sentence in (*site.journey.first, *site.journey.again) if site.journey else ():
        made.add(script.said_in(site.actions, sentence), [("customer", "customer")])
    if not made.sign_in:
        raise Skipped("the `journey` of the website does not sign in")
    refuse_if_blocked(system, [open_page(system.website, site)])
    end = max(number for number, step in enumerate(made.steps) if step.get("grants")) + 1
    steps = [
        step for step in made.steps[:end] if step.get("grants") or (step["method"] == "GET" and not step["writes"])
    ]
    sessions = [_signed_in(Customer(system, site.actions), steps) for _ in range(CUSTOMERS)]
    for step in _pages([*made.steps[end:], *(step for write in made.writes for step in write.read)]):
        stranger = _ask(Customer(system, site.actions), step)
        if not 0 < stranger.status < 500:
            raise Unknown(f"the website fails before any fault is injected\n{wrong_answer(stranger, [step])}")
        page = Page(step, stranger.status)
        if page.refuses(stranger) and (lasting := _recognised(sessions, page)):
            world.things.put(SignedIn(page, lasting))
            return
    raise Skipped("no page of the `journey` tells a customer from a stranger: add a `get` that needs the sign-in")


def _signed_in(customer: Customer, steps: list[Step]) -> Session:
    begun, done = SYSTEM_CLOCK.now(), customer.perform(steps)
    if done.step >= 0:
        raise Unknown(
            f"The tests could not sign in {CUSTOMERS} times, so nothing is known.\n{wrong_answer(done, steps)}"
        )
    customer.go_on(done, Script(customer.actions, steps=steps))  # it has no `sign_in`, so none is ever repeated
    return Session(customer, begun + (done.grant.get("lasts") or inf))


def _pages(steps: Sequence[Step]) -> Iterator[Step]:
    """The GET requests that only read, also for the page of a form; they keep nothing and wait for nothing."""
    bare = {"looks": Action(get="/")}
    (get,) = Script(bare).add(script.said_in(bare, "looks")).steps
    for step in (one for one in steps if one["verb"] == "submit" or (one["method"] == "GET" and not one["writes"])):
        if _SIGN_OUT.search(f"{step['sentence']} {step['target']} {step['query']}"):
            continue
        keys = ["sentence", "target", "query", "headers", "values", "id", "timeout_s", "sign_in_pages"]
        yield get | {key: step[key] for key in keys + ["expect", "follow"] * (step["verb"] != "submit")}


def _ask(customer: Customer, step: Step) -> Done:
    customer.values |= {name: _NO_RECORD for name in script.needed([step]) if name not in customer.known}
    customer.cookies = (done := customer.perform([step])).cookies
    return done


def _recognised(sessions: Sequence[Session], page: Page) -> list[Session]:
    """Those that the page tells from a stranger. An account may have only so many at a time."""
    found, now_and_then = list[Session](), list[Done]()
    for session in sessions:
        looks = session.look(page)
        refused = [*filter(page.refuses, looks)]
        if served := [one for one in looks if not page.refuses(one) and 0 < one.status < 500]:
            session.status = served[-1].status
            found.append(session)
            now_and_then += refused[:1] if SYSTEM_CLOCK.now() < session.ends else []
    if now_and_then:
        raise Broken(
            f"{len(now_and_then)} of {len(sessions)} customers were signed out from one page to the next, "
            f"although nothing was broken.\nSeen:      {_told(page, now_and_then[0])}, but not every time\n{_REMEDY}"
        )
    if 0 < len(found) < len(sessions):
        attach_caveat(
            f"Only {len(found)} of {len(sessions)} sessions of one account were valid at once and are judged."
        )
    return found


def _told(page: Page, done: Done) -> str:
    return f"{request_of(page.step)} is answered with {done.came or 'the page for signing in'}"


def demand_signed_in(world: World) -> None:
    """Raises Broken if a session has ended before its announced time."""
    seen = signed_out(world)
    if seen.ended:
        who = f"{seen.ended} of {seen.of} customers" if seen.of > 1 else "Customers"
        raise Broken(f"{who} were signed out, and would have had to sign in again.\nSeen:      {seen.seen}\n{_REMEDY}")
    attach_text("Sessions", f"{seen.of} of {seen.of} are still valid")


def signed_out(world: World) -> SignedOut:
    """After the fault: of the customers who have signed in, else of the traffic. Raises Unknown without either."""
    traffic = world.find_traffic()
    if incident := world.find_incident(Incident):
        incident.await_end()
    elif traffic and traffic.journal is None and guard_of(world).struck:
        fault_window.await_end(world)
    if waiting := world.things.find(SignedIn):
        return _of_sessions(world, waiting)
    if not (isinstance(traffic, Journeys) and traffic.customer and traffic.customer.sign_in):
        raise Unknown('no customer has stayed signed in: begin with "Given several customers have signed in"')
    if traffic.journal is None:
        traffic.run.wait_confirmed(_LOOKS, traffic.leading, world.suite.limits.settle, traffic.run.mark("signed-in"))
    times = len(traffic.customer.signed_out())
    if not (times or traffic.journal is None or any(one.ok for one in traffic.attempts(traffic.leading)[-_LOOKS:])):
        raise Unknown("the last attempts of the traffic failed, so it is not known whether its session is still valid")
    return SignedOut(min(times, 1), 1, f"customers were signed out; new sign-ins of the traffic: {times}")


def _of_sessions(world: World, waiting: SignedIn) -> SignedOut:
    page, left = waiting.page, list(waiting.sessions)
    ended, expired = list[Done](), list[Session]()

    def unanswered(_: object) -> list[str]:
        while left:
            looks = left[0].look(page)
            refused = [*filter(page.refuses, looks)]
            if not refused and (odd := [one for one in looks if one.status != left[0].status]):
                return [_told(page, odd[0])]
            session = left.pop(0)
            if refused and SYSTEM_CLOCK.now() >= session.ends:
                expired.append(session)
            else:
                ended.extend(refused[:1])
        return []

    answered: ComplaintMatcher[list[str]] = without_complaints("every customer served or refused", list)
    try:
        world.eventually(unanswered, answered, world.suite.limits.settle, "It is not known who is still signed in")
    except Broken as broken:
        if not ended:
            raise Unknown(str(broken)) from broken
    if expired and not ended:
        raise Unknown(
            "the sessions ended as announced before the fault was over, so nothing is known\n"
            "Remedy:    Give the test account tokens that last longer."
        )
    return SignedOut(len(ended), len(waiting.sessions), _told(page, ended[0]) if ended else "")
