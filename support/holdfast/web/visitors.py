"""Customers of any website: they look at its page, or have things confirmed, whatever happens to it."""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass, replace
from statistics import median
from typing import TYPE_CHECKING
from urllib.parse import urljoin, urlsplit

from holdfast.base.waiting import Unknown
from holdfast.clients.answers import cause_of
from holdfast.clients.http import Answer, Way
from holdfast.observer.ledger import StoredRow
from holdfast.observer.plan import HttpProbe, ProbePlan, ProbeSpec
from holdfast.profiles.model import Web
from holdfast.scenario.traffic import DENSE, LONGEST_S, THROUGH, Traffic, new_ledger
from holdfast.web.ingress import unknown_at_entrance
from holdfast.web.observer_blocked import refuse_if_shut_out
from holdfast.web.read_back import Written, try_out

if TYPE_CHECKING:  # the system knows its customers
    from holdfast.web.generic_system import GenericSystem

LOOKS, WRITES = "looks", "writes"
_TITLES = {LOOKS: "looks at pages", WRITES: "writes", DENSE: "further looks during the fault"}
_DENSE_RATE = 150.0  # further looks per second at most: with the steady 50, one every 5 ms
_DENSE_LOAD = 0.5  # of them under way on average, at most: a slow website must not be overloaded by its test
_IN_EFFECT = 100  # requests while a fault is in effect without which nothing is said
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

    system: GenericSystem | None = None
    kept: Written | None = None
    looking: HttpProbe | None = None  # None: they write

    def thicken(self, within: float) -> None:
        """See Traffic: as many more as the website's own speed allows."""
        if self.system is None or self.looking is None:
            return
        took = median(one.seconds for one in self.run.attempts(self.leading) if one.ok) - self.looking.sending_s
        rate = min(self.system.pace(_DENSE_RATE), _DENSE_LOAD / max(took, _DENSE_LOAD / _DENSE_RATE))
        probe = replace(self.looking, name=DENSE, rate=rate, sending_s=0.0)
        # Unevenly: with three of them between any two steady looks, a round robin over two pods would send every
        # steady look to the same pod, and their share of failures would be twice the true one, or nothing.
        plan = ProbePlan([probe], LONGEST_S, uneven=True)
        self.others.append(run := self.system.observer.start(plan, self.run.node))
        with contextlib.suppress(Unknown):  # what they get instead is for the verdict to tell
            run.wait_confirmed(1, DENSE, within)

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


def _looking(system: GenericSystem, name: str, base: str, rate: float) -> HttpProbe:
    """Raises Unknown when customers do not get the page before anything is broken."""
    site = system.profile.site
    page = open_page(system.website, site)
    if wrong := wrong_with(page, site):
        refuse_if_shut_out(system, [page])
        told = "; ".join([*unknown_at_entrance(system, [page]), wrong])
        raise Unknown(f"the website does not serve, and nothing was broken on purpose: {told}")
    return HttpProbe(name, rate, [base + page.path], {"Host": site.host, **_BROWSER}, expect_words=site.contains)


def _look(system: GenericSystem, rate: float) -> Visitors:
    return _come(system, _looking(system, LOOKS, system.website.base, rate))


def _look_slowly(system: GenericSystem, rate: float) -> Visitors:
    return _come(system, replace(_looking(system, LOOKS, system.website.base, rate), sending_s=_SLOW_LINE_S))


def _write(system: GenericSystem, rate: float) -> Visitors:
    """Raises Unknown when the profile does not say how, or what is written cannot be found again."""
    template = system.profile.site.write
    if template is None:
        raise Unknown("the profile does not say how customers have something confirmed (key `write` of the website)")
    refuse_if_shut_out(system, [open_page(system.website, system.profile.site)])
    kept = try_out(system.website, template, new_ledger(system))
    visitors = _come(system, kept.probe(WRITES, rate), kept)
    if template.remove:
        system.clean_up("remove what customers have written", lambda: kept.remove(visitors.attempts(WRITES)))
    return visitors


def _come(system: GenericSystem, probe: ProbeSpec, kept: Written | None = None) -> Visitors:
    run, ledger = system.observer.start(ProbePlan([probe], LONGEST_S)), kept.ledger if kept else ""
    made = Visitors(run, ledger, probe.name, titles=_TITLES, system=system, kept=kept)
    return replace(made, looking=probe, needed_in_effect=_IN_EFFECT) if isinstance(probe, HttpProbe) else made


# What customers do, and how often in a second: an address still leads to an instance that has ended for some tenths of
# a second, in which several must come; whoever only adds to a rush is no rush.
DOING: Mapping[str, tuple[Callable[[GenericSystem, float], Visitors], float]] = {
    "looking at pages": (_look, 50.0),
    "looking at pages over slow connections": (_look_slowly, 50.0),
    "looking at pages as usual": (_look, 10.0),
    "writing": (_write, 10.0),
}


def come(system: GenericSystem, doing: str) -> Visitors:
    """Customers who do this all the time, whatever happens to the website."""
    begin, rate = DOING[doing]
    return begin(system, system.pace(rate))
