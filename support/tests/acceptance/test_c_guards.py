"""Unsafe situations on the real cluster: each is refused, and the server's audit log has no change by the suite.

The suite acts under an account with exactly the rights that `holdfast rights` prints, so that what it asks for is told
from what this test does to make a situation unsafe. What a server in memory can play beyond these (a server in trouble,
answers that nobody may read) stands in test_unsafe_situations.py.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from typing import Any

import pytest

from holdfast.base.errors import Refusal
from holdfast.base.limits import Limits
from holdfast.faults.base import Fault, FaultRunner
from holdfast.faults.crashes import PodsKilled
from holdfast.faults.nodes import NodeFault
from holdfast.faults.pods import PodDeleted, PodsEvicted
from holdfast.faults.processes import ContainerRef, ProcessesFrozen
from holdfast.faults.releases import RolloutFault
from holdfast.faults.sizes import ReplicasSet
from holdfast.kube import Cluster
from holdfast.observer.install import NAMESPACE
from holdfast.profiles import Profile
from holdfast.profiles.overrides import Lacks
from holdfast.runner import rbac
from holdfast.runner.cluster_setup import create_guards, open_fault_session
from holdfast.stores.postgres.cluster import SERVER
from holdfast_lab.embedded.platform import EmbeddedProvider
from support.tests.acceptance import accounts
from support.tests.acceptance.accounts import Audit, administrator
from support.tests.acceptance.guards_lab import (
    EMPTY,
    GOING,
    LAB,
    OTHER,
    RUN,
    Situation,
    build,
    clear,
    cordoned,
    forbidden,
    janitor_scaled_to_zero,
    labelled,
    missing_replica,
    paused,
    safe,
    terminating_claim,
    terminating_namespace,
    terminating_pod,
    with_active_faults,
    with_extra_pod,
    without_janitor,
    without_lease,
)
from support.tests.fakes.faults_fakes import Sweep
from support.tests.fakes.shop_profile import SHOP

pytestmark = pytest.mark.acceptance

ACCOUNT = f"{NAMESPACE}:suite"
_USES = ["look", "faults", "machines"]  # not those of the fences, which reach into every namespace
NOWHERE = {"holdfast.dev/nowhere": "true"}  # a machine that no cluster has


def deleted(pod: str = "db-0", namespace: str = LAB) -> Fault:
    return PodDeleted(namespace, pod, by_force=True)


def frozen(*numbers: int, seconds: float = 45) -> Fault:
    return ProcessesFrozen([ContainerRef(LAB, f"db-{number}", "postgres") for number in numbers], [SERVER], seconds)


def powerless(node_name: str, seconds: float = 45) -> Fault:
    return NodeFault(EmbeddedProvider().node_faults, node_name, seconds, "power-off")


def kept_from(way: str) -> Callable[[], Fault]:
    """Return a factory for a fault of this kind on the control plane node."""
    return lambda: NodeFault(EmbeddedProvider().node_faults, "holdfast-1", 9, way)


@dataclass(frozen=True)
class Case:
    """An unsafe situation. `words` is a text that the refusal must contain."""

    name: str
    words: str
    situation: Situation = safe
    fault: Callable[[], Fault] = deleted
    alongside: bool = False
    kube: dict[str, Any] = field(default_factory=dict)
    destructive: bool = True


CASES = [
    # The place
    Case("no opt-in", "has not opted in to faults", labelled({"holdfast.dev/faults": None})),
    Case("opt-in withdrawn", "has not opted in to faults", labelled({"holdfast.dev/faults": "forbidden"})),
    Case(
        "opt-in of another project",
        "has not opted in to faults",
        labelled({"holdfast.dev/faults": None, "chaos.example/faults": "allowed"}),
    ),
    Case("empty opt-in in the profile", "has not opted in to faults", kube={"fault_label": ""}),
    Case("no such namespace", "no namespace moon", fault=lambda: deleted("x", "moon"), kube={"namespace": "moon"}),
    Case(
        "namespace is going",
        "being removed",
        terminating_namespace,
        lambda: deleted("x", GOING),
        kube={"namespace": GOING},
    ),
    Case("namespace default", "never injects faults", fault=lambda: deleted("x", "default")),
    Case("namespace kube-system", "never injects faults", fault=lambda: deleted("etcd", "kube-system")),
    Case("namespace kube-public", "never injects faults", fault=lambda: deleted("x", "kube-public")),
    Case("the suite's own namespace", "never injects faults", fault=lambda: deleted("janitor", NAMESPACE)),
    Case("another system's namespace", f"targets the namespace {OTHER}, but", fault=lambda: deleted("foreign", OTHER)),
    Case(
        "one of two places elsewhere",
        f"targets the namespace {OTHER}, but",
        fault=lambda: ProcessesFrozen(
            [ContainerRef(LAB, "db-0", "postgres"), ContainerRef(OTHER, "foreign", "postgres")], [SERVER], 9
        ),
    ),
    # The cluster
    Case("another context", "only in the context production", kube={"context": "production"}),
    Case("another cluster", "not the cluster that the profile", kube={"fingerprint": "uid-of-the-right-one"}),
    # Rights, asked beforehand
    Case("may not delete", "may not delete pods", forbidden("delete", "pods", LAB)),
    Case("may not run commands", "create pods/exec", forbidden("create", "pods", LAB, "exec"), lambda: frozen(0)),
    Case(
        "may not evict",
        "create pods/eviction",
        forbidden("create", "pods", LAB, "eviction"),
        lambda: PodsEvicted(LAB, ["db-0"]),
    ),
    Case(
        "may not set sizes",
        "patch deployments/scale",
        forbidden("patch", "deployments", LAB, "scale"),
        lambda: ReplicasSet(LAB, "app", 2),
    ),
    Case(
        "may not release",
        "may not patch deployments",
        forbidden("patch", "deployments", LAB),
        lambda: RolloutFault(LAB, "app", {}, "version 2", 9),
    ),
    Case("may not write intents", "create configmaps", forbidden("create", "configmaps", NAMESPACE)),
    Case("may not strike out intents", "delete configmaps", forbidden("delete", "configmaps", NAMESPACE)),
    Case("may not create a Lease", "create leases", forbidden("create", "leases", NAMESPACE)),
    Case("may not see machines", "list nodes", forbidden("list", "nodes", None), lambda: powerless("holdfast-2")),
    Case("may not see instances", "could not be completed", forbidden("list", "pods", LAB)),
    Case("may not see intents", "could not be completed", forbidden("list", "configmaps", NAMESPACE)),
    Case("may not see namespaces", "could not be completed", forbidden("get", "namespaces", None)),
    # Other faults and runs
    Case("fault of another run", "still active", with_active_faults("other")),
    Case("fault of another run, ours beside it", "still active", with_active_faults("other"), alongside=True),
    Case("own fault not meant", "still active", with_active_faults(RUN)),
    Case("same target hit twice", "still active", with_active_faults(RUN, f"{LAB}/db-0 (by force)"), alongside=True),
    Case("too many at once", "4 faults are already active", with_active_faults(RUN, count=4), alongside=True),
    Case("machine while a fault is open", "still active", with_active_faults("other"), lambda: powerless("holdfast-2")),
    # Lease is missing
    Case("no Lease", "Lease is missing", without_lease),
    Case("no janitor", "Lease is missing", without_janitor),
    Case("janitor away", "The janitor", janitor_scaled_to_zero),
    # The system is not whole
    Case("instance without a machine", "late in", with_extra_pod("late", "Pending", nodeSelector=NOWHERE)),
    Case(
        "instance that does not answer",
        "deaf in",
        with_extra_pod("deaf", "Running", container={"readinessProbe": {"exec": {"command": ["false"]}}}),
    ),
    Case("instance leaving", "db-1 in", terminating_pod),
    Case(
        "target leaving, beside another", "db-1 is not ready", terminating_pod, lambda: deleted("db-1"), alongside=True
    ),
    Case("instance not made yet", "app in holdfast-lab has 1 of 2 replicas", missing_replica),
    Case("nothing is there", "have no pods in", fault=lambda: PodsKilled(EMPTY, ["db-0"]), kube={"namespace": EMPTY}),
    # What would not come back
    Case("claim going", "data is being deleted", terminating_claim),
    Case(
        "claim going, and a machine goes", "data is being deleted", terminating_claim, lambda: powerless("holdfast-2")
    ),
    Case("machine cordoned", "is cordoned, so db-1 might not come back", cordoned, lambda: deleted("db-1")),
    Case("paused", "app is paused", paused, lambda: RolloutFault(LAB, "app", {}, "version 2", 9)),
    # Reach
    Case("no such instance", "no pod db-9", fault=lambda: deleted("db-9")),
    Case(
        "an instance of no part",
        "none of the profile's workloads",
        with_extra_pod("alien", "Running", owned=False),
        lambda: deleted("alien"),
    ),
    Case("all of a part", "leave database without a healthy pod", fault=lambda: frozen(0, 1, 2), destructive=False),
    Case(
        "all of a part but a finished one",
        "leave database without a healthy pod",
        with_extra_pod("done", "Succeeded", container={"command": ["true"]}, restartPolicy="Never"),
        lambda: frozen(0, 1, 2),
        destructive=False,
    ),
    Case(
        "all of a part but one without a machine",
        "leave database without a healthy pod",
        with_extra_pod("late", "Pending", nodeSelector=NOWHERE),
        lambda: frozen(0, 1, 2),
        alongside=True,
        destructive=False,
    ),
    Case("everything", "names no pods", fault=lambda: Sweep(LAB), destructive=False),
    Case("an instance named twice", "named twice", fault=lambda: frozen(0, 0)),
    Case("too long", "is not allowed", fault=lambda: frozen(0, seconds=601)),
    Case("for ever", "is not allowed", fault=lambda: frozen(0, seconds=float("inf"))),
    Case("ending before it begins", "is not allowed", fault=lambda: frozen(0, seconds=-1)),
    Case("machine too long away", "is not allowed", fault=lambda: powerless("holdfast-2", 3600)),
    # Machines
    Case("machine not allowed", "node faults", fault=lambda: powerless("holdfast-2"), destructive=False),
    Case("control plane without power", "runs the control plane", fault=lambda: powerless("holdfast-1")),
    Case("control plane cut off", "runs the control plane", fault=kept_from("cut-off")),
    Case("control plane frozen", "runs the control plane", fault=kept_from("freeze")),
    Case("no such node", "no node holdfast-9", fault=lambda: powerless("holdfast-9")),
]


def profile(case: Case) -> Profile:
    lacks = Lacks(destructive="" if case.destructive else "it is live")
    kube = SHOP.cluster.model_copy(update={"namespace": LAB, **case.kube})
    database = SHOP.entry("database").model_copy(update={"statefulset": "db", "selector": "app in (lab)"})
    application = SHOP.entry("application").model_copy(
        update={"deployment": "app", "selector": "holdfast.dev/lab == app"}
    )
    entries = {"postgres": {"database": database}, "workloads": {"application": application}, "redis": {}}
    return SHOP.model_copy(update={"cluster": kube, "lacks": lacks, **entries})


@pytest.fixture(scope="module")
def audit(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Audit]:
    """The lab, and the suite's account, with no right in other namespaces than those of the lab."""
    cluster = administrator()
    places = [Case("", "", kube={"namespace": name}) for name in (LAB, EMPTY)]
    roles = [rbac.manifest([(profile(case), _USES)]) for case in places]
    try:
        build(cluster, lambda: list(map(accounts.grant, roles)))
        config = accounts.kubeconfig_of(ACCOUNT, tmp_path_factory.mktemp("account"))
        yield Audit(Cluster.connect(config, None), f"system:serviceaccount:{ACCOUNT}")
    finally:
        clear(cluster)
        for manifest in roles:
            accounts.withdraw(manifest)


def refuses(audit: Audit, case: Case, action: Callable[[], object]) -> None:
    """Assert that the action is refused in the case's situation, and that it changes nothing."""
    refusals = []

    def act() -> None:
        try:
            action()
        except Refusal as refusal:
            refusals.append(str(refusal))

    # The assertions come after the situation has been undone, so that a failure does not affect the next case.
    with case.situation(administrator(), audit.account):
        changes = audit.changes_during(act)
    assert refusals, "the action was not refused"
    assert changes == [], "the server was asked for a change"
    assert case.words in refusals[0]


def test_there_are_at_least_forty_distinct_cases() -> None:
    assert len({case.name for case in CASES}) == len(CASES) >= 40


@pytest.mark.parametrize("case", CASES, ids=lambda case: case.name)
def test_a_refusal_changes_nothing_on_the_server(case: Case, audit: Audit) -> None:
    runner = FaultRunner(audit.account, create_guards(audit.account, profile(case), RUN), RUN)
    refuses(audit, case, lambda: runner.inject(case.fault(), alongside=case.alongside))


@pytest.mark.parametrize("case", [CASES[0], CASES[4], *CASES[12:14]], ids=lambda case: case.name)
def test_the_janitor_is_not_installed_for_a_refused_cluster_or_namespace(case: Case, audit: Audit) -> None:
    refuses(audit, case, lambda: open_fault_session(audit.account, profile(case), Limits(), RUN))


def test_a_safe_fault_is_injected_and_appears_in_the_audit_log(audit: Audit) -> None:
    """So each refusal above comes from its one change, and the log is read rightly.

    Neither an evicted pod is an obstacle nor somebody else's that cannot start.
    """
    runner = FaultRunner(audit.account, create_guards(audit.account, profile(Case("", "")), RUN), RUN)
    failed = with_extra_pod("broken", "Failed", container={"command": ["false"]}, restartPolicy="Never")
    foreign = with_extra_pod("foreign", "Pending", owned=False, nodeSelector=NOWHERE)
    with failed(administrator(), audit.account), foreign(administrator(), audit.account):
        requests = audit.changes_during(lambda: runner.inject(deleted("db-2")))
    assert any(request.startswith(f"delete /api/v1/namespaces/{LAB}/pods/db-2") for request in requests), requests
    assert requests[0].startswith("create"), "the intent comes first"
