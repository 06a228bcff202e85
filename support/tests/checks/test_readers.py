"""Reading quotas, settings, volumes and restarts from an in-memory cluster and its stores."""

from __future__ import annotations

from collections.abc import Sequence
from types import SimpleNamespace
from typing import Any

import pytest

from holdfast.base.cleaning import CleanUps
from holdfast.base.errors import Unknown
from holdfast.base.matchers.base import mismatch
from holdfast.checks import volumes
from holdfast.checks.configuration import configuration, in_use
from holdfast.checks.quota import quota
from holdfast.checks.workloads import restarts
from holdfast.kube import ApiError, Json, NotFound
from holdfast.kube.errors import error_for
from holdfast.kube.execution import ExecResult
from holdfast.scenario.inspections.refusals import QUOTA_EXCEEDED
from holdfast.scenario.platform.installation import Versions, workload_class_for
from holdfast.scenario.platform.workloads import WorkloadReader
from holdfast_examples.common.binding.rejections import is_rejected_because
from holdfast_examples.jewelry_shop.binding.settings import JewelryShopSettings
from support.tests.explained import raises_explained
from support.tests.fakes.platforms import on_cluster
from support.tests.fakes.shop_profile import SHOP

PROFILE = SHOP
VERSIONS = Versions("1.0.0", {"django-0": "1.0.0"})
ENVIRONMENT = "REDIS_PASSWORD=hidden-value-1\0LOG_LEVEL=INFO\0EMPTY=\0"
VARIABLE = {"name": "REDIS_PASSWORD", "valueFrom": {"secretKeyRef": {"name": "redis-secrets", "key": "password"}}}


class Memory:
    """Objects by kind; pods are found by the part they are labelled with."""

    def __init__(self) -> None:
        self.objects: dict[str, list[Json]] = {}
        self.exec_result = ExecResult(ENVIRONMENT, "", 0)
        self.refusal: ApiError | None = None
        self.may = True
        self.deleted: list[str] = []

    def list(self, kind: str, namespace: str | None = None, labels: str = "", fields: str = "") -> list[Json]:
        wanted = dict(pair.split("=", 1) for pair in labels.split(",") if pair)
        found = self.objects.get(kind, [])
        return [body for body in found if wanted.items() <= body["metadata"].get("labels", {}).items()]

    def get(self, kind: str, name: str, namespace: str | None = None) -> Json:
        for body in self.objects.get(kind, []):
            if body["metadata"]["name"] == name:
                return body
        raise NotFound(404, "NotFound", name)

    def create(self, kind: str, body: Json, namespace: str | None = None) -> Json:
        if self.refusal:
            raise self.refusal
        self.objects.setdefault(kind, []).append(body)
        return body

    def delete(self, kind: str, name: str, namespace: str | None = None, *, grace: int | None = None) -> None:
        self.deleted.append(name)

    def exec(self, namespace: str, pod: str, command: Sequence[str], **_: Any) -> ExecResult:
        mounts = "/var/lib/redis\n36 35 98:0 / /var/lib/redis rw\n"
        return ExecResult(mounts, "", 0) if "mountinfo" in " ".join(command) else self.exec_result

    def allowed(self, *_: Any) -> bool:
        return self.may


def pod(part: str, number: int, **spec: Any) -> Json:
    described = PROFILE.entry(part)
    labels = dict(pair.split("=", 1) for pair in described.selector.split(","))
    name = f"{described.name}-{number}"
    container = {"name": described.container, "image": "shop:1", "env": [VARIABLE], "volumeMounts": []}
    owner = [{"kind": described.kind.replace("Deployment", "ReplicaSet"), "name": described.name}]
    lives = [{"name": described.container, "restartCount": number, "state": {"running": {}}}]
    return {
        "metadata": {"name": name, "uid": f"uid-{name}", "labels": labels, "ownerReferences": owner},
        "spec": {"containers": [container], **spec},
        "status": {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}], "containerStatuses": lives},
    }


def workload(part: str) -> Json:
    name = PROFILE.entry(part).name
    metadata = {"name": name, "uid": name, "creationTimestamp": "2026-01-01T00:00:00Z"}
    return {"metadata": metadata, "spec": {"replicas": 1, "template": {"spec": pod(part, 0)["spec"]}}, "status": {}}


@pytest.fixture
def memory() -> Memory:
    found = Memory()
    found.objects["pods"] = [pod(word, 0) for word in PROFILE.entries]
    for word, part in PROFILE.entries.items():
        found.objects.setdefault(f"{part.kind.lower()}s", []).append(workload(word))
        owner = [{"kind": part.kind, "name": part.name}]
        metadata = {"name": part.name, "labels": pod(word, 0)["metadata"]["labels"], "ownerReferences": owner}
        found.objects.setdefault("replicasets", []).append({"metadata": metadata})
    found.objects["secrets"] = [{"metadata": {"name": "redis-secrets"}, "data": {"password": "aGlkZGVuLXZhbHVlLTE="}}]
    found.objects["configmaps"] = [{"metadata": {"name": "app-config"}, "data": {"APP_VERSION": "1.0.0"}}]
    return found


def system_of(memory: Memory) -> Any:
    cluster: Any = memory
    system = SimpleNamespace(
        cluster=cluster,
        platform=on_cluster(cluster),
        profile=PROFILE,
        missing_secret_effects={},
        secret_lengths={},
        own=JewelryShopSettings(**PROFILE.own),
        namespace=PROFILE.cluster.namespace,
        subject="",
        parts=WorkloadReader(cluster, PROFILE),
        configured=lambda _: "1.0.0",
        versions=lambda: VERSIONS,
        pod_client=lambda _: SimpleNamespace(send=lambda *_: SimpleNamespace(status=200, told=lambda _: "1.0.0")),
        reader_account=None,
        secret=str,
        observer=SimpleNamespace(ask_redis=lambda *asked, **_: [_REDIS_REPLIES[asked[3][0][0]]]),
    )

    def the(_: type, name: str) -> Any:
        store: Any = workload_class_for(PROFILE, name)(system, name)
        vars(store)["sql"] = SimpleNamespace(value=lambda *_: "/var/lib/postgresql/data/pgroot")
        return store

    system.the = the
    return system


_REDIS_REPLIES = {
    "CONFIG": ["dir", "/var/lib/redis"],
    "INFO": "# Server\r\nconfig_file:/var/lib/redis/sentinel.conf\r\n",
}


def test_the_environment_is_read_from_the_running_pod(memory: Memory) -> None:
    result = in_use.read_running_configuration(system_of(memory))
    assert len(result.pods) == len(PROFILE.entries)
    assert result.pods[0].environment == {"REDIS_PASSWORD": "hidden-value-1", "LOG_LEVEL": "INFO", "EMPTY": ""}
    assert result.versions is VERSIONS
    assert "hidden-value-1" not in repr(result)


def test_an_unreadable_environment_is_inconclusive(memory: Memory) -> None:
    memory.exec_result = ExecResult("", "no such file", 1)
    with raises_explained(Unknown, headline="cannot be read"):
        in_use.read_running_configuration(system_of(memory))
    memory.objects["pods"] = []
    with raises_explained(Unknown, headline="no ready pod"):
        in_use.read_running_configuration(system_of(memory))


def test_secrets_are_read_but_never_printed(memory: Memory) -> None:
    result = configuration.read_configuration(system_of(memory))
    assert result.secrets["redis-secrets"] == {"password": "hidden-value-1"}
    assert result.secrets["app-secrets"] == {}
    assert ("redis-secrets", "password") in result.required
    assert "hidden-value-1" not in repr(result)


def world_of(memory: Memory) -> Any:
    suite = SimpleNamespace(run="run")
    return SimpleNamespace(installation=system_of(memory), suite=suite, clean_ups=CleanUps())


def test_the_quota_test_pod_never_runs_and_is_always_deleted(memory: Memory) -> None:
    world = world_of(memory)
    result = quota.try_to_create_pod(world, "does not say what it needs")
    assert result.created
    assert result.created["spec"]["nodeSelector"]
    assert result.left_behind == [result.created["metadata"]["name"]]
    world.clean_ups.run()
    assert memory.deleted == list(result.left_behind)


@pytest.mark.parametrize(
    ("demand", "containers"),
    [
        ("needs more memory than one pod may have", [{"memory": "1181116007"}]),
        ("needs more CPU time than one pod may have", [{"cpu": "2200m"}]),
        ("needs more than the whole system may have", [{"cpu": "2", "memory": "1Gi"}] * 7),
    ],
)
def test_the_quota_test_pod_exceeds_the_limit(memory: Memory, demand: str, containers: list[Json]) -> None:
    result = quota.try_to_create_pod(world_of(memory), demand)
    assert result.created
    assert [container["resources"]["limits"] for container in result.created["spec"]["containers"]] == containers


def test_a_rejected_quota_test_pod_leaves_nothing(memory: Memory) -> None:
    memory.refusal = ApiError(403, "Forbidden", "maximum memory usage per Container is 1Gi")
    result = quota.try_to_create_pod(world_of(memory), "needs more memory than one pod may have")
    assert is_rejected_because(QUOTA_EXCEEDED).matches(result), mismatch(is_rejected_because(QUOTA_EXCEEDED), result)


@pytest.mark.parametrize("status", [429, 504])
def test_a_busy_api_server_is_not_a_quota_rejection(memory: Memory, status: int) -> None:
    memory.refusal = error_for(status, "busy", "try again later")
    with raises_explained(Unknown, headline="try again later"):
        quota.try_to_create_pod(world_of(memory), "does not say what it needs")


def test_without_permission_to_create_pods_the_quota_test_is_inconclusive(memory: Memory) -> None:
    memory.may = False
    with pytest.raises(Unknown):
        quota.try_to_create_pod(world_of(memory), "does not say what it needs")


def test_a_claim_is_read_with_its_pods_and_data_folders(memory: Memory) -> None:
    holder = pod("cache", 0, volumes=[{"name": "data", "persistentVolumeClaim": {"claimName": "data-redis-0"}}])
    holder["spec"]["containers"][0]["volumeMounts"] = [{"name": "data", "mountPath": "/var/lib/redis"}]
    memory.objects["pods"] = [holder]
    body = {
        "metadata": {"name": "data-redis-0"},
        "spec": {"volumeName": "pv", "resources": {"requests": {"storage": "256Mi"}}},
        "status": {"phase": "Bound", "capacity": {"storage": "256Mi"}},
    }
    others = ("data-redis-7", "backups", "backups-0")
    memory.objects["persistentvolumeclaims"] = [body, *({**body, "metadata": {"name": name}} for name in others)]
    system = system_of(memory)
    result = volumes.read_claims(system)
    claims = {claim.name: claim for claim in result.claims}
    assert claims["data-redis-0"].complaints() == []
    assert claims["data-redis-1"].complaints() == [
        "cache data is not on a persistent volume: claim data-redis-1 is missing"
    ]
    assert result.unused == ["data-redis-7"], "a claim of a backup is mounted only while its Job runs"
    system.subject = "cache"
    assert volumes.read_claims(system).unused == [], "a general promise allows what a scale-down has left"


@pytest.mark.parametrize(
    ("part", "folders"),
    [
        ("database", ["/var/lib/postgresql/data/pgroot", "/var/lib/postgresql/data/pgroot/pg_wal"]),
        ("cache", ["/var/lib/redis"]),
        ("cache sentinel", ["/var/lib/redis"]),
    ],
)
def test_every_store_reports_its_data_directory(memory: Memory, part: str, folders: list[str]) -> None:
    system = system_of(memory)
    found = volumes._read_data_folders(system, part, system.parts.pods(part)[0])
    assert [data_folder.folder for data_folder in found] == folders
    assert {data_folder.mount for data_folder in found} == {"/var/lib/redis"}


def test_container_statuses_of_all_workloads_are_read(memory: Memory) -> None:
    lives = restarts.read_container_snapshot(system_of(memory))
    assert len(lives.containers) == len(PROFILE.entries)
    assert lives.desired["redis"] == 1
    assert restarts.kept_running_since(lives).matches(lives)
    memory.objects["pods"] = [body for body in memory.objects["pods"] if body["metadata"]["name"] != "nginx-0"]
    with raises_explained(Unknown, headline="nginx has no pod"):
        restarts.read_container_snapshot(system_of(memory))
