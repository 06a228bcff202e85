"""The messages of the cloud's checks for each kind of broken promise, and the consistency of its catalogues."""

from __future__ import annotations

import base64
from collections.abc import Iterable
from dataclasses import replace

import pytest

from holdfast.base.catalogue import document_items, promises
from holdfast.base.errors import Unknown
from holdfast_examples.persys_cloud.binding import dns
from holdfast_examples.persys_cloud.binding.access.signatures import compute_signature
from holdfast_examples.persys_cloud.binding.cloud import COMPLETED, FAILED, RUNNING, STOPPED
from holdfast_examples.persys_cloud.binding.operating import leaks, servers
from holdfast_examples.persys_cloud.binding.operating.performance import RouteTimings
from holdfast_examples.persys_cloud.binding.operating.service_discovery import GatewayDiscovery
from holdfast_examples.persys_cloud.binding.reasons import REASONS, without_error_codes
from holdfast_examples.persys_cloud.binding.workloads import invalid_orders
from holdfast_examples.persys_cloud.binding.workloads.command_injection import InjectionTraces
from holdfast_examples.persys_cloud.binding.workloads.workload_state import WorkloadState, status_problems
from holdfast_examples.persys_cloud.tests import sample_states as states
from holdfast_examples.persys_cloud.tests.sample_states import (
    END,
    JOB,
    ON_A,
    ORDER,
    RECORD,
    RUNNING_STATE,
    START,
    make_attempt,
    make_history,
    make_response,
)
from holdfast_lab.sabotage import catalogue
from holdfast_lab.systems import ExampleSystem

EXITED = replace(ON_A, running=False)
PINNED = replace(ORDER, body={"id": "w", "labels": {"node": "a"}})
VERBOSE_JOB = replace(JOB, body={"id": "w", "envVars": {"PRINT_LINES": "1", "PRINT_BYTES": "5000000"}})
_UNREACHABLE = replace(
    RUNNING_STATE, order=replace(RUNNING_STATE.order, pages=[(1, "/", "words")]), page_errors=["port 1: refused"]
)


def _published_gateway(address: str, order_status: int = 200) -> GatewayDiscovery:
    page = make_response(prow_scheduler=address)
    return GatewayDiscovery({"g1": page}, {"g1": make_response(order_status)}, states.LISTED.in_dns, ())


# Expected phrase -> the problems reported for a state that should produce it.
PROBLEMS_BY_PHRASE: dict[str, Iterable[str]] = {
    "an accepted order was lost": status_problems(replace(RUNNING_STATE, record=None), RUNNING),
    "the workload is on a, but is assigned to b": status_problems(states.MOVED, RUNNING),
    "the workload has 2 containers": status_problems(replace(RUNNING_STATE, containers=[ON_A, ON_A]), RUNNING),
    "never carried out": status_problems(replace(RUNNING_STATE, containers=[]), RUNNING),
    "did not notice": status_problems(
        WorkloadState(replace(ORDER, disrupted=True), RECORD | {"status": "Scheduled"}, "", [], status_lags=True),
        RUNNING,
    ),
    "did not repair it": status_problems(
        replace(RUNNING_STATE, record=RECORD | {"status": "Exited"}, containers=[EXITED]), RUNNING
    ),
    "reported as Unknown": status_problems(replace(RUNNING_STATE, record=RECORD | {"status": "Unknown"}), RUNNING),
    "never fetched": status_problems(replace(RUNNING_STATE, fetched=False), RUNNING),
    "lacks the ordered settings": status_problems(_UNREACHABLE, RUNNING),
    "cannot be reached": status_problems(
        replace(_UNREACHABLE, containers=[replace(RUNNING_STATE.containers[0], ports=frozenset({1}))]), RUNNING
    ),
    "the customer sees nothing": status_problems(replace(RUNNING_STATE, api_status=""), RUNNING),
    "although it is running": status_problems(replace(RUNNING_STATE, record=RECORD | {"status": STOPPED}), STOPPED),
    "was started again": status_problems(replace(RUNNING_STATE, record={**RECORD, "repairCount": 1}), COMPLETED),
    "retried beyond the limit": status_problems(replace(RUNNING_STATE, record={**RECORD, "retryCount": 6}), FAILED),
    "the status reason does not mention": status_problems(
        replace(states.FAILED, record=states.ENDED | {"statusReason": "no"}), FAILED
    ),
    "exit codes 3, none": status_problems(replace(states.FAILED, containers=[EXITED]), FAILED),
    "before any container ran": make_history((RUNNING, 0.5)).complaints(4),
    "before all services ran": make_history((RUNNING, 2), order=replace(ORDER, service_count=2)).complaints(4),
    "Running was shown 5.0 s after": make_history((RUNNING, 6)).complaints(4),
    "still shown as Running": make_history((RUNNING, 2), ("Exited", 15), events=(START, END)).complaints(4),
    "before the container had ended": make_history((RUNNING, 2), (COMPLETED, 3)).complaints(4),
    "should succeed was shown as Failed": make_history((FAILED, 0.5)).complaints(4),
    "without the customer's request": make_history(
        (FAILED, 11), ("Scheduled", 12), order=JOB, events=(START, END)
    ).complaints(4),
    "Pulling was never shown": make_history((RUNNING, 2), order=replace(ORDER, starts_slowly=True)).complaints(4),
    "the variable B is not as ordered": states.make_settings({"A": "b", "B": "c"}).complaints(),
    "the container has the ports": states.make_settings(PortBindings={}).complaints(),
    "the container has the limits": states.make_settings(Memory=0).complaints(),
    "the 2 lines that the job printed": replace(
        states.OUTPUT, response=make_response(logs=["line 2", "line 1", "warn"], truncated=False)
    ).complaints(),
    "is not marked as truncated": replace(
        states.OUTPUT, order=VERBOSE_JOB, response=make_response(logs=["line 1"], truncated=False)
    ).complaints(),
    "2 repairs were logged by s1, s2": replace(states.REPAIRED, logged_by=["s1", "s2"]).complaints(),
    "are reported to take 2.0 s, but took 5.0 s": replace(
        states.REPAIR_STATISTICS, downtimes={"Restart": [4.0, 6.0]}
    ).complaints(),
    "does not manage was stopped or removed": replace(states.UNDISTURBED, containers=[ON_A]).complaints(),
    "record shows a repair": replace(states.UNDISTURBED, records={"w": {"lastActionSuccess": False}}).complaints(),
    "reveals internal details": invalid_orders.error_response_problems(
        make_response(422, error={"message": 'File "/app/x.py"'}), "name"
    ),
    "does not name image": invalid_orders.error_response_problems(
        make_response(400, error="Name is needed"), "image", has_fields=False
    ),
    "names no field instead of image": invalid_orders.error_response_problems(
        make_response(400, error="image is needed"), "image"
    ),
    "by discovery instead of fallback": _published_gateway("10.0.0.1:8085").complaints("fallback"),
    "uses the scheduler 10.0.0.9:8085": _published_gateway("10.0.0.9:8085").complaints("discovery"),
    "an order has failed": _published_gateway("prow:8085", 500).complaints("fallback"),
    "carried out twice": replace(states.ORDER_AUDIT, containers=[ON_A, states.ON_B]).complaints(),
    "an accepted order is not running": replace(states.ORDER_AUDIT, containers=[EXITED]).complaints(),
    "s1 is not listed": replace(states.LISTED, in_dns={}).complaints(),
    "a verified TLS connection to s1 failed": replace(states.LISTED, unverified=["s1"]).complaints(),
    "an unknown name returned RCODE 0": replace(states.LISTED, unknown_name_rcode=dns.NOERROR).complaints(),
    "has no query from g1": replace(states.make_discovery(), dns_clients=[]).complaints("discovery"),
    "is not shown as waiting": servers.rescheduling_problems(replace(RUNNING_STATE, order=PINNED)),
    "does not export the metric orders_total accepted": states.comparison("hf-1").complaints(),
    "21 open files": states.make_usage(files=21).find_leaks(states.make_usage()),
    "1 records are left": states.make_usage(records=1).find_leaks(states.make_usage()),
    "request a-00000010 took 6.0 s": RouteTimings({"a": [make_attempt(0), make_attempt(1, took=6)]}).latency_problems(
        100, 5
    ),
    "has logged an error": states.make_order_log(severity="ERROR").complaints(),
}


@pytest.mark.parametrize("phrase", PROBLEMS_BY_PHRASE)
def test_a_broken_promise_is_reported_with_its_cause(phrase: str) -> None:
    assert phrase in "; ".join(PROBLEMS_BY_PHRASE[phrase])


def test_delays_within_the_promised_limits_are_not_reported() -> None:
    repaired = (START, END, replace(START, at=13.0))
    assert make_history((RUNNING, 5), ("Restarting", 12), (RUNNING, 14), events=repaired).complaints(4) == []
    waits = {"status": "Unknown", "statusReason": "no other one fits", "nodeId": "a"}
    assert servers.rescheduling_problems(replace(RUNNING_STATE, order=PINNED, record=waits)) == []
    assert leaks.slowdown_problems([0.01] * 50 + [0.04] * 50, 20) == []


def test_the_published_products_responses_are_understood() -> None:
    assert list(_published_gateway("10.0.0.1:8085").complaints("discovery")) == []
    assert (
        status_problems(
            replace(RUNNING_STATE, record=RECORD | {"status": "Scheduled"}, api_status="Scheduled", status_lags=True),
            RUNNING,
        )
        == []
    )
    no_server = without_error_codes(REASONS["no server has what the workload needs"])
    assert no_server.matches(make_response(500, error="no suitable node available"))
    assert not no_server.matches(make_response(500, error="the database is down"))


def test_the_injection_search_is_inconclusive_if_it_misses_its_control() -> None:
    with pytest.raises(Unknown, match="proves nothing"):
        list(InjectionTraces([], [], search_works=False).complaints())


def test_the_signature_is_that_of_the_published_example() -> None:
    key = base64.b64decode("MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3ODlhYmNkZWY=")
    stamp = ("prow-scheduler-a", "1767225600000", "00112233445566778899aabbccddeeff")
    body = '{"workloadId":"w-1","image":"localhost/persys-web:1"}'
    signed = compute_signature(key, "POST", "/docker/run", "persys-agent-0", stamp, body)
    assert signed == "v1=2ac9c6c211d706982015ed1536c08c624ba3d9332f3f8886f11d205fbac1aeee"


def test_srv_and_a_records_are_decoded_from_a_dns_response() -> None:
    question = dns.encode_query("_s.local", dns.TYPE_SRV)[12:-11]  # without the header and the OPT record
    service = bytes.fromhex("c00c 0021 0001 00000001 000b 000a 0064 1f95") + b"\x02s1\xc0\x0c"
    address = bytes.fromhex("c02c 0001 0001 00000001 0004 0a000001")  # its name points to the SRV target
    response = dns.decode_response(bytes.fromhex("0001 8400 0001 0001 0000 0001") + question + service + address)
    assert response == dns.DnsResponse(dns.NOERROR, {"s1._s.local": "10.0.0.1"}, [("s1._s.local", 8085)])


def test_every_promise_has_a_sabotage_and_belongs_to_exactly_one_script() -> None:
    promise_ids = sorted(promise.id for promise in promises().values() if promise.system == "persys-cloud")
    scripts = [part for part in document_items() if (part.system, part.group) == ("persys-cloud", "scripts")]
    assert sorted(promise for part in scripts for promise in part.promises) == promise_ids
    assert all(part.tag for part in scripts)
    assert (
        sorted(
            {
                promise
                for sabotage in catalogue(ExampleSystem("persys-cloud")).values()
                for promise in sabotage.must_fail
            }
        )
        == promise_ids
    )
