"""Workloads and Services on a real cluster that look healthy at first sight but are not."""

from __future__ import annotations

from collections.abc import Iterator

import pytest
from hamcrest import equal_to

from holdfast.base.waiting import eventually, throughout
from holdfast.faults import history
from holdfast.kube import Cluster, Json
from holdfast.observer.in_cluster import ClusterObserver
from holdfast.observer.probe_pods import ProbePods, remove_abandoned_namespaces
from holdfast.profiles import Profile
from holdfast.profiles.observer import OWN_IMAGE, ObserverSection
from holdfast.scenario.platform.services import ServiceReader, endpoints_without_listener
from holdfast.scenario.platform.workloads import WorkloadReader
from support.tests.acceptance.accounts import administrator
from support.tests.acceptance.conftest import HOLDFAST, Run
from support.tests.acceptance.guards_lab import deployment, pod

pytestmark = pytest.mark.acceptance

LAB = "holdfast-states"
PROFILE = Profile.model_validate(
    {
        "promises": ["web"],
        "cluster": {"namespace": LAB},
        "workloads": {"till": {"deployment": "till", "selector": "holdfast.dev/lab=till", "port": 8000}},
        "web": {"site": {"url": "http://till"}},
    }
)
SERVES = {"name": "till", "image": OWN_IMAGE, "command": ["python3", "-m", "http.server", "8000"]}
CRASHES = {"name": "sidecar", "image": OWN_IMAGE, "command": ["sh", "-c", "sleep 8; exit 1"]}
SOON_S = 90.0  # seconds until a container has ended twice: two lives of it, and the first pause between them
WATCHED_S = 40.0  # seconds in which it runs, ends and waits at least once more


@pytest.fixture(scope="module")
def cluster() -> Iterator[Cluster]:
    """A till that serves, beside a sidecar that ends every eight seconds."""
    admin = administrator()
    admin.apply({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": LAB}})
    template = {
        "metadata": {"labels": {"holdfast.dev/lab": "till"}},
        "spec": pod("", containers=[SERVES, CRASHES])["spec"],
    }
    admin.create("deployments", deployment("till", LAB, template=template), LAB)
    yield admin
    admin.delete("namespaces", LAB)


def service(name: str, target: int | str) -> Json:
    """It publishes port 80."""
    ports = [{"name": "http", "port": 80, "targetPort": target}]
    # Also while the sidecar is away.
    spec = {"selector": {"holdfast.dev/lab": "till"}, "ports": ports, "publishNotReadyAddresses": True}
    return {"apiVersion": "v1", "kind": "Service", "metadata": {"name": name}, "spec": spec}


def test_a_crash_looping_workload_never_counts_as_healthy(cluster: Cluster, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(
        history, "recent_fault_spans", lambda _: ()
    )  # faults of other tests, just before, would explain it
    parts = WorkloadReader(cluster, PROFILE)

    def restarts(_: object) -> bool:
        return any(replica.restarts > 1 for replica in parts.pods("till"))

    eventually(restarts, equal_to(True), SOON_S, "The sidecar must have ended twice")
    throughout(
        lambda _: not parts.state("till").complaints(), equal_to(False), WATCHED_S, "It must never look complete"
    )


@pytest.mark.parametrize(
    ("target", "expected"), [(8000, []), (8001, ["till-8001 routes to port 8001, where no process listens"])]
)
def test_a_service_whose_target_port_has_no_listener_is_reported(
    cluster: Cluster, target: int, expected: list[str]
) -> None:
    observer, addresses = ClusterObserver(cluster), ServiceReader(cluster, PROFILE, WorkloadReader(cluster, PROFILE))
    observer.ensure(ObserverSection(image=OWN_IMAGE), SOON_S)
    cluster.create("services", service(f"till-{target}", target), LAB)

    def heard(_: object) -> list[str]:
        arrivals = addresses.endpoints_of(f"till-{target}")
        return (
            [text.partition(":")[0] for text in endpoints_without_listener(observer, arrivals)]
            if arrivals
            else ["leads nowhere yet"]
        )

    eventually(heard, equal_to(expected), SOON_S, "Whoever listens must be known")


def test_a_service_with_an_unknown_port_name_has_no_endpoints(cluster: Cluster) -> None:
    cluster.create("services", service("till-unnamed", "nothing"), LAB)
    slices = "kubernetes.io/service-name=till-unnamed"
    eventually(lambda _: bool(cluster.list("endpointslices", LAB, slices)), equal_to(True), SOON_S, "It must be known")
    assert ServiceReader(cluster, PROFILE, WorkloadReader(cluster, PROFILE)).endpoints_of("till-unnamed") == []


def test_halt_removes_the_probe_pods_of_a_killed_run(cluster: Cluster, run: Run) -> None:
    never_removed = ProbePods(cluster, "killed", lambda _name, _removal: None, ObserverSection(image=OWN_IMAGE))
    probe_pod = never_removed.add_with_open_egress("a stranger", LAB, "inside")

    def left(_: object) -> list[str]:
        named = f"metadata.name={probe_pod.name}"
        return [kind for kind in ("pods", "networkpolicies") if cluster.list(kind, LAB, fields=named)]

    assert remove_abandoned_namespaces(cluster) == [], "their run may still be at work"
    assert left(None) == ["pods", "networkpolicies"]
    assert "(run killed): removed" in run(HOLDFAST, "halt").text
    eventually(left, equal_to([]), SOON_S, "The strangers must go with their namespace")


def test_a_command_that_goes_on_running_answers_each_line_until_it_ends(cluster: Cluster) -> None:
    script = r'while read -r line; do [ "$line" = end ] && exit; printf "%s\n!\0" "$line"; done'
    dialogue = cluster.dialogue("jewelry-shop", "jewelry-shop-db-0", ["sh", "-c", script], "postgres")
    answers = [dialogue.ask(line, 5) for line in ("one", "two", "end", "three")]  # seconds
    assert answers == ["one\n!", "two\n!", None, None]
