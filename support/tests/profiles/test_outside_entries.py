"""A store outside the cluster as an entry of a profile."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest
import yaml

from holdfast.base.errors import Refusal
from holdfast.profiles import Profile, load_profile
from holdfast.profiles.stores import NO_PODS, StoreSection
from holdfast.runner import rbac
from support.tests.profiles.test_settings import written

HOST, WHY = "orders.example.org", "It is the staging database."
ORDERS = {"external": {"host": HOST}, "account": {"secret": "orders/password", "user": "holdfast"}}


def loaded(folder: Path, top: Any = (), **entry: Any) -> Profile:
    whole = {"promises": ["postgres"], "cluster": {"namespace": "shop"}, "postgres": {"orders": ORDERS | entry}}
    return load_profile(written(folder, yaml.safe_dump(whole | dict(top))))


def test_an_external_store_has_no_pods_and_a_default_port(tmp_path: Path) -> None:
    profile = loaded(tmp_path, external={"host": "Orders.Example.org"}, fail_over=["move", "--port", 5432])
    entry = profile.stores["orders"]
    assert (str(entry.external), entry.fail_over) == (f"{HOST}:5432", ["move", "--port", "5432"])
    assert (profile.entries, list(profile.external_stores), entry.services) == ({}, ["orders"], {})
    assert "move" not in repr(profile)


@pytest.mark.parametrize(
    ("entry", "told"),
    [
        ({"statefulset": "db", "replicas": 2}, "no pods: leave out statefulset, replicas"),
        ({"port": 6432}, "put the port under `external`"),
        ({"patroni": {}}, "leave out patroni"),
        ({"external": HOST}, "write it as a mapping, such as {host: ...}"),
        ({"external": {"host": "postgres://app:hunter2@db"}}, "one DNS name or IP address"),
        ({"external": {"host": "one,two"}}, "one DNS name or IP address"),
        ({"account": {"secret": "env:PASSWORD"}}, "no container to read env:<VARIABLE>"),
        ({"fail_over": "aws rds --token hunter2"}, "write a list"),
        ({"fail_over": []}, "write a list"),
        ({"fail_over": ["aws", True]}, "quote other values"),
        ({"fail_over": ["aws"], "back_within_s": 601}, "less than or equal to 600"),
        ({"back_within_s": 60}, "name that command"),
        ({"tls": {"authority": "system"}}, "<secret>/<key> of the CA certificates"),
        ({"external": None, "statefulset": "db", "fail_over": ["aws"]}, "fail_over is for a store with `external`"),
        ({"external": None, "statefulset": "db", "tls": {"authority": "public"}}, "reached by IP address"),
    ],
    ids=lambda value: value if isinstance(value, str) else "",
)
def test_a_contradiction_in_the_entry(tmp_path: Path, entry: Any, told: str) -> None:
    with pytest.raises(Refusal) as refusal:
        loaded(tmp_path, **entry)
    assert told in str(refusal.value)
    assert "hunter2" not in str(refusal.value)


@pytest.mark.parametrize(
    ("top", "told"),
    [
        ({"allow": {"fail_over": WHY}}, "opt-in for its host"),
        ({"allow": {"fail_over": {HOST: ""}}}, "opt-in for its host"),
        ({"allow": {"test_data": {HOST: "no"}}}, "a reason in words"),
        ({"allow": {"test_data": {HOST: True}}}, "a reason in words"),
        ({"allow": {"fail_over": {"orders": WHY}}}, f"no store has the `external.host` orders; the profile has {HOST}"),
        ({"workloads": {"app": {"deployment": "app", "reaches": ["orders"]}}}, "orders is outside the cluster"),
    ],
    ids=lambda value: value if isinstance(value, str) else "",
)
def test_other_keys_that_contradict_an_external_store_are_rejected(tmp_path: Path, top: Any, told: str) -> None:
    with pytest.raises(Refusal) as refusal:
        loaded(tmp_path, top)
    assert told in str(refusal.value)


def test_a_kind_must_declare_support_for_external_stores() -> None:
    with pytest.raises(ValueError, match="cannot be tested outside the cluster"):
        StoreSection.model_validate({"external": {"host": HOST}})


def test_what_needs_pods_is_skipped_with_the_reason(tmp_path: Path) -> None:
    lacking = loaded(tmp_path).unmet_need
    needs = ["postgres.failover", "postgres.no_failover", "postgres.replication", "postgres.pods", "database.failover"]
    assert {lacking(need) for need in needs} == {NO_PODS}
    assert lacking("postgres.external") == ""
    assert lacking("postgres.fail_over") == "the profile names no `fail_over` for it"


@pytest.mark.parametrize(("key", "writes", "fails"), [("", 0, 0), ("test_data", 1, 0), ("fail_over", 1, 1)])
def test_each_opt_in_allows_only_what_it_names(tmp_path: Path, key: str, writes: int, fails: int) -> None:
    profile = loaded(tmp_path, {"allow": {key: {HOST.upper(): WHY}}} if key else {}, fail_over=["move"])
    assert (not profile.allow.why_no_test_data(HOST), not profile.unmet_need("postgres.fail_over")) == (writes, fails)
    assert profile.allow.why_no_test_data("other.example.org")


def test_a_store_that_is_only_queried_needs_no_fault_permissions(tmp_path: Path) -> None:
    assert rbac.groups_for_profile(loaded(tmp_path)) == [rbac.BASE_GROUP]
    assert "faults" in rbac.groups_for_profile(loaded(tmp_path, fail_over=["move"]))
