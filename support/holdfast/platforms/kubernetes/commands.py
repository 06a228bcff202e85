"""Aims a team's own command, such as helm or kubectl, at the cluster under test."""

from __future__ import annotations

import json
import os
import tempfile
from collections.abc import Mapping
from pathlib import Path

from holdfast.base.files import write_atomically
from holdfast.clusters.choice import ClusterChoice
from holdfast.kube.kubeconfig import read


def aimed_at(cluster: ClusterChoice, environment: Mapping[str, str]) -> Mapping[str, str]:
    """Return an environment with the kubeconfig and context of the cluster that holdfast measures.

    No variable selects a context for all tools. So a file that holds only `current-context` may come first in
    KUBECONFIG. A command that signs in saves its credentials there, so the file is private and not in the results.
    """
    files = list(cluster.files)
    if not files:  # a pod's service account
        return environment
    if read(files).current != cluster.context:
        selection = {"apiVersion": "v1", "kind": "Config", "current-context": cluster.context}
        folder = Path(tempfile.mkdtemp(prefix="holdfast-context-"))  # it stays: the command may outlive holdfast
        files.insert(0, write_atomically(folder / "current-context.yaml", json.dumps(selection)))
    aimed = {**environment, "KUBECONFIG": os.pathsep.join(map(str, files))}
    aimed.pop("HELM_KUBECONTEXT", None)  # it would override the current context
    if "HOLDFAST_KUBECONFIG" in environment or "HOLDFAST_CONTEXT" in environment:  # for `holdfast kubectl`
        aimed |= {name: cluster.variables[name] for name in ("HOLDFAST_KUBECONFIG", "HOLDFAST_CONTEXT")}
    return aimed
