"""Looks up the providers of local clusters: kind, k3d and embedded."""

from __future__ import annotations

from holdfast_lab import EMBEDDED, kubeconfigs
from holdfast_lab.docker import client
from holdfast_lab.docker.nodes import NodeRecord
from holdfast_lab.docker.provider import DockerProvider
from holdfast_lab.docker.tools import CLUSTER_TOOLS, KIND
from holdfast_lab.embedded.platform import EmbeddedProvider
from holdfast_lab.provider import LabProvider


def by_name(name: str) -> LabProvider:
    """Return the cluster provider for "kind", "k3d" or "embedded"."""
    return EmbeddedProvider() if name == EMBEDDED else DockerProvider(CLUSTER_TOOLS[name])


def default() -> str:
    """Return the name of the platform that already has a cluster, or else of the one that suits this host.

    A stopped Docker counts as installed, because starting it is easier than what the embedded cluster needs.
    """
    if existing := _existing():
        return existing
    return KIND.name if client.is_required() or client.is_engine_installed() else EMBEDDED


def with_cluster() -> str:
    """Return the name of the platform that has a cluster, or else "embedded", which may have left a part of one."""
    return _existing() or EMBEDDED


def _existing() -> str:
    for name, kubeconfig in kubeconfigs().items():
        if kubeconfig.exists() or NodeRecord.file(name).exists():
            return name
    return ""
