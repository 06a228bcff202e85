"""The seam for `holdfast_lab`, the package that makes clusters and delivers the examples to them.

Every command loads the lab's plugin, so that module must be quick to import. Without the package every cluster is an
existing one.
"""

# ruff: noqa: ARG002 - the arguments are for the subclass

from __future__ import annotations

from argparse import ArgumentParser, Namespace
from collections.abc import Callable, Mapping, Sequence
from functools import cache
from importlib.util import find_spec
from pathlib import Path
from pkgutil import resolve_name
from typing import TYPE_CHECKING, Protocol, cast

from holdfast.clusters.base import ClusterProvider

if TYPE_CHECKING:  # the client takes half a second to import
    from holdfast.kube import Cluster

PACKAGE = "holdfast_lab"


class AddCommand(Protocol):
    """Adds a subcommand to `holdfast`, and returns its parser."""

    def __call__(
        self, name: str, text: str, run: Callable[[Namespace], int], *, verbatim: bool = False
    ) -> ArgumentParser:
        """With `verbatim` no argument is read as an option, not even --help."""


class Lab:
    """What the library asks the lab. This class gives the answers that hold when there is none."""

    run_hooks = ""  # "module:name" of the subclass of RunHooks for its clusters

    def add_commands(self, after: str, add: AddCommand) -> None:
        """Adds the subcommands that follow the library's command `after` in the help."""

    def kubeconfigs(self) -> Mapping[str, Path]:
        """Maps each platform on which the lab makes clusters to its kubeconfig, which need not exist yet."""
        return {}

    def provider(self, platform: str) -> ClusterProvider:
        """Returns the provider of a platform that `kubeconfigs` names."""
        raise KeyError(platform)

    def default_platform(self) -> str:
        """Names the platform that `holdfast up` uses on this host; empty if there is none."""
        return ""

    def delivered(self, cluster: Cluster) -> Mapping[str, str]:
        """Maps each example in a cluster to its namespace. Raises ApiError."""
        return {}

    def up_command(self, namespace: str) -> str:
        """Returns the command that delivers or wakes the example of a namespace; empty for any other namespace."""
        return ""

    def lacking(self, cluster: Cluster, namespace: str, tag: str) -> str:
        """Says why the example in a namespace does not meet a `needs.*` tag although its profile does; else empty."""
        return ""

    def sabotages(self) -> Mapping[str, Sequence[tuple[str, str]]]:
        """Maps the id of a promise to the name and the description of each sabotage that must break it."""
        return {}


@cache
def installed() -> Lab:
    """Returns the lab that is installed beside the library, or an empty one."""
    return cast(Lab, resolve_name(f"{PACKAGE}.plugin:LAB")) if find_spec(PACKAGE) else Lab()
