"""The embedded platform's programs are built once, and the compiler's caches are removed afterwards."""

from __future__ import annotations

from pathlib import Path
from subprocess import CompletedProcess

import pytest

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.progress import ProgressReporter
from holdfast.programs import go as golang
from holdfast.programs import toolchain
from holdfast.programs.commands import CommandFailed
from holdfast_lab import programs
from holdfast_lab.folders import Folders

HANDLER = "module/internal/contour/handler.go"


@pytest.fixture
def folders(tmp_path: Path) -> Folders:
    return Folders(cache=tmp_path / "cache", state=tmp_path / "state")


@pytest.fixture
def go(monkeypatch: pytest.MonkeyPatch, tmp_path: Path, folders: Folders) -> list[str]:
    """Stands in for Go: notes its commands, fills its caches and writes what was asked for."""
    asked: list[str] = []
    (tmp_path / "module/examples").mkdir(parents=True)
    (tmp_path / HANDLER).parent.mkdir(parents=True)
    (tmp_path / HANDLER).write_text('import "k8s.io/client-go/tools/cache/synctrack"')

    def run(words: list[object], **_: object) -> CompletedProcess[str]:
        asked.append(" ".join(map(str, words[1:])))
        for name in ("go-build", "go-mod"):
            (folders.cache / name).mkdir(parents=True, exist_ok=True)
        if "build" in words:
            target, *packages = (Path(str(word)) for word in words[words.index("-o") + 1 :])
            for file in [target / package.name for package in packages] if target.is_dir() else [target]:
                file.touch()
        return CompletedProcess([], 0, f"{tmp_path / 'module'}\n", "")

    monkeypatch.setattr(golang, "run", run)
    monkeypatch.setattr(golang.Go, "download", lambda _: None)
    monkeypatch.setattr(toolchain, "find", lambda *_: tmp_path / "go")
    return asked


def build(folders: Folders) -> list[Path]:
    """All that a cluster needs, as `up` does it."""
    programs.build_all(folders, ProgressReporter())
    built = [programs.build(program, folders, ProgressReporter()) for program in programs.ALL]
    return [*built, programs.manifests_of(programs.CONTOUR, "contour", "examples", folders)]


def left(folders: Folders) -> set[str]:
    return {path.name for path in folders.cache.glob("[!.]*")}


def test_programs_share_a_build_cache_and_only_the_binaries_are_kept(go: list[str], folders: Folders) -> None:
    programs.build_all(folders, ProgressReporter())
    assert left(folders) == {"programs", "go-build", "go-mod"}, "Contour's manifests are still to be taken"
    build(folders)
    assert left(folders) == {"programs"}
    programs.build(programs.JAEGER, folders, ProgressReporter())
    assert left(folders) == {"programs"}


def test_all_programs_of_a_cluster_have_one_set_of_versions(go: list[str], folders: Folders, tmp_path: Path) -> None:
    (source,) = {program.source for program in programs.ALL}
    build(folders)
    assert (tmp_path / HANDLER).read_text() == 'import "holdfast/kubernetes/synctrack"'
    assert sum(words.startswith("build") for words in go) == 1
    assert (source / "synctrack").is_dir()


def test_no_compiler_is_needed_for_what_is_built(
    go: list[str], folders: Folders, monkeypatch: pytest.MonkeyPatch
) -> None:
    built = build(folders)
    go.clear()
    monkeypatch.setattr(toolchain, "find", lambda *_: pytest.fail("Go was looked for"))
    assert build(folders) == built
    assert go == []


def test_a_failed_build_resumes_where_it_stopped(
    go: list[str], folders: Folders, monkeypatch: pytest.MonkeyPatch
) -> None:
    def run(*_: object, **__: object) -> None:
        for name in ("go-build", "go-mod"):
            (folders.cache / name).mkdir()
        raise CommandFailed(["go"], 1, "no space left")

    monkeypatch.setattr(golang, "run", run)
    with pytest.raises(Refusal, match="no space left") as refused:
        build(folders)
    assert refused.value.exit_code == ExitCode.BUILD_FAILED
    assert left(folders) == {"programs", "go-build", "go-mod"}
    assert not programs.are_built(folders)
