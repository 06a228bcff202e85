"""Generic website traffic: continuous page requests or writes, as the profile describes them."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import dataclass, replace
from functools import partial
from math import inf
from typing import Any

from holdfast.base.english import the
from holdfast.base.errors import Unknown
from holdfast.base.explanation import Explanation
from holdfast.checks.web.site import SiteInstallation
from holdfast.journeys import repeated
from holdfast.journeys.customer import describe_website
from holdfast.observer.agent.failure import NetworkFailure
from holdfast.observer.plan import MAX_PROBE_RUN_S, HttpProbe, ProbePlan, Spec
from holdfast.profiles.rates import parse_rate
from holdfast.scenario.platform.installation import RESPONSE_TIMEOUT_S
from holdfast.scenario.traffic import THROUGH, Traffic
from holdfast.scenario.traffic.spec import TrafficSpec
from holdfast.scenario.world import World
lazy from holdfast.checks.web import outside
lazy from holdfast.checks.web.ingress import explain_unknown_host, paths_of_other_backends
lazy from holdfast.checks.web.observer_blocked import require_observer_not_blocked
lazy from holdfast.checks.web.pages import BROWSER_HEADERS, expected_text, open_page, page_headers, page_problem
lazy from holdfast.journeys.client import traffic as client_traffic
lazy from holdfast.observer.agent_client import http_answer
lazy from holdfast.scenario.guards.safety import require_free_space_in_stores

PAGE_PROBE = "looks"
PATIENT = "patiently using the website"
JOURNEY_RATE = 10.0  # journeys per second
_PATIENT_TIMEOUT_S = 20.0  # twice the promised response time
_MAX_PAGE_RATE = 300.0  # per second: each request occupies one of 28,000 ephemeral ports for a minute
_MIN_REQUESTS_DURING_FAULT = 100  # requests during a fault that a verdict needs
_INGRESS_RATE = 10.0  # requests per second at each ingress address
# Seconds that a slow request takes to send. At the usual rate about 25 are in flight, so every pod has one when it
# gets SIGTERM; fast requests hit that moment only by chance.
_SLOW_SEND_S = 0.5


@dataclass(slots=True)
class PageTraffic(Traffic):
    """Continuous requests for the page that the profile names."""

    system: SiteInstallation | None = None

    def request(self) -> tuple[str, Mapping[str, str]]:
        """Return the URL and headers of the profile's page."""
        assert self.system is not None
        probe = _page_probe(self.system, PAGE_PROBE, 1.0)
        return probe.urls[0], probe.headers

    def probe_ingress_nodes(self, ingresses: Mapping[str, str]) -> None:
        """Start an extra probe that requests the page through each of these ingress addresses."""
        assert self.system is not None
        scheme = self.system.website.base.partition(":")[0]
        rate = min(_INGRESS_RATE, self.system.fixed_rate or inf)
        probes = [
            _page_probe(self.system, f"{THROUGH}-{name}", rate, f"{scheme}://{address}")
            for name, address in ingresses.items()
        ]
        if probes:
            self.running_probes.extra_runs.append(
                self.system.observer.start(ProbePlan(probes, MAX_PROBE_RUN_S, yields=True))
            )


def _page_probe(system: SiteInstallation, name: str, rate: float, base: str = "") -> HttpProbe:
    """Return a probe that requests the profile's page at this rate. Raise Unknown if a first request fails."""
    site = system.profile.site
    page = open_page(system.website, site)
    if problem := page_problem(page, site):
        require_observer_not_blocked(system, [page])
        details = "; ".join([*explain_unknown_host(system, [page]), problem])
        raise Unknown(f"the website does not serve before any fault is injected: {details}")
    url, headers = (base or system.website.base) + page.path, {"Host": site.host, **page_headers(site)}
    tls = system.trust.tls_for_page(base or system.website.base)
    if tls:
        _require_trusted(system, {"kind": "http", "url": url, "method": "GET", "headers": headers, "tls": tls})
    words = expected_text(page, site)
    return HttpProbe(name, rate, [url], headers, expect_status=[site.status], expect_words=words, tls=tls)


def _require_trusted(system: SiteInstallation, query: dict[str, Any]) -> None:
    """Raise Unknown if every request would fail because of the website's certificate."""
    answer = http_answer(system.observer.ask(query, RESPONSE_TIMEOUT_S))
    if answer.failure == NetworkFailure.UNTRUSTED:
        headline = f"The certificate of {system.profile.site.url} is not trusted on this machine: {answer.error}."
        remedy = "For a private CA, set SSL_CERT_FILE to its PEM file. A profile can also say `verify: false`."
        raise Unknown(Explanation(headline, remedies=[remedy]))


def filler_probe(system: SiteInstallation) -> Spec | None:
    """Return the page request that a long run sends between its journeys, or None if the page is not served."""
    try:
        return _page_probe(system, PAGE_PROBE, 1.0).spec()
    except Unknown:
        return None


def _other_backend_probes(system: SiteInstallation, page: HttpProbe) -> dict[str, HttpProbe]:
    """Return a probe for each workload that the main page does not reach, so that a fault in it is noticed.

    Any response from the workload itself shows that it is up, even a 404.
    """
    probes = {}
    for number, (workload, path) in enumerate(paths_of_other_backends(system, system.profile.site).items()):
        status = system.website.send("GET", path, headers=BROWSER_HEADERS).status
        if not 0 < status < 500:
            raise Unknown(
                f"{the(workload)} does not serve {path} before any fault is injected: {status or 'no response'}"
            )
        url, name = system.website.base + path, f"{PAGE_PROBE}-{number + 2}"
        probes[workload] = replace(page, name=name, urls=[url], expect_status=[status], expect_words="")
    return probes


def _start_page_requests(
    system: SiteInstallation, rate: float, sending_s: float = 0.0, timeout_s: float = 0.0
) -> PageTraffic:
    """Start requests for the profile's page, and for a path of each other workload behind the same Ingress."""
    page = _page_probe(system, PAGE_PROBE, rate)
    page = replace(page, sending_s=sending_s, within=max(page.within, timeout_s), connect_s=timeout_s)
    backends = _other_backend_probes(system, page)
    plan = ProbePlan([page, *backends.values()], MAX_PROBE_RUN_S, yields=True, fixed_rate=bool(system.fixed_rate))
    run = system.observer.start(plan)

    titles = {PAGE_PROBE: "looks at pages"}
    groups = {PAGE_PROBE: system.profile.site.page} if backends else {}
    for workload, probe in backends.items():
        titles[probe.name] = f"requests to the {workload}"
        groups[probe.name] = workload
    spec = TrafficSpec(
        peer_probes=[probe.name for probe in backends.values()],
        groups=groups,
        max_rate=_MAX_PAGE_RATE,
        dense_during_fault=True,
        response_timeout_s=timeout_s,
        sending_s=sending_s,
        min_requests_during_fault=_MIN_REQUESTS_DURING_FAULT,
        target=describe_website(system),
        titles=titles,
    )
    return PageTraffic(run, "", PAGE_PROBE, specification=spec, system=system)


def _start_slow_page_requests(system: SiteInstallation, rate: float) -> PageTraffic:
    """Start page requests that are sent slowly, so that every pod has one in flight when it is stopped."""
    return _start_page_requests(system, rate, _SLOW_SEND_S)


def _start_usual_traffic(system: SiteInstallation, rate: float, timeout_s: float = 0.0) -> Traffic:
    """Start repeating the website's client or journey, or requesting its page if it has neither."""
    site = system.profile.site
    if site.client:
        if not system.profile.clients[site.client].read_only:
            require_free_space_in_stores(system)
        return client_traffic.start(system, site.client, rate, timeout_s)
    if not (usual := site.default_journey):
        return _start_page_requests(system, rate, timeout_s=timeout_s)
    require_observer_not_blocked(system, [open_page(system.website, site)])
    return repeated.start_default_journey(system, *usual, rate, timeout_s)


def _start_patient_traffic(system: SiteInstallation, rate: float) -> Traffic:
    """Start traffic with a long timeout. Its rate is not raised during a fault, because every request may hang."""
    traffic = _start_usual_traffic(system, rate, _PATIENT_TIMEOUT_S)
    traffic.specification = replace(
        traffic.specification, response_timeout_s=_PATIENT_TIMEOUT_S, dense_during_fault=False
    )
    return traffic


def _start_writes(system: SiteInstallation, rate: float) -> Traffic:
    """Start repeating the profile's journey. Raise Unknown unless it has a write that can be read back."""
    if not system.profile.site.has_write:
        raise Unknown("the website has no `write`, and no `journey` with an action that is `confirmed_by` another")
    return _start_usual_traffic(system, rate)


# Kinds of traffic and their requests per second. A terminated pod stays an endpoint for some tenths of a second, in
# which several requests must arrive; background traffic beside a load peak must stay light.
TRAFFIC_KINDS: Mapping[str, tuple[Callable[[SiteInstallation, float], Traffic], float]] = {
    "looking at pages": (_start_page_requests, 50.0),
    "looking at pages over slow connections": (_start_slow_page_requests, 50.0),
    "looking at pages as usual": (_start_page_requests, 10.0),
    "writing": (_start_writes, JOURNEY_RATE),
    "using the website": (_start_usual_traffic, JOURNEY_RATE),
    PATIENT: (_start_patient_traffic, 5.0),
}
JOURNEY_KINDS = ("writing", "using the website", PATIENT)  # the kinds that repeat the profile's journey


def set_rate(world: World, rate: str) -> None:
    """Fix the rate of the website's traffic for this scenario. Raise Unknown if it is too late for that, or too low."""
    if not isinstance(world.installation, SiteInstallation):
        raise Unknown("this system's own steps choose their rates: remove this step, or set `most_per_second`")
    if world.find_traffic():
        raise Unknown("the traffic has already begun: move this step before the one that starts it")
    try:
        parse_rate(rate)
    except ValueError as error:
        raise Unknown(str(error)) from error
    world.installation.rate_of_step = rate


def start_website_traffic(system: SiteInstallation, traffic_kind: str) -> Traffic:
    """Start the continuous traffic that a step's phrase names, such as "looking at pages"."""
    start_traffic, rate = TRAFFIC_KINDS[traffic_kind]
    return outside.start_with_outside_traffic(system, partial(start_traffic, system), system.pace(rate))
