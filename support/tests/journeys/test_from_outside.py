"""Probing a website from the host that runs holdfast too. A second fake shop acts as its load balancer."""

import errno
import json
import os
import signal
import socket
import subprocess
import sys
import threading
import time
from types import SimpleNamespace

import pytest
from pydantic import ValidationError

from holdfast.base.errors import Unknown
from holdfast.checks import served
from holdfast.checks.endurance.measuring import keep_measuring
from holdfast.checks.web import outside
from holdfast.checks.web.skipped_balancer import skipped_balancer
from holdfast.kube import ApiError, Forbidden
from holdfast.observer import host_network, joint_run
from holdfast.observer.clock import ClockReading
from holdfast.observer.host_network import HostNetwork
from holdfast.observer.plan import HttpProbe, ProbePlan
from holdfast.observer.run import ObserverError, ProbeRun
from holdfast.profiles.website import Web
from holdfast.scenario.traffic import OUTSIDE
from support.tests.fakes.platforms import on_cluster
from support.tests.journeys.lab import API, WITHIN_S
from support.tests.journeys.shop import ShopResponse, redirect_to, running_shop


@pytest.fixture
def balancer(lab):
    lab.cluster.version, lab.cluster.server = str, "https://192.0.2.1:6443"
    with running_shop() as found:
        found.url = f"http://127.0.0.1:{found.port}"
        yield found
        for scenario in lab.scenarios:
            scenario.run_clean_ups()


def asking(lab, balancer, actions=None, **more):
    profile = lab.profile(actions, from_outside=balancer.url, **more)
    return lab.scenario_of(profile.model_copy(update={"most_per_second": 20}))


@pytest.mark.process
def test_what_fails_only_at_the_balancer_breaks_the_promise_and_is_named(lab, balancer, monkeypatch):
    monkeypatch.setenv("http_proxy", "http://127.0.0.1:1")
    balancer.pages = {"GET /": redirect_to("/start"), "GET /start": ShopResponse()}
    traffic = asking(lab, balancer).start_default_traffic("looking at pages")
    traffic.run.wait_confirmed(2, OUTSIDE, WITHIN_S)
    since = traffic.run.mark("fault")
    balancer.pages["GET /start"] = ShopResponse(502, "no healthy backend")
    traffic.run.wait_confirmed(10**6, OUTSIDE, WITHIN_S, unless=lambda: len(traffic.failures()) > 2)
    traffic.run.wait_confirmed(2, traffic.leading, WITHIN_S, since)
    journal = traffic.stop()

    assert journal.planned_rates == {traffic.leading: 10, OUTSIDE: 10}, "together they keep most_per_second"
    assert {attempt.probe for attempt in traffic.failures()} == {OUTSIDE}
    assert (traffic.specification.peer_probes, len(set(traffic.specification.titles.values()))) == ([OUTSIDE], 2)
    statistics = served.statistics_of(traffic, served._attempts_of_all_groups(traffic, journal), since, 2, ())
    (complaint,) = served.has_error_rate_at_most(1).complaints(statistics)
    assert complaint.startswith("outside customers:")
    assert "no healthy backend" in complaint


@pytest.mark.process
def test_during_a_journey_the_host_only_fetches_pages_and_the_ledger_is_intact(lab, balancer):
    scenario = asking(lab, balancer, API)
    scenario.does("Ann", "signs in")
    scenario.repeats("Ann", "orders 1 ring")
    scenario.wait_for_successes()
    scenario.world.traffic.run.wait_confirmed(2, OUTSIDE, WITHIN_S)
    verdict = scenario.ledger()
    assert (verdict.confirmed >= 5, list(verdict.lost)) == (True, [])
    assert scenario.world.traffic.estimate_attempts(0)[0] == len(lab.shop.orders)
    assert set(balancer.request_lines()) == {"GET /"}
    assert (scenario.run_clean_ups(), lab.shop.orders) == ([], [])


@pytest.mark.process
def test_a_sign_out_is_detected_while_the_host_probes_too(lab, balancer):
    scenario = asking(lab, balancer, API | {"looks": {"get": "/api/orders"}})
    scenario.does("Ann", "signs in")
    scenario.repeats("Ann", "looks")
    lab.shop.sessions.clear()
    scenario.wait_for_successes()
    scenario.world.traffic.stop()
    assert len(scenario.world.traffic.customer.forced_sign_ins()) == 1


@pytest.mark.process
def test_a_host_that_cannot_fetch_the_page_is_inconclusive_and_starts_no_traffic(lab, balancer, monkeypatch):
    monkeypatch.setenv("HTTPS_PROXY", "http://clerk:hidden@127.0.0.1:1")
    balancer.pages = {"GET /": ShopResponse(403)}
    with pytest.raises(Unknown) as told:
        asking(lab, balancer).start_default_traffic("looking at pages")
    explanation = told.value.explanation
    assert "403" in explanation.headline
    assert "from_outside" in explanation.remedies[0]
    assert "_proxy" in explanation.remedies[0].lower()
    assert "hidden" not in str(told.value)
    assert lab.shop.request_lines() == []


@pytest.mark.parametrize("why", ["no key", "in the cluster"])
def test_the_host_sends_nothing_unless_configured_and_outside_the_cluster(lab, balancer, monkeypatch, why):
    monkeypatch.setenv("KUBERNETES_SERVICE_HOST", "192.0.2.1")
    monkeypatch.setattr(outside, "HostAgent", None)
    monkeypatch.setattr(outside, "attach_caveat", (caveats := []).append)
    scenario = lab.scenario() if why == "no key" else asking(lab, balancer)
    assert not scenario.start_default_traffic("looking at pages").specification.peer_probes
    assert ["--in-cluster" in caveat for caveat in caveats] == [True] * (why != "no key")


@pytest.mark.process
def test_the_process_ends_and_leaves_no_file_when_the_run_is_killed(tmp_path):
    code = "from holdfast.observer.on_host import HostAgent; a = HostAgent(); print(flush=True); input()"
    pipes = dict.fromkeys(("stdin", "stdout", "stderr"), subprocess.PIPE)
    with subprocess.Popen([sys.executable, "-c", code], env=os.environ | {"TMPDIR": str(tmp_path)}, **pipes) as run:
        run.stdout.readline()
        assert list(tmp_path.iterdir())
        run.send_signal(signal.SIGKILL)
        assert run.stderr.read() == b""  # ends when the agent, which shares it, has ended
    assert not list(tmp_path.iterdir())


class Scripted:
    """An agent whose clock is `ahead`, and whose lines the test writes."""

    node, has_ended = "one", False

    def __init__(self, ahead):
        self.ahead, self.text, self.calls = ahead, b"", []

    def write(self, event, **fields):
        self.text += json.dumps({"event": event, **fields}).encode() + b"\n"

    def attempt(self, seq, at, **outcome):
        self.write("intent", probe=OUTSIDE, seq=seq, planned=at + self.ahead, start=at + self.ahead)
        self.write("outcome", probe=OUTSIDE, seq=seq, end=at + self.ahead, **outcome)

    def call(self, _, path, body, __):
        self.calls.append((path.rpartition("/")[2], body))
        return {"at": 0.0}

    def lines(self, _, start, __):
        if self.has_ended:
            raise ObserverError("refused")
        return self.text[start:]

    def clock(self):
        return ClockReading(self.ahead, 0.0)


@pytest.fixture
def both(monkeypatch):
    """The suite's clock stands at `now`; the API server has answered at the moments in `network._beats`."""
    agents = SimpleNamespace(inner=Scripted(1000.0), host=Scripted(-50.0), network=HostNetwork(str), now=0.0)
    monkeypatch.setattr(host_network, "time", SimpleNamespace(monotonic=lambda: agents.now))
    monkeypatch.setattr(HostNetwork, "_beat", lambda _: None)
    plan = ProbePlan([HttpProbe(OUTSIDE, 10, [])], 60)
    agents.run = joint_run.add_host_probes(ProbeRun("r", agents.inner, 1), agents.host, plan, agents.network)
    return agents


def test_the_journal_has_one_clock_and_waits_for_both_agents(both):
    both.inner.write("begin", at=1000.0, rates={"looks": 50})
    both.inner.write("mark", name="fault", at=1002.0)
    both.inner.write("end", at=1003.0, reason="over")
    journal = both.run.read()
    assert (journal.rates, journal.read_marks, journal.ended) == ({"looks": 50, OUTSIDE: 10}, set(), False)
    both.host.attempt(0, 1.0, outcome="ok", status=200)
    both.host.write("mark", name="fault", at=-48.5)
    both.host.write("end", at=-47.0, reason="over")
    assert [attempt.start for attempt in both.run.attempts(OUTSIDE)] == [1001.0]
    assert (journal.marks, journal.end_reason) == ({"fault": 1002.0}, "over")


@pytest.mark.parametrize(("most", "inner", "host"), [(300, 200, 100), (40, 20, 20), (0, 0, 10)])
def test_the_agents_share_the_request_limit(both, most, inner, host):
    both.run.allow(most)
    assert [agent.calls[-1][1]["most"] for agent in (both.inner, both.host)] == [inner, host]


def test_an_emergency_stop_of_one_agent_stops_the_other(both):
    brake_event = {"probe": OUTSIDE, "failed": 9, "of": 9, "error": "", "well_at_first": True, "ever_served": True}
    both.host.write("braked", at=0.0, **brake_event)
    assert both.run.read().emergency_stop.probe == OUTSIDE
    assert both.inner.calls == [("stop", {})]


def test_each_agent_has_slow_phases_of_its_own(both):
    both.inner.write("paced", at=1002.0, rates={"looks": 5}, slowed_at=1001.0, raised_at=None)
    both.host.write("paced", at=-46.0, rates={OUTSIDE: 5}, slowed_at=-47.0, raised_at=None)
    both.host.write("paced", at=-40.0, rates={OUTSIDE: 10}, slowed_at=None, raised_at=None)
    phases = [(phase.slowed_probes, phase.start, phase.end) for phase in both.run.read().slow_phases]
    assert phases == [(["looks"], 1001.0, float("inf")), ([OUTSIDE], 1003.0, 1010.0)]


def test_a_process_that_has_died_leaves_no_verdict(both):
    both.host.has_ended = True
    both.inner.write("end", at=1003.0, reason="over")
    assert both.run.read().interrupted


@pytest.mark.parametrize(
    ("api_silent", "error", "ours"),
    [
        ((0, 0), "timed out", False),
        ((2, 12), "timed out", True),
        ((2, 4), "timed out", False),
        ((0, 0), "[Errno -3] Temporary failure in name resolution", True),
        ((0, 0), f"[Errno {socket.EAI_NONAME}] Name or service not known", False),
        ((2, 12), f"[Errno {socket.EAI_NONAME}] Name or service not known", True),
        ((0, 0), f"[Errno {errno.ENETUNREACH}] Network is unreachable", True),
        ((0, 0), f"[Errno {errno.ENETUNREACH}] for IPv6, [Errno {errno.ECONNREFUSED}] for IPv4", False),
    ],
)
def test_a_network_outage_on_the_host_is_not_website_downtime(both, api_silent, error, ours):
    both.run.mark("fault")
    both.network._beats += [at / 2 for at in range(1, 27) if not api_silent[0] < at / 2 < api_silent[1]]
    both.now = 13.0
    for at in range(1, 14):
        both.host.attempt(
            at, at, **{"outcome": "fail", "error": error} if 2 < at < 12 else {"outcome": "ok", "status": 200}
        )
        assert at != 11 or bool(both.run.read().doubt) is ours, "a verdict may come while it lasts"
    for agent in (both.inner, both.host):
        agent.write("end", at=13.0 + agent.ahead, reason="over")
    journal = both.run.read()
    assert (journal.interrupted, "had network problems" in journal.doubt) == (ours, ours)


@pytest.mark.parametrize("slept", [0.0, 40.0])
def test_a_suspended_host_does_not_count_as_observing(both, slept):
    """Its monotonic clock has stood still, so its own lines show no gap."""
    both.host.attempt(0, time.monotonic(), outcome="ok", status=200)
    both.inner.write("mark", name="fault", at=time.monotonic() + both.inner.ahead + slept)
    assert ("was suspended" in both.run.read().doubt) is bool(slept)


@pytest.mark.parametrize(("status", "inside", "ours"), [(403, 200, True), (403, 403, False), (502, 200, False)])
def test_a_firewall_that_blocks_this_machine_is_no_outage(both, status, inside, ours):
    both.inner.write("intent", probe="looks", seq=0, planned=1000.0, start=1000.0)
    both.inner.write("outcome", probe="looks", seq=0, end=1000.0, outcome="fail", status=inside)
    for seq in range(20):
        both.host.attempt(seq, seq / 10, outcome="fail", status=status)
    assert ("firewall" in both.run.read().doubt) is ours


def test_only_a_response_from_the_api_server_counts_as_a_heartbeat(monkeypatch):
    monkeypatch.setattr(host_network, "_BEAT_S", 0.001)
    calls, over = [], threading.Event()

    def ask():
        calls.append(len(network._beats))
        if len(calls) == 1:
            raise ApiError(0, "timed out", "")
        if len(calls) == 3:
            network.close()
            over.set()

    network = HostNetwork(ask)
    network.watch()
    assert over.wait(WITHIN_S)
    assert calls == [1, 1, 2]


@pytest.mark.parametrize(
    ("keys", "base", "name"),
    [
        ({"from_outside": True}, "https://shop.test", "shop.test"),
        ({"from_outside": "yes"}, "https://shop.test", "shop.test"),
        ({"from_outside": True, "address": "2001:db8::7"}, "https://[2001:db8::7]", "shop.test"),
        ({"from_outside": "https://192.0.2.7:8443/"}, "https://192.0.2.7:8443", "shop.test"),
        ({"from_outside": "https://www.shop.test"}, "https://www.shop.test", "www.shop.test"),
        ({"from_outside": "http://192.0.2.7", "url": "http://shop:8080"}, "http://192.0.2.7", "192.0.2.7"),
    ],
)
def test_the_host_connects_to_the_configured_address_and_name(keys, base, name):
    actual, site = Web.model_validate({"url": "https://shop.test", **keys}).seen_from_outside()
    assert (actual, site.host) == (base, name)


@pytest.mark.parametrize(
    "value",
    [True, "shop.test", "https://shop.test/start", "https://a:b@shop.test", "http://x:y", 1, "yes", "http://shop:80"],
)
def test_an_address_that_the_host_cannot_use_is_a_profile_error(value):
    with pytest.raises(ValidationError, match="from_outside"):
        Web.model_validate({"url": "http://shop", "from_outside": value})


def service(name, **ingress):
    return {"metadata": {"name": name}, "status": {"loadBalancer": {"ingress": [ingress] if ingress else []}}}


IP = "192.0.2.7"
INGRESS = service("shop", ip=IP) | {"spec": {"defaultBackend": {"service": {"name": "shop"}}}}
BY_ADDRESS, BY_SERVICE, BY_NODES = {"address": IP}, {"url": "http://shop"}, {}


@pytest.mark.parametrize(
    ("keys", "objects", "told"),
    [
        (
            BY_ADDRESS,
            {("services", None): [service("nginx", ip=IP)]},
            f"skip the load balancer {IP} of the Service nginx",
        ),
        (BY_ADDRESS, {("services", None): [service("nginx", ip=IP, ipMode="Proxy")]}, ""),
        (BY_ADDRESS, {("services", None): [service("other", ip="192.0.2.8")], ("ingresses", "x"): [INGRESS]}, ""),
        (BY_ADDRESS, {("ingresses", "x"): [INGRESS]}, f"may skip the load balancer {IP} of the Ingress shop"),
        ({"address": "lb.test"}, {("services", None): [service("nginx", hostname="lb.test")]}, ""),
        ({"address": "lb.test"}, {("services", None): [service("nginx", ip=IP)]}, "skip the load balancer"),
        (BY_SERVICE, {("services", "x"): [service("shop", hostname="lb.test")]}, "skip the load balancer lb.test"),
        (BY_SERVICE, {("ingresses", "x"): [INGRESS]}, f"skip the load balancer {IP} of the Ingress shop"),
        (BY_SERVICE, {("services", "x"): [service("shop"), service("other", ip=IP)]}, ""),
        (BY_NODES, {("services", "projectcontour"): [service("envoy", ip=IP)]}, "skip the load balancer"),
        (BY_NODES, {("services", "projectcontour"): [service("envoy")]}, ""),
    ],
)
def test_from_outside_is_suggested_if_the_observer_bypasses_a_balancer(keys, objects, told):
    def listed(kind, namespace):
        if (kind, namespace) not in objects:
            raise Forbidden(403, "forbidden", "")
        return objects[kind, namespace]

    site = Web.model_validate({"url": "http://shop.test", **keys})
    system = SimpleNamespace(namespace="x", ingress_by_node={"one": "10.0.0.1"}, cluster=SimpleNamespace(list=listed))
    system.platform = on_cluster(system.cluster)
    system.profile = SimpleNamespace(site=site, web={"shop": site})
    system.website = SimpleNamespace(base=f"http://{site.address}")
    system.observer = SimpleNamespace(ask_dns=lambda _: [IP])
    suggestion = skipped_balancer(system)
    assert suggestion.startswith(told) if told else not suggestion
    assert ["`from_outside`" in message for message in outside.check_outside_access(system)] == [True] * bool(told)


@pytest.mark.process
def test_a_long_run_keeps_the_requests_from_both_sides(lab, balancer):
    scenario = asking(lab, balancer)
    traffic = scenario.start_default_traffic("looking at pages")
    traffic.run.wait_confirmed(2, OUTSIDE, WITHIN_S)
    with keep_measuring(scenario.world):
        since = traffic.run.mark("change")
    for probe in traffic.endpoint_probes:
        traffic.run.wait_confirmed(2, probe, WITHIN_S, since)
    assert (traffic.stop().end_reason, traffic.stop().unobserved, traffic.failures()) == ("over", [], [])
