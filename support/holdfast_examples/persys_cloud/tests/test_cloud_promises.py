"""What the cloud's checks say of each way in which a promise can be broken; its catalogues fit each other."""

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
from holdfast_examples.persys_cloud.tests import sights as seen
from holdfast_examples.persys_cloud.tests.sights import END, JOB, ON_A, ORDER, RECORD, RUNS, START, answer, asked, story
from holdfast_lab.sabotage import catalogue
from holdfast_lab.systems import ExampleSystem

EXITED = replace(ON_A, running=False)
PINNED = replace(ORDER, body={"id": "w", "labels": {"node": "a"}})
MUCH = replace(JOB, body={"id": "w", "envVars": {"PRINT_LINES": "1", "PRINT_BYTES": "5000000"}})
_SILENT = replace(RUNS, order=replace(RUNS.order, pages=[(1, "/", "words")]), wrong_pages=["port 1: refused"])
# What must be said -> the complaints about witnesses who show it.
SAID: dict[str, Iterable[str]] = {
    "an accepted order was lost": against(replace(RUNS, record=None), RUNNING),
    "it is on a, although its record names b": against(seen.MOVED, RUNNING),
    "it has 2 containers": against(replace(RUNS, containers=[ON_A, ON_A]), RUNNING),
    "never carried out": against(replace(RUNS, containers=[]), RUNNING),
    "nothing was repaired": against(replace(RUNS, record=RECORD | {"status": "Exited"}, containers=[EXITED]), RUNNING),
    "reported as Unknown": against(replace(RUNS, record=RECORD | {"status": "Unknown"}), RUNNING),
    "never fetched": against(replace(RUNS, fetched=False), RUNNING),
    "lacks what was ordered": against(_SILENT, RUNNING),
    "cannot be reached": against(
        replace(_SILENT, containers=[replace(RUNS.containers[0], ports=frozenset({1}))]), RUNNING
    ),
    "the customer sees nothing": against(replace(RUNS, shown=""), RUNNING),
    "although it runs": against(replace(RUNS, record=RECORD | {"status": STOPPED}), STOPPED),
    "was started again": against(replace(RUNS, record={**RECORD, "repairCount": 1}), COMPLETED),
    "tried again and again": against(replace(RUNS, record={**RECORD, "retryCount": 6}), FAILED),
    "the reason does not name": against(replace(seen.FAILED, record=seen.ENDED | {"statusReason": "no"}), FAILED),
    "exit codes 3, none": against(replace(seen.FAILED, containers=[EXITED]), FAILED),
    "before any container ran": story((RUNNING, 0.5)).complaints(4),
    "before all services ran": story((RUNNING, 2), order=replace(ORDER, services=2)).complaints(4),
    "Running was shown 5.0 s after": story((RUNNING, 6)).complaints(4),
    "still shown as Running": story((RUNNING, 2), ("Exited", 15), events=(START, END)).complaints(4),
    "before the container had ended": story((RUNNING, 2), (COMPLETED, 3)).complaints(4),
    "called failed": story((FAILED, 0.5)).complaints(4),
    "no customer had asked": story((FAILED, 11), ("Scheduled", 12), order=JOB, events=(START, END)).complaints(4),
    "progress was never shown": story((RUNNING, 2), order=replace(ORDER, slow=True)).complaints(4),
    "the variable B is not as ordered": seen.details({"A": "b", "B": "c"}).complaints(),
    "the container has the ports": seen.details(PortBindings={}).complaints(),
    "the container has the limits": seen.details(Memory=0).complaints(),
    "2 were printed": replace(
        seen.OUTPUT, answer=answer(logs=["line 2", "line 1", "warn"], truncated=False)
    ).complaints(),
    "does not say so": replace(seen.OUTPUT, order=MUCH, answer=answer(logs=["line 1"], truncated=False)).complaints(),
    "2 repairs are logged, by s1, s2": replace(seen.REPAIRED, logged_by=["s1", "s2"]).complaints(),
    "is said to take 2.0 s, and took 5.0 s": replace(seen.COUNTED, down={"Restart": [4.0, 6.0]}).complaints(),
    "somebody else was stopped or removed": replace(seen.ALONE, containers=[ON_A]).complaints(),
    "its record tells of a repair": replace(seen.ALONE, records={"w": {"lastActionSuccess": False}}).complaints(),
    "shows the platform's inside": faulty.unclear(answer(422, error={"message": 'File "/app/x.py"'}), "name"),
    "carried out twice": replace(seen.BOOK, containers=[ON_A, seen.ON_B]).complaints(),
    "an accepted order does not run": replace(seen.BOOK, containers=[EXITED]).complaints(),
    "s1 is not listed": replace(seen.LISTED, named={}).complaints(),
    "accepts no verified connection": replace(seen.LISTED, unproven=["s1"]).complaints(),
    "an unknown name is answered": replace(seen.LISTED, of_unknown_name=dns.FOUND).complaints(),
    "has no question of g1": replace(seen.in_use(), have_asked=[]).complaints("discovery"),
    "does not say that it waits": servers.unmoved(replace(RUNS, order=PINNED)),
    "lacks the figure orders_total accepted": seen.comparison("hf-1").complaints(),
    "21 open files": seen.level(files=21).above(seen.level()),
    "1 records are left": seen.level(records=1).above(seen.level()),
    "request a-00000010 took 6.0 s": Pages({"a": [asked(0), asked(1, took=6)]}).too_slow(100, 5),
    "has logged an error": seen.trail(severity="ERROR").complaints(),
}


@pytest.mark.parametrize("words", SAID)
def test_a_broken_promise_is_told_with_its_cause(words: str) -> None:
    assert words in "; ".join(SAID[words])


def test_what_is_promised_may_take_its_time() -> None:
    repaired = (START, END, replace(START, at=13.0))
    assert story((RUNNING, 5), ("Restarting", 12), (RUNNING, 14), events=repaired).complaints(4) == []
    waits = {"status": "Unknown", "statusReason": "no other one fits", "nodeId": "a"}
    assert servers.unmoved(replace(RUNS, order=PINNED, record=waits)) == []
    assert leaks.slower([0.01] * 50 + [0.04] * 50, 20) == []


def test_a_search_that_finds_nothing_anywhere_proves_nothing() -> None:
    with pytest.raises(Unknown, match="proves nothing"):
        list(Traces([], [], search_works=False).complaints())


def test_the_signature_is_that_of_the_published_example() -> None:
    key = base64.b64decode("MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3ODlhYmNkZWY=")
    stamp = ("prow-scheduler-a", "1767225600000", "00112233445566778899aabbccddeeff")
    body = '{"workloadId":"w-1","image":"localhost/persys-web:1"}'
    signed = signature(key, "POST", "/docker/run", "persys-agent-0", stamp, body)
    assert signed == "v1=2ac9c6c211d706982015ed1536c08c624ba3d9332f3f8886f11d205fbac1aeee"


def test_services_and_their_addresses_are_read_from_an_answer_of_dns() -> None:
    question = dns.question("_s.local", dns.SERVICE)[12:-11]  # without its head and its last entry
    service = bytes.fromhex("c00c 0021 0001 00000001 000b 000a 0064 1f95") + b"\x02s1\xc0\x0c"
    address = bytes.fromhex("c02c 0001 0001 00000001 0004 0a000001")  # its name is that in the service
    found = dns.read(bytes.fromhex("0001 8400 0001 0001 0000 0001") + question + service + address)
    assert found == dns.Names(dns.FOUND, {"s1._s.local": "10.0.0.1"}, [("s1._s.local", 8085)])


def test_every_promise_has_a_sabotage_and_belongs_to_exactly_one_script() -> None:
    own = sorted(one.id for one in promises().values() if one.system == "persys-cloud")
    scripts = [part for part in document() if (part.system, part.group) == ("persys-cloud", "scripts")]
    assert sorted(promise for part in scripts for promise in part.promises) == own
    assert all(part.tag for part in scripts)
    assert (
        sorted({promise for one in catalogue(ExampleSystem("persys-cloud")).values() for promise in one.must_fail})
        == own
    )
