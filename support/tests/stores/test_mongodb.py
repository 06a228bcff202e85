"""MongoDB without a server: its profile, what a write concern is worth, and what replies mean."""

from dataclasses import replace
from types import SimpleNamespace

import pytest
from pydantic import ValidationError

from holdfast.base.errors import AccessDenied
from holdfast.scenario.platform.workloads import Pod
from holdfast.stores.mongodb import rules
from holdfast.stores.mongodb.asking import Members
from holdfast.stores.mongodb.durability import Durability
from holdfast.stores.mongodb.probe import result_of
from holdfast.stores.mongodb.section import MongoSection
from holdfast.stores.mongodb.store import qualified
from holdfast.stores.mongodb.view import Member, View
from support.tests.explained import raises_explained

DATA, ARBITER = {}, {"arbiterOnly": True, "priority": 0}
VOTELESS, DELAYED = {"votes": 0, "priority": 0}, {"secondaryDelaySecs": 60, "priority": 0}
MAJORITY = {"w": "majority"}
WEAK, UNSYNCED, ALL, NO_ELECTION = rules.WEAK_CONCERN, rules.NOT_JOURNALED, rules.NEEDS_EVERY_MEMBER, rules.NO_ELECTION


def section(**keys):
    return MongoSection.model_validate({"statefulset": "mongo", **keys})


@pytest.mark.parametrize(
    ("given", "meant"),
    [("majority", MAJORITY), (2, {"w": 2}), ("2", {"w": 2}), ({"w": 1, "j": True}, {"w": 1, "j": True})],
)
def test_a_write_concern_may_be_its_w_alone(given, meant):
    assert section(write_concern=given).write_concern.model_dump(exclude_none=True) == meant


@pytest.mark.parametrize(
    ("keys", "told"),
    [
        ({"write_concern": 0}, "nothing is ever confirmed"),
        ({"write_concern": -1}, "a number of members"),
        ({"write_concern": True}, "a number of members"),
        ({"database": "local"}, "MongoDB's own database"),
        ({"account": {"secret": "mongo/password"}}, "name one of user, user_from"),
    ],
)
def test_a_wrong_entry_is_refused_with_the_reason(keys, told):
    with pytest.raises(ValidationError, match=told):
        section(**keys)


def test_only_a_server_alone_is_reached_through_its_service():
    alone, three = section(service="mongo:27018"), section(service="mongo", replicas=3)
    assert (alone.way_in, alone.service_port, alone.switchover) == ("mongo", 27018, False)
    assert (three.way_in, three.switchover) == ("", True)


@pytest.mark.parametrize(
    ("members", "concern", "found"),
    [
        ([DATA] * 3, MAJORITY, []),
        ([DATA] * 3, {"w": 1}, [WEAK]),
        ([DATA] * 3, {"w": 1, "j": True}, [WEAK]),
        ([DATA] * 3, {"w": 2}, [UNSYNCED]),
        ([DATA] * 3, {"w": 2, "j": True}, []),
        ([DATA] * 3, {"w": 3, "j": True}, [ALL]),
        ([DATA] * 3, {**MAJORITY, "j": False}, [UNSYNCED]),
        ([DATA] * 3, {"w": "two_zones", "j": True}, [WEAK]),
        ([DATA] * 5, {"w": 2, "j": True}, [WEAK]),
        ([DATA, DATA, DATA, VOTELESS], {"w": 2, "j": True}, [WEAK]),
        ([DATA, DATA, ARBITER], MAJORITY, [ALL]),
        ([DATA, DATA, ARBITER], {"w": 1}, [WEAK]),
        ([DATA, DATA, DATA, DATA, ARBITER], MAJORITY, []),
        ([DATA, DATA, DELAYED], MAJORITY, [ALL]),
        ([DATA, DATA], MAJORITY, [ALL, NO_ELECTION]),
        ([DATA, {"priority": 0}, {"priority": 0}], MAJORITY, [NO_ELECTION]),
        ([DATA, VOTELESS, VOTELESS], MAJORITY, [NO_ELECTION]),
        ([DATA], MAJORITY, []),
        ([], {"w": 1}, [UNSYNCED]),
    ],
)
def test_what_a_write_concern_is_worth(members, concern, found):
    config = {"members": [{"_id": number, **own} for number, own in enumerate(members)]}
    for one in (Durability(config, {}, concern), Durability(config, {"defaultWriteConcern": concern}, {})):
        assert [finding.rule for finding in (*rules.detect_write_loss(one), *rules.detect_stalls(one))] == found


def test_the_application_s_concern_counts_before_the_server_s():
    config = {"members": [DATA] * 3}
    (finding,) = rules.detect_write_loss(Durability(config, {"defaultWriteConcern": MAJORITY}, {"w": 1}))
    assert "{w: 1} (from the profile)" in finding
    assert not list(rules.detect_write_loss(Durability(config, {"defaultWriteConcern": {"w": 1}}, MAJORITY)))


def test_a_weak_default_is_told_beside_a_safe_application():
    config = {"members": [DATA] * 3}
    assert [one.rule for one in rules.detect_weak_default(Durability(config, {"ok": 1}, MAJORITY))] == [
        rules.WEAK_DEFAULT
    ]
    assert not list(rules.detect_weak_default(Durability(config, {"ok": 1, "defaultWriteConcern": MAJORITY}, MAJORITY)))


@pytest.mark.parametrize(("fills_in", "found"), [(True, []), (False, [WEAK])])
def test_the_journal_alone_gets_the_default_s_w_where_the_server_fills_that_in(fills_in, found):
    durability = Durability({"members": [DATA] * 3}, {"defaultWriteConcern": MAJORITY}, {"j": True}, fills_in)
    assert [one.rule for one in rules.detect_write_loss(durability)] == found


def test_a_server_that_is_too_old_for_the_client_is_refused_and_not_called_silent():
    error = "Server at 10.0.0.1:27017 reports wire version 8, but this version of PyMongo requires at least 9"
    observer = SimpleNamespace(ask_store=lambda *_, **__: {"members": [{"error": error, "code": 0}]})
    pods = [replace(member("a").pod, ip="10.0.0.1")]
    workload = SimpleNamespace(name="orders", pods=lambda: pods, system=SimpleNamespace(observer=observer))
    with raises_explained(AccessDenied, remedy=r"4\.4 or later"):
        Members(workload, section()).look()


def test_a_majority_without_its_journal_is_a_risk_unless_the_application_asks_for_that():
    config = {"members": [DATA] * 3, "writeConcernMajorityJournalDefault": False}
    (finding,) = rules.detect_write_loss(Durability(config, {}, MAJORITY))
    assert "writeConcernMajorityJournalDefault" in finding
    assert not list(rules.detect_write_loss(Durability(config, {}, {**MAJORITY, "j": True})))


@pytest.mark.parametrize(
    ("reply", "outcome"),
    [
        ({"ok": 1, "n": 1}, "ok"),
        ({"ok": 1, "n": 1, "writeConcernError": {"code": 64}}, "info"),
        ({"ok": 1, "n": 1, "writeConcernError": {"code": 10107}}, "info"),
        ({"ok": 1, "n": 0, "writeErrors": [{"code": 50}]}, "info"),
        ({"ok": 0, "code": 11602}, "info"),
        ({"ok": 0, "code": 10107}, "fail"),
    ],
)
def test_only_a_clean_reply_confirms_and_only_a_secondary_s_refuses(reply, outcome):
    assert result_of(reply, "mongo-0").outcome == outcome


@pytest.mark.parametrize(
    ("host", "reached"),
    [
        ("mongo-0.mongo:27017", "mongo-0.mongo.shop:27017"),
        ("mongo-a:27017", "mongo-a.shop:27017"),
        ("mongo-a.shop:27017", "mongo-a.shop:27017"),
        ("mongo-0.mongo.shop.svc.cluster.local:27017", "mongo-0.mongo.shop.svc.cluster.local:27017"),
        ("10.0.0.1:27017", "10.0.0.1:27017"),
        ("[fd00::1]:27017", "[fd00::1]:27017"),
    ],
)
def test_a_short_name_gets_its_namespace(host, reached):
    assert qualified(host, ["mongo-0"], "shop") == reached


def member(name, *, leads=False, term=2, second=100, priority=1, source="a", primary="a"):
    pod = Pod(name, name, "", "", True, "", {}, 0, False, "")
    hello = {"me": name, "isWritablePrimary": leads, "secondary": not leads, "primary": primary}
    hello["lastWrite"] = {"opTime": {"t": term, "ts": [second, 1]}}
    config = {"members": [{"host": name, "priority": priority, "votes": 1}], "settings": {"replicaSetId": "1"}}
    return Member(pod, hello, {"term": 2, "syncSourceHost": "" if leads else source}, config)


@pytest.mark.parametrize(
    ("other", "told"),
    [
        ({"second": 90}, ""),
        ({"second": 70}, "b is behind, by 30 s"),
        ({"term": 1}, "b is behind"),
        ({"priority": 5}, "b has a higher priority"),
        ({"primary": "c"}, "b takes c for the primary"),
        ({"leads": True}, "more than one member is the primary"),
    ],
)
def test_what_keeps_a_set_from_being_settled(other, told):
    seen = View([member("a", leads=True), member("b", **other)], {}).leadership(2)
    assert [one[: len(told)] for one in (*seen.disputes, *seen.gaps)] == ([told] if told else [])


def test_a_secondary_that_copies_another_is_found():
    (finding,) = View([member("a", leads=True), member("b"), member("c", source="b")], {}).chains()
    assert finding.startswith("c copies the secondary b")
