"""No image name of the project leads to a registry: a node that lacks the image would run whatever is served there."""

import re

import pytest

from holdfast.base.paths import examples_dir, package_dir
from holdfast.profiles import load_profile
from holdfast.profiles.observer import OWN_IMAGE
from holdfast_lab import addons
from holdfast_lab.embedded.layout import HERE

FOLDERS = (package_dir(), examples_dir(), HERE, addons.FOLDER)
# In Kubernetes manifests, also as a patch's value, and in Containerfiles.
IMAGE_FIELD = re.compile(r"""(?:\b(?:image|imageName|newName):|/image"?,?\s+value:) +["']?([^\s"',}]+)""")
FROM = re.compile(r"^FROM (\S+)(?: AS (\S+))?", re.MULTILINE)
DOCKER_HUB_ACCOUNT = re.compile(r"(?<![\w./-])(?:docker\.io/)?holdfast/[a-z-]+:\w")


def files(pattern):
    return [file for folder in FOLDERS for file in folder.rglob(pattern)]


def test_every_image_in_a_manifest_is_local():
    manifests = [file for file in files("*.yaml") if {"manifests", "addons", "sabotages", "without"} & set(file.parts)]
    images = {image for file in manifests for image in IMAGE_FIELD.findall(file.read_text())}
    assert OWN_IMAGE in images
    assert [image for image in images if not image.startswith("localhost/")] == []


def test_every_image_is_built_from_a_local_one():
    bases = set()
    for file in files("*Containerfile"):
        lines = FROM.findall(file.read_text())
        bases |= {base for base, _ in lines} - {stage for _, stage in lines}
    assert [base for base in bases if not base.startswith("localhost/")] == ["scratch"]


def test_no_yaml_file_names_the_docker_hub_account_holdfast():
    assert [file for file in files("*.yaml") if DOCKER_HUB_ACCOUNT.search(file.read_text())] == []


@pytest.mark.parametrize("name", ["holdfast/observer:1", "docker.io/holdfast/observer:1"])
def test_a_stored_profile_with_the_former_name_gets_the_local_image(name, tmp_path):
    file = tmp_path / "stored.yaml"
    file.write_text(f"promises: []\ncluster: {{namespace: orders}}\nobserver: {{image: '{name}'}}")
    assert load_profile(str(file)).observer.image == "localhost/holdfast/observer:1"
