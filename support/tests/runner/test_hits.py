"""Every shipped fault is announced, and a fault that reaches further than its step's announcement is refused."""

from __future__ import annotations

from collections.abc import Iterator
from types import SimpleNamespace
from typing import Any
from unittest import mock

import pytest
from behave.step_registry import registry

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.feature_files import features_of
from holdfast.base.limits import Limits
from holdfast.base.paths import shipped_dir
from holdfast.base.settings import settings_from
from holdfast.clusters.existing import ExistingProvider
from holdfast.commands.profile_check.fault_plan.listing import scope_of
from holdfast.faults import means
from holdfast.faults.base import Fault
from holdfast.faults.crashes import PodsKilled, ProcessesKilled
from holdfast.faults.drain import NodeDrained
from holdfast.faults.held_down import PodsHeldDown
from holdfast.faults.node_agent.effects import PodsCutOff
from holdfast.faults.nodes import ClusterPowerOff, NodeFault
from holdfast.faults.pods import PodDeleted
from holdfast.faults.processes import ContainerRef, ProcessesFrozen
from holdfast.faults.releases import RolloutFault
from holdfast.kube.workloads import ZONE
from holdfast.language import step_faults, vocabulary
from holdfast.language.grammar import is_disruptive, when
from holdfast.profiles import Profile, load_profile
from holdfast.profiles.overrides import Allow
from holdfast.profiles.systems import SYSTEMS
from holdfast.runner import hooks
from holdfast.runner.feature_targets import FeatureTarget, substitute_store
from holdfast.runner.inapplicable_steps import find_inapplicable_steps
from holdfast.runner.installations import installation_for
from holdfast.scenario.injection.hits import Hit, Hits, Whom
from holdfast.scenario.injection.injector import Injector
from holdfast.scenario.suite import Suite
from holdfast.scenario.world import World
from holdfast.stores.common.store import Store
from holdfast.stores.postgres import failures as postgres
from support.tests.discovery import arrangements as made
from support.tests.discovery.arrangements import NS
from support.tests.discovery.test_check import DATABASE, databases
from support.tests.fakes.api_fake import FakeApi
from support.tests.fakes.platforms import on_cluster

FOLDERS = ["postgres", "redis", "web", "database"]
MAILS = {
    "actions": {"mails": {"post": "/{id}", "confirmed_by": "looks"}, "looks": {"get": "/{id}"}},
    "background": {"workers": ["mailer"], "job": "mails", "running": "looks"},
}
RESTORE = {"namespace": "copies", "rto_s": 60, "rpo_s": 60, "pg_dump": {"cronjob": "dump"}}
PROFILE = Profile.model_validate(
    {
        "promises": FOLDERS,
        "cluster": {"namespace": NS},
        "workloads": {"site": {"deployment": "site", "replicas": 2}, "mailer": {"deployment": "mailer"}},
        "web": {"notes": {"url": "http://site", "workloads": ["site"], "uses": ["orders", "mailer"], **MAILS}},
        "postgres": {"orders": DATABASE | {"restore": RESTORE}},
        "redis": {"sessions": {"statefulset": "sessions", "replicas": 3, "sentinel": {"statefulset": "watchers"}}},
    }
)
SUBJECTS = {"postgres": "orders", "database": "orders", "redis": "sessions", "web": "notes"}
POWER: Any = mock.Mock()


def world_of(api: FakeApi, profile: Profile, subject: str, *, powered: bool = True) -> World:
    unused: Any = None
    platform: Any = mock.Mock() if powered else ExistingProvider([], "")
    suite = Suite(settings_from(), profile, on_cluster(api.cluster(), platform), Limits(), unused, unused)
    world = World(suite, "test", subject, tags=frozenset({"disruptive"}))
    world.installation = installation_for(world)
    return world


def disruptive_steps(folder: str, profile: Profile, subject: str) -> Iterator[tuple[str, Hits]]:
    """Each with its hits. Raises Unknown for one of which every fault would be refused."""
    with vocabulary.temporary_scope(scope_of(profile)):
        world = world_of(FakeApi(), profile, subject)
        for _, feature in features_of(shipped_dir() / "features" / folder):
            for step in (step for scenario in feature.walk_scenarios() for step in scenario.all_steps):
                name = substitute_store(FeatureTarget(store="orders" if subject else ""), profile, step.name)
                match = registry.find_match(
                    SimpleNamespace(step_type=step.step_type, name=name, filename=step.filename)
                )
                assert match, f"{step.location}: no such step"
                if is_disruptive(match.func):
                    yield name, step_faults.resolve_step_faults(match, world)


@pytest.mark.parametrize("folder", FOLDERS)
def test_every_disruptive_step_of_the_general_features_is_described(folder: str) -> None:
    found = dict(disruptive_steps(folder, PROFILE, SUBJECTS[folder]))
    assert [name for name, hits in found.items() if hits is None] == []
    assert {name for name, hits in found.items() if not hits} <= {"this node gets its power back"}
    assert found


@pytest.mark.parametrize("name", SYSTEMS)
def test_every_disruptive_step_of_an_example_system_is_described(name: str) -> None:
    found = dict(disruptive_steps(name, load_profile(name), ""))
    mending = {"the release is withdrawn", "this node gets its power back", "the DNS server works again"}
    mending |= {"the cluster lets the platform in again"}
    assert {sentence for sentence, hits in found.items() if not hits} <= mending
    assert None not in found.values()
    assert any(found.values())


def test_shipped_steps_declare_their_faults_and_an_omission_is_reported(monkeypatch: pytest.MonkeyPatch) -> None:
    with vocabulary.all_steps_loaded():
        assert step_faults.undeclared_fault_errors(registry) == []
        monkeypatch.setitem(postgres.VICTIMS[0].timed_faults, "melts", lambda *_: None)
        release = registry.find_match(SimpleNamespace(step_type="when", name=RELEASE)).func
        monkeypatch.delattr(release, "hits")
        lines = find_inapplicable_steps([], registry)
    named = [
        "{release:Release} is deployed",
        "Patroni on the primary database melts for ... seconds",
    ]
    assert [line.split('"')[1] for line in lines] == named


def test_the_node_that_a_scenario_drains_is_known_before_its_first_step() -> None:
    steps = [SimpleNamespace(step_type="when", name=name) for name in ("the price list is torn up", DRAINED)]
    with vocabulary.temporary_scope(scope_of(PROFILE)):
        (hit,) = step_faults.faults_named_in(steps, world_of(FakeApi(), PROFILE, "orders"))
    assert (hit.means, hit.whom) == (means.DRAIN, Whom.NODE_OF_PRIMARY)


POD_KILLED = "a pod of the website is killed without warning"


@pytest.mark.parametrize(
    ("sentences", "may_break"),
    [
        ([POD_KILLED], False),
        (["the primary database is killed without warning"], True),
        ([POD_KILLED, "the primary database is killed without warning"], True),
        (["a pod of the website hangs for 10 seconds"], True),
        ([POD_KILLED, "the price list is torn up"], True),
    ],
)
def test_only_a_replaced_pod_of_the_website_spares_its_connection_pools(sentences, may_break) -> None:
    steps = [SimpleNamespace(step_type="when", name=name) for name in sentences]
    with vocabulary.temporary_scope(scope_of(PROFILE)):
        assert all(registry.find_match(step) for step in steps if "price" not in step.name)
        assert step_faults.may_break_connection_pools(steps, world_of(FakeApi(), PROFILE, "notes")) is may_break


def place(pod: str) -> ContainerRef:
    return ContainerRef(NS, pod, "server")


def attempt(
    subject: str, sentence: str, fault: Fault, *, kind: str = "when", after: bool = False, powered: bool = True
) -> str:
    """Why the fault is refused in this step; empty when it is passed on to the guards."""
    api = databases()
    for name in ("site", "mailer"):
        made.add_workload(api, "Deployment", name, {}, 2)
    for number, zone in enumerate("aab"):
        api.put("nodes", f"machine-{number}", metadata={"labels": {ZONE: zone}})
    opted_in = PROFILE.model_copy(update={"allow": Allow(node_agent="a test", cordon="a test")})
    with vocabulary.temporary_scope(scope_of(PROFILE)):
        world, runner = (
            world_of(api, opted_in, subject, powered=powered),
            mock.Mock(**{"inject.return_value.proof": "seen"}),
        )
        when('the team deletes a pod of "{name}"', hits=lambda _, name: [Hit(means.DELETE, Whom.ONE, name)])(
            lambda *_, **__: None
        )
        context, step = (
            mock.MagicMock(holdfast_world=world),
            SimpleNamespace(step_type=kind, name=sentence, exception=None),
        )
        context.__contains__.return_value = True
        hooks.before_step(context, step)
        if after:
            with mock.patch.multiple(
                hooks, lifecycle=mock.DEFAULT, needs=mock.DEFAULT, rerun=mock.DEFAULT, shared_faults=mock.DEFAULT
            ):
                hooks.after_step(context, step)
    injector = Injector(world, runner, mock.Mock(hit_pods=set()), {}, mock.Mock())
    refusal = None
    try:
        with mock.patch.object(Store, "findings", return_value=[]):
            injector.inject(fault, [], [])
    except Refusal as error:
        refusal = error
    assert runner.inject.called is injector.has_injected is bool(api.mutating) is (refusal is None)
    assert refusal is None or refusal.exit_code == ExitCode.UNSAFE_TARGET
    return str(refusal or "")


FREEZES, KILLED = "the primary database hangs for 60 seconds", "a pod of the website is killed without warning"
OWN = 'the team deletes a pod of "mailer"'
POWERLESS, RELEASE = "the node of the primary database loses its power", "a new version is released"


@pytest.mark.parametrize(
    ("subject", "sentence", "fault"),
    [
        ("orders", FREEZES, ProcessesFrozen([place("orders-db-2")], [], 60)),
        ("orders", "the primary database is stopped for 20 seconds", PodsHeldDown([place("orders-db-2")], 20)),
        ("notes", KILLED, PodsKilled(NS, ["site-1"])),
        ("notes", 'the database "orders" that it uses crashes', ProcessesKilled(place("orders-db-0"), [])),
        ("orders", "every database is killed without warning", PodsKilled(NS, ["orders-db-0", "orders-db-1"])),
        ("orders", "every database is killed without warning", PodsKilled(NS, ["orders-db-0", "gone-meanwhile"])),
        ("orders", POWERLESS, NodeFault(POWER, "machine-1", 300, "power-off")),
        ("notes", RELEASE, RolloutFault(NS, "site", {}, "the same version", 400)),
        ("", "the price list is torn up", PodDeleted(NS, "mailer-0")),  # a team's own step
        ("", OWN, PodDeleted(NS, "mailer-0")),  # and one that describes its fault
    ],
)
def test_what_is_announced_is_injected(subject: str, sentence: str, fault: Fault) -> None:
    assert attempt(subject, sentence, fault) == ""


@pytest.mark.parametrize(
    ("subject", "sentence", "fault", "why"),
    [
        ("orders", FREEZES, ProcessesFrozen([place("site-0")], [], 60), "site-0 is not a pod of database"),
        ("orders", FREEZES, ProcessesFrozen([ContainerRef("other", "orders-db-0", "")], [], 60), "is not a pod of"),
        ("orders", FREEZES, ProcessesFrozen([place("orders-db-0")], [], 61), "lasts 61 s, but the step declares 60 s"),
        ("orders", FREEZES, ProcessesFrozen([place("orders-db-0"), place("orders-db-1")], [], 60), "2 pods, not 1"),
        ("orders", FREEZES, PodsKilled(NS, ["orders-db-0"]), "a different kind of fault"),
        ("notes", KILLED, PodsKilled(NS, ["mailer-0"]), "mailer-0 is not a pod of site"),
        ("", OWN, PodDeleted(NS, "site-0"), "site-0 is not a pod of mailer"),
        ("orders", POWERLESS, NodeFault(POWER, "machine-7", 300, "power-off"), "no pod of database is on machine-7"),
        ("orders", POWERLESS, ClusterPowerOff(POWER, 120), "the fault hits every node"),
        (
            "notes",
            RELEASE,
            RolloutFault(NS, "site", {}, "the same", 400, other_workloads=["mailer"]),
            "mailer does not belong to site",
        ),
    ],
)
def test_a_wider_fault_than_declared_is_rejected_before_any_change(
    subject: str, sentence: str, fault: Fault, why: str
) -> None:
    told = attempt(subject, sentence, fault)
    assert f'"{sentence}" would hit more than `holdfast profile check` lists' in told
    assert why in told


ZONE_LOST = "a zone with a pod of the website is cut off from the network for up to 60 seconds"
DRAINED = "the node of the primary database is drained"


def cut_off(*pods: str) -> Fault:
    return PodsCutOff(POWER, NS, pods, 60, "cut off", [])


@pytest.mark.parametrize(
    ("subject", "sentence", "fault", "why"),
    [
        ("orders", POWERLESS, cut_off("orders-db-1", "site-1"), ""),
        ("orders", POWERLESS, cut_off("orders-db-1", "site-0"), "the fault hits 2 nodes, not 1"),
        ("orders", POWERLESS, NodeFault(POWER, "machine-1", 300, "power-off"), "a different kind of fault"),
        ("notes", ZONE_LOST, cut_off("site-0", "orders-db-1"), ""),
        ("notes", ZONE_LOST, cut_off("site-0", "orders-db-2"), "the fault hits 2 zones, not 1"),
        ("notes", ZONE_LOST, cut_off("orders-db-2"), "no pod of site is on machine-2"),
        ("notes", "DNS does not respond for 60 seconds", cut_off("site-0", "site-1"), ""),
        (
            "notes",
            'the database "orders" that it uses does not respond for 60 seconds',
            cut_off("orders-db-0"),
            "is not a pod of site",
        ),
        ("orders", DRAINED, NodeDrained(POWER, "machine-1", NS, ["orders-db-1", "mailer-1"], 480), ""),
        ("orders", DRAINED, NodeDrained(POWER, "machine-1", NS, ["orders-db-1"], 480, True), "pods of other teams"),
    ],
)
def test_on_a_cluster_whose_nodes_are_not_ours(subject: str, sentence: str, fault: Fault, why: str) -> None:
    told = attempt(subject, sentence, fault, powered=False)
    assert (why in told, bool(told)) == (True, bool(why))


@pytest.mark.parametrize(
    ("more", "why"), [({"node_name": "machine-1"}, "hits a whole node"), ({}, "does not specify which pods")]
)
def test_a_plugins_own_kind_of_fault_is_judged_by_its_reach(more: dict[str, str], why: str) -> None:
    fault: Any = SimpleNamespace(kind="paused", target="it", namespace=NS, seconds=60, **more)
    assert why in attempt("orders", FREEZES, fault)


def test_a_shipped_step_that_is_not_disruptive_injects_nothing_and_its_limit_ends_with_it() -> None:
    sentence, fault = "customers are looking at pages", PodDeleted(NS, "site-0")
    assert "the step declares no fault" in attempt("notes", sentence, fault, kind="given")
    assert attempt("notes", sentence, fault, kind="given", after=True) == ""
