"""Whether a provider may be asked for a failover, and the warning before it. The runner imports it at its start."""

from __future__ import annotations

import os
import shutil

from holdfast.base.paths import workspace_dir
from holdfast.base.settings import IN_CLUSTER_VARIABLE
from holdfast.failover.provider_command import program_of
from holdfast.profiles import Profile
from holdfast.profiles.stores import StoreSection

UNSTOPPABLE = "a provider's failover cannot be taken back"


def why_not_now(profile: Profile) -> str:
    """Why this run asks no provider for a failover; empty when it may."""
    if os.environ.get(IN_CLUSTER_VARIABLE):
        return "with --in-cluster the suite's pod has neither the command `fail_over` nor its credentials"
    return f"`stop_when` could not end this fault early: {UNSTOPPABLE}" if profile.stop_when else ""


def why_not(profile: Profile, entry: StoreSection) -> str:
    """Why this store is not failed over; empty when it is."""
    if not entry.fail_over:
        return "the profile names no `fail_over` for it"
    return profile.allow.why_no_fail_over(entry.name) or why_not_now(profile)


def warning(entry: StoreSection) -> str:
    """What the owner must know before a run."""
    program = entry.fail_over[0]
    there = shutil.which(workspace_dir() / program if os.sep in program else program)
    return (
        f"A run would fail {entry.name} over with `{program_of(entry.fail_over)}`"
        f"{'' if there else ' (which is missing on this machine)'}. That hits all its users, and cannot be taken back."
    )
