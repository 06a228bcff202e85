"""What a bare cluster needs besides Kubernetes: DNS, volumes, NetworkPolicies, an ingress controller, and metrics."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, Any

import yaml

from holdfast.programs.cache import digest
from holdfast_lab.embedded.layout import HERE

if TYPE_CHECKING:
    from holdfast_lab.embedded.routes import InstallRoute

OWN = ("coredns.yaml", "network-policies.yaml", "volumes.yaml")
METRICS = "metrics-server.yaml"  # optional
# Traefik runs there, too: it is where profiles look for the ingress controller unless their `entrance` says otherwise.
INGRESS_NAMESPACE = "projectcontour"
NAMESPACES = ("kube-system", INGRESS_NAMESPACE)
WORKLOADS = len(OWN) + 1  # at least: one for each file, and the ingress controller
# Agents that run on every node, by the name of the ConfigMap in which their code travels.
AGENTS = {"network-policies": HERE / "netpol", "volumes": HERE / "volumes"}


def manifests(route: InstallRoute, own: Sequence[str], control_plane: str = "") -> str:
    """All objects of the add-ons as one YAML text: our own ones, by file, and the route's ingress controller."""
    text = "\n---\n".join((HERE / "manifests" / name).read_text() for name in own)
    text = text.replace("@CODE_DIGEST@", digest(AGENTS.values()))  # other code makes new pods
    code = [code_of(agent) for agent in AGENTS if f"{agent}.yaml" in own]
    # The code comes first: a pod that is made again must find the new one.
    return "\n---\n".join([yaml.safe_dump_all(code), text, yaml.safe_dump_all(route.entrance(control_plane))])


def code_of(agent: str) -> dict[str, Any]:
    """The ConfigMap with the code of an agent."""
    return {
        "apiVersion": "v1",
        "kind": "ConfigMap",
        "metadata": {"name": agent, "namespace": "kube-system"},
        "data": {file.name: file.read_text(encoding="utf-8") for file in sorted(AGENTS[agent].glob("*.py"))},
    }
