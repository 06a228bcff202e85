"""holdfast's own pods: their images, security settings and installation errors."""

from __future__ import annotations

import json
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
import yaml

from holdfast.base.cleaning import CleanUps
from holdfast.base.errors import Refusal, Unknown
from holdfast.faults import janitor
from holdfast.kube.errors import ApiError, Unreachable
from holdfast.observer import agents, install
from holdfast.observer.install import NAMESPACE, NotInstalled
from holdfast.observer.probe_pods import ProbePods, remove_abandoned_namespaces
from holdfast.profiles import Profile, load_profile
from holdfast.profiles.observer import ObserverSection
from holdfast.profiles.overrides import Allow
from holdfast.runner.cluster_setup import resolve_pod_source
from holdfast.runner.in_cluster import job
from holdfast.runner.rbac import permissions_in_groups
from holdfast.scenario.suite import Lazy
from support.tests.controls.control import fake
from support.tests.fakes.api_fake import FakeApi
from support.tests.fakes.faults_fakes import FakeCluster

REFUSED = 'pods "observer-x" is forbidden: violates PodSecurity "restricted:latest"'


def shop(source: ObserverSection = ObserverSection()) -> Profile:  # noqa: B008 (nobody can change it)
    return load_profile("jewelry-shop").model_copy(update={"observer": source})


def ready(*, yes: bool) -> dict[str, Any]:
    return {"conditions": [{"type": "Ready", "status": str(yes)}]}


def test_the_reason_for_a_rejected_pod_is_reported(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(job, "REFUSED_S", 0.0)
    api = FakeApi()
    api.put("jobs", "suite", NAMESPACE)
    api.put("events", "suite.1", NAMESPACE, message=f"Error creating: {REFUSED}")
    with pytest.raises(Refusal, match=f"may not run in the namespace holdfast: {REFUSED}"):
        job.RunnerJob(api.cluster(), "suite").await_pod([], 1)
    api.failing["events"] = ApiError(403, "Forbidden", "events")
    with pytest.raises(Refusal, match="no pod was created"):
        job.RunnerJob(api.cluster(), "suite").await_pod([], 0.1)


def test_a_deployment_that_cannot_create_pods_is_explained_without_events() -> None:
    failure = {"type": "ReplicaFailure", "status": "True", "message": "exceeded quota: pods"}
    owner = {"metadata": {"uid": "u"}, "status": {"conditions": [failure]}}
    assert install.pod_rejection_reason(fake(list=lambda *_, **__: []), owner) == "exceeded quota: pods"


@pytest.mark.parametrize(
    "manifest",
    [agents.WORKLOAD.manifest, janitor.WORKLOAD.manifest, Path(job.__file__).with_suffix(".yaml")],
    ids=lambda path: path.stem,
)
def test_holdfasts_containers_use_the_strictest_security_settings(manifest: Path) -> None:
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
def test_a_failed_installation_is_not_waited_for_again(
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


def test_the_agents_code_fits_into_config_maps() -> None:
    bodies = [*agents.WORKLOAD._objects(ObserverSection()), *janitor.WORKLOAD._objects(ObserverSection())]
    sizes = [len(json.dumps(body)) for body in bodies if body["kind"] == "ConfigMap"]
    assert len(sizes) == 2
    assert max(sizes) < 2**20, "bytes that Kubernetes takes"


@pytest.mark.parametrize(
    ("platform", "told", "image"),
    [
        ("existing", ObserverSection(), "docker.io/library/python:3.15.1-trixie"),
        ("embedded", ObserverSection(), "localhost/holdfast/observer:1"),
        ("existing", ObserverSection(image="registry.example/python", pull_secret="key"), "registry.example/python"),
    ],
)
def test_the_pods_use_the_profiles_image_and_pull_secret(platform: str, told: ObserverSection, image: str) -> None:
    source = resolve_pod_source([shop(told), shop(told)], fake(name=platform))
    *_, body = janitor.WORKLOAD._objects(source)
    spec = body["spec"]["template"]["spec"]
    assert [container["image"] for container in spec["containers"]] == [image]
    assert [secret["name"] for secret in spec.get("imagePullSecrets", [])] == (
        [told.pull_secret] if told.pull_secret else []
    )


@pytest.mark.parametrize("namespace", [NAMESPACE, "shop"])
def test_a_probe_pod_pulls_its_image_in_any_namespace_and_leaves_no_secret(namespace: str) -> None:
    cluster, clean_ups, source = FakeCluster(), CleanUps(), ObserverSection(image="own/python", pull_secret="key")
    key = {"type": "kubernetes.io/dockerconfigjson", "data": {".dockerconfigjson": "e30="}}
    cluster.put("secrets", {"metadata": {"name": "key"}, **key}, NAMESPACE)
    before = set(cluster.objects)
    strangers = ProbePods(cluster.as_cluster(), "run", clean_ups.add, source)
    probe_pod = strangers.add("a stranger", namespace, "plain")
    (named,) = cluster.get("pods", probe_pod.name, namespace)["spec"]["imagePullSecrets"]
    assert key.items() <= cluster.get("secrets", named["name"], namespace).items()
    cluster.objects["pods", namespace, probe_pod.name]["status"] = {**ready(yes=True), "phase": "Running", "podIP": "1"}
    strangers.wait([probe_pod])
    assert {key for key in cluster.objects if key[0] == "secrets"} == before, "also if the run is killed now"
    clean_ups.run()
    assert set(cluster.objects) == before


def test_another_run_removes_probe_pods_only_when_their_run_cannot_need_them() -> None:
    cluster = FakeCluster()
    old, new = (
        ProbePods(cluster.as_cluster(), run, CleanUps().add, ObserverSection()).namespace() for run in ("old", "new")
    )
    cluster.objects["namespaces", None, new]["metadata"]["creationTimestamp"] = cluster.now().isoformat()
    cluster.put("namespaces", {"metadata": {"name": "shop"}})
    assert remove_abandoned_namespaces(cluster.as_cluster()) == [f"{old} (run old): removed with its pods"]
    assert {name for _, _, name in cluster.objects} == {new, "shop"}


def test_only_a_profile_with_a_pull_secret_needs_permission_to_copy_it() -> None:
    def kinds(source: ObserverSection) -> set[str]:
        allowing = shop(source).model_copy(update={"allow": Allow(namespaces="a test")})
        return {right.kind for right in permissions_in_groups(allowing, ["fences"])}

    assert kinds(ObserverSection(pull_secret="key")) - kinds(ObserverSection()) == {"secrets"}


def test_profiles_that_name_several_images_are_refused() -> None:
    with pytest.raises(Refusal, match="only one observer"):
        resolve_pod_source([shop(), shop(ObserverSection(image="other"))], fake(name="existing"))
