"""Which route a cluster takes, and where Go and Node come from."""

import json
from dataclasses import replace

import pytest

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.progress import ProgressReporter
from holdfast.programs import conda, toolchain
from holdfast_lab.embedded import host, images, platform_images, routes
from holdfast_lab.embedded.compiled import Compiled
from holdfast_lab.embedded.platform import EmbeddedProvider
from holdfast_lab.embedded.prebuilt import Prebuilt
from holdfast_lab.folders import Folders

# Stands in for micromamba: makes the prefix that follows --prefix.
CONDA = 'while [ "$1" != --prefix ]; do shift; done; /bin/mkdir -p "$2/bin"'
NO_CONDA_FORGE = "echo 'nothing provides requested traefik >=3.7' >&2; exit 1"


@pytest.fixture
def folders(tmp_path):
    return Folders(tmp_path / "cache", tmp_path / "state")


@pytest.fixture(autouse=True)
def on_path(tmp_path, monkeypatch):
    """A PATH with nothing but the scripts that a test puts there."""
    (tmp_path / "bin").mkdir()
    monkeypatch.setenv("PATH", str(tmp_path / "bin"))
    monkeypatch.setenv("HOLDFAST_CACHE", str(tmp_path / "cache"))
    monkeypatch.delenv(routes.VARIABLE, raising=False)

    def put(name, script):
        (tmp_path / "bin" / name).write_text(f"#!/bin/sh\n{script}\n")
        (tmp_path / "bin" / name).chmod(0o755)
        return tmp_path / "bin" / name

    return put


def tried(folders, kept=""):
    said = []
    return [route.name for route in routes.candidates(kept, folders, said.append)], said


@pytest.mark.parametrize("client", conda.CLIENTS)
def test_prebuilt_programs_come_first_with_any_conda_client(folders, on_path, client):
    on_path(client, CONDA)
    assert tried(folders) == (["prebuilt", "compiled"], [])


def test_without_a_conda_client_a_message_announces_compiling(folders):
    names, (line,) = tried(folders)
    assert names == ["compiled"]
    assert "the PATH has no micromamba, mamba or conda: Kubernetes is compiled" in line


@pytest.mark.process
def test_prebuilt_programs_in_the_cache_need_no_client(folders, on_path):
    client = on_path("micromamba", CONDA)
    Prebuilt(folders).download(ProgressReporter())
    client.unlink()
    assert tried(folders) == (["prebuilt", "compiled"], [])


def test_an_existing_cluster_ignores_the_requested_route(folders, on_path, monkeypatch):
    on_path("micromamba", CONDA)
    assert tried(folders, kept="compiled") == (["compiled"], [])
    monkeypatch.setenv(routes.VARIABLE, "compiled")
    assert tried(folders) == (["compiled"], [])
    names, (line,) = tried(folders, kept="prebuilt")
    assert names == ["prebuilt"]
    assert "until `holdfast down`" in line


def test_a_cluster_without_a_recorded_route_counts_as_compiled(folders):
    folders.state.mkdir()
    folders.cluster_file.write_text(json.dumps({"nodes": 3, "root": "/r", "made_of": "1", "complete": True}))
    assert EmbeddedProvider(folders).route.name == "compiled"


def test_an_unknown_route_is_refused(folders, monkeypatch):
    monkeypatch.setenv(routes.VARIABLE, "conda")
    with pytest.raises(Refusal, match="prebuilt, compiled") as refused:
        tried(folders)
    assert refused.value.exit_code == ExitCode.USAGE


@pytest.fixture
def prepare(folders, monkeypatch):
    """Tries both routes; Debian's packages, Go and the images stand ready."""
    monkeypatch.setattr(host, "missing_packages", list)
    monkeypatch.setattr(images, "base_archive", lambda *_: None)
    monkeypatch.setattr(host, "require_disk", lambda *_, **__: None)
    monkeypatch.setattr(platform_images, "_archive", lambda *_: None)
    for step in ("download", "build"):
        monkeypatch.setattr(Compiled, step, lambda *_: None)
    return lambda *meanwhile: platform_images.prepare(
        list(routes.all_routes(folders).values()), folders, ProgressReporter(), *meanwhile
    )


def refuse(sentence):
    def step(*_):
        raise Refusal(sentence, "", ExitCode.BUILD_FAILED)

    return step


@pytest.mark.process
def test_when_conda_forge_fails_the_cluster_is_compiled(prepare, on_path, folders, capsys):
    on_path("micromamba", NO_CONDA_FORGE)
    assert prepare().name == "compiled"
    assert "nothing provides requested traefik >=3.7. Falling back to the compiled route." in capsys.readouterr().err
    assert not Prebuilt(folders).is_cached()


@pytest.mark.process
def test_when_the_prebuilt_images_fail_the_cluster_is_compiled(prepare, on_path, monkeypatch):
    on_path("micromamba", CONDA)
    assert prepare().name == "prebuilt"
    monkeypatch.setattr(Prebuilt, "build", refuse("No etcd."))
    assert prepare().name == "compiled"


@pytest.mark.process
def test_when_both_routes_fail_no_image_is_built_first(prepare, on_path, monkeypatch):
    on_path("micromamba", NO_CONDA_FORGE)
    monkeypatch.setattr(Compiled, "download", refuse("The proxy refuses contour."))
    built = []
    with pytest.raises(Refusal, match="refuses contour"):
        prepare(lambda: built.append("images"))
    assert built == []


@pytest.fixture
def tool(tmp_path):
    (tmp_path / "packaged").touch()
    return replace(toolchain.go("1.26.4"), in_extra=str(tmp_path / "packaged"))


@pytest.mark.process
@pytest.mark.parametrize(
    ("go", "client", "source"),
    [
        ("1.26.4", CONDA, "bin/go"),
        ("1.26.10", CONDA, "bin/go"),
        ("1.26.3", CONDA, "cache/conda"),
        ("", CONDA, "cache/conda"),
        ("1.9", NO_CONDA_FORGE, "packaged"),
        ("", "", "packaged"),
    ],
)
def test_a_tool_comes_from_the_path_then_conda_forge_then_the_extra(on_path, tool, tmp_path, go, client, source):
    if go:
        on_path("go", f"echo go version go{go} linux/amd64")
    if client:
        on_path("mamba", client)
    assert toolchain.find(tool, ProgressReporter()).is_relative_to(tmp_path / source)


@pytest.mark.process
def test_a_node_on_the_path_is_used_only_if_it_has_npm(on_path, tool, tmp_path):
    node = replace(toolchain.NODE, in_extra=tool.in_extra)
    on_path("node", "echo v26.0.0")
    assert toolchain.find(node, ProgressReporter()) == tmp_path / "packaged"
    on_path("npm", "true")
    assert toolchain.find(node, ProgressReporter()) == tmp_path / "bin/node"
