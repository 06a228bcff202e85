"""Every command uses the same cluster, however it was chosen, and says which one."""

from __future__ import annotations

import json
import os
import signal
import subprocess
import sys
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from functools import cache
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from threading import Thread
from typing import Any
from unittest.mock import patch

import pytest
import yaml

from holdfast import cli, profiles
from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.ownership import MANAGED
from holdfast.base.paths import shipped_dir
from holdfast.clusters import choice
from holdfast.clusters.base import HostPrerequisite
from holdfast.commands.test import run
from holdfast.facts import folders
from holdfast.kube.kubeconfig import read
from holdfast.profiles import files, load_profile
from holdfast.runner import lifecycle
from holdfast.runner.reading import selection
from holdfast_lab import commands, delivery, hooks, kubectl, provision, systems
from holdfast_lab.docker.provider import DockerProvider
from holdfast_lab.embedded.platform import EmbeddedProvider
from support.tests.runner.test_parallel import PARALLEL, behave, project


class _Api(BaseHTTPRequestHandler):
    """An empty cluster in which everything is allowed."""

    def do_GET(self) -> None:
        self.server.asked.append(self.path)  # type: ignore[attr-defined]
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        metadata = {"labels": MANAGED} if "/namespaces/holdfast/" in self.path else {}
        body = json.dumps({"items": [], "metadata": metadata, "status": {"allowed": True}, "gitVersion": "v1"}).encode()
        self.send_response(404 if "/namespaces/jewelry-shop" in self.path else 200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    do_POST = do_GET  # noqa: N815 (the server's name for it)

    def log_message(self, *_: Any) -> None:
        """Says nothing."""


@dataclass(frozen=True)
class Stub:
    """A cluster with one context in one file."""

    context: str
    server: str
    asked: list[str]

    def write(self, file: Path, *, current: bool = True) -> None:
        file.parent.mkdir(parents=True, exist_ok=True)
        body = {
            "contexts": [{"name": self.context, "context": {"cluster": self.context, "user": ""}}],
            "clusters": [{"name": self.context, "cluster": {"server": self.server}}],
            "current-context": self.context if current else "",
        }
        file.write_text(yaml.safe_dump(body))


def _stub(context: str) -> Iterator[Stub]:
    with ThreadingHTTPServer(("127.0.0.1", 0), _Api) as server:
        server.asked = []  # type: ignore[attr-defined]
        Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        yield Stub(context, f"http://127.0.0.1:{server.server_port}", server.asked)  # type: ignore[attr-defined]
        server.shutdown()


@pytest.fixture(scope="module")
def far() -> Iterator[Stub]:
    yield from _stub("far")


@pytest.fixture(scope="module")
def own() -> Iterator[Stub]:
    yield from _stub("holdfast")


@pytest.fixture
def home(tmp_path: Path, own: Stub, far: Stub) -> Iterator[Path]:
    """A home with the project's own cluster and a kubeconfig for another one; no variable chooses any of them."""
    own.write(tmp_path / "state/kubeconfig")
    far.write(tmp_path / "far")
    shipped = (shipped_dir() / "support/holdfast_examples/jewelry_shop/profile.yaml").read_text()
    (tmp_path / "shop.yaml").write_text(shipped.replace("cluster: {", "cluster: {context: far, "))
    (tmp_path / "folder").mkdir()
    before, terminated = Path.cwd(), signal.getsignal(signal.SIGTERM)
    own.asked.clear()
    far.asked.clear()
    with (
        patch.dict(os.environ),
        patch.object(DockerProvider, "doctor", lambda _: [HostPrerequisite("docker", False, "")]),
    ):
        for name in [name for name in os.environ if name.startswith(("HOLDFAST_", "KUBE"))]:
            del os.environ[name]
        os.environ |= {"HOME": str(tmp_path), "HOLDFAST_STATE": str(tmp_path / "state")}
        os.chdir(tmp_path / "folder")
        yield tmp_path
    os.chdir(before)
    signal.signal(signal.SIGTERM, terminated)


OWN_FILE = "../state/kubeconfig"
WAYS = {
    "nothing": ({}, "holdfast"),
    "a file": ({"HOLDFAST_KUBECONFIG": "../far"}, "far"),
    "a file in the home folder": ({"HOLDFAST_KUBECONFIG": "~/far"}, "far"),
    "the file of the own one": ({"HOLDFAST_KUBECONFIG": OWN_FILE, "KUBECONFIG": "../far"}, "holdfast"),
    "KUBECONFIG": ({"KUBECONFIG": "../far"}, "far"),
    "KUBECONFIG in the home folder": ({"KUBECONFIG": "~/far"}, "far"),
    "two files": ({"KUBECONFIG": f"../far:{OWN_FILE}"}, "far"),
    "two files the other way round": ({"KUBECONFIG": f"{OWN_FILE}:../far"}, "holdfast"),
    "a file that does not exist before one that does": ({"KUBECONFIG": "../none:../far"}, "far"),
    "a context": ({"KUBECONFIG": f"{OWN_FILE}:../far", "HOLDFAST_CONTEXT": "far"}, "far"),
    "the context of the own one": ({"KUBECONFIG": "../far", "HOLDFAST_CONTEXT": "holdfast"}, "holdfast"),
    "the profile": ({"KUBECONFIG": f"{OWN_FILE}:../far", "HOLDFAST_PROFILE": "../shop.yaml"}, "far"),
    "the profile in the home folder": ({"KUBECONFIG": "../far", "HOLDFAST_PROFILE": "~/shop.yaml"}, "far"),
    "a context before the profile": (
        {"KUBECONFIG": "../far", "HOLDFAST_PROFILE": "../shop.yaml", "HOLDFAST_CONTEXT": "holdfast"},
        "holdfast",
    ),
    "the platform": ({"KUBECONFIG": "../far", "HOLDFAST_PLATFORM": "embedded"}, "holdfast"),
    "the platform before the profile": (
        {"KUBECONFIG": "../far", "HOLDFAST_PROFILE": "../shop.yaml", "HOLDFAST_PLATFORM": "embedded"},
        "holdfast",
    ),
}


_READ_ONCE = cache(files.read)  # a profile is long
# These parse every shipped feature anew in each working directory.
_CHECKED_ONCE, _FOLDERS_ONCE = cache(selection.validate_arguments), cache(hooks._selected_feature_folders)


def _behave() -> int:
    try:
        lifecycle.start_run([], None)
    except Refusal as refusal:  # the stubs have no shop
        sys.stderr.write(f"{refusal}\n")
        return refusal.exit_code
    return 0


def _child(arguments: Any, environment: dict[str, str]) -> int:
    """Stands in for the child of `test` and `prove`: it runs in another folder."""
    os.chdir(shipped_dir())
    sys.stdout.write(f"{choice.choose_cluster()}\n")
    return ExitCode.NOTHING_RUN


def _become(program: Path, words: list[str], environment: dict[str, str]) -> int:
    """Stands in for kubectl: says which cluster it would ask."""
    files = [Path(file) for file in environment["KUBECONFIG"].split(":")]
    access = read(files).resolve_context(words[words.index("--context") + 1])
    sys.stdout.write(f"context {access.context} at {access.cluster['server']}\n")
    return 0


COMMANDS: dict[str, Callable[[], int]] = {
    "behave": _behave,
    "prove": lambda: cli.main(["prove", "none"]),
    **{word: lambda word=word: cli.main([word]) for word in ("status", "doctor", "halt", "kubectl", "test")},  # type: ignore[misc]
}


@pytest.mark.parametrize("way", WAYS)
@pytest.mark.parametrize(
    "command", [pytest.param(name, marks=pytest.mark.servers) if name == "test" else name for name in COMMANDS]
)  # `holdfast test` starts kubectl
def test_every_command_uses_and_names_the_chosen_cluster(
    command: str,
    way: str,
    home: Path,
    own: Stub,
    far: Stub,
    capfd: pytest.CaptureFixture[str],
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(profiles, "read", _READ_ONCE)
    monkeypatch.setattr(selection, "validate_arguments", lambda words: _CHECKED_ONCE(tuple(words)))
    monkeypatch.setattr(hooks, "_selected_feature_folders", lambda words: _FOLDERS_ONCE(tuple(words)))
    monkeypatch.setattr(run, "behave", _child)
    monkeypatch.setattr(run.report, "install", lambda: None)
    monkeypatch.setattr(folders, "new_run_dir", lambda _: home)
    monkeypatch.setattr(EmbeddedProvider, "up", lambda *_: None)
    monkeypatch.setattr(delivery, "deploy", lambda *_: None)
    monkeypatch.setattr(provision, "add_programs", lambda *_: None)
    monkeypatch.setattr(kubectl, "program", lambda _: Path("kubectl"))
    monkeypatch.setattr(os, "execve", _become)
    variables, expected = WAYS[way]
    os.environ |= variables
    COMMANDS[command]()
    output = "".join(capfd.readouterr())
    right, wrong = (far, own) if expected == "far" else (own, far)
    assert f"context {right.context} at {right.server}" in output
    assert wrong.server not in output
    assert wrong.asked == []
    if command in ("behave", "halt"):
        assert right.asked


@pytest.mark.parametrize("file", ["~/shop.yaml", "../shop.yaml"])
def test_rbac_permissions_follow_the_chosen_profile(file: str, home: Path, capsys: pytest.CaptureFixture[str]) -> None:
    text = (home / "shop.yaml").read_text()
    (home / "shop.yaml").write_text(text.replace("namespace: jewelry-shop", "namespace: our-shop"))
    assert cli.main(["rights", "--profile", file]) == ExitCode.OK
    assert "namespace: our-shop" in capsys.readouterr().out


def test_only_the_nodes_of_a_lab_cluster_can_be_powered_off(home: Path, own: Stub) -> None:
    own.write(home / "copy")
    for file, platform in {"far": "existing", "copy": "embedded", "state/kubeconfig": "embedded"}.items():
        os.environ["KUBECONFIG"] = str(home / file)
        found = choice.choose_cluster().platform
        assert (found.name, found.node_faults is None) == (platform, platform == "existing")
    os.environ["HOLDFAST_PLATFORM"] = "existing"
    assert choice.choose_cluster().platform.node_faults is None, "whoever says so wants them left alone"
    assert choice.choose_cluster().reason == "it is the current context of KUBECONFIG", "that variable names no context"


def test_the_choice_survives_a_change_of_the_current_context(home: Path, own: Stub, far: Stub) -> None:
    announcements: list[str] = []
    os.environ["KUBECONFIG"] = str(home / "mine")
    far.write(home / "mine")
    first = choice.choose_and_export(announcements.append)
    mine = yaml.safe_load((home / "mine").read_text())
    (home / "mine").write_text(yaml.safe_dump({**mine, "current-context": "other"}))
    assert str(choice.choose_and_export(announcements.append)) == str(first)
    assert announcements == [f"Cluster: context far at {far.server}, because KUBECONFIG says so"]


@pytest.mark.parametrize(
    ("named", "living", "tested"),
    [
        ("", {"jewelry-shop": "a", "hello-dd": "b", "two-rooms": "c"}, ["hello-dd", "jewelry-shop"]),
        ("", {}, ["jewelry-shop"]),
        ("jewelry-shop, ../shop.yaml", {"hello-dd": "b"}, ["jewelry-shop", "shop.yaml"]),
    ],
)
def test_the_deployed_examples_are_tested_unless_a_profile_is_named(
    home: Path, monkeypatch: pytest.MonkeyPatch, named: str, living: dict[str, str], tested: list[str]
) -> None:
    monkeypatch.setattr(systems, "deployed_namespaces", lambda _: living)
    monkeypatch.setattr(choice, "known_profiles", lambda: ["hello-dd", "jewelry-shop"])
    monkeypatch.setattr(choice, "load_profile", lambda _: load_profile("jewelry-shop"))
    monkeypatch.setattr(choice.ClusterChoice, "connect", lambda *_: None)
    monkeypatch.setenv("HOLDFAST_PROFILE", named)
    found = choice.choose_profiles(choice.choose_cluster())
    assert [Path(name).name for name in found] == tested
    assert list(choice.choose_profiles(choice.choose_cluster())) == list(found), "for children, too"


def test_somebody_elses_cluster_is_not_tested_with_the_example_shops_profile(
    home: Path, far: Stub, capsys: pytest.CaptureFixture[str]
) -> None:
    os.environ["KUBECONFIG"] = str(home / "far")
    with patch("holdfast.base.paths.clone_dir", lambda: None):
        assert cli.main(["test"]) == ExitCode.USAGE
    assert "There is no profile that says what to test in the context far" in capsys.readouterr().err
    assert not [path for path in far.asked if "jewelry-shop" in path]


def test_uninstall_without_a_profile_leaves_the_example_shops_namespace_alone(home: Path, far: Stub) -> None:
    os.environ["KUBECONFIG"] = str(home / "far")
    with patch("holdfast.commands.uninstall.command.uninstall", return_value=ExitCode.OK) as uninstall:
        assert cli.main(["uninstall"]) == ExitCode.OK
    assert uninstall.call_args.args[2] == []
    assert not [path for path in far.asked if "jewelry-shop" in path]


def test_profiles_of_several_clusters_are_refused(home: Path) -> None:
    text = (home / "shop.yaml").read_text()
    (home / "other.yaml").write_text(text.replace("context: far", "context: holdfast"))
    os.environ["HOLDFAST_PROFILE"] = "../shop.yaml,../other.yaml"
    with pytest.raises(Refusal, match="several clusters"):
        choice.choose_cluster()


_SOMEBODY_SWITCHES = """
import os
from pathlib import Path
from holdfast.clusters import choice
def before_all(context):
    with open(os.environ["DIARY"], "a") as diary:
        diary.write(choice.choose_and_export(print).context + "\\n")
    Path(os.environ["NOW"]).write_text("current-context: holdfast")
"""


@pytest.mark.process
def test_a_later_worker_uses_the_same_cluster_as_the_first(home: Path, far: Stub) -> None:
    now, diary = home / "now", home / "diary"
    now.write_text("current-context: far")
    os.environ["KUBECONFIG"] = f"{now}:{home / 'far'}:{home / 'state/kubeconfig'}"
    tags = {"a": "@disruptive", "b": "@disruptive"}
    place = project(home, {"a": "the process dies", "b": "the process dies"}, tags)
    (place / "environment.py").write_text(_SOMEBODY_SWITCHES)
    ran = behave(place, home, PARALLEL, "features", DIARY=str(diary), NOW=str(now))
    assert ran.text.count(f"Cluster: context far at {far.server}") == 1, ran.text
    assert diary.read_text() == "far\nfar\n", ran.text


def test_halt_names_the_cluster_that_it_used(home: Path, far: Stub, capsys: pytest.CaptureFixture[str]) -> None:
    assert cli.main(["halt", "--kubeconfig", "../far", "--context", "far"]) == ExitCode.OK
    assert capsys.readouterr().out == f"no fault is active in context far at {far.server}\n"


@pytest.mark.parametrize("words", [["--context", "far", "status"], ["status", "--context=far"]])
def test_options_choose_as_variables_do(
    words: list[str], home: Path, far: Stub, capsys: pytest.CaptureFixture[str]
) -> None:
    os.environ["KUBECONFIG"] = f"{OWN_FILE}:../far"
    assert cli.main(words) == ExitCode.OK
    assert f"context far at {far.server}, because --context or HOLDFAST_CONTEXT says so" in capsys.readouterr().out


@pytest.mark.parametrize(
    ("variables", "code", "expected"),
    [
        ({"HOLDFAST_KUBECONFIG": "../none"}, ExitCode.NO_PLATFORM, "no Kubernetes configuration at"),
        (
            {"HOLDFAST_CONTEXT": "moon", "KUBECONFIG": "../far"},
            ExitCode.WRONG_CONTEXT,
            "HOLDFAST_CONTEXT: far, holdfast.",
        ),
        ({"HOLDFAST_PLATFORM": "moon"}, ExitCode.USAGE, "kind, k3d, embedded, existing"),
        ({"HOLDFAST_PLATFORM": "embedded", "HOLDFAST_KUBECONFIG": "../far"}, ExitCode.USAGE, "another cluster"),
    ],
)
def test_an_invalid_choice_is_rejected(variables: dict[str, str], code: ExitCode, expected: str, home: Path) -> None:
    os.environ |= variables
    with pytest.raises(Refusal, match=expected) as refusal:
        choice.choose_cluster()
    assert refusal.value.exit_code == code


def test_without_a_current_context_the_lab_cluster_is_used_or_one_must_be_named(home: Path, far: Stub) -> None:
    far.write(home / ".kube/config", current=False)
    assert choice.choose_cluster().context == "holdfast"
    (home / "state/kubeconfig").unlink()
    with pytest.raises(Refusal, match=r"No context is current .* HOLDFAST_CONTEXT: far"):
        choice.choose_cluster()
    os.environ["HOLDFAST_CONTEXT"] = "far"
    assert choice.choose_cluster().server == far.server


def test_without_any_cluster_the_one_that_up_creates_is_chosen(home: Path) -> None:
    (home / "state/kubeconfig").unlink()
    where = choice.choose_cluster()
    assert (where.platform.name, where.server) == ("embedded", "")
    os.environ |= where.variables
    assert str(choice.choose_cluster()) == str(where)


def test_the_pods_service_account_is_used_only_on_request(home: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(choice, "_POD_ACCOUNT", home / "far")
    os.environ["KUBERNETES_SERVICE_HOST"] = "192.0.2.1"
    assert choice.choose_cluster().context == "holdfast"
    os.environ["HOLDFAST_PLATFORM"] = "existing"
    assert (choice.choose_cluster().files, choice.choose_cluster().server) == ([], "https://192.0.2.1")
    os.environ["HOLDFAST_KUBECONFIG"] = str(home / "none")
    with pytest.raises(Refusal, match="no Kubernetes configuration"):
        choice.choose_cluster()


def test_up_and_down_use_the_lab_cluster_and_up_names_the_one_for_other_commands(home: Path, far: Stub) -> None:
    far.write(home / ".kube/config")
    own = commands.local_platform()
    assert own.name == "embedded"
    assert commands.other_cluster_warning(own) == (
        f"Other commands use another cluster (context far at {far.server}, because ~/.kube/config says so). "
        "Set HOLDFAST_PLATFORM=embedded to use this one."
    )
    far.write(home / ".kube/config", current=False)
    (home / "state/kubeconfig").unlink()
    assert commands.other_cluster_warning(own) == "", "it is the one that is about to be made"
    os.environ["HOLDFAST_PLATFORM"] = "embedded"
    assert commands.other_cluster_warning(own) == ""
    os.environ["HOLDFAST_PLATFORM"] = "existing"
    with pytest.raises(Refusal, match="only creates and removes its own local clusters"):
        commands.local_platform()


def test_doctor_exits_with_the_code_of_the_missing_prerequisite(home: Path, capsys: pytest.CaptureFixture[str]) -> None:
    """Credentials that are not accepted are no missing cluster."""
    os.environ |= {"HOLDFAST_KUBECONFIG": str(home / "far")}
    text = (home / "far").read_text().replace("users: []", "")
    body = yaml.safe_load(text) | {"users": [{"name": "me", "user": {"token": "cut off"}}]}
    body["contexts"][0]["context"]["user"] = "me"
    (home / "far").write_text(yaml.safe_dump(body))
    assert cli.main(["doctor"]) == ExitCode.MISSING_RIGHT
    assert "has invalid characters" in capsys.readouterr().out


@pytest.mark.process
def test_a_closed_output_pipe_causes_no_stack_trace(home: Path) -> None:
    reading, writing = os.pipe()
    os.close(reading)
    ended = subprocess.run(
        [sys.executable, "-m", "holdfast.cli", "status"], stdout=writing, stderr=subprocess.PIPE, text=True, check=False
    )
    os.close(writing)
    assert (ended.returncode, ended.stderr) == (ExitCode.UNREAD, "")
