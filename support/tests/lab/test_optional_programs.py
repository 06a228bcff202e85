"""When optional programs are built, and what still runs if one is unavailable. Uses real Go and a local proxy."""

import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from unittest.mock import MagicMock

import pytest

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.progress import ProgressReporter
from holdfast.clusters import load_generator
from holdfast.clusters.load_generator import VEGETA
from holdfast.profiles import load_profile
from holdfast.programs import conda, go
from holdfast.programs.optional import VARIABLE, needed_by
from holdfast.runner.needs import NeedsChecker
from holdfast.runner.tags import find
from holdfast_lab import OMITTED_PROGRAMS_ANNOTATION, OPTIONAL_PROGRAM_TAGS, bring_up, optional, programs, provision
from holdfast_lab.embedded import system_images
from holdfast_lab.folders import Folders
from holdfast_lab.hooks import LabHooks
from holdfast_lab.systems import SETUPS, ExampleSystem
from support.tests import pins
from support.tests.fakes.faults_fakes import node_object
from support.tests.marks import marks_tests
from support.tests.patience import HUNG_S

REFUSED = "github.com/tsenart/vegeta/v12"


@pytest.fixture(autouse=True)
def _nothing_added(tmp_path, monkeypatch):
    monkeypatch.setenv("HOLDFAST_CACHE", str(tmp_path / "cache"))
    monkeypatch.setenv(VARIABLE, "")


def add(name):
    built = programs.path_of(optional.PROGRAMS[name], Folders.for_current_user())
    built.parent.mkdir(parents=True, exist_ok=True)
    built.touch()


@pytest.fixture(scope="module")
@marks_tests("process")
def go_on_the_path(tmp_path_factory):
    """Fetched once, and not into the empty cache of each test."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("HOLDFAST_CACHE", str(cache := tmp_path_factory.mktemp("go")))
        found = go.Go.for_module(VEGETA.source, cache, ProgressReporter()).program
        patch.undo()
        patch.setenv("PATH", str(found.parent), prepend=":")
        yield


@pytest.fixture
def proxy(request, monkeypatch, go_on_the_path):
    """A Go module proxy that refuses one module at once, and keeps all others waiting until the test ends."""
    over, asked = threading.Event(), []

    class Page(BaseHTTPRequestHandler):
        def do_GET(self):
            asked.append(self.path)
            if REFUSED not in self.path and not over.wait(HUNG_S):
                over.set()
            self.send_error(getattr(request, "param", 403))

        def log_message(self, *_):
            pass

    class Server(ThreadingHTTPServer):
        request_queue_size = 128

        def handle_error(self, *_):
            pass  # Go has hung up

    with Server(("127.0.0.1", 0), Page) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        monkeypatch.setenv("GOPROXY", f"http://127.0.0.1:{server.server_port}/mirror")
        yield over, asked
        over.set()
        server.shutdown()


@pytest.mark.parametrize(
    ("proxy", "why"), [(403, "403 Forbidden"), (404, "404 Not Found"), (502, "502 Bad Gateway")], indirect=["proxy"]
)
def test_a_rejected_module_is_requested_once_and_reported_while_other_downloads_hang(proxy, why, capsys):
    (over, asked), cluster = proxy, MagicMock()
    cluster.list.return_value = [node_object("one") | {"metadata": {"labels": {"kubernetes.io/arch": "amd64"}}}]
    load_generator.build_if_needed([{"needs.load_generator"}], cluster, ProgressReporter())
    assert not over.is_set()
    assert f"the Go module proxy refuses {REFUSED}@v12.13.0 ({why})" in capsys.readouterr().err
    assert REFUSED in NeedsChecker(MagicMock(), MagicMock(), MagicMock()).why_unmet([find("needs.load_generator")])
    load_generator.build_if_needed([{"needs.load_generator"}], cluster, ProgressReporter())
    assert sum(REFUSED in path for path in asked) == 1


@pytest.mark.parametrize(
    ("proxies", "status", "final"),
    [
        ("https://a.test,direct", 403, True),
        ("https://a.test,direct", 404, False),
        ("https://a.test,off", 410, True),
        ("https://a.test|https://b.test", 403, False),
        ("https://b.test|https://me:secret@a.test/", 404, True),
        ("a.test", 404, True),
    ],
)
def test_a_module_is_not_given_up_while_go_has_another_source_for_it(proxies, status, final):
    assert go.is_final_rejection("https://a.test/example.org/module", status, proxies) is final


def test_the_pin_check_names_every_unavailable_module(proxy, tmp_path):
    proxy[0].set()
    source = pins.go_modules(VEGETA.source, "later", tmp_path)
    assert len(source.gone) == source.pins > 1
    assert [message for message in source.gone if message.startswith(f"{REFUSED}@v12.13.0: ") and "403" in message]


@pytest.mark.parametrize(
    ("profile", "words", "needed"),
    [
        ("jewelry-shop", ["--tags", "@smoke"], []),
        ("jewelry-shop", ["--tags", "@JS-602"], []),
        ("jewelry-shop", ["features/jewelry-shop/selling"], []),
        ("jewelry-shop", ["--tags", "@JS-851"], ["metrics-server"]),
        ("jewelry-shop", [], ["metrics-server", "vegeta"]),
        ("hello-dd", [], ["jaeger", "vegeta"]),
        ("bud-stack", ["--tags", "@smoke"], []),
        ("bud-stack", [], ["dapr"]),
    ],
)
def test_a_run_with_more_than_smoke_tests_fetches_what_its_scenarios_need(profile, words, needed):
    scenarios = provision.chosen_scenarios(words, [load_profile(profile)])
    assert needed_by(scenarios, {**OPTIONAL_PROGRAM_TAGS, "vegeta": "needs.load_generator"}) == needed


@pytest.mark.parametrize(("system", "name"), [("hello-dd", "jaeger"), ("bud-stack", "dapr")])
def test_a_system_is_deployed_without_a_program_until_it_is_added(system, name):
    def delivered():
        with ExampleSystem(system).with_variants() as folder:
            taken_out = f"without/{name}" in (folder / "kustomization.yaml").read_text()
        image_sets = system_images.of_system(ExampleSystem(system).folder, ProgressReporter())
        return not taken_out, f"common-{name}" in [images.name for images in image_sets]

    assert delivered() == (False, False)
    add(name)
    assert delivered() == (True, True)


def test_an_omitted_workload_is_not_awaited():
    assert "Deployment/trace-store" not in ExampleSystem("hello-dd").awaited_objects
    add("jaeger")
    assert "Deployment/trace-store" in ExampleSystem("hello-dd").awaited_objects


@pytest.mark.parametrize(
    ("profile", "tag", "name"), [("hello-dd", "needs.traces", "jaeger"), ("bud-stack", "needs.own.dapr", "dapr")]
)
def test_a_scenario_is_skipped_with_the_command_that_adds_its_program(profile, tag, name):
    cluster = MagicMock()
    needs = NeedsChecker(cluster, MagicMock(), load_profile(profile))
    cluster.get.return_value = {"metadata": {}}
    assert needs.why_unmet([find(tag)]) == ""
    cluster.get.return_value = {"metadata": {"annotations": {OMITTED_PROGRAMS_ANNOTATION: name}}}
    assert f"`holdfast up --add {name}`" in needs.why_unmet([find(tag)])


def test_a_setup_whose_program_is_unavailable_is_skipped_and_the_others_run(proxy, monkeypatch):
    monkeypatch.setattr(conda.Environment, "is_installed", lambda _: True)
    proxy[0].set()
    cnpg, patroni = ExampleSystem("cnpg", SETUPS), ExampleSystem("patroni", SETUPS)
    assert bring_up.deployable_systems([cnpg, patroni], ProgressReporter()) == [patroni]
    assert "cnpg cannot be built: the Go module proxy refuses" in LabHooks(MagicMock()).why_not_deployed("cnpg")
    assert LabHooks(MagicMock()).why_not_deployed("patroni") == ""
    with pytest.raises(Refusal, match="proxy refuses") as refused:
        bring_up.deployable_systems([cnpg], ProgressReporter())
    assert refused.value.exit_code == ExitCode.BUILD_FAILED


@pytest.mark.parametrize("added", [False, True])
def test_the_cnpg_setup_has_an_archive_only_with_seaweedfs(monkeypatch, added):
    monkeypatch.setattr(conda.Environment, "is_installed", lambda _: added)
    cnpg = ExampleSystem("cnpg", SETUPS)
    assert (cnpg.required_programs, "Backup/first" in cnpg.awaited_objects, not cnpg.omitted_components) == (
        ["cnpg"],
        added,
        added,
    )
