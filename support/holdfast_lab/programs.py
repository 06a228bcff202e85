"""Builds the lab's Go programs: the optional ones, and Kubernetes itself when it is compiled from source."""

from __future__ import annotations

import shutil
from pathlib import Path
from typing import Any

from holdfast.base.progress import ProgressReporter
from holdfast.programs import go, go_build
from holdfast.programs.cache import build_once, digest, mark_if_new
from holdfast.programs.go_build import Patch
from holdfast.programs.go_build import Program as Program
from holdfast.programs.go_build import cache_key as cache_key
from holdfast_lab.folders import Folders

_SOURCES = Path(__file__).resolve().with_name("programs")
KUBERNETES = "v1.36.3"

_VERSION = "k8s.io/component-base/version"
_KUBE_FLAGS = f"-X {_VERSION}.gitVersion={KUBERNETES} -X {_VERSION}.gitMajor=1 -X {_VERSION}.gitMinor=36"
# Packages that are compiled without inlining, which shortens the build. A cluster spends little time in them:
# they do not include the code that reads, stores and serves API objects.
_SELDOM_RUN = (
    *(f"k8s.io/client-go/{part}" for part in ("applyconfigurations", "informers", "kubernetes", "listers")),
    *("k8s.io/kubernetes", "k8s.io/kubectl", "sigs.k8s.io/kustomize", "sigs.k8s.io/controller-runtime"),
    *("github.com/envoyproxy", "github.com/projectcontour", "github.com/cloudnative-pg"),
)


def _program(name: str, package: str, usually_s: float, module: str = "", **options: Any) -> Program:
    """Define a Go program to build. `module` is its folder under programs/, and defaults to `name`.

    Programs in the same module compile their shared dependencies only once.
    """
    return Program(name, package, usually_s, _SOURCES / (module or name), seldom_run=_SELDOM_RUN, **options)


KUBE = _program("kube", "./kube", 440, link_flags=_KUBE_FLAGS, module="kubernetes")
COREDNS = _program("coredns", "./coredns", 10, module="kubernetes")
CONTOUR_MODULE = "github.com/projectcontour/contour"
# Only this import stops Contour from sharing this Kubernetes version's libraries. Older ones add a minute of compiling.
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
# For a cluster in Docker, if the host lacks them.
KIND = _program("kind", "sigs.k8s.io/kind", 30, optimized=False, runs_in_container=False)
KUBECTL = _program(
    "kubectl",
    "k8s.io/kubernetes/cmd/kubectl",
    150,
    module="kubernetes",
    link_flags=_KUBE_FLAGS,
    runs_in_container=False,
)
# Optional programs (see support/holdfast_lab/optional.py).
METRICS_SERVER = _program("metrics-server", "sigs.k8s.io/metrics-server/cmd/metrics-server", 150)
JAEGER = _program("jaeger", "github.com/jaegertracing/jaeger/cmd/jaeger", 300)
OPERATORS = (_program("cnpg", "github.com/cloudnative-pg/cloudnative-pg/cmd/manager", 230),)  # set-ups need them
_DAPR = "github.com/dapr/dapr"
_COMPONENTS = Patch(_DAPR, "cmd/daprd/app/app.go", f"{_DAPR}/cmd/daprd/components", "holdfast/dapr/components")
DAPRD = _program("daprd", f"{_DAPR}/cmd/daprd", 240, module="dapr", patch=_COMPONENTS)


def path_of(program: Program, folders: Folders) -> Path:
    """Return the path of a program's binary in the cache, whether or not it has been built yet."""
    return go_build.path_of(program, folders.cache)


def are_built(folders: Folders) -> bool:
    """Return whether Kubernetes, CoreDNS and Contour have all been compiled."""
    return all(path_of(program, folders).exists() for program in ALL)


def download(program: Program, folders: Folders, steps: ProgressReporter) -> None:
    """Download a program's Go modules. Raises a Refusal that names the first unavailable module."""
    with go_build.compiler(program, folders.cache, steps) as tool:
        go_build.download(tool, steps)


def build(program: Program, folders: Folders, steps: ProgressReporter) -> Path:
    """Compile a program for this host unless it is cached, and return its path. Raises Refusal on failure."""
    return go_build.build(program, folders.cache, steps)


def build_all(folders: Folders, steps: ProgressReporter) -> None:
    """Compile whichever of Kubernetes, CoreDNS and Contour are not cached. Raises Refusal on failure.

    A single build lets Go link one program while it compiles the others. Go's caches are kept, because Contour's
    manifests still have to be copied from its module.
    """
    if are_built(folders):
        return
    output_dir = folders.cache / "programs" / ".all"
    mark_if_new(output_dir)
    output_dir.mkdir(parents=True, exist_ok=True)
    with go_build.compiler(KUBE, folders.cache, steps) as tool:
        if missing := [program for program in ALL if not path_of(program, folders).exists()]:
            names = ", ".join(program.name for program in missing)
            usually_s = sum(program.usually_s for program in missing)
            with steps.step(f"compiling {names}", usually_s=usually_s):
                go_build.compile_into(tool, missing, output_dir)
        for program in missing:  # Go names each after its package
            mark_if_new(path_of(program, folders))
            go_build.prune_old_builds(
                program, (output_dir / Path(program.package).name).rename(path_of(program, folders))
            )


def manifests_of(program: Program, module: str, path: str, folders: Folders) -> Path:
    """Copy the manifests at `path` in a Go module to the cache if necessary, and return the cached file or folder."""

    def copy(unfinished: Path) -> None:
        with go_build.compiler(program, folders.cache, ProgressReporter()) as tool:
            source = tool.folder_of(module) / path
            if source.is_dir():
                shutil.copytree(source, unfinished)
            else:
                shutil.copy(source, unfinished)
            go.remove_caches(folders.cache)

    name = f"{program.name}-manifests-{digest([program.source / 'go.mod'])}"
    return build_once(folders.cache / "programs" / name, copy)
