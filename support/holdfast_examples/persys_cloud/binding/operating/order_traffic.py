"""Background traffic: customers who keep ordering and reading workloads during a fault."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass

from holdfast import expect
from holdfast.plugin.traffic import (
    MAX_PROBE_RUN_S,
    Attempt,
    HttpProbe,
    ProbePlan,
    ResponsePattern,
    Traffic,
    TrafficSpec,
    WriteProbe,
)
from holdfast_examples.common.binding.capabilities import require_capabilities
from holdfast_examples.common.binding.responses import has_http_status
from holdfast_examples.persys_cloud.binding.checks import CloudCheck
from holdfast_examples.persys_cloud.binding.cloud import ORDER_NAME, Cloud
from holdfast_examples.persys_cloud.binding.tls_requests import RESPONSE_TIMEOUT_S

ORDER_PATH = "/workloads/schedule"
# Every order becomes a container, and a node can start only a few per second. So each order is sent many times.
# That measures availability to a twentieth of a second, and shows that no order is executed twice.
_ORDERS_PER_S = 20
_REPEATS = 30  # gives two new orders every three seconds
_SLOWDOWN = 4  # of both, on other servers: the published product's agent starts a process for every repeated order
_MIN_SUCCESSES = 40  # before and after a fault: two seconds of traffic
_MIN_REQUESTS_IN_RELEASE = 1500  # 30 seconds of traffic
_DISTINCT_ORDERS = 130  # fit on two servers; after that, the ids repeat from the start
# Requests per second, fifty in total.
_NEW_CONNECTION_RATE, _KEEP_ALIVE_RATE, _SLOW_UPLOAD_RATE = 10.0, 35.0, 5.0
_SLOW_UPLOAD_S = 1.0
# With these error codes, the order was definitely not executed. After any other failure, it may have been.
_NOT_EXECUTED_CODES = ("store_unavailable", "scheduler_unavailable", "no_nodes", "starting")
_REJECTIONS = (
    ResponsePattern(400, 499),
    *(ResponsePattern(503, 503, "error.code", code) for code in _NOT_EXECUTED_CODES),
)
_TITLES = {"orders": "orders", "new": "new connections", "kept": "kept connections", "slow": "orders on slow lines"}


@dataclass(slots=True)
class OrderTraffic(Traffic):
    """Traffic that consists of orders. Successive attempts cycle through the workload ids in `ids`."""

    ids: Sequence[str] = ()

    def by_workload(self) -> dict[str, list[Attempt]]:
        """Return all attempts so far, grouped by the id of the workload that they ordered."""
        by_id: dict[str, list[Attempt]] = {}
        for attempt in self.attempts(self.leading):
            by_id.setdefault(self.ids[attempt.seq % len(self.ids)], []).append(attempt)
        return by_id


def _order_body(cloud: Cloud, workload_id: str) -> dict[str, str]:
    """Return the JSON body of an order for a web server."""
    return {"id": workload_id, "name": ORDER_NAME, "type": "docker-container", "image": cloud.own.web_image}


def _place_trial_order(cloud: Cloud) -> dict[str, str]:
    """Send one order to check that ordering works, and return its body. Raise Broken if it is not accepted."""
    body = _order_body(cloud, cloud.new_id())
    response = cloud.send_request(cloud.gateway.build_request("POST", ORDER_PATH, body))
    headline = "An order was not accepted, although no fault was injected"
    CloudCheck("every gateway using a ready scheduler", headline).assert_now(
        () if response.status == 200 else cloud.discovery_problems()
    )
    expect(response, has_http_status(200), headline)
    return body


def _start_order_traffic(cloud: Cloud) -> Traffic:
    """Start a probe that keeps ordering workloads, and sends each order many times."""
    _place_trial_order(cloud)
    slowdown = 1 if cloud.own.example_servers else _SLOWDOWN
    ids = []
    for _ in range(_DISTINCT_ORDERS):
        ids += [cloud.new_id()] * (_REPEATS // slowdown)
    gateway = cloud.gateway
    probe = WriteProbe(
        "orders",
        _ORDERS_PER_S / slowdown,
        [gateway.base + ORDER_PATH],
        {},
        _order_body(cloud, "{id}"),
        {},
        placeholders={"id": ids},
        expect_status=(200,),
        rejected=_REJECTIONS,
        within=RESPONSE_TIMEOUT_S,
        tls=gateway.tls,
    )
    run = cloud.observer.start(ProbePlan([probe], MAX_PROBE_RUN_S, spares="always"))
    successes = _MIN_SUCCESSES // slowdown
    spec = TrafficSpec(
        titles=_TITLES, writes_noun="orders", min_successes=successes, min_requests_since_fault=successes
    )
    return OrderTraffic(run, "", probe.name, specification=spec, ids=ids)


def _start_mixed_traffic(cloud: Cloud) -> Traffic:
    """Start probes that read a workload over new and keep-alive connections, and upload its order slowly."""
    require_capabilities(cloud.profile, "workload_routes")
    body, gateway = _place_trial_order(cloud), cloud.gateway
    urls, expected_fields = [f"{gateway.base}/workloads/{body['id']}"], {"id": body["id"]}
    probes = [
        HttpProbe("new", _NEW_CONNECTION_RATE, urls, expect_fields=expected_fields, tls=gateway.tls),
        HttpProbe("kept", _KEEP_ALIVE_RATE, urls, expect_fields=expected_fields, tls=gateway.tls, keep_alive=True),
        HttpProbe(
            "slow",
            _SLOW_UPLOAD_RATE,
            [gateway.base + ORDER_PATH],
            method="POST",
            json=body,
            sending_s=_SLOW_UPLOAD_S,
            tls=gateway.tls,
        ),
    ]
    run = cloud.observer.start(ProbePlan(probes, MAX_PROBE_RUN_S, spares="always"))
    spec = TrafficSpec(titles=_TITLES, min_successes=_MIN_SUCCESSES, min_requests_in_release=_MIN_REQUESTS_IN_RELEASE)
    return Traffic(run, "", probes[0].name, specification=spec)


TRAFFIC_BY_ACTIVITY: Mapping[str, Callable[[Cloud], Traffic]] = {
    "ordering workloads": _start_order_traffic,
    "reading and ordering workloads, some over long-lived or slow connections": _start_mixed_traffic,
}
