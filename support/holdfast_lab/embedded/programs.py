"""Compiles programs from their Go modules: the optional ones, and a whole cluster on the compiled route."""

from __future__ import annotations

import shutil
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.locks import alone
from holdfast.base.progress import Steps
from holdfast.programs.cache import DIGITS, build_once, digest, keep_newest
from holdfast.programs.commands import CommandFailed
from holdfast_lab.embedded import go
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


@dataclass(frozen=True)
class Patch:
    """A text that is replaced in one file of a Go module before it is compiled."""

    module: str
    file: str
    old: str
    new: str


@dataclass(frozen=True)
class Program:
    """A program to build: package, seconds it usually takes on two cores, extra flags, folder below programs/."""

    name: str
    package: str
    usually_s: float
    link_flags: str = ""
    module: str = ""  # with one set of versions, so that what its programs share is compiled once; empty: the name
    patch: Patch | None = None
    tags: str = ""  # of Go, with commas: what is left out

    @property
    def source(self) -> Path:
        """The folder with the versions of everything that it consists of."""
        return HERE / "programs" / (self.module or self.name)


KUBE = Program("kube", "./kube", 440, link_flags=_KUBE_FLAGS, module="kubernetes")
COREDNS = Program("coredns", "./coredns", 10, module="kubernetes")
CONTOUR_MODULE = "github.com/projectcontour/contour"
# This one import keeps Contour from the libraries of this Kubernetes; older ones of its own take a minute to compile.
_TRACKER = Patch(
    CONTOUR_MODULE,
    "internal/contour/handler.go",
    "k8s.io/client-go/tools/cache/synctrack",
    "holdfast/kubernetes/synctrack",
)
# Half of Envoy's types is code that validates them, which Contour never calls.
CONTOUR = Program(
    "contour", f"{CONTOUR_MODULE}/cmd/contour", 20, module="kubernetes", patch=_TRACKER, tags="disable_pgv"
)
ALL = (KUBE, COREDNS, CONTOUR)
# Optional programs (see support/holdfast_lab/optional.py).
METRICS_SERVER = Program("metrics-server", "sigs.k8s.io/metrics-server/cmd/metrics-server", 150)
VEGETA = Program("vegeta", ".", 25)
JAEGER = Program("jaeger", "github.com/jaegertracing/jaeger/cmd/jaeger", 300)
OPERATORS = (Program("cnpg", "github.com/cloudnative-pg/cloudnative-pg/cmd/manager", 230),)  # set-ups need them
_DAPR = "github.com/dapr/dapr"
_COMPONENTS = Patch(_DAPR, "cmd/daprd/app/app.go", f"{_DAPR}/cmd/daprd/components", "holdfast/dapr/components")
DAPRD = Program("daprd", f"{_DAPR}/cmd/daprd", 240, module="dapr", patch=_COMPONENTS)


def key_of(program: Program) -> str:
    """Digest of everything from which a program is built."""
    return digest([program.source, program.package, program.link_flags])


def path_of(program: Program, folders: Folders) -> Path:
    """Where the built program lies, or will lie."""
    return folders.cache / "programs" / f"{program.name}-{key_of(program)}"


def are_built(folders: Folders) -> bool:
    """Whether all programs of a cluster are there."""
    return all(path_of(program, folders).exists() for program in ALL)


def download(program: Program, folders: Folders, steps: Steps) -> None:
    """Download the modules of a program. Raises Refusal that names the first one that cannot be had."""
    with _toolchain(program, folders, steps) as tool:
        _download(tool, steps)


def build(program: Program, folders: Folders, steps: Steps, architecture: str = "") -> Path:
    """Build one program unless it is there; refuses naming the missing module, or with the compiler's last words.

    `architecture` is that of the nodes on which it is to run, as Go calls it; empty: that of this host.
    """
    built = path_of(program, folders)
    target = built.with_name(f"{built.name}-{architecture}") if architecture else built
    if target.exists():
        return target
    with _toolchain(program, folders, steps) as tool:
        if not target.exists():  # another process may have built it meanwhile
            _download(tool, steps)
            with steps.step(f"compiling {program.name}", usually_s=program.usually_s):
                build_once(target, lambda unfinished: _compile(tool, [program], unfinished, architecture))
            _keep(program, target)
            go.forget(folders.cache)
    return target


def build_all(folders: Folders, steps: Steps) -> None:
    """Build what a cluster lacks of its programs in one go: one is linked while others compile. Refuses as `build`.

    Go's caches stay until Contour's manifests are taken from its module.
    """
    if are_built(folders):
        return
    made = folders.cache / "programs" / ".all"
    made.mkdir(parents=True, exist_ok=True)
    with _toolchain(KUBE, folders, steps) as tool:
        if missing := [program for program in ALL if not path_of(program, folders).exists()]:
            names, usually_s = ", ".join(one.name for one in missing), sum(one.usually_s for one in missing)
            with steps.step(f"compiling {names}", usually_s=usually_s):
                _compile(tool, missing, made)
        for program in missing:  # Go names each after its package
            _keep(program, (made / Path(program.package).name).rename(path_of(program, folders)))


def manifests_of(program: Program, module: str, path: str, folders: Folders) -> Path:
    """The file or folder of manifests that comes with the module of a program, kept beside the built program."""

    def copy(unfinished: Path) -> None:
        with _toolchain(program, folders, Steps()) as tool:
            found = tool.folder_of(module) / path
            shutil.copytree(found, unfinished) if found.is_dir() else shutil.copy(found, unfinished)
            go.forget(folders.cache)

    name = f"{program.name}-manifests-{digest([program.source / 'go.mod'])}"
    return build_once(folders.cache / "programs" / name, copy)


@contextmanager
def _toolchain(program: Program, folders: Folders, steps: Steps) -> Iterator[go.Go]:
    """Go for one caller at a time: a build takes all processors and half of the memory, and removes Go's caches."""
    name = program.source.name
    with alone(folders.cache / "programs" / ".go.lock"):
        try:
            yield go.Go.for_module(program.source, folders.cache, steps)
        except go.ModuleUnavailable as refused:
            raise Refusal(
                f"{name} cannot be built: the Go module proxy refuses {refused}.",
                f"Use a GOPROXY that serves it, or pin a served version in {program.source / 'go.mod'}.",
                ExitCode.BUILD_FAILED,
            ) from refused
        except CommandFailed as failed:
            advice = "the Go module proxy answers" if "download" in failed.command else "the disk has space"
            raise Refusal(
                f"{name} could not be built: {failed}.",
                f"Check that {advice}, then run the same command again: what was built stays.",
                ExitCode.BUILD_FAILED,
            ) from failed


def _download(tool: go.Go, steps: Steps) -> None:
    with steps.step(f"downloading the Go modules of {tool.source.name}", usually_s=20):
        tool.download()


def _compile(tool: go.Go, wanted: Sequence[Program], target: Path, architecture: str = "") -> None:
    """Programs of one source: into a folder, or a single one into a file."""
    for program in wanted:
        if patch := program.patch:  # in our own copy of the modules, which goes after the build
            file = tool.folder_of(patch.module) / patch.file
            patched = file.with_suffix(".patched")  # renamed, so that an interrupted build leaves no half of it
            patched.write_text(file.read_text().replace(patch.old, patch.new))
            patched.replace(file)
    # Without DWARF, compiling takes a sixth less time.
    flags = ["-trimpath", f"-p={go.COMPILERS}", "-gcflags=all=-dwarf=false"]
    flags += [",".join(["-tags=providerless", *(program.tags for program in wanted if program.tags)])]
    flags += [f"-gcflags={package}/...=-dwarf=false -l" for package in _SELDOM_RUN]
    flags += [" ".join(["-ldflags=-s -w", *(program.link_flags for program in wanted)])]
    tool.build(*flags, "-o", target, *(program.package for program in wanted), architecture=architecture)


def _keep(program: Program, built: Path) -> None:
    keep_newest(built, f"{program.name}-{'[0-9a-f]' * DIGITS}*")
