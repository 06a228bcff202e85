"""Reads which container images the example systems and holdfast's own pods need.

The images of one system form one set, in which they share layers. The observer and each image that several systems use
are sets of their own, so that they are built and loaded only once.
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path
from typing import Any

from holdfast.base.paths import cache_dir, examples_dir, package_dir
from holdfast.base.progress import ProgressReporter
from holdfast.base.yaml_files import read_shipped
from holdfast.programs import conda
from holdfast.programs.toolchain import HOST_ARCHITECTURE
from holdfast_lab import programs
from holdfast_lab.embedded import maven
from holdfast_lab.folders import Folders
from holdfast_lab.recipes import ImageSet, Recipe

COMMON = examples_dir() / "common"
OBSERVER = package_dir() / "observer"
# The values that `program` can have in images.yaml.
PROGRAMS = {program.name: program for program in (programs.JAEGER, *programs.OPERATORS, programs.DAPRD)}
CONDA_PROGRAMS = {"seaweedfs": ("seaweedfs>=4.18,<5",)}  # optional programs from conda-forge


def recipe(folder: Path, entry: dict[str, Any]) -> Recipe:
    """Return the build recipe for an entry of images.yaml. The entry's paths are relative to `folder`."""
    requirements, program = entry.get("requirements"), entry.get("program")
    containerfile = (folder / entry["containerfile"]).read_text()
    return Recipe(
        names=entry["names"],
        containerfile=containerfile,
        files={inside: folder / source for inside, source in entry.get("files", {}).items()},
        requirements=folder / requirements if requirements else None,
        program=PROGRAMS[program] if program else None,
        base=_base_recipe(containerfile),
    )


def _base_recipe(containerfile: str) -> Recipe | None:
    """Return the recipe of a Containerfile's FROM image if that is one of the examples' common images, or None."""
    base_image = re.findall(r"^FROM (\S+)", containerfile, re.MULTILINE)[0]
    return next(
        (recipe(COMMON, entry) for entry in read_images_yaml(COMMON).values() if base_image in entry["names"]), None
    )


def read_images_yaml(folder: Path) -> Any:
    """Parse the images.yaml in a folder."""
    return read_shipped(folder / "images.yaml")


def of_system(folder: Path, steps: ProgressReporter) -> list[ImageSet]:
    """Return the images of the system in `folder`, downloading the packages that they include.

    Common images and `only_with` entries are left out if their optional program has not been added.
    """
    image_sets: list[ImageSet] = []
    own_recipes: list[Recipe] = []
    for entry in read_images_yaml(folder):
        if "common" in entry:
            image_sets += filter(_can_be_built, map(common, entry["common"]))
        elif "only_with" not in entry or environment_of(entry["only_with"]).is_installed():
            downloads = packages(folder, entry)
            for source in downloads.values():
                source.install(steps)  # the versions are part of the image's cache key
            own_recipes.append(replace(recipe(folder, entry), downloads=downloads))
    if own_recipes:
        image_sets.append(ImageSet(folder.name.replace("_", "-"), own_recipes))
    return image_sets


def with_observer(folders: Sequence[Path], steps: ProgressReporter) -> list[ImageSet]:
    """Return the images of the observer and of the systems in these folders, without duplicates."""
    image_sets = [ImageSet("observer", [recipe(OBSERVER, entry) for entry in read_images_yaml(OBSERVER)])]
    for folder in folders:
        image_sets += of_system(folder, steps)
    return list({images.name: images for images in image_sets}.values())


def common(name: str) -> ImageSet:
    """Return one of the examples' common images, such as "postgres"."""
    return ImageSet(f"common-{name}", [recipe(COMMON, read_images_yaml(COMMON)[name])])


def packages(folder: Path, entry: dict[str, Any]) -> dict[str, conda.Environment | maven.Jars]:
    """Return the packages that an images.yaml entry needs, under the keys "conda" and "maven".

    The entry's `conda` is either a list of specs or the name of an optional program.
    """
    sources: dict[str, conda.Environment | maven.Jars] = {}
    if specs := entry.get("conda"):
        sources["conda"] = environment_of(specs) if isinstance(specs, str) else _for_images(folder.name, specs)
    if specs := entry.get("maven"):
        sources["maven"] = maven.Jars(folder.name, specs, cache_dir())
    return sources


def packages_of(setup: str) -> Path:
    """Return the folder with a set-up's conda packages or jars, downloading them if necessary.

    This is for running the set-up's server directly on the host.
    """
    folder = examples_dir() / "setups" / setup
    sources: list[conda.Environment | maven.Jars] = []
    for entry in read_images_yaml(folder):
        sources.extend(packages(folder, entry).values())
    (source,) = sources
    source.install(ProgressReporter())
    return source.prefix


def environment_of(program: str) -> conda.Environment:
    """Return the conda environment of an optional program, whether or not it has been installed yet."""
    return _for_images(program, CONDA_PROGRAMS[program])


def _for_images(name: str, specs: Sequence[str]) -> conda.Environment:
    return conda.Environment(name, specs, cache_dir(), linux_architecture=HOST_ARCHITECTURE)


def _can_be_built(images: ImageSet) -> bool:
    """Return whether every Go program that the images need is already compiled."""
    needed = [image.program for image in images.recipes if image.program]
    return all(programs.path_of(program, Folders.for_current_user()).exists() for program in needed)
