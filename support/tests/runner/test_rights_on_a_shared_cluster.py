"""`holdfast rights` changes nothing cluster-wide without an opt-in, as the manual says, and spares other teams."""

from __future__ import annotations

import re
from itertools import product
from typing import Any

import pytest
import yaml

from holdfast.base.errors import Refusal, Skipped
from holdfast.base.paths import examples_dir, shipped_dir
from holdfast.commands.rights import is_privileged_for_others
from holdfast.observer.probe_pods import ProbePods
from holdfast.profiles import Profile, load_profile
from holdfast.profiles.observer import ObserverSection
from holdfast.profiles.overrides import Allow, Lacks
from holdfast.runner import rbac
from holdfast.runner.rbac_manifest import TESTED_NAMESPACE_LABEL
from support.tests.fakes.jobs_fake import FakeJobCluster
from support.tests.fakes.nodes_fake import Nodes
from support.tests.runner.test_rights import granted
from support.tests.runner.test_rights_of_node_faults import AGENT, CORDON, lacking, profile

STORES = {
    "postgres": {"orders": {"statefulset": "orders", "account": {"secret": "orders/password"}}},
    "redis": {"cache": {"statefulset": "cache"}},
}
MINIMAL = {
    kind: Profile.model_validate({"promises": [kind], "cluster": {"namespace": "shop"}, kind: section})
    for kind, section in STORES.items()
} | {"web": profile(), "with a pull secret": profile(observer={"pull_secret": "key"})}
SHIPPED = sorted(
    str(file.relative_to(examples_dir()))
    for pattern in ("*/profile.yaml", "*/profiles/*.yaml", "setups/*/profile*.yaml")
    for file in examples_dir().glob(pattern)
)


def loaded(name: str) -> Profile:
    return MINIMAL.get(name) or load_profile(str(examples_dir() / name))


def changes(team_profile: Profile) -> set[tuple[str, str]]:
    """Verb and resource of each cluster-wide right that does more than read, if every use is asked for."""
    rights = granted(rbac.manifest([(team_profile, rbac.permission_groups())]))
    wide = {(verb, resource) for place, _, resource, verb, _ in rights if place is None}
    return {(verb, resource) for verb, resource in wide if verb not in ("get", "list") or resource == "pods/exec"}


def documented() -> dict[str, set[tuple[str, str]]]:
    """Return the verbs and resources that the manual lists for each opt-in, as `verb verb: resource, resource`."""
    text = (shipped_dir() / "support/docs/safety.md").read_text()
    permissions: dict[str, set[tuple[str, str]]] = {}
    for key, cell in re.findall(r"^\| `allow\.(\w+)`[^|]*\|([^|]*)\|", text, re.MULTILINE):
        for verbs, resources in re.findall(r"`([a-z ]+): ([a-z/, ]+)`", cell):
            permissions.setdefault(key, set()).update(product(verbs.split(), resources.split(", ")))
    return permissions


@pytest.mark.parametrize("name", [*MINIMAL, *SHIPPED])
def test_nothing_can_be_changed_cluster_wide_without_an_opt_in(name: str) -> None:
    others = Allow(data_loss={"database": "a test"}, node_agent="a test")
    assert changes(loaded(name).model_copy(update={"allow": others, "lacks": Lacks()})) == set()


def test_the_role_for_a_website_can_find_the_service_of_its_load_balancer() -> None:
    rights = granted(rbac.manifest([(MINIMAL["web"], rbac.permission_groups())]))
    assert ("list", "services") in {(verb, resource) for place, _, resource, verb, _ in rights if place is None}


def test_only_the_labs_fixtures_ship_with_a_cluster_wide_opt_in() -> None:
    assert {name.partition("/")[0] for name in SHIPPED if changes(loaded(name))} == {"setups"}


@pytest.mark.parametrize("key", ["cordon", "drain", "namespaces"])
def test_each_opt_in_adds_the_documented_permissions(key: str) -> None:
    some = [*MINIMAL.values(), load_profile("bud-stack")]
    added = {
        right
        for team_profile in some
        for right in changes(team_profile.model_copy(update={"allow": Allow(**{key: "a test"})}))
    }
    assert added
    assert added == documented()[key]


def test_the_janitors_role_for_nodes_is_printed_since_the_account_cannot_make_it() -> None:
    for uses, printed in ((["look", "faults", "machines"], True), (["look", "faults"], False)):
        assert ("name: holdfast-janitor" in rbac.manifest([(profile(), uses)])) is printed


@pytest.mark.parametrize(
    ("need", "more"), [("network_policies", {}), ("own.clusters", {"own": {"clusters": True}})], ids=["", "clusters"]
)
def test_an_account_that_cannot_create_namespaces_skips_unless_the_profile_opts_in(need: str, more: Any) -> None:
    cluster = FakeJobCluster()
    cluster.denied = {"create namespaces", "patch namespaces", "create clusterroles", "patch clusterroles"}
    groups = rbac.groups_for_tags([{f"needs.{need}", "needs.node_power"}])
    rbac.require_permissions(cluster.as_cluster(), profile(**more), groups)
    with pytest.raises(Refusal, match="may not create namespaces"):
        rbac.require_permissions(cluster.as_cluster(), profile(**more, allow={"namespaces": "a test"}), groups)
    why = lacking(need, cluster.denied, **more)
    assert "may not create namespaces in the whole cluster: `holdfast rights` prints" in why
    assert "allow: {namespaces: ...}" in why
    with pytest.raises(Skipped, match="may not create namespaces"):
        ProbePods(
            cluster.as_cluster(), "run", lambda *_: pytest.fail("nothing is to be removed"), ObserverSection()
        ).namespace()


def test_an_account_that_has_the_permissions_needs_no_opt_in() -> None:
    assert lacking("own.clusters", {"patch nodes"}, own={"clusters": True}) == ""


def objects(namespace: str, user: str = "", **more: Any) -> dict[tuple[str, str, str], Any]:
    team_profile = profile(cluster={"namespace": namespace}, **more)
    bodies = yaml.load_all(rbac.manifest([(team_profile, rbac.permission_groups())], user), yaml.CSafeLoader)
    return {(body["kind"], body["metadata"].get("namespace"), body["metadata"]["name"]): body for body in bodies}


@pytest.mark.parametrize(
    ("first", "second"),
    [(("shop", ""), ("blog", "")), (("shop", "ann"), ("blog", "bob")), (("shop", "ann"), ("shop", "bob"))],
)
def test_manifests_that_two_teams_share_are_identical(first: Any, second: Any) -> None:
    ours, theirs = objects(*first, allow={"drain": "a test", "namespaces": "a test"}), objects(*second, allow=CORDON)
    assert [key for key in ours.keys() & theirs.keys() if ours[key] != theirs[key]] == []
    assert {ours[key]["metadata"]["labels"][TESTED_NAMESPACE_LABEL] for key in ours.keys() - theirs.keys()} == {
        first[0]
    }


def test_the_label_that_another_teams_node_agent_needs_is_kept() -> None:
    cluster = FakeJobCluster()
    for (kind, namespace, _), body in objects("shop", allow=AGENT).items():
        cluster.put(f"{kind.lower()}s", body, namespace)
    assert is_privileged_for_others(cluster.as_cluster(), ["holdfast-suite.blog"])
    assert not is_privileged_for_others(cluster.as_cluster(), ["holdfast-suite.shop"]), "the team has withdrawn it"
    assert "enforce: privileged" in rbac.manifest([(profile(), ["look"])], privileged=True)


def test_an_account_that_cannot_see_who_needs_that_label_keeps_it() -> None:
    api = Nodes()
    api.put("namespaces", "holdfast", metadata={"labels": {"pod-security.kubernetes.io/enforce": "privileged"}})
    api.forbidden.add(("list", "roles"))
    assert is_privileged_for_others(api.cluster(), [])


def test_in_the_teams_namespace_only_the_janitors_role_may_be_deleted() -> None:
    rights = granted(rbac.manifest([(profile(), ["look", "faults"])]))
    deleted = {
        (place == "holdfast", resource, name)
        for place, _, resource, verb, name in rights
        if verb == "delete" and resource in ("roles", "rolebindings", "serviceaccounts")
    }
    assert {permission[1:] for permission in deleted if not permission[0]} == {
        (resource, "holdfast-janitor") for resource in ("roles", "rolebindings")
    }
    assert "serviceaccounts" not in {permission[1] for permission in deleted}
