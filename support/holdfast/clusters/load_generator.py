"""Ships vegeta into a cluster in ConfigMaps, so that it needs no image in a registry."""

from __future__ import annotations

import base64
import zlib
from collections.abc import Collection
from contextlib import suppress
from pathlib import Path

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.paths import cache_dir, package_dir
from holdfast.base.progress import Steps
from holdfast.kube import ApiError, Cluster
from holdfast.kube.admission import admitting
from holdfast.kube.owned import apply_owned
from holdfast.kube.workloads import is_reserved, is_schedulable
from holdfast.observer.install import NAMESPACE
from holdfast.observer.load import WHAT, Generator
from holdfast.profiles.observer import Source
from holdfast.programs import go_build, optional

VEGETA = go_build.Program(optional.VEGETA, ".", 25, package_dir() / "programs" / "vegeta")
_PART = 1_000_000  # bytes; Kubernetes takes 1,048,576 in one ConfigMap
_ARCHITECTURE = "kubernetes.io/arch"  # a node label


def built_for(cluster: Cluster, steps: Steps) -> tuple[Path, str]:
    """The program, and the architecture of the nodes on which it runs. Raises Refusal when it cannot be built."""
    fit = (
        one["metadata"].get("labels", {})
        for one in cluster.list("nodes")
        if is_schedulable(one) and not is_reserved(one)
    )
    architecture = next((str(labels[_ARCHITECTURE]) for labels in fit if _ARCHITECTURE in labels), "")
    if not architecture:
        remedy = f"One must be ready, neither cordoned nor tainted, and have the label {_ARCHITECTURE}."
        raise Refusal("No node can run the load generator.", remedy, ExitCode.PLATFORM_FAILED)
    return go_build.build(VEGETA, cache_dir(), steps, architecture), architecture


def build_if_needed(scenarios: Collection[Collection[str]], cluster: Cluster, steps: Steps) -> None:
    """Builds vegeta before the first scenario if one with these tags makes load; if that fails, those are skipped."""
    if optional.needed_by(scenarios, {VEGETA.name: "needs.load_generator"}):
        with suppress(Refusal, ApiError):  # trouble with the nodes is told by the scenarios that make load
            optional.attempt(VEGETA.name, lambda: built_for(cluster, steps), steps)


def provide(cluster: Cluster, source: Source, steps: Steps) -> Generator:
    """Builds vegeta if needed and installs it; `source` gives the image of the pods that run it.

    Raises Refusal when it cannot be built, ApiError or NotAdmitted when the cluster does not take it.
    """
    program, architecture = built_for(cluster, steps)
    whole, parts = zlib.compress(program.read_bytes(), level=9), list[str]()
    for number, begin in enumerate(range(0, len(whole), _PART)):
        parts.append(f"load-generator-{number}")
        data = {f"{number}": base64.b64encode(whole[begin : begin + _PART]).decode()}
        metadata = {"name": parts[-1], "labels": {"app.kubernetes.io/managed-by": "holdfast"}}
        body = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "binaryData": data}
        with admitting(WHAT, NAMESPACE):
            apply_owned(cluster, body, NAMESPACE)
    return Generator(source, {_ARCHITECTURE: architecture}, parts)
