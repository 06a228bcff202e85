"""The interface to `holdfast_lab`, the optional package that creates test clusters and deploys the examples.

Every command loads the lab's plugin, so that module must be quick to import. Without the package, holdfast treats every
cluster as an existing one.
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
        """Add a subcommand with this help text. With `verbatim`, not even --help is parsed as an option."""


class Lab:
    """The interface that `holdfast_lab` implements. These defaults apply when it is not installed."""

    run_hooks = ""  # "module:name" of the subclass of RunHooks for its clusters
    prepare_on_compose = ""  # "module:name" of the context manager that starts a run's examples on Docker Compose

    def add_commands(self, after: str, add: AddCommand) -> None:
        """Register the subcommands of `holdfast_lab` that `--help` should list next. `after` is the preceding one."""

    def kubeconfigs(self) -> Mapping[str, Path]:
        """Return the kubeconfig path of each kind of test cluster, such as "embedded". The files may not exist yet."""
        return {}

    def provider(self, platform: str) -> ClusterProvider:
        """Return the provider for a kind of test cluster. Raises KeyError unless `kubeconfigs` lists that kind."""
        raise KeyError(platform)

    def default_platform(self) -> str:
        """Return the kind of test cluster that `holdfast up` creates on this host, or "" if there is none."""
        return ""

    def deployed_examples(self, cluster: Cluster) -> Mapping[str, str]:
        """Return the namespace of each example system that is deployed in the cluster. Raises ApiError."""
        return {}

    def examples_on_compose(self) -> list[str]:
        """Return the examples that `holdfast up` has started on Docker Compose, or else the one it would start."""
        return []

    def why_tag_unmet_on_compose(self, project: str, tag: str) -> str:
        """Return why an example's Compose project does not satisfy a `needs.*` tag although its profile does, or ""."""
        return ""

    def up_command(self, namespace: str) -> str:
        """Return the command that deploys or scales up the example in a namespace, or "" for any other namespace."""
        return ""

    def why_tag_unmet(self, cluster: Cluster, namespace: str, tag: str) -> str:
        """Return why a deployed example does not satisfy a `needs.*` tag although its profile does, or else ""."""
        return ""

    def sabotages(self) -> Mapping[str, Sequence[tuple[str, str]]]:
        """Return, by promise id, the name and description of each deliberate defect that must break that promise."""
        return {}


@cache
def installed() -> Lab:
    """Return the plugin of `holdfast_lab`, or a default that does nothing if that package is not installed."""
    return cast(Lab, resolve_name(f"{PACKAGE}.plugin:LAB")) if find_spec(PACKAGE) else Lab()
