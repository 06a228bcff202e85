"""Images install Python packages without dependency resolution, so each list must include all dependencies."""

from __future__ import annotations

import re
import subprocess
from pathlib import Path

import pytest

from holdfast.programs import toolchain
from holdfast_lab.embedded import images, system_images
from holdfast_lab.embedded.system_images import COMMON

FOLDERS = [COMMON, *(file.parent for file in COMMON.parent.rglob("images.yaml") if file.parent != COMMON)]
PYTHON = "3.11.2"  # Debian 12's: some packages need more on it than on a later 3.11


def _recipes() -> list[images.Recipe]:
    entries = [(folder, system_images.read_images_yaml(folder)) for folder in FOLDERS]
    listed = []
    for folder, contents in entries:
        image_entries = contents.values() if isinstance(contents, dict) else contents
        listed += [(folder, entry) for entry in image_entries]
    recipes = [system_images.recipe(folder, entry) for folder, entry in listed if "common" not in entry]
    return [recipe for recipe in recipes if recipe.requirements]


def _named(text: str) -> set[str]:
    return {match.lower() for match in re.findall(r"^([\w.-]+)(?:\[.*?\])?==", text, re.MULTILINE)}


@pytest.mark.wheel
@pytest.mark.parametrize("recipe", _recipes(), ids=lambda recipe: recipe.names[0])
def test_image_requirements_include_all_dependencies(recipe: images.Recipe, tmp_path: Path) -> None:
    texts = [image.requirements.read_text() for image in (recipe, recipe.base) if image and image.requirements]
    (tmp_path / "all.txt").write_text("\n".join(texts))
    uv = toolchain.uv()
    assert uv
    asked = [uv, "pip", "compile", "--quiet", "--no-header", "--python-version", PYTHON, str(tmp_path / "all.txt")]
    needed = subprocess.run(asked, capture_output=True, text=True, check=True).stdout
    assert _named(needed) - _named("\n".join(texts)) == set()


def test_one_name_means_one_image():
    """All systems share the nodes, where a later image would replace an earlier one."""
    sources = {}
    for folder in set(FOLDERS) - {system_images.COMMON}:
        for entry in system_images.read_images_yaml(folder):
            for name in entry.get("names", ()):
                source = (folder / entry["containerfile"]).resolve()
                assert sources.setdefault(name, source) == source, name
    assert sources
