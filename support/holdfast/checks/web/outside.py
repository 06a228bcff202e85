"""Also requests a website from the machine that runs holdfast, so that requests pass a cloud's load balancer."""

from __future__ import annotations

import contextlib
import os
from collections.abc import Callable, Iterable
from dataclasses import dataclass, replace
from functools import partial
from typing import Any
from urllib.parse import urlsplit

from holdfast.base.errors import Unknown
from holdfast.base.explanation import Explanation
from holdfast.base.hosts import bracket_ipv6
from holdfast.checks.web.pages import BROWSER_HEADERS, open_page, page_problem
from holdfast.checks.web.skipped_balancer import skipped_balancer
from holdfast.facts.caveats import attach_caveat
from holdfast.journeys.customer import describe_website
from holdfast.observer.clients.http import HttpResponse
from holdfast.observer.host_network import HostNetwork
from holdfast.observer.joint_run import add_host_probes
from holdfast.observer.on_host import HostAgent
from holdfast.observer.plan import MAX_PROBE_RUN_S, HttpProbe, ProbePlan
from holdfast.observer.run import ObserverError
from holdfast.scenario.platform.installation import RESPONSE_TIMEOUT_S, Installation
from holdfast.scenario.traffic import OUTSIDE, Traffic

_PROXY_VARIABLES = ("https_proxy", "http_proxy", "all_proxy")


@dataclass(slots=True)
class _HostClient:
    """An HTTP client that sends its requests through the observer process on this machine."""

    agent: HostAgent
    base: str
    host: str

    def send(self, method: str, path: str, *, headers: Any) -> HttpResponse:
        request = {
            "kind": "http",
            "url": self.base + path,
            "method": method,
            "headers": {"Host": self.host, **headers},
        }
        result = self.agent.ask(request, RESPONSE_TIMEOUT_S)
        return HttpResponse(
            method, path, **{key: result[key] for key in ("status", "text", "headers", "seconds", "error", "failure")}
        )

    def secure(self, port: int | None) -> None:
        """Switch to HTTPS for all further requests."""
        host = bracket_ipv6(urlsplit(self.base).hostname or "")
        self.base = f"https://{host}:{port}" if port else f"https://{host}"


def start_with_outside_traffic(system: Installation, begin: Callable[[float], Traffic], rate: float) -> Traffic:
    """Start traffic by calling `begin(rate)`. If the profile sets `from_outside`, add requests from this machine.

    A rate that the team has set replaces `rate`. Raise Unknown if this machine cannot get the page.
    """
    fixed_rate = system.fixed_rate
    rate = fixed_rate or rate
    if fixed_rate:
        begin = partial(_begin_without_extra_requests, begin)
    if not _should_request_from_outside(system):
        traffic = begin(rate)
        _attach_caveat(system)
        return traffic
    agent = HostAgent()
    network = HostNetwork(system.platform.ping)
    system.clean_up("end the observer on this machine", agent.close)
    system.clean_up("stop watching the network of this machine", network.close)
    rate_limit = fixed_rate or system.profile.most_per_second
    shares_rate_limit = 2 * rate > rate_limit
    if shares_rate_limit:
        rate = rate_limit / 2
    probe = _page_probe(system, agent, rate)
    traffic = begin(rate)
    timeout_s = traffic.specification.response_timeout_s
    probe = replace(
        probe, sending_s=traffic.specification.sending_s, within=max(probe.within, timeout_s), connect_s=timeout_s
    )
    try:
        plan = ProbePlan([probe], MAX_PROBE_RUN_S, yields=True, fixed_rate=bool(fixed_rate))
        traffic.run = add_host_probes(traffic.run, agent, plan, network)
    except BaseException:  # no clean-up knows of that run yet
        with contextlib.suppress(ObserverError, Unknown):
            traffic.run.stop(0.0)
        raise
    traffic.running_probes.main_run = traffic.run
    _add_outside_group(traffic, system.platform.noun, shares_rate_limit=shares_rate_limit)
    return traffic


def _begin_without_extra_requests(begin: Callable[[float], Traffic], rate: float) -> Traffic:
    traffic = begin(rate)
    traffic.specification = replace(traffic.specification, max_rate=0.0)
    return traffic


def _add_outside_group(traffic: Traffic, place: str, *, shares_rate_limit: bool) -> None:
    """Have the requests from outside judged as a group of their own, and enlarge the samples by that group's share."""
    spec = traffic.specification
    inside = spec.groups or {traffic.leading: "inside"}
    if not shares_rate_limit:  # at a lowered rate, a larger sample could outlast the run
        spec = replace(
            spec,
            min_requests_in_release=spec.min_requests_in_release + spec.min_requests_in_release // len(inside),
            min_requests_since_fault=spec.min_requests_since_fault + spec.min_requests_since_fault // len(inside),
        )
    titles = {name: f"{title} from inside {place}" for name, title in spec.titles.items()}
    titles[OUTSIDE] = f"looks at pages from outside {place}"
    traffic.specification = replace(
        spec, peer_probes=[*spec.peer_probes, OUTSIDE], groups={**inside, OUTSIDE: OUTSIDE}, titles=titles
    )


def check_outside_access(system: Installation) -> list[str]:
    """Return a note that this machine can reach the website, or about what is missed without requests from outside.

    Raise Unknown if the profile sets `from_outside` and this machine cannot get the page.
    """
    if not _should_request_from_outside(system):
        return [note] if (note := _describe_untested_path(system)) else []
    with contextlib.closing(HostAgent()) as agent:
        return [f"{_page_probe(system, agent, 1.0).urls[0]} answers this machine"]


def require_reachable_from_outside(system: Installation, inside: Iterable[HttpResponse]) -> None:
    """Raise Unknown if the page works inside the cluster, but not from this machine although `from_outside` is set.

    This is for checks without continuous traffic. `inside` holds the observer's responses.
    """
    if any(page_problem(page, system.profile.site) for page in inside):
        return
    if _should_request_from_outside(system):
        check_outside_access(system)
    else:
        _attach_caveat(system)


def _attach_caveat(system: Installation) -> None:
    """Add a note to the report if the test requests bypass the path that outside clients take."""
    if note := _describe_untested_path(system):
        attach_caveat(f"{note[0].upper()}{note[1:]}.")


def _describe_untested_path(system: Installation) -> str:
    """Describe what requests from inside the cluster leave untested, such as a load balancer. Return "" if nothing."""
    if system.profile.site.from_outside:
        return (
            f"holdfast runs inside the cluster, so {describe_website(system)} is not tested from outside: "
            "`from_outside` needs a run from another machine, without --in-cluster"
        )
    skipped = skipped_balancer(system)
    if not skipped:
        return ""
    return (
        f"requests to {describe_website(system)} come from inside the cluster and {skipped}, "
        "so errors that it causes are not seen: "
        "set `from_outside` in the profile to also send requests from the machine that runs holdfast"
    )


def _should_request_from_outside(system: Installation) -> bool:
    """Return whether the profile sets `from_outside` and holdfast really runs outside the cluster.

    Requests from a pod of the same cluster, as with --in-cluster, would bypass the same load balancers.
    """
    return bool(system.profile.site.from_outside) and not system.platform.holdfast_runs_inside


def _page_probe(system: Installation, agent: HostAgent, rate: float) -> HttpProbe:
    """Return the probe that requests the page from this machine. Raise Unknown if a first request fails."""
    base, site = system.profile.site.seen_from_outside()
    if site.login:
        raise Unknown("`from_outside` does not verify TLS, so it cannot send the password in the website's `url`")
    client = _HostClient(agent, base, site.host)
    page = open_page(client, site)
    if problem := page_problem(page, site):
        headline = (
            f"the machine that runs holdfast does not get the page from {base} before any fault is injected: {problem}"
        )
        remedy = (
            "Run holdfast on a machine that reaches the website, or correct or remove `from_outside` in the profile."
        )
        proxy_variables = [name for name, value in os.environ.items() if value and name.lower() in _PROXY_VARIABLES]
        if proxy_variables:
            remedy += f" It connects directly, not through the proxy in {proxy_variables[0]}."
        raise Unknown(Explanation(headline, remedies=[remedy]))
    headers = {"Host": site.host, **BROWSER_HEADERS}
    return HttpProbe(
        OUTSIDE, rate, [client.base + page.path], headers, expect_status=[site.status], expect_words=site.contains
    )
