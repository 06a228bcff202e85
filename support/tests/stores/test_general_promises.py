"""Which scenarios of features/database and features/queue apply to each store topology."""

import pytest
import yaml

from holdfast.base.errors import Refusal
from holdfast.base.feature_files import read
from holdfast.base.paths import shipped_dir
from holdfast.profiles import load_profile
from holdfast.runner.feature_targets import targets_of_file
from holdfast.runner.tags import needs, promise_ids
from support.tests.profiles.test_settings import written

CONSENTS = {"needs.node_agent", "needs.drain"}
WITH_A_LEADER = {"DB-101", "DB-102", "DB-103", "DB-104", "DB-105", "DB-106", "DB-107"}  # all that 16cc32e4 had
THREE = {"statefulset": "etcd", "service": "etcd", "replicas": 3}
ONE = {**THREE, "replicas": 1}


def promised(tmp_path, folder, stores, consents=frozenset()):
    """The ids of the scenarios that the profile does not skip."""
    body = {"promises": [folder], "cluster": {"namespace": "own"}, **stores}
    profile, found = load_profile(written(tmp_path, yaml.safe_dump(body))), set()
    for file in sorted((shipped_dir() / "features" / folder).glob("*.feature")):
        for tags in ({*map(str, scenario.effective_tags)} for scenario in read(file).walk_scenarios()):
            lacking = any(profile.unmet_need(need.name.removeprefix("needs.")) for need in needs(tags))
            found |= set() if lacking or tags & CONSENTS - consents else {*promise_ids(tags)}
    return found


@pytest.mark.parametrize(
    ("stores", "ids"),
    [
        ({"etcd": {"registry": THREE}}, WITH_A_LEADER),
        ({"etcd": {"registry": ONE}}, set()),
        ({"postgres": {"db": {"statefulset": "db", "account": {"secret": "db/password"}}}}, set()),
    ],
    ids=["etcd", "etcd alone", "postgres alone"],
)
def test_an_older_profile_gains_no_scenario_whatever_it_allows(tmp_path, stores, ids):
    assert promised(tmp_path, "database", stores, CONSENTS) == ids


def test_a_new_key_and_an_opt_in_enable_the_partition_and_drain_scenarios(tmp_path):
    stores = {"etcd": {"registry": {**THREE, "all_faults": True}}}
    assert promised(tmp_path, "database", stores) == WITH_A_LEADER
    assert promised(tmp_path, "database", stores, CONSENTS) == {
        *WITH_A_LEADER,
        "DB-108",
        "DB-109",
    }


@pytest.mark.parametrize(
    ("traits", "entry", "ids"),
    [
        ({}, ONE, {"DB-110"}),
        ({"failover": False}, THREE, {"DB-110"}),
        ({"has_leader": False}, THREE, {"DB-101", "DB-104", "DB-108", "DB-109", "DB-111"}),
        ({"noun": "queue"}, THREE, {"QU-101", "QU-102", "QU-103", "QU-104", "QU-105", "QU-106"}),
        ({"noun": "queue"}, ONE, {"QU-101", "QU-103", "QU-104"}),
    ],
    ids=["alone", "fixed primary", "leaderless", "queue", "queue alone"],
)
def test_a_kind_with_all_promises_gets_those_that_fit_its_topology(tmp_path, monkeypatch, traits, entry, ids):
    from holdfast_etcd.kind import EtcdSection

    for name, value in {"all_promises": True, **traits}.items():
        monkeypatch.setattr(EtcdSection, name, value)
    assert promised(tmp_path, traits.get("noun", "database"), {"etcd": {"registry": entry}}, CONSENTS) == ids


def test_a_profile_that_promises_a_queue_must_have_one(tmp_path):
    with pytest.raises(Refusal, match="promises names queue, but the profile has none"):
        promised(tmp_path, "queue", {"etcd": {"registry": THREE}})


def test_a_teams_own_folder_about_its_queue_still_runs_without_such_a_store(tmp_path):
    profiles = {
        "own": load_profile(written(tmp_path, yaml.safe_dump({"promises": [], "cluster": {"namespace": "own"}})))
    }
    (own,) = targets_of_file(str(tmp_path / "features/queue/jobs.feature"), profiles)
    (shipped,) = targets_of_file(str(shipped_dir() / "features/queue/lost_servers.feature"), profiles)
    assert (own.profile, own.skip_reason, bool(shipped.skip_reason)) == ("own", "", True)
