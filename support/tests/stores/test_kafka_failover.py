"""Failover and message loss with two real brokers, and a dedicated controller that has topic deletion disabled."""

import signal
from contextlib import ExitStack
from types import SimpleNamespace

import pytest
from kafka.protocol import admin, metadata

from holdfast.base.errors import AccessDenied, Unknown
from holdfast.base.waiting import Deadline
from holdfast.stores.kafka import queries
from holdfast.verdicts.ledger import compare_writes
from support.tests.explained import raises_explained
from support.tests.stores.kafka_lab import (
    admin_request,
    role_settings,
    running_node,
    start_test_consumer,
    store_factory,
)
from support.tests.stores.lab import address, wait_until

pytestmark = pytest.mark.stores

CONTROLLER, FIRST, SECOND = 30, 31, 32


@pytest.fixture(scope="module")
def nodes(tmp_path_factory):
    folder = tmp_path_factory.mktemp("kafka")
    with ExitStack() as stack:
        settings = {CONTROLLER: role_settings(CONTROLLER, "controller", CONTROLLER) | {"delete.topic.enable": "false"}}
        settings |= {number: role_settings(number, "broker", CONTROLLER) for number in (FIRST, SECOND)}
        processes = {
            number: stack.enter_context(running_node(folder, number, properties))
            for number, properties in settings.items()
        }
        for number in (FIRST, SECOND):
            wait_until(
                lambda n=number: len(admin_request(n, metadata.MetadataRequest[9](topics=[])).brokers) == 2,
                "two brokers",
            )
        unclean = [("unclean.leader.election.enable", "true"), ("min.insync.replicas", "1")]
        admin_request(FIRST, admin.CreateTopicsRequest[5](topics=[("orders", -1, -1, [(0, [FIRST, SECOND])], unclean)]))
        with store_factory(folder, [FIRST, SECOND]) as store:
            wait_until(lambda: not store().unsettled(Deadline(1)), "both are in sync")
        yield processes


@pytest.fixture
def store(nodes, tmp_path):
    with store_factory(tmp_path, [FIRST, SECOND]) as factory:
        yield factory


def test_no_topic_is_created_if_deletion_is_disabled(store):
    with raises_explained(AccessDenied, observation="TOPIC_DELETION_DISABLED", remedy=r"delete\.topic\.enable"):
        store().write()
    assert [topic.name for topic in admin_request(FIRST, metadata.MetadataRequest[9](topics=None)).topics] == ["orders"]


@pytest.mark.parametrize(
    ("numbers", "headline", "remedy"),
    [
        ([FIRST, SECOND, CONTROLLER], "kafka-2 .*not a broker", "`controllers`"),
        ([FIRST], f"advertises {address(SECOND)}", "`port`"),
    ],
    ids=["a controller among the brokers", "a broker left out"],
)
def test_a_profile_that_does_not_match_the_brokers_is_reported(nodes, tmp_path, numbers, headline, remedy):
    with store_factory(tmp_path, numbers) as store, raises_explained(Unknown, headline=headline, remedy=remedy):
        store().try_out()


def test_a_website_test_targets_the_leader_of_an_application_topic(store, monkeypatch):
    kafka = store()
    monkeypatch.setattr(type(kafka.system), "is_website", True)
    assert kafka._fetch_settings().target_broker_id == FIRST


def test_unreplicated_messages_are_lost_with_the_leader_and_the_cause_is_reported(nodes, store, monkeypatch):
    async def skip_deletion(*_):
        pass

    monkeypatch.setattr(queries, "_delete_topics", skip_deletion)  # the brokers are discarded anyway
    kafka = store(acks=1)
    assert [finding.rule.code for finding in kafka.risks(Deadline(1))] == [
        "kafka-min-insync-replicas",
        "kafka-acks",
        "kafka-unclean-election",
    ]
    assert "the quorum has only 1" in str(kafka.why_down()[0])
    traffic = kafka.write()
    consumer, leader, replicated = start_test_consumer(kafka, traffic), kafka.leading_pod(), traffic.run.next_ok()
    wait_until(lambda: consumer.attempt().consumed, "the first message is on both brokers")
    kafka.write_beside(traffic, leader)
    pinned_producer = traffic.running_probes.extra_runs.pop()

    nodes[SECOND].send_signal(signal.SIGSTOP)
    unreplicated = [traffic.run.next_ok() for _ in range(10)]
    nodes[FIRST].kill()
    nodes[FIRST].wait()
    nodes[SECOND].send_signal(signal.SIGCONT)
    after = traffic.run.next_ok()

    assert (replicated.answered_by, after.answered_by) == (address(FIRST), address(SECOND))
    assert after.timeline > replicated.timeline
    assert pinned_producer.attempt().outcome == "fail", "it follows to no other broker"
    assert "orders-0: broker 31 is not in sync" in store(topics=[kafka._test_topic]).unsettled(Deadline(1)), (
        "though not named"
    )
    wait_until(lambda: after.position in [event[4] for event in consumer.attempt().consumed], "the reader goes on")
    verdict = compare_writes(traffic.run.attempts(), kafka.read_places(traffic)[0].read(), "the topic", after.start)
    assert f"direct-{unreplicated[-1].seq:06d}" in verdict.lost
    assert not verdict.phantom
    traffic.running_probes.final_journal = SimpleNamespace(attempts=traffic.run.attempts)
    (cause,) = kafka.why_lost([verdict])
    assert cause.startswith("a replica that was behind has taken over: kafka-1 lacked offsets")
    assert cause.endswith(f"to {unreplicated[-1].position}, which kafka-0 had confirmed with acks=1")
