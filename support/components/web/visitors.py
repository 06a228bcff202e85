"""Customers of any website: they look at its page, or have things confirmed, whatever happens to it."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass, replace
from typing import TYPE_CHECKING
from urllib.parse import urljoin, urlsplit

from support.clients.answers import cause_of
from support.clients.http import Answer, Way
from support.components.traffic import LONGEST_S, THROUGH, Traffic, new_ledger
from support.components.web.written import Written, try_out
from support.observers.ledger import StoredRow
from support.observers.plan import HttpProbe, ProbePlan, ProbeSpec
from support.profiles.model import Web
from support.waiting import Unknown

if TYPE_CHECKING:  # the system knows its customers
    from support.components.web.any_system import AnySystem

LOOKS, WRITES = "looks", "writes"
_TITLES = {LOOKS: "looks at pages", WRITES: "writes"}
_ENTRANCE_RATE = 10.0  # looks per second at each entrance
# Seconds that a request takes on a slow line. At the usual pace some 25 are on their way at any moment, so that every
# instance has one when it is asked to end; quick requests meet that moment only by luck.
_SLOW_LINE_S = 0.5
_HOPS = 5  # redirects from one page to the next; a browser gives up after 20, a person before
_MOVED = (301, 302, 303, 307, 308)
_BROWSER = {"Accept": "text/html, */*"}  # some websites answer programs otherwise than people


@dataclass(slots=True)
class Visitors(Traffic):
    """Traffic of people of whom only the profile tells what they do."""

    system: AnySystem | None = None
    kept: Written | None = None

    def listed(self) -> Iterable[StoredRow] | None:
        """What was confirmed to them, as the website itself shows it."""
        return list(self.kept.rows(self.attempts(self.leading))) if self.kept else None

    def request(self) -> tuple[str, Mapping[str, str]]:
        """See Traffic: the page that everybody looks at."""
        assert self.system is not None
        probe = _looking(self.system, LOOKS, self.system.website.base, 1.0)
        return probe.urls[0], probe.headers

    def look_through(self, entrances: Mapping[str, str]) -> None:
        """See Traffic."""
        assert self.system is not None
        scheme = self.system.profile.site.scheme
        probes = [
            _looking(self.system, f"{THROUGH}-{name}", f"{scheme}://{address}", _ENTRANCE_RATE)
            for name, address in entrances.items()
        ]
        if probes:
            self.others.append(self.system.observer.start(ProbePlan(probes, LONGEST_S)))


def open_page(way: Way, site: Web) -> Answer:
    """The page that customers look at; redirects within the website are followed, and take time."""
    answer = way.send("GET", site.page, headers=_BROWSER)
    for _ in range(_HOPS):
        there = urlsplit(urljoin(site.url + answer.path, answer.headers.get("location", "")))
        if answer.status not in _MOVED or there.netloc != site.host:
            break
        path, waited = f"{there.path}{'?' if there.query else ''}{there.query}", answer.seconds
        answer = way.send("GET", path, headers=_BROWSER)
        answer = replace(answer, seconds=answer.seconds + waited)
    return answer


def wrong_with(answer: Answer, site: Web) -> str:
    """Why this is not the page that customers look at; empty when it is."""
    if answer.status in _MOVED:  # without what follows a question mark: a sign-in puts secrets there
        there = answer.headers.get("location", "").partition("?")[0]
        return f"{answer.path} sends customers on to {there}: away from the website, or more than {_HOPS} times"
    if answer.status != 200:  # the only status of a page
        return f"{answer.path} was answered {answer.status or 'not at all'}: {cause_of(answer)}"
    return "" if site.contains in answer.text else f'{answer.path} is a page without "{site.contains}"'


def _looking(system: AnySystem, name: str, base: str, rate: float) -> HttpProbe:
    """Raises Unknown when customers do not get the page before anything is broken."""
    site = system.profile.site
    page = open_page(system.website, site)
    if wrong := wrong_with(page, site):
        raise Unknown(f"the website does not serve, and nothing was broken on purpose: {wrong}")
    return HttpProbe(name, rate, [base + page.path], {"Host": site.host, **_BROWSER}, expect_words=site.contains)


def _look(system: AnySystem, rate: float) -> Visitors:
    return _come(system, _looking(system, LOOKS, system.website.base, rate))


def _look_slowly(system: AnySystem, rate: float) -> Visitors:
    return _come(system, replace(_looking(system, LOOKS, system.website.base, rate), sending_s=_SLOW_LINE_S))


def _write(system: AnySystem, rate: float) -> Visitors:
    """Raises Unknown when the profile does not say how, or what is written cannot be found again."""
    template = system.profile.site.write
    if template is None:
        raise Unknown("the profile does not say how customers have something confirmed (key `write` of the website)")
    kept = try_out(system.website, template, new_ledger(system))
    visitors = _come(system, kept.probe(WRITES, rate), kept)
    if template.remove:
        system.clean_up("remove what customers have written", lambda: kept.remove(visitors.attempts(WRITES)))
    return visitors


def _come(system: AnySystem, probe: ProbeSpec, kept: Written | None = None) -> Visitors:
    run, ledger = system.observer.start(ProbePlan([probe], LONGEST_S)), kept.ledger if kept else ""
    return Visitors(run, ledger, probe.name, titles=_TITLES, system=system, kept=kept)


# What customers do, and how often in a second: an address still leads to an instance that has ended for some tenths of
# a second, in which several must come; whoever only adds to a rush is no rush.
DOING: Mapping[str, tuple[Callable[[AnySystem, float], Visitors], float]] = {
    "looking at pages": (_look, 50.0),
    "looking at pages over slow connections": (_look_slowly, 50.0),
    "looking at pages as usual": (_look, 10.0),
    "writing": (_write, 10.0),
}


def come(system: AnySystem, doing: str) -> Visitors:
    """Customers who do this all the time, whatever happens to the website."""
    begin, rate = DOING[doing]
    return begin(system, system.pace(rate))
