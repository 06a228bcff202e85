"""A fault that takes all members or the quorum needs automatic recovery, in a run and in `profile check` alike."""

from __future__ import annotations

from pathlib import Path
from typing import Any, NoReturn

import pytest

from holdfast.base.errors import Skipped, Unknown
from holdfast.base.limits import Limits
from holdfast.base.settings import settings_from
from holdfast.clusters.existing import ExistingProvider
from holdfast.commands.profile_check.fault_plan.mechanisms import Mechanisms
from holdfast.faults import means
from holdfast.faults.crashes import PodsKilled
from holdfast.profiles import Profile, load_profile
from holdfast.profiles.live import complete_from_cluster
from holdfast.scenario.guards import safety
from holdfast.scenario.injection.hits import Hit, Whom
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.suite import Lazy, Suite
from holdfast.scenario.world import World
from holdfast.stores.mongodb.section import MongoSection
from holdfast.stores.rabbitmq.store import RabbitMq
from support.tests.discovery import brokers
from support.tests.discovery.arrangements import NS, Json
from support.tests.discovery.controllers import installed
from support.tests.discovery.parts import container, service, workload
from support.tests.discovery.trial import DiscoveryRun
from support.tests.fakes.api_fake import FakeApi
from support.tests.fakes.platforms import on_cluster

ACCOUNT = {"account": {"secret": "db/password", "user": "app", "database": "shop"}}
GROUP = {"failover_by": "Group Replication"}


def unavailable() -> NoReturn:
    raise Unknown("there is no observer")


@pytest.fixture(autouse=True)
def no_findings(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(safety, "blocking_findings", lambda *_: [])


class Deployed:
    """One store on the in-memory API server."""

    def __init__(self, api: FakeApi, kind: str, entry: Json, **profile_keys: Any) -> None:
        self.api = api
        profile = Profile.model_validate(
            {"promises": [], "cluster": {"namespace": NS}, kind: {"db": entry}, **profile_keys}
        )
        profile = complete_from_cluster(profile, api.cluster())
        platform = ExistingProvider([], "")
        suite = Suite(
            settings_from(),
            profile,
            on_cluster(api.cluster(), platform),
            Limits(),
            Lazy(unavailable),
            Lazy(unavailable),
        )
        self.world = World(suite, "outage", "")
        self.system = self.world.installation = Installation(self.world)

    def skip_reason(self, whom: Whom = Whom.ALL) -> str:
        """Return why a run would not kill and delete these pods, and assert that `profile check` says the same."""
        pods = self.system.parts.ready_pods("db")[: {Whom.ONE: 1, Whom.TWO: 2}.get(whom)]
        reason = ""
        try:
            safety.require_safe_fault(self.world, PodsKilled(NS, [pod.name for pod in pods]), pods, "")
        except Skipped as skip:
            reason = str(skip)
        plan, hit = Mechanisms(self.system), Hit(means.KILL, whom, entries=("db",))
        plan.describe(hit, "db")
        assert plan.denied.get(hit, "") == reason
        return reason


def deploy(kind: str, size: int = 3, owner: str = "", finalizer: str = "", **keys: Any) -> Deployed:
    api = installed(workload("db", size, container("server", kind), keeper=owner))
    if finalizer:
        api.get("pods", "db-0", NS)["metadata"]["finalizers"] = [finalizer]
    account = ACCOUNT if kind in ("mysql", "postgres") else {}
    return Deployed(api, kind, {"statefulset": "db", "replicas": size, "service": "db", **account, **keys})


@pytest.mark.parametrize(
    ("kind", "keys", "reason"),
    [
        ("mysql", GROUP, "until somebody bootstraps the group"),
        ("mysql", {"galera": True}, "Galera may then wait for a person"),
        ("mysql", {"failover_by": "Orchestrator"}, "failover by Orchestrator"),
        ("postgres", {"failover_by": "Stolon"}, "failover by Stolon"),
        ("redis", {"cluster": True}, "Redis Cluster"),
        ("mongodb", {"owner": "Unheard/db"}, "the operator of its Unheard"),
        ("kafka", {"finalizer": "example.org/member"}, "the finalizer example.org/member"),
    ],
)
def test_unproven_recovery_needs_the_opt_in(kind: str, keys: Json, reason: str) -> None:
    store = deploy(kind, **keys)
    assert reason in store.skip_reason()
    assert "would lose its quorum" in store.skip_reason(Whom.TWO)
    assert store.skip_reason(Whom.ONE) == ""
    assert deploy(kind, **keys, recovered_by="a script").skip_reason() == ""


@pytest.mark.parametrize("size", [1, 3])
def test_no_opt_in_deadlocks_oracles_operator(size: int) -> None:
    store = deploy("mysql", size, "InnoDBCluster/db", "mysql.oracle.com/membership", recovered_by="the operator")
    assert "stay in Terminating" in store.skip_reason()


def test_one_of_two_members_is_a_quorum_only_in_a_group() -> None:
    assert "its quorum" in deploy("mysql", 2, **GROUP).skip_reason(Whom.ONE)
    assert deploy("postgres", 2, failover_by="Stolon").skip_reason(Whom.ONE) == ""


def test_a_single_server_of_an_unknown_operator_is_restarted() -> None:
    assert deploy("postgres", 1, "Unheard/db").skip_reason() == ""


def test_a_plugin_declares_that_it_recovers(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delattr(MongoSection, "recovers_from_outage")
    assert "this kind of store" in deploy("mongodb").skip_reason()
    monkeypatch.setattr(MongoSection, "recovers_from_outage", True)
    assert deploy("mongodb").skip_reason() == ""


def test_profile_check_names_the_node_that_carries_the_quorum() -> None:
    store = deploy("mysql", **GROUP)
    store.api.get("pods", "db-1", NS)["spec"]["nodeName"] = "node-1"
    plan = Mechanisms(store.system)
    assert plan.describe(Hit(means.POWER, Whom.NODE_OF_PRIMARY, entries=("db",)), "") == means.POWER.mechanism
    (doubt,) = plan.caveats
    assert doubt.startswith("A fault of the node node-1 would be skipped")
    assert plan.describe(Hit(means.POWER, Whom.ALL_NODES, entries=("db",)), "") == "skipped: it might not start again"


def test_allowing_data_loss_does_not_allow_a_deadlocked_start(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(RabbitMq, "outage_risks", lambda _: [])
    trial = DiscoveryRun(brokers.bitnami_rabbitmq(), tmp_path)
    allow = {"data_loss": {"db": "test data"}}
    store = Deployed(trial.api, "rabbitmq", dict(trial.discovery.components[0].entry), allow=allow)
    assert "podManagementPolicy" in store.skip_reason()


@pytest.mark.parametrize(
    ("kind", "spec", "problem"),
    [
        ("PerconaXtraDBCluster", {"pxc": {}}, ""),
        ("PerconaXtraDBCluster", {"pxc": {"autoRecovery": False}}, "is off"),
        ("MariaDB", {"galera": {}}, ""),
        ("MariaDB", {"galera": {"recovery": {"minClusterSize": 1}}}, "is off"),
        ("MariaDB", None, "cannot be read"),
    ],
)
def test_the_operators_recovery_switch_is_read(tmp_path: Path, kind: str, spec: Json | None, problem: str) -> None:
    api_version, old_draft = {
        "PerconaXtraDBCluster": ("pxc.percona.com/v1", "Percona's operator"),
        "MariaDB": ("k8s.mariadb.com/v1alpha1", "mariadb-operator"),
    }[kind]
    documents = workload("db", 3, container("server", "mariadb", [3306, 4567]), keeper=f"{kind}/db")
    if spec:
        documents.append({"apiVersion": api_version, "kind": kind, "metadata": {"name": "db"}, "spec": spec})
    trial = DiscoveryRun([*documents, service("db", "db", 3306)], tmp_path)
    entry = dict(trial.discovery.components[0].entry)
    assert problem in trial.discovery.profile()
    assert bool(Deployed(trial.api, "mysql", entry).skip_reason()) == bool(problem)

    reason = Deployed(trial.api, "mysql", entry | {"recovered_by": old_draft}).skip_reason()
    assert problem in reason if problem else not reason
    assert Deployed(trial.api, "mysql", entry | {"recovered_by": "our script"}).skip_reason() == ""


def test_the_shipped_profiles_keep_their_outages() -> None:
    examples = Path(__file__).parents[2] / "holdfast_examples"
    files = [*examples.glob("*/profile.yaml"), *examples.glob("setups/*/profile.yaml")]
    assert files
    for file in files:
        for entry in load_profile(str(file)).stores.values():
            assert entry.recovered_by or not entry.unproven_recovery, file
