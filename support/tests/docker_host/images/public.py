"""Builds the stand-ins for the public images that holdfast uses, under those images' names."""

from __future__ import annotations

from pathlib import Path

from holdfast.base.progress import ProgressReporter
from holdfast.profiles.observer import PUBLIC_IMAGE
from holdfast_lab.docker.addons import PUBLIC_TRAEFIK_IMAGE
from holdfast_lab.docker.images import PUBLIC_BASE_IMAGE

from ... import interpreter
from ..daemon.programs import docker
from ..layout import APT_RELAY_PORT, HOST_ADDRESS, cache
from .building import Files, build_context, image_id, inputs_tag

DEBIAN_IMAGE = PUBLIC_BASE_IMAGE
PYTHON_IMAGE = PUBLIC_IMAGE.removeprefix("docker.io/library/")
TRAEFIK_IMAGE = PUBLIC_TRAEFIK_IMAGE
_HERE = Path(__file__).parent


def build_debian(root_archive: Path, progress: ProgressReporter) -> None:
    """Build the image on which all others are based."""
    proxy = f'Acquire::http::Proxy "http://{HOST_ADDRESS}:{APT_RELAY_PORT}";\n'
    _build(DEBIAN_IMAGE, {"root.tar": root_archive, "test-host-proxy": proxy}, progress, base="")


def build_python(progress: ProgressReporter) -> None:
    """Build the Python image, with a copy of the interpreter that runs the tests."""
    _build(PYTHON_IMAGE, {"python.tar": interpreter.archive(cache())}, progress)


def build_traefik(binary: Path, progress: ProgressReporter) -> None:
    """Build the Traefik image."""
    _build(TRAEFIK_IMAGE, {"traefik": binary}, progress)


def _build(name: str, files: Files, progress: ProgressReporter, base: str = DEBIAN_IMAGE) -> None:
    containerfile = _HERE / f"{name.partition(':')[0]}.Containerfile"
    tag = inputs_tag(containerfile, files, base)
    if not image_id(tag):
        with progress.step(f"building {name}", usually_s=15), build_context(containerfile, files) as context:
            docker("build", "--tag", tag, context)
    docker("tag", tag, name)
