"""A website's fault hits a pod that receives the test traffic, or none."""

from __future__ import annotations

import socket
from pathlib import Path
from types import SimpleNamespace

import pytest

from holdfast.base.errors import Unknown
from holdfast.checks import failure_domains
from holdfast.checks.web.reach import proof
from holdfast.checks.web.reach.counters import COMMAND, TcpState, parse_tcp_state, proven_receivers
from holdfast.checks.web.reach.routing import infer_routing
from holdfast.checks.web.visitors import PageTraffic
from holdfast.checks.workloads import replacement
from holdfast.kube.workloads import ZONE
from holdfast.observer.clock import ClockReading
from holdfast.scenario.platform.workloads import PodLoss
from support.tests.checks.web.test_any_website import PROFILE, SPACE, Home, world_of
from support.tests.explained import raises_explained


class Website:
    """Two pods, notes-0 on the node "two" and notes-1 on "three", with the observer on "three"."""

    def __init__(self, folder):
        self.cluster = Home()
        self.world = world_of(folder, self.cluster, PROFILE.replace("[front, server]", "[server]"))
        run = SimpleNamespace(node="three", clock=ClockReading(0.0, 0.0), wait_confirmed=lambda *_: 50)
        self.world.traffic = PageTraffic(run, "", "looks", system=self.world.installation)
        self.service = self.cluster.objects["services", SPACE, "notes"]["spec"]
        self.endpoints = self.cluster.objects["endpointslices", SPACE, "notes-x"]["endpoints"]
        for endpoint, node in zip(self.endpoints, ("two", "three"), strict=True):
            endpoint["nodeName"] = node
            self.cluster.objects["nodes", None, node]["metadata"].setdefault("labels", {})[ZONE] = node
        self.inferences = []

    def victim(self):
        return replacement.take_down_pod(self.world, "server", PodLoss.SHUTDOWN).pod.name


@pytest.fixture
def site(tmp_path, monkeypatch):
    website = Website(tmp_path)
    monkeypatch.setattr(proof, "warm_up", lambda _: None)
    monkeypatch.setattr(proof, "attach_inference", lambda _, source: website.inferences.append(source))
    monkeypatch.setattr(replacement, "start_counting_requests", lambda _: None)
    monkeypatch.setattr(replacement, "inject", lambda *_, **__: None)
    monkeypatch.setattr(replacement, "injector", lambda _: SimpleNamespace(end=lambda _: None))
    return website


def count_segments(monkeypatch, *segments):
    after = {f"notes-{number}": TcpState(count, frozenset()) for number, count in enumerate(segments)}
    readings = iter([dict.fromkeys(after, TcpState(0, frozenset())), after])
    monkeypatch.setattr(proof, "_read_tcp_states", lambda *_: next(readings))


def test_an_ordinary_service_is_reported_as_inferred(site):
    assert site.victim() == "notes-0"
    assert "EndpointSlices" in site.inferences[0]


def test_a_pod_that_is_no_endpoint_is_not_hit(site):
    del site.endpoints[0]
    assert site.victim() == "notes-1"
    site.endpoints.clear()
    with raises_explained(Unknown, headline="is an endpoint"):
        site.victim()


@pytest.mark.parametrize("kind", ["forZones", "forNodes"])
def test_hints_count_only_if_every_endpoint_has_one(site, kind):
    site.endpoints[1]["hints"] = {kind: [{"name": "three"}]}
    assert site.victim() == "notes-0"
    site.endpoints[0]["hints"] = {kind: [{"name": "two"}]}
    assert site.victim() == "notes-1"


def test_a_local_service_is_hit_on_the_observers_node(site):
    site.service["internalTrafficPolicy"] = "Local"
    assert site.victim() == "notes-1"
    site.world.traffic.run.node = "two"
    assert failure_domains.node_with_traffic(site.world)[0] == "two"


def test_session_affinity_needs_a_measurement(site, monkeypatch):
    site.service["sessionAffinity"] = "ClientIP"
    with raises_explained(Unknown, headline="sessionAffinity", remedy="`cat`"):
        site.victim()
    count_segments(monkeypatch, 400, 300)
    with raises_explained(Unknown, remedy="no other traffic"):
        site.victim()
    count_segments(monkeypatch, 10, 300)
    assert site.victim() == "notes-1"
    assert not site.inferences


@pytest.mark.parametrize(
    ("key", "value", "cookies", "pinned"),
    [
        ("affinity", "cookie", True, True),
        ("affinity", "cookie", False, False),
        ("upstream-hash-by", "$remote_addr", False, True),
        ("service-upstream", "true", False, True),
        ("service-upstream", "false", True, False),
    ],
)
def test_an_ingress_can_keep_the_observer_on_one_pod(site, tmp_path, key, value, cookies, pinned):
    site.service["sessionAffinity"] = "ClientIP"
    path = {"path": "/", "backend": {"service": {"name": "notes", "port": {"number": 8000}}}}
    metadata = {"name": "notes", "annotations": {f"nginx.ingress.kubernetes.io/{key}": value}}
    site.cluster.put("ingresses", {"metadata": metadata, "spec": {"rules": [{"http": {"paths": [path]}}]}}, SPACE)
    system = world_of(tmp_path, site.cluster, PROFILE.replace("notes:8000", "notes.example.test")).installation
    assert bool(infer_routing(system, "server", "three", sends_cookies=cookies).pinned_by) is pinned


@pytest.mark.skipif(not Path(COMMAND[1]).exists(), reason="needs the TCP tables of Linux")
def test_real_connections_are_found_in_the_kernels_tables():
    def read():
        return parse_tcp_state("".join(Path(file).read_text() for file in COMMAND[1:3]))

    with socket.create_server(("127.0.0.1", 0)) as server:
        before, address, source = read(), server.getsockname(), ("127.0.0.77", 0)
        with socket.create_connection(address, None, source), socket.create_connection(address, None, source):
            activity = {"served": read().since(before), "busy": TcpState(1000, frozenset())}
    assert activity["served"].segments >= 2
    assert list(proven_receivers(activity, 2, ["127.0.0.77"])) == ["served"]


def ingress(annotations, name="notes"):
    path = {"path": "/", "backend": {"service": {"name": "notes", "port": {"number": 8000}}}}
    rule = {"host": f"{name}.example.test", "http": {"paths": [path]}}
    return "ingresses", {"metadata": {"name": name, "annotations": annotations}, "spec": {"rules": [rule]}}


def ingress_route(**settings):
    rule = {"match": "Host(`notes.example.test`)", "services": [{"name": "notes", "port": 8000, **settings}]}
    return "ingressroutes", {"metadata": {"name": "notes"}, "spec": {"routes": [rule]}}


def passthrough_route(annotations):
    spec = {"host": "notes.example.test", "to": {"name": "notes"}, "tls": {"termination": "passthrough"}}
    return "routes", {"metadata": {"name": "notes", "annotations": annotations}, "spec": spec}


def routing_behind(site, folder, *routes, cookies=False):
    for kind, body in routes:
        site.cluster.put(kind, body, SPACE)
    system = world_of(folder, site.cluster, PROFILE.replace("notes:8000", "notes.example.test")).installation
    return infer_routing(system, "server", "three", sends_cookies=cookies)


@pytest.mark.parametrize(
    ("route", "reason"),
    [
        (ingress({"nginx.ingress.kubernetes.io/service-upstream": "True"}), "ClientIP"),
        (ingress({"haproxy.org/load-balance": "url_param user"}), "hash"),
        (ingress_route(nativeLB=True), "ClientIP"),
        (ingress_route(strategy="hrw"), "hash"),
        (ingress_route(nativeLB=False), ""),
        (passthrough_route({}), "hash"),
        (passthrough_route({"haproxy.router.openshift.io/balance": "roundrobin"}), ""),
    ],
)
def test_a_route_can_pin_a_client_without_cookies(site, tmp_path, route, reason):
    site.service["sessionAffinity"] = "ClientIP"
    pinned_by = routing_behind(site, tmp_path, route).pinned_by
    assert reason in pinned_by if reason else not pinned_by


@pytest.mark.parametrize(("key", "value"), [("sticky.cookie.name", "pod"), ("strategy", "hrw")])
def test_traefik_pins_a_client_by_the_annotations_of_the_service(site, tmp_path, key, value):
    metadata = site.cluster.objects["services", SPACE, "notes"]["metadata"]
    metadata["annotations"] = {f"traefik.ingress.kubernetes.io/service.{key}": value}
    assert routing_behind(site, tmp_path, ingress({}), cookies=True).pinned_by


def test_a_hash_on_another_ingress_of_the_service_is_checked_by_a_measurement(site, tmp_path):
    assert not routing_behind(site, tmp_path, ingress({})).is_uneven
    other = ingress({"nginx.ingress.kubernetes.io/upstream-hash-by": "$remote_addr"}, "admin")
    assert routing_behind(site, tmp_path, other).is_uneven


def test_a_kong_policy_is_checked_by_a_measurement(site, tmp_path):
    site.cluster.objects["services", SPACE, "notes"]["metadata"]["annotations"] = {"konghq.com/upstream-policy": "ip"}
    assert routing_behind(site, tmp_path, ingress({})).is_uneven
