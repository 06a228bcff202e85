"""Chooses the install route: whether the cluster's programs are downloaded prebuilt or compiled from source."""

from __future__ import annotations

import os
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Any, Protocol

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.progress import ProgressReporter
from holdfast.programs import conda
from holdfast_lab.embedded.compiled import Compiled
from holdfast_lab.embedded.prebuilt import Prebuilt
from holdfast_lab.folders import Folders
from holdfast_lab.recipes import Recipe

VARIABLE = "HOLDFAST_ROUTE"


class InstallRoute(Protocol):
    """A method of obtaining Kubernetes, etcd, CoreDNS and an ingress controller: prebuilt or compiled."""

    @property
    def name(self) -> str:
        """The route's name, as used in HOLDFAST_ROUTE and in the cluster's saved state."""

    @property
    def bin(self) -> Path:
        """The folder with kubeadm, kubectl, kubelet and kube-proxy."""

    @property
    def kubernetes(self) -> str:
        """The Kubernetes version, which is also the tag of the control plane's images. Available after `download`."""

    @property
    def etcd(self) -> str:
        """The tag of etcd's image."""

    @property
    def ingress(self) -> Sequence[str]:
        """The workloads of the ingress controller, each as kind/name."""

    def key(self) -> str:
        """Return a digest that changes whenever one of the route's programs does."""

    def is_cached(self) -> bool:
        """Return whether the route's programs are in the cache."""

    def download(self, steps: ProgressReporter) -> None:
        """Download whatever is not cached, so that registry errors appear before a long build. Raises Refusal."""

    def build(self, steps: ProgressReporter) -> None:
        """Build the programs from the downloaded sources. Raises Refusal on failure."""

    def recipes(self, steps: ProgressReporter) -> list[Recipe]:
        """Return the build recipes of the container images for the route's programs."""

    def ingress_manifests(self, control_plane: str) -> list[dict[str, Any]]:
        """Return the ingress controller's manifests. `control_plane` is that node's IP address."""


def all_routes(folders: Folders) -> dict[str, InstallRoute]:
    """Return all install routes by name, with the preferred one first."""
    routes: list[InstallRoute] = [Prebuilt(folders), Compiled(folders)]
    return {route.name: route for route in routes}


def candidates(existing: str, folders: Folders, report: Callable[[str], object]) -> list[InstallRoute]:
    """Return the install routes to try, in order. `existing` is the existing cluster's route, or "" if none."""
    routes, requested = all_routes(folders), os.environ.get(VARIABLE, "")
    if requested and requested not in routes:
        message = f"{VARIABLE} has the unknown value {requested!r}."
        raise Refusal(message, f"Choose one of: {', '.join(routes)}.", ExitCode.USAGE)
    if existing and requested not in ("", existing):
        report(f"ignoring {VARIABLE}: the existing cluster keeps the {existing} route until `holdfast down`")
    if existing or requested:
        return [routes[existing or requested]]
    if conda.client() or routes[Prebuilt.name].is_cached():
        return list(routes.values())
    duration_note = "" if routes[Compiled.name].is_cached() else ", which takes about 10 minutes on two cores"
    report(f"{conda.MISSING}: Kubernetes is compiled from source{duration_note}")
    return [routes[Compiled.name]]


def try_routes(
    routes: Sequence[InstallRoute], attempt: Callable[[InstallRoute], object], steps: ProgressReporter
) -> Sequence[InstallRoute]:
    """Try the methods of installing Kubernetes (prebuilt, compiled) in order, until `attempt` succeeds with one.

    Return that method, followed by the untried ones. Only a failed download or build leads to the next method. Any
    other Refusal, or a failure of the last method, is raised.
    """
    route, *others = routes
    try:
        attempt(route)
    except Refusal as refusal:
        if not others or refusal.exit_code != ExitCode.BUILD_FAILED:
            raise
        steps.say(f"{refusal.problem} Falling back to the {others[0].name} route.")
        return try_routes(others, attempt, steps)
    return routes
