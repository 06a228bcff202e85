"""Generates valid and forged requests, and checks how they appear in the components' logs."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass

from holdfast import HttpRequest, World
from holdfast_examples.common.binding.capabilities import require_capabilities
from holdfast_examples.common.binding.log_checks import ExpectedLogs, LogFormat, LoggedRequest
from holdfast_examples.common.binding.rejections import RequestBatch
from holdfast_examples.persys_cloud.binding.access import certificates, github, signatures
from holdfast_examples.persys_cloud.binding.checks import CloudCheck, parse_timestamp, start_limit_timer
from holdfast_examples.persys_cloud.binding.cloud import cloud_of
from holdfast_examples.persys_cloud.binding.operating.order_traffic import ORDER_PATH
from holdfast_examples.persys_cloud.binding.records import Record
from holdfast_examples.persys_cloud.binding.settings import AGENT, GATEWAY, PROGRAMS, SCHEDULER
from holdfast_examples.persys_cloud.binding.workloads import container_repairs, kinds, ordering, workload_state

_FORMAT = LogFormat(
    workloads=PROGRAMS,
    jobs={},
    titles={},
    fields=("ts", "level", "service", "pod", "version", "event", "msg"),
    levels=frozenset({"DEBUG", "INFO", "WARNING", "ERROR"}),
    further_fields=lambda _, event: ("method", "path", "status", "request_id") if event == "request" else (),
    other_lines={AGENT: re.compile(r'time="|Trying to pull')},  # from the container engine in the same pod
)
# The log events of a repaired order, in the expected sequence.
_EXPECTED_EVENTS = (
    (SCHEDULER, "placed"),
    (SCHEDULER, "handover"),
    (AGENT, "task_started"),
    (AGENT, "task_finished"),
    (SCHEDULER, "repair"),
)
_CLOCK_SKEW_S = 0.05  # tolerated between two nodes
_INVALID_REQUEST_ID = "a number with spaces, and $igns"
_IN_ORDER = CloudCheck("every event logged in sequence, and no error", "The logs do not show what happened to an order")


def place_logged_orders(world: World) -> ExpectedLogs:
    """Cause one accepted, one rejected and one repaired order, and return what the logs must show for each."""
    require_capabilities(world.installation.profile, "cloud_telemetry")
    cloud = cloud_of(world)
    accepted, repaired = kinds.web_server(cloud), kinds.web_server(cloud)
    ordering.place_and_wait(world, [repaired, accepted])
    refused = cloud.send_request(cloud.gateway.build_request("POST", ORDER_PATH, kinds.order_body(cloud, image=None)))
    container_repairs.disrupt_container(world, "deleted")
    workload_state.wait_for_expected_status(world, [repaired])
    accepted_events = {SCHEDULER: frozenset({"order_accepted"}), AGENT: frozenset({"task_finished"})}
    requests = {
        "an accepted order": LoggedRequest(accepted.responses[0].sent_id, PROGRAMS, accepted_events),
        "a refused order": LoggedRequest(
            refused.sent_id, (GATEWAY, SCHEDULER), {SCHEDULER: frozenset({"order_refused"})}
        ),
        "a repaired order": LoggedRequest(repaired.responses[0].sent_id, PROGRAMS, {SCHEDULER: frozenset({"repair"})}),
    }
    return ExpectedLogs(_FORMAT, requests, HttpRequest.trace_id_for(refused.sent_id), {}, dict.fromkeys(PROGRAMS, ""))


@dataclass(frozen=True, slots=True)
class OrderLog:
    """Each component's log lines from this scenario, and the request ID of the repaired order."""

    lines: Mapping[str, Sequence[Record]]
    request_id: str

    def complaints(self) -> Iterator[str]:
        """Yield a problem for each log event of the order that is missing or out of sequence, and for each error."""
        previous_at = 0.0
        for part, event in _EXPECTED_EVENTS:
            matching = [
                line for line in self.lines[part] if (line.get("request_id"), line["event"]) == (self.request_id, event)
            ]
            if not matching:
                yield f"the {part} did not log the event {event} with the order's request ID"
                continue
            logged_at = parse_timestamp(matching[0]["ts"])
            if logged_at < previous_at - _CLOCK_SKEW_S:
                yield f"the event {event} was logged before the event that should precede it"
            else:
                previous_at = logged_at
        for part, lines in self.lines.items():
            for line in lines:
                if line["level"] == "ERROR":
                    yield f"the {part} has logged an error: {line['msg']}"


def read_order_log(world: World) -> OrderLog:
    """Read the logs of the gateways, schedulers and agents, to trace the current order through them."""
    cloud = cloud_of(world)
    return OrderLog({part: cloud.read_log_events(part) for part in PROGRAMS}, cloud.current_order.responses[0].sent_id)


def assert_events_logged_in_order(world: World, limit: float) -> None:
    """Raise Broken unless the logs show every stage of the order in sequence, within `limit` seconds from now."""
    start_limit_timer(world)
    _IN_ORDER.assert_within(world, limit, lambda: read_order_log(world).complaints())


def read_plain_logs(world: World) -> tuple[Mapping[str, str], str]:
    """Return the text that each component has logged during the scenario, and the current workload's id."""
    cloud = cloud_of(world)
    return {part: cloud.read_component_log(part) for part in PROGRAMS}, cloud.current_order.id


def assert_order_logged(world: World, limit: float) -> None:
    """Raise Broken unless the gateway logs the order's path, and scheduler and agent its workload, in any format."""

    def complaints() -> Iterator[str]:
        logs, workload_id = read_plain_logs(world)
        for part, text in {GATEWAY: ORDER_PATH, SCHEDULER: workload_id, AGENT: workload_id}.items():
            if text not in logs[part]:
                yield f"the log of the {part} does not mention {text}"

    start_limit_timer(world)
    CloudCheck("the order in each component's log", _IN_ORDER.headline).assert_within(world, limit, complaints)


def request_with_invalid_id(world: World) -> RequestBatch:
    """Request the list of workloads with a malformed request ID."""
    require_capabilities(world.installation.profile, "cloud_telemetry")
    cloud = cloud_of(world)
    headers = dict.fromkeys(("X-Request-ID", "X-Correlation-ID"), _INVALID_REQUEST_ID)
    response = cloud.send_request(cloud.gateway.build_request("GET", "/workloads", headers=headers))
    return RequestBatch("A request with an invalid request ID", [response])


def use_every_secret(world: World) -> ExpectedLogs:
    """Make the platform handle every kind of secret, and return the secrets that must not appear in its logs.

    This orders a workload with a secret variable, signs in, and sends forged tokens, certificates and signatures.
    """
    cloud = cloud_of(world)
    order = kinds.with_every_setting(cloud)
    ordering.place_and_wait(world, [order])
    secrets = {order.body["envVars"]["API_KEY"]: "customer's secret"}
    if cloud.own.github_standin:
        secrets[github.sign_in(cloud).token] = "token"
        github.request_with_forged_token(world, "a forged sign-in")
    certificates.UNAUTHORIZED_ACTIONS["orders at the gateway"](world, "an expired certificate")
    certificates.UNAUTHORIZED_ACTIONS["orders directly at a scheduler"](world, certificates.CUSTOMER_CERTIFICATE)
    if cloud.own.signed_messages:
        for send in signatures.FORGERY_ACTIONS.values():
            send(world, [{"mistake": "no signature"}, {"mistake": "a wrong key"}])
    return ExpectedLogs(_FORMAT, {}, "", secrets | dict(github.collect_secrets(cloud)))
