"""Credentials reach a website outside the cluster only over verified TLS, unless the profile opts out for its host.

The name `localhost` stands for a host outside the cluster, and the address 127.0.0.1 for one inside.
"""

from __future__ import annotations

from base64 import b64encode
from collections.abc import Callable, Iterator
from contextlib import ExitStack
from http.server import BaseHTTPRequestHandler
from typing import Any

import pytest

from holdfast.base.errors import Unknown
from holdfast.profiles.website import Web
from support.tests.explained import raises_explained
from support.tests.fakes.certificates import issue, running_http_server
from support.tests.journeys.lab import Lab

AUTHORITY = issue("ours")
OUTSIDE, INSIDE = "localhost", "127.0.0.1"
PASSWORD = "pa55-for-tls"
SIGN_INS = {
    "from a variable": {"post": "/session", "json": {"pin": "{env:TLS_TEST_PIN}"}},
    "written out": {"post": "/session", "form": {"password": "written-0ut"}},
    "in a header": {"get": "/me", "headers": {"Authorization": "Bearer written-0ut"}},
    "basic": {"get": "/me", "basic": "anna:written-0ut"},
}


class Site:
    """A server that records the paths of its requests, and can redirect them."""

    def __init__(self) -> None:
        self.port = 0
        self.requests: list[str] = []
        self.redirect_to = ""

    def handler(self) -> type[BaseHTTPRequestHandler]:
        site = self

        class Handler(BaseHTTPRequestHandler):
            def do_GET(self) -> None:
                self.rfile.read(int(self.headers.get("Content-Length", 0)))
                is_start_page = self.path == "/"  # holdfast opens it first, without credentials
                if not is_start_page:
                    site.requests.append(self.path)
                self.send_response(307 if site.redirect_to and not is_start_page else 200)
                self.send_header("Location", site.redirect_to)
                self.send_header("Content-Length", "0")
                self.end_headers()

            def do_POST(self) -> None:
                self.do_GET()

            def log_message(self, *_: Any) -> None:
                pass

        return Handler


Serve = Callable[[str], Site]


@pytest.fixture
def serve(lab: Lab, monkeypatch: pytest.MonkeyPatch) -> Iterator[Serve]:
    """Return a function that starts a server for a scheme. Its certificate is for OUTSIDE, signed by AUTHORITY."""
    monkeypatch.setenv("TLS_TEST_PIN", PASSWORD)
    monkeypatch.setattr(lab.cluster, "get", lambda *_: {"data": {"crt": b64encode(AUTHORITY.pem.encode()).decode()}})
    monkeypatch.setattr("holdfast.runner.kubernetes_platform.is_in_cluster", lambda _, host, *__: host == INSIDE)
    with ExitStack() as stack:

        def start(scheme: str) -> Site:
            site = Site()
            tls = issue("site", AUTHORITY, [OUTSIDE]).context() if scheme == "https" else None
            site.port = stack.enter_context(running_http_server(site.handler(), tls))
            return site

        yield start


def website(scheme: str, site: Site, address: str = OUTSIDE) -> dict[str, str]:
    """Return the keys of a website that is reached at `address`, on the port in its URL."""
    return {"url": f"{scheme}://shop.example.test:{site.port}", "address": address}


@pytest.mark.parametrize("scheme", ["http", "https"])
@pytest.mark.parametrize("action", SIGN_INS)
def test_credentials_are_not_sent_to_an_unverified_host(lab: Lab, serve: Serve, scheme: str, action: str) -> None:
    site = serve(scheme)
    scenario = lab.scenario({"enters": SIGN_INS[action]}, **website(scheme, site))
    with raises_explained(Unknown, remedy="`verify: {<host>: false}`"):
        scenario.does("Ann", "enters")
    assert site.requests == []


@pytest.mark.parametrize("scheme", ["http", "https"])
@pytest.mark.parametrize(
    ("action", "keys"),
    [
        ({"get": "/list?pageToken={prefix}"}, {}),
        (SIGN_INS["from a variable"], {"address": INSIDE}),
        (SIGN_INS["from a variable"], {"verify": False}),
        (SIGN_INS["from a variable"], {"verify": {"shop.example.test": False}}),
    ],
)
def test_other_requests_need_no_verified_tls(
    lab: Lab, serve: Serve, scheme: str, action: dict[str, Any], keys: dict[str, Any]
) -> None:
    site = serve(scheme)
    lab.scenario({"enters": action}, **(website(scheme, site) | keys)).does("Ann", "enters")
    assert len(site.requests) == 1


def test_the_authority_verifies_other_hosts_too(lab: Lab, serve: Serve) -> None:
    provider = serve("https")
    action = SIGN_INS["from a variable"] | {"post": f"https://{OUTSIDE}:{provider.port}/token"}
    home = {"url": f"https://{INSIDE}:{provider.port}", "authority": "ca/crt"}
    lab.scenario({"enters": action}, **home).does("Ann", "enters")
    assert provider.requests == ["/token"]


@pytest.mark.parametrize("scheme", ["http", "https"])
@pytest.mark.parametrize(("verify", "is_sent"), [(None, False), (False, False), ({OUTSIDE: False}, True)])
def test_a_redirect_needs_the_opt_out_of_its_own_host(
    lab: Lab, serve: Serve, scheme: str, verify: object, is_sent: bool
) -> None:
    site, other = serve("http"), serve(scheme)
    site.redirect_to = f"{scheme}://{OUTSIDE}:{other.port}/token"
    actions = {
        "enters": SIGN_INS["from a variable"] | {"follow": True},
        "names the host": {"get": f"https://{OUTSIDE}:{other.port}/"},
    }
    scenario = lab.scenario(actions, **website("http", site, INSIDE), verify=verify)
    if is_sent:
        scenario.does("Ann", "enters")
    else:
        with raises_explained(Unknown, remedy="`verify"):
            scenario.does("Ann", "enters")
    assert (site.requests, other.requests) == (["/session"], ["/token"] if is_sent else [])


@pytest.mark.parametrize("client", ["website", "ingress_client"])
@pytest.mark.parametrize("scheme", ["http", "https"])
def test_the_clients_of_own_steps_protect_credentials_too(lab: Lab, serve: Serve, client: str, scheme: str) -> None:
    site = serve(scheme)
    http = getattr(lab.scenario(**website(scheme, site)).world.installation, client)
    assert http.send("GET", "/open").status == 200
    with raises_explained(Unknown, remedy="`verify"):
        http.send("GET", "/private", headers={"Authorization": "Bearer written-0ut"})
    assert site.requests == ["/open"]


@pytest.mark.parametrize("client", ["website", "ingress_client", "action"])
def test_credentials_reach_a_verified_website(lab: Lab, serve: Serve, client: str) -> None:
    site = Site()
    with running_http_server(site.handler(), issue("site", AUTHORITY, ["shop.example.test"]).context()) as site.port:
        scenario = lab.scenario({"enters": SIGN_INS["written out"]}, **website("https", site), authority="ca/crt")
        if client == "action":
            scenario.does("Ann", "enters")
        else:
            getattr(scenario.world.installation, client).send("POST", "/session", {"password": "written-0ut"})
    assert site.requests == ["/session"]


@pytest.mark.parametrize(
    ("url", "address", "expected"),
    [
        ("http://shop.example.test:8080", "192.0.2.1", "192.0.2.1:8080"),
        ("http://shop.example.test:8080", "192.0.2.1:80", "192.0.2.1:80"),
        ("http://shop.example.test:8080", "2001:db8::1", "[2001:db8::1]:8080"),
        ("http://shop.example.test:8080", "[2001:db8::1]:80", "[2001:db8::1]:80"),
        ("http://shop.example.test", "gateway.ingress", "gateway.ingress"),
    ],
)
def test_an_address_has_the_port_of_the_url_unless_it_has_its_own(url: str, address: str, expected: str) -> None:
    site = Web(url=url, address=address, from_outside=True)
    assert (site.connect_address, site.seen_from_outside()[0]) == (expected, f"http://{expected}")
