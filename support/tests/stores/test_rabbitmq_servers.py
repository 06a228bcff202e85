"""The RabbitMQ store against three real nodes. The probes run in an agent that has only its pod's files."""

import contextlib
import signal
import time
from dataclasses import replace

import pytest

from holdfast.base.cleaning import raise_cleanup_errors
from holdfast.base.errors import AccessDenied, Refusal, Unknown
from holdfast.base.waiting import Deadline
from holdfast.observer.observer import Observer
from holdfast.profiles.observer import ObserverSection
from holdfast.scenario.traffic import DIRECT
from holdfast.stores.rabbitmq import store as rabbitmq_store
from holdfast.verdicts.checkers import run_checkers
from holdfast.verdicts.history import History, ObservedAttempts, ReadBack, Reading
from support.tests.explained import raises_explained
from support.tests.observer.test_bundle import observing
from support.tests.patience import HUNG_S
from support.tests.stores.lab import PASSWORD, STORES_NAMESPACE, wait_until
from support.tests.stores.rabbitmq_lab import ADDRESSES, running

pytestmark = pytest.mark.stores


@pytest.fixture(scope="module")
def brokers(tmp_path_factory):
    with running(tmp_path_factory.mktemp("rabbitmq")) as cluster:
        yield cluster


@pytest.fixture
def make_store(brokers, tmp_path):
    """A factory for stores. Afterwards, their clean-ups must leave only the application queues."""
    worlds = []

    def store(observer=None, **keys):
        worlds.append(brokers.world(tmp_path, observer, **keys))
        return worlds[-1].installation.store("queue")

    wait_until(lambda: not store().unsettled(Deadline(1)), "the cluster is healthy")
    yield store
    for world in worlds:
        raise_cleanup_errors(world.clean_ups.run())
    assert brokers.names() == {"orders", "mails"}


@pytest.fixture
def start_publishing(make_store, tmp_path, monkeypatch):
    """A function that creates a store whose Service leads to the last node, and starts its publishers."""
    with contextlib.ExitStack() as stack:

        def begin(**keys):
            observer, ways = stack.enter_context(observing(tmp_path, monkeypatch, [make_store(**keys).system.profile]))
            ways.proxy = False  # the fake proxy forwards only JSON, which a journal is not
            observer.ensure(ObserverSection(), 1)

            def start(plan, node=None):
                run = Observer.start(observer, replace(plan, probes=[*map(resolved, plan.probes)]))
                stack.callback(run.stop, HUNG_S)
                return run

            monkeypatch.setattr(observer, "start", start)
            store = make_store(**keys)
            monkeypatch.setattr(store.system, "_observer", lambda: observer)
            traffic = store.write()
            traffic.run.wait_confirmed(20, DIRECT, HUNG_S)
            return store, traffic

        yield begin


def resolved(probe):
    host = ADDRESSES[-1] if probe.settings["host"] == f"mq.{STORES_NAMESPACE}" else probe.settings["host"]
    return replace(probe, settings={**probe.settings, "host": host})


@contextlib.contextmanager
def temporary_resource(brokers, path, **body):
    """Create a queue, policy, user or virtual host as the administrator for the duration of the block."""
    brokers.call("PUT", path, **body)
    try:
        yield
    finally:
        brokers.call("DELETE", path)


def codes(findings):
    return sorted(finding.rule.code for finding in findings)


def confirmed_since(traffic, moment, probe=DIRECT):
    return [attempt for attempt in traffic.attempts(probe) if attempt.ok and attempt.start > moment]


def read_back(store, traffic):
    wait_until(lambda: not store.unsettled(Deadline(1)), "the cluster is healthy again")
    traffic.stop_all()
    (place,) = store.read_places(traffic)
    history = History(
        [ObservedAttempts(traffic.attempts(*traffic.writers, *traffic.specification.consumers), 0.0)],
        ledger=traffic.ledger,
    )
    return ReadBack.of(history, [Reading(place.name, list(place.read()), place.drains)])


def test_a_safe_cluster_has_no_finding_and_is_only_looked_at(brokers, make_store):
    store = make_store()
    state = store.leadership(Deadline(1))
    assert (state.partition, state.copies, state.term > 0) == ("orders", 2, True)
    assert state.leader.name == "mq-" + brokers.call("GET", "queues/%2F/orders?disable_stats=true")["leader"][2]
    assert [*store.try_out(), *store.risks(Deadline(1)), *store.split_risks(), *store.other_risks()] == []
    assert [*store.space_shortages(), *store.why_down()] == []
    assert brokers.names() == {"orders", "mails"}


def test_both_ports_speak_tls(brokers, make_store):
    assert (
        make_store(port=brokers.tls_port, tls=True, management_port=brokers.tls_api, management_tls=True).try_out()
        == []
    )


@pytest.mark.parametrize(
    ("keys", "error", "remedy"),
    [
        ({"password": "passwords/wrong"}, AccessDenied, "set_user_tags holdfast monitoring"),
        ({"vhost": "other"}, AccessDenied, "`vhost`"),
        ({"port": "tls_port"}, AccessDenied, "`tls: true`"),
        ({"management_port": "tls_api"}, AccessDenied, "`management_tls: true`"),
        ({"queues": ["oders"]}, Unknown, "no quorum or classic queue oders"),
        ({"pods": 1}, Unknown, "in a cluster with mq1@localhost, mq2@localhost"),
    ],
    ids=["password", "vhost", "tls", "management-tls", "queue", "replicas"],
)
def test_a_wrong_profile_gets_its_remedy(brokers, make_store, keys, error, remedy):
    ports = {key: getattr(brokers, name) for key, name in keys.items() if key.endswith("port")}
    with pytest.raises(error, match=remedy):
        make_store(**keys | ports).try_out()


def test_every_long_lived_queue_is_checked_if_the_profile_lists_none(brokers, make_store):
    small = {"x-queue-type": "quorum", "x-quorum-initial-group-size": 1}
    with (
        temporary_resource(brokers, "queues/%2F/small", durable=True, arguments=small),
        temporary_resource(brokers, "queues/%2F/replies", durable=True, auto_delete=True),
        temporary_resource(brokers, "policies/%2F/short", pattern="^orders$", definition={"max-length": 5}),
    ):
        findings = make_store(queues=[], persistent=False).risks(Deadline(1))
    wanted = ["rabbitmq-drops-oldest", "rabbitmq-no-copy", "rabbitmq-one-member", "rabbitmq-transient-messages"]
    assert codes(findings) == wanted


def test_transient_messages_in_the_teams_queue_count_whatever_the_profile_says(brokers, make_store):
    message = {"properties": {}, "routing_key": "mails", "payload": "hello", "payload_encoding": "string"}
    store = make_store(queues=["mails"], persistent=True)
    assert codes(store.risks(Deadline(1))) == ["rabbitmq-no-copy"]
    brokers.call("POST", "exchanges/%2F/amq.default/publish", **message)
    wait_until(lambda: "rabbitmq-transient-messages" in codes(store.risks(Deadline(1))), "the message is counted")
    assert codes(make_store().risks(Deadline(1))) == ["rabbitmq-transient-messages"], "a fault hits unnamed queues, too"
    brokers.call("DELETE", "queues/%2F/mails/contents")
    wait_until(lambda: codes(store.risks(Deadline(1))) == ["rabbitmq-no-copy"], "it is gone")


def test_queues_of_other_virtual_hosts_are_checked_or_counted(brokers, make_store):
    message = {"properties": {}, "routing_key": "jobs", "payload": "hello", "payload_encoding": "string"}
    with temporary_resource(brokers, "vhosts/theirs"):
        brokers.call("PUT", "permissions/theirs/admin", configure=".*", write=".*", read=".*")
        brokers.call("PUT", "queues/theirs/jobs", durable=True)
        brokers.call("POST", "exchanges/theirs/amq.default/publish", **message)
        assert codes(make_store().other_risks()) == ["rabbitmq-unseen-queues"]
        brokers.call("PUT", "permissions/theirs/holdfast", configure="^$", write="^$", read="^$")
        wait_until(
            lambda: 'jobs in the virtual host "theirs"' in "".join(map(str, make_store().risks(Deadline(1)))),
            "it is counted",
        )
        assert make_store().other_risks() == []


def test_a_policy_that_would_drop_our_messages_stops_the_senders(brokers, make_store):
    for kind in ("policies", "operator-policies"):
        refused = pytest.raises(Unknown, match="message-ttl 1000, so nothing was sent")
        with temporary_resource(brokers, f"{kind}/%2F/all", pattern=".*", definition={"message-ttl": 1000}), refused:
            make_store().write()


def test_a_user_who_may_not_declare_gets_the_commands_for_permissions(brokers, make_store):
    with temporary_resource(brokers, "users/viewer", password=PASSWORD, tags="monitoring"):
        brokers.call("PUT", "permissions/%2F/viewer", configure="", write="", read="")
        with raises_explained(AccessDenied, remedy="add_user holdfast.*set_permissions -p / holdfast"):
            make_store(user="viewer").write()


def test_nothing_is_sent_near_an_alarm(make_store, monkeypatch):
    monkeypatch.setattr(rabbitmq_store, "_HEADROOM_BYTES", 2**50)
    with pytest.raises(Refusal, match="until its memory alarm"):
        make_store().write()


def test_data_outside_the_volume_is_a_risk(make_store):
    store = make_store()
    for pod in store.pods():
        store.system.cluster.objects["pods", STORES_NAMESPACE, pod.name]["spec"]["containers"][0]["volumeMounts"][0][
            "mountPath"
        ] = "/mnt"
    assert list(map(str, store.risks(Deadline(1)))) == ["queue data is not on a persistent volume: mq-0, mq-1, mq-2"]


def test_a_server_that_would_wait_a_week_for_a_majority_is_not_evicted(brokers, make_store):
    store = make_store()
    spec = store.system.cluster.objects["pods", STORES_NAMESPACE, "mq-0"]["spec"]
    spec["terminationGracePeriodSeconds"], spec["containers"][0]["lifecycle"] = 604800, {"preStop": {}}
    store.demand_evictable(store.pods())
    pair = {"x-queue-type": "quorum", "x-quorum-initial-group-size": 2}
    with (
        temporary_resource(brokers, "queues/%2F/pair", durable=True, arguments=pair),
        pytest.raises(Refusal, match="for 168"),
    ):
        store.demand_evictable(store.pods())


def test_only_queues_that_holdfast_created_are_removed(brokers, make_store):
    name = f"holdfast.{make_store().write().ledger}"
    with temporary_resource(brokers, "queues/%2F/holdfast.theirs-abcdef", durable=True):
        assert make_store().remove_own_data() == f"the queues {name}"
        assert brokers.names() == {"orders", "mails", "holdfast.theirs-abcdef"}


def test_a_quorum_queue_fails_over_without_loss_when_its_leader_hangs(brokers, start_publishing):
    with temporary_resource(
        brokers, "policies/%2F/all", pattern=".*", definition={"dead-letter-exchange": "amq.fanout"}
    ):
        store, traffic = start_publishing(port=brokers.tls_port, tls=True)
    test_queue = brokers.call("GET", f"queues/%2F/holdfast.{traffic.ledger}?disable_stats=true")
    assert (test_queue["type"], len(test_queue["members"]), test_queue["arguments"]["x-dead-letter-exchange"]) == (
        "quorum",
        3,
        "",
    )
    before, reader = store.leadership(Deadline(1)), store.read_beside(traffic)
    pinned_publisher = store.write_beside(traffic, before.leader)
    wait_until(lambda: confirmed_since(traffic, 0, pinned_publisher), "the leader confirms")
    number = ADDRESSES.index(before.leader.ip)
    brokers.signal(number, signal.SIGSTOP)
    frozen = time.monotonic()
    try:
        wait_until(lambda: len(confirmed_since(traffic, frozen + 1)) > 20, "another member confirms")
        assert {attempt.outcome for attempt in traffic.attempts(pinned_publisher) if attempt.start > frozen + 1} <= {
            "info",
            "fail",
            "open",
        }
        assert before.leader.name in "".join(store.unsettled(Deadline(1)))
    finally:
        brokers.signal(number, signal.SIGCONT)
    read = read_back(store, traffic)
    assert store.leadership(Deadline(1)).term > before.term
    assert {verdict.kind for _, verdict in run_checkers(read, store.checkers, 0, 0)} == {"kept"}
    assert any(attempt.consumed for attempt in traffic.attempts(reader))


def test_a_queue_that_has_vanished_is_declared_again_and_what_it_held_is_lost(brokers, start_publishing):
    store, traffic = start_publishing()
    brokers.call("DELETE", f"queues/%2F/holdfast.{traffic.ledger}")
    deleted = time.monotonic()
    wait_until(lambda: confirmed_since(traffic, deleted + 1), "it confirms again")
    (ledger,) = read_back(store, traffic).verdicts
    assert (len(ledger.lost) >= 20, ledger.stored > 0, ledger.phantom) == (True, True, [])
    assert any("returned as unroutable" in attempt.error for attempt in traffic.attempts(DIRECT))
    brokers.call("DELETE", f"queues/%2F/holdfast.{traffic.ledger}")
    assert list(store.read_places(traffic)[0].read()) == []


def test_a_restart_loses_the_transient_messages_of_a_classic_queue(brokers, start_publishing):
    store, traffic = start_publishing(queues=["orders", "mails"], persistent=False)
    assert (store.leading_pod().name, codes(store.why_down())) == ("mq-0", ["rabbitmq-no-copy"])
    brokers.signal(0, signal.SIGKILL)
    killed = time.monotonic()
    brokers.start(0)
    wait_until(lambda: confirmed_since(traffic, killed + 1), "it confirms again")
    read = read_back(store, traffic)
    (ledger,) = read.verdicts
    assert len(ledger.lost) == ledger.confirmed - len(confirmed_since(traffic, killed)) >= 20
    assert codes(store.why_lost(read.verdicts)) == ["rabbitmq-transient-messages"]


def test_the_connection_limit_of_the_virtual_host_is_read(brokers, make_store):
    store = make_store()
    path = f"vhost-limits/{store._servers.vhost}/max-connections"
    assert store.connection_limits() == []
    brokers.call("PUT", path, value=7)
    try:
        wait_until(lambda: [limit.free for limit in store.connection_limits()] == [7], "the limit is seen")
    finally:
        brokers.call("DELETE", path)
