"""Nodes import only the layers that they lack."""

import hashlib
import io
import json
import tarfile
from unittest.mock import MagicMock

import pytest

from holdfast.clusters.base import ImageArchive
from holdfast.programs.commands import CommandFailed
from holdfast_lab.embedded.cluster import EmbeddedCluster
from holdfast_lab.embedded.thin_archive import BLOBS, for_store

TAGS = ["docker.io/a/shop:1", "docker.io/a/shop:blue"]


def sha(data):
    return hashlib.sha256(data).hexdigest()


@pytest.fixture
def archive(tmp_path):
    layers, config = {f"{sha(content)}.tar": content for content in (b"base", b"own")}, f"{sha(b'{}')}.json"
    manifest = json.dumps([{"Config": config, "RepoTags": TAGS, "Layers": [*layers]}]).encode()
    with tarfile.open(tmp_path / "shop.tar", "w") as made:
        for name, data in {**layers, config: b"{}", "manifest.json": manifest}.items():
            entry = tarfile.TarInfo(name)
            entry.size = len(data)
            made.addfile(entry, io.BytesIO(data))
    return tmp_path / "shop.tar"


@pytest.fixture
def store(tmp_path):
    (tmp_path / "containerd" / BLOBS).mkdir(parents=True)
    (tmp_path / "containerd" / BLOBS / sha(b"base")).touch()
    return tmp_path / "containerd"


def test_an_existing_layer_is_referenced_but_not_sent(archive, store):
    with for_store(archive, store) as name, tarfile.open(archive.with_name(name)) as thin:
        files = {member.name.replace("blobs/sha256/", "sha256:"): thin.extractfile(member).read() for member in thin}
    index = json.loads(files["index.json"])["manifests"]
    assert [descriptor["annotations"]["io.containerd.image.name"] for descriptor in index] == TAGS
    manifest = json.loads(files[index[0]["digest"]])
    assert [(descriptor["size"], files.get(descriptor["digest"])) for descriptor in manifest["layers"]] == [
        (4, None),
        (3, b"own"),
    ]
    assert files[manifest["config"]["digest"]] == b"{}"
    assert not archive.with_name(name).exists()


def test_an_empty_store_gets_the_archive_itself(archive, tmp_path):
    with for_store(archive, tmp_path / "new") as name:
        assert name == archive.name


def test_the_full_archive_is_sent_if_a_layer_was_garbage_collected(archive, store):
    machines, node = MagicMock(), MagicMock()
    node.folder.return_value = store.parent
    machines.podman.exec.side_effect = [CommandFailed(["ctr"], 1, "content digest sha256:ab: not found"), ""]
    EmbeddedCluster(machines)._import_archive(node, ImageArchive(archive, ""))
    assert [call.args[1][-1].endswith("/shop.tar") for call in machines.podman.exec.call_args_list] == [False, True]
