"""From a step to the node agent's plan: which pods are hit, which packets are dropped, and which node or zone."""

from __future__ import annotations

from contextlib import nullcontext
from pathlib import Path
from typing import Any

import pytest

from holdfast.base.errors import Refusal, Skipped, Unknown
from holdfast.checks import budgets, failure_domains, maintenance
from holdfast.faults import drain, intents, means
from holdfast.faults.base import FaultRunner
from holdfast.faults.guards import Guards
from holdfast.faults.node_agent.effects import ContainersFrozen, VolumesFilled
from holdfast.faults.nodes import NodeFault
from holdfast.faults.processes import ProcessesFrozen
from holdfast.faults.volumes import VolumeFull
from holdfast.kube import Json
from holdfast.scenario.injection import disturbances, lost_nodes
from holdfast.scenario.injection.hits import Hit, Whom, website
from holdfast.scenario.injection.injector import injector
from holdfast.scenario.platform.workloads import Workload
from holdfast.scenario.suite import Lazy
from holdfast.scenario.traffic import MINORITY
from holdfast.scenario.world import World
from holdfast.stores.redis.kind import RedisStore
from support.tests.checks.web.test_any_website import SPACE, VICTIMS, Home, watch, world_of
from support.tests.controls.control import fake
from support.tests.explained import raises_explained, texts
from support.tests.fakes.faults_fakes import ready_pod
from support.tests.fakes.jobs_fake import BUDGET, FakeJobCluster
from support.tests.profiles.test_settings import written
from support.tests.stores.test_one_database import build_world

AGENT = "allow: {node_agent: a test cluster}\n"
CORDON = "allow: {cordon: a test cluster}\n"
SITE = """
promises: [web]
cluster: {namespace: home}
workloads:
  server: {deployment: notes, replicas: 2, port: 8000}
  front: {deployment: front, replicas: 2, port: 8000}
web:
  notes: {url: "http://notes:8000", workloads: [front, server]}
"""
# The Deployments are those of Home: two pods each, on the nodes two and three.
STORE = """
promises: [redis]
cluster: {namespace: home}
workloads:
  server: {deployment: notes, replicas: 2, port: 8000}
redis:
  cache: {deployment: other, replicas: 2, sentinel: {deployment: front, replicas: 2}}
"""
OUTSIDE = "redis: {cache: {external: {host: cache.example.org}}}\n"
PODS = {f"{name}-{n}": f"10.0.{net}.{n}" for net, name in enumerate(("notes", "front", "other")) for n in range(2)}
SERVICES = {"notes": "10.96.0.1", "front": "10.96.0.2", "other": "10.96.0.3"}
OBSERVERS = {"observer-two": "10.0.9.2", "observer-three": "10.0.9.3"}
EVERYBODY = {**PODS, **SERVICES, **OBSERVERS, "operator": "10.0.7.7"}


class Cloud(FakeJobCluster, Home):
    """Home in two zones, with readiness probes, addresses of Services and observers."""

    def __init__(self) -> None:
        super().__init__()
        for name in PODS:
            probed = {"name": "server", "readinessProbe": {"httpGet": {"port": 8000}}}
            self.pod(name)["spec"]["containers"] = [probed]
        for name, address in SERVICES.items():
            self.objects["services", SPACE, name]["spec"]["clusterIP"] = address
        for name, address in OBSERVERS.items():
            pod = ready_pod(name) | {"spec": {"nodeName": name.removeprefix("observer-")}}
            pod["metadata"]["labels"], pod["status"]["podIP"] = {"holdfast.dev/role": "observer"}, address
            self.put("pods", pod, "holdfast")
        for node, zone in {"one": "a", "two": "a", "three": "b"}.items():
            self.objects["nodes", None, node]["metadata"]["labels"][failure_domains.ZONE] = zone
            self.objects["nodes", None, node]["spec"] = {}

    def pod(self, name: str) -> Json:
        return self.objects["pods", SPACE, name]

    def move(self, node: str, *pods: str) -> None:
        for name in pods:
            self.pod(name)["spec"]["nodeName"] = node


@pytest.fixture
def cloud() -> Cloud:
    return Cloud()


@pytest.fixture
def scenario(tmp_path: Path, cloud: Cloud) -> Any:
    """Makes the world of a profile, on a platform that cannot make nodes fail."""

    def make(text: str = SITE + AGENT) -> World:
        world = world_of(tmp_path, cloud, text)
        world.suite.platform.provider = fake(node_faults=None)
        return world

    return make


@pytest.fixture
def store(tmp_path: Path, cloud: Cloud) -> Any:
    return build_world(cloud, None, written(tmp_path, STORE + AGENT)).the(RedisStore, "cache")


def share_lost(rules: list[Json], way: str, address: str, own: int = 40000, other: int = 40001) -> float:
    """As nftables decides, which the tests of the agent show."""
    asked = {"addresses": address, "own_ports": own, "other_ports": other}
    fitting = (
        rule for rule in rules if rule["way"] == way and all(asked[key] in rule[key] for key in asked & rule.keys())
    )
    return float(next(fitting, {"share": 0})["share"])


def cut_from(rules: list[Json]) -> set[str]:
    lost = [{name for name, ip in EVERYBODY.items() if share_lost(rules, way, ip)} for way in ("in", "out")]
    assert lost[0] == lost[1]
    return lost[0]


def rules_of(fault: Any, cloud: Cloud) -> list[Json]:
    return list(fault.plan_of(cloud, cloud.pod(fault.pods[0]))["rules"])


@pytest.mark.parametrize(
    ("victim", "whom", "hit", "lost"),
    [
        ("a pod of the website", "others", ["notes-0"], {"notes-1", "notes"}),
        ("a pod of the website", "front", ["notes-0"], {"front-0", "front-1", "front"}),
        ("every pod of the website", "network", ["notes-0", "notes-1"], {*EVERYBODY}),
    ],
)
def test_a_partition_selects_the_expected_peers(
    scenario: Any, cloud: Cloud, victim: str, whom: str, hit: Any, lost: Any
) -> None:
    VICTIMS[victim].inject_timed(scenario(), f"is cut off from the {whom}", 30)
    assert sorted(cloud.plans()) == hit
    rules = cloud.plans()[hit[0]]["rules"]
    assert cut_from(rules) == lost
    assert share_lost(rules, "in", "kubelet", own=8000) == (whom == "network")


def test_an_isolated_primary_reaches_only_clients_dns_and_the_local_observer(store: Any, cloud: Cloud) -> None:
    leader = [pod for pod in store.ready_pods() if pod.name == "other-0"]
    rules = rules_of(fault := disturbances.cut_off("others", 30)(store, leader), cloud)
    assert EVERYBODY.keys() - cut_from(rules) == {"notes-0", "notes-1", "observer-two"}
    assert share_lost(rules, "out", "10.96.0.10", other=53) == share_lost(rules, "in", "kubelet", own=8000) == 0
    assert fault.witnesses[0] == (PODS["other-1"], 6379)


def test_a_client_loses_a_store_with_its_sentinels_and_their_services(store: Any, cloud: Cloud) -> None:
    client = store.system.the(Workload, "server")
    rules = rules_of(disturbances.cut_off("cache", 30)(client, client.ready_pods()), cloud)
    assert cut_from(rules) == {name for name in EVERYBODY if name.startswith(("other", "front"))}


@pytest.mark.parametrize("resolved", ["203.0.113.7", "10.96.0.9"], ids=["the server", "a Service before it"])
def test_a_client_loses_only_the_port_of_a_store_outside(tmp_path: Path, cloud: Cloud, resolved: str) -> None:
    ports = [{"port": 6379}]
    cloud.put("services", {"metadata": {"name": "out"}, "spec": {"clusterIP": "10.96.0.9", "ports": ports}}, SPACE)
    metadata = {"name": "out", "labels": {"kubernetes.io/service-name": "out"}}
    cloud.put(
        "endpointslices", {"metadata": metadata, "ports": ports, "endpoints": [{"addresses": ["203.0.113.7"]}]}, SPACE
    )
    addresses = [resolved]
    world = build_world(cloud, fake(ask_dns=lambda _: addresses), written(tmp_path, SITE + OUTSIDE + AGENT))
    client = world.the(Workload, "server")
    rules = rules_of(fault := disturbances.cut_off("cache", 30)(client, client.ready_pods()), cloud)
    lost = {
        (way, address, port)
        for way in ("in", "out")
        for address in ("203.0.113.7", "203.0.113.8", "10.96.0.9", *EVERYBODY.values())
        for port in (6379, 443)
        if share_lost(rules, way, address, other=port)
    }
    assert lost == {(way, address, 6379) for way in ("in", "out") for address in ("203.0.113.7", "10.96.0.9")}
    assert (fault.pods, fault.witnesses[0]) == (["notes-0", "notes-1"], (resolved, 6379))
    addresses.clear()
    with raises_explained(Unknown, headline="does not resolve"):
        disturbances.cut_off("cache", 30)(client, client.ready_pods())


def test_dns_is_blocked_for_every_pod_of_the_website(scenario: Any, cloud: Cloud) -> None:
    VICTIMS["DNS"].inject_timed(scenario(), "does not respond", 30)
    assert sorted(cloud.plans()) == ["front-0", "front-1", "notes-0", "notes-1"]
    rules = cloud.plans()["front-0"]["rules"]
    assert [share_lost(rules, way, "10.96.0.10", other=53) for way in ("in", "out")] == [1, 0]
    assert cut_from(rules) == set()


def test_a_percentage_becomes_a_share_of_the_incoming_packets(scenario: Any, cloud: Cloud) -> None:
    VICTIMS["a pod of the website"].inject_network_fault(scenario(), disturbances.packet_loss(30, 9))
    assert [share_lost(cloud.plans()["notes-0"]["rules"], way, "10.0.7.7") for way in ("in", "out")] == [0.3, 0]


def test_a_fault_without_effect_is_rejected(scenario: Any, cloud: Cloud) -> None:
    with raises_explained(Unknown, headline="0 % has no effect"):
        disturbances.packet_loss(0, 9)
    with raises_explained(Unknown, headline="at most 5 seconds"):
        disturbances.packet_delay(6, 9)
    with raises_explained(Unknown, headline="no other ready pod"):
        VICTIMS["every pod of the website"].inject_timed(scenario(), "is cut off from the others", 9)
    with raises_explained(Unknown, headline="Use.*does not respond"):
        VICTIMS["DNS"].inject_network_fault(scenario(), disturbances.packet_loss(5, 9))
    assert cloud.jobs == {}


def test_without_opt_in_the_fault_is_skipped_and_nothing_changes(scenario: Any, cloud: Cloud) -> None:
    with pytest.raises(Skipped, match="which the profile does not allow"):
        VICTIMS["a pod of the website"].inject_timed(scenario(SITE), "is cut off from the network", 9)
    assert cloud.mutations == []


@pytest.mark.parametrize(
    ("more", "hindrance", "kind"),
    [
        (AGENT, "", ProcessesFrozen),
        (AGENT, "no shell", ContainersFrozen),
        (AGENT + "lacks: {exec: it is audited}", "", ContainersFrozen),
        ("", "no shell", ProcessesFrozen),
    ],
)
def test_the_agent_freezes_only_what_no_shell_can(
    scenario: Any, monkeypatch: pytest.MonkeyPatch, more: str, hindrance: str, kind: type
) -> None:
    monkeypatch.setattr("holdfast.platforms.kubernetes.faults.why_cannot_freeze", lambda *_: hindrance)
    server = scenario(SITE + more).the(Workload, "server")
    assert type(server.freeze_fault(server.ready_pods(), 9)) is kind


@pytest.mark.parametrize(("more", "kind"), [(AGENT, VolumesFilled), ("", VolumeFull)])
def test_the_only_claim_of_a_container_is_filled_and_none_is_guessed(
    scenario: Any, cloud: Cloud, more: str, kind: type
) -> None:
    server, spec = scenario(SITE + more).the(Workload, "server"), cloud.pod("notes-0")["spec"]
    spec["volumes"] = [{"name": "tmp", "emptyDir": {}}, {"name": "data", "persistentVolumeClaim": {"claimName": "a"}}]
    spec["containers"][0]["volumeMounts"] = [{"name": name, "mountPath": f"/{name}"} for name in ("tmp", "data")]
    fault: Any = disturbances.full_volume(9)(server, server.ready_pods())
    assert (type(fault), fault.folder) == (kind, "/data")
    spec["volumes"][0] = {"name": "tmp", "persistentVolumeClaim": {"claimName": "b"}}
    with raises_explained(Unknown, headline="set `volume`"):
        disturbances.full_volume(9)(server, server.ready_pods())


def test_node_loss_uses_the_platform_or_else_isolates_the_pods(scenario: Any, cloud: Cloud) -> None:
    world = scenario()
    fault: Any = lost_nodes.node_loss_fault(world, "two", 60, "power-off")
    assert (fault.pods, cut_from(rules_of(fault, cloud))) == (["front-0", "notes-0"], {*EVERYBODY})
    world.suite.platform.provider = fake(node_faults=object())
    assert isinstance(lost_nodes.node_loss_fault(world, "two", 60, "power-off"), NodeFault)
    with pytest.raises(Skipped, match="it is shared"):
        lost_nodes.node_loss_fault(
            scenario(SITE + AGENT + "lacks: {destructive: it is shared}"), "two", 60, "power-off"
        )


def test_pods_that_a_lost_node_spares_are_named(scenario: Any, cloud: Cloud, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(disturbances, "attach_caveat", (caveats := list[str]()).append)
    system = scenario().installation
    disturbances.report_spared_pods(system, ["two"], system.parts.pods("server"))
    assert len(caveats) == 1
    assert "front-0" in caveats[0]
    assert "notes-0" not in caveats[0]


@pytest.mark.parametrize(("writers", "more"), [([], set()), ([MINORITY], {"observer-two"})])
def test_on_a_node_that_is_only_cut_off_its_pods_still_reach_each_other(
    scenario: Any, cloud: Cloud, writers: list[str], more: set[str]
) -> None:
    world = scenario()
    world.traffic = fake(running_probes=fake(required_writers=writers))
    rules = rules_of(lost_nodes.node_loss_fault(world, "two", 60, "cut-off"), cloud)
    assert EVERYBODY.keys() - cut_from(rules) == {"front-0", "notes-0", *more}


@pytest.mark.parametrize(
    "probe", [{}, {"exec": {"command": ["true"]}}, {"tcpSocket": {"port": 1}, "periodSeconds": 20}]
)
def test_a_pod_that_would_stay_in_its_service_cannot_stand_for_a_lost_node(
    scenario: Any, cloud: Cloud, probe: Json
) -> None:
    cloud.pod("notes-0")["spec"]["containers"][0]["readinessProbe"] = probe
    with pytest.raises(Skipped, match="cutting notes-0 off would not simulate the loss of its node"):
        lost_nodes.node_loss_fault(scenario(), "two", 60, "power-off")


def test_the_busiest_zone_is_lost_and_single_zone_workloads_are_blamed(scenario: Any, cloud: Cloud) -> None:
    cloud.move("one", "notes-1")
    watch(world := scenario())
    assert texts(failure_domains.lose_zone(world, 60).causes) == ["every pod was in the lost zone a: server"]
    assert sorted(cloud.plans()) == ["front-0", "notes-0", "notes-1"]


def test_a_failure_domain_with_a_primary_is_chosen_last() -> None:
    cache = RedisStore.__new__(RedisStore)
    cache.name, cache.leading_pod = "cache", lambda: fake(node="two")
    cache.entry = fake(has_pods=True)
    pods = [fake(node=node) for node in ("two", "two", "three")]
    system = fake(website_workloads=["site"], workloads=[cache], parts=fake(ready_pods=lambda _: pods))
    assert failure_domains.node_with_website(system) == ("three", [])
    assert failure_domains.choose_domain(system, {"a": ["two", "three"], "b": ["one"]}) == (
        "a",
        ["site", "the primary of cache"],
    )
    with raises_explained(Unknown, headline="no ready pod.*website.* in b"):
        failure_domains.choose_domain(system, {"b": ["one"]})


def drainable(scenario: Any) -> Any:
    world = scenario(SITE + CORDON)
    cluster, allow = world.suite.cluster, world.suite.profile.allow
    runner = FaultRunner(cluster, Guards(cluster, "run", allow=allow), "run")
    world.suite.faults = lambda: fake(runner=runner)
    return world


def test_the_traffic_of_a_drain_comes_from_another_node(scenario: Any, cloud: Cloud) -> None:
    cloud.move("two", "notes-1")
    world = drainable(scenario)
    world.suite.observer = Lazy(lambda: world.installation.observer)
    (machine,) = maintenance.victims([])
    maintenance.avoid_drained_observers(world, machine.one_off_faults["is drained"].hits)
    assert world.suite.observer().avoided == ["two"]
    maintenance.avoid_drained_observers(world, [Hit(means.DELETE, Whom.ONE, website)])
    assert not world.suite.observer().avoided


@pytest.mark.parametrize(
    ("when", "red", "judged"), [("during", False, False), ("after", True, False), ("after", False, True)]
)
def test_a_drain_whose_node_vanishes_is_inconclusive(
    scenario: Any, cloud: Cloud, monkeypatch: pytest.MonkeyPatch, when: str, red: bool, judged: bool
) -> None:
    monkeypatch.setattr(drain, "_EVICTION_RETRY_S", 0.02)
    cloud.move("two", "notes-1")
    watch(world := drainable(scenario))
    world.traffic.run.to_suite_time = lambda _: drain.SYSTEM_CLOCK.now()
    maintenance.drain_website_node(world)
    maintenance.require_drained_node_exists(world, scenario_failed=True)
    if when == "during":
        cloud.delete("nodes", "two")
    injector(world).end_all()
    cloud.objects.pop(("nodes", None, "two"), None)
    with nullcontext() if judged else pytest.raises(Refusal, match="Inconclusive: somebody else has removed the node"):
        maintenance.require_drained_node_exists(world, scenario_failed=red)
    assert (cloud.list("jobs"), intents.read_all(cloud)) == ([], [])


@pytest.mark.parametrize(
    ("app", "allowed", "codes"),
    [("notes", 1, []), ("notes", 2, ["budget-allows-all"]), ("ntoes", 1, ["no-disruption-budget"])],
)
def test_a_drain_names_the_budget_that_lets_all_pods_go(
    scenario: Any, cloud: Cloud, app: str, allowed: int, codes: list[str]
) -> None:
    budget = {"spec": {"selector": {"matchLabels": {"app": app}}}, "status": {"disruptionsAllowed": allowed}}
    system = drainable(scenario).installation
    cloud.put("poddisruptionbudgets", {"metadata": {"name": "spare"}, **budget}, system.namespace)
    assert budgets.find_drain_risks(system, "server", "two") == [], "a pod on another node serves on"
    cloud.move("two", "notes-1")
    found = budgets.find_drain_risks(system, "server", "two")
    assert (
        [finding.rule.code for finding in found if "spare" in finding.text]
        == codes
        == [finding.rule.code for finding in found]
    )


@pytest.mark.parametrize("refused", [False, True])
def test_the_step_of_a_drain_returns_when_the_node_is_empty_or_held_up(
    scenario: Any, cloud: Cloud, monkeypatch: pytest.MonkeyPatch, refused: bool
) -> None:
    monkeypatch.setattr(drain, "_EVICTION_RETRY_S", 0.02)
    monkeypatch.setattr(maintenance, "_REFUSED_EVICTION_WAIT_S", 0.0)
    cloud.move("two", "notes-1")
    cloud.eviction_errors = {"notes-1": BUDGET} if refused else {}
    watch(world := drainable(scenario))
    world.traffic.lower_rate, world.traffic.run.to_suite_time = lambda: None, lambda _: drain.SYSTEM_CLOCK.now() - 1
    try:
        assert texts(maintenance.drain_website_node(world).causes) == [
            "no PodDisruptionBudget selects the server, and all 2 pods of the server were on two"
        ]
    finally:
        injector(world).end_all()
    assert {*cloud.evicted()} == {"front-0", "notes-0", "notes-1"}
    assert world.remarks == ["The node was not empty yet when the next step began: notes-1."] * refused
    assert not cloud.get("nodes", "two")["spec"]
