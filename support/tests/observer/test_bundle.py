"""A run sends a new agent its code, and a plugin's client with it."""

from __future__ import annotations

import base64
import contextlib
import json
import sys
from http.server import BaseHTTPRequestHandler
from importlib.metadata import EntryPoint, version
from types import SimpleNamespace

import pytest

from holdfast.base.errors import Refusal
from holdfast.commands import profile_commands
from holdfast.commands.test.plugins import plugin_packages
from holdfast.observer import agents, bundle, distributions
from holdfast.observer.agent import TOKEN_HEADER
from holdfast.observer.distributions import PodPython
from holdfast.observer.in_cluster import ClusterObserver
from holdfast.observer.install import NotInstalled
from holdfast.observer.instances import SharedWorkload
from holdfast.observer.observer import ObserverError
from holdfast.observer.placement import Placement
from holdfast.observer.plan import ProbePlan, StoreProbe
from holdfast.profiles.observer import ObserverSection
from holdfast.profiles.stores import KINDS
from support.tests.fakes.certificates import running_http_server
from support.tests.fakes.kubelet_fake import _Forwarding, forwarding_api_server
from support.tests.observer.pod import TOKEN, container, write_files

# `requests` blocks, and has dependencies with a data file (certifi) and optional native parts (charset-normalizer).
QUERIES = """
import importlib.metadata, os, time
import requests

def get(question, within):
    text, cas = requests.get(question["url"], timeout=within).text, os.path.getsize(requests.certs.where())
    return {"text": text, "version": importlib.metadata.version("requests"), "cas": cas}

QUERIES = {"get": get, "hang": lambda *_: time.sleep(600), "defect": lambda *_: 1 / 0}
"""
PROBE = """
import asyncio
from holdfast.observer.agent.probes import LedgerProbe
from holdfast.observer.agent.result import Result
from .queries import get

class PROBE(LedgerProbe):
    def __init__(self, spec):
        super().__init__(spec, 60)
        self.spec = spec

    async def attempt(self, seq):
        return Result("ok", answered_by=(await asyncio.to_thread(get, self.spec, 60))["text"])
"""
TOYS = [SimpleNamespace(section=lambda key: key == "toy", web={}, stores={})]  # profiles


class Hello(BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.end_headers()
        self.wfile.write(b"hello")

    def log_message(self, *_):
        """Quiet."""


def forget():
    bundle._bundle.cache_clear()
    distributions.find_distribution.cache_clear()


@pytest.fixture
def install(tmp_path, monkeypatch):
    """Installs a distribution with these lines of metadata and these files."""

    def installed(name, *lines, files=None):
        info = f"{name}-1.0.dist-info"
        texts = {f"{info}/METADATA": "\n".join([f"Name: {name}", "Version: 1.0", *lines]), f"{name}.py": ""}
        texts |= files or {}
        texts[f"{info}/RECORD"] = "\n".join(f"{path},," for path in texts)
        monkeypatch.syspath_prepend(write_files({path: text.encode() for path, text in texts.items()}, tmp_path / name))
        forget()

    yield installed
    forget()


@pytest.fixture
def toy(install, monkeypatch):
    """Installs a kind of store that requires these packages."""

    def installed(*requires, queries=QUERIES):
        kind = f"import types\nKIND = types.SimpleNamespace(requires={requires})"
        files = {
            "__init__": "raise_in_the_pod = __import__('pytest')",
            "kind": kind,
            "probe": PROBE,
            "queries": queries,
        }
        install("toy", files={f"toy_store/{name}.py": text for name, text in files.items()})
        monkeypatch.setitem(KINDS._points, "toy", EntryPoint("toy", "toy_store.kind:KIND", "holdfast.stores"))

    yield installed
    for module in ("toy_store", "toy_store.kind"):
        sys.modules.pop(module, None)


@contextlib.contextmanager
def observing(folder, monkeypatch, profiles=TOYS):
    monkeypatch.setattr(_Forwarding, "timeout", 120)  # seconds: on a busy machine the imports take long
    with container(folder, profiles) as port, forwarding_api_server(port, folder, TOKEN) as ways:
        running = agents.Agents(
            SharedWorkload(ways.cluster, "daemonsets", "observer"), Placement([], {}), {"one"}, [], 1
        )
        monkeypatch.setattr(agents, "install", lambda *_, **__: running)
        yield ClusterObserver(ways.cluster, "run", profiles), ways


@pytest.mark.process
def test_a_plugin_brings_its_client_and_keeps_it_over_a_restart(toy, tmp_path, monkeypatch):
    toy("requests")
    with running_http_server(Hello, None) as port:
        page = {"url": f"http://127.0.0.1:{port}/"}
        with observing(tmp_path, monkeypatch) as (observer, _):
            answer = observer.ask_store("toy", "get", page, within=60)  # as of a pod that was replaced during a run
            assert (answer["error"], answer["text"], answer["version"]) == ("", "hello", version("requests"))
            assert answer["cas"] > 100_000
            assert not list((tmp_path / "volume").rglob("*.so"))
            assert observer.ask_store("toy", "hang", {}, within=0.01)["error"] == "timed out"
            with pytest.raises(ObserverError, match="ZeroDivisionError"):
                observer.ask_store("toy", "defect", {})
            with pytest.raises(ObserverError, match="available queries: get, hang, defect"):
                observer.ask_store("toy", "put", {})
        with observing(tmp_path, monkeypatch) as (observer, ways):
            ways.proxy = False  # this one passes on only JSON, and a journal is none
            observer.ensure(ObserverSection(), 1)
            assert ways.taken == ["forward"], "nothing is sent again"
            run = observer.start(ProbePlan([StoreProbe("toy_store.probe", "w", 5, "l", page | {"own_process": 1})], 60))
            while b'"outcome"' not in (lines := run.agent.lines(run.name, 0, 60)):
                assert b'"end"' not in lines
            assert b'"hello"' in lines


@pytest.mark.process
def test_a_client_that_needs_native_code_is_reported_with_a_remedy(toy, tmp_path, monkeypatch):
    toy("pydantic-core", queries="import pydantic_core")
    with observing(tmp_path, monkeypatch) as (observer, ways):
        ways.proxy = False  # the bundle goes by port-forward, too
        for _ in ("cold", "warm"):
            with pytest.raises(NotInstalled, match=r"pydantic_core\._pydantic_core.* List a pure-Python client"):
                observer.ensure(ObserverSection(), 1)
        assert "127.0.0.1" in observer.ask_dns("127.0.0.1", within=60)


@pytest.mark.process
def test_the_bootstrap_rejects_other_code_and_accepts_the_janitors_stop(tmp_path, monkeypatch):
    other = distributions.zip_files({"holdfast/__init__.py": b""})
    piece = {"archive": "a", "number": 0, "of": 1, "data": base64.b64encode(other).decode()}
    with observing(tmp_path, monkeypatch, ()) as (observer, ways):

        def post(path, body, token=TOKEN):
            status, answer = ways.cluster.proxy("holdfast", "one", 8088, "POST", path, body, 60, {TOKEN_HEADER: token})
            return status, json.loads(answer)

        assert post("bundle", piece, "wrong")[0] == 401
        assert "not the one that this observer was installed for" in post("bundle", piece)[1]["error"]
        assert post("bundle", {**piece, "data": "AAAA"})[0] == post("bundle", {})[0] == 400
        assert post("stop", {"of": "dead"}) == (200, {"stopped": 0, "left": []})
        monkeypatch.setattr(bundle, "_ALWAYS", ("h2",))
        with pytest.raises(ObserverError, match="another version of holdfast"):
            observer.ask_dns("127.0.0.1")
    assert not list((tmp_path / "volume").iterdir())


def test_only_different_packages_need_a_separate_observer(toy, install):
    def name(profiles):
        return agents.workload_for(profiles).name_for(ObserverSection())

    toy("client")
    assert name([SimpleNamespace(section=lambda key: key in ("postgres", "redis"))]) == name([])
    with pytest.raises(Refusal, match=r"needs the package client, .* lacks it. .*pip install 'client'"):
        name(TOYS)
    install("client")
    first = name(TOYS)
    install("client", files={"bin/client": "#!/suite/python"})  # as in the pod of --in-cluster
    assert name(TOYS) == first
    install("client", files={"client.py": "patched = True"})
    assert len({name([]), first, name(TOYS)}) == 3


def test_a_missing_client_is_noticed_without_a_cluster(toy, install, monkeypatch):
    monkeypatch.setenv("HOLDFAST_PROFILE", "notes")
    monkeypatch.setattr(profile_commands, "load_profile", lambda _: TOYS[0])
    toy("client")
    with pytest.raises(Refusal, match="pip install 'client'"):
        profile_commands.check(print, offline=True)
    install("client")
    assert profile_commands.check(print, offline=True) == 0


def test_markers_are_read_for_the_pod(install):
    def names(requirement, *pythons):
        return {
            found.name
            for found in distributions.require_distributions([requirement], pythons or distributions.ANY_PYTHON)
        }

    needs = ["newer; python_version >= '3.14'", "arm; platform_machine == 'aarch64'", "mac; sys_platform == 'darwin'"]
    install("client", "Requires-Python: >=3.12", *(f"Requires-Dist: {line}" for line in [*needs, "fast; extra == 'c'"]))
    install("newer", "Requires-Dist: client")
    install("fast")
    assert names("client") == {"client", "newer"}
    assert names("client[c]", PodPython("3.12.1", "x86_64")) == {"client", "fast"}
    for requirement, python, sentence in [
        ("client", PodPython("3.12.1", "aarch64"), "needs the package arm"),
        ("client", PodPython("3.11.2", "x86_64"), "needs Python >=3.12, and the observer's image has 3.11.2"),
        ("client>=2", PodPython("3.12.1", "x86_64"), "has version 1.0"),
        ("a client", PodPython("3.12.1", "x86_64"), "is not a valid package requirement"),
    ]:
        with pytest.raises(Refusal, match=sentence):
            names(requirement, python)


def test_the_runner_pod_gets_local_plugins_and_native_packages_from_an_index(install):
    needs = ["holdfast", "pure", "native", "private", "backport; python_version < '3.12'"]
    points = {"plugin-1.0.dist-info/entry_points.txt": "[holdfast.systems]\nmine = plugin:SYSTEM"}
    install("plugin", *(f"Requires-Dist: {line}" for line in needs), files=points)
    install("pure")
    install("native", files={"native.abi3.so": ""})
    sent = plugin_packages([], PodPython("3.11.2", "aarch64"))
    assert {"plugin.py", *points, "pure.py", "holdfast_etcd"} <= sent.files.keys()
    assert any("holdfast.stores" in str(text) for path, text in sent.files.items() if path.startswith("holdfast_etcd-"))
    assert sent.to_fetch == ["backport", "native==1.0"]


@pytest.mark.parametrize("origin", ['"dir_info": {"editable": true}', '"dir_info": {}'], ids=["editable", "native"])
def test_a_private_package_is_never_looked_up_in_an_index(install, origin):
    points = {"plugin-1.0.dist-info/entry_points.txt": "[holdfast.systems]\nmine = plugin:SYSTEM"}
    install("plugin", "Requires-Dist: own", files=points)
    install("own", files={"own.abi3.so": "", "own-1.0.dist-info/direct_url.json": f"{{{origin}}}"})
    with pytest.raises(Refusal, match="The package own cannot be sent to the runner pod"):
        plugin_packages([], PodPython("3.11.2", "x86_64"))


@pytest.mark.parametrize("top_level", [{}, {"system-1.0.dist-info/top_level.txt": "system\nother\n"}])
def test_a_package_of_the_operating_system_is_sent_without_a_list_of_its_files(install, tmp_path, top_level):
    install("system", files={"other/__init__.py": "", "other/__pycache__/a.pyc": "", "stranger.py": "", **top_level})
    (tmp_path / "system/system-1.0.dist-info/RECORD").unlink()
    sent = {"system.py", "system-1.0.dist-info/METADATA", *(["other/__init__.py"] if top_level else [])}
    assert distributions.pure_files(distributions.require_distributions(["system"])).keys() == sent
