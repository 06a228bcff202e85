"""Packs the workloads' images into one archive in the format of `docker save`, so that they need no registry.

Usage: pack_workloads.py BUSYBOX PROGRAMS_FOLDER OUTPUT_ARCHIVE
"""

import hashlib
import io
import json
import os
import subprocess
import sys
import tarfile
from collections.abc import Iterable, Mapping
from pathlib import Path

# Image name -> (command, text of its index page).
IMAGES = {
    "localhost/persys-web:1": ("/bin/web", "persys-web 1"),
    "localhost/persys-web:2": ("/bin/web", "persys-web 2"),
    "localhost/persys-batch:1": ("/bin/batch", ""),
}
CREATED = "2026-01-01T00:00:00Z"  # always the same, so that the same content makes the same image


def packed(files: Mapping[str, bytes], applets: Iterable[str] = (), empty_folders: Iterable[str] = ()) -> bytes:
    """Return a tar archive with these files and their folders, a symlink to busybox per applet, and empty folders."""
    folders = set(empty_folders)
    for name in files:
        folders.update(str(parent) for parent in Path(name).parents)
    folders.discard(".")
    buffer = io.BytesIO()
    with tarfile.open(fileobj=buffer, mode="w") as archive:

        def add_entry(name: str, kind: bytes, content: bytes = b"", link: str = "") -> None:
            entry = tarfile.TarInfo(name)
            entry.type, entry.size, entry.linkname, entry.mode = kind, len(content), link, 0o755
            archive.addfile(entry, io.BytesIO(content))

        for folder in sorted(folders):
            add_entry(folder, tarfile.DIRTYPE)
        for name, content in sorted(files.items()):
            add_entry(name, tarfile.REGTYPE, content)
        for applet in applets:
            add_entry(f"bin/{applet}", tarfile.SYMTYPE, link="busybox")
    return buffer.getvalue()


def archive_of(busybox: Path, programs: Path) -> bytes:
    """Return an archive of all images. Each has two layers: the shared programs, and its own index page."""
    applets = subprocess.run([busybox, "--list"], check=True, capture_output=True, text=True).stdout.split()
    files = {str(path.relative_to(programs)): path.read_bytes() for path in programs.rglob("*") if path.is_file()}
    shared = packed(files | {"bin/busybox": busybox.read_bytes()}, sorted(set(applets) - {"busybox"}), ["etc", "tmp"])
    contents: dict[str, bytes] = {}

    def add_blob(content: bytes, extension: str) -> str:
        """Add content to the archive under its SHA-256 digest, and return the file name."""
        name = f"{hashlib.sha256(content).hexdigest()}.{extension}"
        contents[name] = content
        return name

    manifest = []
    for name, (program, page) in IMAGES.items():
        layers = [add_blob(shared, "tar"), add_blob(packed({"www/index.html": f"{page}\n".encode()}), "tar")]
        description = {
            "architecture": {"x86_64": "amd64", "aarch64": "arm64"}[os.uname().machine],
            "os": "linux",
            "created": CREATED,
            "config": {"Cmd": [program], "Env": ["PATH=/bin"]},
            "rootfs": {"type": "layers", "diff_ids": [f"sha256:{layer.removesuffix('.tar')}" for layer in layers]},
            "history": [{"created": CREATED} for _ in layers],
        }
        config = add_blob(json.dumps(description).encode(), "json")
        manifest.append({"Config": config, "RepoTags": [name], "Layers": layers})
    return packed(contents | {"manifest.json": json.dumps(manifest).encode()})


if __name__ == "__main__":
    Path(sys.argv[3]).write_bytes(archive_of(Path(sys.argv[1]), Path(sys.argv[2])))
