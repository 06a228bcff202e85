"""A leaderless plugin store with the noun "queue", on a real Redis Stream: its history checks, drain and steps."""

import os
import subprocess
import sys
from dataclasses import replace
from pathlib import Path
from types import SimpleNamespace

import pytest
import yaml

from holdfast.base.errors import Refusal, Skipped, Unknown
from holdfast.base.limits import Limits
from holdfast.findings.finding import Stops
from holdfast.findings.printing import fixes
from holdfast.scenario.incident import WorkloadIncident
from holdfast.scenario.traffic import DIRECT, Writers
from holdfast.scenario.world import Things
from holdfast.stores.common import failover, ledger
from holdfast.stores.common.base_store import ReadPlace
from holdfast.stores.common.failover import new_incident
from holdfast.stores.common.store import Leadership, PartitionedStore
from holdfast.stores.common.store_kind import Kind
from holdfast.verdicts.attempts import Attempt
from holdfast.verdicts.ledger import StoredRow
from support.tests.explained import raises_explained
from support.tests.marks import marks_tests
from support.tests.stores.lab import ADDRESSES, InProcessObserver, free_port, listening

TOYS = Path(__file__).with_name("toys")


@pytest.fixture
def toy(monkeypatch):
    monkeypatch.syspath_prepend(TOYS)
    from toy_queue import kind

    return kind


@pytest.fixture
@marks_tests("servers")
def world(toy, monkeypatch):
    """A scenario after its fault: 30 messages were written, and a consumer has asked 11 times."""
    host, port = ADDRESSES[0], free_port()
    with listening(["redis-server", "--bind", host, "--port", str(port), "--save", ""], host, port):
        entry = toy.StreamSection.model_validate({"statefulset": "jobs", "port": port})
        system = SimpleNamespace(
            profile=SimpleNamespace(entry=lambda _: entry), observer=InProcessObserver(), run="run"
        )
        system.parts = SimpleNamespace(ready_pods=lambda _: [SimpleNamespace(name="jobs-0", ip=host)])
        store = toy.Stream(system, "queue")
        system.store = {"queue": store}.get
        traffic = store.write()
        written = [traffic.run.attempt("producer") for _ in range(30)]
        for _ in range(11):
            traffic.run.attempt("consumer")
        traffic.run.marks = {"before": written[14].end}
        fake_world = SimpleNamespace(installation=system, suite=SimpleNamespace(limits=Limits()), traffic=traffic)
        fake_world.eventually, fake_world.things = lambda look, *_: look(None), Things()
        fake_world.incident = new_incident(fake_world, store)
        fake_world.incident.injection = SimpleNamespace(
            before="before", after="", ended="", fault=SimpleNamespace(seconds=0)
        )
        monkeypatch.setattr(WorkloadIncident, "stop_all", lambda _: None)
        traffic.specification = replace(traffic.specification, min_writes=15)
        yield fake_world


def rewrite(world, change):
    """Changes the list of messages that no consumer has been delivered."""
    stream = world.traffic.ledger
    with world.installation.store("queue").server() as server:
        waiting = server.xrange(stream, f"({server.xinfo_groups(stream)[0]['last-delivered-id']}")
        server.xdel(stream, *(entry_id for entry_id, _ in waiting))
        for _, fields in change(waiting):
            server.xadd(stream, fields)


def unopened(toy, **members):
    """The store, without a server. `members` replace those of its section."""
    entry = SimpleNamespace(**{"noun": "queue", "has_leader": False, "all_promises": False, **members})
    return toy.Stream(SimpleNamespace(profile=SimpleNamespace(entry=lambda _: entry)), "jobs")


@pytest.mark.parametrize(("noun", "proof"), [("queue", ""), ("database", "`holdfast test --tags @DB-104`.")])
def test_a_fix_names_the_promise_of_databases_only_for_a_database(toy, noun, proof, monkeypatch):
    monkeypatch.delenv("HOLDFAST_PLATFORM", raising=False)  # the command would repeat it
    store = unopened(toy, noun=noun)
    store.risks, store.manifest_findings, store.with_fixes = lambda _: ["it has no log"], [], list
    [fix] = fixes(store.findings(None, Stops.PRIMARY))
    assert fix.partition("To test the fix: ")[2] == proof


@pytest.mark.parametrize(("has_leader", "title"), [(False, "writes"), (True, "writes to the primary")])
def test_results_mention_a_leader_only_if_the_store_has_one(toy, has_leader, title):
    writers = Writers(None, "ledger", DIRECT, members=unopened(toy, has_leader=has_leader))
    assert writers.all_titles[DIRECT] == title


def test_a_redelivery_is_allowed_and_the_queue_is_drained_once(world):
    assert ledger.check_confirmed_data(world, "queue").differences == []
    assert ledger.check_confirmed_data(world, "queue").differences == []
    read = ledger.read_everywhere(world.incident, "queue")
    assert read.verdicts[0].duplicates == ["producer-000000", "producer-000010"]
    assert ledger.keeps_what_was_confirmed(world.incident, "queue").complaints(read), "it is not exactly once"


def test_a_reversed_queue_is_broken(world):
    rewrite(world, reversed)
    (complaint,) = ledger.check_confirmed_data(world, "queue").differences
    assert complaint.startswith("the queue: 18 confirmed writes are out of order")


def test_a_lost_message_is_broken(world):
    rewrite(world, lambda waiting: waiting[1:])
    assert ledger.check_confirmed_data(world, "queue").differences[0] == "confirmed writes missing after the failure: 1"


def test_an_interrupted_drain_is_inconclusive_and_not_retried(world, monkeypatch):
    store = world.installation.store("queue")
    (whole,) = store.read_places(world.traffic)

    def half():
        yield next(whole.read())
        raise Unknown("the connection was closed")

    monkeypatch.setattr(store, "read_places", lambda _: [ReadPlace(whole.name, half, drains=True)])
    for reason in ("the connection was closed", "draining the queue was interrupted"):
        with raises_explained(Unknown, headline=reason):
            ledger.check_confirmed_data(world, "queue")


def test_what_consumers_took_from_one_queue_does_not_stand_in_for_another(world, monkeypatch):
    store = world.installation.store("queue")
    (whole,) = store.read_places(world.traffic)
    monkeypatch.setattr(store, "read_places", lambda _: [whole, ReadPlace("its twin", list, drains=True)])
    with raises_explained(Unknown, headline="which.*queue, its twin"):
        ledger.check_confirmed_data(world, "queue")
    joined = ReadPlace.of_partitions("both", {"p0": whole.read, "p1": list}, drains=True)
    monkeypatch.setattr(store, "read_places", lambda _: [joined])
    assert ledger.check_confirmed_data(world, "queue").differences == []


def test_the_leader_of_another_partition_has_not_taken_over():
    def write(seq, outcome, key, member):
        return Attempt("producer", seq, seq, seq, seq + 0.1, outcome, answered_by=member, key=key)

    def tolerated(*attempts):
        incident = SimpleNamespace(primary=SimpleNamespace(name="log-0"), partition="p0", fault_started_at=0)
        return failover.Failover.unreplicated_writes(incident, attempts)

    late = [write(8, "uncopied", "p0", "log-0"), write(9, "uncopied", "p2", "log-0")]
    assert tolerated(write(1, "ok", "p1", "log-1"), *late) == late
    assert tolerated(write(1, "ok", "p0", "log-1"), *late) == late[1:]


def test_a_fault_that_needs_a_leader_is_skipped(world):
    with pytest.raises(Skipped, match="the queue has no primary"):
        failover.prepare_failover(world, "queue")


def test_partitions_are_read_together_but_ordered_separately():
    place = ReadPlace.of_partitions("log", {name: lambda: [StoredRow("a", 0, "x")] for name in ("p0", "p1")})
    assert [row.partition for row in place.read()] == ["p0", "p1"]


def test_faults_aim_at_the_first_partition_and_guards_at_the_leaders_of_all():
    pods = [SimpleNamespace(name=f"log-{number}") for number in range(3)]

    class Log(PartitionedStore):
        risks = write = None

        def leaderships(self, deadline):
            return {"p0": Leadership("", [], 2, [], pods[0], 4), "p1": Leadership("", [], 2, ["behind"], pods[1], 7)}

    log = Log(
        SimpleNamespace(
            profile=SimpleNamespace(entry=lambda _: SimpleNamespace(has_pods=True, noun="log", failover=True))
        ),
        "log",
    )
    incident = new_incident(SimpleNamespace(traffic=None), log)
    assert (incident.primary, incident.partition, incident.term) == (pods[0], "p0", 4)
    assert log.unsettled(None) == ["p1: behind"]
    assert [log.has_primary_among([pod]) for pod in pods] == [True, True, False]


@pytest.mark.parametrize(
    ("section", "store", "remedy"),
    [
        ({"noun": "message queue"}, {}, "one lowercase word"),
        ({"noun": "web"}, {}, "not a profile key"),
        ({"has_leader": True}, {}, "derive Other from Store"),
        ({"has_leader": property(bool)}, {}, "set `leaderless` to a BaseStore"),
        ({}, {"read_places": None}, "`stored` or `read_places`"),
    ],
)
def test_an_inconsistent_kind_definition_is_rejected(toy, section, store, remedy):
    with pytest.raises(Refusal, match=remedy):
        Kind("Other", type("Other", (toy.StreamSection,), section), type("Other", (toy.Stream,), store))


FEATURE = """Feature: Jobs
  @disruptive @needs.queue.no_leader
  Scenario: No job is lost
    Given data is being saved in the queue all the time
    When one queue server crashes
    Then the queue accepts writes again within 30 seconds
    And the queue is healthy again within 120 seconds
    And the data that the queue has confirmed is still there

  @disruptive @needs.queue.leader
  Scenario: One leads
    Given data is being saved in the queue all the time
    When the leading queue server freezes for up to 60 seconds
    Then a new primary queue server is elected
    And there was never more than one leading queue server
"""


@pytest.mark.process
def test_a_new_noun_gets_steps_and_tags_and_is_rejected_without_a_feature(tmp_path):
    profile = {"promises": ["queue"], "cluster": {"namespace": "jobs"}, "stream": {"jobs": {"statefulset": "jobs"}}}
    (tmp_path / "holdfast.yaml").write_text(
        yaml.safe_dump(profile | {"observer": {"image": "localhost/holdfast/observer:1"}})
    )
    own = {name: value for name, value in os.environ.items() if not name.startswith("HOLDFAST_")}
    env = own | {"PYTHONPATH": str(TOYS), "KUBECONFIG": str(tmp_path / "none")}

    def dry_run():
        command = [Path(sys.executable).with_name("holdfast"), "test", "--dry-run"]
        return subprocess.run(command, cwd=tmp_path, env=env, capture_output=True, text=True, check=False)

    refused = dry_run()
    assert refused.returncode != 0
    assert "there is no feature for a queue" in refused.stdout + refused.stderr
    (tmp_path / "features/queue").mkdir(parents=True)
    (tmp_path / "features/queue/jobs.feature").write_text(FEATURE)
    accepted = dry_run()
    assert accepted.returncode == 0, accepted.stdout + accepted.stderr
