"""MongoDB against real servers: elections, write outcomes, data loss and denied access."""

import asyncio
from signal import SIGCONT, SIGKILL, SIGSTOP
from types import SimpleNamespace

import pytest

from holdfast.base.errors import AccessDenied, Skipped, Unknown
from holdfast.base.waiting import Deadline
from holdfast.observer.agent.probes import probe_from
from holdfast.profiles.observer import ObserverSection
from holdfast.scenario.traffic import DIRECT
from holdfast.stores.mongodb import rules
from holdfast.verdicts.ledger import compare_writes
from support.tests.explained import raises_explained
from support.tests.observer.test_bundle import observing
from support.tests.patience import HUNG_S
from support.tests.stores.lab import certificate, wait_until
from support.tests.stores.mongodb_lab import LongTimeoutObserver, await_healthy, lab

pytestmark = pytest.mark.stores
THREE, NOW = (0, 1, 2), Deadline(1)


@pytest.fixture
def mongo(tmp_path):
    with lab(tmp_path) as servers:
        yield servers


@pytest.fixture(scope="module")
def three(tmp_path_factory):
    """A safe replica set with passwords. The first member leads after every test."""
    with lab(tmp_path_factory.mktemp("three")) as servers:
        servers.options = ["--replSet", "rs", *servers.key_file()]
        servers.start(THREE, *servers.options)
        servers.initiate_replica_set({number: {} for number in THREE}, users=True)
        await_healthy(servers.store(THREE, "modest"))
        yield servers


def attempts(store, count=1, within=20, only=None):
    """Make `count` writes to the ledger `l`, and return their results. `only` pins the writer to one pod."""
    view = store.fetch_view()
    hosts = {only.name: store.members.address(only)} if only else store._writer_addresses(view, view.primary)

    async def write():
        probe = probe_from({**store._writer_spec(DIRECT, 1, "l", hosts).spec(), "within": within})
        await probe.prepare()
        results = [await probe.attempt(seq) for seq in range(count)]
        probe.close()
        return results

    return asyncio.run(write())


def stored(store, pod):
    return list(store.stored(pod, SimpleNamespace(ledger="l")))


def collections(mongo, number=0):
    with mongo.client(number) as client:
        return sorted(client.holdfast.list_collection_names())


def codes(findings):
    return [finding.rule for finding in findings]


def test_a_safe_set_has_one_primary_and_no_finding(three):
    store = three.store(THREE, "modest")
    state = store.leadership(NOW)
    assert (state.leader.name, state.copies, state.disputes, state.gaps) == ("mongo-0", 2, [], [])
    assert (store.try_out(), store.risks(NOW), store.other_risks(), store.outage_risks()) == ([], [], [], [])
    assert three.store(THREE, "modest", write_concern={"j": True}).risks(NOW) == []
    assert "electionTimeoutMillis 3600" in str(store.takeover())
    assert collections(three) == [], "asking writes nothing"


@pytest.mark.parametrize(
    ("user", "more", "observation", "remedy"),
    [
        ("", {}, "not allow anonymous users to run replSetGetStatus", "Set `account`"),
        ("", {"account": {"user": "root", "secret": "passwords/wrong"}}, "rejects the user root", ""),
        ("application", {}, "", r'grantRolesToUser\("application", \[{role: "clusterMonitor"'),
        ("monitor", {}, "lacks createCollection, insert", 'role: "readWrite", db: "holdfast"'),
        ("modest", {"database": "shop"}, "database shop", ""),
    ],
    ids=["no account", "wrong password", "may not look", "may not write", "another database"],
)
def test_an_unsuitable_account_is_reported_with_a_remedy(three, user, more, observation, remedy):
    with raises_explained(AccessDenied, observation=observation, remedy=remedy) as denial:
        three.store(THREE, user, **more).try_out()
    assert "open-sesame" not in str(denial.value)


@pytest.mark.parametrize("lacking", [0, 2], ids=["the primary", "a secondary"])
def test_a_profile_that_omits_a_member_is_reported(three, lacking):
    with raises_explained(AccessDenied, observation=f"profile lacks: {three.host(lacking)}"):
        three.store([number for number in THREE if number != lacking], "modest").try_out()


def test_the_observer_follows_a_step_down_and_leaves_nothing(three, tmp_path, monkeypatch):
    """The agent has only the files of its pod, so it runs without PyMongo's native extensions."""
    store = three.store(THREE, "holdfast")
    world, leader = three.world, store.leading_pod()
    with observing(tmp_path, monkeypatch, [store.system.profile]) as (observer, ways):
        ways.proxy = False  # the fake proxy forwards only JSON, which a journal is not
        observer.ensure(ObserverSection(), 1)
        monkeypatch.setattr(store.system.observer, "start", observer.start)
        traffic = store.write()
        traffic.run.wait_confirmed(3, DIRECT, HUNG_S)
        assert collections(three) == [f"holdfast_{traffic.ledger}"]
        store.switchover(leader, "mongo-2", awaited=True).inject(None)
        wait_until(
            lambda: "mongo-2" in {attempt.answered_by for attempt in traffic.attempts(DIRECT) if attempt.ok},
            "it follows",
        )
        traffic.stop()
    all_attempts = traffic.attempts(DIRECT)
    terms = list(
        dict.fromkeys((attempt.answered_by, int(attempt.timeline, 16)) for attempt in all_attempts if attempt.ok)
    )
    assert [name for name, _ in terms] == ["mongo-0", "mongo-2"]
    assert terms[0][1] < terms[1][1] == await_healthy(store).leadership(NOW).term
    for pod in store.caught_up_members(world):
        assert compare_writes(all_attempts, store.stored(pod, traffic), pod.name).clean
    assert not [cleanup for cleanup in world.clean_ups.run() if cleanup.error]
    assert collections(three, 2) == []
    for number in (0, 1):
        three.admin(number, {"replSetFreeze": 0})
    three.elect(0)
    await_healthy(store)


def test_a_step_down_is_skipped_if_the_account_lacks_the_privilege(three):
    store = three.store(THREE, "modest")
    with pytest.raises(Skipped, match="clusterManager"):
        store.switchover(store.leading_pod(), "", awaited=False)
    with pytest.raises(Skipped, match="clusterManager"):
        store.demand_switchable()


def test_a_trailing_newline_in_the_password_is_pointed_out(three):
    store = three.store(THREE, "modest")
    store.system.cluster.secret("passwords", right="open-sesame\n")
    with raises_explained(AccessDenied, observation="rejects the user modest.*newline"):
        store.try_out()


def test_a_locked_primary_is_reported_and_creates_no_collection_later(three, monkeypatch):
    monkeypatch.setattr("holdfast.stores.mongodb.store._CREATE_TIMEOUT_MS", 200)
    store = three.store(THREE, "modest")
    with three.client(0) as backup:
        backup.admin.command("fsync", lock=True)
        try:
            assert store.unsettled(NOW) == ["mongo-0 is locked by fsyncLock, and accepts no writes"]
            with pytest.raises(Unknown, match="the command create failed"):
                store.write()
        finally:
            backup.admin.command("fsyncUnlock")
    assert collections(three) == []


def test_a_write_to_a_secondary_is_a_definite_failure(three):
    store = three.store(THREE, "modest")
    assert [result.outcome for result in attempts(store, only=store.followers()[0])] == ["fail"]
    assert collections(three) == []


def test_only_collections_of_holdfast_are_removed(three):
    test_collections, others = (
        ["holdfast_abc234-0a1b2c", "holdfast_nightly-0a1b2c"],
        ["holdfast_events-202701", "holdfast_orders-202612"],
    )
    with three.client(0) as client:
        for name in (test_collections[0], others[0]):
            client.holdfast.create_collection(name)
        client.holdfast[test_collections[1]].insert_one({"note": "lg:nightly-0a1b2c:direct:000000:00000000"})
        client.holdfast[others[1]].insert_one({"note": "the team's"})
        store = three.store(THREE, "modest")
        store.system.left_data.ended_runs = ["abc234"]
        assert ", ".join(test_collections) in store.remove_own_data()
        assert (collections(three), store.remove_own_data()) == (others, "")
        client.drop_database("holdfast")


def test_a_w1_write_is_rolled_back_and_the_cause_is_reported(three):
    weak, safe = three.store(THREE, "modest", write_concern=1), three.store(THREE, "modest")
    assert codes(weak.risks(NOW)) == [rules.WEAK_CONCERN]
    weak._initial_rollback_ids = weak._fetch_rollback_ids()
    for number in (1, 2):
        three.signal(number, SIGKILL)
    weak.system.observer.within = safe.system.observer.within = 5
    leader = weak.leading_pod()
    assert [result.outcome for result in attempts(weak, 2, only=leader)] == ["ok", "ok"]
    (unmet,) = attempts(safe, within=6, only=leader)
    assert (unmet.outcome, len(stored(safe, leader))) == ("info", 3), "unconfirmed, and stored all the same"
    three.signal(0, SIGSTOP)
    three.start((1, 2), *three.options)
    three.elect(three.most_up_to_date((1, 2)))
    assert "mongo-0 does not respond" in " ".join(map(str, weak.unsettled(NOW)))
    three.signal(0, SIGCONT)
    weak.system.observer.within = 20
    assert [stored(weak, pod) for pod in await_healthy(weak).caught_up_members(three.world)] == [[], [], []]
    rolled_back, setting = weak.why_lost([SimpleNamespace(lost=["direct-000000"])])
    assert (rolled_back, setting.rule) == ("confirmed writes were rolled back on mongo-0", rules.WEAK_CONCERN)
    three.elect(0)
    await_healthy(weak)


def test_an_arbiter_has_no_users_and_no_data_and_leaves_no_safe_write_concern(mongo):
    mongo.start(THREE, "--replSet", "rs", *mongo.key_file())
    mongo.initiate_replica_set({0: {}, 1: {}, 2: {"arbiterOnly": True}}, users=True)
    store = await_healthy(mongo.store(THREE, "modest"))
    assert (store.data_member_count, [pod.name for pod in store.followers()]) == (2, ["mongo-1"])
    assert (codes(store.risks(NOW)), store.why_down()) == ([rules.WEAK_CONCERN], [])
    mongo.admin(0, {"setDefaultRWConcern": 1, "defaultWriteConcern": {"w": "majority"}})
    store = mongo.store((0, 1), "modest")  # as where the arbiter is a workload of its own
    assert (store.try_out(), store.risks(NOW), codes(store.why_down())) == ([], [], [rules.NEEDS_EVERY_MEMBER])
    assert [result.outcome for result in attempts(store)] == ["ok"]
    mongo.signal(1, SIGKILL)
    store.system.observer.within = 5
    (unmet,) = attempts(store, within=6)
    assert (unmet.outcome, unmet.error.partition(":")[0]) == ("info", "the write concern was not met")


def test_a_hidden_member_is_read_back_and_a_delayed_one_is_not(mongo):
    mongo.start(THREE, "--replSet", "rs")
    hidden = {"hidden": True, "priority": 0}
    mongo.initiate_replica_set({0: {}, 1: hidden, 2: {**hidden, "votes": 0, "secondaryDelaySecs": 3600}})
    store = await_healthy(mongo.store(THREE))
    assert [result.outcome for result in attempts(store, 2)] == ["ok", "ok"]
    read = {pod.name: len(stored(store, pod)) for pod in store.caught_up_members(mongo.world)}
    assert (read, store.data_member_count) == ({"mongo-0": 2, "mongo-1": 2}, 2)
    assert codes(store.why_down()) == [rules.NEEDS_EVERY_MEMBER, rules.NO_ELECTION]
    with pytest.raises(Skipped, match="none may take over"):
        store.switchover(store.leading_pod(), "", awaited=False)


def test_a_second_replica_set_of_the_same_name_is_a_dispute_and_a_risk(mongo):
    mongo.start((0, 1), "--replSet", "rs")
    mongo.initiate_replica_set({0: {}})
    store = mongo.store((0, 1))
    assert store.unsettled(NOW) == ["mongo-1 follows no primary: it is not in a replica set yet"]
    mongo.initiate_replica_set({1: {}})
    assert codes(store.try_out()) == codes(store.risks(NOW)) == [rules.SECOND_SET]


def test_an_unrelated_server_is_neither_a_member_nor_written_to(mongo):
    mongo.start((0, 1))
    with raises_explained(AccessDenied, observation="are standalone servers"):
        mongo.store((0, 1)).try_out()
    store = mongo.store([0])
    assert store.members.check_writer_address(mongo.host(0), store.fetch_view()) == []
    with raises_explained(AccessDenied, observation="not one of this database's pods"):
        store.members.check_writer_address(mongo.host(1), store.fetch_view())
    mongo.signal(1, SIGKILL)
    store.system.observer.within = 5
    assert "is unreachable" in store.members.check_writer_address(mongo.host(1), store.fetch_view())[0]


def test_a_standalone_server_works_with_tls_and_a_client_certificate(mongo, tmp_path):
    pem = certificate(tmp_path)
    mongo.start([0], "--tlsMode", "requireTLS", "--tlsCertificateKeyFile", pem, "--tlsCAFile", pem)
    with raises_explained(AccessDenied, remedy="Set `tls`"):
        mongo.store([0], observer=LongTimeoutObserver(5)).try_out()

    def store(**entry):
        tls_store = mongo.store([0], tls={"certificate": "tls/pem", "key": "tls/pem"}, **entry)
        tls_store.system.cluster.secret("tls", pem=(tmp_path / "tls.pem").read_text())
        return tls_store

    assert codes(store().risks(NOW)) == [rules.NOT_JOURNALED]
    safe = store(write_concern={"w": 1, "j": True})
    assert (safe.try_out(), safe.risks(NOW), safe.other_risks(), safe.leadership(NOW).copies) == ([], [], [], 0)
    assert [(result.outcome, result.answered_by) for result in attempts(safe)] == [("ok", "mongo-0")]
    assert len(stored(safe, safe.leading_pod())) == 1


def test_no_part_of_a_sharded_cluster_is_written_to(mongo):
    mongo.start([0], "--replSet", "rs", "--configsvr")
    mongo.initiate_replica_set({0: {}}, configsvr=True)
    mongo.start([1], "--configdb", f"rs/{mongo.host(0)}", program="mongos")
    for number, message in ((1, "is a mongos"), (0, "is a configsvr")):
        with raises_explained(AccessDenied, observation=message, remedy="but not sharding"):
            mongo.store([number]).write()


def test_the_vote_of_a_deleted_arbiter_is_reported_until_it_is_removed(mongo):
    mongo.start((*THREE, 3), "--replSet", "rs")
    mongo.initiate_replica_set({0: {}, 1: {}, 2: {}, 3: {"arbiterOnly": True}})
    mongo.admin(0, {"setDefaultRWConcern": 1, "defaultWriteConcern": {"w": "majority"}})
    store = await_healthy(mongo.store(THREE))
    assert rules.VOTER_WITHOUT_POD not in codes(store.other_risks())

    mongo.signal(3, SIGKILL)
    wait_until(lambda: rules.VOTER_WITHOUT_POD in codes(store.other_risks()), "the dead voter is reported")
    assert store.other_risks()[0].text.startswith(f"{mongo.host(3)} has one of 4 votes")

    config = mongo.admin(0, {"replSetGetConfig": 1})["config"]
    config.update(members=config["members"][:3], version=config["version"] + 1)  # what rs.remove() does
    mongo.admin(0, {"replSetReconfig": config})
    assert not {rules.VOTER_WITHOUT_POD, rules.NEEDS_EVERY_MEMBER} & set(codes(store.other_risks()))
    mongo.signal(2, SIGKILL)
    wait_until(lambda: attempts(store)[0].outcome == "ok", "a write is confirmed without one secondary")
