"""The shared images.yaml, Containerfiles and manifests are consistent with each other."""

from __future__ import annotations

import re
from typing import Any

import pytest
import yaml
from ref_testing import COMMON

IMAGES: dict[str, Any] = yaml.safe_load((COMMON / "images.yaml").read_text())
REQUIREMENTS_FILES = sorted((COMMON / "requirements").glob("*.txt"))


@pytest.mark.parametrize("name", IMAGES)
def test_an_image_copies_what_it_is_given_and_nothing_else(name: str) -> None:
    entry = {"files": {}} | IMAGES[name]
    assert all((COMMON / source).exists() for source in entry["files"].values())
    text = (COMMON / entry["containerfile"]).read_text()
    copied = {word for line in re.findall(r"^COPY (?:--\S+ )?(.*) \S+$", text, re.MULTILINE) for word in line.split()}
    given = {*entry["files"], *(["packages"] if "requirements" in entry else []), entry.get("program")} - {None}
    assert copied == given


@pytest.mark.parametrize("file", REQUIREMENTS_FILES, ids=lambda file: str(file.name))
def test_every_package_is_pinned(file: Any) -> None:
    lines = [line.split("#")[0].strip() for line in file.read_text().splitlines()]
    unpinned = [line for line in lines if line and not line.startswith("--") and "==" not in line]
    assert unpinned == []


def test_the_manifests_name_images_that_are_built() -> None:
    files = list((COMMON / "manifests").rglob("*.yaml"))
    images = {name for file in files for name in re.findall(r"image: (\S+)", file.read_text())}
    assert images == {
        "localhost/holdfast/fault-proxy:1",
        "localhost/holdfast/jaeger:1",
        "localhost/holdfast/postgres:1",
    }
    assert images <= {name for entry in IMAGES.values() for name in entry["names"]}
