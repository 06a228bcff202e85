"""The add-ons that every local cluster has: an ingress controller and, once it has been built, metrics-server."""

from __future__ import annotations

from pathlib import Path

from holdfast_lab import programs
from holdfast_lab.folders import Folders
from holdfast_lab.recipes import PREFIX, ImageSet, Recipe

FOLDER = Path(__file__).resolve().parent
TRAEFIK = FOLDER / "traefik.yaml"
METRICS = FOLDER / "metrics-server.yaml"
# Also used for Traefik, because profiles look for the ingress controller here unless their `entrance` says otherwise.
INGRESS_NAMESPACE = "projectcontour"
NAMESPACES = ("kube-system", INGRESS_NAMESPACE)
_METRICS_SERVER = Recipe(
    [f"{PREFIX}/metrics-server:1"],
    "FROM scratch\nENV PATH=/usr/bin\nCOPY metrics-server /usr/bin/metrics-server\n",
    program=programs.METRICS_SERVER,
)


def has_metrics(folders: Folders) -> bool:
    """Return whether metrics-server has been built. Once it has, every new cluster gets it."""
    return programs.path_of(programs.METRICS_SERVER, folders).exists()


def optional_images(folders: Folders) -> list[ImageSet]:
    """Return the images of the optional add-ons whose programs have been built."""
    return [ImageSet("metrics-server", [_METRICS_SERVER])] if has_metrics(folders) else []
