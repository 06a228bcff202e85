"""Who is at fault when the page does not come: a policy against the observer, or an Ingress that nobody serves."""

from __future__ import annotations

from itertools import cycle
from pathlib import Path
from typing import Any

import pytest

from holdfast.base.errors import Unknown
from holdfast.checks import diagnosis
from holdfast.checks.web import ingress_nodes
from holdfast.checks.web.observer_blocked import ObserverBlocked
from holdfast.kube.errors import Forbidden
from holdfast.kube.ingresses import why_no_controller
from holdfast.observer.observer import HttpAnswer
from support.tests.checks.web.test_any_website import PROFILE, SPACE, Home, world_of
from support.tests.explained import raises_explained
from support.tests.fakes.faults_fakes import ready_pod
from support.tests.fakes.notes_fake import PAGE

Json = dict[str, Any]
DROPPED = HttpAnswer(0, {}, "", 5.0, "not connected: time is over", "dropped")
REJECTED = HttpAnswer(0, {}, "", 0.0, "not connected: [Errno 111] Connect call failed", "refused")
UNRESOLVED = HttpAnswer(0, {}, "", 0.0, "not connected: [Errno -2] Name or service not known", "unresolved")
NOT_FOUND = HttpAnswer(404, {}, "404 page not found", 0.0, "")
WRITING = PROFILE.replace("contains: Notes", 'write: {path: /notes, body: {key: "{id}"}, read: /notes}')
PUBLIC = PROFILE.replace("notes:8000", "notes.example.org")
OWN = {"namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": "holdfast"}}}


@pytest.fixture
def home() -> Home:
    made, observer = Home(), ready_pod("observer-1")
    observer["metadata"]["labels"], observer["status"]["podIP"] = {"holdfast.dev/role": "observer"}, "10.1.0.5"
    made.put("namespaces", {"metadata": {"name": "holdfast"}})
    made.put("pods", observer, "holdfast")
    return made


def answering(folder: Path, home: Home, *answers: HttpAnswer, profile: str = PROFILE) -> Any:
    system: Any = world_of(folder, home, profile).installation
    turns = cycle(answers)
    system.observer.ask_http = lambda *_, **__: next(turns)
    system.observer.ask_dns = lambda _: ["10.96.0.1"]
    return system


def fence(home: Home, *peers: Json, name: str = "deny") -> None:
    spec = {"podSelector": {}, "policyTypes": ["Ingress"], "ingress": [{"from": list(peers)}] if peers else []}
    home.put("networkpolicies", {"metadata": {"name": name}, "spec": spec}, SPACE)


@pytest.mark.parametrize("answer", [DROPPED, REJECTED])
@pytest.mark.parametrize(
    "peers",
    [
        [],
        [{"podSelector": {}}],
        [{"namespaceSelector": {"matchLabels": {"team": "shop"}}}],
        [OWN | {"podSelector": {"matchLabels": {"app": "other"}}}],
        [{"ipBlock": {"cidr": "10.0.0.0/8", "except": ["10.1.0.0/16"]}}],
    ],
)
def test_a_policy_that_blocks_the_observer_is_inconclusive_with_a_remedy(
    tmp_path: Path, home: Home, answer: HttpAnswer, peers: list[Json]
) -> None:
    fence(home, *peers)
    with raises_explained(
        Unknown,
        detail=r'deny in home.*not let.*\.name": "holdfast".*"port": 8000.*kubectl apply',
    ):
        ingress_nodes.request_at_every_address(answering(tmp_path, home, answer))


@pytest.mark.parametrize("doing", ["looking at pages", "writing"])
def test_continuous_traffic_gets_the_same_remedy(tmp_path: Path, home: Home, doing: str) -> None:
    fence(home)
    with raises_explained(Unknown, detail="NetworkPolicy deny.*not let"):
        answering(tmp_path, home, DROPPED, profile=WRITING).customers(doing)


@pytest.mark.parametrize("peer", [OWN, {"namespaceSelector": {}}, {"ipBlock": {"cidr": "10.0.0.0/8"}}])
def test_a_refusal_is_red_once_the_observer_is_let_in(tmp_path: Path, home: Home, peer: Json) -> None:
    fence(home)
    fence(home, peer, name="allow")
    assert (
        "Connect call failed"
        in ingress_nodes.request_at_every_address(answering(tmp_path, home, REJECTED)).late_or_failed(2)[-1]
    )


def test_a_service_without_endpoints_is_red_behind_any_policy(tmp_path: Path, home: Home) -> None:
    fence(home)
    home.objects["endpointslices", SPACE, "notes-x"]["endpoints"] = []
    assert (
        "notes has no endpoints"
        in ingress_nodes.request_at_every_address(answering(tmp_path, home, DROPPED)).late_or_failed(2)[0]
    )


def test_one_unresponsive_pod_fails_the_check(tmp_path: Path, home: Home) -> None:
    assert ingress_nodes.request_at_every_address(
        answering(tmp_path, home, DROPPED, HttpAnswer(200, {}, PAGE, 0.0, ""))
    ).late_or_failed(2)


def test_a_policy_against_the_ingress_controller_is_red(tmp_path: Path, home: Home) -> None:
    fence(home)
    system = answering(tmp_path, home, HttpAnswer(504, {}, "Gateway Timeout", 2.0, ""), profile=PUBLIC)
    assert ingress_nodes.request_at_every_address(system).late_or_failed(2)


@pytest.mark.parametrize(("answer", "remedy"), [(UNRESOLVED, "key `address`"), (DROPPED, "every firewall")])
def test_an_unreachable_ingress_is_inconclusive(tmp_path: Path, home: Home, answer: HttpAnswer, remedy: str) -> None:
    with raises_explained(Unknown, detail=remedy):
        ingress_nodes.request_at_every_address(answering(tmp_path, home, answer, profile=PUBLIC))


@pytest.mark.parametrize("profile", [PROFILE, PUBLIC], ids=["service", "public"])
def test_a_dns_outage_points_to_the_dns_pods(tmp_path, home, profile):
    fence(home)
    system = answering(tmp_path, home, UNRESOLVED, profile=profile)
    system.observer.ask_dns = lambda _: []
    with raises_explained(ObserverBlocked, detail="get pods -l k8s-app=kube-dns"):
        ingress_nodes.request_at_every_address(system)


def test_a_policy_in_the_observers_namespace_is_inconclusive(tmp_path: Path, home: Home) -> None:
    spec = {"podSelector": {}, "policyTypes": ["Egress"]}
    home.put("networkpolicies", {"metadata": {"name": "stay"}, "spec": spec}, "holdfast")
    with raises_explained(Unknown, detail="stay in holdfast.*egress"):
        ingress_nodes.request_at_every_address(answering(tmp_path, home, REJECTED, profile=PUBLIC))


@pytest.mark.parametrize(
    "answer",
    [
        HttpAnswer(403, {}, "RBAC: access denied", 0.0, ""),
        HttpAnswer(0, {}, "", 0.0, "no answer: Connection reset", "cut"),
    ],
)
def test_a_mesh_that_rejects_outside_clients_is_inconclusive(tmp_path: Path, home: Home, answer: HttpAnswer) -> None:
    assert ingress_nodes.request_at_every_address(answering(tmp_path, home, answer)).late_or_failed(2)
    home.objects["pods", SPACE, "notes-0"]["spec"]["initContainers"] = [{"name": "istio-proxy"}]
    with raises_explained(Unknown, detail=r"service mesh \(istio-proxy\)"):
        ingress_nodes.request_at_every_address(answering(tmp_path, home, answer))


def ingress(named: str = "", **more: Any) -> Json:
    spec = {"rules": [{"host": "*.example.org"}], **({"ingressClassName": named} if named else {})}
    return {"metadata": {"name": "site", **more}, "spec": spec}


def kind(name: str, controller: str) -> Json:
    return {"metadata": {"name": name}, "spec": {"controller": controller}}


def pod(name: str) -> Json:
    return {"metadata": {"name": f"{name}-x7k2p"}, "spec": {"containers": [{"image": f"localhost/any/{name}:1"}]}}


CLASSES = [
    kind("public", "traefik.io/ingress-controller"),
    kind("inner", "projectcontour.io/ingress-controller"),
    kind("nginx", "k8s.io/ingress-nginx"),
]


@pytest.mark.parametrize(
    ("body", "running", "told"),
    [
        (ingress("public"), "traefik", ""),
        (ingress("inner"), "contour", ""),
        (ingress(), "traefik", ""),
        (ingress(annotations={"kubernetes.io/ingress.class": "traefik"}), "traefik", ""),
        (ingress("nginx") | {"status": {"loadBalancer": {"ingress": [{"ip": "203.0.113.7"}]}}}, "", ""),
        (ingress("nginx"), "traefik", "has no address from k8s.io/ingress-nginx"),
        (ingress("alb"), "traefik", "there is no IngressClass alb (there are: public, inner, nginx)"),
        (ingress(annotations={"kubernetes.io/ingress.class": "alb"}), "traefik", "there is no IngressClass alb"),
        (ingress(), "", "there is no default IngressClass"),
    ],
)
def test_whether_a_controller_serves_an_ingress(body: Json, running: str, told: str) -> None:
    found = why_no_controller(body, CLASSES, [pod(running)] if running else [])
    assert told in found
    assert bool(found) == bool(told)


@pytest.mark.parametrize("answer", [NOT_FOUND, UNRESOLVED])
def test_a_class_without_a_controller_is_the_first_cause(tmp_path: Path, home: Home, answer: HttpAnswer) -> None:
    home.put("ingresses", ingress("alb"), SPACE)
    system, cause = answering(tmp_path, home, answer, profile=PUBLIC), "there is no IngressClass alb"
    assert cause in ingress_nodes.request_at_every_address(system).late_or_failed(2)[0]
    assert diagnosis.diagnose(system, "entrance").causes == [], "it explains only a host that is not served"
    with raises_explained(Unknown, headline=cause):
        system.customers("looking at pages")


def test_the_class_is_named_without_permission_to_list_classes(
    tmp_path: Path, home: Home, monkeypatch: pytest.MonkeyPatch
) -> None:
    listed = home.list

    def refusing(kind: str, *more: Any, **named: Any) -> list[Json]:
        if kind == "ingressclasses":
            raise Forbidden(403, "Forbidden", kind)
        return listed(kind, *more, **named)

    monkeypatch.setattr(home, "list", refusing)
    home.put("ingresses", ingress("alb"), SPACE)
    system = answering(tmp_path, home, NOT_FOUND, profile=PUBLIC)
    assert (
        "check that a controller serves its class alb"
        in ingress_nodes.request_at_every_address(system).late_or_failed(2)[0]
    )
    assert diagnosis.diagnose(system, "entrance").causes == []
