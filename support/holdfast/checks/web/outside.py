"""One more way in to a website: from the machine that runs holdfast, and so through a cloud's load balancer."""

from __future__ import annotations

import contextlib
import os
from collections.abc import Callable, Iterable
from dataclasses import dataclass, replace
from typing import Any
from urllib.parse import urlsplit

from holdfast.base.hosts import bracketed
from holdfast.base.waiting import Unknown
from holdfast.checks.web.pages import BROWSER, open_page, wrong_with
from holdfast.checks.web.skipped_balancer import skipped_balancer
from holdfast.clients.http import Answer
from holdfast.journeys.customer import target_of
from holdfast.observer.host_network import HostNetwork
from holdfast.observer.joint_run import joined
from holdfast.observer.on_host import HostAgent
from holdfast.observer.plan import HttpProbe, ProbePlan
from holdfast.observer.run import ObserverError
from holdfast.report.caveats import attach_caveat
from holdfast.scenario.platform.installation import ANSWER_S, Installation
from holdfast.scenario.traffic import LONGEST_S, OUTSIDE, Traffic

_PROXIES = ("https_proxy", "http_proxy", "all_proxy")


@dataclass(slots=True)
class _HostClient:
    """Requests to the website by the agent on this machine."""

    agent: HostAgent
    base: str
    host: str

    def send(self, method: str, path: str, *, headers: Any) -> Answer:
        question = {
            "kind": "http",
            "url": self.base + path,
            "method": method,
            "headers": {"Host": self.host, **headers},
        }
        told = self.agent.ask(question, ANSWER_S)
        return Answer(
            method, path, **{key: told[key] for key in ("status", "text", "headers", "seconds", "error", "failure")}
        )

    def secure(self, port: int | None) -> None:
        self.base = f"https://{bracketed(urlsplit(self.base).hostname or '')}{f':{port}' if port else ''}"


def beside(system: Installation, begin: Callable[[float], Traffic], rate: float) -> Traffic:
    """Begins traffic at this rate, and as many requests for the page from outside if the profile asks for that.

    Raises Unknown when this machine does not get the page.
    """
    if not _is_asked(system):
        made = begin(rate)
        _attach_caveat(system)
        return made
    agent, network = HostAgent(), HostNetwork(system.cluster.version)
    system.clean_up("end the observer on this machine", agent.close)
    system.clean_up("stop watching the network of this machine", network.close)
    shared = 2 * rate > system.profile.most_per_second
    rate = system.profile.most_per_second / 2 if shared else rate
    page = _page_probe(system, agent, rate)
    made = begin(rate)
    page = replace(page, sending_s=made.sending_s, within=max(page.within, made.patience), connect_s=made.patience)
    try:
        made.run = joined(made.run, agent, ProbePlan([page], LONGEST_S, yields=True), network)
    except BaseException:  # no clean-up knows of that run yet
        with contextlib.suppress(ObserverError, Unknown):
            made.run.stop(0.0)
        raise
    _add_way(made, shared=shared)
    return made


def _add_way(made: Traffic, *, shared: bool) -> None:
    """Each way is judged alone, on as many requests as a single one, unless they have `shared` `most_per_second`."""
    inside = made.groups or {made.leading: "inside"}
    made.beside, made.groups = [*made.beside, OUTSIDE], {**inside, OUTSIDE: OUTSIDE}
    made.titles = {name: f"{title} from inside the cluster" for name, title in made.titles.items()}
    made.titles = {**made.titles, OUTSIDE: "looks at pages from outside the cluster"}
    if not shared:  # a larger sample could outlast the run
        made.needed_in_release += made.needed_in_release // len(inside)
        made.needed_in_failure += made.needed_in_failure // len(inside)


def try_out(system: Installation) -> list[str]:
    """That this machine gets the page, or what is not seen without it. Raises Unknown when it should and does not."""
    if not _is_asked(system):
        return [told] if (told := _unseen(system)) else []
    with contextlib.closing(HostAgent()) as agent:
        return [f"{_page_probe(system, agent, 1.0).urls[0]} answers this machine"]


def demand_reached(system: Installation, inside: Iterable[Answer]) -> None:
    """For a check without traffic. Raises Unknown when the observer has got the page, and this machine does not."""
    if any(wrong_with(page, system.profile.site) for page in inside):
        return
    if _is_asked(system):
        try_out(system)
    else:
        _attach_caveat(system)


def _attach_caveat(system: Installation) -> None:
    if told := _unseen(system):
        attach_caveat(f"{told[0].upper()}{told[1:]}.")


def _unseen(system: Installation) -> str:
    if system.profile.site.from_outside:
        return (
            f"holdfast runs inside the cluster, so {target_of(system)} is not asked from outside: "
            "`from_outside` needs a run from another machine, without --in-cluster"
        )
    skipped = skipped_balancer(system)
    return skipped and (
        f"requests to {target_of(system)} come from inside the cluster and {skipped}, so errors that it causes are "
        "not seen: set `from_outside` in the profile to ask from the machine that runs holdfast, too"
    )


def _is_asked(system: Installation) -> bool:
    """Not from a pod of the same cluster, such as that of --in-cluster: its requests skip the same balancers."""
    if not system.profile.site.from_outside:
        return False
    own = os.environ.get("KUBERNETES_SERVICE_HOST")
    return not (own and urlsplit(system.cluster.server).hostname in (own, "kubernetes.default.svc"))


def _page_probe(system: Installation, agent: HostAgent, rate: float) -> HttpProbe:
    base, site = system.profile.site.seen_from_outside()
    client = _HostClient(agent, base, site.host)
    page = open_page(client, site)
    if wrong := wrong_with(page, site):
        proxies = [name for name, value in os.environ.items() if value and name.lower() in _PROXIES]
        unused = f" It connects directly, not through the proxy in {proxies[0]}." if proxies else ""
        raise Unknown(
            f"the machine that runs holdfast does not get the page from {base} before any fault is injected: {wrong}\n"
            "Remedy:    Run holdfast on a machine that reaches the website, or correct or remove `from_outside` in "
            f"the profile.{unused}"
        )
    headers = {"Host": site.host, **BROWSER}
    return HttpProbe(
        OUTSIDE, rate, [client.base + page.path], headers, expect_status=[site.status], expect_words=site.contains
    )
