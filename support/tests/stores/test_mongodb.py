"""MongoDB without a server: profile keys, the safety of write concerns, and the meaning of replies."""

from dataclasses import replace
from types import SimpleNamespace

import pytest
from pydantic import ValidationError

from holdfast.base.errors import AccessDenied
from holdfast.scenario.platform.workloads import Pod
from holdfast.stores.mongodb import rules
from holdfast.stores.mongodb.client import MongoMembers
from holdfast.stores.mongodb.durability import Durability
from holdfast.stores.mongodb.probe import classify_insert_reply
from holdfast.stores.mongodb.section import MongoSection
from holdfast.stores.mongodb.store import qualify_host
from holdfast.stores.mongodb.view import MongoMember, MongoView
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
def test_a_plain_value_is_short_for_w(given, meant):
    assert section(write_concern=given).write_concern.model_dump(exclude_none=True) == meant


@pytest.mark.parametrize(
    ("keys", "message"),
    [
        ({"write_concern": 0}, "nothing is ever confirmed"),
        ({"write_concern": -1}, "a number of members"),
        ({"write_concern": True}, "a number of members"),
        ({"database": "local"}, "MongoDB system database"),
        ({"account": {"secret": "mongo/password"}}, "set exactly one of `user` and `user_from`"),
    ],
)
def test_a_wrong_entry_is_refused_with_the_reason(keys, message):
    with pytest.raises(ValidationError, match=message):
        section(**keys)


def test_only_a_standalone_server_is_reached_through_its_service():
    alone, three = section(service="mongo:27018"), section(service="mongo", replicas=3)
    assert (alone.client_service, alone.service_port, alone.switchover) == ("mongo", 27018, False)
    assert (three.client_service, three.switchover) == ("", True)


@pytest.mark.parametrize(
    ("members", "concern", "expected_rules"),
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
def test_findings_depend_on_the_write_concern_and_the_members(members, concern, expected_rules):
    config = {"members": [{"_id": number, **options} for number, options in enumerate(members)]}
    for durability in (Durability(config, {}, concern), Durability(config, {"defaultWriteConcern": concern}, {})):
        assert [
            finding.rule for finding in (*rules.detect_write_loss(durability), *rules.detect_stalls(durability))
        ] == expected_rules


def test_the_profile_write_concern_overrides_the_server_default():
    config = {"members": [DATA] * 3}
    (finding,) = rules.detect_write_loss(Durability(config, {"defaultWriteConcern": MAJORITY}, {"w": 1}))
    assert "{w: 1} (from the profile)" in finding.text
    assert not list(rules.detect_write_loss(Durability(config, {"defaultWriteConcern": {"w": 1}}, MAJORITY)))


def test_a_weak_default_is_reported_even_if_the_profile_concern_is_safe():
    config = {"members": [DATA] * 3}
    assert [finding.rule for finding in rules.detect_weak_default(Durability(config, {"ok": 1}, MAJORITY))] == [
        rules.WEAK_DEFAULT
    ]
    assert not list(rules.detect_weak_default(Durability(config, {"ok": 1, "defaultWriteConcern": MAJORITY}, MAJORITY)))


@pytest.mark.parametrize(("fills_in", "expected_rules"), [(True, []), (False, [WEAK])])
def test_a_concern_with_only_j_inherits_the_default_w_on_newer_servers(fills_in, expected_rules):
    durability = Durability({"members": [DATA] * 3}, {"defaultWriteConcern": MAJORITY}, {"j": True}, fills_in)
    assert [finding.rule for finding in rules.detect_write_loss(durability)] == expected_rules


def test_a_server_that_is_too_old_is_rejected_and_not_reported_as_down():
    error = "Server at 10.0.0.1:27017 reports wire version 8, but this version of PyMongo requires at least 9"
    observer = SimpleNamespace(ask_store=lambda *_, **__: {"members": [{"error": error, "code": 0}]})
    pods = [replace(member("a").pod, ip="10.0.0.1")]
    workload = SimpleNamespace(name="orders", pods=lambda: pods, system=SimpleNamespace(observer=observer))
    workload.entry = section()
    with raises_explained(AccessDenied, remedy=r"4\.4 or later"):
        MongoMembers(workload, section()).fetch_view()


def test_a_majority_without_its_journal_is_a_risk_unless_the_application_asks_for_that():
    config = {"members": [DATA] * 3, "writeConcernMajorityJournalDefault": False}
    (finding,) = rules.detect_write_loss(Durability(config, {}, MAJORITY))
    assert "writeConcernMajorityJournalDefault" in finding.text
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
def test_only_a_clean_reply_is_ok_and_only_not_primary_is_a_definite_failure(reply, outcome):
    assert classify_insert_reply(reply, "mongo-0").outcome == outcome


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
    assert qualify_host(host, ["mongo-0"], "{}.shop".format) == reached


def member(name, *, leads=False, term=2, second=100, priority=1, source="a", primary="a"):
    pod = Pod(name, name, "", "", True, "", {}, 0, False, "")
    hello = {"me": name, "isWritablePrimary": leads, "secondary": not leads, "primary": primary}
    hello["lastWrite"] = {"opTime": {"t": term, "ts": [second, 1]}}
    config = {"members": [{"host": name, "priority": priority, "votes": 1}], "settings": {"replicaSetId": "1"}}
    return MongoMember(pod, hello, {"term": 2, "syncSourceHost": "" if leads else source}, config)


@pytest.mark.parametrize(
    ("other", "message"),
    [
        ({"second": 90}, ""),
        ({"second": 70}, "b is 30 s behind the primary"),
        ({"term": 1}, "b is 0 s behind"),
        ({"priority": 5}, "b has a higher priority"),
        ({"primary": "c"}, "b reports c as the primary"),
        ({"leads": True}, "more than one member is the primary"),
    ],
)
def test_lag_priority_and_disputed_primaries_make_a_set_unhealthy(other, message):
    state = MongoView([member("a", leads=True), member("b", **other)], {}).leadership(2)
    assert [problem[: len(message)] for problem in (*state.disputes, *state.gaps)] == ([message] if message else [])


def test_chained_replication_is_reported():
    (finding,) = MongoView(
        [member("a", leads=True), member("b"), member("c", source="b")], {}
    ).chained_replication_findings()
    assert finding.text.startswith("c syncs from the secondary b")
