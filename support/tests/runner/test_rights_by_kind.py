"""Permissions that only some clusters and workloads need are printed, but no run requires them."""

from __future__ import annotations

from typing import Any
from unittest.mock import Mock

import pytest
import yaml

from holdfast.base.limits import Limits
from holdfast.faults import janitor
from holdfast.faults.releases import RolloutFault
from holdfast.profiles import Profile
from holdfast.runner import cluster_setup, rbac
from support.tests.fakes.api_fake import FakeApi
from support.tests.runner.test_rights import granted

FORWARDING = [("holdfast", "", "pods/portforward", verb, "") for verb in ("get", "create")]
ROUTES = [
    ("shop", group, kind, "list", "")
    for group, kind in (
        ("gateway.networking.k8s.io", "httproutes"),
        ("traefik.io", "ingressroutes"),
        ("route.openshift.io", "routes"),
    )
]
PATCHING = ("shop", "apps", "daemonsets", "patch", "")


def site_on(key: str) -> Profile:
    web = {"site": {"url": "http://till", "workloads": ["till"]}}
    told = {"promises": ["web"], "cluster": {"namespace": "shop"}, "web": web, "workloads": {"till": {key: "till"}}}
    return Profile.model_validate(told)


def printed(profile: Profile, *uses: str) -> set[Any]:
    return set(granted(rbac.manifest([(profile, ["look", *uses])])))


def test_optional_permissions_are_printed_only_where_they_apply() -> None:
    assert {*FORWARDING, *ROUTES} <= printed(site_on("deployment"))
    assert PATCHING in printed(site_on("daemonset"), "faults")
    assert PATCHING not in printed(site_on("daemonset")) | printed(site_on("deployment"), "faults")


def test_an_account_without_optional_permissions_is_accepted() -> None:
    api, profile = FakeApi(), site_on("daemonset")
    api.forbidden.add(("*", "*"))
    rbac.require_permissions(api.cluster(), profile, rbac.groups_for_tags([{"disruptive", "needs.rollout"}]))
    asked = {
        (review["namespace"], review["verb"], review["resource"], review.get("subresource", ""))
        for review in api.reviews
    }
    assert ("shop", "get", "daemonsets", "") in asked
    assert ("shop", "patch", "daemonsets", "") not in asked
    assert {word for permission in asked for word in permission}.isdisjoint(
        {"portforward", "httproutes", "ingressroutes", "routes"}
    )


@pytest.mark.parametrize("kind", ["Deployment", "StatefulSet", "DaemonSet"])
def test_the_printed_roles_allow_a_release_and_all_that_the_janitor_needs_for_it(kind: str) -> None:
    profile, fault = site_on(kind.lower()), RolloutFault("shop", "till", {}, "", 9, workload=f"{kind.lower()}s")
    assert set(fault.required_permissions()) <= set(rbac.permissions_in_groups(profile, ["look", "faults", "rollouts"]))
    given, usual = (set(granted(yaml.safe_dump_all(janitor._role("shop", some)))) for some in ([kind], []))
    assert given <= printed(profile, "faults")
    more = {"StatefulSet": {"delete pods"}, "DaemonSet": {"get daemonsets", "patch daemonsets"}}
    assert {f"{verb} {resource}" for _, _, resource, verb, _ in given - usual} == more.get(kind, set())


@pytest.mark.parametrize(("forbidden", "released"), [("delete", {"DaemonSet"}), ("patch", set())])
def test_the_janitor_is_not_given_what_the_account_lacks(
    monkeypatch: pytest.MonkeyPatch, forbidden: str, released: set[str]
) -> None:
    api = FakeApi()
    api.forbidden |= {("*", "*"), (forbidden, "daemonsets")}
    for name in ("create_guards", "RunLease"):
        monkeypatch.setattr(cluster_setup, name, Mock())
    monkeypatch.setattr(janitor, "ensure", ensure := Mock(side_effect=InterruptedError))
    with pytest.raises(InterruptedError):
        cluster_setup.open_fault_session(api.cluster(), site_on("daemonset"), Limits(), "run")
    assert ensure.call_args.kwargs["rollout_kinds"] == released
