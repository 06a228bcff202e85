"""Ships vegeta into a cluster in ConfigMaps, so that it needs no image in a registry."""

from __future__ import annotations

import base64
import zlib
from collections.abc import Collection
from contextlib import suppress
from pathlib import Path

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.paths import cache_dir, package_dir
from holdfast.base.progress import ProgressReporter
from holdfast.kube import ApiError, Cluster
from holdfast.kube.admission import skip_if_denied
from holdfast.kube.owned import apply_owned
from holdfast.kube.workloads import has_blocking_taint, is_schedulable
from holdfast.observer.install import NAMESPACE
from holdfast.observer.load import LOAD_GENERATOR_TITLE, Generator
from holdfast.profiles.observer import ObserverSection
from holdfast.programs import go_build, optional

VEGETA = go_build.Program(optional.VEGETA, ".", 25, package_dir() / "programs" / "vegeta")
_CHUNK_SIZE = 1_000_000  # bytes; a ConfigMap holds at most 1,048,576
_ARCHITECTURE = "kubernetes.io/arch"  # a node label


def build_for_cluster(cluster: Cluster, progress: ProgressReporter) -> tuple[Path, str]:
    """Build vegeta for the cluster's nodes, and return its path and CPU architecture. Raises Refusal on failure."""
    architecture = ""
    for node in cluster.list("nodes"):
        labels = node["metadata"].get("labels", {})
        if is_schedulable(node) and not has_blocking_taint(node) and _ARCHITECTURE in labels:
            architecture = str(labels[_ARCHITECTURE])
            break
    if not architecture:
        remedy = f"A node must be ready, neither cordoned nor tainted, and have the label {_ARCHITECTURE}."
        raise Refusal("No node can run the load generator.", remedy, ExitCode.PLATFORM_FAILED)
    return go_build.build(VEGETA, cache_dir(), progress, architecture), architecture


def build_if_needed(scenarios: Collection[Collection[str]], cluster: Cluster, progress: ProgressReporter) -> None:
    """Build vegeta if any scenario, given by its tags, needs it. If the build fails, those scenarios are skipped."""
    if optional.needed_by(scenarios, {VEGETA.name: "needs.load_generator"}):
        with suppress(Refusal, ApiError):  # the load scenarios report problems with the nodes themselves
            optional.try_build(VEGETA.name, lambda: build_for_cluster(cluster, progress), progress)


def install_load_generator(cluster: Cluster, source: ObserverSection, progress: ProgressReporter) -> Generator:
    """Build vegeta if needed, and upload it to the cluster. `source` gives the image of the pods that will run it.

    Raises Refusal if it cannot be built, and ApiError or NotAdmitted if the cluster rejects it.
    """
    program, architecture = build_for_cluster(cluster, progress)
    compressed = zlib.compress(program.read_bytes(), level=9)
    config_maps: list[str] = []
    for number, offset in enumerate(range(0, len(compressed), _CHUNK_SIZE)):
        config_maps.append(f"load-generator-{number}")
        data = {f"{number}": base64.b64encode(compressed[offset : offset + _CHUNK_SIZE]).decode()}
        metadata = {"name": config_maps[-1], "labels": {"app.kubernetes.io/managed-by": "holdfast"}}
        body = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "binaryData": data}
        with skip_if_denied(LOAD_GENERATOR_TITLE, NAMESPACE):
            apply_owned(cluster, body, NAMESPACE)
    return Generator(source, {_ARCHITECTURE: architecture}, config_maps)
