"""An image archive without the layers that a containerd store already has.

containerd reads and hashes every layer of an archive, and most of each of ours is the same base image. A docker-archive
must be complete, but an OCI layout may refer to blobs that it does not contain.
"""

from __future__ import annotations

import hashlib
import io
import json
import tarfile
import tempfile
from collections.abc import Iterator, Set
from contextlib import contextmanager
from pathlib import Path

BLOBS = "io.containerd.content.v1.content/blobs/sha256"
# The media types that containerd gives to the parts of a docker-archive.
_MANIFEST = "application/vnd.docker.distribution.manifest.v2+json"
_CONFIG = "application/vnd.docker.container.image.v1+json"
_LAYER = "application/vnd.docker.image.rootfs.diff.tar"


@contextmanager
def for_store(archive: Path, store: Path) -> Iterator[str]:
    """The name of a file beside podman's `archive` that brings its images into `store`."""
    present = {blob.name for blob in (store / BLOBS).glob("*")}
    if not present:
        yield archive.name
        return
    with tempfile.NamedTemporaryFile(dir=archive.parent, prefix=".thin-") as file:
        with tarfile.open(archive) as whole, tarfile.open(file.name, "w") as thin:
            _convert(whole, thin, present)
        yield Path(file.name).name


def _convert(whole: tarfile.TarFile, thin: tarfile.TarFile, present: Set[str]) -> None:
    known = set(present)

    def blob(name: str, media_type: str) -> dict[str, object]:
        member, digest = whole.getmember(name), Path(name).stem  # podman names blobs by their digest
        if digest not in known:
            known.add(digest)
            thin.addfile(_entry(f"blobs/sha256/{digest}", member.size), whole.extractfile(member))
        return {"mediaType": media_type, "digest": f"sha256:{digest}", "size": member.size}

    def document(body: object, name: str = "") -> dict[str, object]:
        data = json.dumps(body).encode()
        digest = hashlib.sha256(data).hexdigest()
        thin.addfile(_entry(name or f"blobs/sha256/{digest}", len(data)), io.BytesIO(data))
        return {"digest": f"sha256:{digest}", "size": len(data)}

    index = []
    for image in json.load(whole.extractfile("manifest.json") or io.BytesIO()):
        config, layers = blob(image["Config"], _CONFIG), [blob(name, _LAYER) for name in image["Layers"]]
        manifest = document({"schemaVersion": 2, "mediaType": _MANIFEST, "config": config, "layers": layers})
        for tag in image["RepoTags"]:
            index.append({"mediaType": _MANIFEST, **manifest, "annotations": {"io.containerd.image.name": tag}})
    document({"schemaVersion": 2, "manifests": index}, "index.json")
    document({"imageLayoutVersion": "1.0.0"}, "oci-layout")


def _entry(name: str, size: int) -> tarfile.TarInfo:
    entry = tarfile.TarInfo(name)
    entry.size = size
    return entry
