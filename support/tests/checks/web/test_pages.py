"""Which response counts as the website's page, with real servers, and that every backend gets requests."""

from __future__ import annotations

import asyncio
from collections.abc import Mapping
from http.server import BaseHTTPRequestHandler
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

import pytest

from holdfast.base.errors import Unknown
from holdfast.base.hosts import with_port
from holdfast.checks.web import ingress_nodes
from holdfast.kube import Json
from holdfast.observer.agent.queries import run_query
from holdfast.observer.observer import HttpAnswer
from holdfast.observer.plan import HttpProbe
from support.tests.checks.web.test_any_website import SPACE, Home, world_of
from support.tests.explained import raises_explained
from support.tests.fakes.certificates import issue, running_http_server
from support.tests.fakes.observers_fakes import LOOPBACKS

HOST = "notes.example.org"
SITE = """
promises: [web]
cluster: {namespace: home}
workloads:
  front: {deployment: front, replicas: 2, port: 8000}
  server: {deployment: notes, replicas: 2, port: 8000}
web:
  notes: {workloads: [front, server], %s}
"""


def pages(answers: Mapping[str, tuple[int, str]]) -> type[BaseHTTPRequestHandler]:
    """A server that answers each path with a status and a Location; any other with 404."""

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            status, location = answers.get(self.path, (404, ""))
            self.send_response(status)
            self.send_header("Location", location)
            self.end_headers()

        def log_message(self, *_: object) -> None:
            """Quiet."""

    return Handler


def really(url: str, *, headers: Mapping[str, str], **_: Any) -> HttpAnswer:
    assert urlsplit(url).hostname in ("127.0.0.1", "::1")
    response = asyncio.run(run_query({"kind": "http", "url": url, "headers": headers}))
    return HttpAnswer(response["status"], response["headers"], response["text"], 0.0, response["error"])


def system_of(folder: Path, site: str, home: Home | None = None) -> Any:
    """Its observer makes real requests, and keeps the plan of each run in `plans`."""
    system: Any = world_of(folder, home or Home(), SITE % site).installation
    system.observer.ask_http, system.observer.plans = really, []
    system.observer.start = system.observer.plans.append
    return system


def at(port: int, more: str = "") -> str:
    return f'url: "http://{HOST}", address: "127.0.0.1:{port}"{more}'


def probes(system: Any, doing: str = "looking at pages") -> list[HttpProbe]:
    system.customers(doing)
    return list(system.observer.plans[-1].probes)


@pytest.mark.parametrize("host", LOOPBACKS)
def test_a_website_may_be_an_address_of_either_family(tmp_path: Path, host: str) -> None:
    with running_http_server(pages({"/": (200, "")}), None, host) as port:
        system = system_of(tmp_path, f'url: "http://{with_port(host, port)}"')
        assert (system.profile.site.service, ingress_nodes.request_at_every_address(system).late_or_failed(2)) == (
            "",
            [],
        )


def test_a_bare_ipv6_ingress_address_gets_brackets(tmp_path: Path) -> None:
    assert system_of(tmp_path, f'url: "http://{HOST}", address: "fd00::7"').website.base == "http://[fd00::7]"


@pytest.mark.parametrize(
    ("agreed", "status", "told"),
    [(401, 401, ""), (302, 302, ""), (200, 401, "/ was answered 401"), (401, 200, "/ was answered 200")],
)
def test_the_page_has_the_status_that_the_profile_names(tmp_path: Path, agreed: int, status: int, told: str) -> None:
    with running_http_server(pages({"/": (status, "/sign-in")}), None) as port:
        system = system_of(tmp_path, at(port, f", status: {agreed}"))
        message = "".join(ingress_nodes.request_at_every_address(system).late_or_failed(2))
        assert (told in message, bool(message)) == (True, bool(told))
        if not told:
            assert [list(probe.expect_status) for probe in probes(system)] == [[agreed]]


@pytest.mark.parametrize(("name", "told"), [(HOST, ""), ("sso.example.org", "away from the website")])
def test_a_redirect_to_https_is_followed_on_the_same_host_only(tmp_path: Path, name: str, told: str) -> None:
    with (
        running_http_server(
            pages({"/": (302, "/start"), "/start": (200, "")}), issue("site", names=[HOST]).context()
        ) as secure,
        running_http_server(pages({"/": (308, f"https://{name}:{secure}/")}), None) as plain,
    ):
        system = system_of(tmp_path, at(plain))
        message = "".join(ingress_nodes.request_at_every_address(system).late_or_failed(2))
        assert (told in message, bool(message)) == (True, bool(told))
        if not told:
            assert [list(probe.urls) for probe in probes(system)] == [[f"https://127.0.0.1:{secure}/start"]]


def routed(kind: str, paths: Mapping[str, str]) -> Home:
    """`paths`: path -> Service."""
    home = Home()
    backends = [{"path": path, "backend": {"service": {"name": name}}} for path, name in paths.items()]
    rules = [{"matches": [{"path": {"value": path}}], "backendRefs": [{"name": name}]} for path, name in paths.items()]
    specs: dict[str, Json] = {
        "ingresses": {"rules": [{"host": HOST, "http": {"paths": backends}}]},
        "httproutes": {"hostnames": [HOST], "rules": rules},
    }
    home.put(kind, {"metadata": {"name": "site"}, "spec": specs[kind]}, SPACE)
    return home


@pytest.mark.parametrize("kind", ["ingresses", "httproutes"])
@pytest.mark.parametrize("status", [200, 404])
def test_a_backend_that_the_page_does_not_reach_is_requested_at_its_own_path(
    tmp_path: Path, kind: str, status: int
) -> None:
    with running_http_server(pages({"/": (200, ""), "/api": (status, "")}), None) as port:
        system = system_of(tmp_path, at(port), routed(kind, {"/": "front", "/api": "notes"}))
        traffic = system.customers("looking at pages")
    page, other = system.observer.plans[0].probes
    assert (list(other.urls), list(other.expect_status)) == ([f"http://127.0.0.1:{port}/api"], [status])
    assert (list(traffic.specification.peer_probes), traffic.specification.groups) == (
        [other.name],
        {page.name: "/", other.name: "server"},
    )


def test_a_backend_that_is_down_before_the_fault_is_inconclusive(tmp_path: Path) -> None:
    with running_http_server(pages({"/": (200, ""), "/api": (503, "")}), None) as port:
        system = system_of(tmp_path, at(port), routed("ingresses", {"/": "front", "/api": "notes"}))
        with raises_explained(Unknown, headline="server.* /api before.*503"):
            probes(system)
    assert system.observer.plans == []


def test_a_backend_behind_the_proxy_needs_no_requests_of_its_own(tmp_path: Path) -> None:
    with running_http_server(pages({"/": (200, "")}), None) as port:
        assert len(probes(system_of(tmp_path, at(port), routed("ingresses", {"/": "front"})))) == 1
