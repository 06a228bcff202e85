"""Packs the images that customers order into one archive, as `docker save` writes it: no registry is needed for them.

Called with busybox, the folder of the programs, and the archive to write.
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

# Name -> its program, and what its first page says.
IMAGES = {
    "localhost/persys-web:1": ("/bin/web", "persys-web 1"),
    "localhost/persys-web:2": ("/bin/web", "persys-web 2"),
    "localhost/persys-batch:1": ("/bin/batch", ""),
}
CREATED = "2026-01-01T00:00:00Z"  # always the same, so that the same content makes the same image


def packed(files: Mapping[str, bytes], applets: Iterable[str] = (), empty: Iterable[str] = ()) -> bytes:
    """An archive of these files with their folders, of links to busybox, and of empty folders."""
    folders = {*empty, *(str(folder) for name in files for folder in Path(name).parents)} - {"."}
    written = io.BytesIO()
    with tarfile.open(fileobj=written, mode="w") as archive:

        def add(name: str, kind: bytes, content: bytes = b"", link: str = "") -> None:
            entry = tarfile.TarInfo(name)
            entry.type, entry.size, entry.linkname, entry.mode = kind, len(content), link, 0o755
            archive.addfile(entry, io.BytesIO(content))

        for folder in sorted(folders):
            add(folder, tarfile.DIRTYPE)
        for name, content in sorted(files.items()):
            add(name, tarfile.REGTYPE, content)
        for applet in applets:
            add(f"bin/{applet}", tarfile.SYMTYPE, link="busybox")
    return written.getvalue()


def archive_of(busybox: Path, programs: Path) -> bytes:
    """Every image has two layers: the programs, which all share, and its first page."""
    listed = subprocess.run([busybox, "--list"], check=True, capture_output=True, text=True).stdout.split()
    files = {str(one.relative_to(programs)): one.read_bytes() for one in programs.rglob("*") if one.is_file()}
    shared = packed(files | {"bin/busybox": busybox.read_bytes()}, sorted(set(listed) - {"busybox"}), ["etc", "tmp"])
    contents: dict[str, bytes] = {}

    def kept(content: bytes, ending: str) -> str:
        name = f"{hashlib.sha256(content).hexdigest()}.{ending}"
        contents[name] = content
        return name

    manifest = []
    for name, (program, page) in IMAGES.items():
        layers = [kept(shared, "tar"), kept(packed({"www/index.html": f"{page}\n".encode()}), "tar")]
        description = {
            "architecture": {"x86_64": "amd64", "aarch64": "arm64"}[os.uname().machine],
            "os": "linux",
            "created": CREATED,
            "config": {"Cmd": [program], "Env": ["PATH=/bin"]},
            "rootfs": {"type": "layers", "diff_ids": [f"sha256:{one.removesuffix('.tar')}" for one in layers]},
            "history": [{"created": CREATED} for _ in layers],
        }
        config = kept(json.dumps(description).encode(), "json")
        manifest.append({"Config": config, "RepoTags": [name], "Layers": layers})
    return packed(contents | {"manifest.json": json.dumps(manifest).encode()})


if __name__ == "__main__":
    Path(sys.argv[3]).write_bytes(archive_of(Path(sys.argv[1]), Path(sys.argv[2])))
