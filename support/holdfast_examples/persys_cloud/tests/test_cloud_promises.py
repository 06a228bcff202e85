"""The messages of the cloud's checks for each kind of broken promise, and the consistency of its catalogues."""

from __future__ import annotations

import base64
from collections.abc import Iterable
from dataclasses import replace

import pytest

from holdfast.base.catalogue import document, promises
from holdfast.base.errors import Unknown
from holdfast_examples.persys_cloud.binding import dns
from holdfast_examples.persys_cloud.binding.access.signatures import signature
from holdfast_examples.persys_cloud.binding.cloud import COMPLETED, FAILED, RUNNING, STOPPED
from holdfast_examples.persys_cloud.binding.operating import leaks, servers
from holdfast_examples.persys_cloud.binding.operating.speed import Pages
from holdfast_examples.persys_cloud.binding.workloads import faulty
from holdfast_examples.persys_cloud.binding.workloads.hidden_commands import Traces
from holdfast_examples.persys_cloud.binding.workloads.sights import against
from holdfast_examples.persys_cloud.tests import sights as states
from holdfast_examples.persys_cloud.tests.sights import END, JOB, ON_A, ORDER, RECORD, RUNS, START, answer, asked, story
from holdfast_lab.sabotage import catalogue
from holdfast_lab.systems import ExampleSystem

EXITED = replace(ON_A, running=False)
PINNED = replace(ORDER, body={"id": "w", "labels": {"node": "a"}})
VERBOSE_JOB = replace(JOB, body={"id": "w", "envVars": {"PRINT_LINES": "1", "PRINT_BYTES": "5000000"}})
_UNREACHABLE = replace(RUNS, order=replace(RUNS.order, pages=[(1, "/", "words")]), wrong_pages=["port 1: refused"])
# Expected phrase -> the problems reported for a state that should produce it.
PROBLEMS_BY_PHRASE: dict[str, Iterable[str]] = {
    "an accepted order was lost": against(replace(RUNS, record=None), RUNNING),
    "the workload is on a, but is assigned to b": against(states.MOVED, RUNNING),
    "the workload has 2 containers": against(replace(RUNS, containers=[ON_A, ON_A]), RUNNING),
    "never carried out": against(replace(RUNS, containers=[]), RUNNING),
    "did not repair it": against(replace(RUNS, record=RECORD | {"status": "Exited"}, containers=[EXITED]), RUNNING),
    "reported as Unknown": against(replace(RUNS, record=RECORD | {"status": "Unknown"}), RUNNING),
    "never fetched": against(replace(RUNS, fetched=False), RUNNING),
    "lacks the ordered settings": against(_UNREACHABLE, RUNNING),
    "cannot be reached": against(
        replace(_UNREACHABLE, containers=[replace(RUNS.containers[0], ports=frozenset({1}))]), RUNNING
    ),
    "the customer sees nothing": against(replace(RUNS, shown=""), RUNNING),
    "although it is running": against(replace(RUNS, record=RECORD | {"status": STOPPED}), STOPPED),
    "was started again": against(replace(RUNS, record={**RECORD, "repairCount": 1}), COMPLETED),
    "retried beyond the limit": against(replace(RUNS, record={**RECORD, "retryCount": 6}), FAILED),
    "the status reason does not mention": against(
        replace(states.FAILED, record=states.ENDED | {"statusReason": "no"}), FAILED
    ),
    "exit codes 3, none": against(replace(states.FAILED, containers=[EXITED]), FAILED),
    "before any container ran": story((RUNNING, 0.5)).complaints(4),
    "before all services ran": story((RUNNING, 2), order=replace(ORDER, services=2)).complaints(4),
    "Running was shown 5.0 s after": story((RUNNING, 6)).complaints(4),
    "still shown as Running": story((RUNNING, 2), ("Exited", 15), events=(START, END)).complaints(4),
    "before the container had ended": story((RUNNING, 2), (COMPLETED, 3)).complaints(4),
    "should succeed was shown as Failed": story((FAILED, 0.5)).complaints(4),
    "without the customer's request": story((FAILED, 11), ("Scheduled", 12), order=JOB, events=(START, END)).complaints(
        4
    ),
    "Pulling was never shown": story((RUNNING, 2), order=replace(ORDER, slow=True)).complaints(4),
    "the variable B is not as ordered": states.details({"A": "b", "B": "c"}).complaints(),
    "the container has the ports": states.details(PortBindings={}).complaints(),
    "the container has the limits": states.details(Memory=0).complaints(),
    "the 2 lines that the job printed": replace(
        states.OUTPUT, answer=answer(logs=["line 2", "line 1", "warn"], truncated=False)
    ).complaints(),
    "is not marked as truncated": replace(
        states.OUTPUT, order=VERBOSE_JOB, answer=answer(logs=["line 1"], truncated=False)
    ).complaints(),
    "2 repairs were logged by s1, s2": replace(states.REPAIRED, logged_by=["s1", "s2"]).complaints(),
    "are reported to take 2.0 s, but took 5.0 s": replace(states.COUNTED, down={"Restart": [4.0, 6.0]}).complaints(),
    "does not manage was stopped or removed": replace(states.ALONE, containers=[ON_A]).complaints(),
    "record shows a repair": replace(states.ALONE, records={"w": {"lastActionSuccess": False}}).complaints(),
    "reveals internal details": faulty.unclear(answer(422, error={"message": 'File "/app/x.py"'}), "name"),
    "carried out twice": replace(states.BOOK, containers=[ON_A, states.ON_B]).complaints(),
    "an accepted order is not running": replace(states.BOOK, containers=[EXITED]).complaints(),
    "s1 is not listed": replace(states.LISTED, named={}).complaints(),
    "a verified TLS connection to s1 failed": replace(states.LISTED, unproven=["s1"]).complaints(),
    "an unknown name returned RCODE 0": replace(states.LISTED, of_unknown_name=dns.FOUND).complaints(),
    "has no query from g1": replace(states.in_use(), have_asked=[]).complaints("discovery"),
    "is not shown as waiting": servers.unmoved(replace(RUNS, order=PINNED)),
    "does not export the metric orders_total accepted": states.comparison("hf-1").complaints(),
    "21 open files": states.level(files=21).above(states.level()),
    "1 records are left": states.level(records=1).above(states.level()),
    "request a-00000010 took 6.0 s": Pages({"a": [asked(0), asked(1, took=6)]}).too_slow(100, 5),
    "has logged an error": states.trail(severity="ERROR").complaints(),
}


@pytest.mark.parametrize("phrase", PROBLEMS_BY_PHRASE)
def test_a_broken_promise_is_reported_with_its_cause(phrase: str) -> None:
    assert phrase in "; ".join(PROBLEMS_BY_PHRASE[phrase])


def test_delays_within_the_promised_limits_are_not_reported() -> None:
    repaired = (START, END, replace(START, at=13.0))
    assert story((RUNNING, 5), ("Restarting", 12), (RUNNING, 14), events=repaired).complaints(4) == []
    waits = {"status": "Unknown", "statusReason": "no other one fits", "nodeId": "a"}
    assert servers.unmoved(replace(RUNS, order=PINNED, record=waits)) == []
    assert leaks.slower([0.01] * 50 + [0.04] * 50, 20) == []


def test_the_injection_search_is_inconclusive_if_it_misses_its_control() -> None:
    with pytest.raises(Unknown, match="proves nothing"):
        list(Traces([], [], search_works=False).complaints())


def test_the_signature_is_that_of_the_published_example() -> None:
    key = base64.b64decode("MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3ODlhYmNkZWY=")
    stamp = ("prow-scheduler-a", "1767225600000", "00112233445566778899aabbccddeeff")
    body = '{"workloadId":"w-1","image":"localhost/persys-web:1"}'
    signed = signature(key, "POST", "/docker/run", "persys-agent-0", stamp, body)
    assert signed == "v1=2ac9c6c211d706982015ed1536c08c624ba3d9332f3f8886f11d205fbac1aeee"


def test_srv_and_a_records_are_decoded_from_a_dns_response() -> None:
    question = dns.question("_s.local", dns.SERVICE)[12:-11]  # without the header and the OPT record
    service = bytes.fromhex("c00c 0021 0001 00000001 000b 000a 0064 1f95") + b"\x02s1\xc0\x0c"
    address = bytes.fromhex("c02c 0001 0001 00000001 0004 0a000001")  # its name points to the SRV target
    response = dns.read(bytes.fromhex("0001 8400 0001 0001 0000 0001") + question + service + address)
    assert response == dns.Names(dns.FOUND, {"s1._s.local": "10.0.0.1"}, [("s1._s.local", 8085)])


def test_every_promise_has_a_sabotage_and_belongs_to_exactly_one_script() -> None:
    promise_ids = sorted(promise.id for promise in promises().values() if promise.system == "persys-cloud")
    scripts = [part for part in document() if (part.system, part.group) == ("persys-cloud", "scripts")]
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
