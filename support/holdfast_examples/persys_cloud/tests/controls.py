"""The controls of the cloud's Then steps: for each, a fake state on which it passes and one on which it fails."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from importlib import import_module
from types import ModuleType
from typing import Any

from holdfast_examples.persys_cloud.binding import checks
from holdfast_examples.persys_cloud.binding.access import certificates, decoys, github, rejected_requests, signatures
from holdfast_examples.persys_cloud.binding.access.decoys import DecoyTraffic
from holdfast_examples.persys_cloud.binding.access.github import SecretScan
from holdfast_examples.persys_cloud.binding.access.rejected_requests import RejectionCounts, RejectionResponses
from holdfast_examples.persys_cloud.binding.operating import (
    component_health,
    leader_election,
    leaks,
    metric_checks,
    order_consistency,
    order_logs,
    performance,
    placement,
    servers,
    service_discovery,
)
from holdfast_examples.persys_cloud.binding.operating.component_health import PodReadiness
from holdfast_examples.persys_cloud.binding.operating.leader_election import LeaderPoll
from holdfast_examples.persys_cloud.binding.operating.leaks import LeakMeasurements
from holdfast_examples.persys_cloud.binding.operating.performance import RouteTimings, StartResults
from holdfast_examples.persys_cloud.binding.operating.placement import LargeOrderCounts, PlacementRejections
from holdfast_examples.persys_cloud.binding.operating.servers import NewServerTimings
from holdfast_examples.persys_cloud.binding.workloads import (
    bystanders,
    command_injection,
    container_repairs,
    invalid_orders,
    job_output,
    ordering,
    retries,
    status_history,
    workload_list,
    workload_state,
)
from holdfast_examples.persys_cloud.binding.workloads import ordered_settings as detail_checks
from holdfast_examples.persys_cloud.binding.workloads.command_injection import InjectionTraces
from holdfast_examples.persys_cloud.binding.workloads.invalid_orders import FloodResults, InvalidFields
from holdfast_examples.persys_cloud.binding.workloads.ordering import RepeatedOrder
from holdfast_examples.persys_cloud.binding.workloads.retries import FinalAttemptCount
from holdfast_examples.persys_cloud.tests.sample_states import (
    ACCEPTED,
    FAILED,
    JOB,
    LISTED,
    MOVED,
    ORDER_AUDIT,
    OUTPUT,
    REPAIR_STATISTICS,
    REPAIRED,
    RUNNING_STATE,
    START,
    UNDISTURBED,
    commands,
    comparison,
    counted_orders,
    make_attempt,
    make_discovery,
    make_history,
    make_order_log,
    make_response,
    make_settings,
    make_usage,
    pod,
)
from support.tests.controls.control import Control, Later, fake, looked_at, thing


def _patch_target(module: ModuleType, name: str) -> str:
    """Return the "module.name" string by which a control identifies the attribute to patch."""
    short_name = module.__name__.rpartition(".")[2]
    return f"{short_name}.{name}"


def _target(function: Callable[..., object]) -> str:
    """Return the "module.name" string by which a control identifies the function to patch."""
    return _patch_target(import_module(function.__module__), function.__name__)


_FAST_ATTEMPTS = [make_attempt(0)]
_SINGLE_LEADER = LeaderPoll(["s1"], "s1")
_EXPIRED = {"expired": 1}
_SIGN_IN = ["/login/oauth/authorize", "/login/oauth/access_token", "/user"]
_TOKEN = {"gho_0123456789abcdef": "token"}
_NO_ORDER: dict[str, dict[str, str]] = {_target(service_discovery.new_order): {}}
_OUTCOMES = {_target(order_consistency.outcomes_by_order): {"w": {"ok"}, "x": {"fail"}}}
_NO_ROOM = [make_response(409, error={"details": {"reasons": {"a": ["inactive"]}}})]
_PLAIN_LOGS = {"gateway": "POST /workloads/schedule", "scheduler": "placed hf-1", "agent": "ran hf-1"}
_SIZES = {"a": {"totalCpu": 4, "totalMemory": 4096}}
_HALF_SERVER_WORKLOAD = {"nodeId": "a", "resources": {"cpu_usage": 2, "memory_usage": 32}}


def _skip_fault_wait(module: ModuleType) -> dict[str, Any]:
    """Return a patch that makes a module skip its wait for the end of the fault."""
    return {_patch_target(module, checks.start_limit_timer_after_fault.__name__): None}


def _with_answer_fields(module: ModuleType) -> dict[str, Any]:
    """Return the patch that gives a module a cloud whose responses have the example's fields."""
    return {_patch_target(module, "cloud_of"): fake(own=fake(answer_fields=True))}


def _port_outage(recovery_s: int) -> tuple[Any, float]:
    """Return the requests to a port that recovers after `recovery_s` seconds, and the time at which it failed."""
    return [
        make_attempt(0.5, "fail"),
        make_attempt(recovery_s - 0.1, "fail"),
        make_attempt(recovery_s),
        make_attempt(recovery_s + 2),
    ], 0.0


def _validation_error(field: str) -> RejectionResponses:
    """Return the rejection of an order that names this field as invalid."""
    return RejectionResponses([make_response(422, error={"details": {"fields": [{"field": field}]}})])


def _without_database(*, ready: bool) -> PodReadiness:
    """Return the readiness of a scheduler that has no database, next to a healthy one."""
    return PodReadiness([(pod("s3", ready=ready), make_response(503, reason="no database"))], [pod("s1", ready=True)])


def _server_listing(listed_cpu: int) -> servers.ServerListing:
    """Return a list that shows this many processors for a server that has four."""
    real = {"status": "active", "ipAddress": "10.0.0.1", "totalCpu": 4}
    heartbeat = "2026-01-01T00:00:00Z"
    listed = real | {"nodeId": "a", "totalCpu": listed_cpu, "lastHeartbeat": heartbeat}
    return servers.ServerListing([listed], {"a": real}, {"a": "10.0.0.1"}, checks.parse_timestamp(heartbeat))


def _repair(action: str) -> tuple[Any, Any]:
    """Return an order, and its list entry after a reconciliation with this action."""
    return JOB, {"metadata": {"lastReconciliationAction": action, "lastReconciliationSuccess": True}}


def _load_result(running: int) -> StartResults:
    """Return the result of a two-minute load test in which `running` workloads started and one did not."""
    return StartResults({"single": [""] * running + ["it does not run"]}, 2)


CONTROLS: dict[str, Control] = {
    "workloads that run": looked_at(_target(workload_state.read_expected_running), [RUNNING_STATE], [MOVED]),
    "workloads after a failure": looked_at(
        _target(workload_state.read_expected_running), [RUNNING_STATE], [MOVED], **_skip_fault_wait(checks)
    ),
    "status of a workload": looked_at(_target(workload_state.read_current_workloads), [FAILED], [RUNNING_STATE]),
    "status of several workloads": looked_at(
        _target(workload_state.read_current_workloads),
        [RUNNING_STATE],
        [RUNNING_STATE, replace(RUNNING_STATE, containers=[])],
    ),
    "status of jobs": looked_at(
        _target(workload_state.read_current_workloads), [FAILED], [replace(FAILED, api_status="Running")]
    ),
    "course of a status": looked_at(
        _target(status_history.read_status_histories), [make_history(("Running", 2))], [make_history(("Running", 0))]
    ),
    "remains of a workload": looked_at(_target(workload_state.find_leftovers), [], ["w still has a record"]),
    "settings of a workload": looked_at(
        _target(detail_checks.read_workload_settings), make_settings(), make_settings(Privileged=True)
    ),
    "volume of a workload": looked_at(_target(detail_checks.read_volume), ("w", "w"), ("", "w")),
    "order that is repeated": looked_at(
        _target(ordering.read_repeated_order), RepeatedOrder([ACCEPTED], 1), RepeatedOrder([ACCEPTED] * 2, 1)
    ),
    "output of jobs": looked_at(_target(job_output.read_job_outputs), [OUTPUT], [replace(OUTPUT, record_size=20_000)]),
    "port of a workload": looked_at(
        _target(container_repairs.read_port_attempts), _port_outage(recovery_s=3), _port_outage(recovery_s=14)
    ),
    "repair of a workload": looked_at(
        _target(container_repairs.read_repair_evidence), REPAIRED, replace(REPAIRED, engine_restarts=True)
    ),
    "former leading scheduler": looked_at(
        _target(container_repairs.read_repair_evidence),
        REPAIRED,
        Later(REPAIRED, replace(REPAIRED, starts=3)),
        **_skip_fault_wait(container_repairs),
        **{_patch_target(container_repairs, "_TWO_CYCLES_S"): 0.05},
    ),
    "repair statistics": looked_at(
        _target(container_repairs.compare_statistics),
        REPAIR_STATISTICS,
        replace(REPAIR_STATISTICS, downtimes={"Restart": [2.0]}),
    ),
    "other workloads": looked_at(
        _target(bystanders.read_bystanders),
        UNDISTURBED,
        Later(UNDISTURBED, replace(UNDISTURBED, events=[START, START])),
    ),
    "attempts of a hopeless workload": looked_at(
        _target(retries.read_start_attempts), [0, 2, 4, 8, 14, 24], [0, 2, 4, 6, 8, 10]
    ),
    "workload that was given up": looked_at(
        _target(retries.read_start_attempts), [0], Later([0], [0, 1]), FinalAttemptCount(1)
    ),
    "workload that is started again": looked_at(
        _target(retries.read_start_attempts), [0, 1], [0], FinalAttemptCount(1)
    ),
    "field with the mistake": replace(
        thing(_validation_error("image"), _validation_error("name"), InvalidFields(["image"])),
        beside=_with_answer_fields(invalid_orders),
    ),
    "good orders beside faulty ones": thing(
        FloodResults(_FAST_ATTEMPTS, _FAST_ATTEMPTS, _FAST_ATTEMPTS),
        FloodResults(_FAST_ATTEMPTS, [make_attempt(0, took=0.5)], _FAST_ATTEMPTS),
    ),
    "hidden commands": looked_at(
        _target(command_injection.find_injection_traces),
        InjectionTraces([], [], True),
        InjectionTraces(["a"], [], True),
    ),
    "correct request beside": thing(
        RejectionResponses([], [make_response()]),
        RejectionResponses([], [make_response()], lambda: ["w was started 0 times"]),
    ),
    "trace of a refusal": looked_at(
        _target(rejected_requests.read_rejection_counts),
        RejectionCounts(_EXPIRED, _EXPIRED, _EXPIRED),
        RejectionCounts(_EXPIRED, _EXPIRED, {}),
    ),
    "name of a customer of the cloud": looked_at(
        _target(certificates.read_logged_customer_names), (["anna"], "anna"), (["anna", "bob"], "anna")
    ),
    "false scheduler": looked_at(
        _target(decoys.read_decoy_traffic), DecoyTraffic(2, []), DecoyTraffic(2, [{"line": "P"}])
    ),
    "commands of a scheduler": looked_at(_target(signatures.read_received_commands), commands(), commands(b"other")),
    "repositories of a person": looked_at(_target(github.read_repository_lists), (["a"], ["a"]), (["a"], ["a", "b"])),
    "calls at GitHub": looked_at(_target(github.read_github_calls), _SIGN_IN, [*_SIGN_IN, "/user"]),
    "secrets in answers": looked_at(
        _target(github.collect_responses),
        SecretScan([make_response()], _TOKEN),
        SecretScan([make_response(told=list(_TOKEN))], _TOKEN),
    ),
    "part that cannot work": looked_at(
        _target(component_health.read_pod_readiness), _without_database(ready=False), _without_database(ready=True)
    ),
    "parts after a failure": looked_at(
        _target(component_health.read_component_problems),
        [],
        ["the scheduler has 1 of 2 instances"],
        **_skip_fault_wait(component_health),
    ),
    "list of schedulers": looked_at(
        _target(service_discovery.read_scheduler_listing),
        LISTED,
        replace(LISTED, in_dns={**LISTED.in_dns, "s0": "10.0.0.9:8085"}),
    ),
    "source of a gateway": looked_at(
        _target(service_discovery.read_gateway_discovery), make_discovery(), make_discovery("fallback"), **_NO_ORDER
    ),
    "source that is gone": looked_at(
        _target(service_discovery.read_gateway_discovery),
        make_discovery(),
        make_discovery(address="10.0.0.9:8085"),
        **_NO_ORDER,
    ),
    "leading scheduler": looked_at(
        _target(leader_election.poll_leaders),
        [_SINGLE_LEADER, _SINGLE_LEADER],
        [_SINGLE_LEADER, LeaderPoll(["s1", "s2"], "s1")],
    ),
    "next leading scheduler": looked_at(
        _target(leader_election.poll_leaders), [_SINGLE_LEADER], [LeaderPoll([], "s0")]
    ),
    "registration of a new server": looked_at(
        _target(servers.read_new_server_timings), NewServerTimings([], 4, 6), NewServerTimings([], 12, 14)
    ),
    "work of a new server": looked_at(
        _target(servers.read_new_server_timings), NewServerTimings([], 4, 6), NewServerTimings([], 4, None)
    ),
    "silent server": looked_at(_target(servers.read_lost_server_status), ("Inactive", []), ("Inactive", ["w"])),
    "workloads of a lost server": looked_at(_target(servers.read_lost_server_workloads), [MOVED], [RUNNING_STATE]),
    "server that fits": looked_at(
        _target(placement.read_workload_placement), ({"the log": ["b"]}, "b"), ({"the log": ["a"]}, "b")
    ),
    "reasons of each server": thing(
        PlacementRejections(_NO_ROOM, {"a": ["inactive"]}),
        PlacementRejections(_NO_ROOM, {"a": ["inactive"], "b": ["port_in_use"]}),
    ),
    "large orders": thing(LargeOrderCounts({"a": 4, "b": 4}), LargeOrderCounts({"a": 4, "b": 3})),
    "room of a server": looked_at(
        _target(placement.read_reservation_history),
        (_SIZES, [[_HALF_SERVER_WORKLOAD] * 2]),
        (_SIZES, [[_HALF_SERVER_WORKLOAD] * 3, [_HALF_SERVER_WORKLOAD]]),
    ),
    "spread of workloads": looked_at(
        _target(placement.count_containers_by_server), {"a": 17, "b": 13}, {"a": 18, "b": 12}
    ),
    "orders accepted so far": looked_at(
        _target(order_consistency.audit_orders),
        ORDER_AUDIT,
        replace(ORDER_AUDIT, records=[]),
        **_skip_fault_wait(order_consistency),
        **_OUTCOMES,
    ),
    "orders as they were told": looked_at(
        _target(order_consistency.audit_orders), ORDER_AUDIT, replace(ORDER_AUDIT, records=["w", "x"]), **_OUTCOMES
    ),
    "answers to orders": looked_at(
        _target(order_consistency.attempts_since_fault), _FAST_ATTEMPTS, [make_attempt(0, took=6)]
    ),
    "refusals of orders": looked_at(
        _target(order_consistency.attempts_since_fault),
        [make_attempt(0, "fail", status=503, error='{"code": 1}')],
        [make_attempt(0, "fail", status=500, error='{"error": "Internal error"}')],
        **_with_answer_fields(order_consistency),
    ),
    "success of each kind": looked_at(_target(performance.read_start_results), _load_result(21), _load_result(19)),
    "workloads a minute": looked_at(_target(performance.read_start_results), _load_result(21), _load_result(20)),
    "pages of the gateway": thing(
        RouteTimings({"a": _FAST_ATTEMPTS}), RouteTimings({"a": _FAST_ATTEMPTS * 100, "b": [make_attempt(0, took=2)]})
    ),
    "level of use": looked_at(
        _target(leaks.measure_usage),
        make_usage(84),
        make_usage(85),
        LeakMeasurements(make_usage(), [make_usage().sample, make_usage(at=2).sample]),
    ),
    "last orders": thing(
        LeakMeasurements(make_usage(), [], [1.0] * 50 + [1.1] * 50),
        LeakMeasurements(make_usage(), [], [1.0] * 50 + [1.3] * 50),
    ),
    "answers of the parts of the cloud": thing(
        component_health.ComponentResponses([], 0.1, ["s1"]),
        component_health.ComponentResponses([], 0.1, []),
    ),
    "real size of a server": thing(_server_listing(4), _server_listing(8)),
    "names in the certificates": thing(
        certificates.CertificateChecks([("g1", "api-gateway", True, make_response())]),
        certificates.CertificateChecks([("g1", "prow-scheduler", False, make_response())]),
    ),
    "figures of the cloud": looked_at(
        _target(metric_checks.compare_example_metrics), comparison(), comparison(counted=4)
    ),
    "series of the cloud": looked_at(_target(metric_checks.compare_metrics), comparison(), comparison("hf-1")),
    "course of an order": looked_at(_target(order_logs.read_order_log), make_order_log(), make_order_log(placed_at=3)),
    "count of orders": looked_at(_target(metric_checks.compare_metrics), counted_orders(3), counted_orders(2)),
    "mention of an order": looked_at(
        _target(order_logs.read_plain_logs), (_PLAIN_LOGS, "hf-1"), (_PLAIN_LOGS | {"agent": "ran hf-2"}, "hf-1")
    ),
    "line about a refusal": looked_at(
        _target(rejected_requests.count_logged_rejections), ("agent", 2, 2), ("agent", 1, 2)
    ),
    "id in an answer": looked_at(
        _target(ordering.read_order_response), ("hf-1", make_response(id="hf-1")), ("hf-1", make_response(node_id="a"))
    ),
    "listed job": looked_at(
        _target(workload_list.read_list_entry),
        (JOB, {"status": "Exited", "logs": "line 1\nline 2\nwarn"}),
        (JOB, {"status": "Exited", "logs": "line 2"}),
    ),
    "listed failure": looked_at(
        _target(workload_list.read_list_entry), (JOB, {"status": "Missing"}), (JOB, {"status": "Scheduled"})
    ),
    "listed repair": looked_at(_target(workload_list.read_list_entry), _repair("Recreate"), _repair("NoAction")),
}
