"""Generic website traffic: continuous page requests or writes, as the profile describes them."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import dataclass, replace
from functools import partial

from holdfast.base.english import the
from holdfast.base.errors import Unknown
from holdfast.checks.web import outside
from holdfast.checks.web.ingress import unasked_paths, unserved_host
from holdfast.checks.web.observer_blocked import refuse_if_blocked
from holdfast.checks.web.pages import BROWSER, open_page, wrong_with
from holdfast.checks.web.site import SiteInstallation
from holdfast.journeys import repeated
from holdfast.journeys.customer import target_of
from holdfast.observer.plan import LONGEST_S, HttpProbe, ProbePlan
from holdfast.scenario.traffic import THROUGH, Traffic
from holdfast.scenario.traffic.spec import TrafficSpec

LOOKS = "looks"
PATIENT = "patiently using the website"
_PATIENCE_S = 20.0  # of those customers, for each answer: twice what is promised
_MOST_LOOKS = 300.0  # per second: each has a new connection, whose port is taken for a minute, and there are 28,000
_IN_EFFECT = 100  # requests during a fault that a verdict needs
_ENTRANCE_RATE = 10.0  # requests per second at each ingress address
# Seconds that a slow request takes to send. At the usual rate about 25 are in flight, so every pod has one when it
# gets SIGTERM; fast requests hit that moment only by chance.
_SLOW_LINE_S = 0.5


@dataclass(slots=True)
class Visitors(Traffic):
    """Traffic that is defined by the profile alone."""

    system: SiteInstallation | None = None

    def request(self) -> tuple[str, Mapping[str, str]]:
        """Return the URL and headers of the profile's page."""
        assert self.system is not None
        probe = _page_probe(self.system, LOOKS, 1.0)
        return probe.urls[0], probe.headers

    def look_through(self, entrances: Mapping[str, str]) -> None:
        assert self.system is not None
        scheme = self.system.website.base.partition(":")[0]
        probes = [
            _page_probe(self.system, f"{THROUGH}-{name}", _ENTRANCE_RATE, f"{scheme}://{address}")
            for name, address in entrances.items()
        ]
        if probes:
            self.running_probes.extra_runs.append(self.system.observer.start(ProbePlan(probes, LONGEST_S, yields=True)))


def _page_probe(system: SiteInstallation, name: str, rate: float, base: str = "") -> HttpProbe:
    """Raises Unknown when the page fails before any fault is injected."""
    site = system.profile.site
    page = open_page(system.website, site)
    if wrong := wrong_with(page, site):
        refuse_if_blocked(system, [page])
        told = "; ".join([*unserved_host(system, [page]), wrong])
        raise Unknown(f"the website does not serve before any fault is injected: {told}")
    url, headers = (base or system.website.base) + page.path, {"Host": site.host, **BROWSER}
    return HttpProbe(name, rate, [url], headers, expect_status=[site.status], expect_words=site.contains)


def _other_backends(system: SiteInstallation, page: HttpProbe) -> dict[str, HttpProbe]:
    """By workload: whatever is hit is also asked. Any answer of its own shows that it is there, even a 404."""
    found = {}
    for number, (part, path) in enumerate(unasked_paths(system, system.profile.site).items()):
        status = system.website.send("GET", path, headers=BROWSER).status
        if not 0 < status < 500:
            raise Unknown(f"{the(part)} does not serve {path} before any fault is injected: {status or 'no answer'}")
        url, name = system.website.base + path, f"{LOOKS}-{number + 2}"
        found[part] = replace(page, name=name, urls=[url], expect_status=[status], expect_words="")
    return found


def _look(system: SiteInstallation, rate: float, sending_s: float = 0.0, patience: float = 0.0) -> Visitors:
    """Start requests for the profile's page, and for a path of each other workload behind the same Ingress."""
    page = _page_probe(system, LOOKS, rate)
    page = replace(page, sending_s=sending_s, within=max(page.within, patience), connect_s=patience)
    backends = _other_backends(system, page)
    run = system.observer.start(ProbePlan([page, *backends.values()], LONGEST_S, yields=True))

    titles = {LOOKS: "looks at pages"}
    groups = {LOOKS: system.profile.site.page} if backends else {}
    for workload, probe in backends.items():
        titles[probe.name] = f"requests to the {workload}"
        groups[probe.name] = workload
    spec = TrafficSpec(
        peer_probes=[probe.name for probe in backends.values()],
        groups=groups,
        max_rate=_MOST_LOOKS,
        dense_during_fault=True,
        response_timeout_s=patience,
        sending_s=sending_s,
        min_requests_in_effect=_IN_EFFECT,
        target=target_of(system),
        titles=titles,
    )
    return Visitors(run, "", LOOKS, specification=spec, system=system)


def _look_slowly(system: SiteInstallation, rate: float) -> Visitors:
    return _look(system, rate, _SLOW_LINE_S)


def _use(system: SiteInstallation, rate: float, patience: float = 0.0) -> Traffic:
    """The profile's journey; pages where it has none."""
    site = system.profile.site
    if not (usual := site.usual):
        return _look(system, rate, patience=patience)
    refuse_if_blocked(system, [open_page(system.website, site)])
    return repeated.start_usual(system, *usual, rate, patience)


def _use_patiently(system: SiteInstallation, rate: float) -> Traffic:
    """Start traffic with a long timeout. Its rate is not raised during a fault, because every request may hang."""
    traffic = _use(system, rate, _PATIENCE_S)
    traffic.specification = replace(traffic.specification, response_timeout_s=_PATIENCE_S, dense_during_fault=False)
    return traffic


def _write(system: SiteInstallation, rate: float) -> Traffic:
    """Raises Unknown when the profile has no journey with a write, or that cannot be read back."""
    if not system.profile.site.has_write:
        raise Unknown("the website has no `write`, and no `journey` with an action that is `confirmed_by` another")
    return _use(system, rate)


# Kinds of traffic and their requests per second. A terminated pod stays an endpoint for some tenths of a second, in
# which several requests must arrive; background traffic beside a load peak must stay light.
DOING: Mapping[str, tuple[Callable[[SiteInstallation, float], Traffic], float]] = {
    "looking at pages": (_look, 50.0),
    "looking at pages over slow connections": (_look_slowly, 50.0),
    "looking at pages as usual": (_look, 10.0),
    "writing": (_write, repeated.RATE),
    "using the website": (_use, repeated.RATE),
    PATIENT: (_use_patiently, 5.0),
}


def come(system: SiteInstallation, doing: str) -> Traffic:
    """Starts this kind of continuous traffic."""
    begin, rate = DOING[doing]
    return outside.beside(system, partial(begin, system), system.pace(rate))
