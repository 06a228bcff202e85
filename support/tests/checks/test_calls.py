"""Faults and call counts between services, through a real HAProxy, and traces in Jaeger's format."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from types import SimpleNamespace
from typing import Any

import pytest
from hamcrest import equal_to, has_property

from holdfast.base.errors import Unknown
from holdfast.base.waiting import eventually
from holdfast.checks.calls import proxy_faults
from holdfast.checks.calls.call_counts import count_calls, was_called
from holdfast.checks.calls.order import describe_blocked_requests, describe_sequential_calls
from holdfast.checks.calls.proxy import find_proxy
from holdfast.checks.calls.traces import TraceSpan, is_complete_trace, read_spans
from holdfast.faults.base import FaultRunner
from holdfast.faults.guards import Guards
from holdfast.faults.intents import InContainer, read_all
from holdfast.faults.proof import FaultFailed
from holdfast.observer.clients.http import trace_id, traceparent
from holdfast.scenario import incident
from holdfast.verdicts.attempts import Attempt
from support.tests.explained import raises_explained
from support.tests.fakes.proxy_fake import CUT, NOTHING, PRICE, STOCK, ProxyCluster, running_proxy
from support.tests.marks import marks_tests
from support.tests.patience import HUNG_S

VICTIMS = {victim.name: victim for victim in proxy_faults.victims([STOCK, PRICE])}


class Scene:
    """A scenario's world with the real runner of faults, and without customers."""

    def __init__(self, cluster: ProxyCluster) -> None:
        self.installation = cluster.installation
        self.clean_ups: list[Callable[[], None]] = []
        self.aftermath: Callable[[float], Sequence[str]] = lambda _: ()
        self.runner = FaultRunner(cluster.as_cluster(), Guards(cluster.as_cluster(), "run"), "run")

    def register(self, _: str, action: Callable[[], None], **__: bool) -> None:
        self.clean_ups.append(action)

    def eventually(self, observe: Any, matcher: Any, _: float, reason: str, **__: Any) -> Any:
        return eventually(observe, matcher, 0.5, reason, retrying=(Unknown,))


@pytest.fixture(scope="module")
@marks_tests("process")
def running(tmp_path_factory: pytest.TempPathFactory) -> Iterator[ProxyCluster]:
    with running_proxy(tmp_path_factory.mktemp("proxy")) as cluster:
        yield cluster


@pytest.fixture
def scene(running: ProxyCluster, monkeypatch: pytest.MonkeyPatch) -> Iterator[Any]:
    scene = Scene(running)

    def inject_fault(_: Any, fault: Any, aftermath: Callable[[float], Sequence[str]]) -> None:
        scene.aftermath = aftermath
        scene.runner.inject(fault, alongside=bool(scene.runner.open))

    def injector(_: Any) -> SimpleNamespace:
        return SimpleNamespace(active_injections=scene.runner.open, end=scene.runner.end)

    monkeypatch.setattr(incident, "inject", inject_fault)
    monkeypatch.setattr(proxy_faults, "injector", injector)
    yield scene
    scene.runner.end_all()


@pytest.mark.parametrize(
    ("trouble", "status"),
    [
        ("fails", 500),
        ("cannot be reached", 503),
        ("hangs", NOTHING),
        ("closes the connection", CUT),
        ("breaks off its answer", 200),
    ],
)
def test_calls_fail_until_the_fault_ends(running: ProxyCluster, scene: Any, trouble: str, status: int) -> None:
    VICTIMS[f"the {PRICE}"].inject_timed(scene, trouble, 20)
    running.asked.clear()
    within = 0.5 if status == NOTHING else HUNG_S
    assert [running.call(PRICE, "/price", within=within), running.call(STOCK, "/stock")] == [status, 200]
    assert running.asked == ["/stock"]
    scene.runner.end_all()
    assert running.call(PRICE) == 200


def test_a_repaired_service_that_nobody_calls_is_the_cause(running: ProxyCluster, scene: Any) -> None:
    VICTIMS[f"the {PRICE}"].inject_timed(scene, "fails", 20)
    assert running.call(PRICE) == 500
    scene.clean_ups[0]()  # content: the log has the call
    scene.runner.end_all()
    assert scene.aftermath(8) == [f"the repaired {PRICE} was still not called after 8 s"]
    assert running.call(PRICE, request="r-later") == 200
    eventually(lambda _: scene.aftermath(8), equal_to([]), HUNG_S, "The log must have the call")


@pytest.mark.parametrize(
    ("what", "loss", "status", "reached"),
    [
        ("answer of", "is lost", 502, True),
        ("call to", "fails on the way", 502, False),
        ("call to", "is refused", 503, False),
        ("call to", "is cut off", CUT, False),
    ],
)
def test_only_the_next_call_is_hit(
    running: ProxyCluster, scene: Any, what: str, loss: str, status: int, reached: bool
) -> None:
    VICTIMS[f"the next {what} the {PRICE}"].inject_one_off(scene, loss)
    running.asked.clear()
    assert [running.call(PRICE, "/first"), running.call(PRICE, "/second")] == [status, 200]
    assert ("/first" in running.asked) == reached
    scene.clean_ups[0]()  # content: a call was hit


def test_two_services_are_disturbed_at_once_and_the_janitor_can_end_both(running: ProxyCluster, scene: Any) -> None:
    proxy_faults.delay(scene, STOCK, 0.2, 20)
    proxy_faults.inject_call_fault(scene, PRICE, "kind=status,arg=500,match=/one", 20)
    started = time.monotonic()
    assert running.call(STOCK) == 200
    assert time.monotonic() - started >= 0.2
    assert [running.call(PRICE, path) for path in ("/one", "/other")] == [500, 200]
    for remedy in [remedy for intent in read_all(running.as_cluster()) for remedy in intent.remedies]:
        assert isinstance(remedy, InContainer)
        assert running.exec(remedy.namespace, remedy.pod, remedy.command).code == 0
    assert running.call(PRICE, "/one") == 200


def test_a_second_fault_for_a_service_replaces_the_first(running: ProxyCluster, scene: Any) -> None:
    VICTIMS[f"the {PRICE}"].inject_timed(scene, "fails", 20)
    VICTIMS[f"the {PRICE}"].inject_timed(scene, "cannot be reached", 20)
    assert (running.call(PRICE), len(scene.runner.open)) == (503, 1)


def test_a_fault_that_affected_no_call_is_inconclusive(scene: Any) -> None:
    VICTIMS[f"the {PRICE}"].inject_timed(scene, "fails", 20)
    with raises_explained(Unknown, context=f"the {PRICE} was not called.*fault was active"):
        scene.clean_ups[0]()


def test_a_proxy_that_knows_no_such_service_is_noticed(running: ProxyCluster, scene: Any) -> None:
    proxy = find_proxy(running.installation)
    with raises_explained(Unknown, headline="no route.*gateway.*stock service and"):
        proxy.route("gateway")
    fault = replace(proxy, routes={"gateway": "unknown"}).build_fault("gateway", "kind=cut", 20)
    with pytest.raises(FaultFailed, match="must apply the fault"):
        scene.runner.inject(fault, within=0.1)


def test_a_service_that_had_to_wait_for_another_one_is_named(running: ProxyCluster, scene: Any) -> None:
    proxy, expected = find_proxy(running.installation), [f"the {PRICE} was only called when the {STOCK} had answered"]
    proxy_faults.delay(scene, STOCK, 0.2, 20)
    running.call(STOCK, request="in-turn")
    running.call(PRICE, request="in-turn")
    eventually(
        lambda _: describe_sequential_calls(proxy, ["in-turn"]),
        equal_to(expected),
        HUNG_S,
        "The calls must be in the log",
    )
    proxy_faults.delay(scene, STOCK, 2.0, 20)
    with ThreadPoolExecutor() as pool:
        assert list(pool.map(lambda service: running.call(service, request="at-once"), (STOCK, PRICE))) == [200, 200]
    scene.runner.end_all()
    running.call(STOCK, request="last")
    eventually(lambda _: proxy.calls(STOCK)[-1]["request_id"], equal_to("last"), HUNG_S, "The calls must be in the log")
    assert describe_sequential_calls(proxy, ["at-once"]) == []


@pytest.mark.parametrize(("calls", "waited", "named"), [(1, 3.0, True), (10, 3.0, False), (1, 0.1, False)])
def test_a_service_that_blocks_unrelated_requests_is_named(
    running: ProxyCluster, calls: int, waited: float, named: bool
) -> None:
    attempts = [Attempt("looks", at, at, at, at + (waited if at >= 10 else 0.1), "ok") for at in range(15)]
    hung: Any = SimpleNamespace(
        fault_started_at=10.0,
        injection=SimpleNamespace(fault=find_proxy(running.installation).build_fault(PRICE, "kind=hang", 20)),
        traffic=SimpleNamespace(leading="looks", attempts=lambda _: attempts),
    )
    proxy: Any = SimpleNamespace(calls=lambda *_: [{"fault": "-"}] * calls)
    assert describe_blocked_requests(proxy, hung, 2.0) == (
        [f"3 requests that do not need the {PRICE} waited for it"] if named else []
    )


def test_calls_are_counted_for_each_request(running: ProxyCluster) -> None:
    for request in ("counted-1", "counted-2", "counted-2"):
        running.call(STOCK, request=request)
    proxy, requests = find_proxy(running.installation), ["counted-1", "counted-2"]
    all_of_them: Any = has_property("by_request", {"counted-1": 1, "counted-2": 2})
    counted = eventually(lambda _: count_calls(proxy, STOCK, requests), all_of_them, HUNG_S, "Calls must be in the log")
    assert was_called(1).complaints(counted) == [f"more than 1 calls to the {STOCK} for counted-2: 2"]
    assert was_called(0).matches(count_calls(proxy, PRICE, requests))
    with raises_explained(Unknown, headline="no request.*ID.*answered"):
        count_calls(proxy, STOCK, [])
    running.call(PRICE, request="")
    with raises_explained(Unknown, headline="call.*no request ID"):
        eventually(lambda _: count_calls(proxy, PRICE, requests), was_called(1), HUNG_S, "The call must be in the log")


def span(name: str, parent: str, service: str, start: int, duration: int, **tags: str) -> dict[str, Any]:
    """A span as Jaeger tells it, times in milliseconds."""
    return {
        "spanID": name,
        "operationName": name,
        "references": [{"refType": "CHILD_OF", "traceID": "t", "spanID": parent}],
        "startTime": 1_700_000_000_000_000 + start * 1000,
        "duration": duration * 1000,
        "tags": [{"key": key.replace("_", "."), "type": "string", "value": value} for key, value in tags.items()],
        "processID": service,
    }


def trace(*spans: dict[str, Any]) -> list[TraceSpan]:
    return read_spans(
        {
            "spans": spans,
            "processes": {raw_span["processID"]: {"serviceName": raw_span["processID"]} for raw_span in spans},
        }
    )


PAGE = span("page", "suite", "gateway", 0, 100, span_kind="server")
CALL = span("call", "page", "gateway", 10, 50, span_kind="client")
LOOK = span("look", "call", "stock", 12, 40, span_kind="server")
QUERY = span("query", "look", "stock", 13, 30, span_kind="client", db_system="postgresql")


@pytest.mark.parametrize(
    ("spans", "complaint"),
    [
        ([PAGE, CALL, LOOK, QUERY], ""),
        ([PAGE], "only gateway is in the trace"),
        ([PAGE, CALL], "there is no span of the service that was called by call of gateway"),
        ([CALL, LOOK, {**QUERY, "references": []}], "the trace has no single root"),
        ([PAGE, CALL, {**LOOK, "duration": 200_000}], "look of stock lies outside its parent span call of gateway"),
    ],
)
def test_a_trace_shows_each_service_that_was_called(spans: list[dict[str, Any]], complaint: str) -> None:
    message = "; ".join(is_complete_trace().complaints(trace(*spans)))
    assert complaint in message
    assert bool(complaint) == bool(message)


def test_a_trace_is_found_by_the_id_of_its_request() -> None:
    assert traceparent("r-1").split("-")[1] == trace_id("r-1") != trace_id("r-2")
