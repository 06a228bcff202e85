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
from holdfast.profiles import USUAL, load_profile, profile_names
from holdfast.runner import rbac, rbac_manifest


def print_rights(uses: Sequence[str], user: str) -> int:
    """For these uses, or else for what the profiles promise."""
    known = rbac.uses()
    if unknown := [use for use in uses if use not in known]:
        raise Refusal(f"Rights have no use {unknown[0]!r}.", f"Known: {', '.join(known)}.", ExitCode.USAGE)
    profiles = [load_profile(name) for name in profile_names() or [USUAL]]
    chosen, machines, privileged = [use for use in known if use in (rbac.ALWAYS, *uses)], True, False
    with contextlib.suppress(Refusal, ApiError):  # they can be printed before there is any cluster
        where = choice.chosen()
        machines = where.platform.node_faults is not None
        replaced = [rbac_manifest.name_of(one.cluster.namespace, NAMESPACE, user) for one in profiles]
        privileged = is_privileged_for_others(where.connect(), replaced)
    needed = [(one, chosen if uses else rbac.uses_promised(one, machines=machines)) for one in profiles]
    sys.stdout.write(f"---\n{rbac.manifest(needed, user, privileged=privileged)}")
    if not all(one.allow.namespaces for one in profiles):
        for use in (use for use in uses if use in rbac.IN_NAMESPACES):
            sys.stderr.write(f"# `{use}` is printed only for a profile with `allow: {{namespaces: ...}}`.\n")
    return ExitCode.OK


def is_privileged_for_others(cluster: Cluster, replaced: Collection[str]) -> bool:
    """Whether holdfast's namespace admits privileged pods, and a role that is not `replaced` runs the node agent.

    `kubectl apply` would remove the label with a manifest that lacks it. Raises ApiError.
    """
    if not rbac_manifest.is_privileged(cluster.get("namespaces", NAMESPACE)):
        return False
    try:
        others = [role for role in cluster.list("roles", NAMESPACE) if role["metadata"]["name"] not in replaced]
    except Forbidden:  # a team prints what an administrator applies
        return True
    return any("pods/exec" in rule.get("resources", ()) for role in others for rule in role.get("rules") or ())
