"""What the maker of a cluster does around a run. On an existing cluster that is nothing."""

# ruff: noqa: ARG002 - the arguments are for the subclass

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence, Set
from contextlib import contextmanager
from dataclasses import dataclass
from pkgutil import resolve_name
from typing import cast

from holdfast.base.progress import Steps
from holdfast.clusters import lab
from holdfast.clusters.base import ClusterProvider
from holdfast.clusters.choice import Choice
from holdfast.clusters.existing import EXISTING


@dataclass(frozen=True, slots=True)
class RunRequest:
    """What `holdfast test` was asked to run."""

    run: str  # its id
    arguments: Sequence[str]  # for behave
    nodes: int  # of a cluster that has to be made
    red_folders: Set[str] | None  # with --failed: the folders of the features that were red


class Scheduler:
    """Decides which systems run while a scenario has the cluster for itself. This one leaves all as they are."""

    def make_for(self, *namespaces: str) -> None:
        """Gives the host's capacity to the systems of these namespaces."""

    def give_back(self) -> None:
        """Undoes `make_for`."""


class RunHooks:
    """The hooks for an existing cluster. The lab has a subclass for the clusters that it makes."""

    @contextmanager
    def prepared(self, where: Choice, request: RunRequest, steps: Steps) -> Iterator[None]:
        """Keeps the cluster ready for `holdfast test` during the block. Raises Refusal."""
        where.connect()
        yield

    def catch_up(self, scenarios: Collection[Set[str]], profiles: Collection[str]) -> None:
        """Installs what scenarios with these tags still need when behave has started."""

    def scheduler(self, profiles: Collection[str]) -> Scheduler:
        """Returns the scheduler for a run with the profiles of these names."""
        return Scheduler()

    def why_undelivered(self, profile: str) -> str:
        """Says why `prepared` had to leave out the system of a profile; empty if it did not."""
        return ""

    def why_no_metrics(self) -> str:
        """Gives the reason for skipping a scenario when the cluster serves no metrics API."""
        return "there is no metrics API"


def hooks_for(platform: ClusterProvider) -> RunHooks:
    """Returns the hooks for a cluster. Only one that the lab has made loads the lab's."""
    if platform.name == EXISTING:
        return RunHooks()
    return cast(RunHooks, resolve_name(lab.installed().run_hooks)(platform))
