"""The RBAC permissions that a run checks at its start, and the roles that grant exactly those."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any
from unittest.mock import MagicMock

import pytest
import yaml

from holdfast.base.errors import ExitCode, Refusal
from holdfast.faults import guards, janitor
from holdfast.faults.base import Fault
from holdfast.faults.crashes import PodsKilled, ProcessesKilled
from holdfast.faults.load import LoadSpikeFault
from holdfast.faults.nodes import ClusterPowerOff, NodeFault
from holdfast.faults.pods import PodDeleted, PodsDeleted, PodsEvicted
from holdfast.faults.policies import PolicyPartition
from holdfast.faults.processes import ContainerRef, ProcessesFrozen
from holdfast.faults.releases import RolloutFault
from holdfast.faults.sizes import ReplicasSet
from holdfast.kube.kinds import kind_of
from holdfast.kube.rbac import Permission
from holdfast.profiles import Profile, load_profile
from holdfast.profiles.overrides import Allow
from holdfast.runner import rbac
from holdfast.stores.postgres.cluster import SERVER
from holdfast.stores.postgres.managers.patroni.kind import SUPERVISOR
from support.tests.fakes.api_fake import FakeApi
from support.tests.fakes.shop_profile import SHOP

PROFILE = SHOP.model_copy(update={"allow": Allow(namespaces="a test cluster")})
SYSTEM, OWN = "jewelry-shop", "holdfast"


def granted(manifest: str) -> Iterator[tuple[str | None, str, str, str, str]]:
    """Namespace, group, resource, verb and name of everything that the roles of a manifest allow."""
    for body in yaml.load_all(manifest, yaml.CSafeLoader):
        for rule in body.get("rules", []):
            for resource in rule["resources"]:
                for verb in rule["verbs"]:
                    for name in rule.get("resourceNames", [""]):
                        place = body["metadata"].get("namespace")
                        yield place, rule["apiGroups"][0], resource, verb, name


PLACE = ContainerRef(SYSTEM, "one", "postgres")
FAULTS: list[Fault] = [
    PodDeleted(SYSTEM, "one", by_force=True),
    PodsDeleted(SYSTEM, ["one"]),
    PodsEvicted(SYSTEM, ["one"]),
    PodsKilled(SYSTEM, ["one"]),
    ProcessesFrozen([PLACE], [SERVER], 9),
    ProcessesKilled(PLACE, (SUPERVISOR, SERVER)),
    RolloutFault(SYSTEM, "django", {}, "version 2.0.0", 9),
    ReplicasSet(SYSTEM, "django", 3),
    PolicyPartition([PLACE], {}, [], {}, [], 9),
    LoadSpikeFault(SYSTEM, MagicMock()),
    NodeFault(MagicMock(), "two", 9, "power-off"),
    ClusterPowerOff(MagicMock(), 9),
]


@pytest.fixture
def api() -> FakeApi:
    """A server for an account that is no administrator and may do everything that it is asked for."""
    found = FakeApi()
    found.forbidden.add(("*", "*"))
    return found


def test_required_permissions_follow_from_the_scenarios() -> None:
    assert rbac.groups_for_tags([]) == ["look"]
    assert rbac.groups_for_tags([{"smoke"}, {"JS-901"}]) == ["look"]
    assert rbac.groups_for_tags([{"destructive", "needs.node_power"}, {"disruptive"}]) == ["look", "faults", "machines"]
    assert rbac.groups_for_tags([{"needs.network_policies"}]) == ["look", "fences"]
    assert rbac.groups_for_tags([{"needs.network_policies"}, {"disruptive"}], absent=["fences"]) == ["look", "faults"]


def test_unused_permissions_are_not_required() -> None:
    reading = {right.verb for right in rbac.permissions_in_groups(PROFILE, ["look"]) if right.namespace == SYSTEM}
    assert reading == {"get", "list", "create", "delete"}
    changed = {
        right.kind for right in rbac.permissions_in_groups(PROFILE, ["look"]) if right.verb in ("create", "delete")
    }
    assert changed == {"pods", "configmaps", "daemonsets"}, "of the system: a command, and the pod that is never run"
    assert Permission("patch", "deployments", SYSTEM) not in rbac.permissions_in_groups(PROFILE, ["look", "fences"])


def test_a_database_profile_needs_no_website_or_quota_permissions() -> None:
    database = {"orders": {"statefulset": "orders", "account": {"secret": "orders/password"}}}
    small = {"promises": ["postgres"], "cluster": {"namespace": SYSTEM}, "postgres": database}
    asked = set(map(str, rbac.permissions_in_groups(Profile.model_validate(small), ["look"])))
    whole = set(map(str, rbac.permissions_in_groups(PROFILE, ["look"])))
    spared = ("list ingresses", "list resourcequotas", "list limitranges", "create pods", "delete pods")
    assert {f"{right} in {SYSTEM}" for right in spared} <= whole - asked
    assert asked < whole


def test_the_printed_permissions_follow_from_the_promises() -> None:
    never_demanded = (
        "crashes",
        "causes",
        "forwarding",
        "rollouts",
        "drains",
        "node_agent",
        "tidying",
        "uninstall",
        "argo",
        "replacements",
        "stops",
    )
    of_the_shop = [use for use in rbac.permission_groups() if use not in ("clusters", *never_demanded)]
    assert rbac.groups_for_profile(PROFILE) == of_the_shop
    models = load_profile("bud-stack")
    assert rbac.groups_for_profile(models) == ["look", "faults", "clusters"]
    assert "clusters" not in rbac.groups_for_profile(models.model_copy(update={"own": {}})), "nobody may make any there"
    assert rbac.groups_for_profile(PROFILE.model_copy(update={"promises": ["nothing-yet"]})) == ["look"]
    elsewhere = rbac.groups_for_profile(PROFILE, has_node_faults=False)
    assert elsewhere == [use for use in of_the_shop if use != "machines"], "nobody cuts the power of their machines"


def test_the_permission_for_crashes_is_printed_with_faults_but_optional() -> None:
    grant = (SYSTEM, "", "pods/ephemeralcontainers", "patch", "")
    assert grant in set(granted(rbac.manifest([(PROFILE, ["look", "faults"])])))
    assert grant not in set(granted(rbac.manifest([(PROFILE, ["look"])])))
    assert "crashes" not in rbac.groups_for_tags([{"disruptive", "destructive"}])


def test_no_line_of_the_table_is_overruled_by_a_later_one() -> None:
    """YAML takes the last of two equal keys without a word."""
    whole: Any = yaml.compose(rbac._TABLE.read_text())
    mappings = [whole, *(use for _, use in whole.value), *(place for _, use in whole.value for _, place in use.value)]
    for mapping in mappings:
        keys = [key.value for key, _ in mapping.value]
        assert len(keys) == len(set(keys)), keys


def test_the_roles_grant_exactly_the_required_permissions() -> None:
    asked = set()
    for right in rbac.permissions_in_groups(PROFILE, rbac.permission_groups()):
        known = kind_of(right.kind)
        resource = f"{known.plural}/{right.subresource}" if right.subresource else known.plural
        asked.add((right.namespace, known.group, resource, right.verb, right.name))
    assert set(granted(rbac.manifest([(PROFILE, rbac.permission_groups())]))) == asked
    assert not any("*" in str(permission) for permission in asked), "no rule for everything"


@pytest.mark.parametrize("fault", FAULTS, ids=lambda fault: type(fault).__name__)
def test_a_faults_permissions_are_checked_at_the_start(fault: Fault) -> None:
    asked = rbac.permissions_in_groups(PROFILE, ["look", "faults"])
    assert {*guards._RECORDING_PERMISSIONS, *fault.required_permissions()} <= set(asked)


@pytest.mark.parametrize("machines", [False, True], ids=["", "machines"])
def test_holdfast_has_every_permission_that_it_grants_the_janitor(machines: bool) -> None:
    """The API server lets nobody give away a right that he has not."""
    bodies = [*janitor._role(SYSTEM), *(janitor._node_reader_role() if machines else [])]
    bodies += list(yaml.safe_load_all(janitor.WORKLOAD.manifest.read_text()))
    given = set(granted(yaml.safe_dump_all(bodies)))
    own = set(granted(rbac.manifest([(PROFILE, ["look", "faults", *(["machines"] if machines else [])])])))
    assert given
    assert given <= own


def test_a_known_address_needs_no_permissions_for_the_ingress_controller() -> None:
    site = PROFILE.site.model_copy(update={"address": "192.0.2.1"})
    told = rbac.permissions_in_groups(PROFILE.model_copy(update={"web": {"shop": site}}), ["look"])
    assert {right.namespace for right in told} == {None, SYSTEM, OWN}
    assert "projectcontour" in {right.namespace for right in rbac.permissions_in_groups(PROFILE, ["look"])}


def test_the_roles_are_bound_to_a_service_account_or_a_user() -> None:
    bodies = list(yaml.safe_load_all(rbac.manifest([(PROFILE, ["look"])])))
    assert [body["kind"] for body in bodies[:2]] == ["Namespace", "ServiceAccount"]
    given = [body["subjects"][0] for body in bodies if "subjects" in body]
    assert given
    assert all(subject == {"kind": "ServiceAccount", "name": "suite", "namespace": OWN} for subject in given)
    bodies = list(yaml.safe_load_all(rbac.manifest([(PROFILE, ["look"])], "carol")))
    assert "ServiceAccount" not in {body["kind"] for body in bodies}
    assert {body["subjects"][0]["name"] for body in bodies if "subjects" in body} == {"carol"}


def test_an_account_with_all_permissions_is_accepted(api: FakeApi) -> None:
    rbac.require_permissions(api.cluster(), PROFILE, rbac.permission_groups())
    assert api.mutating == []


@pytest.mark.parametrize(
    ("uses", "forbidden", "words"),
    [
        (["look"], ("get", "secrets"), "may not get secrets in jewelry-shop."),
        (["look"], ("create", "pods/exec"), "may not create pods/exec in jewelry-shop."),
        (["look"], ("get", "namespaces"), "may not get namespaces."),
        (["look", "faults"], ("create", "pods/eviction"), "may not create pods/eviction in jewelry-shop."),
        (["look", "machines"], ("list", "clusterroles"), "may not list clusterroles."),
    ],
)
def test_a_missing_permission_is_reported_before_the_run(
    api: FakeApi, uses: list[str], forbidden: tuple[str, str], words: str
) -> None:
    api.forbidden.add(forbidden)
    with pytest.raises(Refusal) as refused:
        rbac.require_permissions(api.cluster(), PROFILE, uses)
    assert words in str(refused.value)
    assert "holdfast rights" in str(refused.value)
    assert refused.value.exit_code == ExitCode.MISSING_RIGHT
    assert api.mutating == []


def test_unused_permissions_may_be_missing(api: FakeApi) -> None:
    api.forbidden |= {("patch", "deployments"), ("create", "pods/eviction"), ("create", "namespaces")}
    rbac.require_permissions(api.cluster(), PROFILE, ["look"])


def test_a_long_list_of_missing_permissions_is_truncated(api: FakeApi) -> None:
    api.trusted = False
    with pytest.raises(Refusal, match=r"may not get namespaces, .* and \d+ more\."):
        rbac.require_permissions(api.cluster(), PROFILE, rbac.permission_groups())


def test_an_administrator_needs_only_one_access_review() -> None:
    api = FakeApi()
    rbac.require_permissions(api.cluster(), PROFILE, rbac.permission_groups())
    asked = [(review["verb"], review["group"], review["resource"], review["namespace"]) for review in api.reviews]
    assert asked == [("*", "*", "*", "")]
