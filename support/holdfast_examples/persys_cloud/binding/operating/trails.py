"""What customers and intruders have done, as the logs of all parts must tell it."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass

from holdfast import HttpRequest, World
from holdfast_examples.common.binding.doors import demand_open
from holdfast_examples.common.binding.log_checks import ExpectedLogs, LogFormat, LoggedRequest
from holdfast_examples.common.binding.rejections import RequestBatch
from holdfast_examples.persys_cloud.binding.access import certificates, github, signatures
from holdfast_examples.persys_cloud.binding.checks import Check, count_from_now, moment_of
from holdfast_examples.persys_cloud.binding.cloud import cloud_of
from holdfast_examples.persys_cloud.binding.operating.order_flow import ORDER
from holdfast_examples.persys_cloud.binding.records import Record
from holdfast_examples.persys_cloud.binding.settings import AGENT, GATEWAY, PROGRAMS, SCHEDULER
from holdfast_examples.persys_cloud.binding.workloads import kinds, mishaps, ordering, sights

_FORMAT = LogFormat(
    own=PROGRAMS,
    jobs={},
    titles={},
    fields=("ts", "level", "service", "pod", "version", "event", "msg"),
    levels=frozenset({"DEBUG", "INFO", "WARNING", "ERROR"}),
    further_fields=lambda _, event: ("method", "path", "status", "request_id") if event == "request" else (),
    other_lines={AGENT: re.compile(r'time="|Trying to pull')},  # of the engine beside it
)
# What is told of an order that was repaired, in this order.
_COURSE = (
    (SCHEDULER, "placed"),
    (SCHEDULER, "handover"),
    (AGENT, "task_started"),
    (AGENT, "task_finished"),
    (SCHEDULER, "repair"),
)
_CLOCKS_S = 0.05  # by which the clocks of two machines may differ
_UNUSABLE = "a number with spaces, and $igns"
_IN_ORDER = Check("each step after the one before, and no error", "The logs do not tell what has happened to an order")


def order_three_ways(world: World) -> ExpectedLogs:
    """One order is accepted, one is refused, and one is lost on its server and repaired."""
    demand_open(world.installation.profile, "cloud_telemetry")
    cloud = cloud_of(world)
    accepted, repaired = kinds.web_server(cloud), kinds.web_server(cloud)
    ordering.have(world, [repaired, accepted])
    refused = cloud.ask(cloud.gateway.to("POST", ORDER, kinds.plain(cloud, image=None)))
    mishaps.happen(world, "deleted")
    sights.await_goals(world, [repaired])
    done = {SCHEDULER: frozenset({"order_accepted"}), AGENT: frozenset({"task_finished"})}
    requests = {
        "an accepted order": LoggedRequest(accepted.answers[0].sent_id, PROGRAMS, done),
        "a refused order": LoggedRequest(
            refused.sent_id, (GATEWAY, SCHEDULER), {SCHEDULER: frozenset({"order_refused"})}
        ),
        "a repaired order": LoggedRequest(repaired.answers[0].sent_id, PROGRAMS, {SCHEDULER: frozenset({"repair"})}),
    }
    return ExpectedLogs(_FORMAT, requests, HttpRequest.trace_id_for(refused.sent_id), {}, dict.fromkeys(PROGRAMS, ""))


@dataclass(frozen=True, slots=True)
class Trail:
    """Part -> its lines since the scenario began, and the number of the order that was repaired."""

    lines: Mapping[str, Sequence[Record]]
    number: str

    def complaints(self) -> Iterator[str]:
        """Which step is missing or too early, and every error."""
        last = 0.0
        for part, event in _COURSE:
            found = [one for one in self.lines[part] if (one.get("request_id"), one["event"]) == (self.number, event)]
            if not found:
                yield f"the {part} does not tell {event} under the number of the order"
            elif (moment := moment_of(found[0]["ts"])) < last - _CLOCKS_S:
                yield f"{event} is told before what leads to it"
            else:
                last = moment
        for part, lines in self.lines.items():
            yield from (f"the {part} has logged an error: {one['msg']}" for one in lines if one["level"] == "ERROR")


def look(world: World) -> Trail:
    """Of the workload that the scenario speaks of."""
    cloud = cloud_of(world)
    return Trail({part: cloud.lines(part) for part in PROGRAMS}, cloud.it.answers[0].sent_id)


def demand_in_order(world: World, limit: float) -> None:
    """Raises Broken unless the logs tell the whole course of the order, `limit` seconds from now."""
    count_from_now(world)
    _IN_ORDER.within(world, limit, lambda: look(world).complaints())


def ask_with_unusable_number(world: World) -> RequestBatch:
    """For the list of workloads."""
    demand_open(world.installation.profile, "cloud_telemetry")
    cloud = cloud_of(world)
    numbers = dict.fromkeys(("X-Request-ID", "X-Correlation-ID"), _UNUSABLE)
    return RequestBatch(
        "A request with an unusable number", [cloud.ask(cloud.gateway.to("GET", "/workloads", headers=numbers))]
    )


def use_every_secret(world: World) -> ExpectedLogs:
    """A customer's secret reaches a container, a person signs in, and somebody is refused in each way."""
    cloud = cloud_of(world)
    ordering.have(world, [order := kinds.with_every_setting(cloud)])
    used = {order.body["envVars"]["API_KEY"]: "secret of a customer"}
    if cloud.own.github_standin:
        used[github.sign_in(cloud).token] = "token"
        github.ask_with(world, "a forged sign-in")
    certificates.PRETENCES["orders at the gateway"](world, "an expired certificate")
    certificates.PRETENCES["orders directly at a scheduler"](world, certificates.OF_A_CUSTOMER)
    for send in signatures.FORGED.values() if cloud.own.signed_messages else ():
        send(world, [{"mistake": "no signature"}, {"mistake": "a wrong key"}])
    return ExpectedLogs(_FORMAT, {}, "", used | dict(github.secrets_of(cloud)))
