"""What looks well at a glance and is not, as a real cluster tells of it."""

from __future__ import annotations

from collections.abc import Iterator

import pytest
from hamcrest import equal_to

from holdfast.base.waiting import eventually, throughout
from holdfast.faults import history
from holdfast.kube import Cluster, Json
from holdfast.observer.observer import Observer
from holdfast.observer.probe_pods import ProbePods, remove_left
from holdfast.profiles import Profile
from holdfast.profiles.observer import OWN_IMAGE, Source
from holdfast.scenario.platform.services import Addresses, endpoints_without_listener
from holdfast.scenario.platform.workloads import Parts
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
    found = administrator()
    found.apply({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": LAB}})
    template = {
        "metadata": {"labels": {"holdfast.dev/lab": "till"}},
        "spec": pod("", containers=[SERVES, CRASHES])["spec"],
    }
    found.create("deployments", deployment("till", LAB, template=template), LAB)
    yield found
    found.delete("namespaces", LAB)


def service(name: str, target: int | str) -> Json:
    """It publishes port 80."""
    ports = [{"name": "http", "port": 80, "targetPort": target}]
    # Also while the sidecar is away.
    spec = {"selector": {"holdfast.dev/lab": "till"}, "ports": ports, "publishNotReadyAddresses": True}
    return {"apiVersion": "v1", "kind": "Service", "metadata": {"name": name}, "spec": spec}


def test_what_is_restarted_again_and_again_is_complete_at_no_look(
    cluster: Cluster, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(history, "spans", lambda _: ())  # faults of other tests, just before, would explain it
    parts = Parts(cluster, PROFILE)

    def restarts(_: object) -> bool:
        return any(one.restarts > 1 for one in parts.pods("till"))

    eventually(restarts, equal_to(True), SOON_S, "The sidecar must have ended twice")
    throughout(
        lambda _: not parts.state("till").complaints(), equal_to(False), WATCHED_S, "It must never look complete"
    )


@pytest.mark.parametrize(
    ("target", "told"), [(8000, []), (8001, ["till-8001 leads to port 8001, where no process listens"])]
)
def test_a_service_is_asked_where_it_leads(cluster: Cluster, target: int, told: list[str]) -> None:
    observer, addresses = Observer(cluster), Addresses(cluster, PROFILE, Parts(cluster, PROFILE))
    observer.ensure(Source(image=OWN_IMAGE), SOON_S)
    cluster.create("services", service(f"till-{target}", target), LAB)

    def heard(_: object) -> list[str]:
        arrivals = addresses.arrivals(f"till-{target}")
        return (
            [text.partition(":")[0] for text in endpoints_without_listener(observer, arrivals)]
            if arrivals
            else ["leads nowhere yet"]
        )

    eventually(heard, equal_to(told), SOON_S, "Whoever listens must be known")


def test_a_service_that_names_a_port_which_nobody_has_leads_nowhere(cluster: Cluster) -> None:
    cluster.create("services", service("till-unnamed", "nothing"), LAB)
    slices = "kubernetes.io/service-name=till-unnamed"
    eventually(lambda _: bool(cluster.list("endpointslices", LAB, slices)), equal_to(True), SOON_S, "It must be known")
    assert Addresses(cluster, PROFILE, Parts(cluster, PROFILE)).arrivals("till-unnamed") == []


def test_the_strangers_of_a_killed_run_go_with_halt_wherever_they_are(cluster: Cluster, run: Run) -> None:
    never_removed = ProbePods(cluster, "killed", lambda _name, _removal: None, Source(image=OWN_IMAGE))
    one = never_removed.add_free("a stranger", LAB, "inside")

    def left(_: object) -> list[str]:
        named = f"metadata.name={one.name}"
        return [kind for kind in ("pods", "networkpolicies") if cluster.list(kind, LAB, fields=named)]

    assert remove_left(cluster) == [], "their run may still be at work"
    assert left(None) == ["pods", "networkpolicies"]
    assert "(run killed): removed" in run(HOLDFAST, "halt").text
    eventually(left, equal_to([]), SOON_S, "The strangers must go with their namespace")


def test_a_command_that_goes_on_running_answers_each_line_until_it_ends(cluster: Cluster) -> None:
    script = r'while read -r line; do [ "$line" = end ] && exit; printf "%s\n!\0" "$line"; done'
    dialogue = cluster.dialogue("jewelry-shop", "jewelry-shop-db-0", ["sh", "-c", script], "postgres")
    answers = [dialogue.ask(line, 5) for line in ("one", "two", "end", "three")]  # seconds
    assert answers == ["one\n!", "two\n!", None, None]
