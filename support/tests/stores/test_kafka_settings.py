"""Kafka without a server: profile keys, findings, partition leaders, and the outcomes of failed writes."""

import asyncio
from types import SimpleNamespace

import pytest
import yaml
from pydantic import ValidationError

from holdfast.stores.kafka import probe, queries, rules
from holdfast.stores.kafka.section import KafkaSection
from holdfast.stores.kafka.settings import MIN_ISR, OFFSETS, UNCLEAN, KafkaSettings, Topic
from holdfast.stores.kafka.view import KafkaView, pod_for_advertised_host
from support.tests.profiles.test_settings import written
from support.tests.stores.lab import STORES_NAMESPACE, FakeStoreCluster
from support.tests.stores.test_one_database import build_world

PODS = [SimpleNamespace(name=f"kafka-{number}", ip=f"10.0.0.{number}", other_hosts=()) for number in range(3)]
NEVER = str(2**63 - 1)


def topic(replicas=3, min_isr=2, unclean="false", flush=NEVER, name="orders"):
    configs = {MIN_ISR: str(min_isr), UNCLEAN: unclean, "flush.messages": flush, "flush.ms": NEVER}
    return Topic(name, list(range(replicas)), configs)


def settings(*topics, **changes):
    broker = {"log.dirs": "/data"}
    safe = {
        "acks": "all",
        "broker": broker,
        "internal_topic_replicas": {OFFSETS: 3},
        "hidden_internal_topics": [],
        "target_broker_id": 2,
        "voters": [0, 1, 2],
    }
    return KafkaSettings(topics or [topic()], **safe | changes)


@pytest.mark.parametrize(
    ("kafka_settings", "codes"),
    [
        (settings(), []),
        (settings(topic(1, 2, "true")), ["kafka-one-replica"]),
        (settings(topic(), topic(min_isr=1)), ["kafka-min-insync-replicas"]),
        (
            settings(topic(1), is_single_broker=True, voters=[0], internal_topic_replicas={OFFSETS: 1}),
            ["kafka-unflushed"],
        ),
        (settings(topic(1, flush="1"), is_single_broker=True, acks="1"), []),
        (settings(acks="0"), ["kafka-acks"]),
        (settings(topic(unclean="true")), ["kafka-unclean-election"]),
        (settings(topic(2, 2)), ["kafka-no-spare-replica"]),
        (settings(voters=[0, 1]), ["kafka-controller-quorum"]),
        (settings(internal_topic_replicas={OFFSETS: 3, "__transaction_state": 1}), ["kafka-offsets-replicas"]),
        (
            settings(internal_topic_replicas={}, broker={"offsets.topic.replication.factor": "1"}),
            ["kafka-offsets-replicas"],
        ),
        (settings(broker={"offsets.topic.replication.factor": "1"}), []),
        (settings(internal_topic_replicas={}, hidden_internal_topics=[OFFSETS]), ["kafka-not-visible"]),
        (settings(broker={}), ["kafka-not-visible"]),
        (settings(voters=[]), ["kafka-not-visible"]),
    ],
)
def test_each_unsafe_setting_is_one_finding(kafka_settings, codes):
    findings = [
        *rules.detect_message_loss(kafka_settings),
        *rules.detect_blocked_producers(kafka_settings),
        *rules.detect_blocked_consumers(kafka_settings),
        *rules.detect_hidden_settings(kafka_settings),
    ]
    assert [finding.rule.code for finding in findings] == codes


@pytest.mark.parametrize(
    ("topics", "replicas", "copied"),
    [
        ([topic(flush="1")], [2, 0, 1], ("2", "false", "1")),
        ([topic(flush="2"), topic(min_isr=1, unclean="true", flush="10")], [2, 0, 1], ("1", "true", "10")),
        ([topic(), topic(4, 4)], [2, 0, 1], ("3", "false", NEVER)),
        ([topic(), topic(1, 1)], [0], ("1", "false", NEVER)),
        ([topic(1, 2)], [0], ("2", "false", NEVER)),
    ],
)
def test_the_test_topic_copies_the_weakest_settings_and_is_led_by_the_controller(topics, replicas, copied):
    kafka_settings = settings(*topics)
    assert kafka_settings.replicas_for_test_topic() == replicas
    assert tuple(kafka_settings.configs_for_test_topic()[key] for key in (MIN_ISR, UNCLEAN, "flush.messages")) == copied


@pytest.mark.parametrize(
    ("host", "pod"),
    [("10.0.0.1", "kafka-1"), ("kafka-2.kafka-headless.shop.svc", "kafka-2"), ("kafka", None), ("example.org", None)],
)
def test_an_advertised_address_names_one_pod_or_none(host, pod):
    assert getattr(pod_for_advertised_host(host, PODS), "name", None) == pod


def broker_metadata(*leaders, epoch=1, isr=(0, 1, 2), brokers=(0, 1, 2)):
    partitions = [{"leader": leader, "epoch": epoch, "replicas": [0, 1, 2], "isr": isr} for leader in leaders]
    return {"brokers": [(node, "", 0) for node in brokers], "topics": {"orders": partitions}}


def leaderships(*answers):
    names = [pod.name for pod in PODS]
    silent = {name: f"{name} is silent" for name in names[len(answers) :]}
    return KafkaView(PODS, dict(zip(names, answers, strict=False)), silent, dict(enumerate(names))).leaderships(
        ["orders"]
    )


def test_one_partition_is_sampled_for_each_leader():
    assert list(leaderships(*[broker_metadata(*[0, 0, 1, 2] * 500)] * 3)) == ["orders-0", "orders-2", "orders-3"]
    assert 1 < len(leaderships(*[broker_metadata(*[0] * 500, isr=[0, 1])] * 3)) < 10


def test_an_isolated_broker_that_claims_to_lead_is_overruled():
    (state,) = leaderships(broker_metadata(0), *[broker_metadata(1, epoch=2, isr=[1, 2], brokers=[1, 2])] * 2).values()
    assert (state.leader.name, state.term, state.disputes) == (
        "kafka-1",
        2,
        ["kafka-0 does not know that kafka-1 leads"],
    )
    assert state.gaps == ["kafka-0 is fenced or not registered", "kafka-0 is not in sync"]


@pytest.mark.parametrize(
    ("answers", "dispute"),
    [
        ([broker_metadata(2)] * 2, "its leader kafka-2 does not respond"),
        ([broker_metadata(-1)], "no leader"),
        ([], "no broker reports"),
    ],
)
def test_a_partition_without_a_responding_leader_is_disputed(answers, dispute):
    assert leaderships(*answers)["orders-0"].disputes[0].startswith(dispute)


@pytest.mark.parametrize(
    ("error", "outcome"),
    [
        (queries.BrokerError(19), "fail"),
        (queries.BrokerError(20), "info"),
        (queries.BrokerError(6), "info"),
        (TimeoutError(), "info"),
    ],
    ids=["too few replicas", "too few after the append", "no longer the leader", "no answer"],
)
def test_a_write_has_failed_only_if_it_cannot_have_been_appended(error, outcome):
    assert result_of_failed_write(error).outcome == outcome


def test_a_quota_is_named_where_it_makes_a_write_time_out():
    errors = [result_of_failed_write(TimeoutError(), seconds).error for seconds in (0, 8)]
    assert errors == ["timed out", "throttled by a quota"]


def test_a_slow_poll_fails_no_other_attempt_unless_the_last_one_has_failed():
    answers = [[(0, "first")], TimeoutError(), [(1, "second")], []]

    async def poll():
        await asyncio.sleep(0)
        if isinstance(answer := answers.pop(0), Exception):
            raise answer
        return answer

    async def two_at_once():
        return [(result.outcome, len(result.consumed)) for result in await asyncio.gather(*map(reader.attempt, (0, 1)))]

    spec = {"login": {}, "topic": "t", "key": "t-0", "suffixes": {}, "port": 0, "brokers": [], "group": ""}
    reader = probe.PROBE({"name": "reader", "rate": 5, "ledger": "l", **spec})
    reader._poll = poll
    assert [asyncio.run(two_at_once()) for _ in range(4)] == [
        [("ok", 1), ("ok", 0)],
        [("fail", 0), ("ok", 0)],
        [("ok", 1), ("fail", 0)],
        [("ok", 0), ("ok", 0)],
    ]


def result_of_failed_write(error, throttled_s=0):
    async def ask(_):
        raise error

    async def to_leader():
        connection = queries.BrokerConnection({}, "", 0)
        connection.send_request = ask
        connection.throttled_s = throttled_s
        return connection, probe.PartitionLeader(0, "", 0)

    spec = {"login": {}, "topic": "t", "key": "t-0", "suffixes": {}, "port": 0, "brokers": [], "acks": "all"}
    producer = probe.PROBE({"name": "direct", "rate": 20, "ledger": "l", **spec})
    producer._connect_to_leader = to_leader
    return asyncio.run(producer.attempt(0))


@pytest.mark.parametrize(("given", "acks"), [(-1, "all"), ("all", "all"), (1, "1"), ("0", "0")])
def test_acks_accepts_the_same_values_as_a_producer(given, acks):
    assert KafkaSection.model_validate({"statefulset": "kafka", "acks": given}).acks == acks


@pytest.mark.parametrize(
    ("keys", "message"),
    [
        ({"acks": 2}, "acks"),
        ({"user": "app"}, "both `user` and `password`"),
        ({"topics": ["a b"]}, "not a valid topic name"),
    ],
)
def test_a_wrong_entry_is_refused(keys, message):
    with pytest.raises(ValidationError, match=message):
        KafkaSection.model_validate({"statefulset": "kafka", **keys})


def test_node_pools_are_brokers_or_controllers(tmp_path):
    cluster = FakeStoreCluster()
    for pool in ("shop-a", "shop-b", "shop-controller"):
        cluster.add_statefulset(pool)
    for body in cluster.list("pods", STORES_NAMESPACE):
        name = body["metadata"]["name"]
        cluster.objects["pods", STORES_NAMESPACE, name]["metadata"]["ownerReferences"][0]["kind"] = "StrimziPodSet"
        cluster.objects["pods", STORES_NAMESPACE, name]["metadata"]["creationTimestamp"] = "2026-01-01T00:00:00Z"
    controllers = {"owner": "StrimziPodSet/shop-controller", "replicas": 3}
    entry = {"owner": "StrimziPodSet/shop-a,shop-b", "replicas": 4, "controllers": controllers}
    profile = {"promises": ["queue"], "cluster": {"namespace": STORES_NAMESPACE}, "kafka": {"events": entry}}
    profile["observer"] = {"image": "localhost/holdfast/observer:1"}
    system = build_world(cluster, None, written(tmp_path, yaml.safe_dump(profile))).installation
    assert [pod.name for pod in system.store("queue").pods()] == ["shop-a-0", "shop-a-1", "shop-b-0", "shop-b-1"]
    (complaint,) = (text for state in system.parts.states() for text in state.complaints())
    assert str(complaint).endswith("shop-controller has 2 of 3 replicas")

    kafka = system.store("queue")
    kafka.data_folders = lambda _: ["/data"]
    assert kafka.ephemeral_data_risks() == []
    cluster.objects["pods", STORES_NAMESPACE, "shop-controller-1"]["spec"]["volumes"] = [
        {"name": "data", "emptyDir": {}}
    ]
    assert kafka.ephemeral_data_risks() == [
        "the controllers' metadata is not on a persistent volume: shop-controller-1"
    ]
