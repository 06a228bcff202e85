"""Customers who go on ordering, or using the cloud, while something breaks."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass

from holdfast import expect
from holdfast.plugin.traffic import (
    LONGEST_S,
    Attempt,
    HttpProbe,
    ProbePlan,
    ResponsePattern,
    Traffic,
    TrafficSpec,
    WriteProbe,
)
from holdfast_examples.common.binding.doors import demand_open
from holdfast_examples.common.binding.responses import answered
from holdfast_examples.persys_cloud.binding.checks import Check
from holdfast_examples.persys_cloud.binding.cloud import Cloud
from holdfast_examples.persys_cloud.binding.tls_requests import ANSWER_S

ORDER = "/workloads/schedule"
# Every order becomes a container, and a machine starts only a few in a second. So each is sent again and again:
# that shows to a twentieth of a second when orders are taken, and that none is carried out twice.
_RATE, _TIMES = 20, 30  # orders a second, and how often each is sent: two in three seconds are new
_NEEDED, _IN_RELEASE = 40, 1500  # accepted before and after a failure: two seconds; requests, as promised
_NEW = 130  # orders, which two servers have room for; then the first ones are sent again
# Requests a second, fifty in all, and the seconds for which one on a slow line is on its way.
_ON_NEW, _ON_KEPT, _ON_SLOW, _SENDING_S = 10.0, 35.0, 5.0, 1.0
# What surely was not carried out; any other failure leaves it open.
_SURE = ("store_unavailable", "scheduler_unavailable", "no_nodes", "starting")
_REFUSED = (ResponsePattern(400, 499), *(ResponsePattern(503, 503, "error.code", code) for code in _SURE))
_TITLES = {"orders": "orders", "new": "new connections", "kept": "kept connections", "slow": "orders on slow lines"}


@dataclass(slots=True)
class Orders(Traffic):
    """Traffic of orders; `ids` has the id that each attempt sends, in turn."""

    ids: Sequence[str] = ()

    def by_workload(self) -> dict[str, list[Attempt]]:
        """All attempts so far, by what they have ordered."""
        found: dict[str, list[Attempt]] = {}
        for one in self.attempts(self.leading):
            found.setdefault(self.ids[one.seq % len(self.ids)], []).append(one)
        return found


def _body(cloud: Cloud, name: str) -> dict[str, str]:
    return {"id": name, "name": "acceptance test", "type": "docker-container", "image": cloud.own.web_image}


def _first(cloud: Cloud) -> dict[str, str]:
    """An order that was accepted. Raises Broken, with the cause, where none is."""
    demand_open(cloud.profile, "answer_fields")
    answer = cloud.ask(cloud.gateway.to("POST", ORDER, body := _body(cloud, cloud.new_id())))
    reason = "Nothing was broken on purpose, but an order is not accepted"
    Check("a scheduler that is there", reason).now(() if answer.status == 200 else cloud.astray())
    expect(answer, answered(200), reason)
    return body


def _order(cloud: Cloud) -> Traffic:
    _first(cloud)
    ids, way = [name for _ in range(_NEW) for name in [cloud.new_id()] * _TIMES], cloud.gateway
    probe = WriteProbe(
        "orders",
        _RATE,
        [way.base + ORDER],
        {},
        _body(cloud, "{id}"),
        {"id": "workloadId"},
        placeholders={"id": ids},
        expect_status=(200,),
        rejected=_REFUSED,
        within=ANSWER_S,
        tls=way.tls,
    )
    run = cloud.observer.start(ProbePlan([probe], LONGEST_S, spares="always"))
    spec = TrafficSpec(titles=_TITLES, writes_noun="orders", min_successes=_NEEDED, min_requests_since_fault=_NEEDED)
    return Orders(run, "", probe.name, specification=spec, ids=ids)


def _use(cloud: Cloud) -> Traffic:
    demand_open(cloud.profile, "workload_routes")
    body, way = _first(cloud), cloud.gateway
    page, shown = [f"{way.base}/workloads/{body['id']}"], {"id": body["id"]}
    probes = [
        HttpProbe("new", _ON_NEW, page, expect_fields=shown, tls=way.tls),
        HttpProbe("kept", _ON_KEPT, page, expect_fields=shown, tls=way.tls, keep_alive=True),
        HttpProbe("slow", _ON_SLOW, [way.base + ORDER], method="POST", json=body, sending_s=_SENDING_S, tls=way.tls),
    ]
    run = cloud.observer.start(ProbePlan(probes, LONGEST_S, spares="always"))
    spec = TrafficSpec(titles=_TITLES, min_successes=_NEEDED, min_requests_in_release=_IN_RELEASE)
    return Traffic(run, "", probes[0].name, specification=spec)


DOING: Mapping[str, Callable[[Cloud], Traffic]] = {
    "ordering workloads": _order,
    "reading and ordering workloads, some over long-lived or slow connections": _use,
}
