"""Routes: the two ways to get the programs of a cluster, prebuilt or compiled, and the choice between them."""

from __future__ import annotations

import os
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Any, Protocol

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.progress import Steps
from holdfast.programs import conda
from holdfast_lab.embedded.compiled import Compiled
from holdfast_lab.embedded.images import Recipe
from holdfast_lab.embedded.layout import Folders
from holdfast_lab.embedded.prebuilt import Prebuilt

VARIABLE = "HOLDFAST_ROUTE"


class InstallRoute(Protocol):
    """Kubernetes, etcd, CoreDNS and an ingress controller from one set of sources."""

    @property
    def name(self) -> str:
        """As HOLDFAST_ROUTE and the cluster's state call it."""

    @property
    def bin(self) -> Path:
        """The folder with kubeadm, kubectl, kubelet and kube-proxy."""

    @property
    def kubernetes(self) -> str:
        """Its version, which is also the tag of the control plane's images; known after `download`."""

    @property
    def etcd(self) -> str:
        """The tag of etcd's image."""

    @property
    def ingress(self) -> Sequence[str]:
        """The workloads of the ingress controller, as kubectl names them."""

    def key(self) -> str:
        """Digest that changes with any of its programs."""

    def is_there(self) -> bool:
        """Whether the cache has its programs."""

    def download(self, steps: Steps) -> None:
        """Fetch what the cache lacks, so that a registry's refusal comes early. Raises Refusal."""

    def build(self, steps: Steps) -> None:
        """Make the programs from what was downloaded. Raises Refusal."""

    def recipes(self, steps: Steps) -> list[Recipe]:
        """The images with its programs."""

    def entrance(self, control_plane: str) -> list[dict[str, Any]]:
        """The objects of the ingress controller; `control_plane` is that node's address, empty if it is not known."""


def every(folders: Folders) -> dict[str, InstallRoute]:
    """The routes by name, the preferred one first."""
    both: list[InstallRoute] = [Prebuilt(folders), Compiled(folders)]
    return {route.name: route for route in both}


def candidates(kept: str, folders: Folders, say: Callable[[str], object]) -> list[InstallRoute]:
    """The routes to try, in order. `kept` is the route of a cluster that exists, empty if there is none."""
    routes, wanted = every(folders), os.environ.get(VARIABLE, "")
    if wanted and wanted not in routes:
        raise Refusal(f"{VARIABLE} is {wanted!r}.", f"Choose one of: {', '.join(routes)}.", ExitCode.USAGE)
    if kept and wanted not in ("", kept):
        say(f"the cluster keeps the {kept} route until `holdfast down`, whatever {VARIABLE} says")
    if kept or wanted:
        return [routes[kept or wanted]]
    if conda.client() or routes[Prebuilt.name].is_there():
        return list(routes.values())
    slow = "" if routes[Compiled.name].is_there() else ", which takes about 10 minutes on two cores"
    say(f"{conda.MISSING}: Kubernetes is compiled from source{slow}")
    return [routes[Compiled.name]]


def from_first_that_works(
    routes: Sequence[InstallRoute], attempt: Callable[[InstallRoute], object], steps: Steps
) -> Sequence[InstallRoute]:
    """The first route with which `attempt` succeeds, and those behind it. Raises the Refusal of the last one."""
    route, *others = routes
    try:
        attempt(route)
    except Refusal as refusal:
        if not others or refusal.exit_code != ExitCode.BUILD_FAILED:
            raise
        steps.say(f"{refusal.sentence} Taking the {others[0].name} route instead.")
        return from_first_that_works(others, attempt, steps)
    return routes
