"""Drains and the node agent get the rights that the profile allows, and an account without them is refused."""

from __future__ import annotations

from typing import Any

import pytest
import yaml

from holdfast.base.errors import ExitCode, Refusal
from holdfast.faults import drain
from holdfast.faults.node_agent.fault import NODE_AGENT_PERMISSIONS
from holdfast.kube.kinds import kind_of
from holdfast.kube.rbac import Permission
from holdfast.profiles import Profile
from holdfast.runner import rbac
from holdfast.runner.needs import NeedsChecker
from holdfast.runner.tags import needs
from support.tests.controls.control import fake
from support.tests.fakes.faults_fakes import node_object
from support.tests.fakes.jobs_fake import FakeJobCluster
from support.tests.runner.test_rights import granted

AGENT, EVERYBODY = {"node_agent": "a test cluster"}, {"drain": "a test cluster"}
CORDON = {"cordon": "a test cluster"}
NEW = {"patch nodes", "create pods/exec in holdfast", "create pods/eviction"}  # since 15a9604
ENFORCE = "pod-security.kubernetes.io/enforce"


def profile(**more: Any) -> Profile:
    web = {"site": {"url": "http://till", "workloads": ["till"]}}
    told = {"promises": ["web"], "cluster": {"namespace": "shop"}, "web": web}
    return Profile.model_validate(told | {"workloads": {"till": {"deployment": "till"}}} | more)


def printed(uses: str = "look faults", **more: Any) -> str:
    return rbac.manifest([(profile(**more), uses.split())])


def of_suite(manifest: str) -> set[Any]:
    roles = [
        body
        for body in yaml.load_all(manifest, yaml.CSafeLoader)
        if body["metadata"]["name"].startswith("holdfast-suite")
    ]
    return set(granted(yaml.safe_dump_all(roles)))


def allows(manifest: str, right: Permission) -> bool:
    kind = kind_of(right.kind)
    resource = "/".join(filter(None, [kind.plural, right.subresource]))
    return any((place, kind.group, resource, right.verb, "") in of_suite(manifest) for place in (right.namespace, None))


def test_the_node_agent_adds_exec_in_the_own_namespace_and_its_label_and_nothing_else() -> None:
    plain, allowed = printed(), printed(allow=AGENT)
    assert of_suite(allowed) - of_suite(plain) == {
        ("holdfast", "", "pods/exec", verb, "") for verb in ("get", "create")
    }
    assert all(allows(allowed, right) for right in NODE_AGENT_PERMISSIONS)
    manifests = (plain, allowed, printed("look", allow=AGENT))
    labels = [next(yaml.safe_load_all(manifest))["metadata"]["labels"].get(ENFORCE) for manifest in manifests]
    assert labels == [None, "privileged", None]


def test_evicting_other_teams_pods_needs_an_opt_in() -> None:
    assert all(allows(printed(allow=CORDON), right) for right in drain.drain_permissions("shop"))
    assert not allows(printed(allow=CORDON), Permission("create", "pods", "team", "eviction"))
    assert all(allows(printed(allow=EVERYBODY), right) for right in drain.drain_permissions(None))
    assert "name: holdfast-uncordon" in printed(allow=CORDON)


@pytest.mark.parametrize(
    "how",
    [
        {"allow": AGENT},
        {"uses": "look"},
        {"lacks": {"evict": "it is shared"}},
        {"lacks": {"destructive": "it is shared"}},
    ],
)
def test_a_profile_that_forbids_drains_gets_no_node_permissions(how: Any) -> None:
    manifest = printed(**{"allow": EVERYBODY} | how)
    assert not allows(manifest, Permission("patch", "nodes"))
    assert not allows(manifest, Permission("create", "pods", "team", "eviction"))
    assert "uncordon" not in manifest


def lacking(tags: str, denied: set[str] = frozenset(), machines: bool = False, zones: str = "", **more: Any) -> str:
    cluster = FakeJobCluster()
    cluster.denied = denied
    for number, zone in enumerate(zones):
        node = node_object(f"node-{number}") | {"spec": {"unschedulable": zone.isupper()}}
        node["metadata"]["labels"] = {"topology.kubernetes.io/zone": zone.lower()}
        cluster.put("nodes", node)
    platform = fake(name="existing", node_faults=object() if machines else None)
    asked = needs(f"needs.{name}" for name in tags.split())
    assert len(asked) == len(tags.split())
    return NeedsChecker(cluster.as_cluster(), platform, profile(**more)).why_unmet(asked)


@pytest.mark.parametrize(
    ("need", "allow", "missing"),
    [
        ("node_agent", AGENT, "create pods/exec in holdfast"),
        ("drain", CORDON, "patch nodes"),
        ("drain", EVERYBODY, "create pods/eviction"),
    ],
)
def test_an_opt_in_without_its_permission_stops_the_run(need: str, allow: dict[str, str], missing: str) -> None:
    cluster = FakeJobCluster()
    cluster.denied = NEW
    groups = rbac.groups_for_tags([{"disruptive", f"needs.{need}"}])
    with pytest.raises(Refusal, match=f"may not .*{missing}") as refusal:
        rbac.require_permissions(cluster.as_cluster(), profile(allow=allow), groups)
    assert refusal.value.exit_code == ExitCode.MISSING_RIGHT
    assert lacking(need, NEW, allow=allow) == ""  # so `profile check` plans the scenario, and requires the same

    rbac.require_permissions(cluster.as_cluster(), profile(), groups)
    rbac.require_permissions(cluster.as_cluster(), profile(allow=allow), rbac.groups_for_tags([{"disruptive"}]))


@pytest.mark.parametrize(
    ("tags", "how", "told"),
    [
        ("node_agent", {}, "allow: {node_agent: ...}"),
        ("node_agent", {"allow": AGENT}, ""),
        ("drain", {"allow": AGENT}, "allow: {cordon: ...}"),
        ("drain", {"allow": EVERYBODY}, ""),
        ("drain", {"lacks": {"evict": "it is shared"}}, "it is shared"),
        ("drain", {"lacks": {"destructive": "it is shared"}}, "it is shared"),
        ("node_power", {"allow": AGENT}, "cannot make nodes fail"),
        ("node_power node_network node_loss", {"allow": AGENT}, ""),
        ("node_power node_loss", {}, "cut off instead (it needs the node agent"),
        ("node_power node_loss", {"allow": AGENT, "lacks": {"destructive": "it is shared"}}, "it is shared"),
        ("zones", {}, "names none"),
        ("zones", {"zones": "aaB"}, "names one"),
        ("zones", {"zones": "ab"}, ""),
        ("freezing", {"allow": AGENT, "lacks": {"exec": "no shell"}}, ""),
    ],
)
def test_why_a_scenario_is_skipped(tags: str, how: Any, told: str) -> None:
    why = lacking(tags, **how)
    assert told in why if told else not why
