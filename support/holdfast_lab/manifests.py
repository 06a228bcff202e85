"""Renders an example system's kustomization, with the manifests that an operator's Go module ships."""

from __future__ import annotations

import shutil
import tempfile
from collections.abc import Callable
from pathlib import Path
from typing import Any

import yaml

from holdfast_lab import OMITTED_PROGRAMS_ANNOTATION, programs
from holdfast_lab.embedded import system_images
from holdfast_lab.folders import Folders
from holdfast_lab.systems import LABEL, RESTORE_LABEL, ExampleSystem

MODULE = "module.yaml"  # the file name by which a kustomization includes an operator's upstream manifests
Object = dict[str, Any]


def render_system(system: ExampleSystem, kubectl: Callable[..., str]) -> list[Object]:
    """Render a system's Kubernetes objects, labelling its namespace and workloads with its name.

    Exceptions from `kubectl` are passed on.
    """
    if "module" not in system.delivery:
        with system.with_variants() as variant:
            return _kustomize(system, variant, kubectl)
    program, module, path = (system.delivery["module"][key] for key in ("program", "name", "manifests"))
    upstream = programs.manifests_of(system_images.PROGRAMS[program], module, path, Folders.for_current_user())
    with tempfile.TemporaryDirectory(prefix="holdfast-manifests-") as name:
        folder = Path(shutil.copytree(system.kustomization, Path(name) / "own"))
        shutil.copy(upstream, folder / MODULE)
        with system.with_variants(folder.resolve()) as variant:
            return _kustomize(system, variant, kubectl)


def _kustomize(system: ExampleSystem, folder: Path, kubectl: Callable[..., str]) -> list[Object]:
    """Run kustomize on a folder, add the system's labels, and add its restore namespace if it needs one."""
    text = kubectl("kustomize", "--load-restrictor=LoadRestrictionsNone", str(folder))
    documents = [document for document in yaml.load_all(text, yaml.CSafeLoader) if document]
    for document in documents:
        if document["kind"] in ("Namespace", "Deployment", "StatefulSet"):
            document["metadata"].setdefault("labels", {})[LABEL] = system.name
        if document["kind"] == "Namespace" and system.omitted_components:
            omitted = ",".join(component.name for component in system.omitted_components)
            document["metadata"].setdefault("annotations", {})[OMITTED_PROGRAMS_ANNOTATION] = omitted
    if system.delivery.get("restores"):
        documents.append(_restore_namespace(system))
    return documents


def _restore_namespace(system: ExampleSystem) -> Object:
    """Return the manifest of the namespace into which the system's backups are restored."""
    labels = {"holdfast.dev/restores": system.namespace, RESTORE_LABEL: system.name}
    metadata = {"name": f"{system.namespace}-restore", "labels": labels}
    return {"apiVersion": "v1", "kind": "Namespace", "metadata": metadata}


def find_custom_resources(documents: list[Object]) -> list[Object]:
    """Return the custom resources whose CRDs are among the same documents."""
    kinds = {item["spec"]["names"]["kind"] for item in documents if item["kind"] == "CustomResourceDefinition"}
    return [item for item in documents if item["kind"] in kinds]


def find_cluster_scoped(documents: list[Object]) -> list[Object]:
    """Return the cluster-scoped objects, except for Namespaces."""
    return [item for item in documents if item["kind"] != "Namespace" and "namespace" not in item["metadata"]]
