"""Where the observer runs, who shares it, and what a failed or superseded installation leaves."""

from __future__ import annotations

import base64
import json
from collections.abc import Iterator
from contextlib import contextmanager

import pytest

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.limits import Limits
from holdfast.faults import janitor
from holdfast.kube.errors import ApiError
from holdfast.observer import agents, presence, rollout
from holdfast.observer.agent import TOKEN_HEADER
from holdfast.observer.in_cluster import ClusterObserver
from holdfast.observer.install import NAMESPACE, NotInstalled
from holdfast.observer.observer import Observer, ObserverError
from holdfast.observer.placement import CONTROL_PLANE
from holdfast.profiles import Profile
from holdfast.profiles.observer import ObserverSection
from holdfast.runner.cluster_setup import install_observer
from support.tests.fakes.nodes_fake import FULL, READY, Nodes, waiting

NEVER = 600.0  # seconds: a test that waited for them would be noticed
GOOD, OTHER, ABSENT = "localhost/good:1", "localhost/other:1", "localhost/absent:1"
NOT_FOUND = waiting("ErrImagePull", "localhost/absent:1: not found")
# What `holdfast rights look` of earlier releases does not grant.
EARLIER_LOOK = {
    *((verb, "secrets") for verb in ("get", "create", "delete")),
    *((verb, kind) for verb in ("list", "delete") for kind in ("daemonsets", "configmaps")),
    ("patch", "namespaces"),
}


def team(api: Nodes, name: str, *nodes: str) -> Profile:
    """A namespace with the profile's pods on these nodes."""
    api.put("namespaces", name)
    for old in api.all("pods", name):
        api.drop("pods", old, name)
    for node in nodes:
        api.put("pods", f"app-{node}", name, metadata={"labels": {"app": "a"}}, spec={"nodeName": node}, status=READY)
    app = {"deployment": "app", "selector": "app=a", "container": "app"}
    return Profile.model_validate({"promises": ["web"], "cluster": {"namespace": name}, "workloads": {"app": app}})


def install(api: Nodes, profile: Profile, image: str = GOOD, within: float = NEVER) -> Observer:
    observer = ClusterObserver(api.cluster(), "run", [profile])
    observer.ensure(ObserverSection(image=image), within)
    return observer


@contextmanager
def another_run(api: Nodes, namespace: str, run: str = "other") -> Iterator[None]:
    """It uses every workload that is there."""
    present = presence.Presence(api.cluster(), run, [namespace])
    present.start()
    try:
        present.renew()
        for name in [*api.all("daemonsets"), *api.all("deployments")]:
            present.use(name)
        yield
    finally:
        present.stop()


@pytest.fixture
def api() -> Nodes:
    nodes = Nodes(150)
    nodes.status_of = lambda image, _: NOT_FOUND if image == ABSENT else READY
    return nodes


def test_of_150_nodes_only_those_of_the_profiles_pods_and_two_others_get_an_agent(api: Nodes) -> None:
    shop = team(api, "shop", "n000", "n070")
    api.put("pods", "not-in-the-profile", "shop", spec={"nodeName": "n090"}, status=READY)
    api.node("n001", {"kubernetes.io/os": "windows"})
    api.node("n002", {"eks.amazonaws.com/compute-type": "fargate"})
    api.node("n003", spec={"unschedulable": True})
    api.node("n004", spec={"taints": [{"key": "gpu", "effect": "NoSchedule"}]})
    api.node("n005", status={})
    api.node("n070", status={**READY, "images": [{"names": [GOOD]}]})
    api.node("n149", {CONTROL_PLANE: ""})
    footprint = agents.describe_footprint(api.cluster(), ObserverSection(image=GOOD), [shop])
    assert (footprint, api.mutating) == (f"The observer runs on 4 of 150 nodes; 3 of them will pull {GOOD}.", [])
    assert install(api, shop).nodes() == ["n149", "n006", "n000", "n070"], "those that no fault aims at come first"
    assert sorted(api.agents()) == ["n000", "n006", "n070", "n149"]
    assert "none of them will pull" in agents.describe_footprint(api.cluster(), ObserverSection(image=GOOD), [shop])


def test_a_warm_start_changes_nothing_but_the_list_of_runs(api: Nodes) -> None:
    install(api, shop := team(api, "shop", "n010"))
    api.mutating.clear()
    install(api, shop)
    assert {call.rpartition("/")[2] for call in api.mutating} == {presence.CONFIG_MAP}


def test_an_agent_follows_a_pod_that_has_moved_and_no_other_restarts(api: Nodes) -> None:
    observer = install(api, team(api, "shop", "n010"))
    before = api.agents()
    observer.ask_dns("localhost", node="n020")
    assert api.agents() == before | {"n020": api.agents()["n020"]}
    assert api.agents()["n020"] in api.posts[-1][0]
    assert agents.WORKLOAD._objects(ObserverSection())[-1]["spec"]["updateStrategy"] == {"type": "OnDelete"}


@pytest.mark.parametrize(("node", "why"), [("full", "cannot be scheduled"), ("windows", "not a Linux node")])
def test_a_node_that_cannot_run_an_agent_is_reported_at_once(api: Nodes, node: str, why: str) -> None:
    observer = install(api, team(api, "shop", "n010"))
    api.node("full")
    api.node("windows", {"kubernetes.io/os": "windows"})
    api.status_of = lambda *_: FULL
    with pytest.raises(ObserverError, match=f"ready on {node}: .*{why}"):
        observer.ask_dns("localhost", node=node)
    assert node not in api.agents()


def test_a_node_that_the_pods_have_left_is_given_up_only_when_no_run_may_use_it(api: Nodes) -> None:
    install(api, team(api, "shop", "n010"))
    with another_run(api, "shop"):
        install(api, moved := team(api, "shop", "n020"))
    assert sorted(api.agents()) == ["n000", "n001", "n010", "n020"]
    install(api, moved)
    assert sorted(api.agents()) == ["n000", "n001", "n020"]


def test_teams_with_the_same_version_and_image_share_one_observer(api: Nodes) -> None:
    install(api, team(api, "shop", "n010"))
    before = api.agents()
    assert install(api, team(api, "blog", "n020")).nodes() == ["n000", "n001", "n020"]
    assert before.items() < api.agents().items()
    assert len(api.all("daemonsets")) == 1


def test_a_write_conflict_loses_no_node(api: Nodes) -> None:
    install(api, team(api, "shop", "n010"))
    blog, wiki = team(api, "blog", "n020"), team(api, "wiki", "n030")

    def overtake(method: str, path: str) -> None:
        if method == "PATCH" and "/daemonsets/" in path:
            api.before = lambda *_: None
            install(api, wiki)

    api.before = overtake
    install(api, blog)
    assert {"n010", "n020", "n030"} < api.agents().keys()


def test_teams_with_different_images_get_separate_observers(api: Nodes) -> None:
    install(api, team(api, "shop", "n010"))
    before = api.agents(GOOD)
    install(api, team(api, "blog", "n010"), OTHER).ask_dns("localhost")
    assert (api.agents(GOOD), api.agents(OTHER).keys()) == (before, before.keys())
    assert api.agents(OTHER)["n000"] in api.posts[-1][0]


def test_a_superseded_version_goes_when_no_team_and_no_run_uses_it(api: Nodes) -> None:
    shop, blog = team(api, "shop", "n010"), team(api, "blog", "n020")
    install(api, shop)
    install(api, blog)
    install(api, blog, OTHER)
    assert sorted(api.agents(GOOD)) == ["n000", "n001", "n010"]
    with another_run(api, "shop"):
        install(api, shop, OTHER)
    assert api.agents(GOOD)
    install(api, shop, OTHER)
    (name,) = api.all("daemonsets")
    assert [*api.all("configmaps"), *api.all("secrets")] == [presence.CONFIG_MAP, name, f"{name}-token"]


@pytest.mark.parametrize("lacking", [set(), EARLIER_LOOK], ids=["today's rights", "earlier rights"])
def test_a_failed_installation_is_removed_and_the_working_one_stays(api: Nodes, lacking: set) -> None:
    api.forbidden |= lacking
    install(api, shop := team(api, "shop", "n010"))
    before, objects = api.all("pods"), set(api.objects)
    with pytest.raises(NotInstalled, match=r"its image cannot be pulled .*not found.*observer\.image"):
        install(api, shop, ABSENT)
    assert api.all("pods") == before
    assert lacking or set(api.objects) == objects


def test_a_failed_installation_that_cannot_be_removed_raises_a_refusal(api: Nodes) -> None:
    def fail(method: str, _: str) -> None:
        if method == "DELETE":
            raise ApiError(500, "InternalError", "etcd")

    api.before = fail
    with pytest.raises(Refusal, match=r"could not be removed again .* holdfast uninstall") as refused:
        install(api, team(api, "shop", "n010"), ABSENT)
    assert refused.value.exit_code == ExitCode.PLATFORM_FAILED


def test_a_failed_janitor_leaves_the_working_one_and_a_new_one_replaces_it(api: Nodes) -> None:
    team(api, "shop")
    first = janitor.ensure(api.cluster(), ObserverSection(image=GOOD), "shop", NEVER)
    with pytest.raises(NotInstalled, match="janitor is not running, because its image cannot be pulled"):
        janitor.ensure(api.cluster(), ObserverSection(image=ABSENT), "shop", NEVER)
    assert [*api.all("deployments"), *api.all("roles")] == [first, first]
    second = janitor.ensure(api.cluster(), ObserverSection(image=OTHER), "shop", NEVER)
    assert [*api.all("deployments"), *api.all("roles")] == [second, second]


def test_a_janitor_that_is_not_ready_stays_while_a_fault_is_open(api: Nodes) -> None:
    team(api, "shop")
    api.put("configmaps", "intent-a-1", NAMESPACE, metadata={"labels": {"holdfast.dev/intent": "true"}})
    with pytest.raises(NotInstalled):
        janitor.ensure(api.cluster(), ObserverSection(image=ABSENT), "shop", NEVER)
    assert len(api.all("deployments")) == 1


@pytest.mark.parametrize(("lacking", "kind"), [(set(), "secrets"), (EARLIER_LOOK, "configmaps")])
def test_every_call_carries_a_token_that_no_workload_or_log_shows(api: Nodes, lacking: set, kind: str) -> None:
    api.put("namespaces", NAMESPACE)
    api.forbidden |= lacking
    cluster = api.cluster()
    ClusterObserver(cluster, "run", [team(api, "shop", "n010")]).ensure(ObserverSection(image=GOOD), NEVER)
    kept = api.all(kind)[f"{next(iter(api.all('daemonsets')))}-token"]["data"]["token"]
    token = base64.b64decode(kept).decode() if kind == "secrets" else kept
    assert len(token) >= 32
    assert [headers for _, headers in api.posts] == [{TOKEN_HEADER: token}] * 4  # the way, and three new agents
    assert token not in json.dumps(
        [api.all("daemonsets"), api.calls, cluster.mutations, [post[0] for post in api.posts]]
    )


def test_the_client_of_an_earlier_release_finds_its_own_agent_and_policies_admit_ours(api: Nodes) -> None:
    """That client takes, for each node, the last pod with this label, and the server lists by name."""
    install(api, team(api, "shop", "n010"))
    for name, pod in api.all("pods").items():
        assert name < "observer-"
        assert pod["metadata"]["labels"]["holdfast.dev/role"] == "observer"
    assert not {"observer", "observer-agent"} & {name for _, name in api.objects}


@pytest.mark.parametrize("status", [FULL, NOT_FOUND], ids=["no room", "no image"])
def test_a_pod_that_cannot_start_is_removed_without_waiting(
    api: Nodes, monkeypatch: pytest.MonkeyPatch, status: dict
) -> None:
    attached: list[tuple[str, ...]] = []
    monkeypatch.setattr("holdfast.runner.cluster_setup.attach_text", lambda *told: attached.append(told))
    api.node("n020", status={})
    api.status_of = lambda _, node: {"n010": status, "n020": {}}.get(node, READY)
    install_observer(api.cluster(), ObserverSection(), Limits(), "run", [team(api, "shop", "n010", "n020", "n030")])
    assert attached == [("Nodes without an observer", "n010\nn020")]
    assert sorted(api.agents()) == ["n000", "n001", "n020", "n030"], "a node that is off may come back"


def test_a_worker_does_not_wait_for_a_full_node_that_another_has_withdrawn(api: Nodes) -> None:
    api.status_of = lambda _, node: FULL if node == "n010" else READY
    profile = team(api, "shop", "n010", "n020")
    first = agents.install(api.cluster(), ObserverSection(), [profile], NEVER)
    assert "n010" not in api.agents()
    second = rollout.await_ready(first.instance, "observer", 0, {"n010", "n020"})
    assert (set(second.ready), set(second.pending), set(second.cannot_start)) == ({"n020"}, set(), {"n010"})


def test_other_nodes_are_tried_when_all_that_were_chosen_are_full(api: Nodes) -> None:
    api.status_of = lambda _, node: READY if node == "n003" else FULL
    assert install(api, team(api, "shop", "n010")).nodes() == list(api.agents()) == ["n003"]
    api.status_of = lambda *_: FULL
    with pytest.raises(NotInstalled, match=r"cannot be scheduled \(no cpu\)"):
        install(api, team(api, "blog", "n010"), OTHER)


@pytest.mark.parametrize(
    ("event", "told"), [("FailedScheduling", "cannot be scheduled"), ("Nominated", "0 of 1 ready")]
)
def test_the_janitor_waits_for_room_only_if_an_autoscaler_brings_a_node(
    api: Nodes, monkeypatch: pytest.MonkeyPatch, event: str, told: str
) -> None:
    monkeypatch.setattr(rollout, "_SCALE_UP_S", -1.0)
    api.put("events", "one", NAMESPACE, reason=event)
    api.status_of = lambda *_: FULL
    with pytest.raises(NotInstalled, match=told):
        janitor.ensure(api.cluster(), ObserverSection(), "shop", 0)


@pytest.mark.parametrize("room", [True, False], ids=["an untainted node", "none"])
def test_the_janitor_follows_the_profiles_pods_onto_tainted_nodes_only_if_it_must(
    api: Nodes, monkeypatch: pytest.MonkeyPatch, room: bool
) -> None:
    monkeypatch.setattr(rollout, "_SCALE_UP_S", -1.0)
    pool = {"key": "pool", "value": "shop", "effect": "NoSchedule"}
    emptied = [{"key": key, "effect": "NoSchedule"} for key in ("node.kubernetes.io/unschedulable", "upgrade")]
    api.node("n010", spec={"taints": [pool, *emptied]})
    team(api, "shop", "n010")
    tolerated = [{"key": "pool"}, {"key": "gpu"}, {"key": emptied[0]["key"]}, {"operator": "Exists"}]
    api.get("pods", "app-n010", "shop")["spec"]["tolerations"] = tolerated

    def added() -> list[dict]:
        (body,) = api.all("deployments").values()
        return body["spec"]["template"]["spec"]["tolerations"][1:]

    def schedule(*_: str) -> None:
        for pod in api.all("pods").values():
            pod["status"] = READY if room or added() else FULL

    api.before = schedule
    janitor.ensure(api.cluster(), ObserverSection(), "shop", NEVER)
    assert added() == ([] if room else [pool | {"operator": "Equal"}])


CRASHED = {"restartCount": 2, "lastState": {"terminated": {"exitCode": 1, "message": "...\nno pq wrapper available"}}}
REBOOTED = {"restartCount": 2, "lastState": {"terminated": {"exitCode": 255}}}


@pytest.mark.parametrize(
    ("status", "told"),
    [
        (waiting("ErrImagePull", "pull access denied, repository does not exist"), "its image cannot be pulled"),
        (waiting("ErrImagePull", "dial tcp: lookup registry.example.test: no such host"), "its image cannot be pulled"),
        (waiting("ErrImagePull", "dial tcp: i/o timeout"), "0 of 2 ready"),
        (waiting("ErrImagePull", "429 Too Many Requests"), "0 of 2 ready"),
        (waiting("CrashLoopBackOff", **CRASHED), r"cannot start in its image \(no pq wrapper available\)"),
        (waiting("CrashLoopBackOff", **REBOOTED), "0 of 2 ready"),
    ],
)
def test_only_permanent_errors_are_reported_at_once(api: Nodes, status: dict, told: str) -> None:
    api.status_of = lambda *_: status
    with pytest.raises(NotInstalled, match=told):
        install(api, team(api, "shop"), within=0)
    assert not api.all("pods")


def test_a_lasting_image_pull_failure_is_reported_with_a_remedy(api: Nodes) -> None:
    api.status_of = lambda *_: waiting("ImagePullBackOff", 'Back-off pulling image "python"')
    with pytest.MonkeyPatch.context() as patch, pytest.raises(NotInstalled, match=r'"python"\).*observer.image'):  # noqa: PT012
        patch.setattr(rollout, "_PULL_S", -1.0)
        install(api, team(api, "shop"))


@pytest.mark.parametrize(
    ("message", "told"),
    [
        ("(combined): Error creating: pods is forbidden: PodSecurity", "namespace holdfast: pods is forbidden: PodSec"),
        ('forbidden: error looking up service account "default"', "no pod was created"),  # the namespace is too new
    ],
)
def test_a_rejected_pod_is_reported_with_the_api_servers_message(
    api: Nodes, monkeypatch: pytest.MonkeyPatch, message: str, told: str
) -> None:
    monkeypatch.setattr(rollout, "REFUSED_S", -1.0)
    api.status_of = lambda *_: None
    api.put("events", "observer.1", NAMESPACE, message=message)
    with pytest.raises(NotInstalled, match=told):
        install(api, team(api, "shop"), within=0)


@pytest.mark.parametrize("workload", [agents.WORKLOAD, janitor.WORKLOAD], ids=lambda workload: workload.role)
def test_the_observer_and_the_janitor_run_on_linux_only(workload) -> None:
    assert workload._objects(ObserverSection())[-1]["spec"]["template"]["spec"]["nodeSelector"] == {
        "kubernetes.io/os": "linux"
    }


def test_the_janitor_tolerates_only_the_control_planes_taint() -> None:
    tolerated = janitor.WORKLOAD._objects(ObserverSection())[-1]["spec"]["template"]["spec"]["tolerations"]
    assert [toleration["key"] for toleration in tolerated] == [CONTROL_PLANE]


@pytest.mark.parametrize(("kind", "suffix"), [("secrets", "-token"), ("configmaps", "")])
def test_code_or_token_that_was_deleted_under_running_pods_is_made_again(api: Nodes, kind: str, suffix: str) -> None:
    install(api, shop := team(api, "shop", "n010"))
    (name,) = api.all("daemonsets")
    api.drop(kind, name + suffix, NAMESPACE)
    install(api, shop)
    assert name + suffix in api.all(kind)


def test_faults_are_refused_until_an_unversioned_janitor_is_removed(api: Nodes) -> None:
    api.put("namespaces", "shop")
    api.put("deployments", "janitor", NAMESPACE)
    before = {*api.objects}
    with pytest.raises(Refusal, match=r"Deployment holdfast/janitor.*`holdfast uninstall`") as refused:
        janitor.ensure(api.cluster(), ObserverSection(image=GOOD), "shop", NEVER)
    assert (refused.value.exit_code, {*api.objects}) == (ExitCode.UNSAFE_TARGET, before)
    api.cluster().delete("deployments", "janitor", NAMESPACE)
    assert janitor.ensure(api.cluster(), ObserverSection(image=GOOD), "shop", NEVER)
