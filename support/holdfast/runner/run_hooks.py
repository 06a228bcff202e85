"""Hooks with which the lab prepares its test clusters for a run. On an existing cluster they change nothing."""

# ruff: noqa: ARG002 - the arguments are for the subclass

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence, Set
from contextlib import contextmanager
from dataclasses import dataclass
from pkgutil import resolve_name
from typing import TYPE_CHECKING, cast

from holdfast.base.progress import ProgressReporter
from holdfast.clusters import lab
from holdfast.clusters.base import ClusterProvider
from holdfast.clusters.choice import ClusterChoice
from holdfast.clusters.existing import EXISTING

if TYPE_CHECKING:
    from holdfast.kube import Cluster


@dataclass(frozen=True, slots=True)
class RunRequest:
    """What `holdfast test` was asked to run."""

    run: str  # its id
    arguments: Sequence[str]  # for behave
    nodes: int | None  # the size of a local cluster; None keeps the size of an existing one
    failed_folders: Set[str] | None  # with --failed: the feature folders that had failures
    renders_report: bool = True


class Scheduler:
    """Pauses other systems while a scenario needs the whole cluster. This base class pauses nothing."""

    def reserve_for(self, *namespaces: str) -> None:
        """Give the host's capacity to the systems in these namespaces, by pausing the others."""

    def release_capacity(self) -> None:
        """Resume the systems that `reserve_for` has paused."""


class RunHooks:
    """The hooks for an existing cluster. The lab has a subclass for the clusters that it makes."""

    @contextmanager
    def prepared(self, where: ClusterChoice, request: RunRequest, steps: ProgressReporter) -> Iterator[None]:
        """Keep the cluster ready for `holdfast test` during the block. Raise Refusal if that is not possible."""
        where.connect()
        yield

    def install_missing(self, scenarios: Collection[Set[str]], profiles: Collection[str]) -> None:
        """Once behave has started, install any missing components that the scenarios need.

        `scenarios` has one set of tags for each selected scenario.
        """

    def scheduler(self, profiles: Collection[str]) -> Scheduler:
        """Return the scheduler that shares the host between the systems of these profiles."""
        return Scheduler()

    def observer_installed(self, cluster: Cluster) -> None:
        """Adjust the observer's pods, which have just become ready."""

    def why_not_deployed(self, profile: str) -> str:
        """Return why a profile's system could not be deployed, or "" if there was no problem."""
        return ""

    def nodes_run_on_this_host(self) -> bool:
        """Return whether the cluster's nodes are known to share their CPUs with this process."""
        return False

    def why_host_is_too_slow(self, cluster: Cluster, namespace: str, promises: Collection[str]) -> str:
        """Return a skip reason if the cluster's host cannot carry the load of a scenario, or "".

        On an existing cluster this is always "": whether it can carry the load is what the scenario tests.
        """
        return ""

    def why_no_metrics(self) -> str:
        """Return the skip reason for a cluster that serves no metrics API."""
        return "there is no metrics API"


def hooks_for(platform: ClusterProvider) -> RunHooks:
    """Return the run hooks for a cluster. The lab's hooks are imported only for a cluster that it has created."""
    if platform.name == EXISTING:
        return RunHooks()
    return cast(RunHooks, resolve_name(lab.installed().run_hooks)(platform))
