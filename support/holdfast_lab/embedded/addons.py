"""The add-ons of the embedded cluster: DNS, volumes, NetworkPolicies, an ingress controller, and metrics."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Any

import yaml

from holdfast.programs.cache import digest
from holdfast_lab.embedded.layout import HERE

if TYPE_CHECKING:
    from holdfast_lab.embedded.routes import InstallRoute

REQUIRED_MANIFESTS = [HERE / "manifests" / name for name in ("coredns.yaml", "network-policies.yaml", "volumes.yaml")]
# The source folders of the agents that run on every node, by the name of the ConfigMap that holds their code.
AGENTS = {"network-policies": HERE / "netpol", "volumes": HERE / "volumes"}


def manifests(route: InstallRoute, manifest_files: Sequence[Path], control_plane: str) -> str:
    """Return the YAML of the add-ons: these files, their agents' code, and the ingress controller.

    `control_plane` is the IP address of the control plane node.
    """
    text = "\n---\n".join(file.read_text() for file in manifest_files)
    text = text.replace("@CODE_DIGEST@", digest(AGENTS.values()))  # a code change restarts the pods
    configmaps = [agent_configmap(agent) for agent in AGENTS if any(file.stem == agent for file in manifest_files)]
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
