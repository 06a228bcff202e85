"""Builds what the node image takes from Go modules: two programs, and kind's own files and manifests."""

from __future__ import annotations

import re
import shutil
from pathlib import Path

from holdfast.base.progress import ProgressReporter
from holdfast.programs import go, go_build
from holdfast.programs.cache import build_once, digest

from ..layout import cache

_MODULE = Path(__file__).parent / "programs"
_PROGRAMS = (
    go_build.Program("local-path-provisioner", "github.com/rancher/local-path-provisioner", 100, _MODULE),
    go_build.Program("crictl", "sigs.k8s.io/cri-tools/cmd/crictl", 40, _MODULE),
)


def build(progress: ProgressReporter) -> Path:
    """Return a folder with the programs in `bin` and kind's source in `kind`, building it if it is not cached."""

    def build_into(folder: Path) -> None:
        (folder / "bin").mkdir(parents=True)
        with go_build.compiler(_PROGRAMS[0], cache(), progress) as toolchain:
            go_build.download(toolchain, progress)
            shutil.copytree(toolchain.folder_of("sigs.k8s.io/kind"), folder / "kind")
            seconds = sum(program.usually_s for program in _PROGRAMS)
            with progress.step("compiling local-path-provisioner and crictl", usually_s=seconds):
                go_build.compile_into(toolchain, _PROGRAMS, folder / "bin")
            go.remove_caches(cache())

    return build_once(cache() / "programs" / f"kind-{digest([_MODULE])}", build_into)


def node_image_constants(kind_source: Path) -> dict[str, str]:
    """Return the string constants of kind's node image builder, such as `defaultCNIManifest`, by name."""
    files = sorted((kind_source / "pkg" / "build" / "nodeimage").glob("const_*.go"))
    source = "".join(file.read_text() for file in files)
    constants = dict(re.findall(r'^const (\w+) = "(.*)"$', source, re.MULTILINE))
    source = re.sub(r"` \+ (\w+) \+ `", lambda name: constants[name[1]], source)
    return constants | dict(re.findall(r"^const (\w+) = `([^`]*)`", source, re.MULTILINE))
