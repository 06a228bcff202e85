"""The Jobs of the node agent: where they run, when there is none, and who removes them."""

from __future__ import annotations

import contextlib
from typing import Any

import pytest
from hamcrest import equal_to

from holdfast.base.errors import Refusal, Skipped
from holdfast.base.waiting import eventually
from holdfast.faults import intents
from holdfast.faults.base import FaultRunner
from holdfast.faults.guards import Guards
from holdfast.faults.halt import halt
from holdfast.faults.intents import ByJob
from holdfast.faults.node_agent import job
from holdfast.faults.node_agent.effects import PodsCutOff, VolumesFilled, bidirectional_rules, probed_ports
from holdfast.faults.node_agent.fault import JobSettings
from holdfast.faults.proof import FaultFailed
from holdfast.kube import ApiError
from holdfast.profiles.observer import ObserverSection
from support.tests.controls.control import fake
from support.tests.fakes.faults_fakes import shop
from support.tests.fakes.jobs_fake import FakeJobCluster, plan_of
from support.tests.faults.test_janitor import FakeApi, World

NODES = {"db-0": "two", "db-1": "three", "db-2": "two"}
HANDS = JobSettings("run", ObserverSection(image="mirror.example/python:3.12", pull_secret="mirror"))
AWAY = ApiError(503, "ServiceUnavailable", "no route to the node")


@pytest.fixture
def cluster() -> Any:
    made = FakeJobCluster()
    made.objects = shop().objects
    for name, node in NODES.items():
        made.objects["pods", "shop", name]["spec"]["nodeName"] = node
    return made


def cut(seconds: float = 600, **more: Any) -> PodsCutOff:
    return PodsCutOff(HANDS, "shop", list(NODES), seconds, "cut off", bidirectional_rules(1), **more)


def runner(cluster: Any) -> FaultRunner:
    return FaultRunner(cluster, Guards(cluster, "run"), "run")


def nothing_is_left(cluster: FakeJobCluster) -> bool:
    return not cluster.list("jobs") and not intents.read_all(cluster.as_cluster())


def test_each_node_gets_one_agent_that_knows_only_its_own_pods_and_has_no_token(cluster: Any) -> None:
    ready = runner(cluster)
    injection = ready.inject(cut(timing=lambda: cluster.mutations.append("the right moment")))
    specs = {name: body["spec"]["template"]["spec"] for name, body in cluster.jobs.items()}
    pods_by_node = {spec["nodeName"]: sorted(plan_of(cluster.jobs[name])["pods"]) for name, spec in specs.items()}
    assert pods_by_node == {"two": ["db-0", "db-2"], "three": ["db-1"]}
    for spec in specs.values():
        assert (spec["automountServiceAccountToken"], spec.get("hostNetwork")) == (False, None)
        assert not any("hostPath" in volume for volume in spec["volumes"])
        assert (spec["containers"][0]["image"], spec["imagePullSecrets"]) == (HANDS.source.image, [{"name": "mirror"}])
    order = [*dict.fromkeys(cluster.mutations)]
    assert order == ["create jobs", "the right moment", "create configmaps", "begin", "proof"]
    ready.end(injection)
    assert nothing_is_left(cluster)


def test_the_code_fits_into_the_annotations_of_a_pod() -> None:
    notes = job.ArmedJob("agent", "run", ObserverSection()).body({"seconds": 1}, {}, {})["spec"]["template"]["metadata"]
    assert sum(len(key) + len(text.encode()) for key, text in notes["annotations"].items()) < 256 * 1024


@pytest.mark.parametrize(
    ("spec", "expected"),
    [({"hostNetwork": True}, "uses hostNetwork"), ({"runtimeClassName": "gVisor"}, "runs in a sandbox")],
)
def test_an_unsupported_pod_skips_the_fault_before_any_job_starts(cluster: Any, spec: Any, expected: str) -> None:
    cluster.objects["pods", "shop", "db-2"]["spec"] |= spec
    with pytest.raises(Skipped, match=f"db-2 {expected}"):
        runner(cluster).inject(cut())
    assert cluster.mutations == []


def test_a_folder_that_is_not_a_pvc_is_never_filled(cluster: Any) -> None:
    with pytest.raises(Refusal, match="mounts no PersistentVolumeClaim at /tmp"):
        runner(cluster).inject(VolumesFilled(HANDS, "shop", ["db-0"], 9, "postgres", "/tmp"))
    assert cluster.mutations == []


def test_one_unsupported_node_skips_the_fault_on_all(cluster: Any) -> None:
    cluster.log["three"] = "impossible: db-1: no nftables"
    with pytest.raises(Skipped, match="the node agent cannot inject this fault: db-1: no nftables"):
        runner(cluster).inject(cut())
    assert "begin" not in cluster.mutations
    assert nothing_is_left(cluster)


def test_the_fault_is_skipped_with_a_remedy_if_privileged_pods_are_denied(cluster: Any) -> None:
    cluster.admits = False
    with pytest.raises(Skipped, match=r"\(violates PodSecurity\): see `holdfast rights`"):
        runner(cluster).inject(cut())
    assert nothing_is_left(cluster)


def test_a_crashed_agent_is_reported_with_its_last_log_line(cluster: Any, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(job, "_START_TIMEOUT_S", 0.05)
    cluster.log["two"] = "python3: not found"
    with pytest.raises(FaultFailed, match="python3: not found"):
        runner(cluster).inject(cut())
    assert nothing_is_left(cluster)


@pytest.mark.parametrize(
    ("responses", "expected"),
    [
        ({"begin": {"error": "ptrace is refused"}}, "ptrace is refused"),
        ({"proof": {"proofs": {"db-0": "seen", "db-1": "", "db-2": "seen"}}}, "must show its effect in each"),
    ],
)
def test_a_fault_without_effect_in_one_pod_is_ended_in_all(cluster: Any, responses: Any, expected: str) -> None:
    cluster.agent_responses = responses
    with pytest.raises(FaultFailed, match=expected):
        runner(cluster).inject(cut(), within=0.05)
    assert cluster.mutations.count("end") == 2
    assert nothing_is_left(cluster)


@pytest.mark.parametrize(
    ("answer", "expected"), [(AWAY, "may have ended too early"), ({"left": ["db-1"]}, "still active in db-1")]
)
def test_an_unconfirmed_revert_is_an_error_and_still_deletes_the_jobs(cluster: Any, answer: Any, expected: str) -> None:
    ready = runner(cluster)
    injection, cluster.agent_responses = ready.inject(cut()), {"end": answer}
    with pytest.raises(FaultFailed, match=expected):
        ready.end(injection)
    assert cluster.list("jobs") == []


@pytest.mark.parametrize("lost", [False, True])
def test_the_agents_confirm_the_revert_on_expiry_even_if_the_scenario_ends_later(cluster: Any, lost: bool) -> None:
    ready, cluster.agent_responses = runner(cluster), {"end": AWAY} if lost else {}
    injection = ready.inject(cut(0.5))
    eventually(lambda _: cluster.list("jobs"), equal_to([]), 30, "The Jobs must go with the fault")
    cluster.agent_responses = {"end": AWAY}  # they have left
    with pytest.raises(FaultFailed, match="too early") if lost else contextlib.nullcontext():
        ready.end(injection)


@pytest.mark.parametrize("restarts", [0, 1])
def test_an_agent_that_is_only_slow_to_answer_is_not_lost(cluster: Any, restarts: int) -> None:
    ready = runner(cluster)
    injection, cluster.agent_responses = ready.inject(cut()), {"end": AWAY}
    for pod in (body for key, body in cluster.objects.items() if key[:2] == ("pods", "holdfast")):
        pod["status"]["conditions"] = [{"type": "Ready", "status": "True"}]
        pod["status"]["containerStatuses"][0]["restartCount"] = restarts
    with pytest.raises(FaultFailed, match="too early") if restarts else contextlib.nullcontext():
        ready.end(injection)


def test_the_probed_ports_are_those_of_every_probe_over_the_network_and_of_sidecars() -> None:
    main = {
        "ports": [{"name": "web", "containerPort": 80}, {"containerPort": 5432}],
        "readinessProbe": {"httpGet": {"port": "web"}},
        "livenessProbe": {"tcpSocket": {"port": 81}},
        "startupProbe": {"exec": {"command": ["true"]}},
    }
    sidecar = {"startupProbe": {"grpc": {"port": 82}}, "livenessProbe": {"httpGet": {"port": "web"}}}
    assert probed_ports({"spec": {"containers": [main], "initContainers": [sidecar]}}) == [80, 81, 82]


def test_halt_deletes_the_jobs_of_a_fault(cluster: Any) -> None:
    runner(cluster).inject(cut())
    (expected,) = halt(cluster, fake(node_faults=None))
    assert all(f"deleted the Job {name}" in expected for name in cluster.jobs)
    assert nothing_is_left(cluster)


class Api(FakeApi):
    """Whose Jobs are those of faults."""

    def list(self, path: str, labels: str) -> Any:
        found, time = super().list(path, labels)
        return [] if path.endswith("jobs") and labels != "holdfast.dev/role=fault" else found, time

    def delete(self, path: str) -> None:
        assert "/jobs/" not in path or path.endswith("?propagationPolicy=Background"), "or its pod would stay"
        super().delete(path)


@pytest.fixture
def world() -> World:
    made = World()
    made.api.__class__, made.api.jobs = Api, {"agent-a": "a"}
    return made


def test_the_janitor_deletes_the_job_of_an_overdue_fault_and_no_sooner(world: World) -> None:
    world.api.add(ByJob("holdfast", "agent-a"))
    world.let_pass(58)
    assert world.api.jobs == {"agent-a": "a"}
    world.let_pass(4)
    assert (world.api.jobs, world.api.intents) == ({}, {})


def test_the_janitor_deletes_an_armed_job_of_a_dead_run_that_no_intent_names(world: World) -> None:
    world.let_pass(10)
    world.alive = False
    world.let_pass(28)
    assert world.api.jobs == {"agent-a": "a"}
    world.let_pass(10)
    assert world.api.jobs == {}
