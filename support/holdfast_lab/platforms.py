"""Looks up the providers of local clusters: k3d, kind and embedded."""

from __future__ import annotations

from itertools import chain

from holdfast_lab import EMBEDDED, kubeconfigs
from holdfast_lab.docker import CLUSTER_TOOLS, DockerProvider
from holdfast_lab.embedded.platform import EmbeddedProvider
from holdfast_lab.provider import LabProvider


def by_name(name: str) -> LabProvider:
    """Return the cluster provider for "k3d", "kind" or "embedded"."""
    return EmbeddedProvider() if name == EMBEDDED else DockerProvider(CLUSTER_TOOLS[name])


def default() -> str:
    """Return the name of the platform that already has a cluster, or else the first that this host can run."""
    supported = (name for name in CLUSTER_TOOLS if all(need.present for need in by_name(name).doctor()))
    return next(chain(_names_with_cluster(), supported), EMBEDDED)


def with_cluster() -> str:
    """Return the name of the platform that has a cluster, or else "embedded", which may have left a part of one."""
    return next(iter(_names_with_cluster()), EMBEDDED)


def _names_with_cluster() -> list[str]:
    return [name for name, kubeconfig in kubeconfigs().items() if kubeconfig.exists()]
