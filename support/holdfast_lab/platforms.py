"""The providers of the lab by name: k3d, kind and embedded."""

from __future__ import annotations

from itertools import chain

from holdfast_lab import EMBEDDED, kubeconfigs
from holdfast_lab.docker import MAKERS, DockerProvider
from holdfast_lab.embedded.platform import EmbeddedProvider
from holdfast_lab.provider import LabProvider


def by_name(name: str) -> LabProvider:
    """Returns the provider of a platform that `kubeconfigs` names."""
    return EmbeddedProvider() if name == EMBEDDED else DockerProvider(MAKERS[name])


def default() -> str:
    """Names the platform that has a cluster, else the first for which this host is equipped."""
    made = (name for name, kubeconfig in kubeconfigs().items() if kubeconfig.exists())
    equipped = (name for name in MAKERS if all(need.present for need in by_name(name).doctor()))
    return next(chain(made, equipped), EMBEDDED)
