"""Builds images with `docker build`. Each is also tagged with a hash of its inputs, so that it is built only once."""

from __future__ import annotations

import threading
from collections import defaultdict
from collections.abc import Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field

from holdfast.base.errors import Refusal
from holdfast.base.progress import ProgressReporter
from holdfast.programs.cache import digest
from holdfast.programs.commands import CommandFailed
from holdfast_lab.docker import client
from holdfast_lab.docker.client import docker
from holdfast_lab.recipes import (
    BASE_IMAGE,
    BASE_PACKAGES,
    PARALLEL_BUILDS,
    PREFIX,
    Recipe,
    build_context,
    explain_build_failure,
)

PUBLIC_BASE_IMAGE = "debian:12-slim"
BASE = Recipe(
    [f"{BASE_IMAGE}:1"],
    f"""FROM {PUBLIC_BASE_IMAGE}
RUN apt-get update \\
 && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends {" ".join(BASE_PACKAGES)} \\
 && rm -rf /var/lib/apt/lists/* /var/cache/* /var/log/*
""",
)
_LABEL = "holdfast.dev/built"
_TYPICAL_BUILD_S = 30.0


def versioned_name(recipe: Recipe) -> str:
    """Return the name that only this version of an image has."""
    return f"{recipe.names[0].rpartition(':')[0]}:{digest([recipe.key(), BASE.containerfile])}"


def is_current(recipe: Recipe, image_ids: Mapping[str, str]) -> bool:
    """Return whether all of an image's names refer to its current version, given each name's image id."""
    current = image_ids.get(versioned_name(recipe))
    return current is not None and all(image_ids.get(name) == current for name in recipe.names)


def _built_images() -> dict[str, str]:
    """Return the id of each image that holdfast has built in Docker, by name.

    The name must begin with `localhost/holdfast/` too, because a user's image inherits the label from one of ours.
    """
    lines = docker("images", "--filter", f"label={_LABEL}", "--format", "{{.Repository}}:{{.Tag}} {{.ID}}").splitlines()
    return {name: image_id for name, image_id in map(str.split, lines) if name.startswith(f"{PREFIX}/")}


def _remove_former_version(recipe: Recipe, former_id: str) -> None:
    """Remove the previous build's tags. Docker deletes an image with its last tag."""
    current_names = (*recipe.names, versioned_name(recipe))
    names = [name for name, image_id in _built_images().items() if image_id == former_id and name not in current_names]
    if names:
        docker("rmi", *names, check=False)


@dataclass
class ImageBuilder:
    """Builds images for the daemon's CPU architecture, each after the image that it is based on."""

    architecture: str
    steps: ProgressReporter
    _locks: defaultdict[str, threading.Lock] = field(default_factory=lambda: defaultdict(threading.Lock))
    _is_cancelled: bool = False

    def cancel(self) -> None:
        """Start no further builds. Those that are running are finished, and stay cached."""
        self._is_cancelled = True

    def build_all(self, recipes: Sequence[Recipe]) -> bool:
        """Build those images that Docker lacks, in parallel, and return whether there were any. Raises Refusal."""
        built = _built_images()
        missing = [recipe for recipe in recipes if not is_current(recipe, built)]
        with ThreadPoolExecutor(max_workers=PARALLEL_BUILDS) as pool:
            list(pool.map(self._build_once, missing))
        return bool(missing)

    def _build_once(self, recipe: Recipe) -> None:
        with self._locks[recipe.names[0]]:
            built = _built_images()
            if is_current(recipe, built):
                return
            if recipe.base:
                self._build_once(recipe.base)
            if recipe is not BASE and f"FROM {BASE_IMAGE}:" in recipe.containerfile:
                self._build_once(BASE)
            if self._is_cancelled:
                return
            try:
                self._build(recipe)
            except Refusal:
                self.cancel()
                raise
            if former_id := built.get(recipe.names[0]):
                _remove_former_version(recipe, former_id)

    def _build(self, recipe: Recipe) -> None:
        title = recipe.names[0].removeprefix(f"{PREFIX}/").partition(":")[0]
        flags = ["--label", f"{_LABEL}=true", "--force-rm"]
        for name in (*recipe.names, versioned_name(recipe)):
            flags += ["--tag", name]
        with (
            self.steps.step(f"building the image {title}", usually_s=_TYPICAL_BUILD_S),
            explain_build_failure(f"The image {title}"),
            build_context(recipe, self.architecture, self.steps, client.shared_folder()) as context,
        ):
            docker("build", *flags, "--file", context / "Containerfile", context, within=client.BUILD_TIMEOUT_S)


def purge(steps: ProgressReporter) -> None:
    """Remove the images that holdfast has built in Docker, if there is a Docker Engine."""
    if not client.is_engine_installed():
        return
    try:
        client.daemon()
        if names := list(_built_images()):
            with steps.step("removing holdfast's images from Docker", usually_s=5):
                docker("rmi", *names)
    except (Refusal, CommandFailed) as error:
        steps.say(f"holdfast's images could not be removed from Docker: {error}")
