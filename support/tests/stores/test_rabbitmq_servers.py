"""The store `rabbitmq` against three real nodes. Senders and readers run in an agent with only the pod's files."""

import contextlib
import signal
import time
from dataclasses import replace

import pytest

from holdfast.base.cleaning import raise_first
from holdfast.base.errors import AccessDenied, Refusal, Unknown
from holdfast.base.waiting import Deadline
from holdfast.observer.observer import Observer
from holdfast.profiles.observer import Source
from holdfast.scenario.traffic import DIRECT
from holdfast.stores.rabbitmq import store as module
from holdfast.verdicts.checkers import judge
from holdfast.verdicts.history import History, ObservedAttempts, ReadBack, Reading
from support.tests.explained import raises_explained
from support.tests.observer.test_bundle import observing
from support.tests.patience import HUNG_S
from support.tests.stores.lab import PASSWORD, SPACE, until
from support.tests.stores.rabbitmq_lab import ADDRESSES, running

pytestmark = pytest.mark.stores


@pytest.fixture(scope="module")
def brokers(tmp_path_factory):
    with running(tmp_path_factory.mktemp("rabbitmq")) as made:
        yield made


@pytest.fixture
def opened(brokers, tmp_path):
    """Makes stores. Afterwards, their clean-ups must leave only the team's queues."""
    worlds = []

    def store(observer=None, **keys):
        worlds.append(brokers.world(tmp_path, observer, **keys))
        return worlds[-1].installation.store("queue")

    until(lambda: not store().unsettled(Deadline(1)), "the cluster is whole")
    yield store
    for world in worlds:
        raise_first(world.clean_ups.run())
    assert brokers.names() == {"orders", "mails"}


@pytest.fixture
def sending(opened, tmp_path, monkeypatch):
    """Makes a store whose Service leads to the last node, and starts its senders."""
    with contextlib.ExitStack() as stack:

        def begin(**keys):
            observer, ways = stack.enter_context(observing(tmp_path, monkeypatch, [opened(**keys).system.profile]))
            ways.proxy = False  # this one passes on only JSON, and a journal is none
            observer.ensure(Source(), 1)

            def start(plan, node=None):
                run = Observer.start(observer, replace(plan, probes=[*map(resolved, plan.probes)]))
                stack.callback(run.stop, HUNG_S)
                return run

            monkeypatch.setattr(observer, "start", start)
            store = opened(**keys)
            monkeypatch.setattr(store.system, "_observer", lambda: observer)
            traffic = store.write()
            traffic.run.wait_confirmed(20, DIRECT, HUNG_S)
            return store, traffic

        yield begin


def resolved(probe):
    host = ADDRESSES[-1] if probe.settings["host"] == f"mq.{SPACE}" else probe.settings["host"]
    return replace(probe, settings={**probe.settings, "host": host})


@contextlib.contextmanager
def made(brokers, path, **body):
    """A queue or a policy of the team's."""
    brokers.call("PUT", path, **body)
    try:
        yield
    finally:
        brokers.call("DELETE", path)


def codes(findings):
    return sorted(one.rule.code for one in findings)


def confirmed_since(traffic, moment, probe=DIRECT):
    return [one for one in traffic.attempts(probe) if one.ok and one.start > moment]


def read_back(store, traffic):
    until(lambda: not store.unsettled(Deadline(1)), "the cluster is whole again")
    traffic.stop_all()
    (place,) = store.read_places(traffic)
    history = History(
        [ObservedAttempts(traffic.attempts(*traffic.writers, *traffic.specification.consumers), 0.0)],
        ledger=traffic.ledger,
    )
    return ReadBack.of(history, [Reading(place.name, list(place.read()), place.drains)])


def test_a_safe_cluster_has_no_finding_and_is_only_looked_at(brokers, opened):
    store = opened()
    seen = store.leadership(Deadline(1))
    assert (seen.partition, seen.copies, seen.term > 0) == ("orders", 2, True)
    assert seen.leader.name == "mq-" + brokers.call("GET", "queues/%2F/orders?disable_stats=true")["leader"][2]
    assert [*store.try_out(), *store.risks(Deadline(1)), *store.split_risks(), *store.other_risks()] == []
    assert [*store.room(), *store.why_down()] == []
    assert brokers.names() == {"orders", "mails"}


def test_both_ports_speak_tls(brokers, opened):
    assert opened(port=brokers.tls_port, tls=True, management_port=brokers.tls_api, management_tls=True).try_out() == []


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
def test_a_wrong_profile_gets_its_remedy(brokers, opened, keys, error, remedy):
    ports = {key: getattr(brokers, name) for key, name in keys.items() if key.endswith("port")}
    with pytest.raises(error, match=remedy):
        opened(**keys | ports).try_out()


def test_without_names_every_lasting_queue_is_judged(brokers, opened):
    small = {"x-queue-type": "quorum", "x-quorum-initial-group-size": 1}
    with (
        made(brokers, "queues/%2F/small", durable=True, arguments=small),
        made(brokers, "queues/%2F/replies", durable=True, auto_delete=True),
        made(brokers, "policies/%2F/short", pattern="^orders$", definition={"max-length": 5}),
    ):
        found = opened(queues=[], persistent=False).risks(Deadline(1))
    wanted = ["rabbitmq-drops-oldest", "rabbitmq-no-copy", "rabbitmq-one-member", "rabbitmq-transient-messages"]
    assert codes(found) == wanted


def test_transient_messages_in_the_teams_queue_count_whatever_the_profile_says(brokers, opened):
    message = {"properties": {}, "routing_key": "mails", "payload": "hello", "payload_encoding": "string"}
    store = opened(queues=["mails"], persistent=True)
    assert codes(store.risks(Deadline(1))) == ["rabbitmq-no-copy"]
    brokers.call("POST", "exchanges/%2F/amq.default/publish", **message)
    until(lambda: "rabbitmq-transient-messages" in codes(store.risks(Deadline(1))), "the message is counted")
    assert codes(opened().risks(Deadline(1))) == ["rabbitmq-transient-messages"], "a fault hits unnamed queues, too"
    brokers.call("DELETE", "queues/%2F/mails/contents")
    until(lambda: codes(store.risks(Deadline(1))) == ["rabbitmq-no-copy"], "it is gone")


def test_queues_of_other_virtual_hosts_are_judged_or_counted(brokers, opened):
    message = {"properties": {}, "routing_key": "jobs", "payload": "hello", "payload_encoding": "string"}
    with made(brokers, "vhosts/theirs"):
        brokers.call("PUT", "permissions/theirs/admin", configure=".*", write=".*", read=".*")
        brokers.call("PUT", "queues/theirs/jobs", durable=True)
        brokers.call("POST", "exchanges/theirs/amq.default/publish", **message)
        assert codes(opened().other_risks()) == ["rabbitmq-unseen-queues"]
        brokers.call("PUT", "permissions/theirs/holdfast", configure="^$", write="^$", read="^$")
        until(lambda: 'jobs in the virtual host "theirs"' in "".join(opened().risks(Deadline(1))), "it is counted")
        assert opened().other_risks() == []


def test_a_policy_that_would_drop_our_messages_stops_the_senders(brokers, opened):
    for kind in ("policies", "operator-policies"):
        refused = pytest.raises(Unknown, match="message-ttl 1000, so nothing was sent")
        with made(brokers, f"{kind}/%2F/all", pattern=".*", definition={"message-ttl": 1000}), refused:
            opened().write()


def test_a_user_who_may_not_declare_is_told_the_rights(brokers, opened):
    with made(brokers, "users/viewer", password=PASSWORD, tags="monitoring"):
        brokers.call("PUT", "permissions/%2F/viewer", configure="", write="", read="")
        with raises_explained(AccessDenied, remedy="add_user holdfast.*set_permissions -p / holdfast"):
            opened(user="viewer").write()


def test_nothing_is_sent_near_an_alarm(opened, monkeypatch):
    monkeypatch.setattr(module, "_ROOM", 2**50)
    with pytest.raises(Refusal, match="until its memory alarm"):
        opened().write()


def test_data_beside_the_volume_is_a_risk(opened):
    store = opened()
    for pod in store.pods():
        store.system.cluster.objects["pods", SPACE, pod.name]["spec"]["containers"][0]["volumeMounts"][0][
            "mountPath"
        ] = "/mnt"
    assert store.risks(Deadline(1)) == ["queue data is not on a persistent volume: mq-0, mq-1, mq-2"]


def test_a_server_that_would_wait_a_week_for_a_majority_is_not_evicted(brokers, opened):
    store = opened()
    spec = store.system.cluster.objects["pods", SPACE, "mq-0"]["spec"]
    spec["terminationGracePeriodSeconds"], spec["containers"][0]["lifecycle"] = 604800, {"preStop": {}}
    store.demand_evictable(store.pods())
    pair = {"x-queue-type": "quorum", "x-quorum-initial-group-size": 2}
    with made(brokers, "queues/%2F/pair", durable=True, arguments=pair), pytest.raises(Refusal, match="for 168"):
        store.demand_evictable(store.pods())


def test_only_queues_that_holdfast_made_are_swept(brokers, opened):
    name = f"holdfast.{opened().write().ledger}"
    with made(brokers, "queues/%2F/holdfast.theirs-abcdef", durable=True):
        assert opened().remove_own_data() == f"the queues {name}"
        assert brokers.names() == {"orders", "mails", "holdfast.theirs-abcdef"}


def test_a_quorum_queue_goes_on_and_keeps_everything_when_its_leader_hangs(brokers, sending):
    with made(brokers, "policies/%2F/all", pattern=".*", definition={"dead-letter-exchange": "amq.fanout"}):
        store, traffic = sending(port=brokers.tls_port, tls=True)
    own = brokers.call("GET", f"queues/%2F/holdfast.{traffic.ledger}?disable_stats=true")
    assert (own["type"], len(own["members"]), own["arguments"]["x-dead-letter-exchange"]) == ("quorum", 3, "")
    before, reader = store.leadership(Deadline(1)), store.read_beside(traffic)
    beside = store.write_beside(traffic, before.leader)
    until(lambda: confirmed_since(traffic, 0, beside), "the leader confirms")
    number = ADDRESSES.index(before.leader.ip)
    brokers.signal(number, signal.SIGSTOP)
    frozen = time.monotonic()
    try:
        until(lambda: len(confirmed_since(traffic, frozen + 1)) > 20, "another member confirms")
        assert {one.outcome for one in traffic.attempts(beside) if one.start > frozen + 1} <= {"info", "fail", "open"}
        assert before.leader.name in "".join(store.unsettled(Deadline(1)))
    finally:
        brokers.signal(number, signal.SIGCONT)
    read = read_back(store, traffic)
    assert store.leadership(Deadline(1)).term > before.term
    assert {verdict.kind for _, verdict in judge(read, store.checkers, 0, 0)} == {"kept"}
    assert any(one.consumed for one in traffic.attempts(reader))


def test_a_queue_that_has_vanished_is_declared_again_and_what_it_held_is_lost(brokers, sending):
    store, traffic = sending()
    brokers.call("DELETE", f"queues/%2F/holdfast.{traffic.ledger}")
    deleted = time.monotonic()
    until(lambda: confirmed_since(traffic, deleted + 1), "it confirms again")
    (ledger,) = read_back(store, traffic).verdicts
    assert (len(ledger.lost) >= 20, ledger.stored > 0, ledger.phantom) == (True, True, [])
    assert any("no queue takes it" in one.error for one in traffic.attempts(DIRECT))
    brokers.call("DELETE", f"queues/%2F/holdfast.{traffic.ledger}")
    assert list(store.read_places(traffic)[0].read()) == []


def test_a_restart_loses_the_transient_messages_of_a_classic_queue(brokers, sending):
    store, traffic = sending(queues=["orders", "mails"], persistent=False)
    assert (store.leading_pod().name, codes(store.why_down())) == ("mq-0", ["rabbitmq-no-copy"])
    brokers.signal(0, signal.SIGKILL)
    killed = time.monotonic()
    brokers.start(0)
    until(lambda: confirmed_since(traffic, killed + 1), "it confirms again")
    read = read_back(store, traffic)
    (ledger,) = read.verdicts
    assert len(ledger.lost) == ledger.confirmed - len(confirmed_since(traffic, killed)) >= 20
    assert codes(store.why_lost(read.verdicts)) == ["rabbitmq-transient-messages"]


def test_the_connection_limit_of_the_virtual_host_is_read(brokers, opened):
    store = opened()
    path = f"vhost-limits/{store._servers.vhost}/max-connections"
    assert store.connection_limits() == []
    brokers.call("PUT", path, value=7)
    try:
        until(lambda: [limit.free for limit in store.connection_limits()] == [7], "the limit is seen")
    finally:
        brokers.call("DELETE", path)
