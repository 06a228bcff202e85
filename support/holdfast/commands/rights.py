"""`holdfast rights`: prints the RBAC manifests of the chosen profiles."""

from __future__ import annotations

import contextlib
import sys
from collections.abc import Collection, Sequence

from holdfast.base.errors import ExitCode, Refusal
from holdfast.clusters import choice
from holdfast.kube import ApiError, Cluster
from holdfast.kube.errors import Forbidden
from holdfast.observer.install import NAMESPACE
from holdfast.profiles import DEFAULT_PROFILE, load_profile, profile_names
from holdfast.runner import rbac, rbac_manifest


def print_rights(groups: Sequence[str], user: str) -> int:
    """Print RBAC manifests for these permission groups, or by default for what the profiles' features need."""
    known = rbac.permission_groups()
    if unknown := [group for group in groups if group not in known]:
        raise Refusal(f"Unknown permission set {unknown[0]!r}.", f"Choose from: {', '.join(known)}.", ExitCode.USAGE)
    profiles = [load_profile(name) for name in profile_names() or [DEFAULT_PROFILE]]
    chosen = [group for group in known if group in (rbac.BASE_GROUP, *groups)]
    has_node_faults = True
    privileged = False
    with contextlib.suppress(Refusal, ApiError):  # they can be printed before there is any cluster
        target = choice.choose_cluster()
        has_node_faults = target.platform.node_faults is not None
        replaced = [rbac_manifest.role_name_for(profile.cluster.namespace, NAMESPACE, user) for profile in profiles]
        privileged = is_privileged_for_others(target.connect(), replaced)
    needed = [
        (profile, chosen if groups else rbac.groups_for_profile(profile, has_node_faults=has_node_faults))
        for profile in profiles
    ]
    sys.stdout.write(f"---\n{rbac.manifest(needed, user, privileged=privileged)}")
    if not all(profile.allow.namespaces for profile in profiles):
        for group in (group for group in groups if group in rbac.CLUSTER_WIDE_GROUPS):
            sys.stderr.write(f"# `{group}` is printed only for a profile with `allow: {{namespaces: ...}}`.\n")
    return ExitCode.OK


def is_privileged_for_others(cluster: Cluster, replaced: Collection[str]) -> bool:
    """Return whether holdfast's namespace admits privileged pods, and another team's node agent may rely on that.

    The Roles in `replaced` are ignored. A new manifest must keep the namespace's label, or `kubectl apply` would
    remove it. Raises ApiError.
    """
    if not rbac_manifest.is_privileged(cluster.get("namespaces", NAMESPACE)):
        return False
    try:
        others = [role for role in cluster.list("roles", NAMESPACE) if role["metadata"]["name"] not in replaced]
    except Forbidden:  # a team prints what an administrator applies
        return True
    for role in others:
        for rule in role.get("rules") or ():
            if "pods/exec" in rule.get("resources", ()):
                return True
    return False
