"""The cluster client, tested with a transport that records its requests."""

from __future__ import annotations

import json
import re
from collections.abc import Mapping
from datetime import UTC, datetime, timedelta
from typing import Any

import pytest

from holdfast.base.paths import examples_dir
from holdfast.kube import ApiError, Cluster, Conflict, Forbidden, NotFound
from holdfast.kube.clock import precise_timestamp
from holdfast.kube.errors import error_for
from holdfast.kube.kinds import kind_of, kind_of_object


class Recorder:
    """Answers what it was given, and remembers the questions."""

    def __init__(self, *answers: Any) -> None:
        self.answers = list(answers)
        self.asked: list[tuple[str, str, dict[str, Any], Any, str]] = []

    def send(self, method: str, path: str, query: Mapping[str, Any], body: Any, content: str, within: float) -> bytes:
        self.asked.append((method, path, {k: v for k, v in query.items() if v}, body, content))
        answer = self.answers.pop(0)
        if isinstance(answer, Exception):
            raise answer
        return answer if isinstance(answer, bytes) else json.dumps(answer).encode()

    def send_raw(self, method: str, path: str, body: bytes | None, within: float) -> tuple[int, bytes]:
        self.asked.append((method, path, {}, body, ""))
        status, data = self.answers.pop(0)
        return int(status), bytes(data)

    def now(self) -> datetime:
        return datetime.now(UTC)


def client(*answers: Any) -> tuple[Cluster, Recorder]:
    recorder = Recorder(*answers)
    return Cluster(recorder, "here", "https://there"), recorder


@pytest.mark.parametrize(
    ("word", "namespace", "path"),
    [
        ("pods", "shop", "/api/v1/namespaces/shop/pods"),
        ("pods", None, "/api/v1/pods"),
        ("nodes", "ignored", "/api/v1/nodes"),
        ("leases", "shop", "/apis/coordination.k8s.io/v1/namespaces/shop/leases"),
        ("podmetrics", "shop", "/apis/metrics.k8s.io/v1beta1/namespaces/shop/pods"),
        ("example.org/v1/rings", "shop", "/apis/example.org/v1/namespaces/shop/rings"),
    ],
)
def test_each_kind_has_its_api_path(word: str, namespace: str | None, path: str) -> None:
    assert kind_of(word).path(namespace) == path


def test_a_namespaced_object_needs_a_namespace() -> None:
    with pytest.raises(ValueError, match="without a namespace"):
        kind_of("pods").path(None, "redis-0")


def test_an_unknown_kind_is_refused() -> None:
    with pytest.raises(ValueError, match='unknown kind "pod"'):
        kind_of("pod")


def test_the_resource_type_comes_from_api_version_and_kind() -> None:
    assert kind_of_object({"apiVersion": "apps/v1", "kind": "Deployment"}).plural == "deployments"
    route = {"apiVersion": "example.org/v1", "kind": "Route", "metadata": {"namespace": "a"}}
    assert kind_of_object(route).path("a", "x") == "/apis/example.org/v1/namespaces/a/routes/x"


def test_lists_carry_their_selectors() -> None:
    cluster, asked = client({"items": [{"a": 1}], "metadata": {"resourceVersion": "42"}})
    assert cluster.list("pods", "shop", "app=x", "status.phase=Running") == [{"a": 1}]
    assert asked.asked[0][2] == {"labelSelector": "app=x", "fieldSelector": "status.phase=Running"}


def test_an_empty_list_is_a_list() -> None:
    cluster, _ = client({"items": None, "metadata": {}})
    assert cluster.list("pods", "shop") == []


def test_each_patch_type_has_its_content_type() -> None:
    cluster, asked = client({}, {})
    cluster.patch("deployments", "django", [{"op": "remove"}], "shop", how="json")
    cluster.patch("deployments", "django", {"spec": {}}, "shop", subresource="scale")
    assert asked.asked[0][4] == "application/json-patch+json"
    assert asked.asked[1][1].endswith("/deployments/django/scale")
    assert asked.asked[1][4] == "application/merge-patch+json"


def test_apply_is_server_side_and_forces_conflicts() -> None:
    cluster, asked = client({})
    cluster.apply({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "a", "namespace": "shop"}})
    method, path, query, _, content = asked.asked[0]
    assert (method, path, content) == ("PATCH", "/api/v1/namespaces/shop/configmaps/a", "application/apply-patch+yaml")
    assert query == {"fieldManager": "holdfast", "force": "true"}


def test_writes_are_logged_as_mutations_and_reads_are_not() -> None:
    cluster, _ = client({}, {}, {"items": []}, {"status": {"allowed": True}})
    cluster.create("configmaps", {"metadata": {"name": "a"}}, "shop")
    cluster.delete("pods", "redis-0", "shop", grace=0)
    cluster.list("pods")
    cluster.allowed("delete", "pods", "shop")
    assert cluster.mutations == ["create configmaps a in shop", "delete pods redis-0 in shop"]


def test_deleting_a_missing_object_is_not_an_error() -> None:
    cluster, _ = client(NotFound(404, "NotFound", "gone"), Forbidden(403, "Forbidden", "no"))
    cluster.delete("pods", "a", "shop")
    with pytest.raises(Forbidden):
        cluster.delete("pods", "a", "shop")


@pytest.mark.parametrize(
    ("status", "kind"),
    [(404, NotFound), (409, Conflict), (403, Forbidden), (500, ApiError)],
)
def test_each_error_status_has_its_exception_class(status: int, kind: type[ApiError]) -> None:
    error = error_for(status, "Reason", "message")
    assert type(error) is kind
    assert str(status) in str(error)


def test_an_access_review_includes_group_and_subresource() -> None:
    cluster, asked = client({"status": {"allowed": False}})
    assert cluster.allowed("create", "pods", "shop", "exec") is False
    wanted = asked.asked[0][3]["spec"]["resourceAttributes"]
    place = {"namespace": "shop", "subresource": "exec", "name": ""}
    assert wanted == {"verb": "create", "group": "", "resource": "pods", **place}


def test_the_proxy_returns_any_status_of_the_pod() -> None:
    cluster, asked = client((503, b"away"))
    assert cluster.proxy("holdfast", "observer-x", 8088, "POST", "/ask", {"a": 1}) == (503, b"away")
    assert asked.asked[0][1] == "/api/v1/namespaces/holdfast/pods/observer-x:8088/proxy/ask"


def test_evict_uses_the_eviction_api() -> None:
    cluster, asked = client({"status": "Success"}, ApiError(429, "TooManyRequests", "budget"))
    cluster.evict("a", "shop")
    method, path, _, body, _ = asked.asked[0]
    assert (method, path) == ("POST", "/api/v1/namespaces/shop/pods/a/eviction")
    assert body["kind"] == "Eviction"
    assert cluster.mutations == ["evict pods a in shop"]
    with pytest.raises(ApiError) as refused:
        cluster.evict("b", "shop")
    assert refused.value.status == 429


_JUDGING = [
    "holdfast/scenario",
    "holdfast/stores",
    "holdfast/stores/common",
    "holdfast/journeys",
    "holdfast/verdicts",
    "holdfast/checks",
    "holdfast/faults",
    *(str(folder.relative_to(examples_dir().parent)) for folder in sorted(examples_dir().glob("*/binding"))),
]


@pytest.mark.parametrize("folder", [*_JUDGING, "holdfast/report/diagnostics.py"])
def test_cluster_timestamps_are_never_compared_with_the_local_clock(folder: str) -> None:
    place = examples_dir().parent / folder
    files = [place] if place.is_file() else list(place.rglob("*.py"))
    asking = [file.name for file in files if re.search(r"datetime\.now\(|\btime\.time\(", file.read_text())]
    assert files
    assert asking == []


@pytest.mark.parametrize(("ahead", "taken"), [(1.0, 0.0), (-1.0, 0.0), (60.0, 60.0), (-60.0, -60.0)])
def test_the_local_clock_is_used_only_if_it_agrees_with_the_clusters(ahead: float, taken: float) -> None:
    now = datetime.now(UTC)
    assert precise_timestamp(now + timedelta(seconds=ahead)) == pytest.approx(now.timestamp() + taken, abs=0.5)
