"""Login, permissions and safety against one real broker that has ACLs and auto-creates topics."""

import json
import subprocess
import time
from pathlib import Path
from types import SimpleNamespace

import pytest
from kafka.protocol import admin, consumer, metadata, producer
from kafka.record import MemoryRecordsBuilder

from holdfast.base.errors import AccessDenied, Unknown
from holdfast.base.waiting import Deadline
from holdfast.stores.kafka import queries
from holdfast.verdicts.ledger import compare_writes
from support.tests.explained import raises_explained
from support.tests.observer.pod import output_in_pod
from support.tests.stores.kafka_lab import (
    OPEN,
    admin_request,
    role_settings,
    run_clean_ups,
    running_node,
    start_test_consumer,
    store_factory,
)
from support.tests.stores.lab import PASSWORD, address, certificate, wait_until

pytestmark = pytest.mark.stores

NODE, SASL, TLS, LOCAL = 20, 19094, 19095, 19096
SESSION_S = 20
APP = {"port": SASL, "user": "app", "password": "passwords/right", "prefix": "shop."}
TOPIC, GROUP, LITERAL, PREFIXED, ALLOW = 2, 3, 3, 4, 3
READ, WRITE, CREATE, DELETE, DESCRIBE, DESCRIBE_CONFIGS = 3, 4, 5, 6, 8, 10
SEES = [(TOPIC, "orders", LITERAL, DESCRIBE), (TOPIC, "orders", LITERAL, DESCRIBE_CONFIGS)]
USES = [(TOPIC, "shop.holdfast-", PREFIXED, operation) for operation in (READ, WRITE, CREATE)]
REMOVES = [(TOPIC, "shop.holdfast-", PREFIXED, DELETE)]
ACLS = {
    "app": [*SEES, *USES, *REMOVES, (GROUP, "shop.", PREFIXED, READ), (GROUP, "shop.holdfast-", PREFIXED, DELETE)],
    "watcher": [*SEES, *USES, *REMOVES, (GROUP, "shop.", PREFIXED, DESCRIBE)],
    "hoarder": [*SEES, *USES],
    "blind": SEES[:1],
}


@pytest.fixture(scope="module")
def pem(tmp_path_factory):
    folder = tmp_path_factory.mktemp("kafka")
    file = certificate(folder)
    public_pem = subprocess.run(["openssl", "x509", "-in", file], check=True, capture_output=True, text=True).stdout
    (folder / "ca.pem").write_text(public_pem)
    return folder, file, public_pem


@pytest.fixture(scope="module")
def broker(pem):
    folder, file, _ = pem
    security = "org.apache.kafka.common.security"
    users = " ".join(f'user_{user}="{PASSWORD}"' for user in ACLS)
    settings = role_settings(NODE, "broker,controller", NODE, SASL=SASL, TLS=TLS, LOCAL=LOCAL) | {
        "listener.name.sasl.plain.connections.max.reauth.ms": SESSION_S * 1000,
        "sasl.enabled.mechanisms": "PLAIN,SCRAM-SHA-512",
        "listener.name.sasl.plain.sasl.jaas.config": f"{security}.plain.PlainLoginModule required {users};",
        "listener.name.sasl.scram-sha-512.sasl.jaas.config": f"{security}.scram.ScramLoginModule required;",
        "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
        "super.users": "User:ANONYMOUS;User:CN=lab",
        "offsets.topic.replication.factor": 1,
        # Defaults that holdfast's topic must not inherit.
        "log.cleanup.policy": "compact",
        "compression.type": "zstd",
        "ssl.client.auth": "required",
        "ssl.keystore.type": "PEM",
        "ssl.keystore.location": file,
        "ssl.truststore.type": "PEM",
        "ssl.truststore.location": folder / "ca.pem",
    }
    settings["advertised.listeners"] = settings["listeners"].replace(f"LOCAL://{address(NODE)}", "LOCAL://localhost")
    with running_node(folder, NODE, settings, "--add-scram", f"SCRAM-SHA-512=[name=app,password={PASSWORD}]"):
        wait_until(lambda: admin_request(NODE, metadata.MetadataRequest[9](topics=[])).brokers, "the broker is up")
        create("orders", "holdfast-events")
        rules = [
            (*rule[:3], f"User:{user}", "*", rule[3], ALLOW) for user, user_rules in ACLS.items() for rule in user_rules
        ]
        admin_request(NODE, admin.CreateAclsRequest[2](creations=rules))
        yield


@pytest.fixture
def store(broker, tmp_path):
    with store_factory(tmp_path, [NODE]) as factory:
        yield factory
    wait_until(
        lambda: topics() - {"__consumer_offsets"} == {"orders", "holdfast-events"}, "only the team's topics are left"
    )


def create(*names):
    admin_request(NODE, admin.CreateTopicsRequest[5](topics=[(name, 2, 1, [], []) for name in names]))
    wait_until(lambda: topics() >= set(names), "the topics are there")


def topics():
    return {topic.name for topic in admin_request(NODE, metadata.MetadataRequest[9](topics=None)).topics}


def groups():
    return {group.group_id for group in admin_request(NODE, admin.ListGroupsRequest[2]()).groups}


def test_queries_consumers_and_late_writes_create_no_topic(store):
    """This must run first, while there is no offsets topic."""
    with raises_explained(Unknown, headline="no topic typo", remedy="`topics`"):
        store(topics=["typo"]).try_out()
    kafka = store(topics=["orders"])
    assert kafka.try_out() == []
    assert kafka.data_folders(kafka.leading_pod())[0].endswith(f"data-{NODE}")
    traffic = kafka.write()
    sent = traffic.run.next_ok()
    run = start_test_consumer(kafka, traffic)
    assert [event[4] for event in run.next_ok().consumed] == [sent.position]
    run_clean_ups(kafka)
    wait_until(lambda: not traffic.run.attempt().ok, "the topic is gone")
    assert [traffic.run.attempt().outcome, run.attempt().outcome] == ["fail", "fail"]
    assert topics() == {"orders", "holdfast-events"}


@pytest.mark.parametrize("mechanism", ["PLAIN", "SCRAM-SHA-512"])
def test_an_account_with_a_prefix_writes_in_order_and_reads_back(store, mechanism):
    kafka = store(**APP, mechanism=mechanism)
    traffic = kafka.write()
    sent = [traffic.run.next_ok(), *traffic.run.overlapping(30)]
    assert [attempt.position for attempt in sent] == list(range(31))
    key, led = next(iter(kafka.leaderships(Deadline(1)).items()))
    assert {(attempt.key, attempt.answered_by, int(attempt.timeline, 16)) for attempt in sent} == {
        (key, led.leader.ip, led.term)
    }
    (place,) = kafka.read_places(traffic)
    assert [(row.key, row.checksum) for row in place.read()] == [
        ((attempt.probe, attempt.seq), attempt.checksum) for attempt in sent
    ]
    assert "kafka-not-visible" in [finding.rule.code for finding in kafka.other_risks()]
    run_clean_ups(kafka)


def test_a_deleted_topic_counts_as_the_loss_of_all_its_messages(store):
    kafka = store()
    traffic = kafka.write()
    sent = [traffic.run.next_ok(), *traffic.run.overlapping(4)]
    assert not kafka._is_test_topic_gone()
    admin_request(NODE, admin.DeleteTopicsRequest[5](topic_names=[kafka._test_topic], timeout_ms=30_000))
    wait_until(lambda: not traffic.run.attempt().ok, "the topic is gone")
    kafka.await_return(None)  # at once, though the store is not complete
    assert kafka.unsettled(Deadline(1))
    verdict = compare_writes(sent, kafka.read_places(traffic)[0].read(), "the topic", sent[-1].end)
    assert len(verdict.lost) == len(sent)
    traffic.running_probes.final_journal = SimpleNamespace(attempts=traffic.run.attempts)
    assert kafka.why_lost([verdict]) == ["the test topic no longer exists on any broker"]
    run_clean_ups(kafka)


@pytest.mark.parametrize(("user", "commits"), [("app", True), ("watcher", False)])
def test_the_consumer_commits_in_its_own_group_if_the_acls_allow(store, user, commits):
    def team_commits():
        admin_request(NODE, metadata.FindCoordinatorRequest[2](key="shop.billing"))
        admin_request(
            NODE, consumer.OffsetCommitRequest[7](group_id="shop.billing", topics=[("orders", [(0, 0, -1, "")])])
        )
        return groups()

    wait_until(team_commits, "the team has a group")
    kafka = store(**APP | {"user": user})
    traffic = kafka.write()
    traffic.run.next_ok()
    assert kafka._choose_consumer_group()[1] == commits, "the leader coordinates it"
    run = start_test_consumer(kafka, traffic)
    assert (len(run.next_ok().consumed), len(run.next_ok().consumed)) == (1, 0)
    assert [name.startswith("shop.holdfast-") for name in groups() - {"shop.billing"}] == [True] * commits
    run_clean_ups(kafka)
    assert groups() == {"shop.billing"}


@pytest.mark.parametrize(("acks", "position", "codes"), [(1, 0, []), (0, None, ["kafka-acks"])])
def test_the_producer_uses_the_weak_acks_of_the_profile(store, acks, position, codes):
    kafka = store(topics=["orders"], acks=acks)
    traffic = kafka.write()
    assert traffic.run.next_ok().position == position
    wait_until(lambda: len(list(kafka.read_places(traffic)[0].read())) == 1, "the message is stored")
    assert [finding.rule.code for finding in kafka.risks(Deadline(1))] == ["kafka-unflushed", *codes]
    run_clean_ups(kafka)


def test_a_client_certificate_signs_in(store, pem):
    _, file, public_pem = pem
    store.cluster.secret("tls", crt=public_pem, key=Path(file).read_text().replace(public_pem, ""))
    assert store(port=TLS, tls={"certificate": "tls/crt", "key": "tls/key"}).try_out() == []


@pytest.mark.parametrize(
    ("keys", "observation", "remedy"),
    [
        (APP | {"password": "passwords/wrong"}, "SASL_AUTHENTICATION_FAILED", "Correct `user`"),
        (APP | {"mechanism": "SCRAM-SHA-256"}, "the broker offers .*SCRAM-SHA-512", "`mechanism`"),
        (APP | {"port": OPEN}, "", "does not use SASL"),
        ({"port": SASL}, "closes the connection", "requires TLS.*requires SASL"),
        ({"port": TLS}, "closes the connection", "requires TLS.*requires SASL"),
        ({"port": TLS, "tls": True}, "closes the connection", r"`tls\.certificate`"),
        ({"tls": True}, "closes the connection", "requires TLS.*requires SASL"),
        (APP | {"prefix": ""}, "lacks Read, Write, Delete", "`prefix`"),
        (APP | {"user": "hoarder"}, "lacks Delete", ""),
        (APP | {"user": "blind"}, "may not read.*settings.*topic orders", ""),
        (APP | {"topics": ["holdfast-events"]}, "may not describe the topic holdfast-events", ""),
    ],
)
@pytest.mark.parametrize("step", ["try_out", "write"])
def test_denied_access_is_reported_with_a_remedy_and_creates_nothing(store, keys, observation, remedy, step):
    with raises_explained(AccessDenied, observation=observation, remedy=remedy) as denied:
        getattr(store(**keys), step)()
    assert PASSWORD not in str(denied.value)


def test_a_broker_that_advertises_localhost_is_reported(store):
    with raises_explained(Unknown, headline=f"advertises localhost:{LOCAL}", remedy="`port`"):
        store(port=LOCAL).try_out()


def test_a_connection_is_renewed_before_its_session_ends(store, monkeypatch):
    kafka = store(**APP)
    run = kafka.write().run
    run.next_ok()
    connection = run._probe._connections[address(NODE), SASL]
    before, later = connection._streams, time.monotonic() + SESSION_S
    monkeypatch.setattr(queries, "time", SimpleNamespace(monotonic=lambda: later))
    assert run.attempt().ok
    assert connection._streams is not before
    run_clean_ups(kafka)


def test_brokers_that_advertise_addresses_need_a_service(store):
    kafka = store(service="")
    with raises_explained(Unknown, remedy="Set `service`"):
        kafka.write()
    run_clean_ups(kafka)


def test_only_the_topic_of_a_killed_run_is_removed(store):
    store(topics=["orders"]).write()
    (left,) = topics() - {"orders", "holdfast-events", "__consumer_offsets"}
    assert left.endswith(".replica"), "which MirrorMaker skips"
    later = store()
    assert not any(key.startswith(left) for key in later.leaderships(Deadline(1)))
    assert later.remove_own_data() == f"the topics {left}"


def test_the_first_record_distinguishes_a_test_topic_from_an_application_topic(store):
    ours, theirs = "holdfast-killed-abcdef.replica", "holdfast-orders-202612.replica"
    settings = [("cleanup.policy", "delete"), ("compression.type", "producer")]
    admin_request(NODE, admin.CreateTopicsRequest[5](topics=[(name, 1, 1, [], settings) for name in (ours, theirs)]))
    wait_until(lambda: produce(ours, b"lg:killed-abcdef:direct:000000:0a1b2c3d"), "holdfast's record is stored")
    wait_until(lambda: produce(theirs, b"an order"), "the team's record is stored")
    kafka = store()
    kafka.system.left_data.ended_runs = ["orders"]
    assert kafka.remove_own_data() == f"the topics {ours}"
    assert theirs in topics()
    admin_request(NODE, admin.DeleteTopicsRequest[5](topic_names=[theirs], timeout_ms=60_000))


def produce(topic, value):
    records = MemoryRecordsBuilder(2, 0, 1024)
    records.append(None, None, value)
    records.close()
    request = producer.ProduceRequest[8](
        acks=1, timeout_ms=60_000, topic_data=[(topic, [(0, bytes(records.buffer()))])]
    )
    return not admin_request(NODE, request).responses[0].partition_responses[0].error_code


def test_the_client_works_with_only_the_files_of_the_observer_pod(store, tmp_path):
    request = {"hosts": [address(NODE)], "port": OPEN, "login": {"user": "", "tls": None}, "topics": ["orders"]}
    code = f"import asyncio, json, holdfast.stores.kafka.probe, {queries.__name__} as q\n"
    code += f"print(json.dumps(asyncio.run(q.QUERIES['look']({request!r}, 30))))"
    (response,) = json.loads(output_in_pod(tmp_path / "pod", "-c", code, profiles=[store().system.profile]))["each"]
    assert len(response["topics"]["orders"]) == 2
