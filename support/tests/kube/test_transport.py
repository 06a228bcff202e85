"""Calls tolerate a distant, busy or replaced API server, and never retry a request that may have had an effect."""

import subprocess
import sys
import time
from types import SimpleNamespace
from unittest.mock import MagicMock

import pytest

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.stops import StopMarker, TrippedCondition
from holdfast.base.waiting import is_cluster_connection_error
from holdfast.faults.stop import StopMonitor, Stopped
from holdfast.kube import ApiError, Cluster, Unreachable, connecting, transport
from holdfast.kube.errors import NotKubernetes, TruncatedResponse, refusal_for
from support.tests.fakes.small_api import small_api

CALLS = {
    "get": lambda cluster: cluster.get("pods", "db-0", "shop"),
    "logs": lambda cluster: cluster.logs("shop", "db-0"),
    "review": lambda cluster: cluster.allowed("get", "pods"),
    "create": lambda cluster: cluster.create("pods", {}, "shop"),
    "evict": lambda cluster: cluster.evict("db-0", "shop"),
    "exec": lambda cluster: cluster.exec("shop", "db-0", ["true"]),
    "proxied GET": lambda cluster: cluster.proxy("shop", "db-0", 80, "GET", "/"),
    "proxied POST": lambda cluster: cluster.proxy("shop", "db-0", 80, "POST", "/", {}),
}


def answering(status, *headers):
    head = "\r\n".join([f"HTTP/1.1 {status} Upset", *headers, "Content-Length: 5", "", ""])
    return lambda handler: handler.wfile.write(f"{head}later".encode())


def closing(handler):
    handler.close_connection = True


def cutting(handler):
    handler.wfile.write(b"HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\n{")
    closing(handler)


@pytest.fixture(scope="module")
def server():
    with small_api() as served:
        yield served


@pytest.fixture
def api(server):
    server.handler_overrides.clear()
    return server


@pytest.fixture
def kubeconfig(api, tmp_path):
    return api.write_kubeconfig(tmp_path, {"token": "good"})


@pytest.fixture
def cluster(api, kubeconfig):
    connected = Cluster.connect(kubeconfig, None)
    api.seen.clear()
    return connected


@pytest.fixture
def pauses(monkeypatch):
    asked = []
    monkeypatch.setattr(transport, "SYSTEM_CLOCK", SimpleNamespace(sleep=asked.append))
    return asked


@pytest.mark.parametrize("call", ["get", "logs", "review", "create", "exec"])
def test_a_throttled_call_is_retried_after_retry_after(api, cluster, pauses, call):
    api.handler_overrides += [answering(429, "Retry-After: 2"), answering(429)]
    CALLS[call](cluster)
    assert (pauses, len(api.seen)) == ([2, 1], 3)


@pytest.mark.parametrize(("call", "counts"), [("get", True), ("exec", True), ("proxied GET", False)])
def test_only_the_api_servers_own_time_can_make_a_poll_late(cluster, monkeypatch, call, counts):
    monkeypatch.setattr(transport, "timed_api_call", noted := MagicMock())
    CALLS[call](cluster)
    assert noted.called is counts


@pytest.mark.parametrize(("call", "after"), [("evict", 1), ("get", 600)])
def test_an_evictions_429_and_one_beyond_the_deadline_are_raised(api, cluster, pauses, call, after):
    api.handler_overrides += [answering(429, f"Retry-After: {after}")]
    with pytest.raises(ApiError, match=r"TooManyRequests \(429\): later") as raised:
        CALLS[call](cluster)
    assert (pauses, len(api.seen), is_cluster_connection_error(raised.value)) == ([], 1, True)


@pytest.mark.parametrize("status", [429, 503, 302])
def test_a_pods_response_causes_no_retry_or_redirect(api, cluster, status):
    api.handler_overrides += [answering(status, "Retry-After: 1", "Location: /version")]
    assert (CALLS["proxied GET"](cluster), len(api.seen)) == ((status, b"later"), 1)


@pytest.mark.parametrize(
    ("call", "upset"), [("get", closing), ("logs", cutting), ("review", closing), ("proxied GET", closing)]
)
def test_a_read_is_repeated_once_on_a_closed_connection(api, cluster, call, upset):
    api.handler_overrides += [upset]
    CALLS[call](cluster)
    api.handler_overrides += [upset, upset]
    with pytest.raises(Unreachable):
        CALLS[call](cluster)
    assert len(api.seen) == 4


@pytest.mark.parametrize("upset", [closing, cutting])
@pytest.mark.parametrize("call", ["create", "evict", "exec", "proxied POST"])
def test_a_write_that_may_have_been_applied_is_not_repeated(api, cluster, call, upset):
    api.handler_overrides += [upset]
    with pytest.raises(ApiError):
        CALLS[call](cluster)
    assert len(api.seen) == 1


@pytest.mark.parametrize("status", [500, 502, 503, 504])
@pytest.mark.parametrize("call", ["get", "review"])
def test_a_read_is_repeated_three_times_after_a_server_error(api, cluster, pauses, call, status):
    api.handler_overrides += [answering(status)] * 3
    CALLS[call](cluster)
    assert (len(api.seen), sum(pauses)) == (4, 2)
    api.handler_overrides += [answering(status)] * 4
    with pytest.raises(ApiError, match=str(status)):
        CALLS[call](cluster)


@pytest.mark.parametrize("call", ["create", "evict", "logs"])
def test_other_calls_are_repeated_only_after_an_etcd_election(api, cluster, pauses, call):
    def failing(message):
        return lambda handler: handler._answer(500, {"kind": "Status", "message": message})

    def succeeding(handler):
        handler._answer(200, {})

    api.handler_overrides += [failing("etcdserver: leader changed"), succeeding]
    CALLS[call](cluster)
    api.handler_overrides += [failing("etcdserver: request timed out")]  # such a write may have been applied
    with pytest.raises(ApiError, match="timed out"):
        CALLS[call](cluster)
    assert len(api.seen) == 3


@pytest.mark.parametrize("status", [200, 403, 404])
def test_a_proxys_html_page_is_neither_a_missing_permission_nor_a_missing_object(api, cluster, status):
    page = f"HTTP/1.1 {status} Hello\r\nContent-Length: 6\r\n\r\n<html>".encode()
    api.handler_overrides += [lambda handler: handler.wfile.write(page)]
    with pytest.raises(NotKubernetes) as raised:
        CALLS["get"](cluster)
    assert refusal_for(raised.value).exit_code == ExitCode.NO_PLATFORM


def test_a_truncated_response_from_a_pod_raises_an_error(api, cluster):
    api.handler_overrides += [cutting]
    with pytest.raises(TruncatedResponse):
        CALLS["proxied GET"](cluster)


def test_a_server_that_throttles_the_first_call_is_called_busy(api, kubeconfig):
    api.handler_overrides += [answering(429, "Retry-After: 600")]
    with pytest.raises(Refusal, match=r"is too busy.*HOLDFAST_PATIENCE"):
        Cluster.connect(kubeconfig, None)


def test_a_slow_server_is_announced_and_its_latency_added_to_each_timeout(api, kubeconfig, monkeypatch, capfd):
    def late(seconds):
        return lambda handler: time.sleep(seconds) or handler._answer(200, {})

    monkeypatch.setattr(connecting, "_ANNOUNCE_AFTER_S", 0.0)
    api.handler_overrides += [late(1.0), late(0.02)]
    cluster = Cluster.connect(kubeconfig, None)
    assert f"waiting up to 15 s for the API server at {api.url}" in capfd.readouterr().err
    assert cluster.proxy("shop", "db-0", 80, "GET", "/", within=0.001) == (200, b"{}")


@pytest.mark.process
def test_the_package_is_not_imported_before_a_cluster_is_needed():
    code = "import sys, holdfast.kube, holdfast.kube.quantities; print('kubernetes' in sys.modules)"
    assert subprocess.run([sys.executable, "-c", code], capture_output=True, text=True).stdout == "False\n"


@pytest.mark.parametrize("body", ["no way", ["no way"], {"details": {"causes": ["no way"]}}])
def test_a_gateways_own_json_is_an_api_error(api, cluster, pauses, body):
    api.handler_overrides += [lambda handler: handler._answer(502, body)] * 4
    with pytest.raises(ApiError, match=r"\(502\): .*no way"):
        CALLS["get"](cluster)


def test_a_throttled_fault_is_not_repeated_after_a_stop_condition_has_tripped(api, cluster, tmp_path, monkeypatch):
    watch = StopMonitor(StopMarker(tmp_path))
    trip = SimpleNamespace(sleep=lambda _: watch._handle_trip(watch._state, TrippedCondition("errors", "", 0)))
    monkeypatch.setattr(transport, "SYSTEM_CLOCK", trip)
    api.handler_overrides += [answering(429)]
    with pytest.raises(Stopped), watch.injecting(MagicMock(seconds=0), cluster) as gated:
        gated.create("pods", {}, "shop")
    assert len(api.seen) == 1
    api.handler_overrides += [answering(429)]
    assert cluster.create("pods", {}, "shop")  # a revert still waits its turn
