"""A profile with only a website works end to end: its workloads, its addresses and its faults."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from holdfast.base.errors import Unknown
from holdfast.base.limits import Limits
from holdfast.base.settings import settings_from
from holdfast.checks import nodes
from holdfast.checks.web import generic_system, ingress_nodes
from holdfast.checks.web.pages import expected_text
from holdfast.checks.web.visitors import page_problem
from holdfast.checks.workloads import hung_pod, replacement, rollout
from holdfast.clusters.existing import ExistingProvider
from holdfast.faults.base import FaultRunner
from holdfast.faults.guards import Guards
from holdfast.faults.scripts import PROCESS_1
from holdfast.kube.execution import ExecResult
from holdfast.language.vocabulary import all_victims
from holdfast.observer.observer import HttpAnswer
from holdfast.profiles import load_profile
from holdfast.profiles.live import complete_from_cluster
from holdfast.runner.installations import installation_for
from holdfast.runner.needs import NeedsChecker
from holdfast.runner.tags import find
from holdfast.scenario.injection.injector import Injector
from holdfast.scenario.injection.victim import Victim
from holdfast.scenario.traffic import Traffic
from holdfast.scenario.world import World
from holdfast.verdicts.attempts import Attempt, Journal
from support.tests.controls.control import fake
from support.tests.explained import raises_explained, texts
from support.tests.fakes.faults_fakes import FakeCluster, node_object, ready_pod
from support.tests.fakes.notes_fake import PAGE, Notes
from support.tests.fakes.platforms import on_cluster
from support.tests.profiles.test_settings import written

SPACE = "home"
PROFILE = """
promises: [web, hello-dd]
cluster: {namespace: home}
workloads:
  server: {deployment: notes, replicas: 2, port: 8000}
  front: {deployment: front, replicas: 2, port: 80}
  other: {deployment: other, replicas: 2}
web:
  shop: {url: "http://shop.example.org", workloads: [other]}
  notes: {url: "http://notes:8000", contains: Notes, workloads: [front, server]}
own: {failure_token: a/b}
"""
VICTIMS: Mapping[str, Victim] = {victim.name: victim for victim in all_victims()}


class Home(FakeCluster):
    """Two instances of each workload on two machines; one that is deleted is replaced at once."""

    def __init__(self) -> None:
        super().__init__()
        self.put("namespaces", {"metadata": {"name": "kube-system"}})
        self.put("namespaces", {"metadata": {"name": SPACE, "labels": {"holdfast.dev/faults": "allowed"}}})
        for number, name in enumerate(("one", "two", "three")):
            self.put("nodes", node_object(name, control_plane=not number))
        for number, name in enumerate(("notes", "front", "other")):
            self._deploy(name, f"10.0.{number}")

    def _deploy(self, name: str, network: str) -> None:
        labels = {"app": name}
        helper = {"name": "helper", "ports": [{"containerPort": 9}]}
        server = {"name": "server", "ports": [{"containerPort": 8000}], "readinessProbe": {}}
        template = {"metadata": {}, "spec": {"containers": [helper, server]}}
        spec = {"replicas": 2, "selector": {"matchLabels": labels}, "template": template}
        counts = dict.fromkeys(("replicas", "readyReplicas", "updatedReplicas", "availableReplicas"), 2)
        progress = {"type": "Progressing", "reason": "NewReplicaSetAvailable"}
        body = {"metadata": {"name": name}, "spec": spec, "status": {**counts, "conditions": [progress]}}
        body["metadata"]["generation"], body["status"]["observedGeneration"] = 1, 1  # type: ignore[index]
        self.put("deployments", body, SPACE)
        owner = {"kind": "Deployment", "name": name}
        self.put("replicasets", {"metadata": {"name": name, "labels": labels, "ownerReferences": [owner]}}, SPACE)
        service = {"selector": labels, "ports": [{"port": 8000}]}
        self.put("services", {"metadata": {"name": name}, "spec": service}, SPACE)
        endpoints = []
        for number, node in enumerate(("two", "three")):
            pod = ready_pod(f"{name}-{number}", container="server", owner="ReplicaSet")
            pod["metadata"] |= {"labels": labels, "ownerReferences": [{"kind": "ReplicaSet", "name": name}]}
            pod["status"]["podIP"], pod["spec"] = f"{network}.{number}", {"nodeName": node, "containers": []}
            self.put("pods", pod, SPACE)
            endpoints.append({"addresses": [f"{network}.{number}"], "conditions": {"ready": True}})
        metadata = {"name": f"{name}-x", "labels": {"kubernetes.io/service-name": name}}
        self.put("endpointslices", {"metadata": metadata, "ports": [{"port": 8000}], "endpoints": endpoints}, SPACE)

    def delete(self, kind: str, name: str, namespace: str | None = None, *, grace: int | None = None) -> None:
        body = self.get(kind, name, namespace)
        super().delete(kind, name, namespace, grace=grace)
        if kind == "pods":
            del body["metadata"]["uid"]
            self.put(kind, body, namespace)

    def evict(self, pod: str, namespace: str) -> None:
        body = self.get("pods", pod, namespace)
        super().evict(pod, namespace)
        del body["metadata"]["uid"]
        self.put("pods", body, namespace)


@pytest.fixture
def home() -> Home:
    return Home()


@pytest.fixture
def world(tmp_path: Path, home: Home) -> World:
    """A scenario about the notes."""
    return world_of(tmp_path, home, PROFILE)


def world_of(tmp_path: Path, home: Home, text: str) -> World:
    runner, notes = FaultRunner(home.as_cluster(), Guards(home.as_cluster(), "run"), "run"), Notes()
    suite: Any = fake(
        profile=complete_from_cluster(load_profile(written(tmp_path, text)), home.as_cluster()),
        cluster=home,
        platform=on_cluster(home),
        run="run",
        settings=settings_from({}),
        limits=Limits(at_rest=0.3),
        observer=lambda: notes,
        faults=lambda: fake(runner=runner),
        check_lease=lambda: None,
    )
    world = World(suite, "notes", "notes")
    world.installation = installation_for(world)
    return world


class Run:
    """Customers of whom nothing is asked but moments."""

    def __init__(self) -> None:
        self.marks: dict[str, float] = {}

    def mark(self, name: str) -> float:
        return self.marks.setdefault(name, 1.0)


class PatchableTraffic(Traffic):
    """Has no slots, so that a test can replace the methods of one instance."""


def watch(world: World) -> None:
    """Customers who have been there for long."""
    run: Any = Run()
    traffic: Any = PatchableTraffic(run, "", "looks")
    traffic.warm_up = lambda _: None
    world.traffic = traffic


def test_a_generic_feature_tests_only_its_website(world: World) -> None:
    system = world.installation
    assert isinstance(system, generic_system.GenericSystem)
    assert (system.profile.site.host, system.website_workloads, system.application) == (
        "notes:8000",
        ["front", "server"],
        "server",
    )
    assert system.profile.entry("server").container == "server", "the one with its port, not the helper before it"
    assert len(system.profile.entries) == 3


@pytest.mark.parametrize(
    ("change", "asked"),
    [
        ("notes:8000", "http://notes.home:8000/"),
        ("10.1.2.3:30080", "http://10.1.2.3:30080/"),
        ("notes.example.org", "http://notes.example.org/"),
        ('notes.example.org", address: "10.9.9.9', "http://10.9.9.9/"),
    ],
)
def test_a_website_is_reached_as_its_customers_reach_it(tmp_path: Path, home: Home, change: str, asked: str) -> None:
    world = world_of(tmp_path, home, PROFILE.replace("notes:8000", change))
    visits = ingress_nodes.request_at_every_address(world.installation)
    assert visits.late_or_failed(2) == []
    observer: Any = world.installation.observer
    assert observer.asked[0] == ("GET", asked, change.partition('"')[0])
    assert observer.asked[1][1] == f"{asked}start", "the page to which the first one leads"


def test_every_ingress_node_serves_the_page(tmp_path: Path, home: Home) -> None:
    for number, name in enumerate(("one", "two")):
        home.objects["nodes", None, name]["status"]["addresses"] = [
            {"type": "InternalIP", "address": f"10.5.0.{number}"}
        ]
        spec = {"nodeName": name, "containers": [{"ports": [{"hostPort": 80}]}]}
        home.put("pods", ready_pod(f"any-controller-{name}") | {"spec": spec}, "projectcontour")
    world = world_of(tmp_path, home, PROFILE.replace("notes:8000", "notes.example.org"))
    observer: Any = world.installation.observer
    observer.broken = lambda url: "10.5.0.1" in url
    problems = ingress_nodes.request_at_every_address(world.installation).late_or_failed(2)
    assert len(problems) == 1
    assert problems[0].startswith("through two: / was answered 503")


def test_the_cause_of_an_outage_is_listed_first(world: World) -> None:
    observer: Any = world.installation.observer
    observer.broken, observer.silent = lambda _: True, {("10.0.0.0", 8000), ("10.0.0.1", 8000)}
    problems = ingress_nodes.request_at_every_address(world.installation).late_or_failed(2)
    assert problems[0] == "notes routes to port 8000, where no process listens: 10.0.0.0, 10.0.0.1"
    assert problems[1].startswith("through the Service notes: ")


def test_a_pod_without_the_named_target_port_is_not_behind_the_service(world: World, home: Home) -> None:
    routed = home.objects["endpointslices", SPACE, "notes-x"]
    worker = {"addresses": ["10.0.0.9"], "targetRef": {"name": "worker"}}
    portless = routed | {"metadata": routed["metadata"] | {"name": "notes-y"}, "ports": None, "endpoints": [worker]}
    home.objects["endpointslices", SPACE, "notes-y"] = portless
    reader = world.installation.service_reader
    assert "worker" not in reader.pods_behind("notes")
    portless["ports"] = routed["ports"]
    assert "worker" in reader.pods_behind("notes")


def test_one_wrong_response_is_found_and_a_foreign_endpoint_is_named(world: World, home: Home) -> None:
    stranger = {"addresses": ["10.0.0.9"], "targetRef": {"name": "maintenance"}}
    home.objects["endpointslices", SPACE, "notes-x"]["endpoints"].append(stranger)
    observer: Any = world.installation.observer
    observer.broken = lambda _: len(observer.asked) == 41
    problems = ingress_nodes.request_at_every_address(world.installation).late_or_failed(2)
    assert problems[0] == "the Service notes also leads to pod maintenance, which the profile does not know"


@pytest.mark.parametrize(
    ("selected", "rules", "named"),
    [
        ("front", [], True),
        ("front", [{"from": [{"podSelector": {}}]}], True),
        ("front", [{"from": [{"namespaceSelector": {}}]}], False),
        ("front", [{}], False),
        ("other", [], False),
    ],
)
def test_a_network_policy_is_named_only_if_it_shuts_customers_out(
    world: World, home: Home, selected: str, rules: list[Any], named: bool
) -> None:
    spec = {"podSelector": {"matchLabels": {"app": selected}}, "ingress": rules}  # not on the observer's way
    home.put("networkpolicies", {"metadata": {"name": "lock"}, "spec": spec}, SPACE)
    observer: Any = world.installation.observer
    observer.ask_http = lambda *_, **__: HttpAnswer(0, {}, "", 5.0, "time is over")
    problems = ingress_nodes.request_at_every_address(world.installation).late_or_failed(2)
    assert (problems[0] == "the NetworkPolicy lock admits nothing from other namespaces to front") is named


def test_a_missing_home_page_is_a_failure_only_if_the_profile_describes_it(
    world: World, tmp_path: Path, home: Home
) -> None:
    drafted = world_of(tmp_path, home, PROFILE.replace("contains: Notes, ", ""))
    for each in (world, drafted):
        observer: Any = each.installation.observer
        observer.ask_http = lambda *_, **__: HttpAnswer(404, {}, "Cannot GET /", 0.01, "")
    assert "was answered 404" in ingress_nodes.request_at_every_address(world.installation).late_or_failed(2)[0]
    with raises_explained(Unknown, observation="/ was answered 404", remedy="`page`"):
        ingress_nodes.request_at_every_address(drafted.installation)


@pytest.mark.parametrize(
    ("contains", "text", "expected"),
    [("Notes", "<html>Notes</html>", "Notes"), ("", "<html>Notes</html>\n", "</html>"), ("", "{}", "")],
)
def test_without_contains_a_page_must_stay_complete(world: World, contains: str, text: str, expected: str) -> None:
    site = world.installation.profile.site.model_copy(update={"contains": contains})
    assert expected_text(fake(text=text), site) == expected


def test_an_error_page_is_no_page(world: World) -> None:
    site = world.installation.profile.site
    page = ingress_nodes.request_at_every_address(world.installation).pages["the Service notes"]
    assert (page.text, page.path) == (PAGE, "/start")
    other = site.model_copy(update={"contains": "Recipes"})
    assert page_problem(page, other) == '/start is a page without "Recipes"'
    circling = replace(page, status=302, headers={"location": "/start?key=secret"})
    assert page_problem(circling, site).startswith("/start redirects to /start: ")


def test_a_selector_that_fits_no_pod_is_named(world: World, home: Home) -> None:
    home.objects["services", SPACE, "notes"]["spec"]["selector"] = {"app": "fornt"}
    home.objects["endpointslices", SPACE, "notes-x"]["endpoints"] = []
    observer: Any = world.installation.observer
    observer.broken = lambda _: True
    problems = ingress_nodes.request_at_every_address(world.installation).late_or_failed(2)
    assert problems[0] == "notes has no endpoints: no pod has the labels of its selector, app=fornt"


def test_an_instance_of_the_website_is_one_of_each_workload_that_serves_it(world: World, home: Home) -> None:
    watch(world)
    VICTIMS["a pod of the website"].inject_one_off(world, "is shut down")
    assert [mutation for mutation in home.mutations if mutation.startswith("delete pods")] == [
        "delete pods front-0",
        "delete pods notes-0",
    ]
    assert world.things.get(replacement.Deletion).part == "server"


def test_maintenance_evicts_two_pods_of_each_website_workload(world: World, home: Home) -> None:
    home.eviction_statuses = {"front-1": 429, "notes-1": 429}
    home.put("poddisruptionbudgets", {"metadata": {"name": "all"}, "spec": {"selector": {}}}, SPACE)
    watch(world)
    results = replacement.evict_two_pods_of_each(world)
    assert results.parts == ["front", "server"]
    assert replacement.allows_one_eviction_at_a_time().matches(results)
    with raises_explained(Unknown, headline="no workload.*two pods"):
        replacement.allows_one_eviction_at_a_time().matches(replacement.EvictionResults([], []))


def test_a_release_restarts_every_website_workload(world: World, home: Home) -> None:
    watch(world)
    story = rollout.release(world)
    changed = [body["spec"]["template"] for body in home.list("deployments", SPACE)]
    assert [body["metadata"].get("annotations") for body in changed] == [{"holdfast.dev/released": "run"}] * 2 + [None]
    assert story.part == "front"


@pytest.mark.parametrize(
    "doing", [replacement.evict_two_pods_of_each, rollout.release, replacement.start_counting_requests]
)
def test_requests_count_only_after_the_preparation_for_the_fault(world: World, doing: Any) -> None:
    looked: list[bool] = []
    watch(world)
    world.traffic.warm_up = lambda _: looked.append(bool(world.things.find(Injector)))  # type: ignore[assignment,method-assign]
    doing(world)
    assert looked[0], "who is turned away during the look at everything would be booked on the fault"


def test_endpoints_are_found_without_a_service_in_the_profile(world: World) -> None:
    assert hung_pod.ready_endpoint_ips(world.installation) == {"10.0.0.0", "10.0.0.1"}


NOTHING: Any = None
CUT = ["no answer: the line was cut"]


@pytest.mark.parametrize(
    ("answer", "told"),
    [
        (ExecResult("7\n8\n", "", 0), ""),
        (ExecResult("", "", PROCESS_1), "the server in home/notes-0 runs as PID 1"),
        (ExecResult("", "sh: 3: hash: sort: not found\n", 1), "the image of home/notes-0 lacks `sort`; "),
        (ExecResult("", "sh: line 9: cat: command not found", 127), "the image of home/notes-0 lacks `cat`; "),
        (
            ExecResult("", "no sh", 127),
            "the script that finds processes with sh, awk, grep and sort failed in home/notes-0 (no sh)",
        ),
    ],
)
def test_a_server_that_is_process_1_is_not_frozen(world: World, home: Home, answer: ExecResult, told: str) -> None:
    home.answer = lambda *_: answer
    tag, profile = find("needs.freezing"), world.installation.profile
    assert tag
    lacking = NeedsChecker(home.as_cluster(), ExistingProvider([], ""), profile).why_unmet([tag])
    assert lacking.startswith(told)
    assert bool(lacking) == bool(told)


def test_autoscaling_is_promised_only_with_an_autoscaled_workload(tmp_path: Path, home: Home) -> None:
    scaler = "autoscaler: {name: notes, min: 2, max: 4, cpu_percent: 80}"
    tag = find("needs.growth")
    assert tag
    for old, there in (("deployment: other", False), ("deployment: notes", True)):
        text = PROFILE.replace(f"{old}, replicas: 2", f"{old}, {scaler}")
        profile = world_of(tmp_path, home, text).installation.profile
        assert bool(NeedsChecker(home.as_cluster(), ExistingProvider([], ""), profile).why_unmet([tag])) != there


@pytest.mark.parametrize("node_faults", [object(), None])
def test_the_chosen_node_runs_a_pod_of_the_website(world: World, node_faults: Any) -> None:
    world.suite.platform.provider = fake(node_faults=node_faults)
    nodes.NODE_PREPARATIONS["a pod of the website"](world)
    machine = world.things.get(nodes.TargetNode)
    assert (machine.name, machine.missing_workloads, list(machine.pods)) == ("three", [], ["front", "server"])


def test_a_website_that_ran_only_on_the_lost_node_is_reported(world: World) -> None:
    lost = nodes.LostNode(world, fake(), None, nodes.TargetNode("two", {}), ingress_nodes=[])
    before = world.installation.parts.ready_pods("server")
    lost.ready_pods_before = {"front": before, "server": before[:1], "other": before[:1]}
    assert texts(lost.explain(NOTHING, 60)) == ["every pod was on the lost node: server"]
    assert lost.extra_endpoints([], 60) == ()


def test_the_probe_through_an_ingress_node_is_awaited_when_the_customers_are_back(world: World, monkeypatch) -> None:
    monkeypatch.setattr(nodes.Incident, "settle", lambda *_: None)
    counts = iter([37, 49, 60, 70])

    def attempts(probe):
        return [Attempt(probe, seq, seq / 10, seq / 10, seq / 10, "ok") for seq in range(next(counts))]

    run = fake(attempts=attempts, marks={"before": 0.0}, journal=Journal())
    traffic = nodes.Traffic(run, "", "looks")
    traffic.running_probes.extra_runs.append(run)
    lost = nodes.LostNode(world, traffic, None, nodes.TargetNode("two", {}), ingress_nodes=["one"])
    lost.injection = fake(before="before")
    lost.settle(60)
    assert list(counts) == [70]


def test_a_readiness_check_that_cannot_notice_a_hanging_instance_is_the_cause(world: World, home: Home) -> None:
    pod = world.installation.parts.pods("server")[0]

    def told(**check: object) -> str:
        home.objects["pods", SPACE, pod.name]["spec"]["containers"] = [{"name": "server", **check}]
        return "".join(hung_pod._readiness_probe_weaknesses(world.installation, pod))

    assert told() == "it has no readiness probe"
    assert "is a tcpSocket" in told(readinessProbe={"tcpSocket": {"port": 8000}})
    assert told(readinessProbe={"httpGet": {"port": 8000}}) == ""
