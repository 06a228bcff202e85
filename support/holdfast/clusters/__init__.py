"""Platforms: ways to have a Kubernetes cluster, behind one interface. Which one is meant decides `choice`."""

from __future__ import annotations

from holdfast.base.errors import ExitCode, Refusal
from holdfast.clusters.base import ClusterProvider

EMBEDDED = "embedded"
# Those whose clusters holdfast makes, in the order in which `up` looks what this machine is equipped for; every other
# cluster is `existing`.
OWN = ("k3d", "kind", EMBEDDED)


def by_name(name: str) -> ClusterProvider:
    """The platform of that name, one of OWN; refuses an unknown one."""
    if name == EMBEDDED:
        from holdfast_lab.embedded.platform import EmbeddedProvider

        return EmbeddedProvider()
    if name in OWN:
        from holdfast_lab.docker import MAKERS, DockerProvider

        return DockerProvider(MAKERS[name])
    known = ", ".join((*OWN, "existing"))
    raise Refusal(f"There is no platform called {name!r}.", f"Choose one of: {known}.", ExitCode.USAGE)
