"""Decides whether holdfast may ask a provider for a failover. The runner imports this at start, so keep it light."""

from __future__ import annotations

import os
import shutil

from holdfast.base.paths import workspace_dir
from holdfast.base.settings import IN_CLUSTER_VARIABLE
from holdfast.profiles import Profile
from holdfast.profiles.stores import StoreSection
from holdfast.stores.common.external.command import program_name

UNSTOPPABLE = "a provider's failover cannot be undone"


def why_run_cannot_fail_over(profile: Profile) -> str:
    """Return why this run cannot ask any provider for a failover, or an empty string if it can."""
    if os.environ.get(IN_CLUSTER_VARIABLE):
        return "with --in-cluster holdfast's pod has neither the command `fail_over` nor its credentials"
    if profile.stop_when:
        return f"`stop_when` could not end this fault early: {UNSTOPPABLE}"
    return ""


def why_store_cannot_fail_over(profile: Profile, entry: StoreSection) -> str:
    """Return why this store must not be failed over, or an empty string if it may be."""
    if not entry.fail_over:
        return "the profile has no `fail_over` command for this store"
    return profile.allow.why_no_fail_over(entry.name) or why_run_cannot_fail_over(profile)


def failover_warning(entry: StoreSection) -> str:
    """Return the warning that a run will trigger a real failover of this external store."""
    program = entry.fail_over[0]
    is_installed = shutil.which(workspace_dir() / program if os.sep in program else program)
    command = f"`{program_name(entry.fail_over)}`"
    if not is_installed:
        command += " (which is missing on this machine)"
    return (
        f"A run would trigger a failover of {entry.name} with {command}. "
        "That affects all its users, and cannot be undone."
    )
