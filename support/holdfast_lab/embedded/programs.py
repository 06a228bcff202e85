"""The lab's Go programs: the optional ones, and a whole cluster on the compiled route."""

from __future__ import annotations

import shutil
from pathlib import Path
from typing import Any

from holdfast.base.progress import Steps
from holdfast.programs import go, go_build
from holdfast.programs.cache import build_once, digest
from holdfast.programs.go_build import Patch
from holdfast.programs.go_build import Program as Program
from holdfast.programs.go_build import key_of as key_of
from holdfast_lab.embedded.layout import HERE, Folders

KUBERNETES = "v1.36.3"

_VERSION = "k8s.io/component-base/version"
_KUBE_FLAGS = f"-X {_VERSION}.gitVersion={KUBERNETES} -X {_VERSION}.gitMajor=1 -X {_VERSION}.gitMinor=36"
# Packages that are compiled without inlining, which shortens their build. A cluster spends little time in them:
# what reads, stores and serves its objects is not among them.
_SELDOM_RUN = (
    *(f"k8s.io/client-go/{part}" for part in ("applyconfigurations", "informers", "kubernetes", "listers")),
    *("k8s.io/kubernetes", "k8s.io/kubectl", "sigs.k8s.io/kustomize", "sigs.k8s.io/controller-runtime"),
    *("github.com/envoyproxy", "github.com/projectcontour", "github.com/cloudnative-pg"),
)


def _program(name: str, package: str, usually_s: float, module: str = "", **more: Any) -> Program:
    """`module` is its folder below programs/, if not its name. What the programs of one share is compiled once."""
    return Program(name, package, usually_s, HERE / "programs" / (module or name), seldom_run=_SELDOM_RUN, **more)


KUBE = _program("kube", "./kube", 440, link_flags=_KUBE_FLAGS, module="kubernetes")
COREDNS = _program("coredns", "./coredns", 10, module="kubernetes")
CONTOUR_MODULE = "github.com/projectcontour/contour"
# This one import keeps Contour from the libraries of this Kubernetes; older ones of its own take a minute to compile.
_TRACKER = Patch(
    CONTOUR_MODULE,
    "internal/contour/handler.go",
    "k8s.io/client-go/tools/cache/synctrack",
    "holdfast/kubernetes/synctrack",
)
# Half of Envoy's types is code that validates them, which Contour never calls.
CONTOUR = _program(
    "contour", f"{CONTOUR_MODULE}/cmd/contour", 20, module="kubernetes", patch=_TRACKER, tags="disable_pgv"
)
ALL = (KUBE, COREDNS, CONTOUR)
# Optional programs (see support/holdfast_lab/optional.py).
METRICS_SERVER = _program("metrics-server", "sigs.k8s.io/metrics-server/cmd/metrics-server", 150)
JAEGER = _program("jaeger", "github.com/jaegertracing/jaeger/cmd/jaeger", 300)
OPERATORS = (_program("cnpg", "github.com/cloudnative-pg/cloudnative-pg/cmd/manager", 230),)  # set-ups need them
_DAPR = "github.com/dapr/dapr"
_COMPONENTS = Patch(_DAPR, "cmd/daprd/app/app.go", f"{_DAPR}/cmd/daprd/components", "holdfast/dapr/components")
DAPRD = _program("daprd", f"{_DAPR}/cmd/daprd", 240, module="dapr", patch=_COMPONENTS)


def path_of(program: Program, folders: Folders) -> Path:
    """Where the built program lies, or will lie."""
    return go_build.path_of(program, folders.cache)


def are_built(folders: Folders) -> bool:
    """Whether all programs of a cluster are there."""
    return all(path_of(program, folders).exists() for program in ALL)


def download(program: Program, folders: Folders, steps: Steps) -> None:
    """Download the modules of a program. Raises Refusal that names the first one that cannot be had."""
    with go_build.compiler(program, folders.cache, steps) as tool:
        go_build.download(tool, steps)


def build(program: Program, folders: Folders, steps: Steps) -> Path:
    """Builds one program for this host unless it is there. Raises Refusal."""
    return go_build.build(program, folders.cache, steps)


def build_all(folders: Folders, steps: Steps) -> None:
    """Build what a cluster lacks of its programs in one go: one is linked while others compile. Refuses as `build`.

    Go's caches stay until Contour's manifests are taken from its module.
    """
    if are_built(folders):
        return
    made = folders.cache / "programs" / ".all"
    made.mkdir(parents=True, exist_ok=True)
    with go_build.compiler(KUBE, folders.cache, steps) as tool:
        if missing := [program for program in ALL if not path_of(program, folders).exists()]:
            names, usually_s = ", ".join(one.name for one in missing), sum(one.usually_s for one in missing)
            with steps.step(f"compiling {names}", usually_s=usually_s):
                go_build.compile_into(tool, missing, made)
        for program in missing:  # Go names each after its package
            go_build.keep(program, (made / Path(program.package).name).rename(path_of(program, folders)))


def manifests_of(program: Program, module: str, path: str, folders: Folders) -> Path:
    """The file or folder of manifests that comes with the module of a program, kept beside the built program."""

    def copy(unfinished: Path) -> None:
        with go_build.compiler(program, folders.cache, Steps()) as tool:
            found = tool.folder_of(module) / path
            shutil.copytree(found, unfinished) if found.is_dir() else shutil.copy(found, unfinished)
            go.forget(folders.cache)

    name = f"{program.name}-manifests-{digest([program.source / 'go.mod'])}"
    return build_once(folders.cache / "programs" / name, copy)
