"""Compiles a Go program from pinned modules, once: the result is cached under a digest of its source."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.locks import exclusive_lock
from holdfast.base.progress import ProgressReporter
from holdfast.programs import go
from holdfast.programs.cache import DIGITS, build_once, digest, keep_newest
from holdfast.programs.commands import CommandFailed
from holdfast.programs.toolchain import HOST_ARCHITECTURE


@dataclass(frozen=True)
class Patch:
    """A text that is replaced in one file of a Go module before it is compiled."""

    module: str
    file: str
    old: str
    new: str


@dataclass(frozen=True)
class Program:
    """A Go program to build."""

    name: str
    package: str
    usually_s: float  # on two cores
    source: Path  # the folder of the Go module that pins all its dependencies
    link_flags: str = ""
    patch: Patch | None = None
    tags: str = ""  # comma-separated Go build tags, used to leave features out
    seldom_run: Sequence[str] = ()  # packages that are compiled without inlining
    optimized: bool = True  # False saves a quarter of the compile time
    runs_in_container: bool = True  # and is therefore built for Linux, whatever the host runs


def cache_key(program: Program) -> str:
    """Return a program's cache key: a digest of its source, package and linker flags."""
    return digest([program.source, program.package, program.link_flags])


def path_of(program: Program, cache: Path) -> Path:
    """Return the path of a program's binary in the cache, which may not be built yet."""
    return cache / "programs" / f"{program.name}-{cache_key(program)}"


def build(program: Program, cache: Path, progress: ProgressReporter, architecture: str = "") -> Path:
    """Build a Go program unless it is cached, and return its path. Raises Refusal if the download or build fails.

    `architecture` is a GOARCH value, and defaults to that of this host. After a build, the program's oldest builds and
    Go's caches are deleted.
    """
    built = path_of(program, cache)
    target = built if architecture in ("", HOST_ARCHITECTURE) else built.with_name(f"{built.name}-{architecture}")
    if target.exists():
        return target
    with compiler(program, cache, progress) as toolchain:
        if not target.exists():  # another process may have built it meanwhile
            download(toolchain, progress)
            with progress.step(f"compiling {program.name}", usually_s=program.usually_s):
                build_once(target, lambda unfinished: compile_into(toolchain, [program], unfinished, architecture))
            prune_old_builds(program, target)
            go.remove_caches(cache)
    return target


@contextmanager
def compiler(program: Program, cache: Path, progress: ProgressReporter) -> Iterator[go.Go]:
    """Yield the Go toolchain under a host-wide lock, and turn build errors into a Refusal.

    Only one build may run at a time, because it uses all CPUs and half of the memory, and clears Go's caches.
    """
    name = program.source.name
    with exclusive_lock(cache / "programs" / ".go.lock"):
        try:
            yield go.Go.for_module(program.source, cache, progress)
        except go.ModuleUnavailable as refused:
            raise Refusal(
                f"{name} cannot be built: the Go module proxy refuses {refused}.",
                f"Use a GOPROXY that serves it, or pin a served version in {program.source / 'go.mod'}.",
                ExitCode.BUILD_FAILED,
            ) from refused
        except CommandFailed as failed:
            advice = "the Go module proxy is reachable" if "download" in failed.command else "the disk has space"
            raise Refusal(
                f"{name} could not be built: {failed}.",
                f"Check that {advice}, then run the same command again. Finished builds are kept.",
                ExitCode.BUILD_FAILED,
            ) from failed


def download(toolchain: go.Go, progress: ProgressReporter) -> None:
    """Download the pinned Go modules, showing progress."""
    with progress.step(f"downloading the Go modules of {toolchain.source.name}", usually_s=20):
        toolchain.download()


def compile_into(toolchain: go.Go, programs: Sequence[Program], target: Path, architecture: str = "") -> None:
    """Apply the programs' patches to their dependencies, and compile the programs, which must share one module.

    `target` is the output file for a single program, or the output folder for several.
    """
    for program in programs:
        if patch := program.patch:  # in holdfast's own module cache, which is deleted after the build
            file = toolchain.folder_of(patch.module) / patch.file
            patched = file.with_suffix(".patched")  # renamed, so that an interrupted build leaves no partial file
            patched.write_text(file.read_text().replace(patch.old, patch.new))
            patched.replace(file)
    build_tags = ["providerless", *(program.tags for program in programs if program.tags)]
    link_flags = ["-s", "-w", *(program.link_flags for program in programs)]
    # Without DWARF, compiling takes a sixth less time.
    compiler_flags = "-dwarf=false" if programs[0].optimized else "-dwarf=false -N -l"
    flags = ["-trimpath", f"-p={go.COMPILERS}", f"-gcflags=all={compiler_flags}", "-tags=" + ",".join(build_tags)]
    for package in programs[0].seldom_run:
        flags.append(f"-gcflags={package}/...=-dwarf=false -l")  # -l turns inlining off
    flags.append("-ldflags=" + " ".join(link_flags))
    packages = [program.package for program in programs]
    system = "linux" if programs[0].runs_in_container else ""
    toolchain.build(*flags, "-o", target, *packages, system=system, architecture=architecture)


def prune_old_builds(program: Program, built: Path) -> None:
    """Delete old cached builds of a program, keeping `built` and the newest others."""
    keep_newest(built, f"{program.name}-{'[0-9a-f]' * DIGITS}*")
