"""The add-ons of a local cluster: DNS, volumes, NetworkPolicies, an ingress controller, and metrics."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, Any

import yaml

from holdfast.programs.cache import digest
from holdfast_lab.embedded.layout import HERE

if TYPE_CHECKING:
    from holdfast_lab.embedded.routes import InstallRoute

REQUIRED_MANIFESTS = ("coredns.yaml", "network-policies.yaml", "volumes.yaml")
METRICS = "metrics-server.yaml"  # optional
# Also used for Traefik, because profiles look for the ingress controller here unless their `entrance` says otherwise.
INGRESS_NAMESPACE = "projectcontour"
NAMESPACES = ("kube-system", INGRESS_NAMESPACE)
# The source folders of the agents that run on every node, by the name of the ConfigMap that holds their code.
AGENTS = {"network-policies": HERE / "netpol", "volumes": HERE / "volumes"}


def manifests(route: InstallRoute, manifest_files: Sequence[str], control_plane: str) -> str:
    """Return the YAML of the add-ons: these files from manifests/, their agents' code, and the ingress controller.

    `control_plane` is the IP address of the control plane node.
    """
    text = "\n---\n".join((HERE / "manifests" / name).read_text() for name in manifest_files)
    text = text.replace("@CODE_DIGEST@", digest(AGENTS.values()))  # a code change restarts the pods
    configmaps = [agent_configmap(agent) for agent in AGENTS if f"{agent}.yaml" in manifest_files]
    # The ConfigMaps come first, so that restarted pods get the new code.
    return "\n---\n".join(
        [yaml.safe_dump_all(configmaps), text, yaml.safe_dump_all(route.ingress_manifests(control_plane))]
    )


def agent_configmap(agent: str) -> dict[str, Any]:
    """Return a ConfigMap that holds the Python source files of an add-on's agent."""
    return {
        "apiVersion": "v1",
        "kind": "ConfigMap",
        "metadata": {"name": agent, "namespace": "kube-system"},
        "data": {file.name: file.read_text(encoding="utf-8") for file in sorted(AGENTS[agent].glob("*.py"))},
    }
