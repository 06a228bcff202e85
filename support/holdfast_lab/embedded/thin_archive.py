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
    """Yield the file name of a temporary copy of `archive` without the layers that the containerd `store` has.

    The copy is in the archive's folder. If the store is empty, the archive's own name is yielded.
    """
    existing_digests = {blob.name for blob in (store / BLOBS).glob("*")}
    if not existing_digests:
        yield archive.name
        return
    with tempfile.NamedTemporaryFile(dir=archive.parent, prefix=".thin-") as file:
        with tarfile.open(archive) as source, tarfile.open(file.name, "w") as thin:
            _convert(source, thin, existing_digests)
        yield Path(file.name).name


def _convert(source: tarfile.TarFile, thin: tarfile.TarFile, existing_digests: Set[str]) -> None:
    """Convert the docker-archive `source` into the OCI layout `thin`, leaving out the blobs that already exist."""
    available = set(existing_digests)

    def add_blob(name: str, media_type: str) -> dict[str, object]:
        """Copy a blob to the new archive unless it is already available, and return its OCI descriptor."""
        member, digest = source.getmember(name), Path(name).stem  # podman names blobs by their digest
        if digest not in available:
            available.add(digest)
            thin.addfile(_tar_entry(f"blobs/sha256/{digest}", member.size), source.extractfile(member))
        return {"mediaType": media_type, "digest": f"sha256:{digest}", "size": member.size}

    def add_json(body: object, name: str = "") -> dict[str, object]:
        """Write JSON to the new archive, as the file `name` or else as a blob. Return its digest and size."""
        data = json.dumps(body).encode()
        digest = hashlib.sha256(data).hexdigest()
        thin.addfile(_tar_entry(name or f"blobs/sha256/{digest}", len(data)), io.BytesIO(data))
        return {"digest": f"sha256:{digest}", "size": len(data)}

    index = []
    for image in json.load(source.extractfile("manifest.json") or io.BytesIO()):
        config, layers = add_blob(image["Config"], _CONFIG), [add_blob(name, _LAYER) for name in image["Layers"]]
        manifest = add_json({"schemaVersion": 2, "mediaType": _MANIFEST, "config": config, "layers": layers})
        for tag in image["RepoTags"]:
            index.append({"mediaType": _MANIFEST, **manifest, "annotations": {"io.containerd.image.name": tag}})
    add_json({"schemaVersion": 2, "manifests": index}, "index.json")
    add_json({"imageLayoutVersion": "1.0.0"}, "oci-layout")


def _tar_entry(name: str, size: int) -> tarfile.TarInfo:
    entry = tarfile.TarInfo(name)
    entry.size = size
    return entry
