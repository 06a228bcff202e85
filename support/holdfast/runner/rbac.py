"""The RBAC permissions of a run: checked before it starts, and printed as roles for an administrator.

rbac.yaml divides them into permission groups, such as `faults` or `metrics`.
"""

from __future__ import annotations

import pkgutil
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from functools import cache
from importlib import import_module
from itertools import chain
from pathlib import Path
from typing import Any

import yaml

import holdfast.faults
from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.feature_files import features_that_may_run
from holdfast.base.yaml_files import read_shipped
from holdfast.faults import drain, janitor
from holdfast.faults.spec import FaultSpec
from holdfast.kube import Cluster
from holdfast.kube.rbac import Permission, find_missing_permissions, is_cluster_admin
from holdfast.observer.install import NAMESPACE
from holdfast.profiles import Profile
from holdfast.profiles.stores import DATABASE
from holdfast.runner import rbac_manifest
from holdfast.runner.feature_targets import runs_for

_TABLE = Path(__file__).with_name("rbac.yaml")
BASE_GROUP, RESTORE_GROUP = "look", "restores"
_ALWAYS_GRANTED = ("metrics", "causes", "argo", "forwarding", "tidying")  # required only if a scenario needs them
# A scenario's tag -> the additional permission group that it needs.
_GROUP_BY_TAG = {
    "disruptive": "faults",
    "destructive": "faults",
    "needs.metrics": "metrics",
    "needs.network_policies": "fences",
    "needs.own.clusters": "clusters",
    "needs.node_agent": "node_agent",
    "needs.drain": "drains",
    "needs.node_power": "machines",
    "needs.node_network": "machines",
}
# Granted together with `faults`, but required only for the scenarios that use them.
_WITH_FAULTS = ("crashes", "stops", "replacements", "rollouts", "drains", "node_agent", "uninstall")
# These change things cluster-wide, so they are printed and required only with `allow.namespaces`.
CLUSTER_WIDE_GROUPS = ("fences", "clusters")
_WITHOUT_OPT_IN = (BASE_GROUP, "metrics", "argo")  # the only groups for another namespace where no fault is allowed
NODE_AGENT_PERMISSION = Permission("create", "pods", NAMESPACE, "exec")  # only the node agent needs it
_MAX_LISTED = 6  # permissions named in one error; an account that lacks more has no role at all
_WIDTH = 120  # columns of the printed manifest


def permission_groups() -> list[str]:
    """Return the names of all permission groups in rbac.yaml, in order. Every run needs the group `look`."""
    return list(_load_table())


def groups_for_tags(tags: Iterable[Collection[str]], absent: Collection[str] = ()) -> list[str]:
    """Return the permission groups that scenarios with these tags need, except for the `absent` groups."""
    needed: set[str] = set()
    for scenario_tags in tags:
        groups = {_group_for_tag(tag) for tag in scenario_tags}
        if RESTORE_GROUP in groups and RESTORE_GROUP in absent:
            continue  # the scenario is skipped, so it needs none of its groups
        needed |= groups - set(absent)
    return [group for group in permission_groups() if group == BASE_GROUP or group in needed]


def _group_for_tag(tag: str) -> str:
    """Return the permission group that a scenario's tag requires, or ""."""
    return RESTORE_GROUP if tag.startswith("needs.") and tag.endswith(".restore") else _GROUP_BY_TAG.get(tag, "")


def groups_for_profile(profile: Profile, *, has_node_faults: bool = True) -> list[str]:
    """Return the permission groups that a profile's scenarios need."""
    tags: list[set[str]] = []
    for file, feature in features_that_may_run():
        if runs_for(file, profile):
            tags.extend(set(map(str, scenario.effective_tags)) for scenario in feature.walk_scenarios())
    return groups_for_tags(tags, inapplicable_groups(profile, has_node_faults=has_node_faults))


def inapplicable_groups(profile: Profile, *, has_node_faults: bool) -> list[str]:
    """Return the permission groups that are not needed, because this platform skips their scenarios.

    `has_node_faults` says whether the platform can inject node failures.
    """
    external_stores = profile.external_stores.values()
    only_external = external_stores and not (profile.entries or profile.web)
    applicable = {
        "faults": not only_external
        or any(store.fail_over or getattr(store, "restore", None) for store in external_stores),
        "drains": not only_external,
        "node_agent": not only_external,
        "machines": has_node_faults and not only_external,
        "fences": not profile.lacks.network_policies,
        "clusters": profile.own.get("clusters"),
        RESTORE_GROUP: _restore_targets(profile),
    }
    return [group for group, applies in applicable.items() if not applies]


def permissions_in_groups(profile: Profile, groups: Iterable[str]) -> list[Permission]:
    """Return the RBAC permissions in these groups for a profile, without duplicates."""
    namespaces, restore_targets = _namespaces_by_scope(profile), _restore_targets(profile)
    groups = [group for group in groups if group != RESTORE_GROUP or restore_targets]
    permissions: list[Permission] = []
    for group in groups:
        for scope, rules in _load_table()[group].items():
            if scope in namespaces:
                permissions += _expand_rules(rules, namespaces[scope])
        for namespace in profile.namespaces[1:]:
            permissions += _other_namespace_permissions(profile, group, namespace)
        for name, store in profile.stores.items():
            if group in _WITHOUT_OPT_IN or not profile.why_no_faults_on(name):
                for table in store.rbac():
                    permissions += _expand_rules(table.get(group, {}), profile.namespace_of(name))
    if RESTORE_GROUP in groups:
        permissions += _restore_permissions(profile)
    return list(dict.fromkeys(permissions))


def _other_namespace_permissions(profile: Profile, group: str, namespace: str) -> Iterator[Permission]:
    """Yield the permissions of a group in a namespace that an entry of the profile names."""
    if group not in _WITHOUT_OPT_IN and namespace not in profile.fault_namespaces:
        return
    scopes = ["system"]
    if any(entry.daemonset for entry in profile.entries_in(namespace).values()):
        scopes.append("daemonsets")
    for scope in scopes:
        for permission in _expand_rules(_load_table()[group].get(scope, {}), namespace):
            if permission.name == janitor.ROLE_NAME:  # that one belongs to the namespace's own team
                yield replace(permission, name=janitor.guest_role_name(profile.home_namespace))
            else:
                yield permission


def _expand_rules(rules: Mapping[str, Iterable[str]], namespace: str | None) -> Iterator[Permission]:
    """Yield a permission for each verb and resource in rules such as `{"get list": ["pods"]}`."""
    for verbs, resources in rules.items():
        for verb in verbs.split():
            for resource in resources:
                yield _parse_permission(verb, resource, namespace)


def _restore_targets(profile: Profile) -> list[tuple[str, str, Sequence[str]]]:
    """Return, for each backup, the store's namespace, that of its copy, and the kinds of custom resource there."""
    targets = []
    for name, store in profile.stores.items():
        if not profile.why_no_faults_on(name):
            for namespace, custom_kinds in store.restore_namespaces().items():
                targets.append((profile.namespace_of(name), namespace, custom_kinds))
    return targets


def _restore_permissions(profile: Profile) -> Iterator[Permission]:
    """Yield the permissions that are needed to restore the profile's backups into their namespaces."""
    for live_namespace, namespace, custom_kinds in _restore_targets(profile):
        yield from _expand_rules(_load_table()[RESTORE_GROUP]["copies"], namespace)
        for kind in custom_kinds:
            yield from (Permission(verb, kind, namespace) for verb in ("get", "list", "create", "delete"))
            yield Permission("get", kind, live_namespace)


def require_permissions(cluster: Cluster, profile: Profile, groups: Iterable[str]) -> None:
    """Raise Refusal, with the missing permissions, if the account lacks any in these permission groups."""
    if is_cluster_admin(cluster):
        return
    required = permissions_in_groups(profile, groups)
    missing = [str(permission) for permission in find_missing_permissions(cluster, required)]
    if missing:
        more = f" and {len(missing) - _MAX_LISTED} more" if len(missing) > _MAX_LISTED else ""
        raise Refusal(
            f"This account may not {', '.join(missing[:_MAX_LISTED])}{more}.",
            "Have an administrator apply the roles that `holdfast rights` prints, or select other scenarios.",
            ExitCode.MISSING_RIGHT,
        )


def why_not_permitted(cluster: Cluster, profile: Profile, group: str) -> str:
    """Return a skip reason if the account lacks a permission of a cluster-wide permission group, or "".

    With `allow.namespaces` nothing is skipped, because the run requires these permissions at its start.
    """
    if profile.allow.namespaces or is_cluster_admin(cluster):
        return ""
    opted_in = profile.model_copy(update={"allow": profile.allow.model_copy(update={"namespaces": "asked"})})
    if not (missing := find_missing_permissions(cluster, permissions_in_groups(opted_in, [group]))):
        return ""
    return (
        f"this account may not {missing[0]} in the whole cluster: `holdfast rights` prints the roles "
        "if the profile has `allow: {namespaces: ...}`"
    )


def manifest(needed: Iterable[tuple[Profile, Iterable[str]]], user: str = "", *, privileged: bool = False) -> str:
    """Return YAML for `kubectl apply`: holdfast's namespace, and roles for each profile and its permission groups.

    The roles are bound to `user`, or else to holdfast's ServiceAccount. With `privileged`, the namespace admits
    privileged pods even if none of these profiles needs that.
    """
    by_namespace: dict[str, list[Permission]] = {}
    all_groups: set[str] = set()
    for profile, groups in needed:
        granted = _with_optional_groups(groups)
        all_groups.update(granted)
        by_namespace.setdefault(profile.cluster.namespace, []).extend(permissions_in_groups(profile, granted))
    all_permissions = set(chain.from_iterable(by_namespace.values()))
    bodies = rbac_manifest.shared_manifests(user, privileged=privileged or NODE_AGENT_PERMISSION in all_permissions)
    for namespace, permissions in by_namespace.items():
        bodies += rbac_manifest.roles(namespace, permissions, user)
    if Permission("patch", "nodes") in all_permissions:
        bodies += drain.uncordon_account_manifests()
    if "machines" in all_groups:
        bodies += janitor._node_reader_role()
    return yaml.safe_dump_all(bodies, sort_keys=False, width=_WIDTH)


def _with_optional_groups(groups: Iterable[str]) -> list[str]:
    """Return these permission groups and the optional ones, which are granted but not required for a run."""
    granted = [*groups, *_ALWAYS_GRANTED]
    return [*granted, *_WITH_FAULTS] if "faults" in granted else granted


@cache
def _load_table() -> Mapping[str, Mapping[str, Mapping[str, list[str]]]]:
    """Load rbac.yaml, and add what the faults declare: permission group -> scope -> verbs -> resources."""
    table: Mapping[str, Any] = read_shipped(_TABLE)
    for spec in _shipped_fault_specs():
        for permission in spec.permissions:
            resource = f"{permission.kind}/{permission.subresource}".removesuffix("/")
            table["faults"]["system"].setdefault(permission.verb, []).append(resource)
    return table


def _shipped_fault_specs() -> Iterator[FaultSpec]:
    """Yield the record of each fault class in the modules of `faults/`, so that a new fault is listed nowhere else."""
    for module in pkgutil.iter_modules(holdfast.faults.__path__, "holdfast.faults."):
        for value in vars(import_module(module.name)).values():
            if isinstance(value, type) and isinstance(spec := getattr(value, "spec", None), FaultSpec):
                yield spec


def _namespaces_by_scope(profile: Profile) -> dict[str, str | None]:
    """Map each scope in rbac.yaml that applies to the profile to its namespace, or to None for the whole cluster."""
    namespace = profile.cluster.namespace
    scopes: dict[str, str | None] = {"cluster": None, "system": namespace, "own": NAMESPACE}
    scopes |= {section: namespace for section in ("web", "quota") if getattr(profile, section)}
    if any(workload.daemonset for workload in profile.entries_in(namespace).values()):
        scopes["daemonsets"] = namespace
    if profile.web:
        scopes["web_anywhere"] = None
    for site in profile.web.values():
        if not (site.address or site.service):
            scopes["entrance"] = site.entrance  # if it is not named, the ingress controller is searched for
    return scopes | _opt_in_scopes(profile)


def _opt_in_scopes(profile: Profile) -> dict[str, str | None]:
    """Map each scope in rbac.yaml that the profile's `allow` enables to its namespace, or to None for the cluster."""
    scopes: dict[str, str | None] = {}
    if profile.allow.namespaces:
        scopes["namespaces"] = None
        if profile.own.get("clusters"):
            scopes["clusters"] = None
        if profile.observer.pull_secret:
            scopes |= {"pull_secret": None, "own_pull_secret": NAMESPACE}
    if profile.allow.node_agent:
        scopes["agent"] = NAMESPACE
        if any(store.failover for store in profile.section(DATABASE).values()):
            scopes["api_addresses"] = None
    if profile.allow.cordons and not (profile.lacks.evict or profile.lacks.destructive):
        scopes["nodes"] = None
        if profile.allow.drain:
            scopes["all_pods"] = None
    return scopes


def _parse_permission(verb: str, resource: str, namespace: str | None) -> Permission:
    """Create a permission for a resource as rbac.yaml writes it, such as `pods/exec` or `roles@holdfast-janitor`."""
    kind, _, name = resource.partition("@")
    if "." in kind.partition("/")[0] and kind.count("/") > 1:  # <group>/<version>/<plural>
        return Permission(verb, kind, namespace, "", name)
    kind, _, subresource = kind.partition("/")
    return Permission(verb, kind, namespace, subresource, name)
