"""Infers from the cluster's objects whether any controller serves an Ingress."""

from __future__ import annotations

import re
from collections.abc import Sequence

from holdfast.kube.kinds import Json

_OLD_CLASS = "kubernetes.io/ingress.class"  # an annotation; controllers accept it without an IngressClass
_IS_DEFAULT_CLASS = "ingressclass.kubernetes.io/is-default-class"
_GENERIC_WORDS = {"ingress", "controller", "gateway", "kubernetes"}  # too common to identify a controller


def why_no_controller(ingress: Json, classes: Sequence[Json] | None, controller_pods: Sequence[Json]) -> str:
    """Return why no controller seems to serve the Ingress, or "" if one does. This is a hint, not a verdict.

    A controller that serves an Ingress writes an address into its status. Controllers that listen on the nodes often do
    not, so they are recognised by the names and images of `controller_pods`. `classes` is None if the account may not
    list IngressClasses.
    """
    if ingress.get("status", {}).get("loadBalancer", {}).get("ingress"):
        return ""
    by_name = {body["metadata"]["name"]: body for body in classes or ()}
    default = next((name for name, body in by_name.items() if _annotation(body, _IS_DEFAULT_CLASS) == "true"), "")
    class_name = class_of(ingress) or default
    subject = f"the Ingress {ingress['metadata']['name']}"
    if not class_name:  # many controllers take those without a class
        message = f"{subject} has no address and no class, and there is no default IngressClass"
        return "" if controller_pods or classes is None else message
    controller = by_name[class_name]["spec"].get("controller", "") if class_name in by_name else ""
    for pod in controller_pods:
        keywords = _identifying_words(pod)
        matches = any(keyword in controller for keyword in keywords) if controller else class_name in keywords
        if matches:
            return ""
    if classes is None:
        return f"{subject} has no address: check that a controller serves its class {class_name}"
    if controller:
        return f"{subject} has no address from {controller}, the controller of its class {class_name}"
    existing = ", ".join(by_name) or "none"
    return f"{subject} has no address, and there is no IngressClass {class_name} (there are: {existing})"


def class_of(ingress: Json) -> str:
    """Return the name of an Ingress's class, or "" if it has none."""
    return str(ingress["spec"].get("ingressClassName") or _annotation(ingress, _OLD_CLASS))


def _annotation(body: Json, name: str) -> str:
    """Return the value of an object's annotation, or "" if it is not set."""
    return str((body["metadata"].get("annotations") or {}).get(name, ""))


def _identifying_words(pod: Json) -> set[str]:
    """Return the words in a pod's name and images that may identify an ingress controller, such as "nginx"."""
    images = [container.get("image", "").rpartition("/")[2] for container in pod["spec"]["containers"]]
    return set(re.findall(r"[a-z]{4,}", " ".join([pod["metadata"]["name"], *images]))) - _GENERIC_WORDS
