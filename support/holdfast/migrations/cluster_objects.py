"""The objects that earlier releases have left in a cluster, and that `holdfast uninstall` must still remove.

Their observer and janitor had fixed names. Today's have their version in the name, so the old ones are "unversioned".
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from holdfast.base.errors import Refusal, unsafe_target

UNVERSIONED_JANITOR = "janitor"
UNVERSIONED_OBSERVER = "observer"
# The (kind, name) of each agent's objects, with its workload first.
UNVERSIONED_AGENTS = (
    (("daemonsets", UNVERSIONED_OBSERVER), ("configmaps", "observer-agent")),
    (
        ("deployments", UNVERSIONED_JANITOR),
        ("configmaps", "janitor-agent"),
        ("rolebindings", "janitor"),
        ("roles", "janitor"),
    ),
)
# The Role and RoleBinding in each tested namespace, which had this name for every team.
SHARED_ROLE_NAME = "holdfast-suite"

# Completes a message about one of these agents, or about a run that uses them.
ORIGIN = "of an earlier release"


def unversioned_janitor_refusal(namespace: str) -> Refusal:
    """Return the error that stops a run's faults while the unversioned janitor is installed in `namespace`.

    That janitor takes every fault record, and deletes one whose revert steps it does not know. The versioned janitors
    of all releases read today's records.
    """
    return unsafe_target(
        f"The janitor {ORIGIN} is installed (Deployment {namespace}/{UNVERSIONED_JANITOR}). "
        "It could discard the record of a fault without reverting it, so no fault is injected.",
        "Upgrade every team that runs holdfast in this cluster, and then remove it with `holdfast uninstall`.",
    )


def is_unmarked_janitor_account(kind: str, metadata: Mapping[str, Any]) -> bool:
    """Return whether an object is the janitor's ServiceAccount, which was created without a label or any field."""
    return (kind, metadata["name"]) == ("serviceaccounts", UNVERSIONED_JANITOR) and not metadata.get("labels")


def is_role_of_a_team(rules: list[Mapping[str, Any]]) -> bool:
    """Return whether a Role named SHARED_ROLE_NAME is a team's. That of the ingress controller only lists pods."""
    return any(rule.get("resources") != ["pods"] for rule in rules)
