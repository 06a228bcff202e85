"""What a run brings into the cluster: where it runs, why it may not, and that nobody waits for it twice."""

from __future__ import annotations

import json
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
import yaml

from holdfast.base.cleaning import CleanUps
from holdfast.base.errors import Refusal
from holdfast.base.limits import Limits
from holdfast.base.waiting import Unknown
from holdfast.faults import janitor
from holdfast.kube.errors import ApiError, Unreachable
from holdfast.observer import install, observer
from holdfast.observer.install import NAMESPACE, NotInstalled
from holdfast.observer.probe_pods import ProbePods, remove_left
from holdfast.profiles import Profile, load_profile
from holdfast.profiles.observer import Source
from holdfast.runner.equipment import install_observer, source_of_pods
from holdfast.runner.in_cluster import job
from holdfast.runner.rbac import rights_of
from holdfast.scenario.suite import Lazy
from support.tests.controls.control import fake
from support.tests.fakes.api_fake import FakeApi
from support.tests.fakes.faults_fakes import FakeCluster

REFUSED = 'pods "observer-x" is forbidden: violates PodSecurity "restricted:latest"'


def shop(source: Source = Source()) -> Profile:  # noqa: B008 (nobody can change it)
    return load_profile("jewelry-shop").model_copy(update={"observer": source})


def ready(*, yes: bool) -> dict[str, Any]:
    return {"conditions": [{"type": "Ready", "status": str(yes)}]}


class WithAgents(FakeApi):
    """Its agents tell their time, which changes nothing."""

    def send_raw(self, method: str, path: str, body: bytes | None, within: float) -> tuple[int, bytes]:
        asks_time = method == "GET" and path.endswith("/proxy/clock")
        return (200, b'{"now": 1.0}') if asks_time else super().send_raw(method, path, body, within)


def installed(machines: dict[str, bool], pods: dict[str, bool]) -> FakeApi:
    """A cluster with the observer as it should be: machines and their pods, by whether they are ready."""
    api, digest = WithAgents(), install._digest(observer.WORKLOAD._objects(Source()))
    marked, labels = {"annotations": {install._DIGEST: digest}}, {"holdfast.dev/role": "observer"}
    status = {"observedGeneration": 1, "desiredNumberScheduled": len(machines)}
    selector = {"selector": {"matchLabels": labels}}
    api.put("daemonsets", "observer", NAMESPACE, metadata={**marked, "generation": 1}, spec=selector, status=status)
    for name, well in machines.items():
        api.put("nodes", name, status=ready(yes=well))
    for name, well in pods.items():
        metadata = {**marked, "labels": labels}
        api.put("pods", f"on-{name}", NAMESPACE, metadata=metadata, spec={"nodeName": name}, status=ready(yes=well))
    return api


@pytest.mark.parametrize(
    ("machines", "pods", "within", "without"),
    [
        ({"a": True, "b": True}, {"a": True, "b": True}, 5, []),
        ({"a": True, "b": True, "off": False}, {"a": True, "b": True, "off": False}, 5, ["off"]),
        ({"a": True, "b": True, "no machine": False}, {"a": True, "b": True}, 5, ["no machine"]),
        ({"a": True, "b": True}, {"a": True, "b": True, "removed": False}, 5, []),
        ({"a": True, "full": True}, {"a": True, "full": False}, 0, ["full"]),
    ],
    ids=["whole", "one off", "one that is none", "one removed", "one without room"],
)
def test_the_observer_works_where_it_can(
    machines: dict[str, bool], pods: dict[str, bool], within: float, without: list[str]
) -> None:
    api = installed(machines, pods)
    assert list(observer.Observer(api.cluster()).ensure(Source(), within)) == without
    assert api.mutating == []


@pytest.mark.parametrize(("well", "remarks"), [(True, []), (False, [("Nodes without an observer", "b")])])
def test_the_report_names_machines_without_an_observer(
    monkeypatch: pytest.MonkeyPatch, well: bool, remarks: list[tuple[str, str]]
) -> None:
    attached: list[tuple[str, ...]] = []
    monkeypatch.setattr("holdfast.runner.equipment.attach_text", lambda *told: attached.append(told))
    machines = {"a": True, "b": well}
    install_observer(installed(machines, machines).cluster(), Source(), Limits(), "run")
    assert attached == remarks


def test_why_no_pod_may_be_made_is_told_in_the_clusters_words(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(install, "REFUSED_S", 0.0)
    api = installed({"a": True}, {})
    api.put(
        "events",
        "observer.1",
        NAMESPACE,
        message=f"(combined from similar events): Error creating: {REFUSED}",
        lastTimestamp="2026-01-01",
    )
    with pytest.raises(NotInstalled, match="may not run in the namespace holdfast: pods") as told:
        observer.Observer(api.cluster()).ensure(Source(), 60)
    assert str(told.value).endswith(REFUSED)
    assert [call.rpartition("/")[2] for call in api.mutating] == ["observer"], "its controller is asked to try again"


def test_why_the_suites_own_pod_may_not_be_made_is_told_too(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(job, "REFUSED_S", 0.0)
    api = FakeApi()
    api.put("jobs", "suite", NAMESPACE)
    api.put("events", "suite.1", NAMESPACE, message=f"Error creating: {REFUSED}")
    with pytest.raises(Refusal, match=f"may not run in the namespace holdfast: {REFUSED}"):
        job.Job(api.cluster(), "suite").await_pod([], 1)
    api.failing["events"] = ApiError(403, "Forbidden", "events")
    with pytest.raises(Refusal, match="no pod was made"):
        job.Job(api.cluster(), "suite").await_pod([], 0.1)


def test_a_namespace_that_is_too_new_refuses_nothing(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(install, "REFUSED_S", 0.0)
    api = installed({"a": True}, {})
    api.put("events", "observer.1", NAMESPACE, message='forbidden: error looking up service account "default"')
    with pytest.raises(NotInstalled, match="no pod was made"):
        observer.Observer(api.cluster()).ensure(Source(), 0.5)


def test_an_observer_that_is_ready_nowhere_is_not_there() -> None:
    with pytest.raises(NotInstalled, match="0 of 1 ready"):
        observer.Observer(installed({"a": True}, {"a": False}).cluster()).ensure(Source(), 0)


def test_a_deployment_that_may_make_no_pod_tells_why_without_any_event() -> None:
    failure = {"type": "ReplicaFailure", "status": "True", "message": "exceeded quota: pods"}
    owner = {"metadata": {"uid": "u"}, "status": {"conditions": [failure]}}
    assert install.why_refused(fake(list=lambda *_, **__: []), owner) == "exceeded quota: pods"


@pytest.mark.parametrize(
    "manifest",
    [observer.WORKLOAD.manifest, janitor.WORKLOAD.manifest, Path(job.__file__).with_suffix(".yaml")],
    ids=lambda path: path.stem,
)
def test_what_the_suite_brings_keeps_the_strictest_rules_for_containers(manifest: Path) -> None:
    *_, body = yaml.safe_load_all(manifest.read_text())
    spec = body["spec"]["template"]["spec"]
    for container in spec["containers"]:
        assert not container["securityContext"]["allowPrivilegeEscalation"]
        assert container["securityContext"]["capabilities"] == {"drop": ["ALL"]}


@pytest.mark.parametrize(
    ("first", "later", "tried"),
    [
        (lambda: NotInstalled("not ready after 90 s"), NotInstalled, 1),
        (KeyboardInterrupt, Unknown, 1),
        (lambda: Unreachable(0, "no answer", "for once"), Unreachable, 3),
    ],
)
def test_what_could_not_be_made_is_not_waited_for_again(
    first: Callable[[], BaseException], later: type[Exception], tried: int
) -> None:
    attempts: list[int] = []

    def make() -> None:
        attempts.append(1)
        raise first()

    lazy = Lazy(make)
    with pytest.raises(BaseException):  # noqa: B017, PT011 (the first one is as it is)
        lazy()
    for _ in range(2):
        with pytest.raises(later):
            lazy()
    assert len(attempts) == tried


def test_what_goes_with_the_pods_fits_into_config_maps() -> None:
    bodies = [*observer.WORKLOAD._objects(Source()), *janitor.WORKLOAD._objects(Source())]
    sizes = [len(json.dumps(body)) for body in bodies if body["kind"] == "ConfigMap"]
    assert len(sizes) == 2
    assert max(sizes) < 2**20, "bytes that Kubernetes takes"


@pytest.mark.parametrize(
    ("platform", "told", "image"),
    [
        ("existing", Source(), "docker.io/library/python:3.11"),
        ("embedded", Source(), "holdfast/observer:1"),
        ("existing", Source(image="registry.example/python", pull_secret="key"), "registry.example/python"),
    ],
)
def test_the_pods_come_from_where_the_profile_says(platform: str, told: Source, image: str) -> None:
    source = source_of_pods([shop(told), shop(told)], fake(name=platform))
    *_, body = janitor.WORKLOAD._objects(source)
    spec = body["spec"]["template"]["spec"]
    assert [one["image"] for one in spec["containers"]] == [image]
    assert [one["name"] for one in spec.get("imagePullSecrets", [])] == ([told.pull_secret] if told.pull_secret else [])


@pytest.mark.parametrize("namespace", [NAMESPACE, "shop"])
def test_a_stranger_gets_its_image_in_any_namespace_and_leaves_no_secret(namespace: str) -> None:
    cluster, clean_ups, source = FakeCluster(), CleanUps(), Source(image="own/python", pull_secret="key")
    key = {"type": "kubernetes.io/dockerconfigjson", "data": {".dockerconfigjson": "e30="}}
    cluster.put("secrets", {"metadata": {"name": "key"}, **key}, NAMESPACE)
    before = set(cluster.objects)
    strangers = ProbePods(cluster.as_cluster(), "run", clean_ups.add, source)
    one = strangers.add("a stranger", namespace, "plain")
    (named,) = cluster.get("pods", one.name, namespace)["spec"]["imagePullSecrets"]
    assert key.items() <= cluster.get("secrets", named["name"], namespace).items()
    cluster.objects["pods", namespace, one.name]["status"] = {**ready(yes=True), "phase": "Running", "podIP": "1"}
    strangers.wait([one])
    assert {key for key in cluster.objects if key[0] == "secrets"} == before, "also if the run is killed now"
    clean_ups.run()
    assert set(cluster.objects) == before


def test_strangers_are_removed_by_another_run_only_when_their_own_cannot_need_them() -> None:
    cluster = FakeCluster()
    old, new = (ProbePods(cluster.as_cluster(), run, CleanUps().add, Source()).namespace() for run in ("old", "new"))
    cluster.objects["namespaces", None, new]["metadata"]["creationTimestamp"] = cluster.now().isoformat()
    cluster.put("namespaces", {"metadata": {"name": "shop"}})
    assert remove_left(cluster.as_cluster()) == [f"{old} (run old): removed with its pods"]
    assert {name for _, _, name in cluster.objects} == {new, "shop"}


def test_only_a_profile_with_a_pull_secret_asks_for_the_right_to_copy_it() -> None:
    def kinds(source: Source) -> set[str]:
        return {right.kind for right in rights_of(shop(source), ["fences"])}

    assert kinds(Source(pull_secret="key")) - kinds(Source()) == {"secrets"}


def test_profiles_that_name_several_images_are_refused() -> None:
    with pytest.raises(Refusal, match="only one of it"):
        source_of_pods([shop(), shop(Source(image="other"))], fake(name="existing"))


def test_an_image_that_no_machine_gets_is_named_with_the_remedy(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(install, "_PULL_S", -1.0)
    api = installed({"a": True}, {"a": False})
    waiting = {"reason": "ImagePullBackOff", "message": 'Back-off pulling image "python"'}
    api.get("pods", "on-a", NAMESPACE)["status"]["containerStatuses"] = [{"state": {"waiting": waiting}}]
    with pytest.raises(
        NotInstalled, match=r'no node can pull its image \(Back-off pulling image "python"\).*observer.image'
    ):
        observer.Observer(api.cluster()).ensure(Source(), 0)


@pytest.mark.parametrize(
    ("message", "at_once"),
    [
        ('failed to resolve reference "python:9": python:9: not found', True),
        ("pull access denied, repository does not exist or may require authorization", True),
        ("dial tcp: lookup registry.example.test: no such host", True),
        ("dial tcp: i/o timeout", False),
        ("429 Too Many Requests", False),
    ],
)
def test_an_image_that_no_retry_can_pull_is_told_at_once(message: str, at_once: bool) -> None:
    api = installed({"a": True}, {"a": False})
    waiting = {"reason": "ErrImagePull", "message": message}
    api.get("pods", "on-a", NAMESPACE)["status"]["containerStatuses"] = [{"state": {"waiting": waiting}}]
    with pytest.raises(NotInstalled) as raised:
        observer.Observer(api.cluster()).ensure(Source(), 0.3)
    assert ("no node can pull" in str(raised.value)) is at_once
