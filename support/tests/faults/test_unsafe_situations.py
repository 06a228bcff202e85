"""Unsafe situations, each made of one change to a safe one: all are refused before a single mutating call.

The calls are counted below the real client, by a server in memory that writes down what an audit log would.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Any

import pytest

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.limits import Limits
from holdfast.faults.base import Fault, FaultRunner
from holdfast.faults.crashes import ProcessesKilled
from holdfast.faults.intents import ByItself, Intent
from holdfast.faults.lease import LABEL, RunLease
from holdfast.faults.nodes import NodeFault
from holdfast.faults.pods import PodDeleted
from holdfast.faults.processes import ContainerRef, ProcessesFrozen
from holdfast.faults.proof import FaultFailed
from holdfast.kube.errors import Unreachable, error_for
from holdfast.observer.install import JANITOR
from holdfast.profiles import Profile
from holdfast.profiles.overrides import Lacks
from holdfast.runner.cluster_setup import create_guards, open_fault_session
from holdfast.stores.postgres.cluster import SERVER
from holdfast.stores.postgres.managers.patroni.kind import SUPERVISOR
from support.tests.fakes.api_fake import FakeApi
from support.tests.fakes.faults_fakes import Sweep
from support.tests.fakes.shop_profile import SHOP

NS, RUN, OWN = "jewelry-shop", "r1", "holdfast"
DATABASE = {"application": "spilo", "cluster-name": "jewelry-shop-db"}
SCHEDULER = {"app": "jewelry-shop", "component": "celery-beat"}
READY = {"conditions": [{"type": "Ready", "status": "True"}]}
AWAY = {"conditions": [{"type": "Ready", "status": "False"}]}
CONTROL = "node-role.kubernetes.io/control-plane"

Spoil = Callable[[FakeApi], object]


def safe() -> FakeApi:
    api = FakeApi()
    api.put("namespaces", "kube-system")
    for name in (NS, "other", "default", "kube-public", OWN):
        api.put("namespaces", name, metadata={"labels": {"holdfast.dev/faults": "allowed"}})
    for number in range(3):
        statuses = [{"name": "postgres", "state": {"running": {}}, "containerID": "one", "restartCount": 0}]
        status = {"phase": "Running", "containerStatuses": statuses, **READY}
        metadata = {"labels": dict(DATABASE), "ownerReferences": [{"kind": "StatefulSet", "name": "jewelry-shop-db"}]}
        volumes = [{"name": "data", "persistentVolumeClaim": {"claimName": f"data-db-{number}"}}]
        spec = {"volumes": volumes, "nodeName": "two"}
        api.put("pods", f"db-{number}", NS, metadata=metadata, spec=spec, status=status)
        api.put("persistentvolumeclaims", f"data-db-{number}", NS)
    scheduler = {"labels": dict(SCHEDULER)}
    owner = [{"kind": "Deployment", "name": "celery-beat"}]
    api.put("replicasets", "celery-beat-1", NS, metadata=scheduler | {"ownerReferences": owner})
    owner = [{"kind": "ReplicaSet", "name": "celery-beat-1"}]
    api.put("pods", "beat", NS, metadata=scheduler | {"ownerReferences": owner}, spec={}, status=READY)
    api.put("pods", "foreign", "other", metadata={"labels": dict(DATABASE)}, status={"phase": "Running", **READY})
    counts = {"readyReplicas": 3, "observedGeneration": 2}
    api.put("statefulsets", "jewelry-shop-db", NS, metadata={"generation": 2}, spec={"replicas": 3}, status=counts)
    counts = {"readyReplicas": 1, "observedGeneration": 1}
    api.put("deployments", "celery-beat", NS, metadata={"generation": 1}, spec={"replicas": 1}, status=counts)
    api.put("deployments", "janitor", OWN, spec={"replicas": 1}, status={"readyReplicas": 1})
    api.put("leases", f"run-{RUN}", OWN, metadata={"labels": {LABEL: "true"}, "annotations": {JANITOR: "janitor"}})
    api.put("nodes", "one", metadata={"labels": {CONTROL: ""}}, status=READY)
    api.put("nodes", "two", status=READY)
    api.put("nodes", "three", status=READY)
    return api


class Untouched:
    """Node faults of a platform on which nothing may be called."""

    def __getattr__(self, name: str) -> Callable[..., object]:
        def called(*_: object, **__: object) -> object:
            raise AssertionError(f"{name} was called")

        return called


def place(number: int, namespace: str = NS) -> ContainerRef:
    return ContainerRef(namespace, f"db-{number}", "postgres")


def deleted(pod: str = "db-0", namespace: str = NS) -> Fault:
    return PodDeleted(namespace, pod, by_force=True)


def frozen(*numbers: int, seconds: float = 45) -> Fault:
    return ProcessesFrozen([place(number) for number in numbers], [SERVER], seconds)


def powerless(node_name: str, seconds: float = 45) -> Fault:
    return NodeFault(Untouched(), node_name, seconds, "power-off")  # type: ignore[arg-type]


def spoil_pod(**status: Any) -> Spoil:
    return lambda api: api.get("pods", "db-2", NS).update(status=status)


def spoil_set(**status: Any) -> Spoil:
    return lambda api: api.get("statefulsets", "jewelry-shop-db", NS)["status"].update(status)


def open_fault(run: str, target: str = "shop/db-1", count: int = 1) -> Spoil:
    def spoil(api: FakeApi) -> None:
        for number in range(count):
            body = Intent(f"intent-{number}", run, "pod-deleted", target, "there", 10, [ByItself("anew")]).body()
            api.put("configmaps", f"intent-{number}", OWN, data=body["data"], metadata=body["metadata"])

    return spoil


def label(value: str, key: str = "holdfast.dev/faults") -> Spoil:
    return lambda api: api.get("namespaces", NS)["metadata"].update(labels={key: value})


def leaving(kind: str, name: str, namespace: str | None = None) -> Spoil:
    return lambda api: api.get(kind, name, namespace)["metadata"].update(deletionTimestamp="2026-01-01T00:00:00Z")


def forbid(verb: str, kind: str) -> Spoil:
    return lambda api: api.forbidden.add((verb, kind))


def fails(part: str, status: int) -> Spoil:
    error = error_for(status, "refused", "no") if status else Unreachable(0, "no answer", "timeout")
    return lambda api: api.failing.update({part: error})


def nothing(_: FakeApi) -> None:
    """The situation is unsafe by what is asked for."""


# It has lasted for 15 s the last time, and has only just begun again.
RESTARTING = {
    "name": "sidecar",
    "restartCount": 5,
    "lastState": {"terminated": {"startedAt": "2999-01-01T00:00:00Z", "finishedAt": "2999-01-01T00:00:15Z"}},
    "state": {"running": {"startedAt": "2999-01-01T00:00:20Z"}},
}


def no_pods(api: FakeApi) -> None:
    for name in ("db-0", "db-1", "db-2", "beat"):
        api.drop("pods", name, NS)


def joined_by(status: dict[str, Any], owner: str = "ReplicaSet/celery-beat-1", *, leaving: bool = False) -> Spoil:
    """A second pod with the labels of the scheduler."""

    def spoil(api: FakeApi) -> None:
        kind, _, name = owner.partition("/")
        metadata = {"labels": dict(SCHEDULER), "ownerReferences": [{"kind": kind, "name": name}]}
        metadata |= {"deletionTimestamp": "2026-01-01T00:00:00Z"} if leaving else {}
        api.put("pods", "a-second", NS, metadata=metadata, spec={}, status=status)

    return spoil


def cordon(api: FakeApi, node_name: str) -> None:
    api.get("nodes", node_name).update(spec={"unschedulable": True})


def pause(api: FakeApi) -> None:
    api.get("deployments", "celery-beat", NS)["spec"]["paused"] = True


@dataclass(frozen=True)
class Case:
    """One unsafe situation: what differs from the safe one, and the words of the refusal."""

    name: str
    words: str
    spoil: Spoil = nothing
    fault: Fault = field(default_factory=deleted)
    alongside: bool = False
    context: str = "test"
    kube: dict[str, Any] = field(default_factory=dict)
    destructive: bool = True


UNSAFE = ExitCode.UNSAFE_TARGET
CASES = [
    # The place
    Case("no opt-in", "has not opted in", lambda api: api.get("namespaces", NS)["metadata"].update(labels={})),
    Case("opt-in withdrawn", "has not opted in", label("forbidden")),
    Case("opt-in of another project", "has not opted in", label("allowed", "chaos.example/faults")),
    Case("empty opt-in in the profile", "has not opted in", kube={"fault_label": ""}),
    Case("no such namespace", "There is no namespace", lambda api: api.drop("namespaces", NS)),
    Case("namespace is going", "is being removed", leaving("namespaces", NS)),
    Case("namespace default", "never injects faults", fault=deleted("db-0", "default")),
    Case("namespace kube-system", "never injects faults", fault=deleted("db-0", "kube-system")),
    Case("namespace kube-public", "never injects faults", fault=deleted("db-0", "kube-public")),
    Case("the suite's own namespace", "never injects faults", fault=deleted("janitor", OWN)),
    Case(
        "another system's namespace",
        "other, but the system under test is in jewelry-shop",
        fault=deleted("foreign", "other"),
    ),
    Case(
        "one of two places elsewhere",
        "targets the namespace other",
        fault=ProcessesFrozen([place(0), place(1, "other")], [SERVER], 9),
    ),
    # The cluster
    Case("another context", "only in the context test", context="production"),
    Case("another cluster", "not the cluster", kube={"fingerprint": "uid-of-the-right-one"}),
    Case("cluster cannot be told", "safety checks", fails("namespaces/kube-system", 403), kube={"fingerprint": "x"}),
    Case("namespace cannot be read", "could not be completed", fails(f"namespaces/{NS}", 403)),
    Case("server in trouble", "could not be completed", fails("/pods", 500)),
    Case("server silent", "could not be completed", fails("/configmaps", 0)),
    # Rights, asked beforehand
    Case("may not delete", "may not delete pods", forbid("delete", "pods")),
    Case("may not run commands", "may not create pods/exec", forbid("create", "pods/exec"), frozen(0)),
    Case("may not kill", "pods/exec", forbid("create", "pods/exec"), ProcessesKilled(place(0), (SUPERVISOR, SERVER))),
    Case("may not write intents", "may not create configmaps", forbid("create", "configmaps")),
    Case("may not strike out intents", "may not delete configmaps", forbid("delete", "configmaps")),
    Case("may not show life", "may not create leases", forbid("create", "leases")),
    Case("may not see machines", "may not list nodes", forbid("list", "nodes"), powerless("two")),
    Case("rights cannot be asked", "could not be completed", fails("selfsubjectaccessreviews", 403)),
    # Other faults and runs
    Case("fault of another run", "still active", open_fault("other")),
    Case("fault of another run, ours beside it", "still active", open_fault("other"), alongside=True),
    Case("own fault not meant", "still active", open_fault(RUN)),
    Case("same target hit twice", "still active", open_fault(RUN, f"{NS}/db-0 (by force)"), alongside=True),
    Case("too many at once", "4 faults are already active", open_fault(RUN, count=4), alongside=True),
    Case("intents cannot be read", "could not be completed", fails("/configmaps", 403)),
    # Lease is missing
    Case("no life sign", "Lease is missing", lambda api: api.drop("leases", f"run-{RUN}", OWN)),
    Case("no janitor", "Lease is missing", lambda api: api.drop("deployments", "janitor", OWN)),
    Case("janitor away", "The janitor", lambda api: api.get("deployments", "janitor", OWN).update(status={})),
    # The system is not whole
    Case("instance not ready", "db-2 in jewelry-shop is not ready", spoil_pod(phase="Running", **AWAY)),
    Case("instance pending", "db-2 in jewelry-shop is not ready", spoil_pod(phase="Pending")),
    Case("instance unknown", "db-2 in jewelry-shop is not ready", spoil_pod()),
    Case("instance leaving", "db-2 in jewelry-shop is still terminating", leaving("pods", "db-2", NS)),
    Case("target leaving", "db-0 in jewelry-shop is still terminating", leaving("pods", "db-0", NS)),
    Case("target leaving, beside another", "db-0 is not ready", leaving("pods", "db-0", NS), alongside=True),
    Case("instance not made yet", "2 of 3 replicas", spoil_set(readyReplicas=2)),
    Case("change under way", "a change is under way", spoil_set(observedGeneration=1)),
    Case("controller silent", "0 of 3", lambda api: api.get("statefulsets", "jewelry-shop-db", NS).update(status={})),
    Case("nothing is there", "have no pods in", no_pods),
    Case("paused", "celery-beat is paused", pause, deleted("beat")),
    Case("paused, and a machine goes", "celery-beat is paused", pause, powerless("two")),
    # What would not come back
    *(
        Case(f"machine cordoned, {name}", "two is cordoned, so db-", lambda api: cordon(api, "two"), *hit)
        for name, *hit in (("deleted", deleted()), ("beside another", deleted(), True), ("machine", powerless("three")))
    ),
    *(
        Case(
            f"claim going, {name}",
            "data-db-1 is being deleted",
            leaving("persistentvolumeclaims", "data-db-1", NS),
            *hit,
        )
        for name, *hit in (
            ("deleted", deleted("db-1")),
            ("deleted beside another", deleted("db-1"), True),
            ("frozen", frozen(1)),
            ("machine", powerless("two")),
        )
    ),
    Case("instances cannot be read", "could not be completed", fails("/pods", 403)),
    # Reach
    Case("no such instance", "There is no pod db-9", fault=deleted("db-9")),
    Case(
        "an instance of no part",
        "belongs to none of the",
        lambda api: api.get("pods", "db-0", NS)["metadata"].update(labels={}),
    ),
    Case("a job under the part's labels", "belongs to none of the", joined_by(READY, "Job/x"), deleted("a-second")),
    Case("all of a part", "would leave database", fault=frozen(0, 1, 2), destructive=False),
    Case("the only one", "would leave scheduler", fault=deleted("beat"), destructive=False),
    *(
        Case(
            f"the only one beside {name}",
            "would leave scheduler",
            other,
            deleted("beat"),
            True,
            destructive=False,
        )
        for name, other in (
            ("a finished one", joined_by({"phase": "Succeeded"})),
            ("an evicted one", joined_by({"phase": "Failed", **AWAY})),
            ("one without a machine", joined_by({"phase": "Pending"})),
            ("a terminating one", joined_by(READY, leaving=True)),
            ("one that is restarted again and again", joined_by({**READY, "containerStatuses": [RESTARTING]})),
            ("a job's", joined_by(READY, "Job/migrate")),
        )
    ),
    Case("everything", "names no pods", fault=Sweep(NS), destructive=False),
    Case("an instance named twice", "named twice", fault=frozen(0, 0)),
    Case("too long", "is not allowed", fault=frozen(0, seconds=601)),
    Case("for ever", "is not allowed", fault=frozen(0, seconds=float("inf"))),
    Case("ending before it begins", "is not allowed", fault=frozen(0, seconds=-1)),
    Case("machine too long away", "is not allowed", fault=powerless("two", 3600)),
    # Machines
    Case("machine not allowed", "does not allow node faults", fault=powerless("two"), destructive=False),
    Case("another machine cordoned", "three is already NotReady", lambda api: cordon(api, "three"), powerless("two")),
    Case("control plane without power", "runs the control plane", fault=powerless("one")),
    Case("control plane cut off", "control plane", fault=NodeFault(Untouched(), "one", 9, "cut-off")),  # type: ignore[arg-type]
    Case("control plane frozen", "control plane", fault=NodeFault(Untouched(), "one", 9, "freeze")),  # type: ignore[arg-type]
    Case("no such machine", "There is no node four", fault=powerless("four")),
    Case(
        "another machine away",
        "three is already NotReady",
        lambda api: api.get("nodes", "three").update(status=AWAY),
        powerless("two"),
    ),
    Case(
        "machine away already",
        "two is already NotReady",
        lambda api: api.get("nodes", "two").update(status=AWAY),
        powerless("two"),
    ),
    Case("machine while a fault is open", "still active", open_fault("other"), powerless("two")),
]


def profile(case: Case) -> Profile:
    shipped = SHOP
    kube = shipped.cluster.model_copy(update={"context": "test", **case.kube})
    lacks = Lacks(destructive="" if case.destructive else "it is live")
    return shipped.model_copy(update={"cluster": kube, "lacks": lacks})


def refused(action: Callable[[], object], api: FakeApi, words: str) -> Refusal:
    with pytest.raises(Refusal) as caught:
        action()
    assert words in caught.value.problem
    assert caught.value.problem.endswith((".", ")."))
    assert caught.value.exit_code in (UNSAFE, ExitCode.WRONG_CONTEXT, ExitCode.MISSING_RIGHT, ExitCode.CONFLICT)
    assert api.mutating == [], "something was changed before the refusal"
    return caught.value


def test_there_are_at_least_forty_unsafe_situations() -> None:
    assert len({case.name for case in CASES}) == len(CASES) >= 40


@pytest.mark.parametrize("case", CASES, ids=lambda case: case.name)
def test_every_unsafe_situation_is_refused_without_one_mutating_call(case: Case) -> None:
    api = safe()
    case.spoil(api)
    cluster = api.cluster(case.context)
    runner = FaultRunner(cluster, create_guards(cluster, profile(case), RUN), RUN)
    refused(lambda: runner.inject(case.fault, alongside=case.alongside), api, case.words)
    assert cluster.mutations == []


def let_through(api: FakeApi, fault: Fault, described: Profile) -> None:
    """Fails unless the guards let a fault through to its first change."""
    cluster = api.cluster()
    runner = FaultRunner(cluster, create_guards(cluster, described, RUN), RUN)
    with pytest.raises((AssertionError, TypeError, FaultFailed)) as caught:  # the server in memory carries nothing out
        runner.inject(fault, within=0.1)
    assert not isinstance(caught.value, Refusal), caught.value
    assert api.mutating[0] == f"POST /api/v1/namespaces/{OWN}/configmaps", "the intent comes first"


@pytest.mark.parametrize("fault", [deleted(), frozen(0, 1), powerless("two")], ids=lambda fault: fault.kind)
def test_the_safe_situation_is_let_through_to_the_first_change(fault: Fault) -> None:
    """So each refusal above comes from its one change, and the counter counts."""
    let_through(safe(), fault, profile(Case("", "")))


DESK_CASES = [
    Case("wrong context", "only in the context", context="production"),
    Case("wrong cluster", "not the cluster", kube={"fingerprint": "x"}),
    Case("no opt-in", "has not opted in", label("no")),
    Case("no namespace", "There is no namespace", lambda api: api.drop("namespaces", NS)),
    Case("system in default", "never injects faults", kube={"namespace": "default"}),
    Case("no right to keep records", "may not create configmaps", forbid("create", "configmaps")),
    Case("cluster in trouble", "could not be verified", fails(f"namespaces/{NS}", 500)),
]


@pytest.mark.parametrize("case", DESK_CASES, ids=lambda case: case.name)
def test_the_janitor_is_not_installed_for_a_wrong_cluster_or_namespace(case: Case) -> None:
    api = safe()
    case.spoil(api)
    cluster = api.cluster(case.context)
    refused(lambda: open_fault_session(cluster, profile(case), Limits(), RUN), api, case.words)


def test_nothing_is_installed_while_another_run_is_active(monkeypatch: pytest.MonkeyPatch) -> None:
    api = safe()
    other = api.put("leases", "run-other", OWN, metadata={"labels": {LABEL: "true"}})

    def meanwhile(_: float) -> None:
        other["metadata"]["resourceVersion"] = "2"

    monkeypatch.setattr(RunLease.__init__, "__defaults__", (meanwhile,))
    rejection = refused(
        lambda: open_fault_session(api.cluster(), profile(Case("", "")), Limits(), RUN), api, "Another run (other)"
    )
    assert rejection.exit_code == ExitCode.CONFLICT
